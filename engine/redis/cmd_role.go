// ROLE.

package redis

import (
	"strconv"
)

// ROLE
func cmdROLE(c *client) error {
	e := c.e
	if e.group.arbiter {
		c.Array(2)
		c.BulkString("sentinel")
		c.bulks([]string{e.settings.Get("group")})
		return nil
	}
	if host, port, follows := e.follower.primary(); follows || e.follower.undecided() {
		state, offset := e.follower.state()
		c.Array(5)
		c.BulkString("slave")
		c.BulkString(host)
		c.Integer(int64(port))
		c.BulkString(state)
		c.Integer(offset)
		return nil
	}
	links := e.replicas.online()
	c.Array(3)
	c.BulkString("master")
	c.Integer(int64(e.changelog.End()))
	c.Array(len(links))
	for _, l := range links {
		c.Array(3)
		c.BulkString(l.address())
		c.BulkString(strconv.Itoa(l.wish.port))
		c.BulkString(strconv.FormatUint(l.has(), 10))
	}
	return nil
}

// has is how much of the stream the replica says it has.
func (l *replicaLink) has() uint64 {
	if reader := l.reader.Load(); reader != nil {
		return reader.Written()
	}
	return 0
}
