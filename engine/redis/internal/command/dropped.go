// Dropped: the definitions that a cluster node has removed, which a shard that still has them must not bring back.

package command

import (
	"hash/maphash"
	"slices"
	"sync"

	"github.com/cachesrv/cachesrv/core"
)

// maxDropped is how many removals a node remembers.
const maxDropped = 4096

// Dropped remembers the latest removals, by hash. Replicas and the AOF replay them, so a promoted replica has them too.
type Dropped struct {
	mu     sync.Mutex // guards hashes; a leaf
	hashes []uint64   // oldest first
}

var droppedSeed = maphash.MakeSeed()

func droppedHash(state string, db int, name string) uint64 {
	return maphash.Comparable(droppedSeed, struct {
		state, name string
		db          int
	}{state, name, db})
}

// NoteDropped records the removal of an entry of a state, unless a slot migration has caused it.
func (s *Server) NoteDropped(tx *core.Tx, state string, db int, name string) {
	if !s.Cluster || tx.Cause == core.CauseMigration {
		return
	}
	d := &s.Dropped
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.hashes = append(d.hashes, droppedHash(state, db, name)); len(d.hashes) > maxDropped {
		d.hashes = d.hashes[1:]
	}
}

// Has reports whether the entry has been removed before.
func (d *Dropped) Has(state string, db int, name string) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Contains(d.hashes, droppedHash(state, db, name))
}
