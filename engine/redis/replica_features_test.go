package redis

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// A new write command must be known to the filter, or be recorded as commands that Redis 7.0 has.
func TestStreamFilterKnowsEveryNewerWrite(t *testing.T) {
	for _, cmd := range command.NewTable(families()).All {
		if cmd.Flags&command.Write != 0 && cmd.Since >= "7.2" && cmd.Needs == 0 {
			t.Errorf("the row of %s (since %s) does not say what a replica needs", cmd.Name, cmd.Since)
		}
	}
}

func TestReplicationLagInInfo(t *testing.T) {
	primary, replica := newReplNode(t), newReplNode(t)
	replica.follow(primary)
	replica.awaitSync(primary)
	lags := func() (ms int, seconds float64) {
		_, text, _ := strings.Cut(primary.field("slave0"), ",lag_ms=")
		if _, err := fmt.Sscan(text+" "+replica.field("slave_repl_lag_seconds"), &ms, &seconds); err != nil {
			t.Fatal(err)
		}
		return ms, seconds
	}
	func() {
		replica.e.repl.Replica.Step.Lock() // stalls the applier
		defer replica.e.repl.Replica.Step.Unlock()
		primary.c.want("+OK\r\n", "set", "k", "v")
		eventually(t, "both report a lag", func() bool { ms, seconds := lags(); return ms >= 50 && seconds >= 0.05 })
	}()
	eventually(t, "both report none", func() bool { ms, seconds := lags(); return ms == 0 && seconds == 0 })
}
