// Package scaling decides how many nodes a cache should have: by a metric that is to stay near a target (tracking.go), and by the clock (schedule.go).
// It measures nothing and changes nothing; all functions are pure.
package scaling

import (
	"fmt"
	"math"
	"slices"
	"time"
)

// Two rules keep it from swinging to and fro. Nodes are added soon and removed late; and none is removed unless those that stay would have some room
// below the target, even at the highest load of the last while.
const (
	outMinutes = 3   // above the target, until nodes come
	inMinutes  = 15  // below it, until some go
	inEnough   = 12  // of those have to be known
	room       = 0.9 // of the target is as much as is asked of those that stay

	// Kept is how far back values can matter.
	Kept = inMinutes * time.Minute
)

// Value is what a metric was in the minute that begins with At.
type Value struct {
	At time.Time
	V  float64
}

// Tracking is a policy: the metric, which falls as nodes come, is to stay near the target.
type Tracking struct {
	Metric                  string
	Target                  float64
	OutCooldown, InCooldown time.Duration
	OnlyOut                 bool // it never removes nodes
}

// Size is a cache as it is.
type Size struct {
	Nodes, Min, Max int
	Since           time.Time // all of these nodes serve
	LastOut, LastIn time.Time // when nodes came and went by a policy
}

// Decision is how many nodes there should be. Without a change it has no reason.
type Decision struct {
	Nodes  int
	Reason string
}

// Decide looks at the bounds first, then at all policies: nodes come if one of them wants it, and go if none objects.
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

// needed is how many nodes have no more than a share each of the load that now gives the metric its value.
func (p Tracking) needed(nodes int, value, share float64) int {
	return int(min(math.Ceil(float64(nodes)*value/share), 1e6))
}
