// Reading the fields of a hash or JSON document.

package ft

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"sync"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/jsondoc"
	"github.com/cachesrv/cachesrv/engine/redis/internal/jsonpath"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/expr"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/index"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/text"
	jsontype "github.com/cachesrv/cachesrv/engine/redis/internal/types/json"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

// source is an open key. It is valid while the key's shard is locked.
type source struct {
	item  core.Item
	hash  value.Hash
	top   jsondoc.Value
	query jsonpath.Query

	// The scratch space of pairs.
	buffer  []byte
	ends    []int
	strings []string
}

var sources = sync.Pool{New: func() any { return new(source) }}

// openSource opens a hash or JSON item.
func openSource(tx *core.Tx, limits *value.Limits, k core.Key, it core.Item) *source {
	src := sources.Get().(*source)
	if src.item = it; it.Type() == jsontype.Type {
		src.top = jsondoc.Read(tx, it.Value(), it.Owns())
	} else {
		src.hash.Open(value.At(tx, limits, 0, k, it))
	}
	return src
}

func (src *source) close() {
	src.item, src.hash, src.top = core.Item{}, value.Hash{}, jsondoc.Value{}
	src.query.Release()
	if clear(src.strings); cap(src.buffer) > 64<<10 {
		src.buffer, src.ends, src.strings = nil, nil, nil
	}
	sources.Put(src)
}

// locator addresses a part of a key: a hash field, or the matches of a JSON path. It is immutable.
type locator struct {
	field   []byte
	path    *jsonpath.Path
	numeric bool // a hash field's text is a number
	key     bool // it stands for the name of the key
}

const keyProperty = "__key"

// locateIdentifier returns the locator of a hash field or JSON path.
func locateIdentifier(def *index.Definition, identifier string) (locator, error) {
	if !def.JSON {
		return locator{field: []byte(identifier)}, nil
	}
	l, path := locator{path: new(jsonpath.Path)}, identifier
	if len(path) > 1 && path[0] == '$' && text.IsWordByte(path[1]) { // in search, unlike in JSON.GET, the first dot is optional
		path = "$." + path[1:]
	}
	if err := l.path.Parse([]byte(path)); err != nil {
		return locator{}, fmt.Errorf("invalid JSONPath `%.64s`: %w", identifier, err)
	}
	return l, nil
}

// text returns a hash field, which may alias the store.
func (src *source) text(l locator) (text []byte, expireAt int64, ok bool) {
	v, expireAt, ok := src.hash.Look(l.field)
	if ok && v.IsNum() {
		return v.Append(nil), expireAt, true
	}
	return v.Text, expireAt, ok
}

// matches returns the values that a path selects. They are valid until the next call.
func (src *source) matches(l locator) ([]jsondoc.Value, error) {
	if l.path == nil {
		return nil, nil
	}
	return src.query.Select(l.path, src.top)
}

// isScalar reports whether a path selects a single value that is no container.
func (src *source) isScalar(l locator) bool {
	matches, err := src.matches(l)
	return err == nil && len(matches) == 1 && !matches[0].IsContainer()
}

// value returns a hash field, or the first match of a path. A JSON container is returned as text.
func (src *source) value(l locator) expr.Value {
	if l.key {
		return expr.Str(string(src.item.Name()))
	}
	if !src.top.Ok() {
		text, _, ok := src.text(l)
		if !ok {
			return expr.Value{}
		}
		if l.numeric {
			if f, ok := parseNumber(text); ok {
				return expr.Num(f)
			}
		}
		return expr.Str(string(text))
	}
	matches, err := src.matches(l)
	if err != nil || len(matches) == 0 {
		return expr.Value{}
	}
	return jsonValue(matches[0])
}

func jsonValue(v jsondoc.Value) expr.Value {
	switch v.Kind() {
	case jsondoc.Null:
		return expr.Value{Kind: expr.Null}
	case jsondoc.Bool:
		if v.Bool() {
			return expr.Num(1)
		}
		return expr.Num(0)
	case jsondoc.Integer, jsondoc.Float:
		return expr.Num(v.Float())
	case jsondoc.String:
		return expr.Str(string(v.Str()))
	}
	return expr.Str(string(jsondoc.AppendText(nil, v)))
}

// content is value for FT.SEARCH: numbers keep their text, and with all, the result is a JSON array of all matches.
func (src *source) content(l locator, all bool, limit int) (expr.Value, error) {
	if l.key || !src.top.Ok() {
		l.numeric = false
		return src.value(l), nil
	}
	matches, err := src.matches(l)
	switch {
	case err != nil || len(matches) == 0:
		return expr.Value{}, err
	case !all && matches[0].Kind() == jsondoc.Integer:
		return expr.Str(string(jsondoc.AppendText(nil, matches[0]))), nil
	case !all && matches[0].Kind() == jsondoc.Float:
		if f := matches[0].Float(); f != math.Trunc(f) {
			return expr.Str(string(jsondoc.AppendFloat(nil, f))), nil
		}
	}
	if !all {
		return jsonValue(matches[0]), nil
	}
	out := []byte{'['}
	for _, v := range matches {
		if len(out) > limit {
			return expr.Value{}, errTooLarge
		}
		out = append(jsondoc.AppendText(out, v), ',')
	}
	out[len(out)-1] = ']'
	return expr.Str(string(out)), nil
}

// everything returns the names and values of a hash, or $ and the text of a document, in an array if wrapped.
func (src *source) everything(wrapped bool) []string {
	return slices.Clone(src.pairs(wrapped, func(b []byte) string { return string(b) }))
}

// pairs is everything in a slice that is valid until the source is closed. keep copies the bytes of all its strings.
func (src *source) pairs(wrapped bool, keep func([]byte) string) []string {
	src.buffer, src.ends, src.strings = src.buffer[:0], src.ends[:0], src.strings[:0]
	add := func(buffer []byte) { src.buffer, src.ends = buffer, append(src.ends, len(buffer)) }
	if src.top.Ok() {
		if add(append(src.buffer, '$')); wrapped {
			add(append(jsondoc.AppendText(append(src.buffer, '['), src.top), ']'))
		} else {
			add(jsondoc.AppendText(src.buffer, src.top))
		}
	} else {
		it := src.hash.Iter()
		for f, ok := it.Next(); ok; f, ok = it.Next() {
			add(f.Name.Append(src.buffer))
			add(f.Value.Append(src.buffer))
		}
	}
	all, start := keep(src.buffer), 0
	for _, end := range src.ends {
		src.strings, start = append(src.strings, all[start:end]), end
	}
	return src.strings
}

func parseNumber(text []byte) (float64, bool) {
	f, err := strconv.ParseFloat(string(text), 64)
	return f, err == nil && !math.IsNaN(f)
}
