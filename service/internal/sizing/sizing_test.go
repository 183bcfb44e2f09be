//go:build linux

// Plans for given situations, and the invariants of plans while data grows and shrinks at random.

package sizing

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/service/internal/records"
)

const mb = 1 << 20

// shard returns a shard with a node on each host of a text such as "ab". Sizes are in megabytes.
func shard(hosts string, used, limit int64) Shard {
	return Shard{Capacity: records.Capacity{Limit: limit * mb}, Hosts: strings.Split(hosts, ""), Used: used * mb, Peak: used * mb}
}

func (sh Shard) with(f func(sh *Shard)) Shard {
	f(&sh)
	return sh
}

// cache returns a cache with a shard size of 8,000 MB, on hosts a, b and so on that have some megabytes free.
func cache(free []int64, shards ...Shard) Cache {
	c := Cache{Shards: shards, ShardSize: 8000 * mb, MinShards: 1, Free: map[string]int64{}}
	for i, n := range free {
		c.Free[string(rune('a'+i))] = n * mb
		c.FreeTotal += n * mb
	}
	return c
}

func (c Cache) with(f func(c *Cache)) Cache {
	f(&c)
	return c
}

func describe(p Plan) string {
	var words []string
	for _, sh := range p.Shards {
		words = append(words, fmt.Sprint(sh.Limit/mb, map[bool]string{true: "e"}[sh.Evicting], map[bool]string{true: "s"}[sh.Starved]))
	}
	if p.Move != nil {
		words = append(words, fmt.Sprintf("move %d.%d to %s", p.Move.Shard, p.Move.Node, p.Move.To))
	}
	for _, sh := range p.Add {
		words = append(words, fmt.Sprintf("add %d on %s", sh.Limit/mb, strings.Join(sh.Hosts, "")))
	}
	if p.Remove != nil {
		words = append(words, fmt.Sprint("remove ", p.Remove))
	}
	return strings.Join(words, " ")
}

// TestDecide: e marks a shard that evicts, and s one that does so for lack of room.
func TestDecide(t *testing.T) {
	ample := []int64{100_000, 100_000, 100_000}
	in := func(p Phase) func(c *Cache) { return func(c *Cache) { c.Phase = p } }
	maximum := func(c *Cache) { c.Max, c.MinShards = 1000*mb, 2 }
	for _, test := range []struct {
		name  string
		cache Cache
		want  string
	}{
		{"empty", cache(ample, shard("ab", 2, 48)), "48"},
		{"half of the headroom is left", cache(ample, shard("ab", 100, 150)), "150"},
		{"less is left", cache(ample, shard("ab", 101, 150)), "202"},
		{"a large cache grows by a quarter", cache(ample, shard("ab", 6000, 6100)), "7500"},
		{"a large write waits", cache(ample, shard("ab", 2, 48).with(func(sh *Shard) { sh.Wanted = 500 * mb })), "1008"},
		{"minimum", cache(ample, shard("ab", 2, 48)).with(func(c *Cache) { c.Min = 1000 * mb }), "1000"},
		{"emptied just now", cache(ample, shard("ab", 2, 2000).with(func(sh *Shard) { sh.Peak = 1500 * mb })), "2000"},
		{"emptied", cache(ample, shard("ab", 2, 2000)), "48"},
		{"a little smaller", cache(ample, shard("ab", 90, 200)), "200"},
		{"no shrinking during a step", cache(ample, shard("ab", 2, 2000)).with(in(Moving)), "2000"},
		{"maximum", cache(ample, shard("ab", 600, 800)).with(maximum), "1000e"},
		{"maximum raised", cache(ample, shard("ab", 999, 1000).with(func(sh *Shard) { sh.Evicting = true })), "1998"},
		{"a skewed cache can use its maximum", cache(ample, shard("ab", 800, 800), shard("bc", 2, 200)).with(maximum), "990 9"},
		{"a write waits in the small shard", cache(ample, shard("ab", 960, 997), shard("bc", 2, 3).with(func(sh *Shard) { sh.Wanted = 100 })).with(maximum), "994 5"},
		{"shards at the maximum", cache(ample, shard("ab", 985, 990), shard("bc", 5, 10)).with(maximum), "990e 10e"},
		{"the host has some room", cache([]int64{100, 5000}, shard("ab", 200, 290)), "364"},
		{"move", cache([]int64{5000, 0, 1000, 2000}, shard("ab", 200, 290)), "290 move 0.1 to d"},
		{"a move waits for a snapshot", cache([]int64{5000, 0, 1000}, shard("ab", 200, 290)).with(in(Unsettled)), "290"},
		{"a move in progress", cache([]int64{5000, 0, 1000}, shard("abc", 290, 290)).with(in(Moving)), "290"},
		{"a move has failed", cache([]int64{5000, 0, 1000}, shard("ab", 200, 290)).with(in(Paused)), "290es"},
		{"the host with room is lost", cache([]int64{5000, 0, 1000}, shard("ab", 200, 290)).with(func(c *Cache) { c.Lost = map[string]bool{"c": true} }), "290es"},
		{"no host has room for all of it", cache([]int64{0, 0, 300, 300}, shard("ab", 200, 290)), "290 add 150 on cd"},
		{"no resharding while a host is lost", cache([]int64{0, 0, 300, 300}, shard("ab", 200, 290)).with(in(Degraded)), "290es"},
		{"one hash tag", cache([]int64{0, 0, 300, 300}, shard("ab", 200, 290), shard("cd", 2, 48)), "290es 48"},
		{"no room", cache([]int64{0}, shard("aa", 200, 290)), "290es"},
		{"reserved nodes hold the room", cache(ample, shard("ab", 200, 290)).with(func(c *Cache) { c.FreeTotal = 0 }), "290es"},
		{"room again", cache(ample, shard("ab", 190, 290).with(func(sh *Shard) { sh.Evicting, sh.Starved = true, true })), "380"},
		{"above the shard size", cache(ample, shard("ab", 8100, 10_000)), "10000 add 4562 on ab"},
		{"above it on one host", cache(ample[:1], shard("aa", 8100, 10_000)), "10000 add 4562 on aa"},
		{"above it with one hash tag", cache(ample, shard("ab", 20_000, 25_000), shard("bc", 2, 48)), "25000 48"},
		{"just after a split", cache(ample, shard("ab", 4050, 5074), shard("bc", 4050, 5074)), "5074 5074"},
		{"fewer shards", cache(ample, shard("ab", 100, 200), shard("bc", 300, 600), shard("ac", 100, 200)), "200 1000 200 remove [0 2]"},
		{"but not too few", cache(ample, shard("ab", 2, 48), shard("bc", 2, 48)).with(func(c *Cache) { c.MinShards = 2 }), "48 48"},
		{"one shard in cluster mode", cache(ample, shard("ab", 2, 48)).with(func(c *Cache) { c.MinShards, c.Cluster = 2, true }), "48 add 48 on ab"},
		{"one shard without it", cache(ample, shard("ab", 2, 48)).with(func(c *Cache) { c.MinShards = 2 }), "48"},
		{"no room for fewer shards", cache([]int64{0, 0, 0}, shard("ab", 100, 200), shard("bc", 100, 200)), "200 200"},
	} {
		if got := describe(Decide(test.cache)); got != test.want {
			t.Errorf("%s: %s, want %s", test.name, got, test.want)
		}
	}
}

// TestLimitsAreSoundAndStable: limits stay within the maximum and the hosts, a shard that does not evict has room or a
// step that makes some, and the same data soon leads to the same plan.
func TestLimitsAreSoundAndStable(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 100 {
		c := cache([]int64{r.Int64N(8000), r.Int64N(8000), r.Int64N(8000)}, shard("ab", 2, 48), shard("bc", 2, 48), shard("ac", 2, 48))
		c.Shards, c.Max, c.MinShards = c.Shards[:1+r.IntN(3)], r.Int64N(4)<<30, 3
		apply := func() Plan {
			p := Decide(c)
			for i := range c.Shards {
				free := room{hosts: c.Free, total: c.FreeTotal}
				free.take(c.Shards[i].Hosts, records.NodeMemory(p.Shards[i].Limit)-records.NodeMemory(c.Shards[i].Limit))
				c.Shards[i].Capacity, c.FreeTotal = p.Shards[i], free.total
			}
			return p
		}
		for range 30 {
			sh := &c.Shards[r.IntN(len(c.Shards))]
			sh.Used = []int64{sh.Limit, r.Int64N(sh.Limit), (sh.Used + sh.Limit) / 2}[r.IntN(3)]
			sh.Peak = sh.Used
			apply()
			apply()
			p, total := apply(), int64(0)
			if again := apply(); describe(again) != describe(p) {
				t.Fatalf("%+v: %s, then %s", c, describe(p), describe(again))
			}
			for _, sh := range c.Shards {
				if total += sh.Limit; sh.Limit < sh.Used || sh.Limit == sh.Used && !sh.Evicting && !p.HasStep() {
					t.Fatalf("a shard has no room: %+v", c)
				}
			}
			if c.Max > 0 && total > c.Max || min(c.Free["a"], c.Free["b"], c.Free["c"]) < 0 {
				t.Fatalf("overcommitted: %+v", c)
			}
		}
	}
}
