//go:build linux

// What differs for the snapshots of serverless caches, whose shards change without notice to the caller.

package backups

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// Saving reports whether a snapshot of the cache other than a final one is being saved, or is waiting for that.
func Saving(s *state.State, c *records.Cache) bool {
	return slices.ContainsFunc(s.Snapshots().All(), func(r *records.Snapshot) bool {
		return r.Status == records.StatusCreating && r.CopyOf == "" && !r.Final && records.KeyOf(r.Of) == records.KeyOf(c)
	})
}

// awaitShards returns the snapshot with the shards that its cache has after the current move or resharding. Shards that
// are saved one after the other during a migration could miss keys. No other step starts while the snapshot is pending.
func awaitShards(s *state.State, r *records.Snapshot) (*records.Snapshot, error) {
	if !r.Of.Scaling() {
		return r, nil
	}
	var c *records.Cache
	s.Await(s.Ctx, TransferLimit, func() bool {
		c = s.CacheAt(records.KeyOf(r.Of))
		return c == nil || !c.Scaling()
	})
	switch {
	case s.Ctx.Err() != nil:
		return r, s.Ctx.Err()
	case c == nil || c.Status == records.StatusDeleting:
		return r, fmt.Errorf("%s was deleted while it was scaling", r.Of.ID)
	case c.Scaling():
		return r, fmt.Errorf("%s did not finish scaling", c.ID)
	}
	now, err := s.Snapshots().Change(r.Name, func(r *records.Snapshot) error {
		r.Of = c
		return nil
	})
	return cmp.Or(now, r), err
}

// usedMemory returns the memory that the primaries of a cache use, or 0 if one does not respond.
func usedMemory(s *state.State, of *records.Cache) (total int64) {
	c := s.CacheAt(records.KeyOf(of))
	if c == nil {
		return 0
	}
	for _, sh := range c.Shards {
		l, err := s.DialNode(c, sh.Primary, machine.PollTimeout)
		if err != nil {
			return 0
		}
		usage, err := l.Usage()
		if l.Socket.Close(); err != nil {
			return 0
		}
		total += usage.Used
	}
	return total
}

// Event records an event of a snapshot's cache. The snapshot of a serverless cache is a source of events too.
func Event(s *state.State, r *records.Snapshot, format string, values ...any) {
	if s.Event(r.Of, format, values...); r.Serverless() {
		s.RecordEvent("serverless-cache-snapshot", r.APIName(), format, values...)
	}
}

// Expiry returns when a daily snapshot is deleted, and the zero time for any other.
func Expiry(s *state.State, r *records.Snapshot) time.Time {
	if r.Source != records.SourceAutomated {
		return time.Time{}
	}
	return r.Created.Add(time.Duration(retentionDays(s, r)) * 24 * time.Hour)
}

// StateFault returns the API's error for a snapshot whose status forbids a request.
func StateFault(r *records.Snapshot) api.Fault {
	if r.Serverless() {
		return api.InvalidServerlessCacheSnapshotStateFault
	}
	return api.InvalidSnapshotStateFault
}
