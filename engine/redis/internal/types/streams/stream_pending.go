// XACK and XPENDING: what was handed out and not yet acknowledged.

package streams

import (
	"github.com/cachesrv/cachesrv/core/stream"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// XACK key group id [id …]
func cmdXACK(c *command.Context) error {
	s, err := readStream(c, 0)
	if err != nil {
		return err
	}
	g, ok := s.Group(c.Args[2])
	if !ok {
		c.Integer(0)
		return nil
	}
	var room [someIDs]stream.ID
	ids, err := parseIDs(room[:0], c.Args[3:])
	if err != nil {
		return err
	}
	s.Edit()
	done := 0
	for _, id := range ids {
		if n := g.Nack(id); n.Ok() {
			g.Ack(n)
			done++
		}
	}
	if err := s.Done(nil); err != nil {
		return command.StoreError(err)
	}
	c.Changed(done)
	c.Integer(int64(done))
	return nil
}

// pendingArgs are the arguments of an XPENDING with a range.
type pendingArgs struct {
	idle, count int64
	start, end  stream.ID
	consumer    []byte
}

func (a *pendingArgs) parse(args [][]byte) (err error) {
	if command.EqualFold(args[0], "idle") {
		if a.idle, err = command.Integer(args[1]); err != nil {
			return err
		}
		if args = args[2:]; len(args) < 3 {
			return command.ErrSyntax
		}
	}
	if a.count, err = command.Integer(args[2]); err != nil {
		return err
	}
	if a.start, err = parseStart(args[0]); err != nil {
		return err
	}
	if a.end, err = parseEnd(args[1]); err != nil {
		return err
	}
	if len(args) > 3 {
		a.consumer = args[3]
	}
	return nil
}

// XPENDING key group [[IDLE ms] start end count [consumer]]
func cmdXPENDING(c *command.Context) error {
	var a pendingArgs
	if n := len(c.Args); n > 3 {
		if n < 6 || n > 9 {
			return command.ErrSyntax
		}
		if err := a.parse(c.Args[3:]); err != nil {
			return err
		}
	}
	s, err := readStream(c, 0)
	if err != nil {
		return err
	}
	g, ok := s.Group(c.Args[2])
	if !ok {
		return errNoGroup(c.Args[1], c.Args[2])
	}
	p := g.Pending()
	if len(c.Args) == 3 {
		pendingSummary(c, g, &p)
		return nil
	}
	if a.consumer != nil {
		who, ok := g.Consumer(a.consumer)
		if !ok {
			c.Array(0)
			return nil
		}
		p = who.Pending()
	}
	if err := c.ReserveReply(pendingBytes * min(max(a.count, 0), int64(p.Len()))); err != nil {
		return err
	}
	pendingRange(c, &p, &a)
	return nil
}

// pendingBytes is about the length of a pending entry in a reply.
const pendingBytes = 64

// pendingSummary replies how many there are, from which id to which, and of whom.
func pendingSummary(c *command.Context, g stream.Group, p *stream.Pending) {
	c.Array(4)
	c.Integer(int64(p.Len()))
	if p.Len() == 0 {
		c.Null()
		c.Null()
		c.NullArray()
		return
	}
	streamID(c, p.At(0).ID())
	streamID(c, p.At(p.Len()-1).ID())
	mark, n := c.OpenArray(), 0
	for i := range g.Consumers() {
		who := g.ConsumerAt(i)
		of := who.Pending()
		if of.Len() == 0 {
			continue
		}
		c.Array(2)
		c.Bulk(who.Name())
		c.BulkInt(int64(of.Len()))
		n++
	}
	c.CloseArray(mark, n)
}

func pendingRange(c *command.Context, p *stream.Pending, a *pendingArgs) {
	now := c.Tx.Now()
	mark, n := c.OpenArray(), 0
	at := p.Seek(a.start)
	for int64(n) < a.count {
		k := p.Next(&at)
		if !k.Ok() || a.end.Less(k.ID()) {
			break
		}
		if a.idle != 0 && now-k.Time() < a.idle {
			continue
		}
		c.Array(4)
		streamID(c, k.ID())
		c.Bulk(k.Owner())
		if k.Owned() {
			c.Integer(max(now-k.Time(), 0))
		} else {
			c.Integer(-1)
		}
		c.Integer(k.Count())
		n++
	}
	c.CloseArray(mark, n)
}
