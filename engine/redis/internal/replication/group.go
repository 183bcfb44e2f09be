// Group: this server's membership in a group with automatic failover. It applies the decisions of package group.

package replication

import (
	"math"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/certs"
	"github.com/cachesrv/cachesrv/engine/group"
	"github.com/cachesrv/cachesrv/engine/group/member"
	"github.com/cachesrv/cachesrv/engine/internal/barrier"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// Group implements member.Server. The zero value is a server without a group.
type Group struct {
	member.Membership
	mgr         *Manager
	On          bool
	Leases      atomic.Bool // writes are accepted only under a valid lease
	Arbiter     bool
	ClockOrigin time.Duration // the start of the engine's clock, on the lease clock

	// ReadsFencedUntil is the time, on the lease clock, until which a replica serves no reads under synchronous
	// replication: a member that has not learned of the new primary may still direct clients here.
	ReadsFencedUntil atomic.Int64

	wasPrimary bool   // this server is the last primary it knows of; owned like announced
	announced  string // the primary's address as last published; owned by the member's role goroutine

	isReplica atomic.Bool // the last role that the server has taken from its group is that of a replica

	operator atomic.Pointer[engine.Conn] // awaits the reply to SENTINEL LEAVE or TAKEOVER; is not disconnected

	Durability *config.Value // replication-durability
	Barrier    *barrier.Barrier
}

func (g *Group) init(mgr *Manager) error {
	g.mgr, g.On, g.Arbiter = mgr, mgr.settings.Get("group") != "" || mgr.clustered(), mgr.settings.Bool("group-arbiter")
	g.ClockOrigin, g.Durability = member.Clock(mgr.started), mgr.settings.Value("replication-durability")
	g.Barrier = barrier.New(g)
	if g.Leases.Store(g.On); g.On {
		g.ReadsFencedUntil.Store(math.MaxInt64) // until the group assigns a primary
		mgr.settings.OnChange("replication-durability", func(string) { g.Barrier.Update() })
	}
	mgr.settings.OnChange("availability-zone", func(zone string) {
		if m := g.Present(); m != nil {
			m.Move(func(at *group.Member) { at.Zone = zone })
		}
	})
	g.SetLeaseFile(mgr.settings.Get("lease-file"))
	mgr.settings.OnChange("lease-file", g.SetLeaseFile)
	mgr.settings.Vet([]string{"replication-durability"}, g.vetDurability)
	if _, err := g.vetDurability(mgr.settings.Get); err != nil {
		return &config.Error{Where: mgr.settings.Source("replication-durability"), Setting: "replication-durability", Err: err}
	}
	return nil
}

// Unleased reports whether this server is a primary without a valid lease.
func (g *Group) Unleased(alert uint32) bool {
	return g.Leases.Load() && alert&command.AlertReplica == 0 && !g.Leased()
}

// NotPrimary returns the error for clients of a primary without a lease.
func (g *Group) NotPrimary() error {
	if g.mgr.clustered() {
		return command.ErrClusterDown
	}
	return ErrNotPrimary
}

// soleMember reports whether the group has no other member that could request the stream.
func (g *Group) soleMember() bool { return len(g.State().Members) == 1 }

// replicaCount returns the number of replicas in the group or cluster shard, or 0 if it is unknown.
func (g *Group) replicaCount() (n int) {
	for _, m := range g.State().Members {
		if !m.Arbiter {
			n++
		}
	}
	return max(n-1, 0)
}

// Lease implements member.Server.
func (g *Group) Lease(until time.Time) {
	if g.mgr.Changes.Fenced() { // writes would not be recorded
		until = time.Time{}
	}
	g.Grant(until)
	g.mgr.store.HoldExpiryFrom(g.Wall(until).UnixMilli()) // after the lease, another primary may control expiry
	g.RecheckReplies()
	g.mgr.roleSettled()
}

// Lead implements member.Server.
func (g *Group) Lead() {
	g.wasPrimary = true
	defer g.isReplica.Store(false)
	if g.mgr.Changes.Fenced() && !g.mgr.Changes.isForeign() { // it was elected again before it became a replica
		g.mgr.shared.Drain()
		g.mgr.unfence(false)
	}
	if from := g.mgr.takeoverSource(); from != nil {
		if err := g.mgr.Replica.follow(from, false); err != nil {
			g.mgr.log.Error("Cannot replicate the server in cluster-takes-over", "error", err)
		}
		return
	}
	if err := g.mgr.Replica.Promote(); err != nil {
		g.mgr.log.Error("This server cannot be the primary of its group", "error", err)
	}
	g.mgr.roleSettled()
}

// Follow implements member.Server.
func (g *Group) Follow(host string, port int) {
	g.isReplica.Store(true)
	if g.wasPrimary || g.ReadsFencedUntil.Load() == math.MaxInt64 {
		g.ReadsFencedUntil.Store(int64(member.Clock(time.Now()) + group.Lease))
	}
	if g.wasPrimary && !g.mgr.clustered() { // cluster clients are redirected; others must not read a replica's data as the primary's
		g.wasPrimary = false
		g.mgr.host.DisconnectClients(g.operator.Load())
	}
	if g.mgr.clustered() {
		port = g.mgr.Cluster.LinkPort(host, port)
	}
	if err := g.mgr.Replica.follow(&primaryLink{host: host, port: port}, false); err != nil {
		g.mgr.log.Error("This server cannot follow the primary of its group", "error", err)
	}
	g.mgr.roleSettled()
}

// Place implements member.Server.
func (g *Group) Place() member.Place {
	mgr := g.mgr
	state, _ := mgr.Replica.state()
	priority := int(mgr.settings.Int("replica-priority"))
	if mgr.clustered() && mgr.settings.Bool("cluster-replica-no-failover") {
		priority = 0 // never promoted automatically; CLUSTER FAILOVER ignores the priority
	}
	return member.Place{Follows: state == stageConnected.String(), History: mgr.Changes.History().ID, Offset: mgr.Changes.End(), Priority: priority,
		Sync: g.Durability.Int() != 0, Waiting: g.Barrier.Waiting()}.With(mgr.Conditions.Read())
}

// Position implements member.Candidate.
func (g *Group) Position() (p group.Position, durable bool) {
	mgr := g.mgr
	if !mgr.hasPosition() {
		return p, false
	}
	h, end := mgr.Changes.History(), mgr.Changes.End()
	for h.ID != mgr.Changes.History().ID { // a full sync completed between the two reads
		h, end = mgr.Changes.History(), mgr.Changes.End()
	}
	p = group.Position{History: h.ID, Offset: end}
	for _, s := range h.Was {
		p.Forks = append(p.Forks, group.Fork{History: s.ID, Offset: s.End})
	}
	return p, mgr.data.Log() != nil && mgr.settings.Get("appendfsync") == "always"
}

// hasPosition reports whether the change log's history describes the data. On a replica that has never been
// synchronized, or has discarded its data, the log has an ID that no other server knows.
func (mgr *Manager) hasPosition() bool {
	return mgr.Changes.isComplete() && (!mgr.Replica.Following.Load() || mgr.Replica.inherits())
}

// isBlank reports whether the server has no keys, and a history that neither a primary nor a promotion has given it. A
// new append-only file records such a history. An election must not mistake it for that of a primary that was emptied.
func (mgr *Manager) isBlank() bool {
	h := mgr.Changes.History()
	return !mgr.HasKeys() && mgr.Changes.End() == 0 && !h.Foreign && len(h.Was) == 0
}

// Health returns the member's status or, if the member is healthy and part of a cluster, the cluster's status.
func (g *Group) Health() member.Status {
	s := g.Status()
	if s.Code == member.StatusOK && g.mgr.clustered() {
		return g.mgr.Cluster.Status()
	}
	return s
}

// HasData implements member.Server.
func (g *Group) HasData() bool { return g.mgr.HasKeys() }

// joinGroup starts the server's membership. Until the group assigns a role, the server is a replica without a primary.
func (mgr *Manager) joinGroup() error {
	if from := mgr.settings.Get("replicaof"); from != "" {
		mgr.log.Info("replicaof has no effect in a group, whose members choose the primary", "replicaof", from)
	}
	f := mgr.Replica
	f.changing.Lock()
	if f.Demote(); mgr.isBlank() {
		f.inherit(false)
	}
	f.changing.Unlock()
	mgr.SetGate(mgr.data.Log())
	setting, options := "group", mgr.memberOptions
	if mgr.clustered() {
		setting, options = "cluster-enabled", mgr.Cluster.Join
	}
	o, err := options()
	if err == nil {
		o.Former = member.FormerDir(o.Dir)
		err = mgr.Group.Start(o)
	}
	if err != nil {
		return &config.Error{Where: mgr.settings.Source(setting), Setting: setting, Err: err}
	}
	return nil
}

// Start starts the membership.
func (g *Group) Start(o *member.Options) error {
	o.System, o.Zone = g.mgr.host.Server().System(), g.mgr.settings.Get("availability-zone")
	return g.Open(*o)
}

var ErrNoPort = member.ErrNoPort

// memberOptions builds the member's options from the settings.
func (mgr *Manager) memberOptions() (*member.Options, error) {
	s := mgr.settings
	port := int(s.Int("port"))
	if port == 0 || s.Bool("tls-replication") && s.Int("tls-port") != 0 {
		port = int(s.Int("tls-port"))
	}
	o, err := member.FromSettings(s, port, mgr.Certificates(), mgr.log)
	if err != nil {
		return nil, err
	}
	if o.Changed = mgr.Group.announce; !mgr.Group.Arbiter {
		o.Server, o.Engine = &mgr.Group, "redis"
	}
	return o, nil
}

// Certificates returns the files for certificate authentication between members.
func (mgr *Manager) Certificates() certs.Files { return member.CertificateFiles(mgr.settings) }
