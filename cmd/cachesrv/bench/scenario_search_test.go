// The search scenario on two servers.

package bench

import (
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

func TestSearchScenario(t *testing.T) {
	t.Parallel() // servers of its own
	args := []string{"search", "redis://" + harness.Redis(t).Addr, "redis://" + harness.Redis(t).Addr,
		"--documents", "400", "--duration", "1ms", "--rounds", "1"}
	r := result(t, args...)
	if len(r.Targets) != 2*(1+len(searchWorkloads)) {
		t.Fatalf("the report has %d lines", len(r.Targets))
	}
	r.within(t, 1, map[string][2]float64{"results": {400, 400}, "bytes_per_document": {100, 10_000}})
	r.within(t, 3, map[string][2]float64{"results": {documentsPerUser, documentsPerUser}})
	if _, err := call(t, append(args, "--only", "none")...); err == nil || !strings.Contains(err.Error(), "--only") {
		t.Errorf("an unknown workload: %v", err)
	}
}
