// The wire formats: forms with XML responses, JSON, and CBOR. Every request is converted to a form, so that there is
// one decoder.

package api

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"reflect"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/fxamacker/cbor/v2"
)

// wire is a wire format.
type wire struct {
	// read returns the API that a request selects, the name of its action, and the input.
	read   func(r *http.Request, body []byte) (of, action string, input url.Values, err error)
	answer func(m *Model, a *Action, out any, id string) ([]byte, error)
	refuse func(m *Model, e *Error, id string) []byte
	kind   string // the content type of responses
}

const (
	protocolCBOR = "rpc-v2-cbor"
	kindCBOR     = "application/cbor"
)

// wireOf detects the wire format from the headers.
func wireOf(r *http.Request) *wire {
	switch {
	case r.Header.Get("Smithy-Protocol") == protocolCBOR:
		return &wire{readCBOR, answerCBOR, refuseCBOR, kindCBOR}
	case r.Header.Get("X-Amz-Target") != "":
		kind := "application/x-amz-json-1.0"
		if strings.HasSuffix(r.Header.Get("Content-Type"), "1.1") {
			kind = "application/x-amz-json-1.1"
		}
		return &wire{readJSON, answerJSON, refuseJSON, kind}
	}
	return &wire{readForm, answerXML, refuseXML, "text/xml"}
}

func readForm(_ *http.Request, body []byte) (version, action string, input url.Values, err error) {
	if bytes.Count(body, []byte("&")) >= maxValues {
		return "", "", nil, tooManyValues()
	}
	form, err := url.ParseQuery(string(body))
	if err != nil {
		return "", "", nil, malformedQuery.New("The body is not a form: %v", err)
	}
	return form.Get("Version"), form.Get("Action"), form, nil
}

// X-Amz-Target: GraniteServiceVersion20100801.GetMetricData
func readJSON(r *http.Request, body []byte) (target, action string, input url.Values, err error) {
	target, action, _ = strings.Cut(r.Header.Get("X-Amz-Target"), ".")
	if jsonTokens(body) > maxTokens {
		return "", "", nil, tooManyValues()
	}
	if !utf8.Valid(body) { // the decoder would replace the bytes silently
		return "", "", nil, serialization.New("The body is not UTF-8.")
	}
	d := json.NewDecoder(bytes.NewReader(body))
	d.UseNumber()
	var tree map[string]any
	if err := d.Decode(&tree); err != nil {
		return "", "", nil, serialization.New("The body is not a JSON object: %v", err)
	}
	input, err = formOf(tree)
	return target, action, input, err
}

// decodeCBOR reads maps as JSON does, and refuses what no client sends.
var decodeCBOR, _ = cbor.DecOptions{DefaultMapType: reflect.TypeFor[map[string]any](), DupMapKey: cbor.DupMapKeyEnforcedAPF, MaxNestedLevels: maxDepth}.DecMode()

// POST /service/GraniteServiceVersion20100801/operation/GetMetricData
func readCBOR(r *http.Request, body []byte) (target, action string, input url.Values, err error) {
	path := strings.Split(r.URL.Path, "/")
	if len(path) != 5 || path[1] != "service" || path[3] != "operation" {
		return "", "", nil, invalidAction.New("The path %q does not name a service and an operation.", r.URL.Path)
	}
	if cborTokens(body) > maxTokens {
		return "", "", nil, tooManyValues()
	}
	var tree map[string]any
	if len(body) > 0 {
		if err := decodeCBOR.Unmarshal(body, &tree); err != nil {
			return "", "", nil, serialization.New("The body is not a CBOR map: %v", err)
		}
	}
	input, err = formOf(tree)
	return path[2], path[4], input, err
}

const (
	maxDepth = 32              // far above the depth of any input
	maxNames = 16 * maxRequest // bytes of all names in a form
)

// formOf writes a tree as a form: {"Dimensions": [{"Name": "a"}]} is Dimensions.member.1.Name=a.
func formOf(tree map[string]any) (url.Values, error) {
	f := &flattener{form: url.Values{}}
	return f.form, f.add("", tree, 0)
}

// flattener limits the total length of names. Every element repeats the name of its list, which would otherwise allow
// quadratic growth.
type flattener struct {
	form  url.Values
	names int
}

func (f *flattener) add(name string, value any, depth int) error {
	if depth > maxDepth {
		return serialization.New("The input is nested more than %d levels deep.", maxDepth)
	}
	if len(f.form) >= maxValues {
		return tooManyValues()
	}
	if f.names += len(name); f.names > maxNames {
		return serialization.New("The member names exceed %d bytes in total.", maxNames)
	}
	switch value := value.(type) {
	case nil:
	case map[string]any:
		for member, v := range value {
			if name != "" {
				member = name + "." + member
			}
			if err := f.add(member, v, depth+1); err != nil {
				return err
			}
		}
	case []any:
		if len(value) == 0 {
			f.form.Set(name, "")
		}
		for i, v := range value {
			if err := f.add(name+".member."+strconv.Itoa(i+1), v, depth+1); err != nil {
				return err
			}
		}
	case float64:
		f.form.Set(name, strconv.FormatFloat(value, 'f', -1, 64))
	case time.Time:
		f.form.Set(name, value.UTC().Format(time.RFC3339Nano))
	default:
		f.form.Set(name, fmt.Sprint(value)) // text, whole numbers, true and false
	}
	return nil
}

func answerXML(m *Model, a *Action, out any, id string) ([]byte, error) {
	return encodeAnswer(m, a, out, id), nil
}

func refuseXML(m *Model, e *Error, id string) []byte { return encodeError(m, e, id) }

func answerJSON(_ *Model, _ *Action, out any, _ string) ([]byte, error) {
	return json.Marshal(treeOf(reflect.ValueOf(out).Elem(), true, func(t time.Time) any { return float64(t.UnixMilli()) / 1000 }))
}

func answerCBOR(_ *Model, _ *Action, out any, _ string) ([]byte, error) {
	return cbor.Marshal(treeOf(reflect.ValueOf(out).Elem(), true, func(t time.Time) any { return cbor.Tag{Number: 1, Content: float64(t.UnixMilli()) / 1000} }))
}

func errorTree(e *Error) map[string]any {
	name := e.Name
	if name == "" {
		name = e.Code
	}
	return map[string]any{"__type": name, "message": e.Message}
}

func refuseJSON(_ *Model, e *Error, _ string) []byte {
	text, _ := json.Marshal(errorTree(e)) // strings always encode
	return text
}

func refuseCBOR(_ *Model, e *Error, _ string) []byte {
	text, _ := cbor.Marshal(errorTree(e)) // as above
	return text
}

// treeOf is a structure as maps and lists, with the members that XML would have.
func treeOf(v reflect.Value, top bool, timeOf func(time.Time) any) map[string]any {
	tree := map[string]any{}
	for i, m := range MembersOf(v.Type()) {
		field := v.Field(i)
		if m.absent(field, top) {
			continue
		}
		if m.Item == "" {
			tree[m.Name] = leafOf(field, timeOf)
			continue
		}
		list := make([]any, field.Len())
		for n := range list {
			list[n] = leafOf(field.Index(n), timeOf)
		}
		tree[m.Name] = list
	}
	return tree
}

func leafOf(v reflect.Value, timeOf func(time.Time) any) any {
	if v.Kind() == reflect.Pointer {
		v = v.Elem()
	}
	if t, ok := v.Interface().(time.Time); ok {
		return timeOf(t)
	}
	if v.Kind() == reflect.Struct {
		return treeOf(v, false, timeOf)
	}
	return v.Interface()
}
