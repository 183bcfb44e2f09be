// membership: this server's part in a group, whose members choose the primary by themselves. It does what package group decides.

package redis

import (
	"math"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/group"
	"github.com/cachesrv/cachesrv/engine/group/member"
	"github.com/cachesrv/cachesrv/engine/internal/barrier"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// membership is the zero value without a group. It is a member.Server.
type membership struct {
	member.Membership
	e       *Engine
	on      bool
	leases  atomic.Bool // it takes writes only while a lease lasts
	arbiter bool
	began   time.Duration // when the engine's clock began, on that of leases

	// Until when a replica shows no data under synchronous replication, on the clock of leases: clients may have been told that it is the primary, by a member that has not heard of the next one.
	wary atomic.Int64

	led       bool   // this server was the last primary that it heard of; as the next
	announced string // where the primary is that clients were last told of; the member's goroutine for roles has it

	operator atomic.Pointer[engine.Conn] // waits for the reply to SENTINEL LEAVE or TAKEOVER, and is not sent away

	durability *config.Value // replication-durability
	barrier    *barrier.Barrier
}

func (g *membership) init(e *Engine) error {
	g.e, g.on, g.arbiter = e, e.settings.Get("group") != "" || e.cluster.on, e.settings.Bool("group-arbiter")
	g.began, g.durability = member.Clock(e.started), e.settings.Value("replication-durability")
	g.barrier = barrier.New(g)
	if g.leases.Store(g.on); g.on {
		g.wary.Store(math.MaxInt64) // until the group has said whom it follows
		e.settings.OnChange("replication-durability", func(string) { g.barrier.Update() })
	}
	e.settings.OnChange("availability-zone", func(zone string) {
		if m := g.Present(); m != nil {
			m.Move(func(at *group.Member) { at.Zone = zone })
		}
	})
	g.bounded(e.settings.Get("lease-file"))
	e.settings.OnChange("lease-file", g.bounded)
	e.settings.Vet([]string{"replication-durability"}, g.vetDurability)
	if _, err := g.vetDurability(e.settings.Get); err != nil {
		return &config.Error{Where: e.settings.Source("replication-durability"), Setting: "replication-durability", Err: err}
	}
	return nil
}

// idle tells that this server would be the primary if it had a lease.
func (g *membership) idle(alert uint32) bool {
	return g.leases.Load() && alert&alertReplica == 0 && !g.Leased()
}

// refuse gives the error of a command that a member does not run at the moment. The clocks are those that the client has read for its batch and for its statistics: to read
// them for every command was 7 % of a pipelined GET.
func (g *membership) refuse(c *client, cmd *command.Row) error {
	leased, waits := g.LeasedAt(g.began+c.run.start, c.Tx.Now()*int64(time.Millisecond)), g.durability.Int() != 0
	if c.run.leased = leased && !waits; c.run.leased {
		return nil
	}
	switch alert := g.e.alert.Load(); {
	case alert&alertLoading != 0:
		return nil
	case g.arbiter && c.has(cmd, command.Write|command.ReadOnly):
		return errArbiter
	case waits && alert&alertReplica != 0 && !g.e.cluster.on && c.looks(cmd) && int64(g.began+c.run.start) < g.wary.Load():
		return errNotPrimary
	case !leased && (c.writes(cmd) || (waits || g.e.cluster.on) && c.looks(cmd)) && g.idle(alert):
		if g.e.cluster.on && alert&alertPause == 0 {
			g.e.cluster.lapsed()
			alert = g.e.alert.Load()
		}
		if alert&alertPause != 0 { // the lease may be on its way, or another primary
			c.parked = c.holdBack(cmd) || c.holdReader()
			if c.parked || !g.idle(g.e.alert.Load()) {
				return nil
			}
		}
		return g.notPrimary()
	}
	c.looked = c.looked || c.looks(cmd)
	return nil
}

// notPrimary is what clients are told that come to a primary without a lease.
func (g *membership) notPrimary() error {
	if g.e.cluster.on {
		return errClusterDown
	}
	return errNotPrimary
}

// single tells that the group has no other member, who might come for the changes.
func (g *membership) single() bool { return len(g.State().Members) == 1 }

// replicas counts those that the group has, or the shard of a cluster; 0 where nobody knows.
func (g *membership) replicas() (n int) {
	for _, m := range g.State().Members {
		if !m.Arbiter {
			n++
		}
	}
	return max(n-1, 0)
}

// looks tells whether a command shows data.
func (c *client) looks(cmd *command.Row) bool {
	return cmd.Cats&command.CatScripting != 0 || c.has(cmd, command.ReadOnly|command.Write)
}

// Lease implements member.Server.
func (g *membership) Lease(until time.Time) {
	g.Grant(until)
	g.e.store.HoldExpiryFrom(g.Wall(until).UnixMilli()) // another primary may decide from then on what expires
	g.RecheckReplies()
	g.e.cluster.entered(false)
}

// Lead implements member.Server.
func (g *membership) Lead() {
	g.led = true
	if from := g.e.cluster.former(); from != nil {
		if err := g.e.follower.follow(from, false); err != nil {
			g.e.log.Error("Cannot replicate the server in cluster-takes-over", "error", err)
		}
		return
	}
	if err := g.e.follower.promote(); err != nil {
		g.e.log.Error("This server cannot be the primary of its group", "error", err)
	}
	g.e.cluster.entered(false)
}

// Follow implements member.Server.
func (g *membership) Follow(host string, port int) {
	if g.led || g.wary.Load() == math.MaxInt64 {
		g.wary.Store(int64(member.Clock(time.Now()) + group.Lease))
	}
	if g.led && !g.e.cluster.on { // a cluster's clients are redirected; the others' leave before a replica's data is shown to who asks for the primary's
		g.led = false
		g.e.sendAway()
	}
	if g.e.cluster.on {
		port = g.e.cluster.linkPort(host, port)
	}
	if err := g.e.follower.follow(&link{host: host, port: port}, false); err != nil {
		g.e.log.Error("This server cannot follow the primary of its group", "error", err)
	}
	g.e.cluster.entered(false)
}

// sendAway ends the connections of clients of a server that was the primary: most look for the new one only when they have to connect again. Subscribers still get what
// they have been sent, since it may tell them of that.
func (e *Engine) sendAway() {
	s := e.server.Load()
	if s == nil {
		return
	}
	s.Conns(func(conn *engine.Conn) bool {
		const why = "another server is the primary of the group"
		c, ok := conn.Session().(*client)
		switch class := classOf(conn); {
		case conn == e.group.operator.Load():
		case ok && class == classSubscriber:
			conn.Post(func(*engine.Worker) { c.close(why) })
		case ok && class == classNormal:
			conn.Kill(why)
		}
		return true
	})
}

// Place implements member.Server.
func (g *membership) Place() member.Place {
	e := g.e
	state, _ := e.follower.state()
	priority := int(e.settings.Int("replica-priority"))
	if e.cluster.on && e.settings.Bool("cluster-replica-no-failover") {
		priority = 0 // never by itself; CLUSTER FAILOVER does not ask for it
	}
	return member.Place{Follows: state == stageConnected.String(), History: e.changelog.History().ID, Offset: e.changelog.End(), Priority: priority,
		Sync: g.durability.Int() != 0, Waiting: g.barrier.Waiting(), Fault: g.fault()}
}

// fault says why the server cannot do its part: as a replica, or as a primary whose disk makes it refuse writes.
func (g *membership) fault() string {
	switch alert := g.e.alert.Load(); {
	case alert&alertReplica != 0:
		return g.e.follower.fault()
	case alert&alertUnlogged != 0:
		return "writes are refused because the append-only file cannot be written; free disk space"
	case alert&alertUnsaved != 0:
		return "writes are refused because snapshots fail; free disk space and run BGSAVE"
	}
	return ""
}

// Position implements member.Candidate.
func (g *membership) Position() (p group.Position, durable bool) {
	e := g.e
	if !e.changelog.known() || e.follower.following.Load() && !e.follower.inherits() {
		return p, false
	}
	h, end := e.changelog.History(), e.changelog.End()
	for h.ID != e.changelog.History().ID { // a full sync has ended in between
		h, end = e.changelog.History(), e.changelog.End()
	}
	p = group.Position{History: h.ID, Offset: end}
	for _, s := range h.Was {
		p.Forks = append(p.Forks, group.Fork{History: s.ID, Offset: s.End})
	}
	return p, e.data.Log() != nil && e.settings.Get("appendfsync") == "always"
}

// status is the member's, or the cluster's if the member does its part but no requests can be served.
func (g *membership) status() member.Status {
	s := g.Status()
	if s.Code == member.StatusOK && g.e.cluster.on {
		return g.e.cluster.status()
	}
	return s
}

// NotReady returns why the server does not do its part in its group, its cluster or as a replica; "" if it does.
func (e *Engine) NotReady() string {
	if !e.group.on {
		return e.follower.fault()
	}
	if s := e.group.status(); s.Code != member.StatusOK {
		return s.String()
	}
	return ""
}

// HasData implements member.Server.
func (g *membership) HasData() bool { return g.e.anyKeys() }

// joinGroup has the server take part in its group. Until that has decided it is a replica of nobody.
func (e *Engine) joinGroup() error {
	if from := e.settings.Get("replicaof"); from != "" {
		e.log.Info("replicaof has no effect in a group, whose members choose the primary", "replicaof", from)
	}
	f := e.follower
	f.changing.Lock()
	f.obey()
	f.changing.Unlock()
	kept{e}.Gate(e.data.Log())
	setting, options := "group", e.memberOptions
	if e.cluster.on {
		setting, options = "cluster-enabled", func() (*member.Options, error) { return e.cluster.options(nil) }
		e.cluster.begins()
	}
	o, err := options()
	if err == nil {
		o.Former = member.FormerDir(o.Dir)
		err = e.group.open(o)
	}
	if err != nil {
		return &config.Error{Where: e.settings.Source(setting), Setting: setting, Err: err}
	}
	return nil
}

// open begins the membership.
func (g *membership) open(o *member.Options) error {
	o.System, o.Zone = g.e.server.Load().System(), g.e.settings.Get("availability-zone")
	return g.Open(*o)
}

var errNoPort = member.ErrNoPort

// memberOptions reads the settings.
func (e *Engine) memberOptions() (*member.Options, error) {
	s := e.settings
	port := int(s.Int("port"))
	if port == 0 || s.Bool("tls-replication") && s.Int("tls-port") != 0 {
		port = int(s.Int("tls-port"))
	}
	o, err := member.FromSettings(s, port, e.certificates(), e.log)
	if err != nil {
		return nil, err
	}
	if o.Changed = e.group.announce; !e.group.arbiter {
		o.Server, o.Engine = &e.group, e.Name()
	}
	return o, nil
}
