// INFO's section Memory.

package redis

import (
	"runtime"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/stat"
)

var memoryRows = []infoRow{
	stat.Gauge("used_memory", "Bytes that count against maxmemory.", "memory_used_bytes", func(r *reading) any { return r.memory().Used }),
	stat.Text("used_memory_human", func(r *reading) any { return human(r.memory().Used) }),
	stat.Gauge("used_memory_rss", "Resident set size of the process in bytes.", "memory_used_rss_bytes", func(*reading) any { return residentBytes() }),
	stat.Text("used_memory_rss_human", func(*reading) any { return human(residentBytes()) }),
	stat.Gauge("used_memory_peak", "Peak of used_memory.", "memory_used_peak_bytes", func(r *reading) any { return peak(r.memory()) }),
	stat.Text("used_memory_peak_human", func(r *reading) any { return human(peak(r.memory())) }),
	stat.Text("used_memory_peak_perc", func(r *reading) any { return percent(r.memory().Used, peak(r.memory())) }),
	stat.Gauge("used_memory_overhead", "Bytes of used_memory that hold no data.", "memory_used_overhead_bytes", func(r *reading) any { return overhead(r.memory()) }),
	stat.Gauge("used_memory_startup", "Bytes of used_memory that an empty server has.", "memory_used_startup_bytes", func(r *reading) any { return r.memory().Startup }),
	stat.Gauge("used_memory_dataset", "Bytes of used_memory that hold data.", "memory_used_dataset_bytes", func(r *reading) any { return dataset(r.memory()) }),
	stat.Text("used_memory_dataset_perc", func(r *reading) any { return percent(dataset(r.memory()), r.memory().Used-r.memory().Startup) }),
	stat.Gauge("go_heap", "Bytes in use on Go's heap.", "go_heap_bytes", func(r *reading) any { return r.heap().HeapAlloc }),
	stat.Gauge("go_heap_system", "Bytes that the Go runtime has obtained from the system.", "go_heap_system_bytes", func(r *reading) any { return r.heap().Sys }),
	stat.Gauge("allocator_allocated", "Bytes of the arena's blocks in use.", "allocator_allocated_bytes", func(r *reading) any { return allocated(r.memory()) }),
	stat.Gauge("allocator_active", "Bytes of the arena's pages in use.", "allocator_active_bytes", func(r *reading) any { return r.memory().Mapped }),
	stat.Gauge("allocator_resident", "Bytes of the arena that are resident.", "allocator_resident_bytes", func(r *reading) any { return r.memory().Mapped }),
	stat.Gauge("total_system_memory", "Total system memory in bytes.", "total_system_memory_bytes", func(*reading) any { return systemBytes() }),
	stat.Text("total_system_memory_human", func(*reading) any { return human(systemBytes()) }),
	stat.Gauge("used_memory_lua", "Bytes used by script interpreters.", "memory_used_lua_bytes", func(r *reading) any { return r.scripts().evalVM }),
	stat.Gauge("used_memory_vm_eval", "Bytes used by script interpreters.", "memory_used_vm_eval_bytes", func(r *reading) any { return r.scripts().evalVM }),
	stat.Text("used_memory_lua_human", func(r *reading) any { return human(r.scripts().evalVM) }),
	stat.Gauge("used_memory_scripts_eval", "Bytes of cached scripts.", "memory_used_scripts_eval_bytes", func(r *reading) any { return r.scripts().evalTexts }),
	stat.Gauge("number_of_cached_scripts", "Cached scripts.", "", func(r *reading) any { return r.scripts().cached }),
	stat.Gauge("number_of_functions", "Functions.", "", func(r *reading) any { return r.scripts().functions }),
	stat.Gauge("number_of_libraries", "Function libraries.", "", func(r *reading) any { return r.scripts().libraries }),
	stat.Gauge("used_memory_vm_functions", "Bytes used by function interpreters.", "memory_used_vm_functions_bytes", func(r *reading) any { return r.scripts().functionVM }),
	stat.Gauge("used_memory_vm_total", "Bytes of all interpreters.", "memory_used_vm_total", func(r *reading) any { return r.scripts().vm() }),
	stat.Text("used_memory_vm_total_human", func(r *reading) any { return human(r.scripts().vm()) }),
	stat.Gauge("used_memory_functions", "Bytes of functions.", "memory_used_functions_bytes", func(r *reading) any { return r.scripts().functionTexts }),
	stat.Gauge("used_memory_scripts", "Bytes of scripts and functions.", "memory_used_scripts_bytes", func(r *reading) any { return r.scripts().texts() }),
	stat.Text("used_memory_scripts_human", func(r *reading) any { return human(r.scripts().texts()) }),
	stat.Gauge("maxmemory", "Limit of used_memory in bytes; 0 if there is none.", "memory_max_bytes", func(r *reading) any { return r.e.store.MaxMemory() }),
	stat.Text("maxmemory_human", func(r *reading) any { return human(r.e.store.MaxMemory()) }),
	stat.Text("maxmemory_policy", func(r *reading) any { return r.e.store.Policy() }),
	stat.Gauge("allocator_frag_ratio", "Ratio of the arena's pages to its blocks in use.", "", func(r *reading) any { return ratio(r.memory().Mapped, allocated(r.memory())) }),
	stat.Gauge("allocator_frag_bytes", "Bytes of the arena's pages that no block uses.", "", func(r *reading) any { return r.memory().Mapped - allocated(r.memory()) }),
	stat.Gauge("allocator_rss_ratio", "Ratio of the arena's resident memory to its pages in use.", "", func(r *reading) any { return ratio(r.memory().Mapped, r.memory().Mapped) }),
	stat.Text("allocator_rss_bytes", zero),
	stat.Gauge("rss_overhead_ratio", "Ratio of the process's memory to that held by the arena and the Go runtime.", "", func(r *reading) any { return ratio(residentBytes(), r.memory().Mapped+r.goHeld()) }),
	stat.Gauge("rss_overhead_bytes", "Bytes of process memory outside the arena and the Go runtime.", "", func(r *reading) any { return residentBytes() - r.memory().Mapped - r.goHeld() }),
	stat.Gauge("mem_fragmentation_ratio", "Ratio of the data's resident memory to used_memory.", "", func(r *reading) any { return digits(spread(r.memory().Used, r.memory().Mapped, residentBytes()), 2) }),
	stat.Gauge("mem_fragmentation_bytes", "Bytes of the data's resident memory beyond used_memory.", "", func(r *reading) any { return min(r.memory().Mapped, residentBytes()) - r.memory().Used }),
	stat.Text("mem_not_counted_for_evict", zero),
	stat.Gauge("mem_replication_backlog", "Bytes used by the replication backlog.", "mem_replication_backlog_bytes", func(r *reading) any { return r.repl.Backlog() }),
	stat.Gauge("mem_total_replication_buffers", "Bytes used by the replication backlog and replica output buffers.", "mem_total_replication_buffers_bytes", func(r *reading) any { return int64(r.repl.Backlog()) + r.repl.ToReplicas() }),
	stat.Gauge("mem_clients_slaves", "Bytes in replica output buffers.", "mem_clients_slaves_bytes", func(r *reading) any { return r.repl.ToReplicas() }),
	stat.Gauge("mem_clients_normal", "Bytes of the connections' buffers.", "", func(r *reading) any { return r.clientBytes() }),
	stat.Text("mem_cluster_links", zero),
	stat.Text("mem_aof_buffer", zero),
	stat.Text("mem_allocator", func(*reading) any { return "cachesrv-arena" }),
	stat.Text("active_defrag_running", zero),
	stat.Gauge("lazyfree_pending_objects", "Values that wait to be freed in the background.", "", func(r *reading) any { pending, _ := r.e.store.Freeing(); return pending }),
	stat.Gauge("lazyfreed_objects", "Values that were freed in the background.", "", func(r *reading) any { _, freed := r.e.store.Freeing(); return freed }),
}

// scriptFigures are the statistics of scripts and functions: sizes in bytes, and counts.
type scriptFigures struct {
	cached, functions, libraries int
	evalVM, functionVM           int64 // interpreter memory
	evalTexts, functionTexts     int64
	evicted                      int64 // scripts evicted since startup
}

func (f scriptFigures) vm() int64    { return f.evalVM + f.functionVM }
func (f scriptFigures) texts() int64 { return f.evalTexts + f.functionTexts }

// clientBytes is the memory outside the store that is not cached scripts and functions.
func (r *reading) clientBytes() int64 { return max(r.memory().Foreign-r.scripts().texts(), 0) }

// goHeld is the memory that Go's runtime holds.
func (r *reading) goHeld() int64 { return int64(r.heap().Sys - r.heap().HeapReleased) }

func peak(m core.Memory) int64 { return max(m.Peak, m.Used) }

// allocated is the part of the arena's pages that is in use: items, and what the store needs to find, expire and evict them.
func allocated(m core.Memory) int64 { return max(min(m.Used-m.Foreign-m.Derived, m.Mapped), 0) }

// spread returns the fragmentation ratio: resident memory per byte in use. Process memory outside the store counts as
// used, so an empty server is not fragmented.
func spread(used, mapped, resident int64) float64 {
	return part64(resident, used+max(resident-mapped, 0))
}

func overhead(m core.Memory) int64 {
	return m.Startup + m.Tables + m.Wheels + m.Policy + m.Foreign + m.Derived + m.Tracked
}

func dataset(m core.Memory) int64 { return max(m.Used-overhead(m), 0) }

func readHeap() *runtime.MemStats {
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return &m
}
