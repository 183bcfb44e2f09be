// Reading TOML expression by expression, which preserves the values as written.

package config

import (
	"errors"
	"strings"

	"github.com/pelletier/go-toml/v2"
	"github.com/pelletier/go-toml/v2/unstable"
)

// tomlFile reads a file into entries.
type tomlFile struct{}

func (tomlFile) Decode(text []byte, into map[string]any) error {
	if err := toml.Unmarshal(text, &map[string]any{}); err != nil { // the parser below checks only one line at a time
		return tomlMistake(err, string(text))
	}
	var p unstable.Parser
	p.Reset(text)
	inSection := false
	for p.NextExpression() {
		x := p.Expression()
		if x.Kind != unstable.KeyValue && x.Kind != unstable.Table && x.Kind != unstable.ArrayTable {
			continue
		}
		keys := x.Key()
		keys.Next()
		first := keys.Node()
		name, line := string(first.Data), p.Shape(first.Raw).Start.Line
		e := &entry{tree: true}
		switch {
		case x.Kind != unstable.KeyValue:
			inSection = true
		case inSection:
			continue
		case keys.IsLast():
			e = tomlEntry(x.Value())
		}
		e.line = line
		if earlier, is := into[name].(*entry); is && earlier.tree && e.tree { // a section in several parts
			continue
		}
		if err := put(into, name, e); err != nil {
			return err
		}
	}
	return nil
}

func tomlEntry(n *unstable.Node) *entry {
	if n.Kind != unstable.Array {
		return tomlScalar(n)
	}
	e := &entry{list: []*entry{}}
	for items := n.Children(); items.Next(); {
		if items.Node().Kind != unstable.Comment {
			e.list = append(e.list, tomlScalar(items.Node()))
		}
	}
	return e
}

func tomlScalar(n *unstable.Node) *entry {
	return &entry{text: string(n.Data), quoted: n.Kind == unstable.String, tree: n.Kind == unstable.InlineTable || n.Kind == unstable.Array}
}

// tomlMistake locates an error, and hints at the usual cause: an unquoted string.
func tomlMistake(err error, text string) error {
	wrong := &misplaced{0, strings.TrimPrefix(err.Error(), "toml: ")}
	var placed interface{ Position() (line, column int) }
	if !errors.As(err, &placed) {
		return wrong
	}
	wrong.line, _ = placed.Position()
	if lines := strings.Split(text, "\n"); wrong.line >= 1 && wrong.line <= len(lines) {
		name, value, _ := strings.Cut(lines[wrong.line-1], "=")
		row := Find(strings.Trim(strings.TrimSpace(name), `"'`))
		if value = strings.TrimSpace(value); row != nil && isText(row.Kind) && !strings.ContainsAny(value[:min(1, len(value))], `"'[`) {
			wrong.text += "; strings must be quoted"
		}
	}
	return wrong
}
