// Faults of a group's replica: states in which it must not be promoted and is not ready.

package memcached

import (
	"errors"
	"strings"
	"sync"
)

var (
	errUnknownRecord = errors.New("the primary sent a record that this version does not support")
	errNoRoom        = errors.New("an item from the primary does not fit. Give this server the primary's memory limit and item-size-max")

	// errFault ends a link for a reason that has been logged and that faults.reason returns.
	errFault = errors.New("the replica has a fault")
)

// faults outlive a link, because they describe the items.
type faults struct {
	mu       sync.Mutex // guards what follows; a leaf
	stuck    string     // why the next record could not be applied
	fullSync bool       // only a full sync gets past that record
	refusal  string     // why a full sync is refused
}

// reason returns one line, which is empty on a healthy member.
func (f *faults) reason() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.refusal != "" {
		return f.refusal
	}
	return f.stuck
}

func (f *faults) state() (fullSync, refused bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.fullSync, f.refusal != ""
}

// setStuck and setRefusal report whether the fault is new. An empty reason clears it.
func (f *faults) setStuck(reason string, fullSync bool) (isNew bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	isNew = f.stuck != reason
	f.stuck, f.fullSync = reason, fullSync
	return isNew
}

func (f *faults) setRefusal(reason string) (isNew bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	isNew = f.refusal == ""
	f.refusal = strings.Join(strings.Fields(reason), " ") // a path may contain a line break
	return isNew
}

func (f *faults) clear() {
	f.setStuck("", false)
	f.setRefusal("")
}

// cannotApply records that a record failed. The record has changed nothing and the link ends before it is acknowledged,
// so the replica's position stays true. An item that did not fit is retried with a partial resync, which keeps the
// other items; an unknown record would fail again.
func (r *replica) cannotApply(cause error) error {
	if !r.e.group.on {
		return cause
	}
	reason := "cannot apply a write from the primary: " + cause.Error()
	if r.e.group.faults.setStuck(reason, !errors.Is(cause, errNoRoom)) {
		r.e.log.Error("the replica is not ready: "+reason, "primary", r.primary)
	}
	return errFault
}
