// --output: JSON and text. The table is in table.go.

package awscli

import (
	"bytes"
	"encoding/json"
	"io"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// printer returns the printer for the selected output format.
func (c *command) printer() (func(io.Writer, *answer) error, error) {
	write := map[string]func(*bytes.Buffer, string, *answer){"json": writeJSON, "text": writeText, "table": writeTable}[c.output]
	if write == nil {
		return nil, usage("argument --output: Invalid choice, valid choices are: json | text | table")
	}
	var q *query
	if c.query != "" {
		var err error
		if q, err = parseQuery(c.query); err != nil {
			return nil, err
		}
	}
	return func(out io.Writer, a *answer) error {
		if q != nil {
			if err := q.apply(a); err != nil {
				return err
			}
		}
		b := &bytes.Buffer{}
		write(b, c.action.Name, a)
		_, err := out.Write(b.Bytes())
		return err
	}, nil
}

// names are a map's keys in the order in which JSON shows them.
func (a *answer) names(object map[string]any) []string {
	if known, ok := a.order[reflect.ValueOf(object).Pointer()]; ok {
		return known.names
	}
	return slices.Sorted(maps.Keys(object))
}

// writeJSON indents by four spaces. An action without a result prints nothing.
func writeJSON(b *bytes.Buffer, _ string, a *answer) {
	if object, ok := a.value.(map[string]any); ok && len(object) == 0 {
		return
	}
	a.json(b, a.value, "\n")
	b.WriteByte('\n')
}

func (a *answer) json(b *bytes.Buffer, value any, newline string) {
	deeper := newline + "    "
	switch value := value.(type) {
	case map[string]any:
		if len(value) == 0 {
			b.WriteString("{}")
			return
		}
		for i, name := range a.names(value) {
			b.WriteString(opening(i, "{") + deeper)
			quote(b, name)
			b.WriteString(": ")
			a.json(b, value[name], deeper)
		}
		b.WriteString(newline + "}")
	case []any:
		if len(value) == 0 {
			b.WriteString("[]")
			return
		}
		for i, element := range value {
			b.WriteString(opening(i, "[") + deeper)
			a.json(b, element, deeper)
		}
		b.WriteString(newline + "]")
	case string:
		quote(b, value)
	case nil:
		b.WriteString("null")
	case bool:
		b.WriteString(strconv.FormatBool(value))
	default:
		b.WriteString(scalar(value))
	}
}

// opening returns the separator before the i-th entry of a list or object.
func opening(i int, bracket string) string {
	if i > 0 {
		return ","
	}
	return bracket
}

func quote(b *bytes.Buffer, text string) {
	e := json.NewEncoder(b)
	e.SetEscapeHTML(false)
	_ = e.Encode(text)      // a string always encodes
	b.Truncate(b.Len() - 1) // the trailing newline
}

// scalar writes a value as Python's str does.
func scalar(value any) string {
	switch value := value.(type) {
	case string:
		return value
	case bool:
		return map[bool]string{true: "True", false: "False"}[value]
	case float64:
		return strconv.FormatFloat(value, 'f', -1, 64)
	case fraction:
		text := strconv.FormatFloat(float64(value), 'f', -1, 64)
		if !strings.Contains(text, ".") {
			text += ".0"
		}
		return text
	}
	return "None"
}

func isScalar(value any) bool {
	switch value.(type) {
	case map[string]any, []any:
		return false
	}
	return true
}

// writeText prints a line per structure, with its scalars sorted by name and separated by tabs. Nested structures
// follow on lines that start with their names.
func writeText(b *bytes.Buffer, _ string, a *answer) {
	object, _ := a.value.(map[string]any)
	token, more := object["NextToken"].(string)
	if !more {
		textOf(b, a.value, "", nil)
		return
	}
	object = maps.Clone(object)
	delete(object, "NextToken") // it comes last
	textOf(b, object, "", nil)
	b.WriteString("NEXTTOKEN\t" + token + "\n")
}

func textOf(b *bytes.Buffer, value any, name string, columns []string) {
	switch value := value.(type) {
	case map[string]any:
		textOfMap(b, value, name, columns)
	case []any:
		textOfList(b, value, name)
	default:
		b.WriteString(scalar(value) + "\n")
	}
}

func textOfMap(b *bytes.Buffer, object map[string]any, name string, columns []string) {
	names := slices.Sorted(maps.Keys(object))
	if columns == nil {
		columns = slices.DeleteFunc(slices.Clone(names), func(n string) bool { return !isScalar(object[n]) })
	}
	var line []string
	for _, column := range columns {
		value, ok := object[column]
		if !ok {
			value = ""
		}
		line = append(line, scalar(value))
	}
	if len(line) > 0 {
		if name != "" {
			line = slices.Insert(line, 0, strings.ToUpper(name))
		}
		b.WriteString(strings.Join(line, "\t") + "\n")
	}
	for _, n := range names {
		if !slices.Contains(columns, n) {
			textOf(b, object[n], n, nil)
		}
	}
}

func textOfList(b *bytes.Buffer, list []any, name string) {
	columns := map[string]bool{} // the union over the list, so that all lines have the same columns
	var words []string
	structures := false
	for _, element := range list {
		if object, ok := element.(map[string]any); ok {
			structures = true
			for n, v := range object {
				if isScalar(v) {
					columns[n] = true
				}
			}
		} else if isScalar(element) {
			words = append(words, scalar(element))
		}
	}
	if structures {
		sorted := slices.AppendSeq([]string{}, maps.Keys(columns))
		slices.Sort(sorted)
		for _, element := range list {
			textOf(b, element, name, sorted)
		}
		return
	}
	if name != "" {
		for _, word := range words {
			b.WriteString(strings.ToUpper(name) + "\t" + word + "\n")
		}
	} else if len(words) > 0 {
		b.WriteString(strings.Join(words, "\t") + "\n")
	}
	for _, element := range list {
		if !isScalar(element) {
			textOf(b, element, name, nil)
		}
	}
}
