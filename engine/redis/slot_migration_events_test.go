// Tests of key events for keys that expire or are evicted while their slot changes its owner.

//go:build linux

package redis

import (
	"slices"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/clusternode"
)

// stallHandover starts a migration from the first server, and returns when only its outcome is missing.
func (p *pair) stallHandover() (move string, decide func()) {
	decided := make(chan struct{})
	p.closed = decided
	move = p.move(0)
	m := &p.sides[0].e.cluster.Migrations
	j := m.Find(move)
	p.sides[0].until("the handover", func() bool {
		m.Mu.Lock()
		defer m.Mu.Unlock()
		return j.State == clusternode.MoveGranted
	})
	return move, func() { close(decided) }
}

// wantEvents waits until both servers have delivered all events to their stream "log", and compares the keys in them.
func (p *pair) wantEvents(want ...string) {
	p.t.Helper()
	var got []string
	for _, r := range p.sides {
		c := r.client()
		r.until("the delivery of events", func() bool { return strings.Contains(c.plainReply("cachesrv events list"), "pending :0") })
		for word := range strings.FieldsSeq(c.plainReply("xrange log - +")) {
			if strings.Contains(word, "{") {
				got = append(got, word)
			}
		}
	}
	slices.Sort(got)
	if slices.Sort(want); !slices.Equal(got, want) {
		p.t.Errorf("events for %q, want %q", got, want)
	}
}

func TestExpiryDuringHandoverIsOneEvent(t *testing.T) {
	for name, succeeds := range map[string]bool{"completed": true, "aborted": false} {
		t.Run(name, func(t *testing.T) {
			p := newPair(t)
			source, c, watcher := p.sides[0], p.sides[0].client(), p.sides[0].client()
			source.store.SetActiveExpire(false)
			c.runAll("cachesrv events set log; set {a}early x px 10; set {a}read x px 100; set {b}watched x px 100")
			c.runAll("set {c}swept x px 100; hset {d}hash f v; hpexpire {d}hash 100 fields 1 f; set {v}stays x px 100")
			watcher.runAll("watch {b}watched")
			p.pass(20)
			move, decide := p.stallHandover()
			p.pass(2000)
			c.want("$-1\r\n", "get", "{a}read")
			c.want("$-1\r\n", "hget", "{d}hash", "f")
			watcher.runAll("multi; get {b}watched")
			watcher.want("*-1\r\n", "exec")
			source.store.SetActiveExpire(true)
			source.until("expiry in other slots", func() bool { return source.store.InSlot(core.Slot([]byte("v"))) == 0 })
			if !succeeds {
				p.mu.Lock()
				p.handed[move] = false
				p.mu.Unlock()
				for _, r := range p.sides {
					r.e.cluster.Migrations.End(move, false, "aborted")
				}
			}
			decide()
			if handed, why := p.outcome(t, move); handed != succeeds {
				t.Fatal("unexpected outcome: ", why)
			}
			for _, r := range p.sides {
				r.until("expiry", func() bool {
					p.pass(2000)
					r.store.SetActiveExpire(true) // wakes the sweeper, whose timer knows nothing of the virtual clock
					return !slices.ContainsFunc(movingTags, func(tag string) bool { return r.store.InSlot(core.Slot([]byte(tag))) > 0 })
				})
				r.e.shared.Drain()
			}
			p.wantEvents("{a}early", "{a}read", "{b}watched", "{c}swept", "{d}hash", "{v}stays")
		})
	}
}

func TestNoEvictionDuringHandover(t *testing.T) {
	p := newPair(t)
	source, c := p.sides[0], p.sides[0].client()
	c.runAll("cachesrv events set log; cachesrv quota set q prefix k maxmemory 1mb maxkeys 1; set k{a} x; set {b} x ex 1000")
	move, decide := p.stallHandover()
	c.runAll("set k{v} x; set {w} x") // the second write evicts the excess
	if err := source.store.SetPolicy("volatile-lru"); err != nil {
		t.Fatal(err)
	}
	source.store.SetMaxMemory(1)
	c.starts("-OOM", "set {w} x")
	source.store.SetMaxMemory(0)
	if n := source.store.InSlot(core.Slot([]byte("a"))) + source.store.InSlot(core.Slot([]byte("b"))); n != 2 {
		t.Errorf("the source has evicted %d keys that the target has", 2-n)
	}
	decide()
	if handed, why := p.outcome(t, move); !handed {
		t.Fatal("the migration failed: ", why)
	}
	wantPlain(t, p.sides[1].client(), ":2", "exists k{a} {b}")
	p.wantEvents("k{v}")
}
