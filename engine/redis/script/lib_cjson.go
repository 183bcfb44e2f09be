// cjson: settings and encoding.

package script

import (
	"math"
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/engine/redis/lua"
)

// jsonConfig is what the cjson.*_ functions set. It is back to the usual at every run.
type jsonConfig struct {
	sparseConvert         bool
	sparseRatio, sparseAt int
	encodeDepth           int
	decodeDepth           int
	precision             int
	encodeInvalid         byte // 0 refuse, 1 as they are, 2 null
	decodeInvalid         bool
	keepBuffer            bool
	markArrays            bool // decode gives arrays a metatable, so that an empty one is encoded as [] again
}

// jsonArrayMark is the metatable field that makes encode treat a table as an array.
const jsonArrayMark = "__is_cjson_array"

var usualJSON = jsonConfig{sparseRatio: 2, sparseAt: 10, encodeDepth: 1000, decodeDepth: 1000, precision: 14, decodeInvalid: true, keepBuffer: true}

// maxJSONDepth is what the depths can be set to: both directions recurse.
const maxJSONDepth = 10_000

func (s *State) jsonLib() funcs {
	return funcs{
		"encode": s.jsonEncode, "decode": s.jsonDecode, "new": s.jsonNew,
		"encode_sparse_array": s.jsonSparse,
		"encode_max_depth":    func(L *lua.Thread) int { return jsonInt(L, 1, &s.json.encodeDepth, 1, math.MaxInt32) },
		"decode_max_depth":    func(L *lua.Thread) int { return jsonInt(L, 1, &s.json.decodeDepth, 1, math.MaxInt32) },
		"encode_number_precision": func(L *lua.Thread) int {
			return jsonInt(L, 1, &s.json.precision, 1, 14)
		},
		"encode_keep_buffer": func(L *lua.Thread) int { return jsonBool(L, 1, &s.json.keepBuffer) },
		"encode_invalid_numbers": func(L *lua.Thread) int {
			switch v := L.Arg(1); {
			case L.Args() == 0:
			case v.String() == "null":
				s.json.encodeInvalid = 2
			case v.String() == "off":
				s.json.encodeInvalid = 0
			case v.String() == "on":
				s.json.encodeInvalid = 1
			case v.Kind() == lua.KindBool:
				s.json.encodeInvalid = 0
				if v.Truth() {
					s.json.encodeInvalid = 1
				}
			default:
				argError(L, 1, "invalid option '"+checkString(L, 1)+"'")
			}
			if s.json.encodeInvalid == 2 {
				return L.Return(str("null"))
			}
			return L.Return(lua.Bool(s.json.encodeInvalid == 1))
		},
		"decode_invalid_numbers": func(L *lua.Thread) int { return jsonBool(L, 1, &s.json.decodeInvalid) },
		"decode_array_with_array_mt": func(L *lua.Thread) int {
			if L.Args() > 1 {
				argError(L, 2, "found too many arguments")
			}
			return jsonBool(L, 1, &s.json.markArrays)
		},
	}
}

// jsonInt sets a number if there is an argument, and gives it.
func jsonInt(L *lua.Thread, arg int, v *int, least, most int) int {
	if !L.Arg(arg).IsNil() {
		n := checkInt(L, arg)
		if n < least || n > most {
			argError(L, arg, "expected integer between "+strconv.Itoa(least)+" and "+strconv.Itoa(most))
		}
		*v = n
	}
	return L.Return(num(*v))
}

func jsonBool(L *lua.Thread, arg int, v *bool) int {
	switch a := L.Arg(arg); {
	case L.Args() < arg || a.IsNil():
	case a.String() == "on":
		*v = true
	case a.String() == "off":
		*v = false
	case a.Kind() == lua.KindBool:
		*v = a.Truth()
	default:
		argError(L, arg, "invalid option '"+checkString(L, arg)+"'")
	}
	return L.Return(lua.Bool(*v))
}

func (s *State) jsonSparse(L *lua.Thread) int {
	if L.Args() > 3 {
		argError(L, 4, "found too many arguments")
	}
	return jsonBool(L, 1, &s.json.sparseConvert) + jsonInt(L, 2, &s.json.sparseRatio, 0, math.MaxInt32) + jsonInt(L, 3, &s.json.sparseAt, 0, math.MaxInt32)
}

// jsonNew gives the same functions again: one set of settings a run is all there is.
func (s *State) jsonNew(L *lua.Thread) int {
	c := lua.NewTable(0, 16)
	s.globals.GetText("cjson").Table().All(func(k, v lua.Value) bool {
		c.Set(k, v)
		return true
	})
	return L.Return(c.Value())
}

// jsonWriter encodes one value.
type jsonWriter struct {
	s         *State
	L         *lua.Thread
	out       []byte
	announced int
	n         int
}

func (s *State) jsonEncode(L *lua.Thread) int {
	if L.Args() != 1 {
		argError(L, 1, "expected 1 argument")
	}
	w := jsonWriter{s: s, L: L, out: s.buffer[:0], announced: bigBlock}
	w.value(L.Arg(1), 0)
	if cap(w.out) <= bigBlock {
		s.buffer = w.out
	}
	return L.Return(str(w.out))
}

func (w *jsonWriter) fail(typ, why string) {
	w.L.Errorf("Cannot serialise %s: %s", typ, why)
}

func (w *jsonWriter) value(v lua.Value, depth int) {
	if len(w.out) > w.announced {
		w.announced = 2 * len(w.out)
		w.s.quota.Room(w.L, w.announced)
	}
	if w.n++; w.n%256 == 0 {
		w.s.quota.worked(w.L, 256)
	}
	switch v.Kind() {
	case lua.KindString:
		text, _ := v.Text()
		w.text(text)
	case lua.KindNumber:
		f, _ := v.Float()
		w.number(f)
	case lua.KindBool:
		w.out = strconv.AppendBool(w.out, v.Truth())
	case lua.KindNil:
		w.out = append(w.out, "null"...)
	case lua.KindTable:
		depth++
		if depth > min(w.s.json.encodeDepth, maxJSONDepth) {
			w.L.Errorf("Cannot serialise, excessive nesting (%d)", depth)
		}
		t := v.Table()
		if meta := t.Meta(); meta != nil && meta.GetText(jsonArrayMark).Truth() {
			w.array(t, t.Len(), depth)
		} else if n := w.arrayLen(t); n > 0 {
			w.array(t, n, depth)
		} else {
			w.object(t, depth)
		}
	case lua.KindUserdata: // cjson.null is the only one
		w.out = append(w.out, "null"...)
	default:
		w.fail(v.Kind().String(), "type not supported")
	}
}

// arrayLen is the highest index if all keys are whole positive numbers, else -1.
func (w *jsonWriter) arrayLen(t *lua.Table) int {
	most, items, all := 0, 0, true
	t.All(func(k, _ lua.Value) bool {
		f, ok := k.Float()
		if !ok || f < 1 || f != math.Floor(f) || f > math.MaxInt32 {
			all = false
			return false
		}
		most = max(most, int(f))
		items++
		return true
	})
	if !all {
		return -1
	}
	c := &w.s.json
	if c.sparseRatio > 0 && most > items*c.sparseRatio && most > c.sparseAt {
		if !c.sparseConvert {
			w.fail("table", "excessively sparse array")
		}
		return -1
	}
	return most
}

func (w *jsonWriter) array(t *lua.Table, n, depth int) {
	w.out = append(w.out, '[')
	for i := 1; i <= n; i++ {
		if i > 1 {
			w.out = append(w.out, ',')
		}
		w.value(t.GetInt(i), depth)
	}
	w.out = append(w.out, ']')
}

func (w *jsonWriter) object(t *lua.Table, depth int) {
	w.out = append(w.out, '{')
	first := true
	t.All(func(k, v lua.Value) bool {
		if !first {
			w.out = append(w.out, ',')
		}
		first = false
		if text, ok := k.Text(); ok {
			w.text(text)
		} else if f, ok := k.Float(); ok {
			w.out = append(w.out, '"')
			w.number(f)
			w.out = append(w.out, '"')
		} else {
			w.fail("table", "table key must be a number or string")
		}
		w.out = append(w.out, ':')
		w.value(v, depth)
		return true
	})
	w.out = append(w.out, '}')
}

func (w *jsonWriter) number(f float64) {
	if math.IsNaN(f) || math.IsInf(f, 0) {
		switch w.s.json.encodeInvalid {
		case 0:
			w.fail("number", "must not be NaN or Inf")
		case 2:
			w.out = append(w.out, "null"...)
			return
		}
		text := "nan"
		if math.IsInf(f, 1) {
			text = "inf"
		} else if math.IsInf(f, -1) {
			text = "-inf"
		}
		w.out = append(w.out, text...)
		return
	}
	if w.s.json.precision == usualJSON.precision {
		w.out = lua.AppendNumber(w.out, f)
		return
	}
	w.out = lua.AppendG(w.out, f, w.s.json.precision)
}

func (w *jsonWriter) text(s string) {
	w.s.quota.Room(w.L, len(s))
	w.out = append(w.out, '"')
	from := 0 // what lies behind needs no escape so far
	for i := 0; i < len(s); i++ {
		c := s[i]
		if !jsonEscaped[c] {
			continue
		}
		if len(w.out)+i-from > w.announced {
			w.announced = 2 * (len(w.out) + i - from)
			w.s.quota.Room(w.L, w.announced)
		}
		w.out = append(w.out, s[from:i]...)
		from = i + 1
		if n := strings.IndexByte("\b\t\n\f\r", c); n >= 0 {
			w.out = append(w.out, '\\', "btnfr"[n])
		} else if c < 32 || c == 127 {
			const hex = "0123456789abcdef"
			w.out = append(w.out, '\\', 'u', '0', '0', hex[c>>4], hex[c&15])
		} else {
			w.out = append(w.out, '\\', c)
		}
	}
	w.out = append(append(w.out, s[from:]...), '"')
}

// jsonEscaped are the bytes that cannot stand in a text as they are.
var jsonEscaped = func() (e [256]bool) {
	for c := range 32 {
		e[c] = true
	}
	for _, c := range []byte("\"\\/\x7f") {
		e[c] = true
	}
	return e
}()
