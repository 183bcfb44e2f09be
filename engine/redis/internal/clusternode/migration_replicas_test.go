package clusternode

import (
	"errors"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/engine/cluster"
	"github.com/cachesrv/cachesrv/engine/group"
)

func TestNeededReplicas(t *testing.T) {
	shardOf := func(replicas string) *cluster.Shard {
		g := &group.State{Primary: "primary", Members: []group.Member{{ID: "primary"}}}
		for _, id := range strings.Fields(replicas) {
			g.Members = append(g.Members, group.Member{ID: id, InStep: strings.Contains(id, "synced"), Stays: strings.Contains(id, "stays")})
		}
		return &cluster.Shard{Group: g}
	}
	for _, c := range []struct {
		from, to string
		needed   int
		err      error
	}{
		{"synced", "", 0, nil},
		{"synced", "synced1 synced2 behind down", 2, nil},
		{"synced", "behind down", 0, errNoneInSync},
		{"synced", "down", 0, errReplicasDown},
		{"synced", "synced-stays behind", 0, errNoneInSync},
		{"synced", "synced-stays", 1, nil},
		{"behind", "down", 0, errReplicasDown},
		{"down", "down", 0, nil},
		{"", "down", 0, nil},
		{"", "synced", 1, nil},
	} {
		s := &cluster.State{Down: []string{"down"}}
		needed, err := neededReplicas(s, shardOf(c.to), replicated(s, shardOf(c.from)))
		if len(needed) != c.needed || !errors.Is(err, c.err) {
			t.Errorf("from %q to %q: %d replicas, %v", c.from, c.to, len(needed), err)
		}
	}
}
