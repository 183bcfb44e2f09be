// Histories of clients through failovers in synchronous mode, which have to be those of one server that never fails.

package group

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
	"github.com/redis/go-redis/v9"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// op is what a client did to a key: it has written a value, or read one ("" for none).
type op struct {
	key, value string
	write      bool
}

// register is one key.
var register = porcupine.Model{
	Partition: func(history []porcupine.Operation) (parts [][]porcupine.Operation) {
		byKey := map[string][]porcupine.Operation{}
		for _, o := range history {
			key := o.Input.(op).key
			byKey[key] = append(byKey[key], o)
		}
		for _, part := range byKey {
			parts = append(parts, part)
		}
		return parts
	},
	Init: func() any { return "" },
	Step: func(state, input, output any) (bool, any) {
		in := input.(op)
		if in.write {
			return true, in.value
		}
		return output.(string) == state.(string), state
	},
	DescribeOperation: func(input, output any) string { return fmt.Sprintf("%+v: %v", input, output) },
}

// observer collects what clients see.
type observer struct {
	began time.Time
	keys  string // their prefix: a write without a reply may still arrive during the next history
	mu    sync.Mutex
	all   []porcupine.Operation
}

func (h *observer) note(client int, in op, out string, call, back time.Duration) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.all = append(h.all, porcupine.Operation{ClientId: client, Input: in, Call: int64(call), Output: out, Return: int64(back)})
}

// never is when a write returns of which nobody knows whether it has happened, or still will.
const never = time.Hour

// client reads and writes a few keys until the end.
func (h *observer) client(ctx context.Context, id int, c *redis.Client, r *rand.Rand) {
	for n := 0; ctx.Err() == nil; n++ {
		in := op{key: fmt.Sprint(h.keys, r.IntN(5)), write: r.IntN(2) == 0}
		call := time.Since(h.began)
		if in.write {
			in.value = fmt.Sprint(id, "/", n)
			err := c.Set(context.Background(), in.key, in.value, 0).Err()
			switch back := time.Since(h.began); {
			case err == nil:
				h.note(id, in, "", call, back)
			case !refused(err):
				h.note(id, in, "", call, never)
			}
		} else if got, err := c.Get(context.Background(), in.key).Result(); err == nil || errors.Is(err, redis.Nil) {
			h.note(id, in, got, call, time.Since(h.began))
		}
		time.Sleep(time.Duration(r.IntN(4)) * time.Millisecond)
	}
}

// leastOperations is how many acknowledged reads, and how many writes, a history has both before and after its fault.
const leastOperations = 100

// await waits for that many from now on.
func (h *observer) await(t *testing.T) {
	t.Helper()
	from := int64(time.Since(h.began))
	harness.Eventually(t, harness.Patience, "clients read and write", func() (bool, string) {
		h.mu.Lock()
		defer h.mu.Unlock()
		count := map[bool]int{}
		for _, o := range h.all {
			if o.Call >= from && o.Return != int64(never) {
				count[o.Input.(op).write]++
			}
		}
		return min(count[false], count[true]) >= leastOperations, fmt.Sprintf("%d reads, %d writes", count[false], count[true])
	})
}

// history returns the operations without the writes that had no reply and were never read. Those can always be ordered
// last, and each of them doubles the checker's search. The clients must have stopped.
func (h *observer) history() []porcupine.Operation {
	read := map[string]bool{}
	for _, o := range h.all {
		read[o.Output.(string)] = true
	}
	return slices.DeleteFunc(h.all, func(o porcupine.Operation) bool { return o.Return == int64(never) && !read[o.Input.(op).value] })
}

// refused tells that a command has certainly not run.
func refused(err error) bool {
	for _, word := range []string{"READONLY", "LOADING", "MASTERDOWN", "connection refused"} {
		if strings.Contains(err.Error(), word) {
			return true
		}
	}
	return false
}

func TestHistoriesAreThoseOfOneServer(t *testing.T) {
	dice := rand.New(rand.NewPCG(harness.Seed(t), 0))
	g := &trio{t: t, members: make([]*harness.Server, 3), hosts: harness.Hosts(t, 3), more: []string{"--replication-durability=sync"}}
	g.begin(g.smallDisk)
	whole := time.Duration(times("CACHESRV_HISTORY", 6)) * time.Second // a history, without what it takes until there is a new primary
	some := func(most time.Duration) time.Duration { return time.Duration(dice.Int64N(int64(most))) }
	var order []int
	for run := range times("CACHESRV_HISTORIES", 3) {
		if len(order) == 0 {
			order = dice.Perm(len(faults))
		}
		fault := faults[order[0]]
		order = order[1:]
		was := g.ready()
		h := &observer{began: time.Now(), keys: fmt.Sprint("run", run, ":")}
		ctx, stop := context.WithCancel(t.Context())
		var all sync.WaitGroup
		for id := range 6 {
			c := redis.NewFailoverClient(&redis.FailoverOptions{MasterName: "orders", SentinelAddrs: g.addresses(), MaxRetries: -1, ReadTimeout: 2 * time.Second})
			r := rand.New(rand.NewPCG(dice.Uint64(), 0))
			all.Add(1)
			harness.Go(func() { // ends with ctx
				defer all.Done()
				defer c.Close()
				h.client(ctx, id, c, r)
			})
		}
		h.await(t)
		time.Sleep(some(whole / 3))
		begin := time.Now()
		heal, replaced := fault.strike(g, was, dice)
		harness.Eventually(t, harness.Patience, fault.name+": there is a primary", func() (bool, string) {
			if !replaced {
				return g.primary() >= 0, "none"
			}
			err := g.alone(1 - was)
			return err == nil, fmt.Sprint(err)
		})
		took := time.Since(begin)
		time.Sleep(some(whole / 2))
		heal()
		time.Sleep(whole / 4)
		h.await(t)
		stop()
		all.Wait()
		history := h.history()
		result, info := porcupine.CheckOperationsVerbose(register, history, harness.Patience)
		t.Logf("run %d, %s, server %d was the primary: a new one after %v; %d operations, %s", run, fault.name, was, took.Round(time.Millisecond), len(history), result)
		if result != porcupine.Ok {
			path := fmt.Sprintf("%s/history-%d.html", t.ArtifactDir(), run)
			t.Errorf("run %d: the check for linearizability ends with %s; %s, %v", run, result, path, porcupine.VisualizePath(register, info, path))
		}
	}
}
