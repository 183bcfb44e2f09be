// FAILOVER in a group: a replica takes this server's place, and nothing is lost.

package redis

import (
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/group"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

var errNoGoodReplica error = command.ReplyError("NOGOODSLAVE No suitable replica to promote")

const (
	handoverPatience = 10 * time.Second // until a replica has everything, if the client does not say
	stopPatience     = 3 * time.Second  // the same when the server is stopping
	rolePatience     = 2 * time.Second  // until this server follows the new primary
)

// FAILOVER [TO host port] [TIMEOUT milliseconds]
func cmdGroupFAILOVER(c *client) error {
	s := command.Scanner{Args: c.Args[1:]}
	to, patience := "", handoverPatience
	for s.More() {
		if v, is := s.Option("timeout"); is {
			ms := s.Integer(v, command.ErrNotInt)
			if patience = command.Milliseconds(ms); s.Err == nil && ms <= 0 {
				s.Fail(errFailoverTimeout)
			}
		} else if len(s.Args) > 2 && s.Word("to") {
			port := s.Integer(s.Args[1], command.ErrNotInt)
			to = net.JoinHostPort(string(s.Args[0]), strconv.FormatInt(port, 10))
			s.Args = s.Args[2:]
		} else {
			s.Fail(errGroupFailover)
		}
	}
	switch m := c.e.group.Present(); {
	case s.Err != nil:
		return s.Err
	case m == nil:
		return errOutside
	case c.e.follower.following.Load():
		return errFailoverReplica
	case to != "" && !slices.ContainsFunc(m.State().Members, func(o group.Member) bool { return !o.Arbiter && o.ID != m.ID() && o.Address() == to }):
		return errFailoverTarget
	case !c.e.replicas.hand.begin():
		return errFailoverRuns
	}
	if !c.e.data.Start("failover", func() { _ = c.e.yield(to, patience, nil) }) {
		c.e.replicas.hand.end()
		return errClosing
	}
	c.OK()
	return nil
}

// yield hands the primary's role over. hand has begun. force, if there is one, is done when no replica has everything in time.
func (e *Engine) yield(to string, patience time.Duration, force func() error) error {
	defer e.replicas.hand.end()
	begin := time.Now()
	e.holdStream(true)
	defer e.holdStream(false)
	defer e.changelog.Hush(changelog.HandingOver, false)
	e.lastQuestion()
	m := e.group.Present()
	if m == nil {
		return errOutside
	}
	err := m.HandOver(to, patience)
	if err != nil && force != nil {
		err = force()
	}
	if err != nil {
		e.log.Warn("This server stays the primary of its group", "reason", err)
		return err
	}
	// What expired here before the role has changed would be another history.
	for since := time.Now(); !e.follower.following.Load() && time.Since(since) < rolePatience; {
		time.Sleep(time.Millisecond)
	}
	e.log.Info("Another server is the primary of the group", "writes waited", time.Since(begin).Round(time.Millisecond).String())
	return nil
}

// HandOver implements member.Server.
func (g *membership) HandOver(to string) error {
	if !g.e.replicas.hand.begin() {
		return errFailoverRuns
	}
	return g.e.yield(to, handoverPatience, nil)
}

// retire hands the role over before the server stops, if a replica can take it or soon will.
func (g *membership) retire() {
	m := g.Present()
	if m != nil && m.AwaitSuccessor(time.Duration(g.e.settings.Int("shutdown-timeout"))*time.Second) && g.e.replicas.hand.begin() {
		m.StopsIn(2 * stopPatience)
		if g.e.yield("", stopPatience, nil) == nil {
			m.Retire()
		}
	}
}

// stopping keeps the server from being promoted while it prepares to stop.
func (g *membership) stopping(on bool) {
	if m := g.Present(); m != nil {
		m.Stopping(on)
	}
}

// stopped notifies the group that the server's data is on disk and final.
func (g *membership) stopped() {
	if m := g.Present(); m != nil {
		m.Stopped()
	}
}

// SENTINEL TAKEOVER master-name
func cmdSENTINELtakeover(c *client) error { return c.orderMember(c.e.group.TakeOver) }

// SENTINEL LEAVE master-name
func cmdSENTINELleave(c *client) error { return c.orderMember(c.e.group.Depart) }

// orderMember suspends the client until an operator's order has been carried out.
func (c *client) orderMember(order func() error) error {
	if string(c.Args[2]) != c.e.settings.Get("group") {
		return errNoMaster
	}
	c.e.group.operator.Store(c.conn)
	defer c.e.group.operator.CompareAndSwap(c.conn, nil)
	return c.alter(order)
}

// SENTINEL FAILOVER master-name
func cmdSENTINELfailover(c *client) error {
	s, m, err := c.agreed(string(c.Args[2]))
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(s.Members, func(o group.Member) bool { return o.InStep && !o.Arbiter && o.ID != s.Primary }) {
		return errNoGoodReplica
	}
	if !c.e.data.Start("failover", func() {
		if err := m.AskHandOver(""); err != nil {
			c.e.log.Warn("The planned failover has failed", "reason", err)
		}
	}) {
		return errClosing
	}
	c.OK()
	return nil
}
