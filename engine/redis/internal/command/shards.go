// What a family needs to run commands on its own behalf, here and on the other shards of a cluster.

package command

import (
	"time"

	"github.com/cachesrv/cachesrv/core"
)

// Engine is the engine as a family's background work sees it.
type Engine interface {
	// Call runs a keyless command with Context.Internal set, with the rights of a user; "" has all rights. origin is
	// as in ShardCall. It returns the bytes of the reply. The caller is outside of the store.
	Call(user string, origin, words [][]byte) (reply []byte, err error)
	// IsReplica reports whether the server is a replica now.
	IsReplica() bool
	// RetainHeap declares n more bytes of the Go heap as long-lived.
	RetainHeap(n int64)
}

// Shards is the cluster as a command that concerns all shards sees it.
type Shards interface {
	// Others reports whether there is any shard but this node's.
	Others() bool
	// Served returns the slots whose keys this node answers for, including those that it imports key by key.
	Served() *core.Slots
	// Imports reports whether this shard imports a slot key by key.
	Imports(slot int) bool
	// Foreign reports whether this node's keys in a slot can only be leftover copies of another shard's.
	Foreign(slot int) bool
	// Migrating reports whether slots of this shard are being migrated as a whole.
	Migrating() bool
	// TargetReplicas returns how many replicas of the node at an address must have the keys that MIGRATE sends it from a
	// slot, or why they cannot get them now.
	TargetReplicas(slot int, host, port string) (int, error)
	// TargetWait is called before MIGRATE sends its keys. The result waits for the target's replicas through the control
	// port, for a user who may not run WAIT there.
	TargetWait(slot int, host, port string) (wait func() error)
	// KeyMigrated reports that the current MIGRATE deletes keys of a slot, such as k, which is locked.
	KeyMigrated(k core.Key)
	// Scatter starts an Engine.Call on the primaries of the other shards. gather, which must be called outside of the
	// store, waits for their replies, and fails unless all have succeeded.
	Scatter(call ShardCall) (gather func() (replies [][]byte, err error))
}

// ReplicaPause is how long a migration makes clients wait for replicas. A stalled one leaves the in-sync set sooner.
const ReplicaPause = 2 * time.Second

// ShardCall is a command for Scatter.
type ShardCall struct {
	User     string
	Origin   [][]byte // with User: the name and first argument of the client's command, which select the user's key rules
	Words    [][]byte
	Deadline time.Time
	Self     bool // the primary of this node's shard runs it too

	// BySlots is for a query: only shards that have slots run it, and it fails with ErrSlotsMoved unless they and this
	// node have served each slot exactly once throughout.
	BySlots bool
}

// ErrSlotsMoved reports that slots have changed their owner during a command, or are about to.
var ErrSlotsMoved error = ReplyError("TRYAGAIN slots are moving between shards")

// CountIndexMemory counts n more bytes of indexes, which are outside of the store, against maxmemory. heap is the
// part of them that is on the Go heap.
func (s *Server) CountIndexMemory(n, heap int64) {
	const step = 4 << 20 // the garbage collector's pace need not follow every change
	if now := s.indexHeap.Add(heap); now/step != (now-heap)/step {
		s.Engine.RetainHeap((now/step - (now-heap)/step) * step)
	}
	s.Store.AddDerived(n)
}
