// The statistics of the budget.

package budget

import "github.com/cachesrv/cachesrv/engine/stat"

// Rows returns the statistics that both engines report.
func Rows[F any](of func(F) *Budget) []stat.Row[F] {
	read := func(field func(Stats) int64) func(F) any {
		return func(f F) any { return field(of(f).Stats()) }
	}
	return []stat.Row[F]{
		stat.Gauge("working_memory_budget", "Bytes of working memory that concurrent requests share; one request may exceed them.",
			"working_memory_budget_bytes", read(func(s Stats) int64 { return s.Size })),
		stat.Gauge("working_memory_used", "Bytes of working memory that are reserved.", "working_memory_used_bytes", read(func(s Stats) int64 { return s.Used })),
		stat.Gauge("working_memory_peak", "Peak of working_memory_used.", "working_memory_peak_bytes", read(func(s Stats) int64 { return s.Peak })),
		stat.Counter("working_memory_waits", "Times that a request has waited for working memory.", "working_memory_waits_total",
			read(func(s Stats) int64 { return s.Waits })),
		stat.Counter("working_memory_wait_ms", "Milliseconds that requests have waited for working memory.", "working_memory_wait_milliseconds_total",
			read(func(s Stats) int64 { return s.Waited.Milliseconds() })),
	}
}
