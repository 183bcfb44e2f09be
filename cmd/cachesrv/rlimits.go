// Resource limits on address space and data (ulimit -v and -d, systemd's LimitAS and LimitDATA).

package main

import (
	"math"
	"runtime"
	"runtime/debug"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/core"
)

const heapReserve = 20 << 20

// fitRlimits keeps the Go heap within what the store's reservation has left, and warns of a maxmemory that cannot be
// reached.
func fitRlimits(s *config.Settings, store *core.Store, log hclog.Logger) {
	free := core.HeapHeadroom()
	if free == math.MaxInt64 {
		return
	}
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	// The collector's limit counts pages in use, the kernel's also the gaps between them, and the heap grows on while a
	// collection runs: a part is left for both. A lower GOMEMLIMIT stays.
	heap := min(int64(m.Sys)+max(free-max(free/4, heapReserve), 0), debug.SetMemoryLimit(-1))
	debug.SetMemoryLimit(heap)
	log.Info("Memory is bounded by the process's limit on address space or data", "data", store.Capacity(), "heap", heap)
	check := func(string) {
		if most := s.Int("maxmemory"); most > store.Capacity() {
			log.Warn("maxmemory is above what the limit on address space or data (ulimit -v, -d) left at the start: the capacity applies instead. Raise that limit and restart",
				"maxmemory", most, "capacity", store.Capacity())
		}
	}
	check("")
	s.OnChange("maxmemory", check)
}
