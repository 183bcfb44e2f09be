// A serverless cache with plain and cluster clients.

package service

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// tlsClient and tlsClusterClient never retry, so that every failed request is seen.
func (s *service) tlsClient(at endpoint) *redis.Client {
	c := redis.NewClient(&redis.Options{Addr: at.String(), TLSConfig: s.trust(), DialTimeout: harness.Patience, ReadTimeout: harness.Patience, MaxRetries: -1})
	s.Cleanup(func() { _ = c.Close() })
	return c
}

func (s *service) tlsClusterClient(at endpoint) *redis.ClusterClient {
	c := redis.NewClusterClient(&redis.ClusterOptions{Addrs: []string{at.String()}, TLSConfig: s.trust(), DialTimeout: harness.Patience, ReadTimeout: harness.Patience, MaxRedirects: -1})
	s.Cleanup(func() { _ = c.Close() })
	return c
}

// serverlessRecord has what the API does not show of a serverless cache.
type serverlessRecord struct {
	Status string
	Shards []struct {
		Limit int64
		Nodes []struct{ Address string }
	}
}

func (s *service) serverlessRecord(name string) (r serverlessRecord) {
	s.Helper()
	text, err := os.ReadFile(filepath.Join(s.dir, "serverless", name+".json"))
	if err == nil {
		err = json.Unmarshal(text, &r)
	}
	if err != nil {
		s.Fatal(err)
	}
	return r
}

func (s *service) succeeds(reply redis.Cmder) {
	s.Helper()
	if reply.Err() != nil {
		s.Fatalf("%s: %v", reply.Name(), reply.Err())
	}
}

func TestServerless(t *testing.T) {
	t.Parallel()
	s, ctx, began := newService(t), context.Background(), time.Now()
	s.cli("aws elasticache create-serverless-cache --serverless-cache-name shop --engine valkey")
	cache := s.Serverless("shop")
	plain, cluster, reader := s.tlsClient(cache.Endpoint), s.tlsClusterClient(cache.Endpoint), s.tlsClient(cache.ReaderEndpoint)
	s.succeeds(plain.Set(ctx, "greeting", "hello", time.Hour))
	t.Log("first write after", since(began))

	s.succeeds(cluster.SetRange(ctx, "large", 60<<20, "x")) // more than the cache starts with
	if r := s.serverlessRecord("shop"); r.Shards[0].Limit < 60<<20 {
		t.Errorf("the limit is %d", r.Shards[0].Limit)
	} else if err := s.client(endpoint{Address: r.Shards[0].Nodes[0].Address, Port: 6379}).Get(ctx, "greeting").Err(); err == nil {
		t.Error("a client can bypass the endpoint")
	}

	before := s.servers()
	s.kill()
	harness.Eventually(s, harness.Patience, "a read without the service", func() (bool, string) {
		got, err := reader.Get(ctx, "greeting").Result()
		return got == "hello", fmt.Sprint(got, err)
	})
	s.start()
	s.Must("ModifyServerlessCache", "ServerlessCacheName=shop", "CacheUsageLimits.ECPUPerSecond.Maximum=100000")
	s.Serverless("shop")
	s.succeeds(plain.Get(ctx, "greeting"))
	if after := s.servers(); len(after) != 3 || fmt.Sprint(after) != fmt.Sprint(before) {
		t.Errorf("the servers were %v, and are %v", before, after)
	}

	s.cli("aws elasticache delete-serverless-cache --serverless-cache-name shop")
	if left := s.servers(); len(left) > 0 {
		t.Errorf("%v are left", left)
	}
}
