// Replies: from Lua values to what the client gets.

package script

import (
	"strconv"

	"github.com/cachesrv/cachesrv/engine/redis/lua"

	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// maxReplySlots bounds the nesting of a reply as Lua's stack does in the original: an array takes one slot, a map or set three.
const maxReplySlots = 7995

const stackLimit = "ERR reached lua stack limit"

// replier converts one result. v3 is the client's protocol.
type replier struct {
	s         *State
	v3        bool
	n         int
	announced int
	err       *failure
}

// append appends the reply for v. After a failure the bytes are worthless and err says why.
func (r *replier) append(out []byte, v lua.Value, slots int) []byte {
	if r.err != nil {
		return out
	}
	if r.n++; r.n%1024 == 0 || len(out) > r.announced+bigBlock {
		r.announced = len(out)
		if r.s.quota.check(); r.s.quota.why == 0 && len(out) > bigBlock {
			r.s.quota.owed += int64(bigBlock)
			if r.s.quota.owed > owedAtMost {
				r.s.quota.look(0)
			}
		}
		if r.s.quota.why != 0 {
			r.err = &failure{text: "ERR " + r.s.quota.reason()}
			return out
		}
	}
	switch v.Kind() {
	case lua.KindString:
		text, _ := v.Text()
		return resp.AppendBulkString(out, text)
	case lua.KindNumber:
		f, _ := v.Float()
		return resp.AppendInt(out, lua.ToInt(f))
	case lua.KindBool:
		switch {
		case r.s.v3:
			return resp.AppendBool(out, r.v3, v.Truth())
		case v.Truth():
			return resp.AppendInt(out, 1)
		}
	case lua.KindTable:
		if slots >= maxReplySlots {
			return appendErrorLine(out, stackLimit)
		}
		return r.table(out, v.Table(), slots)
	}
	return resp.AppendNull(out, r.v3)
}

// table looks for the fields that make a table something else than an array.
func (r *replier) table(out []byte, t *lua.Table, slots int) []byte {
	if t.HasTexts() {
		if text, ok := t.GetText("err").Text(); ok {
			return appendErrorLine(out, text)
		}
		if text, ok := t.GetText("ok").Text(); ok {
			return appendLine(append(out, '+'), text)
		}
		if f, ok := t.GetText("double").Float(); ok {
			return resp.AppendDouble(out, r.v3, f)
		}
		if m := t.GetText("map").Table(); m != nil {
			out = resp.AppendMap(out, r.v3, m.Count())
			m.All(func(k, v lua.Value) bool {
				out = r.append(r.append(out, k, slots+3), v, slots+3)
				return r.err == nil
			})
			return out
		}
		if m := t.GetText("set").Table(); m != nil {
			out = resp.AppendSet(out, r.v3, m.Count())
			m.All(func(k, _ lua.Value) bool {
				out = r.append(out, k, slots+3)
				return r.err == nil
			})
			return out
		}
		if text, ok := t.GetText("big_number").Text(); ok {
			if r.v3 {
				return appendLine(append(out, '('), text)
			}
			return resp.AppendBulkString(out, text)
		}
		if v := t.GetText("verbatim_string").Table(); v != nil {
			text, okText := v.GetText("string").Text()
			format, okFormat := v.GetText("format").Text()
			if okText && okFormat {
				return r.verbatim(out, format, text)
			}
		}
	}
	n := 0
	for !t.GetInt(n + 1).IsNil() {
		n++
	}
	out = resp.AppendArray(out, n)
	for i := 1; i <= n && r.err == nil; i++ {
		out = r.append(out, t.GetInt(i), slots+1)
	}
	return out
}

func (r *replier) verbatim(out []byte, format, text string) []byte {
	if !r.v3 {
		return resp.AppendBulkString(out, text)
	}
	for len(format) < 3 {
		format += " "
	}
	return resp.AppendVerbatim(out, true, format[:3], text)
}

// replyReader converts a command's reply, which is well formed, to a value.
type replyReader struct {
	s  *State
	L  *lua.Thread
	in []byte
	n  int
}

// maxReplyDepth is of replies of commands: they nest a few levels.
const maxReplyDepth = 128

func (p *replyReader) line() []byte {
	for i := 0; i+1 < len(p.in); i++ {
		if p.in[i] == '\r' && p.in[i+1] == '\n' {
			l := p.in[:i]
			p.in = p.in[i+2:]
			return l
		}
	}
	p.L.Errorf("malformed command reply")
	return nil
}

func number(b []byte) int {
	n, neg := 0, false
	for i, c := range b {
		if i == 0 && c == '-' {
			neg = true
			continue
		}
		n = n*10 + int(c-'0')
	}
	if neg {
		return -n
	}
	return n
}

func (p *replyReader) bulk() (text []byte, ok bool) {
	n := number(p.line()[1:])
	if n < 0 {
		return nil, false
	}
	if n+2 > len(p.in) {
		p.L.Errorf("malformed command reply")
	}
	p.s.quota.Room(p.L, n)
	text = p.in[:n]
	p.in = p.in[n+2:]
	return text, true
}

// field makes a table with one field.
func (p *replyReader) field(name string, v lua.Value) lua.Value {
	t := lua.NewTable(0, 1)
	t.SetText(name, v)
	return t.Value()
}

func (p *replyReader) value(depth int) lua.Value {
	if len(p.in) == 0 || depth > maxReplyDepth {
		p.L.Errorf("malformed command reply")
	}
	if p.n++; p.n%256 == 0 {
		p.s.quota.worked(p.L, 256)
	}
	switch p.in[0] {
	case '$':
		if text, ok := p.bulk(); ok {
			return p.s.stock.Text(text)
		}
		return lua.False
	case ':':
		b := p.line()[1:]
		n, _ := strconv.ParseInt(string(b), 10, 64)
		return num(n)
	case '+':
		return p.field("ok", str(p.line()[1:]))
	case '-':
		t := errorTable(string(p.line()[1:]))
		t.Table().SetText("ignore_error_stats_update", lua.True)
		return t
	case '*', '>':
		n := number(p.line()[1:])
		if n < 0 {
			return lua.False
		}
		return p.list(n, depth)
	case '_':
		p.line()
		return lua.Nil
	case '#':
		return lua.Bool(p.line()[1] == 't')
	case ',':
		f, _ := resp.ParseFloat(p.line()[1:])
		return p.field("double", num(f))
	case '(':
		return p.field("big_number", str(p.line()[1:]))
	case '=':
		text, _ := p.bulk()
		t := lua.NewTable(0, 2)
		if len(text) >= 4 {
			t.SetText("format", str(text[:3]))
			t.SetText("string", str(text[4:]))
		}
		return p.field("verbatim_string", t.Value())
	case '%':
		n := number(p.line()[1:])
		t := lua.NewTable(0, min(n, 64))
		for range n {
			k := p.value(depth + 1)
			v := p.value(depth + 1)
			p.L.RawSet(t, k, v)
		}
		return p.field("map", t.Value())
	case '~':
		n := number(p.line()[1:])
		t := lua.NewTable(0, min(n, 64))
		for range n {
			p.L.RawSet(t, p.value(depth+1), lua.True)
		}
		return p.field("set", t.Value())
	}
	p.L.Errorf("malformed command reply")
	return lua.Nil
}

func (p *replyReader) list(n, depth int) lua.Value {
	t := lua.NewTable(min(n, 1024), 0)
	for i := 1; i <= n; i++ {
		t.SetInt(i, p.value(depth+1))
	}
	return t.Value()
}
