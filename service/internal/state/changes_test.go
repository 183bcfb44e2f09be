//go:build linux

// The events that describe a modification.

package state_test

import (
	"fmt"
	"testing"

	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
)

func TestDescribeChanges(t *testing.T) {
	was, is := statetest.Sharded(2), statetest.Sharded(2)
	is.Shards[0].Nodes[2].Leaving = true
	is.Shards[0].Nodes = append(is.Shards[0].Nodes, &records.Node{ID: "meanwhile", Temporary: true})
	is.NodeType, is.TLS, is.Tokens, is.SecurityGroups = "cache.t4g.small", true, []string{"secret"}, []string{"sg-a"}
	want := "[Removed cache node shop-0001-003 Node type changed from cache.t4g.micro to cache.t4g.small Security groups changed from none to sg-a " +
		"Encryption in transit changed from off to required AUTH token changed]"
	if got := fmt.Sprint(records.DescribeChanges(was, is)); got != want {
		t.Error(got)
	}
}
