// Reading YAML as nodes, which preserves the values as written.

package config

import (
	"bytes"
	"errors"
	"io"
	"regexp"
	"strconv"
	"strings"

	yaml "go.yaml.in/yaml/v3"
)

// yamlFile reads a file into entries.
type yamlFile struct{}

func (yamlFile) Decode(text []byte, into map[string]any) error {
	lines := strings.Split(string(text), "\n")
	d := yaml.NewDecoder(bytes.NewReader(text))
	for {
		var document yaml.Node
		err := d.Decode(&document)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return yamlMistake(err, lines)
		}
		root := document.Content[0]
		switch {
		case root.ShortTag() == "!!null": // nothing but comments
			continue
		case root.Kind != yaml.MappingNode:
			return &misplaced{root.Line, "settings are expected, as in port: 7000"}
		case len(into) > 0:
			return &misplaced{document.Line, "a second document begins here (---), and only one is read"}
		}
		for i := 0; i < len(root.Content); i += 2 {
			key := root.Content[i]
			if key.Kind != yaml.ScalarNode {
				return &misplaced{key.Line, "a name is expected in front of the colon"}
			}
			e := yamlEntry(root.Content[i+1], lines)
			e.line = key.Line
			if e.null && e.text == "" && isWord(key.LineComment) {
				e.err = errComment
			}
			if err := put(into, key.Value, e); err != nil {
				return err
			}
		}
	}
}

// Characters that YAML reserves at the start of a value. Messages do not quote the value, which may be a password.
var (
	errTag     = errors.New("begins with !, which makes it a tag of YAML; a text that begins so stands in quotes")
	errShared  = errors.New("begins with & or *, which makes it an anchor or alias of YAML; a text that begins so stands in quotes")
	errComment = errors.New("is empty, because # begins a comment; a text that begins so stands in quotes")
)

// isWord distinguishes a value that YAML takes for a comment (#word) from a real comment (# a word).
func isWord(comment string) bool {
	return len(comment) > 1 && !strings.ContainsAny(comment[1:2], " \t#")
}

func yamlEntry(n *yaml.Node, lines []string) *entry {
	if n.Kind != yaml.SequenceNode {
		return yamlScalar(n, lines)
	}
	e := &entry{list: []*entry{}}
	for _, item := range n.Content {
		e.list = append(e.list, yamlScalar(item, lines)) // one level: an alias may lead back to its own list
	}
	return e
}

func yamlScalar(n *yaml.Node, lines []string) *entry {
	e := &entry{shared: n.Anchor != "" || n.Kind == yaml.AliasNode}
	if n.Kind == yaml.AliasNode {
		n = n.Alias
	}
	if n.Kind != yaml.ScalarNode {
		e.tree = true
		return e
	}
	e.text, e.null = n.Value, n.ShortTag() == "!!null" && !e.shared
	e.quoted = n.Style&(yaml.DoubleQuotedStyle|yaml.SingleQuotedStyle|yaml.LiteralStyle|yaml.FoldedStyle) != 0
	tagged := n.Style&yaml.TaggedStyle != 0
	own := strings.HasPrefix(n.ShortTag(), "!!") && n.ShortTag() != "!!binary" // standard tags such as !!str change nothing
	if tagged && (!own || n.Value == "" && !e.quoted) || !tagged && firstOf(n, lines) == '!' {
		e.err = errTag
	}
	return e
}

// firstOf returns the first character of a value in the file.
func firstOf(n *yaml.Node, lines []string) rune {
	if n.Line < 1 || n.Line > len(lines) {
		return 0
	}
	line := []rune(lines[n.Line-1])
	if n.Column < 1 || n.Column > len(line) {
		return 0
	}
	return line[n.Column-1]
}

var (
	lineInError   = regexp.MustCompile(`line (\d+)`)
	anchorInError = regexp.MustCompile(`unknown anchor '(.*)' referenced`)
)

// yamlMistake locates an error of the library. It does not quote an anchor's name, which may be a password.
func yamlMistake(err error, lines []string) error {
	text := strings.TrimSpace(strings.TrimPrefix(err.Error(), "yaml: "))
	text, _, _ = strings.Cut(text, "\n")
	if m := anchorInError.FindStringSubmatch(text); m != nil {
		wrong := &misplaced{0, "a value begins with *, which makes it an alias of YAML; a text that begins so stands in quotes"}
		for i, line := range lines {
			if strings.Contains(line, "*"+m[1]) {
				wrong.line = i + 1
				break
			}
		}
		return wrong
	}
	if strings.Contains(text, "cannot start any token") {
		text += "; a text that begins with @, % or ` stands in quotes"
	}
	wrong := &misplaced{1, text} // the library leaves out the number of the first line
	if m := lineInError.FindStringSubmatch(text); m != nil {
		wrong.line, _ = strconv.Atoi(m[1])
	}
	return wrong
}
