// Durable key events across kills and failovers.

//go:build campaign

package group

import (
	"fmt"
	"strconv"
	"syscall"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

func TestEventsExactlyOnce(t *testing.T) {
	rounds := times("CACHESRV_FAILOVERS", 3)
	perRound := times("CACHESRV_EXPIRIES", 30_000) / rounds
	g := newTrio(t, "--replication-durability=sync", "--appendonly=yes")
	tell(t, g.members[g.ready()], "CACHESRV", "EVENTS", "SET", "log", "PREFIX", "k", "ON", "expired")
	connect := func(i int) *redis.Client {
		c := redis.NewClient(&redis.Options{Addr: g.members[i].Addr, MaxRetries: -1, ReadTimeout: harness.Patience})
		t.Cleanup(func() { _ = c.Close() })
		return c
	}
	// All keys of a round expire within three seconds from the first write's time.
	const fill = `for i = tonumber(ARGV[1]), tonumber(ARGV[2]) - 1 do redis.call('SET', 'k' .. i, 'x', 'PX', 1 + i % 3000) end return 1`
	for round := range rounds {
		was := g.ready()
		c, end := connect(was), (round+1)*perRound
		for from := round * perRound; from < end; from += 1000 {
			if err := c.Eval(t.Context(), fill, nil, from, min(from+1000, end)).Err(); err != nil {
				t.Fatal(err)
			}
		}
		delivered := c.XLen(t.Context(), "log").Val()
		g.members[was].Signal(t, syscall.SIGKILL)
		t.Logf("killed the primary with %d of %d events delivered", delivered, end)
		harness.Eventually(t, harness.Patience, "the replica takes over", func() (bool, string) {
			err := g.alone(1 - was)
			return err == nil, fmt.Sprint(err)
		})
		g.again(was)
	}
	total := rounds * perRound
	g.ready()
	for i := range 2 {
		c := connect(i)
		harness.Eventually(t, harness.Patience, "all events are delivered", func() (bool, string) {
			n, err := c.XLen(t.Context(), "log").Result()
			return n >= int64(total), fmt.Sprint(n, err)
		})
		seen := make([]int, total)
		for from := "-"; ; {
			entries, err := c.XRangeN(t.Context(), "log", from, "+", 10_000).Result()
			if err != nil {
				t.Fatal(err)
			}
			if len(entries) == 0 {
				break
			}
			for _, e := range entries {
				n, err := strconv.Atoi(fmt.Sprint(e.Values["key"])[1:])
				if err != nil {
					t.Fatal(err)
				}
				seen[n]++
			}
			from = "(" + entries[len(entries)-1].ID
		}
		for n, count := range seen {
			if count != 1 {
				t.Fatalf("member %d has %d events of k%d", i, count, n)
			}
		}
	}
}
