// membership: this server's part in a group, whose members choose the primary by themselves. That one alone serves items; the others have them too.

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

// membership is a member.Server. Lead and Follow are called by one goroutine.
type membership struct {
	member.Membership
	e  *Engine
	on bool

	bounded atomic.Bool // see followLeaseFile

	durability    *config.Value // replication-durability: 1 for sync
	barrier       *barrier.Barrier
	acksRequested atomic.Uint64 // the end of the change log at the last request for acknowledgements

	own     atomic.Bool            // the items are this server's, if it has a lease
	primary atomic.Pointer[string] // where clients are served, "" if nobody knows
	changed chan struct{}          // closed when the last change of roles is done; nil: there was none. It belongs to who calls Lead and Follow

	led      atomic.Bool    // this process has been the primary
	tasks    sync.WaitGroup // see start
	faults   faults
	discards discards
	pause    pause
	handover chan struct{} // holds a token during a handover; no mutex, because that waits for the network

	freezing sync.Mutex // guards frozen; taken outside of the store
	frozen   changelog.Reason
}

func (g *membership) init(e *Engine) error {
	g.e, g.on = e, e.conf.Get("group") != ""
	g.primary.Store(new(string))
	g.discards.files, g.handover = vfs.OS, make(chan struct{}, 1)
	if g.on {
		g.freeze(changelog.Following, true) // items from a memory file must stay at their position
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

// join takes part in the group, which says what the server is.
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

// serves tells whether items are served here.
func (g *membership) serves() bool { return g.own.Load() && g.Leased() }

// Lease implements member.Server.
func (g *membership) Lease(until time.Time) {
	g.Grant(until)
	g.e.store.HoldExpiryFrom(g.Wall(until).UnixMilli()) // another primary may decide from then on what expires
	g.RecheckReplies()
}

// change does what a change of roles takes, behind the one before. The caller does not wait for it: a link may take a while to end.
func (g *membership) change(f func()) {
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

// start runs a client's order in the background. end waits for it, so it must return once the member is closed.
func (g *membership) start(name string, f func()) {
	g.tasks.Add(1)
	engine.Go(name, g.e.log, func() {
		defer g.tasks.Done()
		f()
	})
}

// Lead implements member.Server. The history branches here, so the other members continue with a partial resync.
func (g *membership) Lead() {
	g.change(func() {
		if g.led.Store(true); !g.own.Load() { // a member that replaces another one after a takeover repeats the call
			g.e.replicas.promote()
		}
		g.faults.clear()
		g.acksRequested.Store(0) // a full sync may have lowered the offset
		g.freeze(changelog.Following|changelog.HandingOver, false)
		g.e.replicas.open()
		g.own.Store(true)
	})
}

// Follow implements member.Server.
func (g *membership) Follow(host string, port int) {
	g.demote()
	g.change(func() {
		g.demote() // a Lead may still have been pending
		g.freeze(changelog.Following, true)
		g.e.replicas.close()
		g.e.follow(host, strconv.Itoa(port), true)
	})
}

// demote stops serving items. Clients of a former primary have to look for the new one.
func (g *membership) demote() {
	if s := g.e.server.Load(); g.own.Swap(false) && s != nil {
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
	p := member.Place{Priority: 100, History: h.ID, Offset: offset, Sync: g.Synchronous(), Waiting: g.barrier.Waiting(), Fault: g.faults.reason()}
	if r := g.e.replica.Load(); p.Fault == "" && r.follows() {
		p.Follows = r.up.Load()
	}
	return p
}

// position is that of the change log. known is false during a full sync, and for the id that a new process starts with.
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

// NotReady returns why the server does not do its part in its group; "" if it does, or has no group.
func (e *Engine) NotReady() string {
	if s := e.group.Status(); e.group.on && s.Code != member.StatusOK {
		return s.String()
	}
	return ""
}

// HasData implements member.Server.
func (g *membership) HasData() bool { return g.e.store.Len(0) > 0 }

// announce keeps the list of nodes for clients that discover them at the primary, unless the settings or a client have given another one.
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

// notServed is why a connection ends that asks for items at the wrong member.
const notServed = "another server is the primary of the group"

// mayServe tells whether the request may look at the store: not yet while that is held. For items it never may at a member of a group that is not the primary: such a client is sent
// away, whatever it speaks.
func (x *call) mayServe(items bool) bool {
	g := &x.e.group
	if items && g.pause.on.Load() {
		if x.s.datagram {
			x.notServed("the primary of the group is changing")
			return false
		}
		if g.pause.suspend(x.s.c) {
			return false
		}
	}
	if items && (g.on && !g.serves() || g.expired()) {
		text := "this server is not the primary of its group"
		if at := *g.primary.Load(); at != "" && !g.own.Load() {
			text += ": that is " + at
		}
		x.notServed(text)
		x.s.close(notServed)
		return false
	}
	if !x.entered {
		x.s.c.AwaitStore()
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

// outlived tells whether the replies may not be true any more: the process has stood still since the requests came, and another server may be the primary by now.
func (x *call) outlived() bool {
	served := x.served
	x.served = false
	return served && (x.e.group.on && !x.e.group.serves() || x.e.group.expired())
}
