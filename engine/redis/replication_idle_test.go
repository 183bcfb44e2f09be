// Tests of replication links with repl-idle-ack-period.

package redis

import (
	"regexp"
	"testing"
)

// The periods are so long that only the write can cause the last acknowledgement.
func TestAnIdleReplicaAcknowledgesTheNextWrite(t *testing.T) {
	t.Parallel()
	primary, replica := newReplNode(t), newReplNode(t)
	for _, name := range []string{"repl-timeout", "repl-ping-replica-period", "repl-idle-ack-period"} {
		primary.setting(name, "3600")
		replica.setting(name, "3600")
	}
	replica.follow(primary)
	replica.awaitSync(primary)
	skipping := regexp.MustCompile(`,lag=([2-9]|\d\d+),lag_ms=0$`)
	eventually(t, "the replica skips acknowledgements", func() bool { return skipping.MatchString(primary.field("slave0")) })
	primary.c.want("+OK\r\n", "set", "k", "v")
	end := primary.e.repl.Changes.End()
	eventually(t, "the write is acknowledged", func() bool { return primary.e.acks(end, false).replicas == 1 })
}
