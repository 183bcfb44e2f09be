// Replies whose number of elements is known only behind them.

package command

import (
	"slices"

	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// OpenArray begins an array of a number of elements that CloseArray gives, with what OpenArray returned.
func (c *Context) OpenArray() (mark int) {
	mark = len(c.W.Out)
	c.Array(0)
	return mark
}

// CloseArray ends an array. It moves the elements if the number has more than one digit, which costs little beside having made them.
func (c *Context) CloseArray(mark, n int) {
	const room = len("*0\r\n")
	var b [24]byte
	head := resp.AppendArray(b[:0], n)
	if more := len(head) - room; more > 0 {
		end := len(c.W.Out)
		c.W.Out = append(c.W.Out, head[:more]...) // any bytes: room
		copy(c.W.Out[mark+len(head):], c.W.Out[mark+room:end])
	}
	copy(c.W.Out[mark:], head)
}

// ScanAt makes the n elements that were replied since mark the reply of a SCAN command.
func (c *Context) ScanAt(mark, n int, cursor string) {
	var b [96]byte
	head := resp.AppendArray(resp.AppendBulkString(resp.AppendArray(b[:0], 2), cursor), n)
	c.W.Out = slices.Insert(c.W.Out, mark, head...)
}
