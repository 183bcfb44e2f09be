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
			Doc: "Limit of the memory for data and client buffers; 0 is no limit. A percentage is a share of the container's limit, or of the machine's memory if there is none; `75%` leaves room for the rest of the process."},
		{Name: "memory-file", Kind: Text("path", nil), Engines: Both, Memcached: "-e",
			Doc: "File that holds the data in place of the process's own memory, so that it is there at once after a restart. This works if the server was stopped cleanly; after a crash, or if the file is damaged, the server starts empty (or loads the snapshot). Put it on a tmpfs with room for maxmemory and a tenth more: on a disk the system would write changes all the time. Not together with `appendonly`."},
		{Name: "maxmemory-policy", Kind: policyKind{enumKind{evict.Names()}}, Default: "noeviction", MemcachedDefault: "allkeys-adaptive", Engines: Both, Live: true, Memcached: "-M is noeviction",
			Doc: "What is evicted when maxmemory is reached. With `noeviction` nothing is, and writes are refused. The others are those of redis (`allkeys-lrm` and `volatile-lrm` evict the least recently modified keys), `allkeys-adaptive` and `volatile-adaptive` (they keep what is used often or was used lately, and learn which counts more), and `memcached-lru`."},
		{Name: "maxmemory-samples", Kind: Int(1, math.MaxInt32), Default: "5", Engines: Both, Live: true,
			Doc: "How many keys a policy compares to choose one to evict. At the default of 5 the adaptive policies compare 16."},
		{Name: "maxmemory-clients", Kind: MemOrPercent(0, math.MaxInt64), Default: "0", Engines: Redis, Live: true,
			Doc: "Limit of the memory of all client buffers together, as a size or a share of maxmemory; 0 is no limit. Beyond it the connections that use most are closed."},
		{Name: "tracking-table-max-keys", Kind: Int(0, math.MaxInt64), Default: "1000000", Engines: Redis, Live: true,
			Doc: "Highest number of keys for which the server remembers the clients that cache them (CLIENT TRACKING); 0 is no limit. Beyond it random keys are forgotten, and their clients told to drop them."},
		{Name: "latency-tracking", Kind: Bool(), Default: "yes", Engines: Redis, Live: true,
			Doc: "Keep latency percentiles per command for INFO latencystats."},
		{Name: "lfu-log-factor", Kind: Int(0, math.MaxInt32), Default: "10", Engines: Both, Live: true,
			Doc: "How slowly the access counter of the lfu policies rises: a higher factor needs more accesses."},
		{Name: "lfu-decay-time", Kind: Int(0, math.MaxInt32), Default: "1", Engines: Both, Live: true,
			Doc: "Minutes after which the access counter of the lfu policies falls by one; 0: never."},
		{Name: "active-expire", Kind: Bool(), Default: "yes", Engines: Both, Live: true,
			Doc: "Remove expired keys in the background. With `no` they are removed when a command looks for them (for tests)."},
		{Name: "databases", Kind: Int(1, math.MaxInt32), Default: "16", MemcachedDefault: "1", Engines: Redis,
			Doc: "Number of databases for SELECT."},
	}
}
