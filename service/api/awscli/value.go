// Parsing option values, and encoding them as a form.

package awscli

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/cachesrv/cachesrv/config/bom"
	"github.com/cachesrv/cachesrv/service/api"
)

// parseValue parses an option's arguments: as text for a string member, otherwise as JSON if they look like it, or else
// as shorthand.
func parseValue(m api.Member, words []string) (any, error) {
	if len(words) == 1 {
		content, err := fileOf(words[0])
		if err != nil {
			return nil, err
		}
		words = []string{content}
	}
	element := m.Type
	if m.Item != "" {
		if len(words) == 1 && strings.HasPrefix(strings.TrimSpace(words[0]), "[") {
			return parseJSON(words[0])
		}
		element = element.Elem()
	}
	if element.Kind() == reflect.Pointer {
		element = element.Elem()
	}
	list := make([]any, 0, len(words))
	for _, word := range words {
		if !isPart(element) && element.Kind() != reflect.Map {
			list = append(list, word)
			continue
		}
		value, err := parsePart(word)
		if err != nil {
			return nil, err
		}
		list = append(list, value)
	}
	if m.Item == "" {
		return list[0], nil
	}
	return list, nil
}

// isPart reports whether a type is a structure rather than a scalar or a time.
func isPart(t reflect.Type) bool {
	return t.Kind() == reflect.Struct && t != reflect.TypeFor[time.Time]()
}

func parsePart(word string) (any, error) {
	if strings.HasPrefix(strings.TrimSpace(word), "{") {
		return parseJSON(word)
	}
	return parseShorthand(word)
}

func parseJSON(text string) (any, error) {
	d := json.NewDecoder(strings.NewReader(text))
	d.UseNumber()
	var value any
	if err := d.Decode(&value); err != nil {
		return nil, fmt.Errorf("Invalid JSON: %w\nJSON received: %s", err, text) //nolint:staticcheck // the original's words
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("Invalid JSON: unexpected data after the value\nJSON received: %s", text) //nolint:staticcheck // as above
	}
	return value, nil
}

// fileOf returns the content of file://name, and other arguments unchanged.
func fileOf(word string) (string, error) {
	name, ok := strings.CutPrefix(word, "file://")
	if !ok {
		if !utf8.ValidString(word) {
			return "", errors.New("the argument is not UTF-8")
		}
		return word, nil
	}
	if rest, home := strings.CutPrefix(name, "~/"); home {
		at, err := os.UserHomeDir()
		if err != nil {
			return "", err
		}
		name = filepath.Join(at, rest)
	}
	return bom.ReadUTF8(name)
}

// inputJSON parses a complete input. Options take precedence over it.
func (c *command) inputJSON(word string) error {
	if c.action == nil {
		return usage("--cli-input-json must follow the command name")
	}
	content, err := fileOf(word)
	if err != nil {
		return usage("Error parsing parameter 'cli-input-json': %v", err)
	}
	value, err := parseJSON(content)
	input, ok := value.(map[string]any)
	if err != nil || !ok {
		return usage("Error parsing parameter 'cli-input-json': Invalid JSON: %v", cmpErr(err, "expected an object"))
	}
	for name, v := range input {
		if _, given := c.values[name]; !given {
			c.values[name] = v
		}
	}
	return nil
}

func cmpErr(err error, otherwise string) any {
	if err != nil {
		return err
	}
	return otherwise
}

// form encodes the whole input.
func (c *command) form() (url.Values, error) {
	form := url.Values{"Action": {c.action.Name}, "Version": {c.service.model.Version}}
	if err := encodePart(form, "", "input", c.action.In, c.values); err != nil {
		return nil, usage("Parameter validation failed:\n%v", err)
	}
	return form, nil
}

// encodePart adds the members of a structure to a form. place is its path in the input, for errors.
func encodePart(form url.Values, prefix, place string, t reflect.Type, value any) error {
	given, ok := value.(map[string]any)
	if !ok {
		return fmt.Errorf("Invalid type for parameter %s, value: %v: expected a structure", place, value) //nolint:staticcheck // the original's words
	}
	members := api.MembersOf(t)
	for _, name := range slices.Sorted(maps.Keys(given)) {
		if !slices.ContainsFunc(members, func(m api.Member) bool { return m.Name == name }) {
			var known []string
			for _, m := range members {
				known = append(known, m.Name)
			}
			return fmt.Errorf("Unknown parameter in %s: %q, must be one of: %s", place, name, strings.Join(known, ", ")) //nolint:staticcheck // as above
		}
	}
	for _, m := range members {
		v, ok := given[m.Name]
		if !ok || v == nil {
			if m.Required {
				return fmt.Errorf("Missing required parameter in %s: %q", place, m.Name) //nolint:staticcheck // as above
			}
			continue
		}
		if err := encodeMember(form, prefix+m.Parameter, strings.TrimPrefix(place+"."+m.Name, "input."), m, v); err != nil {
			return err
		}
	}
	return nil
}

func encodeMember(form url.Values, name, place string, m api.Member, v any) error {
	if m.Item == "" {
		return encodeValue(form, name, place, m.Type, v)
	}
	list, ok := v.([]any)
	if !ok {
		list = []any{v} // shorthand cannot tell a list of one from its element
	}
	if len(list) == 0 {
		form.Set(name, "")
	}
	for i, element := range list {
		if err := encodeValue(form, m.ElementName(name, i+1), fmt.Sprintf("%s[%d]", place, i), m.Type.Elem(), element); err != nil {
			return err
		}
	}
	return nil
}

func encodeValue(form url.Values, name, place string, t reflect.Type, v any) error {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	switch {
	case isPart(t):
		return encodePart(form, name+".", place, t, v)
	case t.Kind() == reflect.Map:
		object, ok := v.(map[string]any)
		if !ok {
			return fmt.Errorf("Invalid type for parameter %s, value: %v: expected a map, such as name=value", place, v) //nolint:staticcheck // the original's words
		}
		for i, key := range slices.Sorted(maps.Keys(object)) {
			entry := fmt.Sprintf("%s.entry.%d.", name, i+1)
			form.Set(entry+"key", key)
			if err := encodeValue(form, entry+"value", place+"."+key, t.Elem(), object[key]); err != nil {
				return err
			}
		}
		return nil
	}
	var word string
	switch v := v.(type) {
	case string:
		word = v
	case json.Number:
		word = v.String()
	case bool:
		word = strconv.FormatBool(v)
	default:
		return fmt.Errorf("Invalid type for parameter %s, value: %v", place, v) //nolint:staticcheck // the original's words
	}
	var err error
	switch t.Kind() {
	case reflect.Int, reflect.Int64:
		_, err = strconv.Atoi(word)
	case reflect.Float64:
		_, err = strconv.ParseFloat(word, 64)
	case reflect.Bool:
		_, err = strconv.ParseBool(strings.ToLower(word))
	}
	if err != nil {
		return fmt.Errorf("Invalid type for parameter %s, value: %s, type: a word, valid types: %s", place, word, wanted[t.Kind()]) //nolint:staticcheck // as above
	}
	form.Set(name, word)
	return nil
}

var wanted = map[reflect.Kind]string{reflect.Int: "an integer", reflect.Int64: "an integer", reflect.Float64: "a number", reflect.Bool: "true or false"}

// skeletonOf is an example of a value of t, with its members in order.
func skeletonOf(b *bytes.Buffer, t reflect.Type, indent string) {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	deeper := indent + "    "
	switch {
	case isPart(t):
		b.WriteString("{")
		for i, m := range api.MembersOf(t) {
			if i > 0 {
				b.WriteString(",")
			}
			fmt.Fprintf(b, "\n%s%q: ", deeper, m.Name)
			if len(m.Enum) > 0 && m.Item == "" {
				fmt.Fprintf(b, "%q", m.Enum[0])
				continue
			}
			skeletonOf(b, m.Type, deeper)
		}
		b.WriteString("\n" + indent + "}")
	case t.Kind() == reflect.Map:
		b.WriteString("{\n" + deeper + `"KeyName": `)
		skeletonOf(b, t.Elem(), deeper)
		b.WriteString("\n" + indent + "}")
	case t.Kind() == reflect.Slice:
		b.WriteString("[\n" + deeper)
		skeletonOf(b, t.Elem(), deeper)
		b.WriteString("\n" + indent + "]")
	case t.Kind() == reflect.Int || t.Kind() == reflect.Int64:
		b.WriteString("0")
	case t.Kind() == reflect.Float64:
		b.WriteString("0.0")
	case t.Kind() == reflect.Bool:
		b.WriteString("true")
	case t.Kind() == reflect.Struct:
		b.WriteString(`"1970-01-01T00:00:00"`)
	default:
		b.WriteString(`""`)
	}
}

func (c *command) printSkeleton(out io.Writer) error {
	b := &bytes.Buffer{}
	t := c.action.In
	if c.skeleton == "output" {
		t = c.action.FullOut()
	}
	skeletonOf(b, t, "")
	b.WriteByte('\n')
	_, err := out.Write(b.Bytes())
	return err
}
