// Serverless caches that grow and shrink under load.

//go:build campaign

package service

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/e2e/harness"
	"github.com/cachesrv/cachesrv/e2e/internal/workload"
)

// residentMegabytes returns the RSS of each server.
func (s *service) residentMegabytes() map[string]int {
	all := map[string]int{}
	for name, pid := range s.servers() {
		text, err := os.ReadFile(fmt.Sprintf("/proc/%d/statm", pid))
		var size, pages int
		if err == nil {
			_, err = fmt.Sscan(string(text), &size, &pages)
		}
		if err != nil {
			s.Fatal(err)
		}
		all[name] = pages * os.Getpagesize() >> 20
	}
	return all
}

func (s *service) awaitSize(what string, holds func(r serverlessRecord) bool) {
	s.Helper()
	began := time.Now()
	harness.Eventually(s, 5*time.Minute, what, func() (bool, string) {
		time.Sleep(200 * time.Millisecond)
		r := s.serverlessRecord("shop")
		return r.Status == "available" && holds(r), fmt.Sprint(r, s.residentMegabytes())
	})
	s.Log(what, "after", since(began))
}

func TestServerlessFillAndEmpty(t *testing.T) {
	s := newService(t)
	s.Must("CreateServerlessCache", "ServerlessCacheName=shop", "Engine=valkey")
	c := s.tlsClient(s.Serverless("shop").Endpoint)
	stop, keys, began := workload.Count(t, c, "count:"), workload.Keys{Count: 1 << 18, ValueSize: 8 << 10}, time.Now()
	keys.Write(t, c)
	t.Log("filled in", since(began), "RSS in MB:", s.residentMegabytes(), "limit in MB:", s.serverlessRecord("shop").Shards[0].Limit>>20)
	keys.Verify(t, c)
	keys.Delete(t, c)
	s.awaitSize("the memory is given back", func(r serverlessRecord) bool {
		for _, megabytes := range s.residentMegabytes() {
			if megabytes > 100 {
				return false
			}
		}
		return r.Shards[0].Limit <= 64<<20
	})
	requests, longest := stop()
	t.Log("RSS in MB:", s.residentMegabytes(), "limit in MB:", s.serverlessRecord("shop").Shards[0].Limit>>20, "increments:", requests, "longest:", longest)
}

func TestServerlessSharding(t *testing.T) {
	s := newService(t)
	s.kill()
	s.args = []string{"--serverless-shard-size=100mb"}
	s.start()
	s.Must("CreateServerlessCache", "ServerlessCacheName=shop", "Engine=valkey")
	at := s.Serverless("shop").Endpoint
	plain, cluster := s.tlsClient(at), s.tlsClusterClient(at)
	stopPlain, stopCluster := workload.Count(t, plain, "plain:"), workload.Count(t, cluster, "cluster:")
	keys := workload.Keys{Count: 60_000, ValueSize: 4 << 10}
	keys.Write(t, plain)
	for s.serverlessRecord("shop").Status != "available" || len(s.serverlessRecord("shop").Shards) < 3 {
		workload.Keys{Count: 2000, ValueSize: keys.ValueSize}.Write(t, cluster)
		time.Sleep(200 * time.Millisecond)
	}
	t.Log("shards:", len(s.serverlessRecord("shop").Shards))
	keys.Verify(t, cluster)
	keys.Delete(t, plain)
	s.awaitSize("one shard is left", func(r serverlessRecord) bool { return len(r.Shards) == 1 })
	t.Log(stopPlain())
	t.Log(stopCluster())
	if n, err := plain.DBSize(context.Background()).Result(); n != 200 || strings.Contains(s.log.String(), "operation failed") {
		t.Errorf("%d keys, %v, or a step has failed", n, err)
	}
}

// TestServerlessMaximum: keys with a TTL are evicted, and then writes are rejected.
func TestServerlessMaximum(t *testing.T) {
	s, ctx := newService(t), context.Background()
	s.Must("CreateServerlessCache", "ServerlessCacheName=shop", "Engine=redis", "CacheUsageLimits.DataStorage.Maximum=1", "CacheUsageLimits.DataStorage.Unit=GB")
	c := s.tlsClient(s.Serverless("shop").Endpoint)
	keys := workload.Keys{Count: 1000, ValueSize: 100 << 10}
	keys.Write(t, c)
	stored := 0
	for ; stored < 200; stored++ {
		if err := c.SetRange(ctx, fmt.Sprint("large:", stored), 10<<20-100, "x").Err(); err != nil {
			if !strings.HasPrefix(err.Error(), "OOM") {
				t.Fatal(err)
			}
			break
		}
	}
	if left, err := c.DBSize(ctx).Result(); stored < 90 || stored > 102 || int(left)-stored > keys.Count/2 {
		t.Errorf("%d values of 10 MB were stored, and %d keys are left: %v", stored, left, err)
	}
}
