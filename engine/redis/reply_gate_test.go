// Tests of the reply barrier for replies that depend on no change.

package redis

import (
	"testing"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/redis/internal/replication"
)

// An event loop that has stalled asks the gate for position 1 before it sends a reply. Until the first write, nothing
// would ever wake a client that is held for it.
func TestLateReplyPassesAnEmptyLog(t *testing.T) {
	for _, policy := range []string{"always", "everysec", "no"} {
		l := mustStart(t, t.TempDir(), "appendfsync", policy)
		gate := replication.ReplyGate{File: l.e.data.Log(), Group: &l.e.repl.Group}
		if end := l.e.repl.Changes.End(); end != 0 {
			t.Fatalf("%s: the log of a new server ends at %d", policy, end)
		}
		if got := gate.Reach(1); got != engine.Open {
			t.Errorf("%s: a late reply gets the answer %d", policy, got)
		}
		if got := gate.Reach(100); got != engine.Shut {
			t.Errorf("%s: a change that is not in the file gets the answer %d", policy, got)
		}
	}
}
