// The conditions in INFO, stats and the metrics.

package condition

import (
	"strings"

	"github.com/cachesrv/cachesrv/engine/stat"
)

// Rows returns the statistics that both engines report.
func Rows[F any](list func(F) List) []stat.Row[F] {
	joined := func(from F, separator string, text func(Condition) string) string {
		var all []string
		for _, c := range list(from) {
			all = append(all, text(c))
		}
		return strings.Join(all, separator)
	}
	return []stat.Row[F]{
		stat.Gauge("health_ready", "1 while /readyz succeeds.", "", func(from F) any { return flag(list(from).NotReady() == "") }),
		stat.Text("health_conditions", func(from F) any {
			if len(list(from)) == 0 {
				return "none"
			}
			return joined(from, ",", func(c Condition) string { return string(c.Name) })
		}),
		stat.Text("health_reason", func(from F) any {
			if len(list(from)) == 0 { // Memcached clients cannot parse a statistic without a value
				return nil
			}
			return joined(from, "; ", func(c Condition) string { return string(c.Name) + ": " + c.Reason })
		}),
		stat.Gauge("health_election", "How conditions affect this server in an election: 0 not at all, 1 later choice, 2 last choice, 3 never promoted.", "", func(from F) any {
			e := list(from).Worst().Election
			return stat.Shown{Text: e.String(), Value: float64(e)}
		}),
		stat.Gauge("health_step_down", "1 while this primary should hand over its role.", "", func(from F) any { return flag(list(from).StepDown() != "") }),
	}
}

// Samples gives monitoring one sample for every known condition.
func (l List) Samples(give func(stat.Sample)) {
	for _, name := range names {
		give(stat.Sample{Name: "health_condition", Kind: stat.KindGauge, Help: "1 while the server has the condition.",
			Labels: []stat.Label{{Name: "condition", Value: string(name)}}, Value: float64(flag(l.Has(name)))})
	}
}

func flag(on bool) int {
	if on {
		return 1
	}
	return 0
}
