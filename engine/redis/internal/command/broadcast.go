// Repeating a client's change on the other shards of a cluster.

package command

import (
	"cmp"
	"time"
)

const broadcastPatience = time.Minute

var errBroadcastInMulti error = ReplyError("ERR a command for all shards cannot be part of a transaction")

// Broadcast runs local here and, if a client has sent the request to a cluster, call on the other shards. It returns
// their replies. Nothing may be locked.
func (c *Context) Broadcast(call ShardCall, local func() error) (replies [][]byte, err error) {
	if c.Server.Shards == nil || c.Internal || c.Tx.Replays() || !c.Server.Shards.Others() {
		return nil, local()
	}
	if c.Tx.Alone() { // two nodes could wait for each other
		return nil, errBroadcastInMulti
	}
	call.Deadline = time.Now().Add(broadcastPatience)
	gather := c.Server.Shards.Scatter(call) // first, so that it notices slots that move during the local part
	own := local()
	c.Tx.Outside(func() { replies, err = gather() })
	return replies, cmp.Or(own, err)
}
