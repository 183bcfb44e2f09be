// Recorder: from readings to rows.

package metrics

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"
	"time"
)

// Recorder turns each node's readings into a row every minute. It is not safe for concurrent use.
type Recorder struct {
	store     *Store
	last      map[string]seen // by the nodes' directories
	begun, at time.Time       // the times of the first and the last recording
	today     string
	Families  Families // nil until a server has reported them
}

// seen is the last reading of a node. It is kept while the node does not respond.
type seen struct {
	at      time.Time
	figures map[string]float64
}

const (
	forgotten = 10 * time.Minute // after which an unresponsive node is assumed to be removed
	readTime  = 5 * time.Second  // the allowance for polling: a server reports its uptime slightly later than the others
)

// NewRecorder returns a recorder that appends to a store.
func NewRecorder(s *Store) *Recorder {
	return &Recorder{store: s, last: map[string]seen{}}
}

// justStarted returns the baseline for a newly started server: its own counters began at 0, but the host's did not.
func justStarted(now map[string]float64) map[string]float64 {
	before := map[string]float64{}
	for name, v := range now {
		if strings.HasPrefix(name, "machine.") {
			before[name] = v
		}
	}
	return before
}

// Record takes the readings of all nodes at the end of a minute. The first readings are only a baseline.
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
		if !known || before.at.Before(r.at) && up < now.Sub(before.at) { // it is new, or has restarted since the last reading
			if first || up > now.Sub(r.begun)+readTime {
				continue
			}
			before = seen{now.Add(-max(up, now.Sub(r.at))), justStarted(reading.Figures)}
		}
		s := &span{now: reading.Figures, before: before.figures, time: now.Sub(before.at), families: r.Families}
		// The node has moved to another host, whose counters are unrelated.
		if s.before[machineStart] != reading.Figures[machineStart] {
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

// optionalMetrics are stored only for the nodes that have a figure, because even an empty column takes room.
var optionalMetrics = map[string]string{
	globalLagMetric: GlobalLag, "IamAuthenticationExpirations": "iam_authentication_expirations", "IamAuthenticationThrottling": "iam_authentication_throttled",
}

// append stores the row of the minute that ends now. If metrics are named, the others have no value.
func (r *Recorder) append(now time.Time, n Node, s *span, only ...string) error {
	rows := rowsOf(n.Memcached)
	if n.Serverless {
		rows = serverlessRows
	} else if !n.Memcached && s.now["tier_capacity_bytes"] > 0 {
		rows = slices.Concat(rows, tierRows)
	}
	h, values := heading{Node: n}, make([]float64, 0, len(rows))
	for _, m := range rows {
		if figure := optionalMetrics[m.name]; figure != "" && math.IsNaN(s.gauge(figure)) {
			continue
		}
		value := none
		if len(only) == 0 || slices.Contains(only, m.name) {
			value = m.of(s)
		}
		h.Metrics, values = append(h.Metrics, m.name), append(values, value)
	}
	return r.store.append(now.Add(-time.Second).Truncate(time.Minute), h, values)
}
