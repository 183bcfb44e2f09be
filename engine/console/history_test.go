package console

import (
	"math"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/engine/stat"
)

func TestHistory(t *testing.T) {
	total := 0.0
	h := newHistory(func(give func(stat.Sample)) {
		give(stat.Sample{Name: "hits_total", Value: total, Labels: []stat.Label{{Name: "of", Value: "a"}}})
		give(stat.Sample{Name: "hits_total", Value: 2 * total, Labels: []stat.Label{{Name: "of", Value: "b"}}})
	}, []chart{{figures: []figure{
		{"all", func(i interval) float64 { return i.grown("hits_total") }},
		{"b", func(i interval) float64 { return i.grown("hits_total", "of", "b") }},
		{"none", level("nosuch")},
	}}})
	for i := range kept + 100 {
		if total += 10; i == kept+50 {
			total = 1 // the statistics were reset
		}
		h.tick()
	}
	figures, _, _ := h.past(false)
	if len(figures) != 3 || len(figures[0]) != kept || figures[0][0] != 30 || figures[1][0] != 20 || !math.IsNaN(figures[2][0]) {
		t.Fatalf("%d figures, of which the first %v", len(figures), figures)
	}
	if at := kept - 50; figures[0][at] != 3 {
		t.Errorf("after a reset: %v", figures[0][at])
	}
	if day, _, _ := h.past(true); len(day[0]) != (kept+100)/dayFactor {
		t.Errorf("%d points of the day", len(day[0]))
	}
	h.close()
	before := h.latest.at
	h.latest.at = time.Time{}
	if h.now(); h.latest.at.After(before) {
		t.Error("statistics are read after the end")
	}
	h.record() // ends at once
}

func TestMost(t *testing.T) {
	read := func(counts ...uint64) reading {
		h := &stat.Histogram{Bounds: []float64{1, 2, 4}, Counts: counts}
		return reading{all: map[string][]stat.Sample{"h": {{Histogram: h}, {Histogram: h}}}}
	}
	for _, test := range []struct {
		from, to reading
		want     float64
	}{{reading{}, read(99, 1, 0, 0), 1}, {read(99, 0, 0, 0), read(99, 0, 5, 0), 4}, {reading{}, read(90, 8, 2, 0), 4}} {
		if got := (interval{test.from, test.to}).quantile("h", 0.99); got != test.want {
			t.Errorf("%v, want %v", got, test.want)
		}
	}
	if got := (interval{read(1, 0, 0, 0), read(1, 0, 0, 0)}).quantile("h", 0.99); !math.IsNaN(got) {
		t.Errorf("of nothing: %v", got)
	}
}
