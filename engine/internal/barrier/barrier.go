// The reply barrier of synchronous replication.

// Package barrier holds back a primary's replies until its in-sync replicas have acknowledged the changes that the
// replies depend on (replication-durability sync). Both engines build their engine.Gate on it, and add their own check
// of the lease.
package barrier

import (
	"math"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/cachesrv/cachesrv/engine"
)

// Primary is what a Barrier needs from an engine. Its methods are called from any goroutine and must not block.
type Primary interface {
	// Synchronous reports whether the server is in a group with replication-durability sync.
	Synchronous() bool
	// Acknowledged returns the offset that a replica has acknowledged, 0 if it is not connected.
	Acknowledged(replica string) uint64
	// RequestAcks asks the replicas to acknowledge an offset now, unless an earlier request covers it.
	RequestAcks(offset uint64)
	// RecheckReplies makes the event loops check their held replies again.
	RecheckReplies()

	// Fresh, Hold and Holds are those of member.Membership.
	Fresh() bool
	Hold(offset uint64)
	Holds(replicated uint64) bool
}

// Barrier tracks the offset that all in-sync replicas have acknowledged. It is safe for concurrent use.
type Barrier struct {
	primary Primary

	updating   sync.Mutex // held while replicated is computed and stored, so that a stale result cannot replace a newer one
	required   atomic.Pointer[[]string]
	replicated atomic.Uint64
}

// New returns a barrier that holds every reply until the first Require or Update.
func New(p Primary) *Barrier { return &Barrier{primary: p} }

// Require sets the replicas whose acknowledgements replies wait for. It keeps the slice.
func (b *Barrier) Require(replicas []string) {
	if old := b.required.Load(); old != nil && slices.Equal(*old, replicas) {
		return
	}
	b.required.Store(&replicas)
	b.Update()
}

// Update recomputes the replicated offset. Call it after an acknowledgement, a disconnect or a change of the setting.
func (b *Barrier) Update() {
	if !b.primary.Synchronous() {
		return
	}
	b.updating.Lock()
	replicated := uint64(math.MaxUint64)
	if required := b.required.Load(); required != nil {
		for _, name := range *required {
			replicated = min(replicated, b.primary.Acknowledged(name))
		}
	}
	changed := b.replicated.Swap(replicated) != replicated
	b.updating.Unlock()
	if changed {
		b.primary.RecheckReplies()
	}
}

// passes reports whether a reply that depends on an offset may be sent under synchronous replication.
func (b *Barrier) passes(offset uint64) bool {
	return offset <= b.replicated.Load() && b.primary.Fresh()
}

// Reach is engine.Gate's Reach for a primary that holds its lease.
func (b *Barrier) Reach(offset uint64) engine.Reached {
	if !b.primary.Synchronous() || b.passes(offset) {
		return engine.Open
	}
	b.primary.Hold(offset)
	b.Settle(offset)
	return engine.Shut
}

// Settle is engine.Gate's Settle: it requests the acknowledgements that an offset still lacks.
func (b *Barrier) Settle(offset uint64) {
	if b.primary.Synchronous() && offset > b.replicated.Load() {
		b.primary.RequestAcks(offset)
	}
}

// HoldReplies holds a connection's replies until end, the end of the change log, is replicated. Reads need this too:
// they may have seen changes that a failover would lose. Call it only under synchronous replication.
func (b *Barrier) HoldReplies(c *engine.Conn, end uint64) {
	if !b.passes(end) {
		c.HoldFor(max(end, 1)) // offset 0 would hold nothing
	}
}

// Waiting reports whether the last reply that was held still lacks acknowledgements.
func (b *Barrier) Waiting() bool { return b.primary.Holds(b.replicated.Load()) }
