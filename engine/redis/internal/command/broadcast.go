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

// Gather is Broadcast for a Coordinator with a merge rule. local returns the encoded reply of this shard, and the client
// gets the merged one. The other shards reply in RESP2.
func (c *Context) Gather(call ShardCall, local func() ([]byte, error)) error {
	var own []byte
	others, err := c.Broadcast(call, func() (err error) {
		own, err = local()
		return err
	})
	if err != nil {
		return err
	}
	reply := c.Cmd.Merge.Apply(append([][]byte{own}, others...))
	if reply[0] == '-' {
		return ReplyError(reply[1 : len(reply)-2])
	}
	c.W.Out = append(c.W.Out, reply...)
	return nil
}
