// ROLE.

package replication

import (
	"strconv"
)

// ROLE
func cmdROLE(c Request) error {
	mgr := c.mgr
	if mgr.Group.Arbiter {
		c.Array(2)
		c.BulkString("sentinel")
		c.BulkStrings([]string{mgr.settings.Get("group")})
		return nil
	}
	if host, port, follows := mgr.Replica.PrimaryAddr(); follows || mgr.Replica.undecided() {
		state, offset := mgr.Replica.state()
		c.Array(5)
		c.BulkString("slave")
		c.BulkString(host)
		c.Integer(int64(port))
		c.BulkString(state)
		c.Integer(offset)
		return nil
	}
	links := mgr.Primary.Online()
	c.Array(3)
	c.BulkString("master")
	c.Integer(int64(mgr.Changes.End()))
	c.Array(len(links))
	for _, l := range links {
		c.Array(3)
		c.BulkString(l.address())
		c.BulkString(strconv.Itoa(l.Handshake.Port))
		c.BulkString(strconv.FormatUint(l.AckedOffset(), 10))
	}
	return nil
}
