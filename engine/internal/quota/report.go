// The statistics of quotas, for commands, metrics and the console.

package quota

import (
	"fmt"

	"github.com/cachesrv/cachesrv/engine/stat"
)

// Rows are the numbers of one quota.
var Rows = []stat.Row[*Quota]{
	stat.Gauge("bytes", "Memory used by the keys of a quota.", "quota_used_bytes", func(q *Quota) any { return q.index.bytes.Load() }),
	stat.Gauge("maxmemory", "Memory limit of a quota.", "quota_max_bytes", func(q *Quota) any { return q.MaxMemory }),
	stat.Gauge("keys", "Keys of a quota.", "quota_keys", func(q *Quota) any { return q.index.keys.Load() }),
	stat.Gauge("maxkeys", "Key limit of a quota; 0: none.", "quota_max_keys", func(q *Quota) any { return q.MaxKeys }),
	stat.Counter("hits", "Lookups that found a key of a quota.", "quota_hits_total", func(q *Quota) any { return q.hits.Load() }),
	stat.Counter("misses", "Lookups that missed a key of a quota.", "quota_misses_total", func(q *Quota) any { return q.misses.Load() }),
	stat.Counter("evictions", "Keys evicted to enforce a quota.", "quota_evictions_total", func(q *Quota) any { return q.evicted.Load() }),
	stat.Counter("rejections", "Writes refused by a quota.", "quota_rejections_total", func(q *Quota) any { return q.rejected.Load() }),
}

// Samples gives the numbers of all quotas to monitoring.
func (m *Manager) Samples(give func(stat.Sample)) {
	for _, q := range m.List() {
		stat.Samples(Rows, q, give, stat.Label{Name: "quota", Value: q.Name})
	}
}

// Report returns the description and the lines of a section in the report of top keys. There is a line for each quota.
func (m *Manager) Report() (about string, lines []string) {
	m.mu.Lock()
	list, scanning := m.list, m.scanning
	m.mu.Unlock()
	for _, q := range list {
		var line []byte
		for _, row := range Rows {
			line = fmt.Appendf(line, "%s=%d ", row.Name, row.Read(q))
		}
		lines = append(lines, fmt.Sprintf("%spolicy=%s quota=%s", line, q.Policy(), q.Name))
	}
	if about = fmt.Sprintf("%d in force", len(list)); scanning {
		about += ", existing keys are still being counted"
	}
	return about, lines
}
