// Settings of the store: how much it may hold, what goes when it is full, how access is counted.

package config

import (
	"math"

	"github.com/cachesrv/cachesrv/core/evict"
)

// policyKind hides our own policies from the text of a refusal, which is redis's.
type policyKind struct{ enumKind }

func (k policyKind) parse(text string) (string, int64, error) {
	canonical, n, err := k.enumKind.parse(text)
	if err != nil {
		err = errPolicy
	}
	return canonical, n, err
}

// errPolicy is what redis's clients read; Hint has the rest.
var errPolicy = oneOf(evict.Names()[:evict.OfRedis])

func memoryRows() []Row {
	return []Row{
		{Name: "maxmemory", Kind: shareKind{memKind{min: 0, max: math.MaxInt64}, memoryHere}, Default: "0", MemcachedDefault: "64mb", Engines: Both, Live: true, Memcached: "-m (MB)",
			Doc: "Memory limit for data and client buffers; 0: no limit. A percentage refers to the container's memory limit, or to the machine's memory if there is none; `75%` leaves room for the rest of the process."},
		{Name: "memory-file", Kind: Text("path", nil), Engines: Both, Memcached: "-e",
			Doc: "File that backs the data in memory, so that it is available immediately after a restart. This requires a clean shutdown; after a crash, or if the file is damaged, the server starts empty or loads the snapshot. Put it on a tmpfs with room for maxmemory plus 10%, since a disk would be written to constantly. Cannot be combined with `appendonly`."},
		{Name: "maxmemory-policy", Kind: policyKind{enumKind{evict.Names()}}, Default: "noeviction", MemcachedDefault: "allkeys-adaptive", Engines: Both, Live: true, Memcached: "-M is noeviction",
			Doc: "Eviction policy when maxmemory is reached. `noeviction` rejects writes instead of evicting. Besides Redis's policies (`allkeys-lrm` and `volatile-lrm` evict the least recently modified keys), there are `allkeys-adaptive` and `volatile-adaptive`, which balance frequency and recency automatically, `allkeys-density` and `volatile-density`, which also prefer to evict large keys, and `memcached-lru`."},
		{Name: "maxmemory-samples", Kind: Int(1, math.MaxInt32), Default: "5", Engines: Both, Live: true,
			Doc: "Number of keys sampled for each eviction. At the default of 5, the adaptive policies sample 16 and the density policies 64."},
		{Name: "maxmemory-wait", Kind: Int(0, math.MaxInt32), Default: "0", Engines: Redis, Live: true,
			Doc: "Milliseconds for which a write that does not fit waits for a higher limit or for free memory before it is rejected, with `noeviction`; 0: not at all. A write that would leave less than 2 MiB free waits too, and then runs. The client's later requests wait behind it. `CACHESRV WATCH-MEMORY` reports such writes."},
		{Name: "quota", Kind: quotas(), Engines: Both, Live: true,
			Doc: "Memory quotas by key prefix, each as `name PREFIX prefix MAXMEMORY bytes`, optionally followed by `MAXKEYS n` and by `POLICY evict` (the default) or `POLICY reject`. Several lines of a redis.conf add up."},
		{Name: "maxmemory-clients", Kind: MemOrPercent(0, math.MaxInt64), Default: "0", Engines: Redis, Live: true,
			Doc: "Limit on the total memory of client buffers, as a size or a percentage of maxmemory; 0: no limit. Above it, the connections that use the most memory are closed."},
		{Name: "tracking-table-max-keys", Kind: Int(0, math.MaxInt64), Default: "1000000", Engines: Redis, Live: true,
			Doc: "Maximum number of keys tracked for client-side caching (CLIENT TRACKING); 0: no limit. Above it, random keys are removed from the table and their clients receive invalidations."},
		{Name: "latency-tracking", Kind: Bool(), Default: "yes", Engines: Redis, Live: true,
			Doc: "Keep latency percentiles per command for INFO latencystats."},
		{Name: "lfu-log-factor", Kind: Int(0, math.MaxInt32), Default: "10", Engines: Both, Live: true,
			Doc: "Logarithmic factor of the LFU access counter: the higher it is, the more accesses an increment takes."},
		{Name: "lfu-decay-time", Kind: Int(0, math.MaxInt32), Default: "1", Engines: Both, Live: true,
			Doc: "Minutes after which the LFU access counter is decremented; 0: never."},
		{Name: "active-expire", Kind: Bool(), Default: "yes", Engines: Both, Live: true,
			Doc: "Remove expired keys in the background. With `no` they are removed only on access (for testing)."},
		{Name: "databases", Kind: Int(1, math.MaxInt32), Default: "16", MemcachedDefault: "1", Engines: Redis,
			Doc: "Number of databases for SELECT."},
	}
}
