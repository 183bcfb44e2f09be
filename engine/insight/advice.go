// Advice: the advisor's answers, as lines and as samples.

package insight

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/engine/stat"
)

// shownModel is a model with what its rows need besides.
type shownModel struct {
	*model
	hits   float64
	memory int64
}

var modelRows = []stat.Row[shownModel]{
	stat.Gauge("hits", "Estimated hit rate with a different memory limit or policy, simulated on a sample of keys.", "simulated_hit_ratio", func(m shownModel) any {
		return stat.Shown{Text: percent(m.hits), Value: m.hits}
	}),
	stat.Text("memory", func(m shownModel) any { return m.memory }),
	stat.Text("factor", func(m shownModel) any { return strconv.FormatFloat(m.Factor, 'g', -1, 64) }),
	stat.Text("policy", func(m shownModel) any { return m.Policy }),
}

// Advise compares memory and policies, a line each, behind one that says what is measured. What is learnt so far is told; the first minutes say little.
func (in *Insight) Advise() []Line {
	in.mu.Lock()
	defer in.mu.Unlock()
	now := time.Now()
	in.collect(now)
	a := &in.advisor
	switch {
	case a.models != nil:
	case in.store.MaxMemory() == 0:
		return []Line{{About: true, Figures: "maxmemory is 0, so nothing is evicted and more memory would not help. Set a limit to start estimating the hit rate at half and double that limit"}}
	default:
		return []Line{{About: true, Figures: fmt.Sprintf("not enough keys to compare yet: %d are required", fewItems)}}
	}
	lines := []Line{{About: true, Figures: in.measured(now)}}
	if a.expected < enough {
		return append(lines, Line{About: true, Figures: fmt.Sprintf("not enough lookups to compare yet: %d are required", enough)})
	}
	for _, m := range a.shown() {
		lines = append(lines, Line{Figures: strings.TrimSpace(figures(modelRows, m))})
	}
	return append(lines, Line{About: true, Figures: a.words()})
}

func (in *Insight) measured(now time.Time) string {
	a := &in.advisor
	hits := "no lookups yet"
	if a.all >= 1 {
		hits = percent(a.found/a.all) + " hits measured"
	}
	return fmt.Sprintf("%s; simulated with 1 key in %d for %s, %.0f sampled lookups", hits, 1<<a.bits, now.Sub(a.since).Round(time.Second), a.expected)
}

// shown gives all models, in the order of memory, the policy in force first.
func (a *advisor) shown() []shownModel {
	list := make([]shownModel, len(a.models))
	for i, m := range a.models {
		list[i] = shownModel{m, a.ratio(m), int64(m.Factor * float64(a.base.limit))}
	}
	return list
}

// enough is how many look-ups of followed keys there must be to say anything.
const enough = 1000

// words says what the figures come to.
func (a *advisor) words() string {
	var half, now, double, other *shownModel
	list := a.shown()
	for i := range list {
		m := &list[i]
		switch {
		case m.Factor == 1 && (m.Policy == a.base.policy || now == nil):
			now = m
		case m.Factor == 1 && (other == nil || m.hits > other.hits):
			other = m
		case m.Policy != list[0].Policy:
		case m.Factor < 1:
			half = m
		default:
			double = m
		}
	}
	text := fmt.Sprintf("half the memory: %+.1f points; double: %+.1f points", 100*(half.hits-now.hits), 100*(double.hits-now.hits))
	if other != nil && other.hits > now.hits+0.01 {
		text += fmt.Sprintf("; maxmemory-policy %s: %+.1f points", other.Policy, 100*(other.hits-now.hits))
	}
	return text
}

// samples gives them to monitoring.
func (a *advisor) samples(give func(stat.Sample)) {
	if a.expected < enough {
		return
	}
	for _, m := range a.shown() {
		stat.Samples(modelRows, m, give, stat.Label{Name: "memory", Value: strconv.FormatFloat(m.Factor, 'g', -1, 64)}, stat.Label{Name: "policy", Value: m.Policy})
	}
}
