// Tests of barrier.go, against a fake primary.

package barrier

import (
	"testing"

	"github.com/cachesrv/cachesrv/engine"
)

type fakePrimary struct {
	async, stale    bool
	acks            map[string]uint64
	held, requested uint64
	rechecks        int
}

func (p *fakePrimary) Synchronous() bool               { return !p.async }
func (p *fakePrimary) Acknowledged(name string) uint64 { return p.acks[name] }
func (p *fakePrimary) RequestAcks(offset uint64)       { p.requested = offset }
func (p *fakePrimary) RecheckReplies()                 { p.rechecks++ }
func (p *fakePrimary) Fresh() bool                     { return !p.stale }
func (p *fakePrimary) Hold(offset uint64)              { p.held = offset }
func (p *fakePrimary) Holds(replicated uint64) bool    { return p.held > replicated }

func TestRepliesWaitForTheSlowestRequiredReplica(t *testing.T) {
	p := &fakePrimary{acks: map[string]uint64{"a": 30, "b": 10}}
	b := New(p)
	b.Require([]string{"a", "b"})
	if b.Reach(10) != engine.Open || p.requested != 0 || b.Waiting() {
		t.Error("a replicated offset is held")
	}
	if b.Reach(20) != engine.Shut || p.requested != 20 || !b.Waiting() {
		t.Error("an offset that one replica lacks is not held")
	}
	p.acks["b"], p.rechecks = 20, 0
	b.Update()
	b.Update()
	if b.Reach(20) != engine.Open || p.rechecks != 1 || b.Waiting() {
		t.Errorf("still held after the acknowledgement, or %d rechecks instead of 1", p.rechecks)
	}
	if b.Require([]string{"a", "disconnected"}); b.Reach(1) != engine.Shut {
		t.Error("a disconnected replica is ignored")
	}
	if b.Require(nil); b.Reach(1000) != engine.Open {
		t.Error("held without any required replica")
	}
}

func TestRepliesWaitForTheShortLeaseOnlyInSyncMode(t *testing.T) {
	p := &fakePrimary{stale: true}
	b := New(p)
	if b.Require(nil); b.Reach(1) != engine.Shut || p.requested != 0 {
		t.Error("sent without the short lease, or acknowledgements were requested needlessly")
	}
	if p.async = true; b.Reach(1) != engine.Open {
		t.Error("held in async mode")
	}
}
