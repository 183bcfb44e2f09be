// Node: this server as a cluster node. It applies the state that package cluster defines.

package clusternode

import (
	"encoding/json"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/cluster"
	"github.com/cachesrv/cachesrv/engine/group"
	"github.com/cachesrv/cachesrv/engine/group/member"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/replication"
	"github.com/cachesrv/cachesrv/engine/redis/internal/snapshot"
	"github.com/cachesrv/cachesrv/engine/redis/persistence"
)

// Node has no routes outside of cluster mode, unless cluster-nodes is set. Its membership is the engine's group: each
// shard is a group.
type Node struct {
	host      Host
	shared    *command.Server
	store     *core.Store
	settings  *config.Settings
	log       hclog.Logger
	table     *command.Table
	data      *persistence.Engine
	snapshots *snapshot.Manager
	repl      *replication.Manager
	alert     *atomic.Uint32
	started   time.Time

	Migrations Migrations
	transit    transit
	Stats      SlotStats
	jobs       jobs
	adopter    adopter

	On         bool
	dir        string                 // directory of the committed cluster state
	Standalone atomic.Bool            // not in cluster mode, but answers cluster clients as if it were
	Routes     atomic.Pointer[Routes] // never nil in cluster mode

	endpointMap atomic.Pointer[map[hostPort]hostPort] // immutable; never nil after Init

	takingOver atomic.Bool // the node is alone, and replicates an external server that it will replace
	recovering atomic.Bool // see recoverQuorum
	left       atomic.Pointer[departure]

	ownTimeout atomic.Int64 // see timeout

	unreachable atomic.Pointer[unreachable] // see suspected; nil if there are none

	changing sync.Mutex // held while the node leaves one cluster for another; taken outside of the store

	mu            sync.Mutex // guards the fields below
	ID            string
	boot          string // identifies this run of the process
	slots         cluster.Ranges
	epoch         uint64      // epoch of the cluster that the node left with CLUSTER RESET SOFT
	JoinRequested bool        // the current join was explicitly requested
	leaseTimer    *time.Timer // non-nil while writes wait for this node to hold a lease or be a replica
	waitTimedOut  bool        // the last wait for a lease timed out; writes fail fast until there is one

	downSince map[string]time.Time // nodes that are down, and when this node learned of it

	storedVersion uint64 // version of the stored state that this node read at startup

	starting bool       // the stored state has not been read yet
	restored core.Slots // see claimLoaded

	replicaMigration replicaMigration
}

// clusterName is the group name of every node in every cluster. The Raft logs determine which cluster a node is in.
const clusterName = "cluster"

// Agreement adapts the cluster state to member.Agreement, the state machine of the Raft log.
type Agreement struct{ *cluster.State }

func (a Agreement) Change(entry []byte) (member.Agreement, error) {
	var c cluster.Change
	if err := json.Unmarshal(entry, &c); err != nil {
		return a, err
	}
	s, err := a.Apply(&c)
	return Agreement{s}, err
}

func (a Agreement) Read(text []byte) (member.Agreement, error) {
	s := &cluster.State{}
	return Agreement{s}, json.Unmarshal(text, s)
}

func (a Agreement) Group(id string) (string, *group.State) {
	if sh, _ := a.Find(id); sh != nil {
		return sh.ID, sh.Group
	}
	return "", &group.State{}
}

func (a Agreement) Answers(id string, yes bool) any {
	if _, m := a.Find(id); m == nil || a.IsDown(id) != yes {
		return nil
	}
	c := &cluster.Change{Change: group.Change{Action: cluster.Down, ID: id}}
	if yes {
		c.Action = cluster.Up
	}
	return c
}

func (a Agreement) Silent() []string { return a.Down }
func (a Agreement) Changes() uint64  { return a.Version }

// Serving returns the primaries that own slots.
func (a Agreement) Serving() (ids []string) {
	for _, sh := range a.Shards {
		if p := sh.Lead(); p != nil && !sh.Empty() {
			ids = append(ids, p.ID)
		}
	}
	return ids
}

func (a Agreement) MarshalJSON() ([]byte, error) { return json.Marshal(a.State) }

// followSettings applies the settings and subscribes to their changes.
func (n *Node) followSettings() {
	n.followEndpointMap(n.settings.Get("cluster-endpoint-map"))
	n.settings.OnChange("cluster-endpoint-map", n.followEndpointMap)
	if !n.On {
		n.followNodes(n.settings.Get("cluster-nodes"))
		n.settings.OnChange("cluster-nodes", n.followNodes)
		return
	}
	n.dir = n.data.OwnFile("cluster")
	n.Routes.Store(NewRoutes(&cluster.State{}, "", true))
	n.initTakeover()
	setTimeout := func(string) { n.ownTimeout.Store(int64(n.nodeTimeout())) }
	if n.settings.Source("cluster-node-timeout").Layer != config.FromDefault {
		setTimeout("")
	}
	n.settings.OnChange("cluster-node-timeout", setTimeout)
	n.settings.OnChange("cluster-require-full-coverage", func(string) {
		if m := n.repl.Group.Present(); m != nil {
			m.TellAgain() // asynchronous: the caller is inside the store, which applying the state must drain
		}
	})
	for _, name := range []string{"cluster-allow-replica-migration", "cluster-migration-barrier"} {
		n.settings.OnChange(name, n.replanMigration)
	}
	for _, name := range []string{"cluster-announce-ip", "cluster-announce-port", "cluster-announce-tls-port", "cluster-announce-bus-port", "cluster-announce-hostname",
		"cluster-announce-client-ipv4", "cluster-announce-client-ipv6", "cluster-announce-client-port", "cluster-announce-client-tls-port", "cluster-machine", "port-tls", "cluster-replica-no-failover"} {
		n.settings.OnChange(name, func(string) { engine.Go("telling others of settings", n.log, n.announceAddress) })
	}
}

// state returns the latest committed state that this node has applied.
func (n *Node) state() *cluster.State { return n.Routes.Load().state }

// nodeTimeout returns cluster-node-timeout, but at least one second.
func (n *Node) nodeTimeout() time.Duration {
	return max(time.Duration(n.settings.Int("cluster-node-timeout"))*time.Millisecond, time.Second)
}

// timeout returns cluster-node-timeout if the operator has set it, else 0: a failover then starts as soon as it is
// safe.
func (n *Node) timeout() time.Duration { return time.Duration(n.ownTimeout.Load()) }

// status reports a cluster that has slots but is down. A cluster without slots counts as ready, so that it can be
// assigned some.
func (n *Node) status() member.Status {
	r := n.Routes.Load()
	if r.Up || !slices.ContainsFunc(r.state.Shards, func(sh *cluster.Shard) bool { return !sh.Empty() }) {
		return member.Status{Code: member.StatusOK}
	}
	return member.Status{Code: "cluster-down", Reason: "some slots have no primary that responds, and cluster-require-full-coverage is yes; CLUSTER SHARDS shows which"}
}

var errClusterGroup = errors.New("group cannot be set on a node of a cluster: each shard fails over on its own")

// options builds the node's membership options. join lists control addresses of the cluster to join; if it is empty,
// the node bootstraps a new cluster unless it already belongs to one.
func (n *Node) options(join []string) (*member.Options, error) {
	s := n.settings
	if s.Get("group") != "" {
		return nil, errClusterGroup
	}
	o := &member.Options{
		Group: clusterName, Dir: n.dir, Version: config.Version, Listen: n.listen(), Door: int(s.Int("cluster-port")), Join: join,
		Log: n.log.Named("cluster"), Server: &n.repl.Group, Begin: Agreement{&cluster.State{}}, Patience: n.nodeTimeout, Timeout: n.timeout,
		Recalled: n.loadStoredState, Changed: func(a member.Agreement) { n.ApplyState(a) }, Joining: n.joining, Ask: n.handleRequest, Hear: n.receive, Locate: n.locate, Found: n.setHost,
		Deserted: func(at, from, to string) { n.joinAsync([]string{at}, to, from) },
	}
	n.mu.Lock()
	o.ID = n.ID
	n.mu.Unlock()
	if err := n.fillAddress(o); err != nil {
		return nil, err
	}
	var err error
	o.Keys, err = n.keys(o)
	return o, err
}

// setID records this node's id.
func (n *Node) setID(id string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.ID = id
}

// joining returns the log entry with which this node joins, including the slots that it served while alone.
func (n *Node) joining(self group.Member) any {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.ID, n.boot, self.Stays = self.ID, self.Boot, n.settings.Bool("cluster-replica-no-failover")
	return &cluster.Change{Change: group.Change{Action: group.Join, ID: self.ID, Member: self}, Slots: n.slots, Back: n.JoinRequested, Epoch: n.epoch}
}

// loadStoredState installs the state that this node had stored before it stopped. Until it hears from the other nodes
// it serves no slots, but it describes the cluster and accepts CLUSTER FAILOVER TAKEOVER.
func (n *Node) loadStoredState(id string, a member.Agreement) {
	s := a.(Agreement).State
	n.mu.Lock()
	defer n.mu.Unlock()
	n.ID, n.storedVersion = id, s.Version
	if n.starting {
		n.starting = false
		n.claimLoaded(s)
	}
	if sh, _ := s.Find(id); sh == nil || len(s.Members()) == 1 {
		return
	}
	r := n.newRoutes(s, nil)
	r.Up, r.Stale, r.Plain = false, true, core.Slots{}
	n.Routes.Store(r)
}

// ApplyState applies a new cluster state. When it returns, all requests admitted for slots that this node no longer
// serves have finished.
func (n *Node) ApplyState(a member.Agreement) {
	s := a.(Agreement).State
	n.mu.Lock()
	switch {
	case n.knowsProcessLocked(s):
		n.JoinRequested = false // from now on, a removal of this node is intentional
	case s.Version < n.storedVersion: // the log is being replayed from the start
		n.mu.Unlock()
		return
	}
	silent := map[string]time.Time{}
	for _, id := range s.Down {
		if silent[id] = n.downSince[id]; silent[id].IsZero() {
			silent[id] = time.Now()
		}
	}
	n.downSince = silent
	r := n.newRoutes(s, n.Routes.Load().Marks)
	if old := n.Routes.Load(); r.IsPrimary && (!old.IsPrimary || old.Stale) {
		n.awaitLease()
	}
	before, joins := n.Routes.Swap(r), n.JoinRequested
	n.emptied(before, r)
	n.planMigration()
	n.mu.Unlock()
	n.recheckLeaseWait(false)
	defer n.Migrations.reconcile(s)
	lost := before.Plain
	lost.Join(&before.marked)
	lost.Leave(&r.Plain)
	lost.Leave(&r.marked)
	var gone core.Slots // not a subset of lost: open slots were not in Plain
	if !joins {         // otherwise the state predates the join of this node, which brings its slots along
		gone = n.lostSlots(before, r)
	}
	if lost == (core.Slots{}) && gone == (core.Slots{}) && before.IsPrimary == r.IsPrimary && before.Up == r.Up {
		return
	}
	n.shared.Drain()
	n.host.RedirectBlocked()
	if gone != (core.Slots{}) {
		n.Stats.forget(&gone)
		n.host.UnsubscribeSlots(&gone)
	}
}

// leaseWait is how long writes wait for a primary's lease. With responsive peers it takes a few milliseconds.
const leaseWait = 2 * time.Second

// LeaseExpired is called on a primary whose lease has expired. Usually its process or machine has stalled, and it
// promptly learns of its successor or renews the lease; clients wait until then.
func (n *Node) LeaseExpired() {
	n.mu.Lock()
	defer n.mu.Unlock()
	if !n.waitTimedOut {
		n.awaitLease()
	}
}

// start is called at process startup. The node does not know the slot owners yet, but learns them promptly if the other
// nodes are up; clients wait until then.
func (n *Node) start() {
	n.data.StartLoop("probes of nodes", n.watchSuspects)
	n.mu.Lock()
	defer n.mu.Unlock()
	n.starting = true
	n.awaitLease()
}

// awaitLease suspends writes until this node can act as the primary that the cluster state says it is. Clients are
// redirected here immediately, and not all of them retry after an error. n.mu is held.
func (n *Node) awaitLease() {
	if n.leaseTimer == nil {
		n.host.HoldWrites()
		n.leaseTimer = time.AfterFunc(leaseWait, func() { engine.Go("end of waiting for the lease", n.log, func() { n.recheckLeaseWait(true) }) })
	}
}

// recheckLeaseWait resumes writes if this node is a primary with a lease or a replica, or if the wait has timed out
// (late).
func (n *Node) recheckLeaseWait(late bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.leaseTimer == nil && !n.waitTimedOut {
		return
	}
	alert, r := n.alert.Load(), n.Routes.Load()
	over := r.Shard != nil && !r.Stale && (!r.IsPrimary || n.repl.Replica.IsHead())
	if alert&command.AlertReplica == 0 {
		over = !n.repl.Group.Unleased(alert)
	}
	n.waitTimedOut = !over && (late || n.waitTimedOut)
	if n.leaseTimer != nil && (late || over) {
		n.leaseTimer.Stop()
		n.leaseTimer = nil
		n.host.ReleaseWrites()
	}
}

// knowsProcess reports whether a state includes this run of the process. One that does not may be stale, because a
// restarted node replays all earlier states.
func (n *Node) knowsProcess(s *cluster.State) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.knowsProcessLocked(s)
}

// knowsProcessLocked is knowsProcess with mu held.
func (n *Node) knowsProcessLocked(s *cluster.State) bool {
	_, m := s.Find(n.ID)
	return m != nil && n.boot != "" && m.Boot == n.boot
}

// lostSlots returns the slots that this node's shard served before and that its current shard, possibly a different
// one, does not.
func (n *Node) lostSlots(before, now *Routes) (s core.Slots) {
	if before.Shard == nil || before.Stale {
		return s
	}
	s = before.Shard.Slots
	if now.Shard != nil {
		s.Leave(&now.Shard.Slots)
	}
	return s
}
