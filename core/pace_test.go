// Tests of Pace. They wait for states and make no assumption about the length of a pause.

package core

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/core/arena"
)

// A pausing worker does not delay Close.
func TestPaceEndsWithTheStore(t *testing.T) {
	var now atomic.Int64 // frozen, so that clients always appear active
	now.Store(1_000_000)
	s := openStore(t, Options{Now: now.Load})
	tx := s.NewTx()
	if !tx.TryEnter() {
		t.Fatal("nobody else is in the store")
	}
	tx.Leave()
	rounds, ended := make(chan bool), make(chan bool)
	go func() {
		defer close(ended)
		p := s.Pace()
		for i := 0; p.Rest(); i++ {
			p.began = time.Now().Add(-time.Second) // it has worked for long
			if i < 3 {
				rounds <- true
			}
		}
	}()
	for range 3 {
		<-rounds
	}
	s.Close()
	<-ended
}

// Without clients, a worker never considers pausing.
func TestPaceWithoutClients(t *testing.T) {
	var now atomic.Int64
	now.Store(1_000_000)
	s := openStore(t, Options{Now: now.Load})
	asked := 0
	p := s.Pace()
	p.urgent = func() bool { asked++; return true }
	work := func() {
		p.began = time.Now().Add(-time.Second)
		p.Rest()
	}
	work()
	tx := s.NewTx()
	if !tx.TryEnter() {
		t.Fatal("nobody else is in the store")
	}
	tx.Leave()
	if work(); asked != 1 {
		t.Errorf("asked %d times, want once: when a client had just come", asked)
	}
	now.Add(paceIdle)
	if work(); asked != 1 {
		t.Errorf("asked %d times, though the client has been gone for %d ms", asked, paceIdle)
	}
}

// Compaction does not pause while a caller waits for it, or while clients need the memory.
func TestCompactionIsUrgent(t *testing.T) {
	s := openStore(t, Options{})
	p := s.compactionPace()
	if p.urgent() {
		t.Error("nobody needs anything")
	}
	s.counts.awaited.Add(1)
	if !p.urgent() {
		t.Error("who waits in Compact waits for rests too")
	}
	s.counts.awaited.Add(-1)
	if s.mem.Alloc(int(s.mem.Mapped()), arena.Movable) == 0 || !p.urgent() {
		t.Error("memory has doubled, and the compactor rests")
	}
}
