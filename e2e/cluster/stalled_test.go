// A shard whose primary is stuck in a script.

package cluster

import (
	"fmt"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// TestStuckPrimaryIsReplaced lets the timeout replace the first primary, and CLUSTER FAILOVER the second.
func TestStuckPrimaryIsReplaced(t *testing.T) {
	t.Parallel()
	primary := start(t, harness.FreeNodePort(t), "--failover-stall-timeout=2000")
	replica := start(t, harness.FreeNodePort(t), "--failover-stall-timeout=0")
	primary.AwaitReady(t)
	replica.AwaitReady(t)
	tell(t, primary, "CLUSTER", "ADDSLOTSRANGE", 0, 16383)
	meet(t, primary, replica)
	tell(t, replica, "CLUSTER", "REPLICATE", tell(t, primary, "CLUSTER", "MYID"))
	for round := range 2 {
		primary.AwaitInfo(t, "group_heirs", "1")
		replica.AwaitInfo(t, "health_conditions", "none")
		harness.Eventually(t, harness.Patience, "the primary accepts a write", func() (bool, string) {
			_, err := ask(primary, "SET", "{k}kept", round)
			return err == nil, fmt.Sprint(err)
		})
		primary.Dial(t).Send(harness.Command("EVAL", "redis.call('SET', KEYS[1], 1) redis.log(redis.LOG_WARNING, 'it has written') while true do end", "1", "{k}half"))
		primary.AwaitOutput(t, "it has written", harness.Patience)
		if round == 1 {
			tell(t, replica, "CLUSTER", "FAILOVER")
		}
		primary, replica = replica, primary
		primary.AwaitInfo(t, "role", "master")
		replica.AwaitInfo(t, "role", "slave")
		harness.Eventually(t, harness.Patience, "the new primary has the acknowledged write, and not the script's", func() (bool, string) {
			got, err := ask(primary, "MGET", "{k}kept", "{k}half")
			return fmt.Sprint(got) == fmt.Sprintf("[%d <nil>]", round), fmt.Sprint(got, err)
		})
	}
}
