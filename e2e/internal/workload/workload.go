// Package workload has clients that verify every acknowledged write, and tolerate no error.
package workload

import (
	"context"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

// Keys is a range of numbered keys whose values follow from their numbers.
type Keys struct{ Count, ValueSize int }

func (k Keys) value(i int) string {
	word := strconv.Itoa(i) + " "
	return strings.Repeat(word, k.ValueSize/len(word)+1)[:k.ValueSize]
}

// each sends a command for every key, in pipelines on four connections. Any error fails the test.
func (k Keys) each(t testing.TB, c redis.Cmdable, queue func(p redis.Pipeliner, key string, i int), check func(i int, reply redis.Cmder) bool) {
	t.Helper()
	const connections, batch = 4, 32
	var all sync.WaitGroup
	for n := range connections {
		all.Go(func() {
			for first := n * batch; first < k.Count && !t.Failed(); first += connections * batch {
				p := c.Pipeline()
				for i := first; i < min(first+batch, k.Count); i++ {
					queue(p, "key:"+strconv.Itoa(i), i)
				}
				replies, err := p.Exec(context.Background())
				for i, reply := range replies {
					if err != nil || check != nil && !check(first+i, reply) {
						t.Errorf("%s of key %d: a wrong reply, or %v", reply.Name(), first+i, err)
						return
					}
				}
			}
		})
	}
	if all.Wait(); t.Failed() {
		t.FailNow()
	}
}

// Write stores the keys with a TTL, so that they could be evicted.
func (k Keys) Write(t testing.TB, c redis.Cmdable) {
	t.Helper()
	k.each(t, c, func(p redis.Pipeliner, key string, i int) { p.Set(context.Background(), key, k.value(i), time.Hour) }, nil)
}

// Verify reads all keys.
func (k Keys) Verify(t testing.TB, c redis.Cmdable) {
	t.Helper()
	k.each(t, c, func(p redis.Pipeliner, key string, _ int) { p.Get(context.Background(), key) },
		func(i int, reply redis.Cmder) bool { return reply.(*redis.StringCmd).Val() == k.value(i) })
}

// Delete deletes the keys, which must all exist.
func (k Keys) Delete(t testing.TB, c redis.Cmdable) {
	t.Helper()
	k.each(t, c, func(p redis.Pipeliner, key string, _ int) { p.Del(context.Background(), key) },
		func(_ int, reply redis.Cmder) bool { return reply.(*redis.IntCmd).Val() == 1 })
}

// Count increments 100 counters in turn until stop is called or the test ends. An error, or a reply that shows a lost
// or repeated increment, fails the test. stop returns the number of requests and the longest latency.
func Count(t testing.TB, c redis.Cmdable, prefix string) (stop func() (int, time.Duration)) {
	ctx, cancel := context.WithCancel(context.Background())
	var (
		ended    sync.WaitGroup
		requests int
		longest  time.Duration
	)
	ended.Go(func() {
		for ; ctx.Err() == nil; requests++ {
			began := time.Now()
			n, err := c.Incr(context.Background(), prefix+strconv.Itoa(requests%100)).Result()
			if longest = max(longest, time.Since(began)); err != nil || n != int64(requests/100+1) {
				t.Errorf("increment %d of %s: %d, %v", requests, prefix, n, err)
				return
			}
			time.Sleep(5 * time.Millisecond)
		}
	})
	stop = func() (int, time.Duration) {
		cancel()
		ended.Wait()
		return requests, longest
	}
	t.Cleanup(func() { stop() })
	return stop
}
