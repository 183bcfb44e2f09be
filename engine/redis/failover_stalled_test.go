// FAILOVER outside a group, while a script does not end.

package redis

import (
	"net"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

func TestFailoverGivesUpOnAnEndlessScript(t *testing.T) {
	primary, replica := newFaultyServer(t, "BUSY_REPLY_THRESHOLD=3600000"), newFaultyServer(t)
	host, port, _ := net.SplitHostPort(primary.address)
	replica.want("+OK", "REPLICAOF", host, port)
	replica.await("master_link_status", "up")
	primary.send(harness.Command("EVAL", endless, "1", "half"))
	eventually(t, "the script runs", func() bool { return primary.e.scripts.longest() > 0 })

	primary.want("+OK", "FAILOVER")
	primary.want("+OK", "FAILOVER", "ABORT")
	primary.await("master_failover_state", "no-failover")
	primary.want("+OK", "FAILOVER", "TIMEOUT", "1")
	primary.await("master_failover_state", "no-failover")
	if role := replica.field("role"); role != "slave" {
		t.Errorf("the replica is a %s", role)
	}
}
