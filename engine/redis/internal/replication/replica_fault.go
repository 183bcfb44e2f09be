// Faults of a replica: states in which it must not be promoted and is not ready.

package replication

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/engine/internal/condition"
)

// errReplicaFault ends a connection to the primary for a reason that is already logged and that Fault returns.
var errReplicaFault = errors.New("the replica has a fault")

// Fault returns the one-line reason why this replica must not be promoted and is not ready: it could not apply a write,
// or it refuses a full sync. It is empty on a healthy replica and on a primary.
func (f *Replica) Fault() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.link == nil {
		return ""
	}
	if reason := f.link.refusal.Load(); reason != nil {
		return *reason
	}
	return f.diverged
}

// hasDiverged reports whether the data can only be repaired by a full sync.
func (f *Replica) hasDiverged() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.diverged != ""
}

// repaired is called when a full sync has replaced the data.
func (f *Replica) repaired() {
	f.setDiverged("")
	f.mgr.Changes.aborted.Store(false)
	f.mgr.store.ForgetReadErrors()
}

// needsFullSync reports whether the data has diverged, or has lost values of its disk tier.
func (f *Replica) needsFullSync() bool {
	return f.hasDiverged() || condition.NeedsFullSync(f.mgr.store)
}

func (f *Replica) setDiverged(reason string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.diverged = reason
}

// diverge records that the stream could not be applied. The link ends, so the write is never acknowledged, and the next
// one asks for a full sync.
func (l *primaryLink) diverge(cause error) error {
	what, _, _ := strings.Cut(cause.Error(), ", with args") // health probes show the reason, and must not show data
	reason := oneLine("cannot apply a write from the primary (" + what + "). Waiting for a full sync")
	l.enter(stageConnect)
	l.since.Store(time.Now().UnixNano())
	l.f.setDiverged(reason)
	l.mgr.Primary.Stats.Failed.Add(1)
	l.mgr.log.Error("== CRITICAL == Replica is not ready: "+reason, "primary", l.address())
	return fmt.Errorf("%w: %w", errReplicaFault, cause)
}

// oneLine makes text that quotes keys, commands or paths safe for a line of INFO.
func oneLine(text string) string {
	return strings.Map(func(r rune) rune {
		if r < ' ' {
			return ' '
		}
		return r
	}, text)
}
