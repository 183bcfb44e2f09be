// FAILOVER in a group: a replica is promoted without data loss.

package replication

import (
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/group"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

var errNoGoodReplica error = command.ReplyError("NOGOODSLAVE No suitable replica to promote")

const (
	failoverTimeout         = 10 * time.Second // default time for a replica to catch up
	shutdownFailoverTimeout = 3 * time.Second  // the same during shutdown
	demotionTimeout         = 2 * time.Second  // time for this server to become a replica of the new primary
)

// FAILOVER [TO host port] [TIMEOUT milliseconds]
func cmdGroupFAILOVER(c Request) error {
	s := command.Scanner{Args: c.Args[1:]}
	to, timeout := "", failoverTimeout
	for s.More() {
		if v, is := s.Option("timeout"); is {
			ms := s.Integer(v, command.ErrNotInt)
			if timeout = command.Milliseconds(ms); s.Err == nil && ms <= 0 {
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
	switch m := c.mgr.Group.Present(); {
	case s.Err != nil:
		return s.Err
	case m == nil:
		return errNoQuorum
	case !c.mgr.Replica.Leads():
		return errFailoverReplica
	case to != "" && !slices.ContainsFunc(m.State().Members, func(o group.Member) bool { return !o.Arbiter && o.ID != m.ID() && o.Address() == to }):
		return errFailoverTarget
	case c.mgr.Primary.Failover.InProgress():
		return ErrFailoverRuns
	case m.CanHandOver(to) != nil:
		return errNoGoodReplica
	case !c.mgr.Primary.Failover.Begin():
		return ErrFailoverRuns
	}
	if !c.mgr.data.Start("failover", func() { _ = c.mgr.HandOver(to, timeout, nil) }) {
		c.mgr.Primary.Failover.end()
		return engine.ErrStopped
	}
	c.OK()
	return nil
}

// HandOver transfers the primary role. The caller has called Primary.Failover.Begin. force, if not nil, is called when
// no replica catches up in time.
func (mgr *Manager) HandOver(to string, timeout time.Duration, force func() error) error {
	defer mgr.Primary.Failover.end()
	begin := time.Now()
	if mgr.Replica.IsHead() { // suspending its link needs the store, and its scripts only read
		mgr.host.AbortScripts(scriptGrace, nil)
	}
	mgr.pauseWrites(true)
	defer mgr.pauseWrites(false)
	drained := mgr.Conditions.AwaitStore(func(name string, f func()) { engine.Go(name, mgr.log, f) }, mgr.shared.Drain)
	defer mgr.Changes.Hush(changelog.HandingOver, false)
	mgr.SendFinalGetAck()
	m := mgr.Group.Present()
	if m == nil {
		return errNoQuorum
	}
	if !drained {
		mgr.log.Warn("Handing over without waiting for the command that is running; it will not be acknowledged")
		defer m.Fence()()
	}
	err := m.HandOver(to, timeout)
	if err != nil && force != nil {
		err = force()
	}
	if err != nil {
		mgr.log.Warn("This server stays the primary of its group", "reason", err)
		return err
	}
	// Keep the pause until the demotion: a key that expired here before it would fork the history.
	for since := time.Now(); mgr.Replica.Leads() && time.Since(since) < demotionTimeout; {
		time.Sleep(time.Millisecond)
	}
	mgr.log.Info("Another server is the primary of the group", "writes waited", time.Since(begin).Round(time.Millisecond).String())
	return nil
}

// HandOver implements member.Server.
func (g *Group) HandOver(to string) error {
	if !g.mgr.Primary.Failover.Begin() {
		return ErrFailoverRuns
	}
	return g.mgr.HandOver(to, failoverTimeout, nil)
}

// Retire fails over before the server stops, if a replica is or will soon be a failover candidate.
func (g *Group) Retire() {
	m := g.Present()
	if m != nil && m.AwaitSuccessor(time.Duration(g.mgr.settings.Int("shutdown-timeout"))*time.Second) && g.mgr.Primary.Failover.Begin() {
		m.StopsIn(2 * shutdownFailoverTimeout)
		if g.mgr.HandOver("", shutdownFailoverTimeout, nil) == nil {
			m.Retire()
		}
	}
}

// SetStopping keeps the server from being promoted while it prepares to stop.
func (g *Group) SetStopping(on bool) {
	if m := g.Present(); m != nil {
		m.Stopping(on)
	}
}

// NotifyStopped notifies the group that the server's data is on disk and final.
func (g *Group) NotifyStopped() {
	if m := g.Present(); m != nil {
		m.Stopped()
	}
}

// SENTINEL TAKEOVER master-name
func cmdSENTINELtakeover(c Request) error { return c.runMemberOrder(c.mgr.Group.TakeOver) }

// SENTINEL LEAVE master-name
func cmdSENTINELleave(c Request) error { return c.runMemberOrder(c.mgr.Group.Depart) }

// runMemberOrder suspends the client until an operator's membership command has completed.
func (c Request) runMemberOrder(order func() error) error {
	if string(c.Args[2]) != c.mgr.settings.Get("group") {
		return errNoMaster
	}
	c.mgr.Group.operator.Store(c.Conn)
	defer c.mgr.Group.operator.CompareAndSwap(c.Conn, nil)
	return c.Commit(order)
}

// SENTINEL FAILOVER master-name
func cmdSENTINELfailover(c Request) error {
	s, m, err := c.groupState(string(c.Args[2]))
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(s.Members, func(o group.Member) bool { return o.InStep && !o.Arbiter && o.ID != s.Primary }) {
		return errNoGoodReplica
	}
	if err := c.Commit(func() error {
		if err := m.AskCanHandOver(""); err != nil {
			return command.Errorf("%v: %v", errNoGoodReplica, err)
		}
		return nil
	}); err != nil {
		return err
	}
	// Only now: behind a handover that waits for a script, Commit could not enter the store again.
	if !c.mgr.data.Start("failover", func() {
		if err := m.AskHandOver(""); err != nil {
			c.mgr.log.Warn("The planned failover has failed", "reason", err)
		}
	}) {
		return engine.ErrStopped
	}
	return nil
}
