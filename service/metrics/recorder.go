// Recorder: from readings to rows.

package metrics

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"
)

// Recorder makes a row of each node's readings every minute. One goroutine has it.
type Recorder struct {
	store     *Store
	last      map[string]seen // by the nodes' directories
	begun, at time.Time       // when it recorded first, and last
	today     string
	Families  Families // nil until a server has told them
}

// seen is the last reading of a node. One that did not answer since then may still do.
type seen struct {
	at      time.Time
	figures map[string]float64
}

const (
	forgotten = 10 * time.Minute // after which a node that does not answer is most likely gone
	readTime  = 5 * time.Second  // that readings may take: a server says how long it has been up a bit later than the others
)

// NewRecorder makes one that appends to a store.
func NewRecorder(s *Store) *Recorder {
	return &Recorder{store: s, last: map[string]seen{}}
}

// justStarted is the reading before the first of a server that was started meanwhile: its own counters began at 0, not the machine's.
func justStarted(now map[string]float64) map[string]float64 {
	before := map[string]float64{}
	for name, v := range now {
		if strings.HasPrefix(name, "machine.") {
			before[name] = v
		}
	}
	return before
}

// Record takes the readings of all nodes at the end of a minute. The first only show from where counters grow.
func (r *Recorder) Record(now time.Time, list []Reading) error {
	first, failed := r.at.IsZero(), error(nil)
	if first {
		r.begun = now
	}
	for _, reading := range list {
		if reading.onlyLag() {
			if !first {
				failed = cmp.Or(r.append(now, reading.Node, &span{now: reading.Figures}, "ReplicationLag", "IsPrimary"), failed)
			}
			continue
		}
		dir, up := reading.Node.dir(), time.Duration(reading.Figures["uptime_in_seconds"]+reading.Figures["uptime"])*time.Second
		before, known := r.last[dir]
		r.last[dir] = seen{now, reading.Figures}
		if !known || before.at.Before(r.at) && up < now.Sub(before.at) { // it is new, or has been started anew while nobody looked
			if first || up > now.Sub(r.begun)+readTime {
				continue
			}
			before = seen{now.Add(-max(up, now.Sub(r.at))), justStarted(reading.Figures)}
		}
		s := &span{now: reading.Figures, before: before.figures, time: now.Sub(before.at), families: r.Families}
		if s.before[machineStart] != reading.Figures[machineStart] { // the node is on another machine now, whose counters have nothing to do with the former's
			maps.Copy(s.before, justStarted(reading.Figures))
		}
		failed = cmp.Or(r.append(now, reading.Node, s), failed)
	}
	r.at = now
	maps.DeleteFunc(r.last, func(_ string, s seen) bool { return now.Sub(s.at) > forgotten })
	if day := now.UTC().Format(dayForm); day != r.today {
		r.today = day
		if err := r.store.expire(now); err != nil {
			failed = err
		}
	}
	return failed
}

// append stores the row of the minute that ends now. If metrics are named, the others have no value.
func (r *Recorder) append(now time.Time, n Node, s *span, only ...string) error {
	rows := rowsOf(n.Memcached)
	h, values := heading{Node: n}, make([]float64, len(rows))
	for i, m := range rows {
		h.Metrics, values[i] = append(h.Metrics, m.name), none
		if len(only) == 0 || slices.Contains(only, m.name) {
			values[i] = m.of(s)
		}
	}
	return r.store.append(now.Add(-time.Second).Truncate(time.Minute), h, values)
}
