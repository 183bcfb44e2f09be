// Membership in a failover group. Only the elected primary serves items; the other members replicate them.

package memcached

import (
	"net"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/core/vfs"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/group"
	"github.com/cachesrv/cachesrv/engine/group/member"
	"github.com/cachesrv/cachesrv/engine/internal/barrier"
)

// membership implements member.Server, barrier.Primary and engine.Gate. One goroutine calls Lead and Follow.
type membership struct {
	member.Membership
	e  *Engine
	on bool

	hasLeaseFile atomic.Bool // a lease file is configured

	durability    *config.Value // replication-durability: 1 for sync
	barrier       *barrier.Barrier
	acksRequested atomic.Uint64 // the end of the change log at the last request for acknowledgements

	isPrimary atomic.Bool            // this server is the primary, and serves while it holds the lease
	primary   atomic.Pointer[string] // the primary's client address, "" if unknown
	// closed when the last role change is complete; nil before the first. Owned by the caller of Lead and Follow.
	changed chan struct{}

	led      atomic.Bool    // this process has been the primary
	tasks    sync.WaitGroup // see start
	faults   faults
	discards discards
	pause    pause
	handover chan struct{} // holds a token during a handover; no mutex, because that waits for the network

	freezing sync.Mutex // guards frozen; taken before the store lock
	frozen   changelog.Reason
}

func (g *membership) init(e *Engine) error {
	g.e, g.on = e, e.conf.Get("group") != ""
	g.primary.Store(new(string))
	g.discards.files, g.handover = vfs.OS, make(chan struct{}, 1)
	if g.on {
		g.freeze(changelog.Following, true) // items from a memory file must keep their replication offset
		e.conf.OnChange("availability-zone", func(zone string) {
			if m := g.Present(); m != nil {
				m.Move(func(at *group.Member) { at.Zone = zone })
			}
		})
	}
	g.followLeaseFile(e.conf.Get("lease-file"))
	e.conf.OnChange("lease-file", g.followLeaseFile)
	return g.initBarrier()
}

// join joins the group, which then assigns the server's role.
func (g *membership) join() error {
	e := g.e
	o, err := member.FromSettings(e.conf, int(e.conf.Int("port")), e.certificates(), e.log)
	if err == nil {
		o.Server, o.Engine, o.Changed, o.Former = g, e.Name(), g.announce, member.FormerDir(o.Dir)
		o.System, o.Zone = e.server.Load().System(), e.conf.Get("availability-zone")
		if err = g.Open(*o); err == nil {
			return nil
		}
	}
	return &config.Error{Where: e.conf.Source("group"), Setting: "group", Err: err}
}

// serves reports whether this server is the primary and holds the lease.
func (g *membership) serves() bool { return g.isPrimary.Load() && g.Leased() }

// Lease implements member.Server.
func (g *membership) Lease(until time.Time) {
	g.Grant(until)
	g.e.store.HoldExpiryFrom(g.Wall(until).UnixMilli()) // after that, another primary may decide what expires
	g.RecheckReplies()
}

// changeRole runs a role change after the previous one. It does not wait, because closing a replication link takes
// time.
func (g *membership) changeRole(f func()) {
	before, done := g.changed, make(chan struct{})
	g.changed = done
	engine.Go("role in the group", g.e.log, func() {
		defer close(done)
		if before != nil {
			<-before
		}
		g.e.replica.Load().close()
		f()
	})
}

// start runs an operator's command in the background. end waits for it, so it must return once the member is closed.
func (g *membership) start(name string, f func()) {
	g.tasks.Add(1)
	engine.Go(name, g.e.log, func() {
		defer g.tasks.Done()
		f()
	})
}

// Lead implements member.Server. The history branches here, so the other members continue with a partial resync.
func (g *membership) Lead() {
	g.changeRole(func() {
		if g.led.Store(true); !g.isPrimary.Load() { // a member that replaces another one after a takeover repeats the call
			g.e.replicas.promote()
		}
		g.faults.clear()
		g.acksRequested.Store(0) // a full sync may have lowered the offset
		g.freeze(changelog.Following|changelog.HandingOver, false)
		g.e.replicas.open()
		g.isPrimary.Store(true)
	})
}

// Follow implements member.Server.
func (g *membership) Follow(host string, port int) {
	g.demote()
	g.changeRole(func() {
		g.demote() // a Lead may still have been pending
		g.freeze(changelog.Following, true)
		g.e.replicas.close()
		g.e.follow(host, strconv.Itoa(port), true)
	})
}

// demote stops serving items. Clients of a former primary have to look for the new one.
func (g *membership) demote() {
	if s := g.e.server.Load(); g.isPrimary.Swap(false) && s != nil {
		s.Conns(func(conn *engine.Conn) bool {
			if client, ok := conn.Session().(*session); !ok || !client.operator.Load() {
				conn.Kill(notServed)
			}
			return true
		})
	}
}

// Place implements member.Server.
func (g *membership) Place() member.Place {
	h, offset := logPosition(g.e.replicas.log)
	p := member.Place{Priority: 100, History: h.ID, Offset: offset, Sync: g.Synchronous(), Waiting: g.barrier.Waiting()}.With(g.e.conditions.Read())
	if r := g.e.replica.Load(); p.Fault == "" && r.follows() {
		p.Follows = r.up.Load()
	}
	return p
}

// position returns the change log's history and offset. known is false during a full sync, and for the replication ID
// that a new process starts with.
func (g *membership) position() (h changelog.History, offset uint64, known bool) {
	h, offset = logPosition(g.e.replicas.log)
	return h, offset, g.on && h.ID != "" && (h.Foreign || g.led.Load())
}

// Position implements member.Candidate. Items are never durable: a crash loses them.
func (g *membership) Position() (p group.Position, durable bool) {
	if h, offset, known := g.position(); known {
		p = group.Position{History: h.ID, Offset: offset}
		for _, s := range h.Was {
			p.Forks = append(p.Forks, group.Fork{History: s.ID, Offset: s.End})
		}
	}
	return p, false
}

// HasData implements member.Server.
func (g *membership) HasData() bool { return g.e.store.Len(0) > 0 }

// announce publishes the primary's address for auto discovery, unless the settings or a client have set another node
// list.
func (g *membership) announce(a member.Agreement) {
	_, s := a.Group("")
	p := s.Find(s.Primary)
	if p == nil {
		g.primary.Store(new(string))
		return
	}
	at := p.Address()
	g.primary.Store(&at)
	ip := ""
	if net.ParseIP(p.Host) != nil {
		ip = p.Host
	}
	g.e.cluster.lead(p.Host+"|"+ip+"|"+strconv.Itoa(p.Port), s.Term)
}

// notServed is the reason for closing a connection that requests items from a replica.
const notServed = "another server is the primary of the group"

// mayServe reports whether the request may access the store now. It suspends the client while the store is held
// exclusively, or during a handover. A client that requests items from a server without the lease gets an error and is
// disconnected.
func (x *call) mayServe(items bool) bool {
	g := &x.e.group
	if items && g.pause.on.Load() {
		if x.s.datagram {
			x.notServed("the primary of the group is changing")
			return false
		}
		if g.pause.suspend(x.s) {
			return false
		}
	}
	if items && (g.on && !g.serves() || g.expired()) {
		text := "this server is not the primary of its group"
		if at := *g.primary.Load(); at != "" && !g.isPrimary.Load() {
			text += ": that is " + at
		}
		x.notServed(text)
		x.s.close(notServed)
		return false
	}
	if !x.entered {
		x.s.awaitStore()
		return false
	}
	x.served = x.served || items
	return true
}

func (x *call) notServed(text string) {
	if x.s.binary {
		x.refuseWith(statusTemporary, text)
	} else {
		x.write("SERVER_ERROR " + text)
	}
}

// outlived reports whether the lease expired while the batch ran, for example in a paused process. Its replies may then
// be stale, because another server may be the primary.
func (x *call) outlived() bool {
	served := x.served
	x.served = false
	return served && (x.e.group.on && !x.e.group.serves() || x.e.group.expired())
}
