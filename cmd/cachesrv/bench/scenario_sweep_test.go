// The sweep's ratios and summary, and large values on the wire.

package bench

import (
	"slices"
	"strings"
	"testing"
)

func TestSweepComparesWithTheBestPeer(t *testing.T) {
	r := &report{columns: make([]column, 4), entries: []entry{
		{workload: "a", rounds: withRatios([][]float64{{80, 10, 20}, {80, 99, 10}, {60, 10, 20}})}, // one lucky round is not the best peer
		{workload: "b", rounds: withRatios([][]float64{{10, 40, 20}})},
	}}
	r.summarizeSweep()
	r.settle()
	if a, b := r.entries[0].values, r.entries[1].values; !slices.Equal(a, []float64{80, 10, 20, 4}) || b[3] != 0.25 {
		t.Errorf("the rows are %v and %v", a, b)
	}
	if !strings.HasSuffix(r.notes[0], "geometric mean 1.00x, worst 0.25x (b)") {
		t.Error(r.notes[0])
	}
}

func TestSweep(t *testing.T) {
	servers := bothServers(t)
	r := result(t, "sweep", "--spawn", servers, "--loads", "set-1m,get-1m", "--keys", "4", "--rounds", "2", "--time", "40ms")
	if len(r.Targets) != 2 || r.Targets[0].Workload != "get-1m" || r.Targets[1].Workload != "set-1m" {
		t.Fatalf("the rows are %+v", r.Targets)
	}
	for _, row := range r.Targets {
		if ratio := row.Figures["ratio_to_best_peer"]; ratio == nil || *ratio <= 0 {
			t.Errorf("%s has no ratio", row.Workload)
		}
	}
	for want, args := range map[string][]string{
		"at least two targets": {"--spawn", "redis"},
		"not one of get-32-c1": {"--spawn", servers, "--loads", "get"},
	} {
		if _, err := call(t, append([]string{"sweep"}, args...)...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v: %v, want %q", args, err, want)
		}
	}
}

// Values that are sent from the pattern must arrive as they would have been encoded, in every protocol.
func TestSplicedValuesVerify(t *testing.T) {
	servers := bothServers(t)
	for _, protocol := range protocolNames[protoText:] {
		r := result(t, "--spawn", servers, "--protocol", protocol, "--verify", "--ttl", "1h", "--value-size", "9000-400000",
			"--keys", "40", "--connections", "2", "--pipeline", "40", "--ratio", "1:1", "--rounds", "1", "--duration", "1ms")
		for _, row := range r.Targets {
			if hits := row.Figures["hit_percent"]; hits == nil || *hits != 100 {
				t.Errorf("%s, %s: not all values were found", row.Target, protocol)
			}
		}
	}
}
