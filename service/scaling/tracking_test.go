package scaling

import (
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"strings"
	"testing"
	"time"
)

var noon = time.Date(2026, 5, 4, 12, 0, 0, 0, time.UTC)

// minutes returns values for the minutes until noon.
func minutes(values ...float64) (list []Value) {
	for i, v := range values {
		list = append(list, Value{noon.Add(time.Duration(i-len(values)) * time.Minute), v})
	}
	return list
}

func steady(v float64) []float64 {
	list := make([]float64, inMinutes)
	for i := range list {
		list[i] = v
	}
	return list
}

func TestDecide(t *testing.T) {
	half, long := Tracking{Metric: "load", Target: 50, OutCooldown: 5 * time.Minute, InCooldown: 5 * time.Minute}, noon.Add(-time.Hour)
	onlyOut := half
	onlyOut.OnlyOut = true
	for name, c := range map[string]struct {
		change   func(s *Size)
		policies []Tracking
		values   [][]Value
		nodes    int
		reason   string
	}{
		"much to do":                   {nil, []Tracking{half}, [][]Value{minutes(60, 70, 80)}, 6, "load was above 50 for 3 minutes, with an average of 70"},
		"much to do for two minutes":   {nil, []Tracking{half}, [][]Value{minutes(50, 70, 80)}, 4, ""},
		"somewhat too much":            {nil, []Tracking{half}, [][]Value{minutes(51, 51, 51)}, 5, "with an average of 51"},
		"little to do":                 {nil, []Tracking{half}, [][]Value{minutes(steady(20)...)}, 2, "load was at most 20 for 15 minutes, and the target is 50"},
		"no room for those that stay":  {nil, []Tracking{half}, [][]Value{minutes(steady(36)...)}, 4, ""},
		"one busy minute":              {nil, []Tracking{half}, [][]Value{minutes(append(steady(20), 40, 20)...)}, 4, ""},
		"too little known":             {nil, []Tracking{half}, [][]Value{minutes(steady(1)[:11]...)}, 4, ""},
		"nodes have just come":         {func(s *Size) { s.Since = noon.Add(-2 * time.Minute) }, []Tracking{half}, [][]Value{minutes(90, 90, 90)}, 4, ""},
		"nodes came by a policy":       {func(s *Size) { s.LastOut = noon.Add(-4 * time.Minute) }, []Tracking{half}, [][]Value{minutes(90, 90, 90)}, 4, ""},
		"nodes went by a policy":       {func(s *Size) { s.LastIn = noon.Add(-4 * time.Minute) }, []Tracking{half}, [][]Value{minutes(steady(1)...)}, 4, ""},
		"nodes went, and are missing":  {func(s *Size) { s.LastIn = noon.Add(-4 * time.Minute) }, []Tracking{half}, [][]Value{minutes(60, 70, 80)}, 6, "above"},
		"at most":                      {func(s *Size) { s.Max = 5 }, []Tracking{half}, [][]Value{minutes(90, 90, 90)}, 5, "above"},
		"at least":                     {func(s *Size) { s.Min = 3 }, []Tracking{half}, [][]Value{minutes(steady(0)...)}, 3, "at most"},
		"fewer than there should be":   {func(s *Size) { s.Min = 7 }, nil, nil, 7, "minimum capacity was set to 7"},
		"more than there should be":    {func(s *Size) { s.Max = 2 }, nil, nil, 2, "maximum capacity was set to 2"},
		"nothing is known":             {nil, []Tracking{half}, [][]Value{nil}, 4, ""},
		"no policy":                    {nil, nil, nil, 4, ""},
		"never fewer":                  {nil, []Tracking{onlyOut}, [][]Value{minutes(steady(1)...)}, 4, ""},
		"one objects to fewer":         {nil, []Tracking{half, half}, [][]Value{minutes(steady(1)...), minutes(steady(40)...)}, 4, ""},
		"one that adds does not":       {nil, []Tracking{half, onlyOut}, [][]Value{minutes(steady(20)...), minutes(steady(40)...)}, 2, "at most"},
		"the one that wants most wins": {nil, []Tracking{half, half, half}, [][]Value{minutes(55, 55, 55), minutes(steady(1)...), minutes(80, 80, 80)}, 7, "with an average of 80"},
	} {
		s := Size{Nodes: 4, Min: 1, Max: 9, Since: long}
		if c.change != nil {
			c.change(&s)
		}
		if got := Decide(noon, s, c.policies, c.values); got.Nodes != c.nodes || !strings.Contains(got.Reason, c.reason) || (got.Reason == "") != (c.reason == "") {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

// simulation is a cache under a load curve.
type simulation struct {
	load  func(minute int, by *rand.Rand) float64 // in percent of what one node can do
	after int                                     // minutes until a change is done
}

// run simulates days under a policy with a target of 60 %. It returns the number of scaling events, the peak
// utilization, the longest time above the target, the number of changes reversed within an hour, and the mean capacity
// relative to the minimum needed.
func (s simulation) run(days int) (changes int, most float64, behind, regrets int, nodes, ideal float64) {
	by := rand.New(rand.NewPCG(1, 2))
	size, policy := Size{Nodes: 3, Min: 1, Max: 20, Since: noon}, Tracking{Metric: "load", Target: 60, OutCooldown: 5 * time.Minute, InCooldown: 5 * time.Minute}
	var values []Value
	ready, next, row, last, before := 0, 0, 0, -1000, 0 // last and before: when the latest change was, and from how many nodes
	for m := range days * 24 * 60 {
		load := s.load(m, by)
		v := load / float64(size.Nodes)
		values = append(values, Value{noon.Add(time.Duration(m) * time.Minute), v})
		if nodes, ideal, most = nodes+float64(size.Nodes), ideal+max(1, math.Ceil(load/60)), max(most, v); v > 60 {
			row++
			behind = max(behind, row)
		} else {
			row = 0
		}
		now := noon.Add(time.Duration(m+1) * time.Minute)
		if next != 0 {
			if m < ready {
				continue
			}
			if next > size.Nodes {
				size.LastOut = now
			} else {
				size.LastIn = now
			}
			size.Nodes, size.Since, next = next, now, 0
		}
		if d := Decide(now, size, []Tracking{policy}, [][]Value{values[max(0, len(values)-30):]}); d.Nodes != size.Nodes {
			changes++
			if undone := d.Nodes <= before && before < size.Nodes || d.Nodes >= before && before > size.Nodes; undone && m-last < 60 {
				regrets++
			}
			next, ready, last, before = d.Nodes, m+s.after, m, size.Nodes
		}
	}
	minutes := float64(days * 24 * 60)
	return changes, most, behind, regrets, nodes / minutes, ideal / minutes
}

// flat is a constant load with noise.
func flat(_ int, by *rand.Rand) float64 { return 235 * (0.9 + 0.2*by.Float64()) }

// day goes from 60 at midnight to 600 at noon, and is never the same twice.
func day(minute int, by *rand.Rand) float64 {
	at := 2 * math.Pi * float64(minute%1440) / 1440
	return (330 - 270*math.Cos(at)) * (0.9 + 0.2*by.Float64())
}

// TestSimulation produces the manual's table, and checks that scaling neither flaps nor lags under several load curves.
func TestSimulation(t *testing.T) {
	manual, err := os.ReadFile("../../docs/service-monitoring.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name       string
		simulation simulation
		behind     int // the most minutes in a row above the target
	}{
		{"constant", simulation{flat, 2}, 10},
		{"constant, but twice as high from 18:00 to 20:00", simulation{func(m int, by *rand.Rand) float64 {
			if hour := m % 1440 / 60; hour == 18 || hour == 19 {
				return 2 * flat(m, by)
			}
			return flat(m, by)
		}, 2}, 15},
		{"from 60 at midnight to 600 at noon", simulation{day, 2}, 10},
	} {
		changes, most, behind, regrets, nodes, ideal := c.simulation.run(7)
		line := fmt.Sprintf("| %s | %d | %d | %d | %.1f, %.1f |", c.name, changes/7, regrets, behind, nodes, ideal)
		if regrets > 0 || behind > c.behind || nodes > 1.5*ideal {
			t.Errorf("it swings, is late or wastes: %s at most %.0f", line, most)
		}
		if !strings.Contains(string(manual), line) {
			t.Errorf("docs/service-monitoring.md does not have\n%s", line)
		}
	}
}
