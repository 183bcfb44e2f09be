package insight

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/stat"
)

// rig is a store with an Insight that works only when the test says so.
type rig struct {
	t            *testing.T
	store        *core.Store
	tx           *core.Tx
	in           *Insight
	hits, misses int64
	now          atomic.Int64
}

func newRig(t *testing.T, o core.Options) *rig {
	r := &rig{t: t}
	r.now.Store(1_700_000_000_000)
	o.Now, o.NoActiveSweep, o.Shards = r.now.Load, true, 16
	s, err := core.Open(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	r.store, r.tx = s, s.NewTx()
	r.in = New(s, func() (int64, int64) { return r.hits, r.misses })
	r.tx.Enter()
	t.Cleanup(r.tx.Leave)
	return r
}

func (r *rig) put(db int, name string, size int) {
	k := r.store.Key([]byte(name))
	if err := r.tx.MakeRoom(size + 64); err != nil {
		r.t.Fatal(err)
	}
	r.tx.Lock1(k)
	defer r.tx.Unlock()
	r.tx.Used(db, k, true)
	if err := r.tx.Put(db, k, core.Value{Bytes: make([]byte, size)}); err != nil {
		r.t.Fatal(err)
	}
}

func (r *rig) get(db int, name string) bool {
	k := r.store.Key([]byte(name))
	r.tx.Lock1(k)
	defer r.tx.Unlock()
	r.tx.Used(db, k, false)
	it := r.tx.Read(db, k)
	r.tx.Looked(k, it)
	if it.Ok() {
		r.hits++
	} else {
		r.misses++
	}
	return it.Ok()
}

var names = Names{Databases: true, Type: func(core.Type) string { return "string" }}

// top is a section as text, without its first line.
func (r *rig) top(s Section) string {
	var b strings.Builder
	for _, l := range r.in.Top(r.tx, []Section{s}, 3, names)[1:] {
		b.WriteString(l.Figures + l.Name + "\n")
	}
	return b.String()
}

func TestTop(t *testing.T) {
	r := newRig(t, core.Options{})
	if got := r.top(Prefixes) + r.top(BigKeys) + r.top(HotKeys) + r.top(Types); got != "" {
		t.Errorf("of an empty store: %s", got)
	}
	for i := range 100 {
		r.put(0, fmt.Sprintf("user:%d:name", i), 20)
		r.put(3, fmt.Sprintf("session:%d", i), 1000)
	}
	r.put(0, "huge key=", 100_000)
	for range 50 {
		r.get(3, "session:7")
	}
	for _, test := range []struct {
		section Section
		want    []string
	}{
		{Prefixes, []string{"keys=100 ", "error=0.0% db=3 prefix=session:*\n", "keys=1 share=4", "db=0 prefix=*\n", "keys=100 ", "db=0 prefix=user:*:name\n"}},
		{BigKeys, []string{"type=string db=0 key=huge key=\n", "db=3 key=session:"}},
		{HotKeys, []string{" error=0.0% db=3 key=session:7\n"}},
		{Types, []string{"keys=201 share=100.0% error=0.0% type=string\n"}},
	} {
		got := r.top(test.section)
		at := 0
		for _, part := range test.want {
			next := strings.Index(got[at:], part)
			if next < 0 {
				t.Errorf("%s:\n%sno %q where it should be", Sections[test.section], got, part)
				break
			}
			at += next
		}
	}
	r.tx.Lock1(r.store.Key([]byte("huge key=")))
	r.tx.Delete(0, r.store.Key([]byte("huge key=")))
	r.tx.Unlock()
	if got := r.top(BigKeys); strings.Contains(got, "huge") {
		t.Errorf("a small store is looked at anew each time: %s", got)
	}
}

// TestPartOfAWalk: what was seen of a large store stands for all of it.
func TestPartOfAWalk(t *testing.T) {
	r := newRig(t, core.Options{})
	const n = 60_000
	for i := range n {
		r.put(0, fmt.Sprintf("%s:%d", []string{"a", "b", "b"}[i%3], i), 50)
	}
	lines := r.in.Top(r.tx, []Section{Prefixes}, 10, names)
	var seen, of int64
	if _, err := fmt.Sscanf(lines[0].Figures, "estimated from %d of %d keys", &seen, &of); err != nil || seen < atOnce || seen > 2*atOnce || of != n {
		t.Errorf("%q: %v", lines[0].Figures, err)
	}
	groups := r.in.now.groups()
	if len(groups) != 2 || groups[0].Pattern != "b:*" || math.Abs(float64(groups[0].Keys)/(n*2/3)-1) > 0.05 {
		t.Errorf("%+v", groups)
	}
	if off := r.in.now.inexact(groups[0].tally); off <= 0 || off > 0.05 {
		t.Errorf("the error is said to be %v", off)
	}
	tx := r.store.NewTx()
	for now := time.Now(); r.in.last == nil; now = now.Add(pause) {
		r.in.work(tx, now)
	}
	if r.in.last.seen != n || r.in.last.share() != 1 {
		t.Errorf("a whole walk has seen %d", r.in.last.seen)
	}
}

func TestHottestAmongMany(t *testing.T) {
	r := newRig(t, core.Options{})
	random := rand.New(rand.NewPCG(2, 2))
	for range 12 {
		for range 20_000 {
			name := fmt.Sprintf("k:%d", random.IntN(50_000))
			if random.IntN(10) == 0 {
				name = "hot"
			}
			r.get(0, name)
		}
		r.in.collect(r.in.collected.Add(time.Second))
	}
	k := r.in.hot.hottest(1)[0]
	shown := r.in.hot.shown(k)
	if k.Name != "hot" || math.Abs(shown.share-0.1) > 0.03 || math.Abs(k.reads/shown.seconds/2000-1) > 0.3 || shown.off <= 0 {
		t.Errorf("%s: share %v, %v a second, error %v", k.Name, shown.share, k.reads/shown.seconds, shown.off)
	}
	if len(r.in.hot.keys) > 2*keptHot+tapsOfASecond {
		t.Errorf("%d keys are kept", len(r.in.hot.keys))
	}
}

const tapsOfASecond = 2048

func TestSamples(t *testing.T) {
	r := newRig(t, core.Options{})
	for i := range 100 {
		r.put(0, fmt.Sprintf("group%d:%d\n\xff", i%10, i), 10)
	}
	var got strings.Builder
	r.in.Samples(r.tx, 3, names, func(s stat.Sample) { fmt.Fprintln(&got, s.Name, s.Labels, s.Value) })
	if text := got.String(); strings.Count(text, "prefix_keys") != 4 || !strings.Contains(text, "prefix_keys [{prefix other} {db all}] 70\n") || !strings.Contains(text, "type_keys [{type string}] 100\n") {
		t.Error(text)
	}
}
