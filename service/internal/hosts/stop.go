//go:build linux

// An orderly stop of this host's service. Replication between hosts runs through the proxy, which ends with the service,
// while the local nodes and their clients go on. So the local primaries are fenced first, and their replicas catch up.
// That needs neither a leader nor a quorum, and changes no role: the service may only be restarting.

package hosts

import (
	"context"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

const (
	// A pause is renewed until the proxy has closed. The last one outlasts the host's lease and that of a cluster node.
	pauseRenewal = 250 * time.Millisecond
	pauseTime    = hostLease + 3*pauseRenewal
	pauseLimit   = 2 * time.Second // for a node to confirm its pause

	catchUpLimit = 5 * time.Second        // for the first replica of a shard
	catchUpGrace = 500 * time.Millisecond // for the others
	catchUpPoll  = 10 * time.Millisecond

	// stopSkew is how long a replica in cluster mode keeps its link, in case its primary's host is stopping too. A
	// running cluster node does not heed the note that it may lack writes.
	stopSkew = 300 * time.Millisecond
)

// stopHost is what a stop needs from the host.
type stopHost interface {
	// machineOf returns this host or another one.
	machineOf(id string) machine.Machine
	// expireLease ends the renewal of the lease file, and returns the time that is left. Heartbeats continue, so that no
	// replica is promoted yet.
	expireLease() time.Duration
	// markBehind writes the note of a replica on any host.
	markBehind(n *records.Node, b machine.Behind) error
}

// localNode is a node on this host whose shard has nodes on other hosts.
type localNode struct {
	*records.Node
	cache  *records.Cache
	others []*records.Node // on other hosts
}

func localNodes(self string, caches []*records.Cache) (list []localNode) {
	for _, c := range caches {
		for _, sh := range c.Shards {
			others := slices.DeleteFunc(slices.Clone(sh.Nodes), func(n *records.Node) bool { return n.Host == self })
			for _, n := range sh.Nodes {
				if n.Host == self && len(others) > 0 {
					list = append(list, localNode{n, c, others})
				}
			}
		}
	}
	return list
}

// pausable reports whether the node has CLIENT PAUSE. A Memcached node is fenced by the end of its lease.
func (n localNode) pausable() bool { return n.cache.Kind().Protocol == records.ProtocolRESP }

// stopFence keeps the local nodes from acknowledging writes.
type stopFence struct {
	host   stopHost
	log    hclog.Logger
	cancel context.CancelFunc
	pauses sync.WaitGroup
}

// fenceNodes returns when the running nodes acknowledge no more writes and their replicas have caught up, or after the
// time limits. The caller then closes the proxy, and calls release. paused has the nodes that were sent CLIENT PAUSE.
func fenceNodes(host stopHost, nodes []localNode, log hclog.Logger) (f *stopFence, paused []string) {
	ctx, cancel := context.WithCancel(context.Background())
	f = &stopFence{host: host, log: log, cancel: cancel}
	nodes = slices.DeleteFunc(slices.Clone(nodes), func(n localNode) bool {
		p, err := host.machineOf(n.Host).Find(n.ID)
		return p == nil && err == nil
	})
	if slices.ContainsFunc(nodes, func(n localNode) bool { sh, _ := n.cache.Find(n.ID); return !n.pausable() && sh.Primary == n.ID }) {
		time.Sleep(host.expireLease() - pauseRenewal) // the other caches take writes meanwhile
	}
	var all sync.WaitGroup
	for _, n := range nodes {
		confirmed := make(chan struct{})
		if n.pausable() { // replicas too, because a switchover may be completing
			paused = append(paused, n.ID)
			spawn(&f.pauses, "pause of a node", log, func() { f.pause(ctx, n, sync.OnceFunc(func() { close(confirmed) })) })
		}
		spawn(&all, "fence of a node", log, func() { f.settle(n, confirmed) })
	}
	all.Wait()
	return f, paused
}

func spawn(group *sync.WaitGroup, name string, log hclog.Logger, f func()) {
	group.Add(1)
	engine.Go(name, log, func() {
		defer group.Done()
		f()
	})
}

// release ends the renewal of the pauses. When they expire, so have the leases.
func (f *stopFence) release() {
	f.cancel()
	f.pauses.Wait()
}

// pause suspends the writes of a node's clients until ctx ends, and for pauseTime beyond.
func (f *stopFence) pause(ctx context.Context, n localNode, confirm func()) {
	for ctx.Err() == nil {
		if command(f.host.machineOf(n.Host), n, "CLIENT", "PAUSE", strconv.FormatInt(pauseTime.Milliseconds(), 10), "WRITE") == nil {
			confirm()
		}
		select {
		case <-time.After(pauseRenewal):
		case <-ctx.Done():
		}
	}
}

// settle waits until a node is fenced and, if it is a primary, until its replicas have caught up.
func (f *stopFence) settle(n localNode, paused <-chan struct{}) {
	fenced := false
	if n.pausable() {
		select {
		case <-paused:
			fenced = true
		case <-time.After(pauseLimit):
			f.log.Warn("cannot pause the writes of a node: waiting for the host's lease to expire", "node", n.ID)
		}
	}
	info, err := inspect(f.host.machineOf(n.Host), n.cache, n.ID)
	if err == nil && info.Replica {
		if info.InSync {
			f.markBehind(n.cache, n.Node, machine.Behind{})
		}
		if info.InSync && n.cache.Kind().Consensus {
			time.Sleep(stopSkew)
		}
		return
	}
	if !fenced {
		time.Sleep(f.host.expireLease())
	}
	if !n.cache.Membership.Secondary() { // whose writes are acknowledged in another region
		f.awaitReplicas(n)
	}
}

// awaitReplicas waits for the replicas of a fenced primary, and marks those that have not caught up.
func (f *stopFence) awaitReplicas(n localNode) {
	info, err := inspect(f.host.machineOf(n.Host), n.cache, n.ID)
	if err != nil {
		f.log.Warn("a node does not respond, so its replicas may lack acknowledged writes", "node", n.ID, "error", err)
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), catchUpLimit)
	defer cancel()
	complete := make(chan struct{})
	first := sync.OnceFunc(func() {
		close(complete)
		time.AfterFunc(catchUpGrace, cancel)
	})
	var all sync.WaitGroup
	for _, replica := range n.others {
		spawn(&all, "wait for a replica", f.log, func() {
			if f.catchesUp(ctx, n.cache, replica, &info) {
				first()
			} else {
				f.markBehind(n.cache, replica, machine.Behind{ReplID: info.ReplID, Offset: info.Offset})
			}
		})
	}
	all.Wait()
	select {
	case <-complete:
	default:
		f.log.Warn("no replica is known to have all writes of a primary on this host", "node", n.ID, "offset", info.Offset)
	}
}

// catchesUp polls a replica until it has the primary's position. It gives up at once if the replica cannot be reached.
func (f *stopFence) catchesUp(ctx context.Context, c *records.Cache, replica *records.Node, primary *machine.Info) bool {
	l, err := machine.Connect(f.host.machineOf(replica.Host), c, replica.ID, machine.PollTimeout)
	if err != nil {
		return false
	}
	defer l.Socket.Close()
	for ; ctx.Err() == nil; time.Sleep(catchUpPoll) {
		info, err := l.Info()
		if err != nil {
			return false
		}
		if info.InSync && info.ReplID == primary.ReplID && info.Offset >= primary.Offset {
			return true
		}
	}
	return false
}

// markBehind keeps a replica from being promoted while its primary's host is away.
func (f *stopFence) markBehind(c *records.Cache, n *records.Node, b machine.Behind) {
	if !c.Kind().Persistent {
		return
	}
	if err := f.host.markBehind(n, b); err != nil {
		f.log.Warn("cannot note that a replica may lack writes", "node", n.ID, "error", err)
	}
}

// resumeNodes ends the pauses that the previous service process has left, each as soon as the node's writes are
// replicated again. It returns the nodes that are not that far yet.
func resumeNodes(host stopHost, nodes []localNode, paused []string) []string {
	for _, n := range nodes {
		if !slices.Contains(paused, n.ID) {
			continue
		}
		here := host.machineOf(n.Host)
		info, err := inspect(here, n.cache, n.ID)
		follows := func(other *records.Node) bool {
			is, err := inspect(host.machineOf(other.Host), n.cache, other.ID)
			return err == nil && is.InSync && is.Primary == n.cache.HostPort(n.Address)
		}
		if err == nil && (info.Replica || slices.ContainsFunc(n.others, follows)) && command(here, n, "CLIENT", "UNPAUSE") == nil {
			paused = slices.DeleteFunc(paused, func(id string) bool { return id == n.ID })
		}
	}
	return paused
}

// inspect returns the state of a node's server.
func inspect(on machine.Machine, c *records.Cache, node string) (machine.Info, error) {
	l, err := machine.Connect(on, c, node, machine.PollTimeout)
	if err != nil {
		return machine.Info{}, err
	}
	defer l.Socket.Close()
	return l.Info()
}

func command(on machine.Machine, n localNode, words ...string) error {
	l, err := machine.Connect(on, n.cache, n.ID, machine.PollTimeout)
	if err != nil {
		return err
	}
	defer l.Socket.Close()
	_, err = l.Do(machine.PollTimeout, words...)
	return err
}
