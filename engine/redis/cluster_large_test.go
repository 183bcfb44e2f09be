// Benchmarks of a thousand-node cluster: the sizes and times in docs/cluster.md.

package redis

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/cluster"
	"github.com/cachesrv/cachesrv/engine/group"
	"github.com/cachesrv/cachesrv/engine/group/member"
	"github.com/cachesrv/cachesrv/engine/redis/internal/clusternode"
)

// large builds, through log entries, a cluster of shards with two replicas each and one node of each shard per zone.
// Slots are in contiguous ranges, or scattered as after years of migrations.
func large(b *testing.B, shards int, scattered bool) member.Agreement {
	var a member.Agreement = clusternode.Agreement{State: &cluster.State{}}
	step := func(c *cluster.Change) {
		next, err := a.Change(entry(b, c))
		if err != nil {
			b.Fatal(c.Action, c.ID, err)
		}
		a = next
	}
	for i := range 3 * shards {
		m := group.Member{ID: fmt.Sprintf("%040x", i), Boot: fmt.Sprintf("%016x", i), Host: fmt.Sprintf("10.%d.%d.%d", i%3, i/3/250, i/3%250), Port: 6379}
		step(&cluster.Change{Change: group.Change{Action: group.Join, ID: m.ID, Member: m}})
		step(promotion(a, m.ID))
		if i%3 != 0 {
			step(&cluster.Change{Change: group.Change{Action: cluster.Replicate, ID: m.ID}, Peer: fmt.Sprintf("%040x", i/3*3)})
			step(inShard(a, group.Admit, m.ID))
			continue
		}
		slots := cluster.Ranges{{First: i / 3 * core.SlotCount / shards, Last: (i/3+1)*core.SlotCount/shards - 1}}
		if scattered {
			slots = nil
			for slot := i / 3; slot < core.SlotCount; slot += shards {
				slots = append(slots, cluster.Range{First: slot, Last: slot})
			}
		}
		step(&cluster.Change{Change: group.Change{Action: cluster.AddSlots, ID: m.ID}, Slots: slots})
	}
	return a
}

func entry(b *testing.B, c *cluster.Change) []byte {
	text, err := json.Marshal(c)
	if err != nil {
		b.Fatal(err)
	}
	return text
}

func inShard(a member.Agreement, action group.Action, id string) *cluster.Change {
	_, s := a.Group(id)
	return &cluster.Change{Change: group.Change{Action: action, ID: id, Term: s.Term, Revision: s.Find(id).Revision, Proven: true}}
}

func promotion(a member.Agreement, id string) *cluster.Change { return inShard(a, group.Promote, id) }

// BenchmarkThousandNodes: 333 shards over three zones.
func BenchmarkThousandNodes(b *testing.B) {
	for _, scattered := range []bool{false, true} {
		a := large(b, 333, scattered)
		name := map[bool]string{false: "ranges", true: "scattered"}[scattered]
		b.Run(name+"/state", func(b *testing.B) {
			size := 0
			for b.Loop() {
				text, err := json.Marshal(a)
				if size = len(text); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64(size), "bytes")
		})
		b.Run(name+"/cluster slots", func(b *testing.B) {
			r := newRig(b, core.Options{Slots: true, Shards: 128})
			r.e.cluster.Routes.Store(clusternode.NewRoutes(a.(clusternode.Agreement).State, "", true))
			r.e.cluster.Enable()
			c, size := r.client(), 0
			for b.Loop() {
				size = len(c.do("cluster", "slots"))
			}
			b.ReportMetric(float64(size), "bytes")
		})
		b.Run(name+"/one entry on every node", func(b *testing.B) {
			text := entry(b, &cluster.Change{Change: group.Change{Action: cluster.Down, ID: fmt.Sprintf("%040x", 1)}})
			for b.Loop() {
				next, err := a.Change(text)
				if err != nil {
					b.Fatal(err)
				}
				clusternode.NewRoutes(next.(clusternode.Agreement).State, "", true)
			}
		})
	}
	b.Run("a lost zone", func(b *testing.B) { // the zone held every primary: each shard fails over, and each lost node is recorded
		a := large(b, 333, false)
		for range b.N {
			now, entries := a, 0
			apply := func(c *cluster.Change) {
				next, err := now.Change(entry(b, c))
				if err != nil {
					b.Fatal(err)
				}
				clusternode.NewRoutes(next.(clusternode.Agreement).State, "", true)
				now, entries = next, entries+1
			}
			for i := range 333 {
				apply(promotion(now, fmt.Sprintf("%040x", 3*i+1)))
			}
			for i := range 333 {
				apply(&cluster.Change{Change: group.Change{Action: cluster.Down, ID: fmt.Sprintf("%040x", 3*i)}})
			}
			b.ReportMetric(float64(entries), "entries")
		}
	})
}
