// XCLAIM and XAUTOCLAIM: making pending entries another consumer's.

package streams

import (
	"math"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/stream"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

// claim is what XCLAIM and XAUTOCLAIM do with an entry.
type claim struct {
	minIdle int64
	justID  bool
	force   bool  // also entries that are not pending
	retry   int64 // the new count, negative: one more, or as it is with justID
	time    int64 // of the handing out
	lastID  stream.ID

	n      int  // entries claimed
	untold bool // the journal does not know of the group's place yet
}

// parties are the stream and the group of a claim, and who gets the entries.
type parties struct {
	s   *value.Stream
	g   stream.Group
	who stream.Consumer
}

// options reads what follows the ids of XCLAIM.
func (m *claim) options(c *command.Context, args [][]byte) (err error) {
	now := c.Tx.Now()
	at, timed := int64(0), false
	for sc := (command.Scanner{Args: args}); len(sc.Args) > 0; {
		if sc.Word("force") {
			m.force = true
		} else if sc.Word("justid") {
			m.justID = true
		} else if v, ok := sc.Option("idle"); ok {
			at, timed = now-sc.Integer(v, errClaimIdleOpt), true
		} else if v, ok := sc.Option("time"); ok {
			at, timed = sc.Integer(v, errClaimTime), true
		} else if v, ok := sc.Option("retrycount"); ok {
			m.retry = sc.Integer(v, errClaimRetry)
		} else if v, ok := sc.Option("lastid"); ok {
			if m.lastID, err = parseID(v, 0); err != nil {
				sc.Fail(err)
			}
		} else {
			sc.Fail(command.Errorf("ERR Unrecognized XCLAIM option '%s'", cut(sc.Args[0])))
		}
		if sc.Err != nil {
			return sc.Err
		}
	}
	if m.time = now; timed && at >= 0 && (at <= now || c.Tx.Replays()) {
		m.time = at
	}
	return nil
}

// begin finds the consumer, or makes it.
func (m *claim) begin(c *command.Context, s *value.Stream, g stream.Group, name []byte) (parties, error) {
	s.Edit()
	who, err := consumer(c, g, name, c.Keys[0])
	if err == nil && g.Last().Less(m.lastID) {
		g.SetLast(m.lastID)
		m.untold = true
	}
	return parties{s, g, who}, err
}

// drop takes a pending entry out that is no longer in the stream.
func (m *claim) drop(c *command.Context, p parties, n stream.Nack) {
	if c.Tx.Journalling() {
		tellClaim(c, p.g, n, p.who, c.Args[1])
	}
	m.untold = false
	p.g.Ack(n)
	c.Changed(1)
}

// take makes an entry, which is in the stream, the consumer's, and replies it.
func (m *claim) take(c *command.Context, p parties, n stream.Nack) error {
	if !p.g.Give(n, p.who) {
		return core.ErrNoMemory
	}
	if m.time < c.Tx.Now() {
		claimsOf(c).forget(p.g)
	}
	n.SetTime(m.time)
	switch {
	case m.retry >= 0:
		n.SetCount(m.retry)
	case !m.justID:
		deliveredAgain(n)
	}
	if m.justID {
		streamID(c, n.ID())
	} else {
		streamOne(c, p.s, n.ID())
	}
	m.n++
	p.who.SetActive(c.Tx.Now())
	if c.Tx.Journalling() {
		tellClaim(c, p.g, n, p.who, c.Args[1])
	}
	m.untold = false
	c.Changed(1)
	return nil
}

// XCLAIM key group consumer min-idle-time id [id …] [IDLE ms] [TIME unix-ms] [RETRYCOUNT count] [FORCE] [JUSTID] [LASTID id]
func cmdXCLAIM(c *command.Context) error {
	if err := c.AwaitTurn(); err != nil {
		return err
	}
	s, err := readStream(c, 0)
	if err != nil {
		return err
	}
	m := claim{retry: -1}
	g, ok := s.Group(c.Args[2])
	if !ok {
		return errNoGroup(c.Args[1], c.Args[2])
	}
	if m.minIdle, err = command.Integer(c.Args[4]); err != nil {
		return errClaimIdle
	}
	var room [someIDs]stream.ID
	ids := room[:0]
	for _, a := range c.Args[5:] {
		id, err := parseID(a, 0)
		if err != nil {
			break // options begin
		}
		ids = append(ids, id)
	}
	if err := m.options(c, c.Args[5+len(ids):]); err != nil {
		return err
	}
	c.Tell()
	mark := c.OpenArray()
	if err = s.Done(m.run(c, &s, g, ids)); err != nil {
		return command.StoreError(err)
	}
	c.CloseArray(mark, m.n)
	return nil
}

func (m *claim) run(c *command.Context, s *value.Stream, g stream.Group, ids []stream.ID) error {
	p, err := m.begin(c, s, g, c.Args[3])
	if err != nil {
		return err
	}
	for i := 0; i < len(ids) && err == nil; i++ {
		err = m.one(c, p, ids[i])
	}
	if m.untold {
		if c.Tx.Journalling() {
			tellGroup(c, g, c.Args[1])
		}
		c.Changed(1)
	}
	return err
}

func (m *claim) one(c *command.Context, p parties, id stream.ID) error {
	n := p.g.Nack(id)
	if !p.s.Has(id) {
		if n.Ok() {
			m.drop(c, p, n)
		}
		return nil
	}
	if !n.Ok() {
		if !m.force {
			return nil
		}
		if n = p.g.Hand(p.who, id, m.time, 1); !n.Ok() {
			return core.ErrNoMemory
		}
	} else if m.minIdle > 0 && c.Tx.Now()-n.Time() < m.minIdle {
		return nil
	}
	return m.take(c, p, n)
}

const (
	autoclaimCount = 100 // entries, where COUNT does not say
	autoclaimLook  = 10  // times as many are looked at at most
)

// autoclaimArgs are the arguments of XAUTOCLAIM behind the names.
func autoclaimArgs(c *command.Context, m *claim) (start stream.ID, count int64, err error) {
	if m.minIdle, err = command.Integer(c.Args[4]); err != nil {
		return start, 0, errAutoclaimIdle
	}
	if start, err = parseStart(c.Args[5]); err != nil {
		return start, 0, err
	}
	count = autoclaimCount
	for sc := (command.Scanner{Args: c.Args[6:]}); len(sc.Args) > 0; {
		if v, ok := sc.Option("count"); ok {
			if count = sc.Integer(v, errAutoclaimMany); sc.Err == nil && (count < 1 || count > math.MaxInt64/16) {
				sc.Fail(errAutoclaimMany)
			}
		} else if sc.Word("justid") {
			m.justID = true
		} else {
			sc.Fail(command.ErrSyntax)
		}
		if sc.Err != nil {
			return start, 0, sc.Err
		}
	}
	return start, count, nil
}

// XAUTOCLAIM key group consumer min-idle-time start [COUNT count] [JUSTID]
func cmdXAUTOCLAIM(c *command.Context) error {
	if err := c.AwaitTurn(); err != nil {
		return err
	}
	m := claim{retry: -1, time: c.Tx.Now()}
	start, count, err := autoclaimArgs(c, &m)
	if err != nil {
		return err
	}
	s, err := readStream(c, 0)
	if err != nil {
		return err
	}
	g, ok := s.Group(c.Args[2])
	if !ok {
		return errNoGroup(c.Args[1], c.Args[2])
	}
	c.Tell()
	c.Array(3)
	from := len(c.W.Out)
	mark := c.OpenArray()
	next, gone, err := m.sweep(c, &s, g, start, count)
	if err = s.Done(err); err != nil {
		return command.StoreError(err)
	}
	c.CloseArray(mark, m.n)
	putBefore(c, from, next)
	c.Array(len(gone))
	for _, id := range gone {
		streamID(c, id)
	}
	return nil
}

// sweep claims from start on. It gives where to go on, and the ids whose entries are no longer there.
func (m *claim) sweep(c *command.Context, s *value.Stream, g stream.Group, start stream.ID, count int64) (next stream.ID, gone []stream.ID, err error) {
	p, err := m.begin(c, s, g, c.Args[3])
	if err != nil {
		return next, nil, err
	}
	looks := count * autoclaimLook
	all := g.Pending()
	at := all.Seek(start)
	n := all.Next(&at)
	for ; n.Ok() && looks > 0 && count > 0; n = all.Next(&at) {
		looks--
		id := n.ID()
		switch {
		case !s.Has(id):
			gone = append(gone, id)
			m.drop(c, p, n)
			count--
			all = g.Pending()
			at = all.Seek(id)
		case m.minIdle > 0 && c.Tx.Now()-n.Time() < m.minIdle:
		default:
			if err := m.take(c, p, n); err != nil {
				return next, gone, err
			}
			count--
		}
	}
	if n.Ok() {
		next = n.ID()
	}
	return next, gone, nil
}

// putBefore replies an id before what was replied from a place on.
func putBefore(c *command.Context, from int, id stream.ID) {
	end := len(c.W.Out)
	streamID(c, id)
	n := len(c.W.Out) - end
	var b [idDigits + 8]byte
	copy(b[:], c.W.Out[end:])
	copy(c.W.Out[from+n:], c.W.Out[from:end])
	copy(c.W.Out[from:], b[:n])
}

// deliveredAgain counts a delivery. The greatest number stays: consumers set it to say that an entry cannot be worked on.
func deliveredAgain(n stream.Nack) {
	if n.Count() < math.MaxInt64 {
		n.SetCount(n.Count() + 1)
	}
}
