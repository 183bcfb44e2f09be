// Decoding forms into inputs.

package api

import (
	"maps"
	"math"
	"net/url"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"
)

// parameter is one value of a form. The decoder descends along its name, such as Tags.Tag.1.Key.
type parameter struct {
	name  string // the full name, for errors
	rest  string // the part of the name that has not been consumed
	value string
}

// next consumes the next component of the name.
func (p parameter) next() (string, parameter) {
	word, rest, _ := strings.Cut(p.rest, ".")
	p.rest = rest
	return word, p
}

// decodeForm fills an input. Recursion is bounded by the depth of the type, and nothing is allocated for absent values.
func decodeForm(form url.Values, into any) error {
	list := make([]parameter, 0, len(form))
	for _, name := range slices.Sorted(maps.Keys(form)) {
		if name == "Action" || name == "Version" {
			continue
		}
		if len(form[name]) > 1 {
			return InvalidParameterValueException.New("The parameter %s is specified %d times.", name, len(form[name]))
		}
		list = append(list, parameter{name, name, form[name][0]})
	}
	return decodeStructure(reflect.ValueOf(into).Elem(), list, "")
}

func decodeStructure(v reflect.Value, list []parameter, at string) error {
	below := map[string][]parameter{}
	for _, p := range list {
		word, p := p.next()
		below[word] = append(below[word], p)
	}
	for i, m := range MembersOf(v.Type()) {
		given := below[m.Parameter]
		delete(below, m.Parameter)
		if len(given) > 0 {
			if err := decodeMember(v.Field(i), m, given); err != nil {
				return err
			}
		}
		if m.Required && (len(given) == 0 || blank(v.Field(i))) {
			return InvalidParameterValueException.New("The parameter %s%s must be provided and must not be blank.", at, m.Parameter)
		}
	}
	if len(below) > 0 {
		first := slices.Min(slices.Collect(maps.Keys(below)))
		return unknownParameter.New("%s is not a parameter of this action.", strconv.Quote(below[first][0].name))
	}
	return nil
}

// blank reports whether a value is present but empty. Zero and false are not empty.
func blank(v reflect.Value) bool {
	return (v.Kind() == reflect.String || v.Kind() == reflect.Slice || v.Kind() == reflect.Map) && v.Len() == 0
}

func decodeMember(v reflect.Value, m Member, list []parameter) error {
	switch {
	case m.Item != "":
		return decodeList(v, m, list)
	case v.Kind() == reflect.Map:
		return decodeMap(v, list)
	case v.Kind() == reflect.Pointer && v.Type().Elem().Kind() == reflect.Struct:
		v.Set(reflect.New(v.Type().Elem()))
		return decodeStructure(v.Elem(), list, prefix(list[0]))
	}
	return decodeValue(v, m.Enum, list)
}

// decodeList takes Tags.Tag.1 and Tags.member.1. Elements come in the order of their numbers, which may have gaps. The
// list's bare name is an empty list.
func decodeList(v reflect.Value, m Member, list []parameter) error {
	elements := map[int][]parameter{}
	for _, p := range list {
		if p.rest == "" && p.value == "" && len(list) == 1 {
			break
		}
		word, below := m.Item, p
		if !m.Flat {
			word, below = p.next()
		}
		index, below := below.next()
		number, err := strconv.Atoi(index)
		if err != nil || word != m.Item && word != "member" {
			return InvalidParameterValueException.New("The parameter %s is a list: name its elements %s and so on.", strconv.Quote(p.name), m.ElementName(m.Parameter, 1))
		}
		elements[number] = append(elements[number], below)
	}
	v.Set(reflect.MakeSlice(v.Type(), len(elements), len(elements)))
	for i, number := range slices.Sorted(maps.Keys(elements)) {
		element := elements[number]
		var err error
		if v.Index(i).Kind() == reflect.Struct {
			err = decodeStructure(v.Index(i), element, prefix(element[0]))
		} else {
			err = decodeValue(v.Index(i), m.Enum, element)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// decodeMap takes Attributes.entry.1.key and Attributes.entry.1.value, or Name and Value; and Attributes.word, which is
// what JSON becomes.
func decodeMap(v reflect.Value, list []parameter) error {
	element := v.Type().Elem()
	keys, values := map[string]string{}, map[string][]parameter{} // by the number of the entry
	for _, p := range list {
		word, below := p.next()
		if word != "entry" {
			if element.Kind() != reflect.Struct {
				word, below.rest = p.rest, "" // a key may contain dots
			}
			if word != "" {
				keys["."+word], values["."+word] = word, append(values["."+word], below)
			}
			continue
		}
		number, below := below.next()
		switch what, below := below.next(); what {
		case "key", "Name":
			keys[number] = p.value
		case "value", "Value":
			values[number] = append(values[number], below)
		default:
			return unknownParameter.New("%s is not a parameter of this action.", strconv.Quote(p.name))
		}
	}
	v.Set(reflect.MakeMap(v.Type()))
	for number, key := range keys {
		one, given := reflect.New(element).Elem(), values[number]
		if len(given) == 0 {
			given = []parameter{{}}
		}
		var err error
		if element.Kind() == reflect.Struct {
			err = decodeStructure(one, given, prefix(given[0]))
		} else {
			err = decodeValue(one, nil, given)
		}
		if err != nil {
			return err
		}
		v.SetMapIndex(reflect.ValueOf(key), one)
	}
	return nil
}

// prefix returns the consumed part of a parameter's name.
func prefix(p parameter) string { return strings.TrimSuffix(p.name, p.rest) }

func decodeValue(v reflect.Value, enum []string, list []parameter) error {
	p := list[0]
	if len(list) > 1 || p.rest != "" {
		return unknownParameter.New("%s is not a parameter of this action.", strconv.Quote(list[len(list)-1].name))
	}
	if len(enum) > 0 && p.value != "" && !slices.Contains(enum, p.value) {
		return InvalidParameterValueException.New("The parameter %s must be one of %s, not %s.", p.name, strings.Join(enum, ", "), strconv.Quote(p.value))
	}
	wanted := setValue(v, p.value)
	if wanted != "" {
		return InvalidParameterValueException.New("The parameter %s must be %s, not %s.", p.name, wanted, strconv.Quote(p.value))
	}
	return nil
}

// setValue parses a number, a boolean, a time or a string. On failure it describes the expected value.
func setValue(v reflect.Value, text string) (wanted string) {
	if v.Kind() == reflect.Pointer {
		v.Set(reflect.New(v.Type().Elem()))
		v = v.Elem()
	}
	switch v.Kind() {
	case reflect.String:
		if !utf8.ValidString(text) { // records are JSON, which would replace the bytes silently
			return "text in UTF-8"
		}
		v.SetString(text)
	case reflect.Int, reflect.Int64:
		size := 32 // as in the models
		if v.Kind() == reflect.Int64 {
			size = 64
		}
		n, err := strconv.ParseInt(text, 10, size)
		if err != nil {
			return "an integer"
		}
		v.SetInt(n)
	case reflect.Bool:
		b, err := strconv.ParseBool(strings.ToLower(text))
		if err != nil {
			return "true or false"
		}
		v.SetBool(b)
	case reflect.Float64:
		f, err := strconv.ParseFloat(text, 64)
		if err != nil {
			return "a number"
		}
		v.SetFloat(f)
	default:
		t, err := parseTime(text)
		if err != nil {
			return "a time such as 2026-01-31T15:04:05Z"
		}
		v.Set(reflect.ValueOf(t))
	}
	return ""
}

// parseTime reads times as the clients of forms write them, and seconds since 1970.
func parseTime(text string) (time.Time, error) {
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04:05", time.DateOnly} {
		if t, err := time.Parse(layout, text); err == nil {
			return t.UTC(), nil
		}
	}
	seconds, err := strconv.ParseFloat(text, 64)
	if err == nil && !(math.Abs(seconds) < 1<<40) {
		err = strconv.ErrRange
	}
	return time.UnixMilli(int64(math.Round(seconds * 1000))).UTC(), err
}
