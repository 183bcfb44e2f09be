// Statistics per size class: the rows of stats items and stats slabs.

package memcached

import (
	"strconv"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/arena"
	"github.com/cachesrv/cachesrv/core/evict"
	"github.com/cachesrv/cachesrv/engine/stat"
)

// sizeClass is the store's usage of the block sizes that map to one class.
type sizeClass struct {
	spans  int64 // runs of pages that are divided into blocks; a large block has its own
	blocks int64 // capacity
	used   int64 // of those, in use: by items or by the tables
	items  int64
	bytes  int64 // of the items' blocks
	held   int64 // bytes of the pages
}

// classes returns the usage by class. It omits immovable blocks, which belong to the timing wheels.
func (e *Engine) classes(tx *core.Tx) *[classLimit]sizeClass {
	all := new([classLimit]sizeClass)
	for _, c := range e.store.Classes() {
		if c.Kind != arena.Movable {
			continue
		}
		sum := &all[classID(c.Size)]
		sum.spans, sum.blocks, sum.used = sum.spans+int64(c.Spans), sum.blocks+c.Total, sum.used+c.Used
		sum.bytes += c.Used * int64(c.Size)
		sum.held += int64(c.Spans) * int64(c.SpanPages) * pageBytes
	}
	for _, c := range e.store.LargeBlocks() {
		sum := &all[classID(c.Size)]
		sum.spans, sum.blocks, sum.used = sum.spans+c.Blocks, sum.blocks+c.Blocks, sum.used+c.Blocks
		sum.bytes, sum.held = sum.bytes+c.Bytes, sum.held+c.Bytes
	}
	for i := range all {
		all[i].items = all[i].used
	}
	tx.TableBlocks(func(size, n int) {
		c := &all[classID(size)]
		c.items = max(0, c.items-int64(n))
		c.bytes = max(0, c.bytes-int64(size)*int64(n))
	})
	return all
}

const pageBytes = 4096

// classStats are the statistics of one size class.
type classStats struct {
	sizeClass
	e       *Engine
	id      int
	in, age [evict.Segments]int64 // items in each queue, and the age of those near its tail
}

// eachItems visits the size classes that have or had items, so that counters outlive the last item.
func (e *Engine) eachItems(tx *core.Tx, visit func(c *classStats)) {
	census := e.takeCensus(tx)
	for id, c := range e.classes(tx) {
		if gone := &e.removals[id]; c.items > 0 || gone[evicted].Load() > 0 || gone[expired].Load() > 0 {
			visit(&classStats{c, e, id, census.share(id, c.items), census.age[id]})
		}
	}
}

// eachSlab visits the size classes that have pages.
func (e *Engine) eachSlab(tx *core.Tx, visit func(c *classStats)) {
	for id, c := range e.classes(tx) {
		if c.spans > 0 {
			visit(&classStats{sizeClass: c, e: e, id: id})
		}
	}
}

func (x *call) reportItems() {
	x.e.eachItems(x.tx, func(c *classStats) { writeRows(x, "items:"+strconv.Itoa(c.id)+":", itemRows, c) })
}

// reportSlabs writes the size classes. Their total is the memory that the store has taken from the system.
func (x *call) reportSlabs() {
	active := int64(0)
	x.e.eachSlab(x.tx, func(c *classStats) {
		active++
		writeRows(x, strconv.Itoa(c.id)+":", slabRows, c)
	})
	x.statNum("active_slabs", active)
	x.statNum("total_malloced", x.e.store.Memory().Mapped)
}

// classSamples reports the rows of all classes to monitoring.
func (e *Engine) classSamples(tx *core.Tx, give func(stat.Sample)) {
	slab := func(c *classStats) stat.Label { return stat.Label{Name: "slab", Value: strconv.Itoa(c.id)} }
	e.eachItems(tx, func(c *classStats) { stat.Samples(itemRows, c, give, slab(c)) })
	e.eachSlab(tx, func(c *classStats) { stat.Samples(slabRows, c, give, slab(c)) })
}

type classRowOf = stat.Row[*classStats]

// Under policies without queues, memcached's queue statistics are reported as those of COLD.
var itemRows = []classRowOf{
	stat.Gauge("number", "Items of a size class.", "slab_current_items", func(c *classStats) any { return c.items }),
	stat.Gauge("number_hot", "Items of a size class in the HOT queue.", "slab_hot_items", func(c *classStats) any { return c.in[evict.Hot] }),
	stat.Gauge("number_warm", "Items of a size class in the WARM queue.", "slab_warm_items", func(c *classStats) any { return c.in[evict.Warm] }),
	stat.Gauge("number_cold", "Items of a size class in the COLD queue.", "slab_cold_items", func(c *classStats) any { return c.in[evict.Cold] }),
	stat.Gauge("number_temp", "Items of a size class in the TEMP queue (short TTL).", "slab_temporary_items", func(c *classStats) any {
		if c.e.conf.Int("temporary-ttl") < 0 {
			return nil
		}
		return c.in[evict.Temp]
	}),
	stat.Gauge("age_hot", "Idle time in seconds of the oldest HOT item of a size class.", "slab_hot_age_seconds", func(c *classStats) any { return c.age[evict.Hot] }),
	stat.Gauge("age_warm", "Idle time in seconds of the oldest WARM item of a size class.", "slab_warm_age_seconds", func(c *classStats) any { return c.age[evict.Warm] }),
	stat.Gauge("age", "Idle time in seconds of the oldest item of a size class.", "slab_items_age_seconds", func(c *classStats) any { return c.age[evict.Cold] }),
	stat.Gauge("mem_requested", "Bytes of the blocks of a size class that hold items.", "slab_mem_requested_bytes", func(c *classStats) any { return c.bytes }), // whole blocks
	removed("evicted", "Items of a size class that were evicted.", "slab_items_evicted_total", evicted),
	removed("evicted_nonzero", "Evicted items of a size class that had a TTL.", "slab_items_evicted_nonzero_total", evictedTimed),
	stat.Gauge("evicted_time", "Idle time in seconds of the most recently evicted item of a size class.", "slab_items_evicted_time_seconds", func(c *classStats) any { return c.e.evictedIdle[c.id].Load() }),
	ofClass("outofmemory", "Items of a size class rejected because memory ran out.", "slab_items_outofmemory_total", classNoMemory),
	stat.Text("tailrepairs", none),
	stat.Text("reclaimed", none),
	removed("expired_unfetched", "Items of a size class that expired without being fetched.", "slab_items_expired_unfetched_total", expiredUnread),
	removed("evicted_unfetched", "Items of a size class that were evicted without being fetched.", "slab_items_evicted_unfetched_total", evictedUnread),
	queued("evicted_active", "Items of a size class that were evicted although recently accessed.", "slab_items_evicted_active_total", evictedActive),
	removed("crawler_reclaimed", "Expired items of a size class that were reclaimed.", "slab_items_crawler_reclaimed_total", expired),
	stat.Text("crawler_items_checked", none),
	stat.Text("lrutail_reflocked", none),
	queued("moves_to_cold", "Items of a size class that were moved to COLD.", "slab_items_moves_to_cold", movedToCold),
	queued("moves_to_warm", "Items of a size class that were moved to WARM.", "slab_items_moves_to_warm", movedToWarm),
	queued("moves_within_lru", "Items of a size class that were moved to the head of their queue.", "slab_items_moves_within_lru", movedWithin),
	stat.Text("direct_reclaims", none),
	queued("hits_to_hot", hitsHelp, "slab_lru_hits_total lru=hot", segmentCount(evict.Hot)),
	queued("hits_to_warm", hitsHelp, "slab_lru_hits_total lru=warm", segmentCount(evict.Warm)),
	queued("hits_to_cold", hitsHelp, "slab_lru_hits_total lru=cold", segmentCount(evict.Cold)),
	queued("hits_to_temp", hitsHelp, "slab_lru_hits_total lru=temporary", segmentCount(evict.Temp)),
}

// A span corresponds to a page in memcached.
var slabRows = []classRowOf{
	stat.Gauge("chunk_size", "Block size of a size class in bytes.", "slab_chunk_size_bytes", func(c *classStats) any { return classSize(c.id) }),
	stat.Gauge("chunks_per_page", "Blocks per page of a size class.", "slab_chunks_per_page", func(c *classStats) any { return c.blocks / c.spans }),
	stat.Gauge("total_pages", "Pages of a size class.", "slab_current_pages", func(c *classStats) any { return c.spans }),
	stat.Gauge("total_chunks", "Blocks of a size class.", "slab_current_chunks", func(c *classStats) any { return c.blocks }),
	stat.Gauge("used_chunks", "Blocks of a size class in use.", "slab_chunks_used", func(c *classStats) any { return c.used }),
	stat.Gauge("free_chunks", "Free blocks of a size class.", "slab_chunks_free", func(c *classStats) any { return c.blocks - c.used }),
	stat.Text("free_chunks_end", none),
	ofClass("get_hits", slabHelp, "slab_commands_total command=get status=hit", classGetHits),
	ofClass("cmd_set", slabHelp, "slab_commands_total command=set status=hit", classSets),
	ofClass("delete_hits", slabHelp, "slab_commands_total command=delete status=hit", classDeleteHits),
	ofClass("incr_hits", slabHelp, "slab_commands_total command=incr status=hit", classIncrHits),
	ofClass("decr_hits", slabHelp, "slab_commands_total command=decr status=hit", classDecrHits),
	ofClass("cas_hits", slabHelp, "slab_commands_total command=cas status=hit", classCasHits),
	ofClass("cas_badval", slabHelp, "slab_commands_total command=cas status=badval", classCasBadval),
	ofClass("touch_hits", slabHelp, "slab_commands_total command=touch status=hit", classTouchHits),
}

const (
	hitsHelp = "Hits on items of a size class, by LRU queue."
	slabHelp = "Commands on items of a size class, by outcome."
)

// none is zero for a class.
func none(*classStats) any { return 0 }

// removed returns a row that counts expired or evicted items.
func removed(name, help, metric string, what removalCount) classRowOf {
	return stat.Counter(name, help, metric, func(c *classStats) any { return int64(c.e.removals[c.id][what].Load()) })
}

// ofClass returns a row for a per-class counter of the workers.
func ofClass(name, help, metric string, what classCount) classRowOf {
	return stat.Counter(name, help, metric, func(c *classStats) any { return c.e.ofClass(c.id, what) })
}

// queued returns a row for a counter of a class's queues.
func queued(name, help, metric string, what segmentCount) classRowOf {
	return stat.Counter(name, help, metric, func(c *classStats) any { return c.e.segmentsOf(c.id, what) })
}
