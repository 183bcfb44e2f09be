// Configuration files in YAML and TOML, read through viper as they are written; other names are redis.conf.

package config

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/spf13/viper"
)

// ReadFile reads a configuration file of any syntax; its name's ending says which.
func ReadFile(path string) ([]Assignment, error) {
	syntax := fileSyntax(path)
	if syntax == "" {
		conf, err := ReadRedisConf(path)
		if err != nil {
			return nil, err
		}
		return conf.Assignments, nil
	}
	text, err := readWhole(path)
	if err != nil {
		return nil, err
	}
	return parseTree(path, syntax, text)
}

func fileSyntax(path string) string {
	switch strings.ToLower(filepath.Ext(path)) {
	case ".yaml", ".yml":
		return "yaml"
	case ".toml":
		return "toml"
	}
	return ""
}

// entry is a setting as it stands in a YAML or TOML file: its characters, not the type that the language sees in them.
type entry struct {
	line   int
	text   string
	quoted bool
	null   bool     // YAML's nothing, however it is written: empty, ~, null
	shared bool     // it has an anchor of YAML, or is an alias of one
	err    error    // why it is refused whatever the setting
	list   []*entry // the items, not nil where the value is a list
	tree   bool     // a section
}

// misplaced is a mistake of a file's syntax, with its line; 0 is not known.
type misplaced struct {
	line int
	text string
}

func (m *misplaced) Error() string { return m.text }

// put keeps an entry under its name. Names differ by more than their capitals.
func put(into map[string]any, name string, e *entry) error {
	key := strings.ToLower(name)
	if earlier, twice := into[key].(*entry); twice {
		return &misplaced{e.line, fmt.Sprintf("line %d: mapping key %q already defined at line %d", e.line, name, earlier.line)}
	}
	if strings.ContainsRune(name, 0) {
		return &misplaced{e.line, "a name contains a NUL byte"}
	}
	into[key] = e
	return nil
}

// written makes viper read files as entries.
type written struct{}

func (written) Decoder(format string) (viper.Decoder, error) {
	if format == "toml" {
		return tomlFile{}, nil
	}
	return yamlFile{}, nil
}

func parseTree(path, syntax, text string) ([]Assignment, error) {
	for i, line := range strings.Split(text, "\n") {
		if !utf8.ValidString(line) {
			return nil, &Error{Where{Layer: FromFile, File: path, Line: i + 1}, "", errors.New("the file is not UTF-8 text; save it as UTF-8")}
		}
	}
	// No name holds a NUL byte, so none is split into sections.
	v := viper.NewWithOptions(viper.KeyDelimiter("\x00"), viper.WithDecoderRegistry(written{}))
	v.SetConfigType(syntax)
	if err := v.ReadConfig(strings.NewReader(text)); err != nil {
		where := Where{Layer: FromFile, File: path}
		var wrong *misplaced
		if errors.As(err, &wrong) {
			where.Line, err = wrong.line, wrong
			if lines := strings.Split(text, "\n"); wrong.line > 0 && wrong.line <= len(lines) {
				if sign := Lookalike(lines[wrong.line-1]); sign != "" {
					err = fmt.Errorf("%w; the line contains %s", wrong, sign)
				}
			}
		}
		return nil, &Error{where, "", fmt.Errorf("not valid %s: %w", strings.ToUpper(syntax), err)}
	}
	settings := v.AllSettings()
	names := slices.SortedFunc(maps.Keys(settings), func(a, b string) int {
		return cmp.Or(settings[a].(*entry).line-settings[b].(*entry).line, strings.Compare(a, b))
	})
	var found []Assignment
	for _, name := range names {
		e := settings[name].(*entry)
		where := Where{Layer: FromFile, File: path, Line: e.line}
		row := Find(name)
		if row == nil {
			return nil, &Error{where, name, unknown(name, false)}
		}
		word, err := e.value(row)
		switch {
		case err != nil:
			return nil, &Error{where, row.Name, err}
		case e.null && (e.text == "" || !row.Secret): // whoever writes ~ or null for a path means none, and for a password the password
			continue
		}
		found = append(found, Assignment{row.Name, []string{word}, where})
	}
	return found, nil
}

// value gives an entry as somebody would write it into a redis.conf.
func (e *entry) value(r *Row) (string, error) {
	switch {
	case e.err != nil:
		return "", e.err
	case e.tree:
		return "", errors.New("takes a value, not a section" + e.hint(r, "{"))
	case e.list != nil && !r.Kind.words():
		return "", errors.New("takes one value, not a list" + e.hint(r, "["))
	case e.list != nil:
		words := make([]string, 0, len(e.list))
		for _, item := range e.list {
			word, err := item.value(r)
			if err != nil {
				return "", err
			}
			words = append(words, word)
		}
		return strings.Join(words, " "), nil
	case e.shared && !e.quoted && (e.text == "" || isText(r.Kind)):
		return "", errShared
	case e.quoted:
		return relaxed(r.Kind, e.text), nil
	case isText(r.Kind):
		return e.text, nil
	}
	return plainValue(r.Kind, e.text), nil
}

// hint says how a text that looks like more is written.
func (e *entry) hint(r *Row, sign string) string {
	if !isText(r.Kind) {
		return ""
	}
	return "; a value that begins with " + sign + " must be quoted"
}

// isText tells the kinds whose values are taken character by character: 0123, 1.10 and true are passwords as good as any.
func isText(k Kind) bool {
	switch k.(type) {
	case textKind, dirKind, wordsKind, eventsKind:
		return true
	}
	return false
}

// plainValue translates the numbers and truth values of YAML and TOML (1_000, 0x10, 1e9, true) into redis's spelling.
func plainValue(k Kind, text string) string {
	if _, octal := k.(octalKind); octal {
		return permissions(text)
	}
	if text = relaxed(k, text); slices.Contains([]string{"true", "false"}, strings.ToLower(text)) {
		return yesNo(strings.EqualFold(text, "true"))
	}
	digits := strings.TrimLeft(strings.ReplaceAll(text, "_", ""), "+-")
	if digits == "" || digits[0] != '.' && (digits[0] < '0' || digits[0] > '9') {
		return text
	}
	leadingZero := len(digits) > 1 && digits[0] == '0' && digits[1] >= '0' && digits[1] <= '9' // octal in one version of YAML, decimal in the next
	if n, err := strconv.ParseInt(strings.ReplaceAll(text, "_", ""), 0, 64); err == nil && !leadingZero {
		return strconv.FormatInt(n, 10)
	}
	if f, err := strconv.ParseFloat(strings.ReplaceAll(text, "_", ""), 64); err == nil && !leadingZero && !math.IsInf(f, 0) {
		return strconv.FormatFloat(f, 'f', -1, 64)
	}
	return text
}

// permissions are octal, whatever the file's language makes of the digits; what cannot be octal is a number like any other.
func permissions(text string) string {
	digits := strings.TrimPrefix(text, "0o")
	if n, err := strconv.ParseInt(text, 0, 64); err == nil && strings.Trim(digits, "01234567") != "" {
		return strconv.FormatInt(n, 8)
	}
	return digits
}

func yesNo(on bool) string {
	if on {
		return "yes"
	}
	return "no"
}
