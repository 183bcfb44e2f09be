// History: the server's metrics over the last hour and day, in a few hundred kilobytes.

package console

import (
	"math"
	"sync"
	"time"

	"github.com/cachesrv/cachesrv/engine/stat"
)

const (
	kept      = 360              // points of each span
	hourStep  = 10 * time.Second // 360 of them are an hour
	dayFactor = 24               // points of the hour per point of the day
	freshTime = time.Second      // the maximum age of a reading on a page
)

// reading is a snapshot of all metrics.
type reading struct {
	at  time.Time
	all map[string][]stat.Sample
}

// sum adds the samples with a name and with labels, which are given as alternating names and values. It returns NaN if
// there are none.
func (r reading) sum(name string, labels ...string) float64 {
	total, found := 0.0, false
	for _, s := range r.all[name] {
		if labelled(s, labels) {
			total, found = total+s.Value, true
		}
	}
	if !found {
		return math.NaN()
	}
	return total
}

func labelled(s stat.Sample, labels []string) bool {
	for i := 0; i+1 < len(labels); i += 2 {
		if labelOf(s, labels[i]) != labels[i+1] {
			return false
		}
	}
	return true
}

func labelOf(s stat.Sample, name string) string {
	for _, l := range s.Labels {
		if l.Name == name {
			return l.Value
		}
	}
	return ""
}

// label returns the value of a sample's label.
func (r reading) label(name, label string) string {
	for _, s := range r.all[name] {
		if v := labelOf(s, label); v != "" {
			return v
		}
	}
	return ""
}

// span is the history of the hour or of the day. Each point holds the values of all charts, in order.
type span struct {
	points [][]float32
	times  []time.Time
	last   reading // the start of the next point's interval
}

func (s *span) add(now reading, of []chart) {
	if !s.last.at.IsZero() {
		var point []float32
		for _, p := range of {
			for _, f := range p.figures {
				point = append(point, float32(f.read(interval{s.last, now})))
			}
		}
		if len(s.points) == kept {
			s.points, s.times = append(s.points[:0], s.points[1:]...), append(s.times[:0], s.times[1:]...)
		}
		s.points, s.times = append(s.points, point), append(s.times, now.at)
	}
	s.last = now
}

// history reads the server's metrics every 10 s, which takes a few milliseconds.
type history struct {
	samples func(give func(stat.Sample))
	of      []chart
	over    chan struct{}

	mu        sync.Mutex // guards the fields below; held while metrics are read, so that none are read after close
	closed    bool
	latest    reading
	count     int
	hour, day span
}

func newHistory(samples func(give func(stat.Sample)), of []chart) *history {
	h := &history{samples: samples, of: of, over: make(chan struct{})}
	h.tick()
	return h
}

// record runs until close.
func (h *history) record() {
	each := time.NewTicker(hourStep)
	defer each.Stop()
	for {
		select {
		case <-h.over:
			return
		case <-each.C:
			h.tick()
		}
	}
}

func (h *history) close() {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.closed {
		h.closed = true
		close(h.over)
	}
}

func (h *history) tick() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.read()
	h.hour.add(h.latest, h.of)
	if h.count%dayFactor == 0 {
		h.day.add(h.latest, h.of)
	}
	h.count++
}

// read takes a new reading. mu is held.
func (h *history) read() {
	if h.closed {
		return
	}
	now := reading{time.Now(), map[string][]stat.Sample{}}
	h.samples(func(s stat.Sample) { now.all[s.Name] = append(now.all[s.Name], s) })
	h.latest = now
}

// now returns a reading that is recent enough for a page.
func (h *history) now() reading {
	h.mu.Lock()
	defer h.mu.Unlock()
	if time.Since(h.latest.at) > freshTime {
		h.read()
	}
	return h.latest
}

// past returns the series of all charts, and the times of their first and last points.
func (h *history) past(day bool) (figures [][]float64, from, to time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	s := &h.hour
	if day {
		s = &h.day
	}
	if len(s.points) == 0 {
		return nil, from, to
	}
	figures = make([][]float64, len(s.points[0]))
	for i := range figures {
		for _, p := range s.points {
			figures[i] = append(figures[i], float64(p[i]))
		}
	}
	return figures, s.times[0], s.times[len(s.times)-1]
}
