// Commands for arrays.

package json

import (
	"math"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/jsondoc"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

func isArray(v jsondoc.Value) bool { return v.Kind() == jsondoc.Array }

// fromEnd resolves a negative index against a length.
func fromEnd(index int64, n int) int64 {
	if index < 0 {
		return index + int64(n)
	}
	return index
}

// nearest resolves an index to the nearest element of an array that is not empty.
func nearest(index int64, n int) int { return int(min(max(fromEnd(index, n), 0), int64(n-1))) }

// integers parses up to two optional arguments from position i on; a missing one is 0.
func (r *request) integers(i int) (n [2]int64, err error) {
	for j := 0; j < len(n) && i+j < len(r.Args) && err == nil; j++ {
		n[j], err = command.Integer(r.Args[i+j])
	}
	return n, err
}

// JSON.ARRLEN key [path]
func cmdARRLEN(r *request) error {
	return r.inspect(inspection{kind: jsondoc.Array, noMatch: errNoPath, wrongKind: errNoArray, noKey: errNoKey}, r.replyLen)
}

// JSON.ARRINDEX key path value [start [stop]]
//
// stop is exclusive, and 0 means the end.
func cmdARRINDEX(r *request) error {
	if len(r.Args) > 6 {
		return command.ErrArity(r.Cmd)
	}
	bounds, err := r.integers(4)
	if err != nil {
		return err
	}
	wanted, err := r.parser.Parse(r.Args[3])
	if err != nil {
		return err
	}
	top, err := r.read(0)
	if err != nil {
		return err
	}
	if !top.Ok() {
		return errNoPath
	}
	return r.inspectIn(top, r.Args[2], inspection{kind: jsondoc.Array, noMatch: errNoPath, wrongKind: errWantArray},
		func(array jsondoc.Value) { r.Integer(int64(indexOf(array, wanted, bounds[0], bounds[1]))) })
}

func indexOf(array, wanted jsondoc.Value, start, stop int64) int {
	n := array.Len()
	if n == 0 {
		return -1
	}
	if stop == 0 {
		stop = int64(n)
	}
	it := array.Iter()
	for it.SkipTo(nearest(start, n)); it.Next() && int64(it.Pos()) < fromEnd(stop, n); {
		if jsondoc.Equal(it.Value(), wanted, true) {
			return it.Pos()
		}
	}
	return -1
}

// JSON.ARRAPPEND key path value [value ...]
func cmdARRAPPEND(r *request) error {
	return r.insert("json.arrappend", r.Args[3:], func(n int) int64 { return int64(n) })
}

// JSON.ARRINSERT key path index value [value ...]
func cmdARRINSERT(r *request) error {
	index, err := command.Integer(r.Args[3])
	if err != nil {
		return err
	}
	return r.insert("json.arrinsert", r.Args[4:], func(n int) int64 { return fromEnd(index, n) })
}

// insert inserts values into all matching arrays, at an index that depends on the array's length.
func (r *request) insert(event string, texts [][]byte, index func(n int) int64) error {
	elements, err := r.parser.ParseAll(texts)
	if err != nil {
		return err
	}
	if err := r.findExisting(r.Args[2]); err != nil {
		return err
	}
	return r.update(update{event: event, applies: isArray, noMatch: errNoArray, adds: elements,
		check: func(array jsondoc.Value) error {
			if n := array.Len(); index(n) < 0 || index(n) > int64(n) {
				return errIndex
			}
			return nil
		},
		apply: func(loc jsondoc.Location, array jsondoc.Value) error {
			n := array.Len()
			r.replies = resp.AppendInt(r.replies, int64(n+len(texts)))
			return r.doc.Insert(loc, int(index(n)), elements)
		}})
}

// JSON.ARRPOP key [FORMAT format] [path [index]]
func cmdARRPOP(r *request) error {
	format, at, index := formatStrings, 2, int64(-1)
	if len(r.Args) > 3 && command.EqualFold(r.Args[2], "format") {
		if format, at = formats[string(r.Args[3])], 4; format == 0 || format == formatString {
			return errReplyFormat
		}
		if !r.V3 && !r.Tx.Replays() {
			return errFormatRESP2
		}
		r.unknownToValkey()
	}
	var invalid error // reported only if there is an array to pop from
	if at+1 < len(r.Args) {
		index, invalid = command.Integer(r.Args[at+1])
	}
	if err := r.findExisting(r.pathAt(at)); err != nil {
		return err
	}
	if r.path.Legacy() && format != formatStrings {
		return errFormatLegacy
	}
	return r.update(update{event: "json.arrpop", noMatch: errNoArray,
		// An empty array gets a null like any other kind of value, except from a legacy path.
		applies: func(v jsondoc.Value) bool { return isArray(v) && (r.path.Legacy() || v.Len() > 0) },
		check:   func(jsondoc.Value) error { return invalid },
		apply: func(loc jsondoc.Location, array jsondoc.Value) error {
			n := array.Len()
			if n == 0 {
				r.replies = resp.AppendNull(r.replies, r.V3)
				return nil
			}
			i, p := nearest(index, n), jsondoc.Printer{Out: r.replies, Limit: math.MaxInt}
			appendFormatted(&p, array.Index(i), format)
			r.replies = p.Out
			return r.doc.RemoveRange(loc, i, i+1)
		}})
}

// JSON.ARRTRIM key path start stop
//
// Both indexes are inclusive.
func cmdARRTRIM(r *request) error {
	bounds, err := r.integers(3)
	if err != nil {
		return err
	}
	if err := r.findExisting(r.Args[2]); err != nil {
		return err
	}
	if bounds[0] < 0 || bounds[1] < 0 { // Valkey does not count them from the end
		if err := r.differsInValkey(); err != nil {
			return err
		}
	}
	return r.update(update{event: "json.arrtrim", applies: isArray, noMatch: errNoArray,
		apply: func(loc jsondoc.Location, array jsondoc.Value) error {
			n, from, to := array.Len(), 0, 0
			if n > 0 && bounds[0] < int64(n) {
				from = nearest(bounds[0], n)
				to = max(nearest(bounds[1], n)+1, from)
			}
			r.replies = resp.AppendInt(r.replies, int64(to-from))
			if err := r.doc.RemoveRange(loc, to, n); err != nil {
				return err
			}
			return r.doc.RemoveRange(loc, 0, from)
		}})
}
