// A shard that workers wait for is not held during a send.

package core

import (
	"runtime"
	"testing"
)

func TestUncontendedAfterAWait(t *testing.T) {
	s := openStore(t, Options{})
	k, holder := s.Key([]byte("hot")), s.NewTx()
	holder.Enter()
	defer holder.Leave()
	for _, lock := range []func(tx *Tx){func(tx *Tx) { tx.Lock1(k) }, func(tx *Tx) { tx.TryLock1(k) }} {
		holder.Lock1(k)
		s.shardOf(k).contended.Store(0) // the holder may have waited for a background worker
		if !holder.Uncontended() {
			t.Error("contended, although no worker has waited")
		}
		done := make(chan struct{})
		go func() {
			defer close(done)
			waiter := s.NewTx()
			waiter.Enter()
			lock(waiter)
			waiter.Unlock()
			waiter.Leave()
		}()
		for holder.Uncontended() {
			runtime.Gosched()
		}
		refused := 1
		for !holder.Uncontended() {
			refused++
		}
		holder.Unlock()
		if <-done; refused != contendedFor {
			t.Errorf("contended for %d calls after one wait", refused)
		}
	}
	holder.LockAll()
	defer holder.Unlock()
	if holder.Uncontended() {
		t.Error("uncontended with all shards locked")
	}
}
