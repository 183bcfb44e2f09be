// Decoding XML responses into trees of maps, lists and scalars, guided by the output types.

package awscli

import (
	"bytes"
	"cmp"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"reflect"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
)

// answer is a tree of map[string]any, []any, string, float64, fraction, bool and nil. The order of each map's members,
// which printing needs, is kept separately by the map's address.
type answer struct {
	value any
	order map[uintptr]members
}

// members are the ordered keys of a map. The map is referenced too, so that its address is not reused.
type members struct {
	of    map[string]any
	names []string
}

func (a *answer) setOrder(of map[string]any, names []string) {
	a.order[reflect.ValueOf(of).Pointer()] = members{of, names}
}

// fraction is a number that is printed with a decimal point even if it is whole.
type fraction float64

func newAnswer() *answer { return &answer{value: map[string]any{}, order: map[uintptr]members{}} }

// adopt copies the member order of another response's maps.
func (a *answer) adopt(other *answer) {
	maps.Copy(a.order, other.order)
}

// element is an XML element.
type element struct {
	name     string
	text     strings.Builder
	children []*element
}

func (e *element) child(name string) *element {
	if e != nil {
		for _, c := range e.children {
			if c.name == name {
				return c
			}
		}
	}
	return nil
}

func (e *element) content() string {
	if e == nil {
		return ""
	}
	return e.text.String()
}

func parseXML(text []byte) (*element, error) {
	root := &element{}
	open := []*element{root}
	d := xml.NewDecoder(bytes.NewReader(text))
	for {
		t, err := d.Token()
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return nil, err
		}
		inner := open[len(open)-1]
		switch t := t.(type) {
		case xml.StartElement:
			e := &element{name: t.Name.Local}
			inner.children = append(inner.children, e)
			open = append(open, e)
		case xml.CharData:
			inner.text.Write(t)
		case xml.EndElement:
			open = open[:len(open)-1]
		}
	}
	if len(root.children) != 1 {
		return nil, errors.New("not an XML document")
	}
	return root.children[0], nil
}

// readAnswer returns the tree of a response, or the error that it contains.
func readAnswer(a *api.Action, status int, text []byte) (*answer, error) {
	root, err := parseXML(text)
	if status != http.StatusOK {
		told := cmp.Or(root.child("Error"), root.child("Errors").child("Error")) // the second is EC2's
		if err != nil || told == nil {
			return nil, &refusal{a.Name, strconv.Itoa(status), http.StatusText(status)}
		}
		return nil, &refusal{a.Name, told.child("Code").content(), told.child("Message").content()}
	}
	if err != nil {
		return nil, fmt.Errorf("invalid API response: %w", err)
	}
	result := newAnswer()
	if r := root.child(a.Name + "Result"); r != nil {
		result.value = result.part(r, a.FullOut())
	} else if root.child("requestId") != nil { // EC2 has no element around the result
		result.value = result.part(root, a.FullOut())
	}
	return result, nil
}

func (a *answer) part(e *element, t reflect.Type) map[string]any {
	object := map[string]any{}
	var names []string
	for _, m := range api.MembersOf(t) {
		c := e.child(m.Element)
		if c == nil {
			continue
		}
		names = append(names, m.Name)
		if m.Item == "" {
			object[m.Name] = a.scalarOrPart(c, m.Type)
			continue
		}
		list := make([]any, 0, len(c.children))
		for _, item := range c.children {
			list = append(list, a.scalarOrPart(item, m.Type.Elem()))
		}
		object[m.Name] = list
	}
	a.setOrder(object, names)
	return object
}

func (a *answer) scalarOrPart(e *element, t reflect.Type) any {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	switch {
	case isPart(t):
		return a.part(e, t)
	case t.Kind() == reflect.Map:
		object := map[string]any{}
		for _, entry := range e.children {
			object[entry.child("key").content()] = a.scalarOrPart(entry.child("value"), t.Elem())
		}
		return object
	}
	text := e.content()
	switch t.Kind() {
	case reflect.Int, reflect.Int64:
		if n, err := strconv.ParseFloat(text, 64); err == nil {
			return n
		}
	case reflect.Float64:
		if n, err := strconv.ParseFloat(text, 64); err == nil {
			return fraction(n)
		}
	case reflect.Bool:
		return text == "true"
	case reflect.Struct:
		if at, err := time.Parse(time.RFC3339, text); err == nil {
			return isoTime(at)
		}
	}
	return text
}

// isoTime writes a time as Python does.
func isoTime(t time.Time) string {
	if t.Nanosecond()/1000 == 0 {
		return t.Format("2006-01-02T15:04:05-07:00")
	}
	return t.Format("2006-01-02T15:04:05.000000-07:00")
}
