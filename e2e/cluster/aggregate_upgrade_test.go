//go:build campaign

// Aggregations on one shard of this program and one of the released one.

package cluster

import (
	"strconv"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

func TestUpgradeKeepsAggregating(t *testing.T) {
	var nodes []*harness.Server
	for _, bin := range []string{harness.ReleasedBin(t), harness.Bin(t)} {
		port := harness.FreeNodePort(t)
		args := append([]string{"--port=" + strconv.Itoa(port), "--cluster-enabled=yes"}, growingArgs...)
		nodes = append(nodes, harness.StartIn(t, t.TempDir(), "redis", bin, port, args...))
	}
	newPair(t, nodes[0], nodes[1])
	checkAggregations(t, nodes...)
}
