// Tests of when full syncs are done.

package redis

import (
	"testing"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/replication"
)

// TestWritesAreAcceptedOnceAReplicaIsOnline: even before the next periodic count of replicas.
func TestWritesAreAcceptedOnceAReplicaIsOnline(t *testing.T) {
	r := newRig(t, core.Options{})
	r.setting("min-replicas-to-write", "1")
	c := r.client()
	c.want("-"+replication.ErrFewReplicas.Error()+"\r\n", "set", "k", "v")
	l := &replication.ReplicaLink{}
	l.Acked.Store(int64(r.e.clock()))
	l.Phase.Store(replication.PhaseOnline)
	r.e.repl.Primary.Add(l)
	c.want("+OK\r\n", "set", "k", "v")
	r.e.repl.Primary.Mu.Lock()
	r.e.repl.Primary.List = nil // it has no connection to close
	r.e.repl.Primary.Mu.Unlock()
}
