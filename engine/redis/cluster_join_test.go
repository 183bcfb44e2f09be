package redis

import (
	"errors"
	"testing"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/cluster"
	"github.com/cachesrv/cachesrv/engine/group"
	"github.com/cachesrv/cachesrv/engine/redis/internal/clusternode"
)

// TestProposalsOfANewNode: a proposal that is rejected because the node has not joined yet is retried, even if the node
// has joined by the time the rejection arrives. After that a rejection is final.
func TestProposalsOfANewNode(t *testing.T) {
	n := &newRig(t, core.Options{}).e.cluster
	n.Routes.Store(clusternode.NewRoutes(&cluster.State{}, "a", true))
	joined, err := (&cluster.State{}).Apply(&cluster.Change{Change: group.Change{Action: group.Join, ID: "a", Member: group.Member{ID: "a", Host: "h", Port: 1}}})
	if err != nil {
		t.Fatal(err)
	}
	unknown, tries := errors.New("there is no such node"), 0
	if err := n.RetryProposal(func() error {
		if tries++; tries > 1 {
			return nil
		}
		n.Routes.Store(clusternode.NewRoutes(joined, "a", true))
		return unknown
	}); err != nil {
		t.Errorf("a node that has just joined is told: %v", err)
	}
	if err := n.RetryProposal(func() error { return unknown }); !errors.Is(err, unknown) {
		t.Errorf("%v instead of %v", err, unknown)
	}
}
