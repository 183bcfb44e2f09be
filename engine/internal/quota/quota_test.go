// Tests of the accounting against a scan of the store, and of the isolation between tenants.

package quota

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/core"
)

type rig struct {
	Manager
	t  testing.TB
	tx *core.Tx
}

func newRig(t testing.TB, o core.Options) *rig {
	o.Shards, o.NoActiveSweep = 128, true
	store, err := core.Open(o)
	if err != nil {
		t.Fatal(err)
	}
	r := &rig{t: t, tx: store.NewTx()}
	r.Start(store, config.Defaults(config.Redis), hclog.NewNullLogger())
	r.tx.Enter()
	t.Cleanup(func() { r.tx.Abandon(); r.Close(); store.Close() })
	return r
}

func (r *rig) define(text string) {
	list, err := config.ParseQuotas(strings.Fields(text))
	if err != nil {
		r.t.Fatal(err)
	}
	r.tx.Exclusive(func() { r.Define(r.tx, list) })
	r.tx.Outside(r.workers.Wait)
}

// put writes as a dispatcher does.
func (r *rig) put(db int, name string, size int) {
	k, need := r.store.Key([]byte(name)), size+len(name)+32
	if r.Admit(r.tx, r.Add(nil, db, k.Name, int64(need), 0)) != nil || r.tx.MakeRoom(need) != nil {
		r.t.Fatalf("%s was refused", name)
	}
	r.tx.Lock1(k)
	defer r.tx.Unlock()
	if err := r.tx.Put(db, k, core.Value{Bytes: make([]byte, size)}); err != nil {
		r.t.Fatal(err)
	}
}

func (r *rig) compare(when string) {
	r.t.Helper()
	want := map[*Quota][2]int64{}
	for db := range r.store.Databases() {
		r.tx.Each(db, func(it core.Item) bool {
			var owner *Quota
			for _, q := range r.List() { // sorted, so the last match is the longest
				if strings.HasPrefix(string(it.Name()), q.Prefix) {
					owner = q
				}
			}
			if owner != nil && !owner.index.has(db, r.store.Key(it.Name()).Hash) {
				r.t.Errorf("%s: %s is not indexed", when, it.Name())
			}
			want[owner] = [2]int64{want[owner][0] + 1, want[owner][1] + (it.Bytes()+unit-1)/unit*unit}
			return true
		})
	}
	for _, q := range r.List() {
		if got := [2]int64{q.index.keys.Load(), q.index.bytes.Load()}; got != want[q] {
			r.t.Errorf("%s: %s has keys and bytes %v, want %v", when, q.Name, got, want[q])
		}
	}
}

func TestUsageFollowsTheStore(t *testing.T) {
	for _, slotted := range []bool{false, true} {
		r, random := newRig(t, core.Options{Databases: 2, Slots: slotted}), rand.New(rand.NewPCG(1, 2))
		for _, text := range []string{
			"a PREFIX a MAXMEMORY 1gb", "a PREFIX a MAXMEMORY 1gb ab PREFIX ab: MAXMEMORY 9kb b PREFIX b MAXMEMORY 1gb MAXKEYS 20",
			"a PREFIX a MAXMEMORY 1gb ac PREFIX ac MAXMEMORY 1gb", "other PREFIX ab MAXMEMORY 20kb",
		} {
			r.define(text)
			r.compare("after " + text)
			for range 1500 {
				name := fmt.Sprint([]string{"a", "ab", "ab:", "ac", "b", "c"}[random.IntN(6)], random.IntN(200))
				r.put(random.IntN(2), name, random.IntN(300))
			}
			r.compare("after writes with " + text)
			r.tx.Exclusive(func() {
				if slotted {
					var slots core.Slots
					slots.Add(0, 5000)
					r.tx.DropSlots(&slots, true)
				} else {
					r.tx.Swap(0, 1)
				}
			})
			r.compare("after a swap or a drop with " + text)
		}
		if r.define(""); r.On() || r.store.Memory().Derived != 0 {
			t.Errorf("%d bytes of indexes are left", r.store.Memory().Derived)
		}
	}
}

func TestFloodEvictsOnlyItsOwnKeys(t *testing.T) {
	r := newRig(t, core.Options{MaxMemory: 2 << 20, Policy: "allkeys-lru"})
	r.define("flood PREFIX flood: MAXMEMORY 400kb quiet PREFIX quiet: MAXMEMORY 1mb")
	for i := range 500 {
		r.put(0, fmt.Sprint("quiet:", i), 1000)
	}
	flood, quiet := r.List()[0], r.List()[1]
	for i := range 4096 { // ten times the quota, twice maxmemory
		if r.put(0, fmt.Sprint("flood:", i), 1000); flood.index.bytes.Load() > flood.MaxMemory+256 {
			t.Fatalf("%d bytes used", flood.index.bytes.Load())
		}
	}
	if n := quiet.index.keys.Load(); n != 500 || flood.evicted.Load()+flood.index.keys.Load() != 4096 {
		t.Errorf("%d of 500 keys are left after %d evictions", n, flood.evicted.Load())
	}
	r.compare("after the flood")
}

func TestFlushAndSwapLeaveOtherTablesAlone(t *testing.T) {
	r := newRig(t, core.Options{Databases: 3})
	r.define("a PREFIX a MAXMEMORY 1gb")
	for i := range 3000 {
		r.put(i%3, fmt.Sprint("a", i), i%100)
	}
	s := &r.List()[0].index.stripes[0]
	entries := &s.tables[0].entries[0]
	r.tx.Exclusive(func() {
		r.tx.Flush(1, true)
		r.tx.Swap(0, 2)
	})
	if r.compare("after a flush and a swap"); len(s.tables) != 2 || &s.tables[1].entries[0] != entries {
		t.Error("the table of database 0 was rebuilt")
	}
}

func TestSamplesFollowTheSizesOfDatabases(t *testing.T) {
	r := newRig(t, core.Options{Databases: 2})
	r.define("a PREFIX a MAXMEMORY 1gb")
	for i := range 8000 {
		r.put(min(i%20, 1), fmt.Sprint("a", i), 1)
	}
	var drawn [2]int
	for range 2500 {
		for _, k := range r.List()[0].index.sample(make([]core.KeyHash, 0, samples)) {
			drawn[k.DB]++
		}
	}
	if drawn[0]+drawn[1] != 20_000 || drawn[0] < 800 || drawn[0] > 1200 {
		t.Errorf("drew %v, want about 1,000 and 19,000", drawn)
	}
}

func TestSpareCapacityIsChargedAndStaysWithinTheQuota(t *testing.T) {
	r := newRig(t, core.Options{})
	r.define("a PREFIX a MAXMEMORY 2mb POLICY reject")
	r.put(0, "a", 100_000)
	k, q, spare := r.store.Key([]byte("a")), r.List()[0], int64(0)
	for n := 100_000; n < 2_080_000; n += 4000 {
		r.tx.Lock1(k)
		_, err := r.tx.Resize(0, k, n, core.EncRaw)
		r.tx.Unlock()
		used := q.index.bytes.Load()
		if spare = max(spare, used-int64(n)); err != nil || used > q.MaxMemory {
			t.Fatalf("%d bytes use %d: %v", n, used, err)
		}
		r.compare("after growth")
	}
	if spare < 100_000 {
		t.Errorf("at most %d spare bytes were charged", spare)
	}
}

func TestReservationsExcludeEachOther(t *testing.T) {
	r := newRig(t, core.Options{})
	r.define("a PREFIX a: MAXMEMORY 1mb POLICY reject")
	write := r.Add(nil, 0, []byte("a:1"), 600_000, 0)
	var first, second Reservation
	if first.Hold(write) != nil || second.Hold(write) == nil {
		t.Error("want only the first write admitted")
	}
	if first.Release(); second.Hold(write) != nil {
		t.Error("the room was not released")
	}
}

// The observers learn of a change in any order.
func TestDerivedBytesMayPrecedeAndOutlastTheirKey(t *testing.T) {
	r := newRig(t, core.Options{})
	x := &index{store: r.store}
	for i, step := range []struct{ item, derived, keys, bytes int64 }{
		{unchanged, 80, 0, 80}, {16, unchanged, 1, 96}, {32, unchanged, 1, 112}, {unchanged, 0, 1, 32}, {unchanged, 160, 1, 192},
		{0, unchanged, 0, 0}, {unchanged, 80, 0, 80}, {unchanged, 0, 0, 0},
	} {
		if x.set(0, 1, step.item, step.derived); x.keys.Load() != step.keys || x.bytes.Load() != step.bytes {
			t.Errorf("step %d: %d keys, %d bytes", i, x.keys.Load(), x.bytes.Load())
		}
	}
	if n := r.store.Memory().Derived; n != 0 {
		t.Errorf("%d bytes of tables remain", n)
	}
}
