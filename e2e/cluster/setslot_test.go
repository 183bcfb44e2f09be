// SETSLOT on a primary with a replica.

package cluster

import (
	"strings"
	"syscall"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

func TestSetslotReachesReplicas(t *testing.T) {
	t.Parallel()
	a, _, replica, _, idB := halves(t)
	harness.CaughtUp(t, a, replica)
	tell(t, a, "CLUSTER", "SETSLOT", 100, "MIGRATING", idB, "TIMEOUT", 0)
	if got := marks(t, replica); got != "100->-"+idB+"]" {
		t.Errorf("the replica shows the open slots %q", got)
	}
	tell(t, a, "CLUSTER", "SETSLOT", 100, "STABLE")
	if got := marks(t, replica); got != "" {
		t.Errorf("after STABLE the replica shows %q", got)
	}
	if got := tell(t, a, "CONFIG", "SET", "dual-channel-replication-enabled", "yes"); got != "OK" {
		t.Errorf("CONFIG SET: %s", got)
	}

	replica.Signal(t, syscall.SIGSTOP)
	defer replica.Signal(t, syscall.SIGCONT)
	if _, err := ask(a, "CLUSTER", "SETSLOT", 100, "MIGRATING", idB, "TIMEOUT", 100); err == nil || !strings.HasPrefix(err.Error(), "NOREPLICAS") || marks(t, a) != "" {
		t.Errorf("with a paused replica: %v, open slots %q", err, marks(t, a))
	}
}
