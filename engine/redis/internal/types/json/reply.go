// Values in replies: as JSON text, or as nested RESP values.

package json

import (
	"strconv"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/jsondoc"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// replyFormat is the FORMAT option of JSON.GET and JSON.ARRPOP. Zero is the command's default.
type replyFormat uint8

const (
	formatString  replyFormat = iota + 1 // all matches as one JSON text
	formatStrings                        // each match as JSON text
	formatExpand1                        // numbers, booleans and nulls as RESP3 values, the rest as JSON text
	formatExpand                         // everything as RESP3 values
)

var formats = map[string]replyFormat{"STRING": formatString, "STRINGS": formatStrings, "EXPAND1": formatExpand1, "EXPAND": formatExpand}

func (f replyFormat) expands() bool { return f >= formatExpand1 }

// bulkHeader holds the place of a header while a bulk string of unknown length is printed straight into the reply.
const bulkHeader = "$000\r\n"

// endBulk completes the bulk string whose bulkHeader is at mark.
func endBulk(out []byte, mark int) []byte {
	start := mark + len(bulkHeader)
	n := len(out) - start
	var buf [24]byte
	header := append(strconv.AppendInt(append(buf[:0], '$'), int64(n), 10), '\r', '\n')
	if len(header) != len(bulkHeader) {
		out = append(out, header...)
		copy(out[mark+len(header):], out[start:start+n])
		out = out[:mark+len(header)+n]
	}
	copy(out[mark:], header)
	return append(out, '\r', '\n')
}

// beginText makes a printer write a bulk string into the reply. Nothing else may be replied until endText.
func (r *request) beginText(p *jsondoc.Printer) (mark int) {
	mark = len(r.W.Out)
	p.Out, p.Limit = append(r.W.Out, bulkHeader...), mark+r.Server.MaxReply
	return mark
}

func (r *request) endText(p *jsondoc.Printer, mark int) error {
	if p.Truncated {
		return command.ErrReplyTooLong
	}
	r.W.Out = endBulk(p.Out, mark)
	return nil
}

// appendFormatted appends one value as a reply to a printer's output. The expanding formats require RESP3.
func appendFormatted(p *jsondoc.Printer, v jsondoc.Value, format replyFormat) {
	if format == formatExpand || format == formatExpand1 && v.Kind() < jsondoc.String {
		p.Out = appendExpanded(p.Out, v)
		return
	}
	mark := len(p.Out)
	p.Out = append(p.Out, bulkHeader...)
	p.Value(v)
	p.Out = endBulk(p.Out, mark)
}

// appendNumber appends an integer reply, or a double for a number that does not fit one.
func appendNumber(out []byte, v3 bool, v jsondoc.Value) []byte {
	if n, ok := v.Int(); ok {
		return resp.AppendInt(out, n)
	}
	return resp.AppendDouble(out, v3, v.Float())
}

// appendExpanded appends a value as the corresponding RESP3 type.
func appendExpanded(out []byte, v jsondoc.Value) []byte {
	switch v.Kind() {
	case jsondoc.Bool:
		return resp.AppendBool(out, true, v.Bool())
	case jsondoc.Array:
		out = resp.AppendArray(out, v.Len())
	case jsondoc.Object:
		out = resp.AppendMap(out, true, v.Len())
	default:
		return appendRESP(out, true, v)
	}
	for it := v.Iter(); it.Next(); {
		if v.Kind() == jsondoc.Object {
			out = resp.AppendBulk(out, it.Name())
		}
		out = appendExpanded(out, it.Value())
	}
	return out
}

// appendRESP appends a value as JSON.RESP returns it: a container is an array that starts with its opening bracket.
func appendRESP(out []byte, v3 bool, v jsondoc.Value) []byte {
	switch v.Kind() {
	case jsondoc.Null:
		return resp.AppendNull(out, v3)
	case jsondoc.Bool:
		return resp.AppendStatus(out, strconv.FormatBool(v.Bool()))
	case jsondoc.Integer, jsondoc.Float:
		return appendNumber(out, v3, v)
	case jsondoc.String:
		return resp.AppendBulk(out, v.Str())
	case jsondoc.Array:
		out = resp.AppendStatus(resp.AppendArray(out, 1+v.Len()), "[")
	case jsondoc.Object:
		out = resp.AppendStatus(resp.AppendArray(out, 1+2*v.Len()), "{")
	}
	for it := v.Iter(); it.Next(); {
		if v.Kind() == jsondoc.Object {
			out = resp.AppendBulk(out, it.Name())
		}
		out = appendRESP(out, v3, it.Value())
	}
	return out
}
