// Replies: one method per kind of reply, each appending to the output of the connection being fed.

package command

import (
	"strings"

	"github.com/cachesrv/cachesrv/core/pack"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// usualMaxReply is how long a reply may become by the same few elements again and again, as often as a client likes to say, unless
// Server.MaxReply is set to something else; LeastReply is what each takes at least.
const (
	usualMaxReply = 256 << 20
	LeastReply    = 5 // "$-1\r\n"
)

func (c *Context) OK()                   { c.W.Out = append(c.W.Out, "+OK\r\n"...) }
func (c *Context) Status(s string)       { c.W.Out = resp.AppendStatus(c.W.Out, s) }
func (c *Context) Integer(n int64)       { c.W.Out = resp.AppendInt(c.W.Out, n) }
func (c *Context) Bulk(b []byte)         { c.W.Out = resp.AppendBulk(c.W.Out, b) }
func (c *Context) BulkString(s string)   { c.W.Out = resp.AppendBulkString(c.W.Out, s) }
func (c *Context) BulkInt(n int64)       { c.W.Out = resp.AppendBulkInt(c.W.Out, n) }
func (c *Context) Array(n int)           { c.W.Out = resp.AppendArray(c.W.Out, n) }
func (c *Context) Set(n int)             { c.W.Out = resp.AppendSet(c.W.Out, c.V3, n) }
func (c *Context) Mapping(n int)         { c.W.Out = resp.AppendMap(c.W.Out, c.V3, n) }
func (c *Context) Null()                 { c.W.Out = resp.AppendNull(c.W.Out, c.V3) }
func (c *Context) NullArray()            { c.W.Out = resp.AppendNullArray(c.W.Out, c.V3) }
func (c *Context) Double(f float64)      { c.W.Out = resp.AppendDouble(c.W.Out, c.V3, f) }
func (c *Context) Verbatim(text string)  { c.W.Out = resp.AppendVerbatim(c.W.Out, c.V3, "txt", text) }
func (c *Context) ErrorReply(err string) { c.W.Out = resp.AppendError(c.W.Out, err) }

// Elem replies an element of a packed sequence as a string.
func (c *Context) Elem(e pack.Elem) { c.W.Out = AppendElem(c.W.Out, e) }

// Value is Bulk for a stored value of any length. Return its error, which is that of ReserveReply.
func (c *Context) Value(b []byte) error {
	if err := c.ReserveReply(int64(len(b))); err != nil {
		return err
	}
	c.Bulk(b)
	return nil
}

// OnlyBulk is Bulk for the whole reply of a read-only command that cannot fail any more. A large value is sent straight
// from the store, so the reply cannot be taken back.
// Return its error, which is that of ReserveReply.
func (c *Context) OnlyBulk(b []byte) error {
	if len(b) >= engine.DirectFrom {
		return c.largeBulk(b)
	}
	c.W.Out = resp.AppendBulk(c.W.Out, b)
	return nil
}

func (c *Context) largeBulk(b []byte) error {
	err := c.ReserveReply(int64(len(b)))
	if err == nil {
		c.Host.LargeBulk(b)
	}
	return err
}

// OnlyElem is OnlyBulk for an element of a packed sequence.
func (c *Context) OnlyElem(e pack.Elem) error {
	if e.Text == nil {
		c.BulkInt(e.Num)
		return nil
	}
	return c.OnlyBulk(e.Text)
}

func AppendElem(out []byte, e pack.Elem) []byte {
	if e.Text != nil {
		return resp.AppendBulk(out, e.Text)
	}
	return resp.AppendBulkInt(out, e.Num)
}

// Bool replies a boolean in RESP3, and 1 or 0 in RESP2.
func (c *Context) Bool(v bool) {
	switch {
	case !c.V3:
		c.Flag(v)
	case v:
		c.W.Out = append(c.W.Out, "#t\r\n"...)
	default:
		c.W.Out = append(c.W.Out, "#f\r\n"...)
	}
}

// Flag replies 1 or 0.
func (c *Context) Flag(v bool) {
	if v {
		c.W.Out = append(c.W.Out, ":1\r\n"...)
	} else {
		c.W.Out = append(c.W.Out, ":0\r\n"...)
	}
}

// ArrayAt puts the head of an array of n elements before what was replied since mark, where their number shows only in the end.
func (c *Context) ArrayAt(mark, n int) {
	end := len(c.W.Out)
	c.Array(n)
	var head [24]byte
	k := copy(head[:], c.W.Out[end:])
	copy(c.W.Out[mark+k:], c.W.Out[mark:end])
	copy(c.W.Out[mark:], head[:k])
}

// Statuses replies an array of simple strings.
func (c *Context) Statuses(list []string) {
	c.Array(len(list))
	for _, s := range list {
		c.Status(s)
	}
}

// Help replies the lines of a HELP subcommand behind the heading they all share.
func (c *Context) Help(lines ...string) {
	name := strings.ToUpper(c.Cmd.Parent.Name)
	c.Array(len(lines) + 3)
	c.Status(name + " <subcommand> [<arg> [value] [opt] ...]. Subcommands are:")
	for _, l := range lines {
		c.Status(l)
	}
	c.Status("HELP")
	c.Status("    Prints this help.")
}

// KeepScratch gives grown scratch space back to the worker unless it has become large.
func (c *Context) KeepScratch(b []byte) {
	if cap(b) > 64<<10 {
		b = nil
	}
	c.W.Scratch = b[:0]
}

// BulkStrings replies an array of strings.
func (c *Context) BulkStrings(list []string) {
	c.Array(len(list))
	for _, s := range list {
		c.BulkString(s)
	}
}

// SubcommandHelp replies to a HELP subcommand with the summaries of its sibling rows.
func (c *Context) SubcommandHelp() {
	var lines []string
	for _, sub := range c.Cmd.Parent.Subs {
		lines = append(lines, strings.ToUpper(sub.Name), "    "+sub.Sum)
	}
	c.Help(lines...)
}
