// Package scaling decides how many nodes a cache should have, by target tracking (tracking.go) and by schedules
// (schedule.go). All functions are pure.
package scaling

import (
	"fmt"
	"math"
	"slices"
	"time"
)

// Two rules prevent flapping. Scale-out is quick and scale-in is slow. No node is removed unless the remaining ones
// would stay below the target with some headroom, even at the recent peak load.
const (
	outMinutes = 3   // above the target before a scale-out
	inMinutes  = 15  // below it before a scale-in
	inEnough   = 12  // of those minutes must have data
	room       = 0.9 // the share of the target that the remaining nodes may reach

	// Kept is how far back values can matter.
	Kept = inMinutes * time.Minute
)

// Value is what a metric was in the minute that begins with At.
type Value struct {
	At time.Time
	V  float64
}

// Tracking is a target tracking policy, for a metric that decreases as nodes are added.
type Tracking struct {
	Metric                  string
	Target                  float64
	OutCooldown, InCooldown time.Duration
	OnlyOut                 bool // it never removes nodes
}

// Size is the current capacity of a cache, and its limits.
type Size struct {
	Nodes, Min, Max int
	Since           time.Time // all nodes have been in service since then
	LastOut, LastIn time.Time // the last scale-out and scale-in by a policy
}

// Decision is the desired number of nodes. Reason is empty if that is unchanged.
type Decision struct {
	Nodes  int
	Reason string
}

// Decide applies the limits first and then the policies. It scales out if any policy wants to, and in if none objects.
func Decide(now time.Time, s Size, policies []Tracking, values [][]Value) Decision {
	switch {
	case s.Nodes < s.Min:
		return Decision{s.Min, fmt.Sprintf("minimum capacity was set to %d", s.Min)}
	case s.Nodes > s.Max:
		return Decision{s.Max, fmt.Sprintf("maximum capacity was set to %d", s.Max)}
	}
	best := Decision{Nodes: -1}
	for i, p := range policies {
		if d := p.decide(now, s, values[i]); d.Nodes > best.Nodes && (d.Nodes > s.Nodes || !p.OnlyOut) {
			best = d
		}
	}
	if n := min(max(best.Nodes, s.Min), s.Max); best.Nodes >= 0 && n != s.Nodes {
		return Decision{n, best.Reason}
	}
	return Decision{Nodes: s.Nodes}
}

func (p Tracking) decide(now time.Time, s Size, values []Value) Decision {
	last := func(minutes int) (list []float64) {
		for _, v := range values {
			if !v.At.Before(s.Since) && !v.At.Before(now.Add(-time.Duration(minutes)*time.Minute)) {
				list = append(list, v.V)
			}
		}
		return list
	}
	if list := last(outMinutes); len(list) >= outMinutes && slices.Min(list) > p.Target {
		if now.Sub(s.LastOut) < p.OutCooldown {
			return Decision{Nodes: s.Nodes}
		}
		mean := 0.0
		for _, v := range list {
			mean += v / float64(len(list))
		}
		return Decision{max(s.Nodes+1, p.needed(s.Nodes, mean, p.Target)),
			fmt.Sprintf("%s was above %.4g for %d minutes, with an average of %.4g", p.Metric, p.Target, outMinutes, mean)}
	}
	if list := last(inMinutes); len(list) >= inEnough && now.Sub(s.Since) >= Kept && now.Sub(s.LastIn) >= p.InCooldown {
		most := slices.Max(list)
		if n := p.needed(s.Nodes, most, room*p.Target); n < s.Nodes {
			return Decision{n, fmt.Sprintf("%s was at most %.4g for %d minutes, and the target is %.4g", p.Metric, most, inMinutes, p.Target)}
		}
	}
	return Decision{Nodes: s.Nodes}
}

// needed returns the number of nodes at which the current load would give the metric a target value.
func (p Tracking) needed(nodes int, value, share float64) int {
	return int(min(math.Ceil(float64(nodes)*value/share), 1e6))
}
