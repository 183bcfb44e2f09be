//go:build linux

// ElastiCache's parameters and the settings that they produce.

package parameters

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/service/internal/records"
)

func TestElastiCacheParameters(t *testing.T) {
	for _, c := range []struct{ engine, name, value, want string }{
		{records.EngineRedis, "rename-commands", "FLUSHALL blocked keys listkeys", "map[rename-commands:FLUSHALL blocked keys listkeys]"},
		{records.EngineRedis, "rename-commands", "flushall", "pairs"}, {records.EngineRedis, "rename-commands", "info blocked", "the service needs it"},
		{records.EngineRedis, "rename-commands", "nosuch x", "No such command"}, {records.EngineRedis, "rename-commands", "get x set get", "another command"},
		{records.EngineRedis, "acl-pubsub-default", "resetchannels", "map[]"}, {records.EngineRedis, "acl-pubsub-default", "some", "one of"},
		{records.EngineRedis, "close-on-slave-write", "yes", "map[close-on-replica-write:yes]"},
		{records.EngineRedis, "cluster-preferred-endpoint-type", "tls-dynamic", "map[]"}, {records.EngineRedis, "cluster-preferred-endpoint-type", "hostname", "one of"},
		{records.EngineRedis, "client-query-buffer-limit", "2097152", "map[client-query-buffer-limit:2097152]"},
		{records.EngineMemcached, "error_on_memory_exhausted", "1", "map[maxmemory-policy:noeviction]"}, {records.EngineMemcached, "error_on_memory_exhausted", "0", "map[]"},
		{records.EngineMemcached, "lru_maintainer", "1", "map[maxmemory-policy:memcached-lru]"}, {records.EngineMemcached, "expirezero_does_not_evict", "1", "map[maxmemory-policy:volatile-lru]"},
		{records.EngineMemcached, "track_sizes", "1", "map[track-sizes:yes]"}, {records.EngineMemcached, "maximize_core_file_limit", "1", "map[core-dumps:yes]"},
		{records.EngineMemcached, "watcher_logbuf_size", "512", "map[watcher-buffer:512kb]"}, {records.EngineMemcached, "watcher_logbuf_size", "1", "between"},
		{records.EngineMemcached, "hash_algorithm", "jenkins", "map[]"}, {records.EngineMemcached, "lru_crawler", "1", "map[]"}, {records.EngineMemcached, "maxconns_fast", "2", "one of"},
		{records.EngineMemcached, "slab_reassign", "1", "map[]"}, {records.EngineMemcached, "slab_chunk_max", "16384", "map[]"}, {records.EngineMemcached, "worker_logbuf_size", "128", "map[]"},
	} {
		g := &records.ParameterGroup{Name: "mine", Family: Newest(c.engine, "").Family}

		of, before, after := &records.Cache{CacheSpec: records.CacheSpec{Engine: c.engine, Parameters: "mine", Memory: 1}}, map[string]string{}, map[string]string{}
		Apply(g, of, before)
		err := Set(g, map[string]string{c.name: c.value})
		Apply(g, of, after)
		maps.DeleteFunc(after, func(name, value string) bool { return before[name] == value })
		got := fmt.Sprint(after)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%+v: %s", c, got)
		}
	}
}
