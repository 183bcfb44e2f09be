// The statistics of the disk tier under the names of memcached's extstore, whose pages are our segments.

package memcached

import (
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/internal/tierwait"
	"github.com/cachesrv/cachesrv/engine/stat"
)

func tierStats(r *reading) core.TierStats { return r.tier }

// tierRows are omitted without a tier. Monitoring gets only the rows that both engines share.
var tierRows = append(extstoreRows(), tierwait.Rows(tierStats)...)

func extstoreRows() []statRow {
	row := func(name string, field func(*core.TierStats) int64) statRow {
		return stat.Text(name, tierwait.Reader(tierStats, field))
	}
	never := func(*core.TierStats) int64 { return 0 } // keys are evicted singly, and reads are not aborted
	return []statRow{
		row("get_extstore", func(s *core.TierStats) int64 { return s.Reads }),
		row("get_aborted_extstore", never),
		row("get_oom_extstore", never),
		row("recache_from_extstore", func(s *core.TierStats) int64 { return s.Promoted }),
		row("miss_from_extstore", func(s *core.TierStats) int64 { return s.Lost }),
		row("badcrc_from_extstore", func(s *core.TierStats) int64 { return s.ChecksumErrors }),
		row("extstore_compact_lost", never),
		row("extstore_compact_rescues", func(s *core.TierStats) int64 { return s.Rewritten }),
		row("extstore_compact_skipped", never),
		row("extstore_page_allocs", func(s *core.TierStats) int64 { return s.SegmentsCreated }),
		row("extstore_page_evictions", never),
		row("extstore_page_reclaims", func(s *core.TierStats) int64 { return s.SegmentsDeleted }),
		row("extstore_pages_free", func(s *core.TierStats) int64 { return max(s.Size/s.SegmentBytes-s.Segments, 0) }),
		row("extstore_pages_used", func(s *core.TierStats) int64 { return s.Segments }),
		row("extstore_objects_evicted", never),
		row("extstore_objects_read", func(s *core.TierStats) int64 { return s.Reads }),
		row("extstore_objects_written", func(s *core.TierStats) int64 { return s.Demoted + s.Rewritten }),
		row("extstore_objects_used", func(s *core.TierStats) int64 { return s.Items }),
		row("extstore_bytes_evicted", never),
		row("extstore_bytes_written", func(s *core.TierStats) int64 { return s.WrittenBytes }),
		row("extstore_bytes_read", func(s *core.TierStats) int64 { return s.ReadBytes }),
		row("extstore_bytes_used", func(s *core.TierStats) int64 { return s.LiveBytes }),
		row("extstore_bytes_fragmented", func(s *core.TierStats) int64 { return max(s.FileBytes-s.LiveBytes, 0) }),
		row("extstore_limit_maxbytes", func(s *core.TierStats) int64 { return s.Size }),
		row("extstore_io_queue", func(s *core.TierStats) int64 { return s.Queued }),
	}
}
