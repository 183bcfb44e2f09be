// Replies that consist of one large value, which is sent from the store without a copy.

package redis

import "github.com/cachesrv/cachesrv/engine/redis/resp"

// LargeBulk implements command.Host. An agent's output is never sent directly, because its worker belongs to no loop.
func (c *client) LargeBulk(b []byte) {
	if !c.replyIsFinal() {
		c.Bulk(b)
		return
	}
	c.limit.Sent(len(b))
	c.W.Out = resp.AppendBulkHead(c.W.Out, len(b))
	c.conn.FinishReply(c.W, b, "\r\n")
}

// replyIsFinal reports that the output so far goes to the client as it is: CLIENT REPLY does not discard it, it is no
// part of a transaction, and finish will neither hold it at the reply barrier nor check a lease for it.
func (c *client) replyIsFinal() bool {
	return c.multi == nil && !c.muted() && !c.Tx.HasRecorded() && !c.e.repl.Group.On
}
