// What a member tells its group about itself.

package redis

import (
	"testing"

	"github.com/cachesrv/cachesrv/core"
)

func TestAReplicaThatNeverTakesOverByItself(t *testing.T) {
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
	r.e.cluster.On, r.e.repl.Cluster = false, nil // it has joined none that it could leave
}
