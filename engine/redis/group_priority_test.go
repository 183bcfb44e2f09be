// Tests of the failover priority that a member reports to its group.

package redis

import (
	"testing"

	"github.com/cachesrv/cachesrv/core"
)

func TestReplicaExcludedFromAutomaticFailover(t *testing.T) {
	r := newRig(t, core.Options{})
	if got := r.e.repl.Group.Place().Priority; got != 100 {
		t.Errorf("priority %d", got)
	}
	if err := r.set.Set("cluster-replica-no-failover", "yes"); err != nil {
		t.Fatal(err)
	}
	if got := r.e.repl.Group.Place().Priority; got != 100 {
		t.Errorf("outside of a cluster: priority %d", got)
	}
	r.e.cluster.Enable()
	if got := r.e.repl.Group.Place().Priority; got != 0 {
		t.Errorf("priority %d", got)
	}
	r.e.cluster.On, r.e.repl.Cluster = false, nil // it has not joined a cluster that it could leave
}
