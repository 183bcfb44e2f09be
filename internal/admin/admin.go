// Admin: the entry point, and the progress that it reports.

// Package admin changes the membership and the slots of clusters and groups, for the command line, the service and
// other controllers. It never chooses a primary for a running shard.
//
// An operation keeps no state of its own: it reads the servers' state and takes the steps that are missing. It can
// therefore be canceled at any point, and repeating it with the same options completes it. Canceling does not stop a
// slot migration that the servers have begun. Run one operation on a cluster at a time.
package admin

import (
	"errors"
	"fmt"

	"github.com/cachesrv/cachesrv/internal/client"
)

// Admin runs operations. It is safe for concurrent use if Progress is.
type Admin struct {
	Client   client.Options
	Progress func(Event) // called on the caller's goroutine; may be nil
}

// Event reports progress.
type Event struct {
	Step    Step
	Node    string // the address that it concerns, if any
	Message string // one line for users
}

// Step is the kind of an Event.
type Step string

const (
	StartingOver    Step = "StartingOver"
	SlotsAssigned   Step = "SlotsAssigned"
	SlotsUnassigned Step = "SlotsUnassigned"
	NodeJoined      Step = "NodeJoined"
	ReplicaAttached Step = "ReplicaAttached"
	Migrating       Step = "Migrating"
	OnlyCopy        Step = "OnlyCopy" // a warning: slots move to a primary without a replica
	Migrated        Step = "Migrated"
	NodeRemoved     Step = "NodeRemoved"
	Ready           Step = "Ready"
	Unchanged       Step = "Unchanged" // there was nothing to do
)

// Result counts the slots that one call has changed, also if it fails.
type Result struct {
	Migrated   int // with their keys
	Assigned   int // they had no owner, and are empty
	Unassigned int // their owner was down when it was removed
}

// ErrNotMember means that the cluster has no node of a name.
var ErrNotMember = errors.New("not a node of this cluster")

func (a *Admin) report(step Step, node, format string, args ...any) {
	if a.Progress != nil {
		a.Progress(Event{step, node, fmt.Sprintf(format, args...)})
	}
}
