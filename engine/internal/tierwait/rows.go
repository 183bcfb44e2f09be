// The statistics of the disk tier.

package tierwait

import (
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/stat"
)

// Rows returns the statistics that both engines report. They are omitted without a tier.
func Rows[F any](stats func(F) core.TierStats) []stat.Row[F] {
	read := func(field func(*core.TierStats) int64) func(F) any { return Reader(stats, field) }
	gauge := func(name, help string, field func(*core.TierStats) int64) stat.Row[F] {
		return stat.Gauge(name, help, "", read(field))
	}
	counter := func(name, help string, field func(*core.TierStats) int64) stat.Row[F] {
		return stat.Counter(name, help, name+"_total", read(field))
	}
	return []stat.Row[F]{
		gauge("tier_items", "Keys whose values are on disk.", func(s *core.TierStats) int64 { return s.Items }),
		gauge("tier_used_bytes", "Size of the values on disk, with their record headers.", func(s *core.TierStats) int64 { return s.LiveBytes }),
		gauge("tier_capacity_bytes", "Limit of tier_used_bytes.", func(s *core.TierStats) int64 { return s.Capacity }),
		gauge("tier_file_bytes", "Size of the tier's files, including garbage.", func(s *core.TierStats) int64 { return s.FileBytes }),
		gauge("tier_failing", "1 while the tier cannot be written.", func(s *core.TierStats) int64 {
			if s.Failing {
				return 1
			}
			return 0
		}),
		counter("tier_demotions", "Values moved to disk.", func(s *core.TierStats) int64 { return s.Demoted }),
		counter("tier_demoted_bytes", "Size of the values moved to disk.", func(s *core.TierStats) int64 { return s.DemotedBytes }),
		counter("tier_written_bytes", "Bytes written to disk, including compaction.", func(s *core.TierStats) int64 { return s.WrittenBytes }),
		counter("tier_promotions", "Values moved back to memory.", func(s *core.TierStats) int64 { return s.Promoted }),
		counter("tier_reads", "Reads of values from the tier.", func(s *core.TierStats) int64 { return s.Reads }),
		counter("tier_read_bytes", "Size of the values read from the tier.", func(s *core.TierStats) int64 { return s.ReadBytes }),
		counter("tier_sync_reads", "Reads that could not be prefetched, and waited for the disk under a lock.", func(s *core.TierStats) int64 { return s.SyncReads }),
		counter("tier_throttled_writes", "Times that a write was suspended until values had moved to disk.", func(s *core.TierStats) int64 { return s.Throttled }),
		counter("tier_read_errors", "Failed reads of the tier's files.", func(s *core.TierStats) int64 { return s.ReadErrors }),
		counter("tier_write_errors", "Failed writes of the tier's files.", func(s *core.TierStats) int64 { return s.WriteErrors }),
		counter("tier_checksum_errors", "Reads of damaged records.", func(s *core.TierStats) int64 { return s.ChecksumErrors }),
		counter("tier_lost_keys", "Keys evicted because their values could not be read.", func(s *core.TierStats) int64 { return s.Lost }),
	}
}

// Reader returns the Read function of a row that is omitted without a tier.
func Reader[F any](stats func(F) core.TierStats, field func(*core.TierStats) int64) func(F) any {
	return func(from F) any {
		if s := stats(from); s.Size > 0 {
			return field(&s)
		}
		return nil
	}
}
