// Documents in snapshots and DUMP payloads. Every version is converted to JSON text, and then parsed.

package json

import (
	"errors"
	"fmt"
	"math"
	"strconv"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/jsondoc"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

// module has the version that we write: Valkey, and Redis before 8.8, cannot read version 4.
var module = rdb.ModuleType{Name: "ReJSON-RL", Version: 3}

func save(c *command.Context, w *rdb.Writer, it core.Item) {
	r := requests.Get().(*request)
	r.replies = jsondoc.AppendText(r.replies[:0], jsondoc.Read(c.Tx, it.Value(), it.Owns()))
	w.BeginModule(module)
	w.ModuleText(r.replies)
	w.EndModule()
	r.release()
}

func check(f *rdb.Reader) (int64, error) {
	r := requests.Get().(*request)
	defer r.release()
	v, err := r.decode(f)
	if err != nil {
		return 0, err
	}
	return jsondoc.MaxStoredBytes(v), nil
}

func load(c *command.Context, d *rdb.Decoder, k core.Key) error {
	r := requests.Get().(*request)
	defer r.release()
	r.Context, r.key, r.item = c, k, core.Item{}
	v, err := r.decode(d.Fields())
	if err == nil {
		err = r.put(v)
	}
	if err != nil {
		return replyError(err)
	}
	return nil
}

// decode reads a document of any version.
func (r *request) decode(f *rdb.Reader) (v jsondoc.Value, err error) {
	var text []byte
	switch f.Module.Version {
	case 0:
		text, err = appendNode(nil, f, 0)
	case 2, 3:
		text = f.Bytes()
	case 4:
		text, err = cborToText(f.Bytes())
	default:
		return v, fmt.Errorf("version %d of the JSON encoding is not supported", f.Module.Version)
	}
	if f.Err() != nil {
		return v, f.Err()
	}
	if r.parser.Lenient = true; err == nil {
		v, err = r.parser.Parse(text)
	}
	if err != nil {
		return v, fmt.Errorf("invalid JSON document: %w", err)
	}
	if f.Module.Version == 2 && f.Uint() != 0 { // the name of a search index, and the key within it
		f.Bytes()
		f.Bytes()
	}
	return v, f.Err()
}

// The node types of version 0, which stores a tree.
const (
	nodeNull = 1 << iota
	nodeString
	nodeFloat
	nodeInteger
	nodeBool
	nodeObject
	nodeArray
	nodeMember
)

var errNotFiniteNumber = errors.New("a number is not finite")

func appendFiniteFloat(text []byte, f float64) ([]byte, error) {
	if math.IsInf(f, 0) || math.IsNaN(f) {
		return nil, errNotFiniteNumber
	}
	return jsondoc.AppendFloat(text, f), nil
}

// appendNode converts a node of version 0 to text.
func appendNode(text []byte, f *rdb.Reader, depth int) ([]byte, error) {
	switch node := f.Uint(); node {
	case nodeNull:
		return append(text, "null"...), nil
	case nodeString:
		return jsondoc.AppendQuoted(text, f.Bytes()), nil
	case nodeFloat:
		return appendFiniteFloat(text, f.Double())
	case nodeInteger:
		return strconv.AppendInt(text, f.Int(), 10), nil
	case nodeBool:
		b := f.Bytes()
		return strconv.AppendBool(text, len(b) > 0 && b[0] == '1'), nil
	case nodeObject, nodeArray:
		return appendContainer(text, node == nodeObject, f.Uint(), depth, func(text []byte, isName bool) ([]byte, error) {
			if !isName {
				return appendNode(text, f, depth+1)
			}
			if f.Uint() != nodeMember {
				return nil, errors.New("a member has no name")
			}
			return jsondoc.AppendQuoted(text, f.Bytes()), nil
		})
	default:
		return nil, fmt.Errorf("unknown node type %d", node)
	}
}

// appendContainer prints a container of n entries. next appends each name and value, and fails at the end of the input.
func appendContainer(text []byte, object bool, n uint64, depth int, next func(text []byte, isName bool) ([]byte, error)) (_ []byte, err error) {
	if depth == jsondoc.MaxDepth {
		return nil, jsondoc.ErrTooDeep
	}
	brackets := "[]"
	if object {
		brackets = "{}"
	}
	text = append(text, brackets[0])
	for i := range n {
		if i > 0 {
			text = append(text, ',')
		}
		if object {
			if text, err = next(text, true); err != nil {
				return nil, err
			}
			text = append(text, ':')
		}
		if text, err = next(text, false); err != nil {
			return nil, err
		}
	}
	return append(text, brackets[1]), nil
}
