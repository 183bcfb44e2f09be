// A migration keeps its keys replicated: the source gives them up only once the target's replicas have them.

package clusternode

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/cluster"
	"github.com/cachesrv/cachesrv/engine/group"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/replication"
)

const replicaPoll = time.Millisecond

var (
	errReplicasDown = errors.New("all replicas of the target are down: restart one, or remove them to migrate without a replica")
	errNoneInSync   = errors.New("no replica of the target is in sync: see group_status on its replicas")
)

// replicasOf returns the members of a shard other than its primary.
func replicasOf(sh *cluster.Shard) []group.Member {
	return slices.DeleteFunc(slices.Clone(sh.Group.Members), func(m group.Member) bool { return sh.Leads(m.ID) })
}

// replicated reports whether a shard, which may be nil, has a replica that is not down.
func replicated(s *cluster.State, sh *cluster.Shard) bool {
	return sh != nil && slices.ContainsFunc(replicasOf(sh), func(m group.Member) bool { return !s.IsDown(m.ID) })
}

// neededReplicas returns the replicas of a shard that must have the data that it takes over. Those are the ones in sync,
// since any of them may be promoted. If the data is replicated now, and the shard has replicas, there must be one.
func neededReplicas(s *cluster.State, to *cluster.Shard, isReplicated bool) (needed []group.Member, err error) {
	all := replicasOf(to)
	needed = slices.DeleteFunc(slices.Clone(all), func(m group.Member) bool { return !m.InStep })
	electable := func(m group.Member) bool { return !m.Stays }
	switch {
	case len(all) == 0 || !isReplicated:
	case slices.ContainsFunc(needed, electable), len(needed) > 0 && !slices.ContainsFunc(all, electable):
	case replicated(s, to):
		return nil, errNoneInSync
	default:
		return nil, errReplicasDown
	}
	return needed, nil
}

// replicaPatience is how long a migration waits for replicas while no client does. It is less than the source waits for
// the target, so that the target's reason is the one reported.
func (n *Node) replicaPatience() time.Duration { return n.repl.Timeout() / 2 }

// awaitReplicas waits until this shard's replicas have all changes so far, as neededReplicas demands for the shard of the
// node source. over may be nil.
func (n *Node) awaitReplicas(source string, patience time.Duration, over <-chan struct{}) error {
	return n.awaitOffset(source, n.repl.Changes.End(), patience, over)
}

func (n *Node) awaitOffset(source string, offset uint64, patience time.Duration, over <-chan struct{}) error {
	late := time.NewTimer(patience)
	defer late.Stop()
	for poll := replicaPoll; ; poll = min(2*poll, 16*replicaPoll) {
		err := n.checkReplicas(source, offset)
		if err == nil || errors.Is(err, errReplicasDown) {
			return err
		}
		n.repl.Primary.RequestAcks(offset)
		select {
		case <-time.After(poll):
		case <-late.C:
			return err
		case <-over:
			return replication.ErrSuperseded
		case <-n.data.Stopping():
			return engine.ErrStopped
		}
	}
}

func (n *Node) checkReplicas(source string, offset uint64) error {
	r := n.Routes.Load()
	if !n.On || !r.IsPrimary { // the cluster fails the migrations of a former primary
		return nil
	}
	from, _ := r.state.Find(source)
	needed, err := neededReplicas(r.state, r.Shard, replicated(r.state, from))
	for _, m := range needed {
		if n.repl.Group.Acknowledged(m.Address()) < offset {
			return fmt.Errorf("the target's replica %s has not acknowledged the data in time", m.Address())
		}
	}
	return err
}

// secure waits until the imported data would survive the loss of this node. paused means that the source has paused writes.
func (j *MigrationJob) secure(paused bool) error {
	n, patience := j.Owner.node, command.ReplicaPause
	if !paused {
		patience = n.replicaPatience()
	}
	if err := n.awaitReplicas(j.Source, patience, j.Decided); err != nil || !paused || !n.On {
		return err
	}
	r := n.Routes.Load()
	if from, _ := r.state.Find(j.Source); replicated(r.state, from) && !r.hasReplicas() {
		n.log.Warn("Replicated slots are migrating to this shard, which has no replica; until it has one, this node holds their only copy", "slots", j.Ranges)
	}
	return nil
}

// awaitSync precedes SETSLOT IMPORTING. It waits for a replica in its full sync, for which MIGRATE, with its keys locked,
// cannot. If all are down the slot opens nevertheless, so that a tool can repair one that has no keys to migrate.
func (n *Node) awaitSync(source string) error {
	if err := n.awaitOffset(source, 0, n.replicaPatience(), nil); !errors.Is(err, errReplicasDown) {
		return err
	}
	return nil
}

// secureDefinitions waits until this shard's replicas have the definitions that it has adopted for a slot.
func (n *Node) secureDefinitions(slot int) error {
	r, source := n.Routes.Load(), ""
	if len(n.listDefinitions(false).Definitions) == 0 {
		return nil
	}
	if from := r.ShardOf(slot); from != nil && from.Lead() != nil && !r.state.IsDown(from.Lead().ID) {
		source = from.Lead().ID
	}
	return n.awaitReplicas(source, n.replicaPatience(), nil)
}

// TargetReplicas implements command.Shards.
func (n shard) TargetReplicas(slot int, host, port string) (int, error) {
	r := n.Routes.Load()
	to := r.migrationTarget(slot, host, port)
	if to == nil || to == r.Shard || !r.hasReplicas() {
		return 0, nil
	}
	// A tool must be able to close an open slot right after both of its primaries have failed, before they count as down.
	hasCopy := len(n.repl.Primary.Online()) > 0 || slices.ContainsFunc(replicasOf(r.Shard), func(m group.Member) bool { return m.InStep })
	needed, err := neededReplicas(r.state, to, hasCopy)
	return len(needed), err
}

var (
	errTargetReplaced = errors.New("the target's primary has changed")
	errWaitRefused    = errors.New("the target runs an earlier release, and its user may not run WAIT")
)

// TargetWait implements command.Shards.
func (n shard) TargetWait(slot int, host, port string) func() error {
	to := n.Routes.Load().migrationTarget(slot, host, port)
	return func() error {
		if to == nil {
			return errTargetReplaced
		}
		_, old, err := n.callDefinitions(to, secureAction, []byte(n.self()), strconv.AppendUint(nil, to.Group.Term, 10))
		if old {
			return errWaitRefused
		}
		return err
	}
}

// secureKeys is the target's side of TargetWait. The keys went to this node only if it has led the shard throughout.
func (n *Node) secureKeys(source, term string) error {
	if err := n.awaitReplicas(source, command.ReplicaPause, nil); err != nil {
		return err
	}
	if r := n.Routes.Load(); !r.IsPrimary || strconv.FormatUint(r.Shard.Group.Term, 10) != term || !n.repl.Group.Leased() {
		return errTargetReplaced
	}
	return nil
}

// migrationTarget returns the shard to which MIGRATE sends keys of a slot, or nil. A client may know its primary by any
// name, so the slot's state decides unless the address is a known one.
func (r *Routes) migrationTarget(slot int, host, port string) *cluster.Shard {
	for _, sh := range r.state.Shards {
		if p := sh.Lead(); p != nil && p.Host == host && strconv.Itoa(p.Port) == port {
			return sh
		}
	}
	if o := r.Opened(slot, false); o != nil {
		return r.state.Shard(o.Peer)
	}
	return r.ShardOf(slot)
}
