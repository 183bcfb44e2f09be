// CLIENT KILL: ending connections.

package redis

import "github.com/cachesrv/cachesrv/engine/redis/internal/command"

// CLIENT KILL ip:port | filter value …
func cmdCLIENTKILL(c *client) error {
	old := len(c.Args) == 3
	f := clientFilter{skipMe: true}
	if old {
		f.skipMe = false
		f.addTest(false, func(p *candidate) bool { return p.addr() == string(c.Args[2]) })
	} else if err := f.read(c, c.Args[2:]); err != nil {
		return err
	}
	killed, me := 0, false
	c.e.filtered(c, &f, func(p *candidate) bool {
		killed++
		switch {
		case p.link != nil: // it is made again
			_ = p.link.Close()
		case p.conn == c.conn:
			me = true
		default:
			p.conn.Kill("CLIENT KILL")
		}
		return !old
	})
	switch {
	case old && killed == 0:
		return command.ReplyError("ERR No such client")
	case old:
		c.OK()
	default:
		c.Integer(int64(killed))
	}
	if me { // the reply still goes out
		c.close("CLIENT KILL")
	}
	return nil
}
