// clusterNode: this server as a node of a cluster. It obeys what package cluster decides.

package redis

import (
	"encoding/json"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/cluster"
	"github.com/cachesrv/cachesrv/engine/group"
	"github.com/cachesrv/cachesrv/engine/group/member"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// clusterNode has no routes outside of clusters, unless cluster-nodes is set. Its membership is the engine's group: a shard is one.
type clusterNode struct {
	e      *Engine
	on     bool
	dir    string                 // where it keeps what the cluster has agreed on
	single atomic.Bool            // this is no node, and answers clients in cluster mode as if it were
	routes atomic.Pointer[routes] // never nil in a cluster

	follows atomic.Bool // the node is alone, and follows a server outside whose place it is to take
	rescues atomic.Bool // see rescue
	left    atomic.Pointer[departure]

	ownTimeout atomic.Int64 // see timeout

	unreachable atomic.Pointer[unreachable] // see suspected; nil: there is none

	changing sync.Mutex // held while the node leaves one cluster for another; taken outside of the store

	mu    sync.Mutex // guards what follows
	id    string
	boot  string // names the process
	slots cluster.Ranges
	epoch uint64      // that of the cluster from which CLUSTER RESET SOFT has taken it
	back  bool        // it joins because somebody wants that now
	enter *time.Timer // writes wait until this node is a primary with a lease, or a replica; nil: they do not
	vain  bool        // they have waited in vain, and do not until there has been one again

	silent map[string]time.Time // nodes that do not answer, and since when this one has known that

	recalled uint64 // version of the state that this node knew when it started again

	starting bool       // the stored state has not been read yet
	restored core.Slots // see claimLoaded

	adoption adoption
}

// clusterName is the group that all nodes of all clusters belong to: who is in which cluster, their logs say.
const clusterName = "cluster"

// agreement is a cluster's state as the log's.
type agreement struct{ *cluster.State }

func (a agreement) Change(entry []byte) (member.Agreement, error) {
	var c cluster.Change
	if err := json.Unmarshal(entry, &c); err != nil {
		return a, err
	}
	s, err := a.Apply(&c)
	return agreement{s}, err
}

func (a agreement) Read(text []byte) (member.Agreement, error) {
	s := &cluster.State{}
	return agreement{s}, json.Unmarshal(text, s)
}

func (a agreement) Group(id string) (string, *group.State) {
	if sh, _ := a.Find(id); sh != nil {
		return sh.ID, sh.Group
	}
	return "", &group.State{}
}

func (a agreement) Answers(id string, yes bool) any {
	if _, m := a.Find(id); m == nil || a.IsDown(id) != yes {
		return nil
	}
	c := &cluster.Change{Change: group.Change{Action: cluster.Down, ID: id}}
	if yes {
		c.Action = cluster.Up
	}
	return c
}

func (a agreement) Silent() []string { return a.Down }
func (a agreement) Changes() uint64  { return a.Version }

// Serving are the primaries that have slots.
func (a agreement) Serving() (ids []string) {
	for _, sh := range a.Shards {
		if p := sh.Lead(); p != nil && !sh.Empty() {
			ids = append(ids, p.ID)
		}
	}
	return ids
}

func (a agreement) MarshalJSON() ([]byte, error) { return json.Marshal(a.State) }

func (n *clusterNode) init(e *Engine) {
	n.e, n.on = e, e.settings.Bool("cluster-enabled")
	if !n.on {
		n.followNodes(e.settings.Get("cluster-nodes"))
		e.settings.OnChange("cluster-nodes", n.followNodes)
		return
	}
	n.dir = e.data.OwnFile("cluster")
	n.routes.Store(newRoutes(&cluster.State{}, "", true))
	n.followFormer()
	setTimeout := func(string) { n.ownTimeout.Store(int64(n.patience())) }
	if e.settings.Source("cluster-node-timeout").Layer != config.FromDefault {
		setTimeout("")
	}
	e.settings.OnChange("cluster-node-timeout", setTimeout)
	e.settings.OnChange("cluster-require-full-coverage", func(string) {
		if m := e.group.Present(); m != nil {
			m.TellAgain() // who changes the setting is in the store, which has to be free for that
		}
	})
	for _, name := range []string{"cluster-allow-replica-migration", "cluster-migration-barrier"} {
		e.settings.OnChange(name, n.readopt)
	}
	for _, name := range []string{"cluster-announce-ip", "cluster-announce-port", "cluster-announce-tls-port", "cluster-announce-bus-port", "cluster-announce-hostname",
		"cluster-announce-client-ipv4", "cluster-announce-client-ipv6", "cluster-announce-client-port", "cluster-announce-client-tls-port", "cluster-machine", "port-tls", "cluster-replica-no-failover"} {
		e.settings.OnChange(name, func(string) { engine.Go("telling others of settings", e.log, n.moveHouse) })
	}
}

// state is what the nodes have agreed on, as far as this one knows.
func (n *clusterNode) state() *cluster.State { return n.routes.Load().state }

// patience is cluster-node-timeout.
func (n *clusterNode) patience() time.Duration {
	return max(time.Duration(n.e.settings.Int("cluster-node-timeout"))*time.Millisecond, time.Second)
}

// timeout is cluster-node-timeout if the operator has set it. Without that a failover starts as soon as it is safe.
func (n *clusterNode) timeout() time.Duration { return time.Duration(n.ownTimeout.Load()) }

// status reports a cluster that has slots but is down. A node without any is ready to be given some.
func (n *clusterNode) status() member.Status {
	r := n.routes.Load()
	if r.up || !slices.ContainsFunc(r.state.Shards, func(sh *cluster.Shard) bool { return !sh.Empty() }) {
		return member.Status{Code: member.StatusOK}
	}
	return member.Status{Code: "cluster-down", Reason: "some slots have no primary that responds, and cluster-require-full-coverage is yes; CLUSTER SHARDS shows which"}
}

var errClusterGroup = errors.New("group cannot be set on a node of a cluster: each shard fails over on its own")

// options make the membership of a node. join: control ports of the cluster's nodes; none: it founds one, unless it is in one.
func (n *clusterNode) options(join []string) (*member.Options, error) {
	s := n.e.settings
	if s.Get("group") != "" {
		return nil, errClusterGroup
	}
	o := &member.Options{
		Group: clusterName, Dir: n.dir, Version: config.Version, Listen: n.listen(), Door: int(s.Int("cluster-port")), Join: join,
		Log: n.e.log.Named("cluster"), Server: &n.e.group, Begin: agreement{&cluster.State{}}, Patience: n.patience, Timeout: n.timeout,
		Recalled: n.recall, Changed: func(a member.Agreement) { n.learn(a) }, Joining: n.joining, Ask: n.answer, Hear: n.hear, Locate: n.locate, Found: n.livesAt,
		Deserted: func(at, from, to string) { n.come([]string{at}, to, from) },
	}
	n.mu.Lock()
	o.ID = n.id
	n.mu.Unlock()
	if err := n.place(o); err != nil {
		return nil, err
	}
	var err error
	o.Keys, err = n.keys(o)
	return o, err
}

// isCalled takes note of this node's id.
func (n *clusterNode) isCalled(id string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.id = id
}

// joining is the entry by which this node joins, with the slots that it has served alone.
func (n *clusterNode) joining(self group.Member) any {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.id, n.boot, self.Stays = self.ID, self.Boot, n.e.settings.Bool("cluster-replica-no-failover")
	return &cluster.Change{Change: group.Change{Action: group.Join, ID: self.ID, Member: self}, Slots: n.slots, Back: n.back, Epoch: n.epoch}
}

// recall takes note of what this node knew when it ended. Until it hears of the others it serves nothing, but describes the cluster, and people can tell it to go on alone.
func (n *clusterNode) recall(id string, a member.Agreement) {
	s := a.(agreement).State
	n.mu.Lock()
	defer n.mu.Unlock()
	n.id, n.recalled = id, s.Version
	if n.starting {
		n.starting = false
		n.claimLoaded(s)
	}
	if sh, _ := s.Find(id); sh == nil || len(s.Members()) == 1 {
		return
	}
	r := n.newRoutes(s, nil)
	r.up, r.old, r.plain = false, true, core.Slots{}
	n.routes.Store(r)
}

// learn obeys a new state. When it returns, no request runs any more that was admitted for a slot which this node does not serve now.
func (n *clusterNode) learn(a member.Agreement) {
	s := a.(agreement).State
	n.mu.Lock()
	switch {
	case n.isKnown(s):
		n.back = false // if it is forgotten from now on, somebody wants that
	case s.Version < n.recalled: // the log is read once more from its beginning
		n.mu.Unlock()
		return
	}
	silent := map[string]time.Time{}
	for _, id := range s.Down {
		if silent[id] = n.silent[id]; silent[id].IsZero() {
			silent[id] = time.Now()
		}
	}
	n.silent = silent
	r := n.newRoutes(s, n.routes.Load().marks)
	if old := n.routes.Load(); r.leads && (!old.leads || old.old) {
		n.awaitLease()
	}
	before, joins := n.routes.Swap(r), n.back
	n.emptied(before, r)
	n.adopt()
	n.mu.Unlock()
	n.entered(false)
	defer n.e.moves.changed(s)
	lost := before.plain
	lost.Join(&before.marked)
	lost.Leave(&r.plain)
	lost.Leave(&r.marked)
	var gone core.Slots // these may have been open, and not plain any more
	if !joins {         // else this is how the cluster was without this node, which takes its slots along
		gone = n.gone(before, r)
	}
	if lost == (core.Slots{}) && gone == (core.Slots{}) && before.leads == r.leads && before.up == r.up {
		return
	}
	n.e.awaitAll()
	n.sendBlocked()
	if gone != (core.Slots{}) {
		n.e.slotUses.forget(&gone)
		n.e.leaveShardChannels(&gone)
	}
}

// leasePatience is how long writes wait for a primary's lease. With neighbours that answer it takes some milliseconds.
const leasePatience = 2 * time.Second

// lapsed is for a primary whose lease is over. Mostly its process or machine has stood still, and it hears at once of its successor, or gets another lease: until then clients wait.
func (n *clusterNode) lapsed() {
	n.mu.Lock()
	defer n.mu.Unlock()
	if !n.vain {
		n.awaitLease()
	}
}

// begins is for a node whose process has just started. It does not know yet who serves what, and hears of it at once if the others are there: until then clients wait.
func (n *clusterNode) begins() {
	n.e.data.StartLoop("probes of nodes", n.watchSuspects)
	n.mu.Lock()
	defer n.mu.Unlock()
	n.starting = true
	n.awaitLease()
}

// awaitPlace has a request wait that this node cannot place since it has not heard of its cluster yet, or is in none at the moment; false: there is no use in that.
func (c *client) awaitPlace(err error, r *routes) bool {
	c.parked = (r.old || r.shard == nil) && (errors.Is(err, errUnserved) || errors.Is(err, errClusterDown)) && c.holdReader()
	if c.parked {
		c.asked = false // when it comes again, ASKING counts for it once more
	}
	return c.parked
}

// awaitLease has writes wait until this node is the primary that the cluster has made of it: clients are sent here at once, and not all of them come again after an error.
// n.mu is held.
func (n *clusterNode) awaitLease() {
	if n.enter == nil {
		n.e.holdClients(holdWrites)
		n.enter = time.AfterFunc(leasePatience, func() { engine.Go("end of waiting for the lease", n.e.log, func() { n.entered(true) }) })
	}
}

// entered lets clients go on if this node is a primary with a lease, or a replica, or there is no use in waiting.
func (n *clusterNode) entered(late bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.enter == nil && !n.vain {
		return
	}
	alert, r := n.e.alert.Load(), n.routes.Load()
	over := r.shard != nil && !r.old && !r.leads
	if alert&alertReplica == 0 {
		over = !n.e.group.idle(alert)
	}
	n.vain = !over && (late || n.vain)
	if n.enter != nil && (late || over) {
		n.enter.Stop()
		n.enter = nil
		n.e.letGo(holdWrites)
	}
}

// known tells whether a state knows of this process. One that does not may be old: a node that starts again learns them all once more.
func (n *clusterNode) known(s *cluster.State) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.isKnown(s)
}

// isKnown is known with mu held.
func (n *clusterNode) isKnown(s *cluster.State) bool {
	_, m := s.Find(n.id)
	return m != nil && n.boot != "" && m.Boot == n.boot
}

// gone are the slots that this node's shard served, and that its shard, which may be another one by now, does not.
func (n *clusterNode) gone(before, now *routes) (s core.Slots) {
	if before.shard == nil || before.old {
		return s
	}
	s = before.shard.Slots
	if now.shard != nil {
		s.Leave(&now.shard.Slots)
	}
	return s
}

// sendBlocked ends the wait of clients for keys that another node serves now, with the redirection there, and of all while the cluster is down: nobody could write what they wait for.
func (n *clusterNode) sendBlocked() {
	s := n.e.server.Load()
	if s == nil {
		return
	}
	s.Conns(func(conn *engine.Conn) bool {
		if c, ok := conn.Session().(*client); ok && c.waiting() {
			conn.Post(func(*engine.Worker) { c.leaveWait() })
		}
		return true
	})
}

// leaveWait is for the client's own loop.
func (c *client) leaveWait() {
	b := c.public.blocked.Load()
	if b == nil || b.Over() || len(b.cmd.Keys) == 0 {
		return
	}
	r := c.e.cluster.routes.Load()
	for walk := b.cmd.WalkKeys(b.Args); walk.Next(); {
		var err error
		slot := core.Slot(b.Args[walk.Arg])
		switch to := r.of(slot); {
		case !r.up:
			err = errClusterDown
		case to == nil:
			err = errUnserved
		case to == r.shard && (r.leads || c.readsReplica && !c.writes(b.cmd)), r.opened(slot, true) != nil:
			continue
		default:
			err = c.moved("MOVED", slot, to)
		}
		if !b.end() {
			return
		}
		b.reply = resp.AppendError(b.someText[:0], err.Error())
		c.e.countError(err.Error())
		b.resume()
		return
	}
}
