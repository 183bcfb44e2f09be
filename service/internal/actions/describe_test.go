//go:build linux

package actions

import (
	"fmt"
	"io"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
)

// BenchmarkDescribe500Groups describes 500 groups with three nodes each.
func BenchmarkDescribe500Groups(b *testing.B) {
	var caches []*records.Cache
	for i := range 500 {
		id := fmt.Sprintf("shop-%03d", i)
		sh := &records.Shard{ID: "0001", Primary: id + "-001", Endpoint: "127.10.0.1", Reader: "127.10.0.2"}
		for n := range 3 {
			sh.Nodes = append(sh.Nodes, &records.Node{ID: fmt.Sprintf("%s-%03d", id, n+1), Address: "127.10.0.3", Zone: "us-east-1a"})
		}
		caches = append(caches, &records.Cache{ID: id, Group: true, Shards: []*records.Shard{sh}, CacheSpec: records.CacheSpec{Engine: records.EngineRedis, NodeType: "cache.t4g.micro", Port: 6379}, CacheStatus: records.CacheStatus{Status: records.StatusAvailable}})
	}
	answers := api.NewServer(ElastiCache(statetest.New(b, caches...)), api.Options{})
	for b.Loop() {
		r := httptest.NewRequest("POST", "/", strings.NewReader("Action=DescribeReplicationGroups&Version=2015-02-02"))
		r.RemoteAddr, r.Host = "127.0.0.1:1", "127.0.0.1"
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		w := httptest.NewRecorder()
		if answers.ServeHTTP(w, r); w.Code != 200 {
			text, _ := io.ReadAll(w.Body)
			b.Fatalf("%d %s", w.Code, text)
		}
	}
}
