// Encoding outputs and errors as XML.

package api

import (
	"bytes"
	"encoding/xml"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
)

// encodeAnswer writes the response to an action.
func encodeAnswer(m *Model, a *Action, out any, id string) []byte {
	b := &bytes.Buffer{}
	b.WriteString("<" + a.Name + `Response xmlns="` + m.Namespace + `">`)
	if m.EC2 {
		encodeElement(b, "requestId", id)
		encodeMembers(b, reflect.ValueOf(out).Elem(), true)
		b.WriteString("</" + a.Name + "Response>\n")
		return b.Bytes()
	}
	if v := reflect.ValueOf(out).Elem(); v.NumField() > 0 {
		b.WriteString("<" + a.Name + "Result>")
		encodeMembers(b, v, true)
		b.WriteString("</" + a.Name + "Result>")
	}
	b.WriteString("<ResponseMetadata>")
	encodeElement(b, "RequestId", id)
	b.WriteString("</ResponseMetadata></" + a.Name + "Response>\n")
	return b.Bytes()
}

func encodeError(m *Model, e *Error, id string) []byte {
	b := &bytes.Buffer{}
	if m.EC2 {
		b.WriteString("<Response><Errors><Error>")
		encodeElement(b, "Code", e.Code)
		encodeElement(b, "Message", e.Message)
		b.WriteString("</Error></Errors>")
		encodeElement(b, "RequestID", id)
		b.WriteString("</Response>\n")
		return b.Bytes()
	}
	b.WriteString(`<ErrorResponse xmlns="` + m.Namespace + `"><Error>`)
	encodeElement(b, "Type", e.blame())
	encodeElement(b, "Code", e.Code)
	encodeElement(b, "Message", e.Message)
	b.WriteString("</Error>")
	encodeElement(b, "RequestId", id)
	b.WriteString("</ErrorResponse>\n")
	return b.Bytes()
}

func encodeMembers(b *bytes.Buffer, v reflect.Value, top bool) {
	for i, m := range MembersOf(v.Type()) {
		field := v.Field(i)
		if m.absent(field, top) {
			continue
		}
		if m.Item == "" {
			encodeValue(b, m.Element, field)
			continue
		}
		b.WriteString("<" + m.Element + ">")
		for n := range field.Len() {
			encodeValue(b, m.Item, field.Index(n))
		}
		b.WriteString("</" + m.Element + ">")
	}
}

func encodeValue(b *bytes.Buffer, name string, v reflect.Value) {
	if v.Kind() == reflect.Pointer {
		v = v.Elem()
	}
	switch v.Kind() {
	case reflect.String:
		encodeElement(b, name, v.String())
	case reflect.Int, reflect.Int64:
		encodeElement(b, name, strconv.FormatInt(v.Int(), 10))
	case reflect.Bool:
		encodeElement(b, name, strconv.FormatBool(v.Bool()))
	case reflect.Float64:
		encodeElement(b, name, strconv.FormatFloat(v.Float(), 'f', -1, 64))
	case reflect.Map: // only outputs have some
		b.WriteString("<" + name + ">")
		for _, key := range slices.SortedFunc(slices.Values(v.MapKeys()), func(a, b reflect.Value) int { return strings.Compare(a.String(), b.String()) }) {
			b.WriteString("<entry>")
			encodeElement(b, "key", key.String())
			encodeValue(b, "value", v.MapIndex(key))
			b.WriteString("</entry>")
		}
		b.WriteString("</" + name + ">")
	default:
		if t, ok := v.Interface().(time.Time); ok {
			encodeElement(b, name, t.UTC().Format("2006-01-02T15:04:05.000Z"))
			return
		}
		b.WriteString("<" + name + ">")
		encodeMembers(b, v, false)
		b.WriteString("</" + name + ">")
	}
}

func encodeElement(b *bytes.Buffer, name, text string) {
	b.WriteString("<" + name + ">")
	_ = xml.EscapeText(b, []byte(text)) // writes to a buffer cannot fail
	b.WriteString("</" + name + ">")
}
