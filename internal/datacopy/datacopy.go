// What Copy and Import have in common: servers, progress and results.

// Package datacopy copies the keys and all other state of running Redis servers or clusters, and compares the result.
// Copy uses ordinary commands; Import replicates a cluster and pauses it for the cutover. Neither changes the source's
// data. Both end with their context; during a cutover, Import first completes its current request to the source.
package datacopy

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cachesrv/cachesrv/internal/client"
)

// Server is a server, or any node of a cluster.
type Server struct {
	Address string
	Client  client.Options
}

// Result describes a target that has been compared with its source.
type Result struct {
	Keys        int64             // of the source, all of which the target has
	Lost        map[string]string // the states that are incomplete, each with the reason
	PausedUntil time.Time         // of Import: when the source accepts writes again
}

// Progress receives events on the caller's goroutine. It may be nil.
type Progress func(Event)

// Event reports progress.
type Event struct {
	Step        Step
	Message     string // one line for users
	Done, Total int64  // keys, of Copying and Comparing; the total is an estimate
}

// Step is the kind of an Event.
type Step string

const (
	Started   Step = "started"
	Copying   Step = "copying"
	Copied    Step = "copied"
	Following Step = "following" // changes are copied until the caller ends that
	Paused    Step = "paused"
	Comparing Step = "comparing"
	Compared  Step = "compared"
	Finished  Step = "finished"
	Warning   Step = "warning"
)

// countInterval is the time between two events with key counts.
const countInterval = 2 * time.Second

func (p Progress) report(step Step, format string, args ...any) {
	if p != nil {
		p(Event{Step: step, Message: fmt.Sprintf(format, args...)})
	}
}

func (p Progress) reportCount(step Step, done, total int64) {
	if p != nil {
		p(Event{step, fmt.Sprintf("%s: %d of about %d keys", step, done, total), done, total})
	}
}

// interrupted returns stopped in place of an error that the end of the context has caused.
func interrupted(ctx context.Context, err, stopped error) error {
	if err != nil && ctx.Err() != nil && !errors.Is(err, stopped) {
		return stopped
	}
	return err
}
