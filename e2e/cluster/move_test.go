// Slots that move while clients write to them, and while nodes are killed.

package cluster

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// trio is three primaries without replicas, which keep their data in append-only files.
type trio struct {
	t     *testing.T
	nodes [3]*harness.Server
	dirs  [3]string
	ids   [3]string
	c     *redis.ClusterClient
	more  []string // arguments
}

func newTrio(t *testing.T, more ...string) *trio {
	s := &trio{t: t, more: more}
	var addresses []string
	for i := range s.nodes {
		s.dirs[i] = t.TempDir()
		s.start(i, harness.FreeNodePort(t))
		addresses = append(addresses, s.nodes[i].Addr)
		harness.Eventually(t, harness.Patience, "the node has an id", func() (bool, string) {
			id, err := ask(s.nodes[i], "CLUSTER", "MYID")
			s.ids[i] = fmt.Sprint(id)
			return err == nil && len(s.ids[i]) == 40, fmt.Sprint(id, err)
		})
	}
	out := (&six{t: t}).cli(append(append([]string{"--cluster", "create"}, addresses...), "--cluster-yes")...)
	if !strings.Contains(out, "[OK] All 16384 slots covered.") {
		t.Fatalf("redis-cli --cluster create:\n%s", out)
	}
	s.well()
	s.c = redis.NewClusterClient(&redis.ClusterOptions{Addrs: addresses, MaxRedirects: 30, MaxRetryBackoff: 100 * time.Millisecond, DialTimeout: harness.Patience, ReadTimeout: harness.Patience})
	t.Cleanup(func() { _ = s.c.Close() })
	return s
}

func (s *trio) start(i, port int) {
	s.nodes[i] = start(s.t, port, append([]string{"--dir=" + s.dirs[i], "--appendonly=yes", "--enable-debug-command=yes"}, s.more...)...)
	s.nodes[i].AwaitReady(s.t)
}

// well waits until all nodes serve, and no move is under way.
func (s *trio) well() {
	s.t.Helper()
	harness.Eventually(s.t, harness.Patience, "the cluster is well", func() (bool, string) {
		for _, n := range s.nodes {
			info, err := ask(n, "CLUSTER", "INFO")
			if err != nil || !strings.Contains(fmt.Sprint(info), "cluster_state:ok") {
				return false, fmt.Sprint(n.Addr, info, err)
			}
			if status := n.Info("group_status"); status != "ok" {
				return false, n.Addr + " " + status
			}
			for _, m := range moves(n) {
				if !over(m) {
					return false, fmt.Sprint(n.Addr, m)
				}
			}
		}
		return true, ""
	})
}

// moves are what a node says of them, the newest first.
func moves(n *harness.Server) (list []map[string]string) {
	reply, _ := ask(n, "CLUSTER", "GETSLOTMIGRATIONS")
	all, _ := reply.([]any)
	for _, one := range all {
		words, m := one.([]any), map[string]string{}
		for i := 0; i+1 < len(words); i += 2 {
			m[fmt.Sprint(words[i])] = fmt.Sprint(words[i+1])
		}
		list = append(list, m)
	}
	return list
}

func over(move map[string]string) bool {
	state := move["state"]
	return state == "success" || state == "failed" || state == "cancelled"
}

// owner is which node serves slot 0, once all nodes say the same.
func (s *trio) owner() (at int) {
	s.t.Helper()
	harness.Eventually(s.t, harness.Patience, "all know who serves slot 0", func() (bool, string) {
		var said []string
		for _, n := range s.nodes {
			said = append(said, served(s.t, n, 0))
		}
		at = slices.IndexFunc(s.nodes[:], func(n *harness.Server) bool { return n.Addr == said[0] })
		return at >= 0 && said[0] == said[1] && said[0] == said[2], fmt.Sprint(said)
	})
	return at
}

// movingTags lie in slots 0 to 999 of a new cluster's first node.
func movingTags() (tags []string) {
	for i := 0; len(tags) < 20; i++ {
		if tag := fmt.Sprint("t", i); slot(tag) < 1000 {
			tags = append(tags, tag)
		}
	}
	return tags
}

// slot is CRC-16/XMODEM as its definition has it.
func slot(tag string) int {
	crc := uint16(0)
	for _, b := range []byte(tag) {
		crc ^= uint16(b) << 8
		for range 8 {
			if carry := crc >> 15; carry != 0 {
				crc = crc<<1 ^ 0x1021
			} else {
				crc <<= 1
			}
		}
	}
	return int(crc) % 16384
}

// writer sets one key after the other, and remembers which of them were acknowledged.
type writer struct {
	name  string
	acked map[string]bool // false: nobody knows
	slow  time.Duration   // the longest that one took
	wrong error           // the first
	count atomic.Int64    // of acknowledged writes; the only field that may be read while it runs
}

func (w *writer) run(c *redis.ClusterClient, tags []string, stop *atomic.Bool) {
	w.acked = map[string]bool{}
	for i := 0; !stop.Load(); i++ {
		key := fmt.Sprintf("{%s}%s:%d", tags[i%len(tags)], w.name, i)
		began := time.Now()
		err := c.Set(context.Background(), key, i, 0).Err()
		w.slow = max(w.slow, time.Since(began))
		if w.acked[key] = err == nil; err == nil {
			w.count.Add(1)
		} else if w.wrong == nil {
			w.wrong = fmt.Errorf("%s: %w", key, err)
		}
	}
}

// progress waits until each writer has had 50 more writes acknowledged.
func progress(t *testing.T, writers []*writer) {
	t.Helper()
	for _, w := range writers {
		want := w.count.Load() + 50
		harness.Eventually(t, harness.Patience, "writes are acknowledged", func() (bool, string) {
			return w.count.Load() >= want, fmt.Sprint(w.count.Load(), " of ", want)
		})
	}
}

// count compares what is there with what was written: nothing lost, and every key on one node.
func (s *trio) count(writers []*writer, more int) {
	s.t.Helper()
	there := more
	for _, w := range writers {
		if w.count.Load() == 0 {
			s.t.Errorf("no write of %s was acknowledged: %v", w.name, w.wrong)
		}
		keys := make([]string, 0, len(w.acked))
		for key := range w.acked {
			keys = append(keys, key)
		}
		for len(keys) > 0 {
			some := keys[:min(len(keys), 500)]
			keys = keys[len(some):]
			replies, err := s.c.Pipelined(s.t.Context(), func(p redis.Pipeliner) error {
				for _, key := range some {
					p.Exists(s.t.Context(), key)
				}
				return nil
			})
			if err != nil {
				s.t.Fatal(err)
			}
			for i, r := range replies {
				n := int(r.(*redis.IntCmd).Val())
				if there += n; n == 0 && w.acked[some[i]] {
					s.t.Errorf("%s was acknowledged, and is lost", some[i])
				}
			}
		}
	}
	harness.Eventually(s.t, harness.Patience, "every key is on one node", func() (bool, string) {
		sum := 0
		for _, n := range s.nodes {
			size, err := ask(n, "DBSIZE")
			if err != nil {
				return false, err.Error()
			}
			sum += int(size.(int64))
		}
		return sum == there, fmt.Sprintf("the nodes have %d keys together, and clients find %d", sum, there)
	})
}

// fill sets keys in the slots that move, so that it takes a while.
func (s *trio) fill(tags []string, n int) {
	value := strings.Repeat("v", 300)
	for i := 0; i < n; i += 1000 {
		if _, err := s.c.Pipelined(s.t.Context(), func(p redis.Pipeliner) error {
			for j := i; j < i+1000; j++ {
				p.Set(s.t.Context(), fmt.Sprintf("{%s}old:%d", tags[j%len(tags)], j), value, 0)
			}
			return nil
		}); err != nil {
			s.t.Fatal(err)
		}
	}
}

// refused asks for moves that cannot be. The errors are those of valkey 9.1.
func (s *trio) refused() {
	s.t.Helper()
	for words, want := range map[string]string{
		"CANCELSLOTMIGRATIONS":                                             "No migrations ongoing",
		"MIGRATESLOTS SLOTSRANGE 0":                                        "No end slot for final slot range",
		"MIGRATESLOTS SLOTSRANGE 0 1 NODE":                                 "syntax error",
		"MIGRATESLOTS SLOTSRANGE 0 1 NODE abc":                             "Invalid node name: abc",
		"MIGRATESLOTS SLOTSRANGE 0 1 NODE SELF":                            "Target node can not be this node.",
		"MIGRATESLOTS SLOTSRANGE 5 1 NODE OTHER":                           "Start slot number 5 is greater than end slot number 1.",
		"MIGRATESLOTS SLOTSRANGE 0 99999 NODE OTHER":                       "Invalid or out of range slot",
		"MIGRATESLOTS SLOTSRANGE 0 9000 NODE OTHER":                        "Requested slots span multiple shards",
		"MIGRATESLOTS SLOTSRANGE 9000 9001 NODE OTHER":                     "Slots are not served by this node.",
		"MIGRATESLOTS SLOTSRANGE 0 5 3 7 NODE OTHER":                       "Slot range 3-7 overlaps with previous range 0-5.",
		"MIGRATESLOTS SLOTSRANGE x 5 NODE OTHER":                           "No slot ranges specified",
		"MIGRATESLOTS SLOTSRANGE 0 5 NODE OTHER SLOTSRANGE 3 6 NODE OTHER": "Slot ranges in migrations overlap",
		"MIGRATESLOTS SLOTSRANGE 0 5 NODE OTHER junk":                      "syntax error",
	} {
		args := []any{"CLUSTER"}
		for _, w := range strings.Fields(strings.NewReplacer("SELF", s.ids[0], "OTHER", s.ids[1]).Replace(words)) {
			args = append(args, w)
		}
		if _, err := ask(s.nodes[0], args...); err == nil || err.Error() != "ERR "+want {
			s.t.Errorf("%s: %v, want %s", words, err, want)
		}
	}
}

// step is where a move stops, and who is killed there.
type step struct {
	at     int // 0: the source stops, 1: the target
	state  string
	victim string
}

// steps are all of them, in any order.
func steps(r *rand.Rand) (list []step) {
	for at, states := range [][]string{
		{"connecting", "waiting-to-snapshot", "snapshotting", "replicating", "failover-paused", "failover-granted"},
		{"connecting", "receiving-snapshot", "waiting-for-paused", "failover-requested"},
	} {
		for _, state := range states {
			for _, victim := range []string{"source", "target", "decider"} {
				list = append(list, step{at, state, victim})
			}
		}
	}
	r.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
	return list
}

// decider is the node that leads the others' decisions.
func (s *trio) decider() (at int) {
	s.t.Helper()
	harness.Eventually(s.t, harness.Patience, "somebody leads", func() (bool, string) {
		info, err := ask(s.nodes[0], "CLUSTER", "INFO")
		for i, id := range s.ids {
			if at = i; strings.Contains(fmt.Sprint(info), "cluster_raft_leader:"+id) {
				return true, ""
			}
		}
		return false, fmt.Sprint(info, err)
	})
	return at
}

// TestF5MoveThroughKills: slots go to and fro, and every time a node is killed at another step: the source, the target, or who leads the decisions. No acknowledged key is lost, and none is on two nodes.
// CACHESRV_KILLS says how often.
func TestF5MoveThroughKills(t *testing.T) {
	rounds := 4
	if n, err := strconv.Atoi(os.Getenv("CACHESRV_KILLS")); err == nil {
		rounds = n
	}
	s, tags := newTrio(t), movingTags()
	all := steps(rand.New(rand.NewPCG(harness.Seed(t), 5)))
	s.refused()
	const old = 20_000
	s.fill(tags, old)
	var stop atomic.Bool
	var writing sync.WaitGroup
	writers := []*writer{{name: "a"}, {name: "b"}}
	for _, w := range writers {
		writing.Go(func() { w.run(s.c, tags, &stop) })
	}
	owner := 0
	for round := range rounds {
		target, k := 1-owner, all[round%len(all)]
		stops := [...]int{owner, target}[k.at]
		if _, err := ask(s.nodes[stops], "DEBUG", "SLOTMOVE-STOP", k.state); err != nil {
			t.Fatal(err)
		}
		progress(t, writers)
		tell(t, s.nodes[owner], "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", 0, 999, "NODE", s.ids[target])
		harness.Eventually(t, harness.Patience, "the move is at "+k.state, func() (bool, string) {
			list := moves(s.nodes[stops])
			return len(list) > 0 && list[0]["state"] == k.state, fmt.Sprint(list, moves(s.nodes[owner]))
		})
		victim := map[string]int{"source": owner, "target": target}[k.victim]
		if k.victim == "decider" {
			victim = s.decider()
		}
		n := s.nodes[victim]
		n.Signal(t, syscall.SIGKILL)
		n.Wait(t, harness.Patience)
		if victim != stops {
			if _, err := ask(s.nodes[stops], "DEBUG", "SLOTMOVE-STOP", "no more"); err != nil {
				t.Fatal(err)
			}
		}
		s.start(victim, n.Port)
		s.well()
		now := s.owner()
		t.Logf("round %d: from %d to %d, at %s killed the %s, %d: they are at %d", round, owner, target, k.state, k.victim, victim, now)
		owner = now
	}
	moveSlots(t, s.nodes[owner], s.nodes[1-owner], 0, 999)
	s.well()
	progress(t, writers)
	stop.Store(true)
	writing.Wait()
	s.count(writers, old)
	for _, w := range writers {
		t.Logf("%d keys of %s; the slowest took %v; first error: %v", len(w.acked), w.name, w.slow, w.wrong)
	}
}
