// clusterNode: this server as a node of a cluster. It obeys what package cluster decides.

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

// Node has no routes outside of clusters, unless cluster-nodes is set. Its membership is the engine's group: a shard is one.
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
	Stats      SlotStats

	On         bool
	dir        string                 // where it keeps what the cluster has agreed on
	Standalone atomic.Bool            // this is no node, and answers clients in cluster mode as if it were
	Routes     atomic.Pointer[Routes] // never nil in a cluster

	takingOver atomic.Bool // the node is alone, and follows a server outside whose place it is to take
	recovering atomic.Bool // see rescue
	left       atomic.Pointer[departure]

	ownTimeout atomic.Int64 // see timeout

	unreachable atomic.Pointer[unreachable] // see suspected; nil: there is none

	changing sync.Mutex // held while the node leaves one cluster for another; taken outside of the store

	mu            sync.Mutex // guards what follows
	ID            string
	boot          string // names the process
	slots         cluster.Ranges
	epoch         uint64      // that of the cluster from which CLUSTER RESET SOFT has taken it
	JoinRequested bool        // it joins because somebody wants that now
	leaseTimer    *time.Timer // writes wait until this node is a primary with a lease, or a replica; nil: they do not
	waitTimedOut  bool        // they have waited in vain, and do not until there has been one again

	downSince map[string]time.Time // nodes that do not answer, and since when this one has known that

	recalled uint64 // version of the state that this node knew when it started again

	starting bool       // the stored state has not been read yet
	restored core.Slots // see claimLoaded

	replicaMigration replicaMigration
}

// clusterName is the group that all nodes of all clusters belong to: who is in which cluster, their logs say.
const clusterName = "cluster"

// Agreement is a cluster's state as the log's.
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

// Serving are the primaries that have slots.
func (a Agreement) Serving() (ids []string) {
	for _, sh := range a.Shards {
		if p := sh.Lead(); p != nil && !sh.Empty() {
			ids = append(ids, p.ID)
		}
	}
	return ids
}

func (a Agreement) MarshalJSON() ([]byte, error) { return json.Marshal(a.State) }

// followSettings applies the settings, and follows them from then on.
func (n *Node) followSettings() {
	if !n.On {
		n.followNodes(n.settings.Get("cluster-nodes"))
		n.settings.OnChange("cluster-nodes", n.followNodes)
		return
	}
	n.dir = n.data.OwnFile("cluster")
	n.Routes.Store(NewRoutes(&cluster.State{}, "", true))
	n.followFormer()
	setTimeout := func(string) { n.ownTimeout.Store(int64(n.nodeTimeout())) }
	if n.settings.Source("cluster-node-timeout").Layer != config.FromDefault {
		setTimeout("")
	}
	n.settings.OnChange("cluster-node-timeout", setTimeout)
	n.settings.OnChange("cluster-require-full-coverage", func(string) {
		if m := n.repl.Group.Present(); m != nil {
			m.TellAgain() // who changes the setting is in the store, which has to be free for that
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

// state is what the nodes have agreed on, as far as this one knows.
func (n *Node) state() *cluster.State { return n.Routes.Load().state }

// nodeTimeout is cluster-node-timeout.
func (n *Node) nodeTimeout() time.Duration {
	return max(time.Duration(n.settings.Int("cluster-node-timeout"))*time.Millisecond, time.Second)
}

// timeout is cluster-node-timeout if the operator has set it. Without that a failover starts as soon as it is safe.
func (n *Node) timeout() time.Duration { return time.Duration(n.ownTimeout.Load()) }

// status reports a cluster that has slots but is down. A node without any is ready to be given some.
func (n *Node) status() member.Status {
	r := n.Routes.Load()
	if r.Up || !slices.ContainsFunc(r.state.Shards, func(sh *cluster.Shard) bool { return !sh.Empty() }) {
		return member.Status{Code: member.StatusOK}
	}
	return member.Status{Code: "cluster-down", Reason: "some slots have no primary that responds, and cluster-require-full-coverage is yes; CLUSTER SHARDS shows which"}
}

var errClusterGroup = errors.New("group cannot be set on a node of a cluster: each shard fails over on its own")

// options make the membership of a node. join: control ports of the cluster's nodes; none: it founds one, unless it is in one.
func (n *Node) options(join []string) (*member.Options, error) {
	s := n.settings
	if s.Get("group") != "" {
		return nil, errClusterGroup
	}
	o := &member.Options{
		Group: clusterName, Dir: n.dir, Version: config.Version, Listen: n.listen(), Door: int(s.Int("cluster-port")), Join: join,
		Log: n.log.Named("cluster"), Server: &n.repl.Group, Begin: Agreement{&cluster.State{}}, Patience: n.nodeTimeout, Timeout: n.timeout,
		Recalled: n.recall, Changed: func(a member.Agreement) { n.ApplyState(a) }, Joining: n.joining, Ask: n.handleRequest, Hear: n.receive, Locate: n.locate, Found: n.setHost,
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

// setID takes note of this node's id.
func (n *Node) setID(id string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.ID = id
}

// joining is the entry by which this node joins, with the slots that it has served alone.
func (n *Node) joining(self group.Member) any {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.ID, n.boot, self.Stays = self.ID, self.Boot, n.settings.Bool("cluster-replica-no-failover")
	return &cluster.Change{Change: group.Change{Action: group.Join, ID: self.ID, Member: self}, Slots: n.slots, Back: n.JoinRequested, Epoch: n.epoch}
}

// recall takes note of what this node knew when it ended. Until it hears of the others it serves nothing, but describes the cluster, and people can tell it to go on alone.
func (n *Node) recall(id string, a member.Agreement) {
	s := a.(Agreement).State
	n.mu.Lock()
	defer n.mu.Unlock()
	n.ID, n.recalled = id, s.Version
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

// ApplyState obeys a new state. When it returns, no request runs any more that was admitted for a slot which this node does not serve now.
func (n *Node) ApplyState(a member.Agreement) {
	s := a.(Agreement).State
	n.mu.Lock()
	switch {
	case n.knowsProcessLocked(s):
		n.JoinRequested = false // if it is forgotten from now on, somebody wants that
	case s.Version < n.recalled: // the log is read once more from its beginning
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
	var gone core.Slots // these may have been open, and not plain any more
	if !joins {         // else this is how the cluster was without this node, which takes its slots along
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

// leaseWait is how long writes wait for a primary's lease. With neighbours that answer it takes some milliseconds.
const leaseWait = 2 * time.Second

// LeaseExpired is for a primary whose lease is over. Mostly its process or machine has stood still, and it hears at once of its successor, or gets another lease: until then clients wait.
func (n *Node) LeaseExpired() {
	n.mu.Lock()
	defer n.mu.Unlock()
	if !n.waitTimedOut {
		n.awaitLease()
	}
}

// start is for a node whose process has just started. It does not know yet who serves what, and hears of it at once if the others are there: until then clients wait.
func (n *Node) start() {
	n.data.StartLoop("probes of nodes", n.watchSuspects)
	n.mu.Lock()
	defer n.mu.Unlock()
	n.starting = true
	n.awaitLease()
}

// awaitLease has writes wait until this node is the primary that the cluster has made of it: clients are sent here at once, and not all of them come again after an error.
// n.mu is held.
func (n *Node) awaitLease() {
	if n.leaseTimer == nil {
		n.host.HoldWrites()
		n.leaseTimer = time.AfterFunc(leaseWait, func() { engine.Go("end of waiting for the lease", n.log, func() { n.recheckLeaseWait(true) }) })
	}
}

// recheckLeaseWait lets clients go on if this node is a primary with a lease, or a replica, or there is no use in waiting.
func (n *Node) recheckLeaseWait(late bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.leaseTimer == nil && !n.waitTimedOut {
		return
	}
	alert, r := n.alert.Load(), n.Routes.Load()
	over := r.Shard != nil && !r.Stale && !r.IsPrimary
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

// knowsProcess tells whether a state knows of this process. One that does not may be old: a node that starts again learns them all once more.
func (n *Node) knowsProcess(s *cluster.State) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.knowsProcessLocked(s)
}

// knowsProcessLocked is known with mu held.
func (n *Node) knowsProcessLocked(s *cluster.State) bool {
	_, m := s.Find(n.ID)
	return m != nil && n.boot != "" && m.Boot == n.boot
}

// lostSlots are the slots that this node's shard served, and that its shard, which may be another one by now, does not.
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
