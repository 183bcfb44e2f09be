//go:build linux

// The daily snapshots.

package backups

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// RunSchedule creates the daily snapshots and removes expired ones, until the service stops.
func RunSchedule(s *state.State) {
	tick := time.NewTicker(time.Minute)
	defer tick.Stop()
	for {
		applySchedule(s, time.Now().UTC())
		select {
		case <-tick.C:
		case <-s.Ctx.Done():
			return
		}
	}
}

// applySchedule removes expired automatic snapshots and starts those that are due.
func applySchedule(s *state.State, now time.Time) {
	var expired []*records.Snapshot
	err := s.Update(func(s *state.State) error {
		for _, r := range s.Snapshots().All() {
			if r.Source != records.SourceAutomated || !now.After(Expiry(s, r)) || CheckUnused(s, r) != nil {
				continue
			}
			if err := MarkDeleted(s, r.Name); err != nil {
				return err
			}
			expired = append(expired, r)
		}
		return nil
	})
	if err == nil {
		for _, r := range expired {
			err = errors.Join(err, PurgeSnapshot(s, r))
		}
	}
	if err != nil {
		s.Log.Error("cannot remove an old snapshot", "error", err)
	}
	if err := s.Update(func(s *state.State) error { return startDueSnapshots(s, now) }); err != nil {
		s.Log.Error("cannot start a snapshot", "error", err)
	}
}

func startDueSnapshots(s *state.State, now time.Time) error {
	for _, c := range s.Caches() {
		if c.SnapshotRetention == 0 || !c.Kind().Persistent || !records.DuringDaily(c.SnapshotWindow, now) || !readyForDaily(s, c) || savedToday(s, c, now) {
			continue
		}
		r := &records.Snapshot{Name: c.SnapshotName("automatic." + c.ID + now.Format("-2006-01-02-15-04")), Source: records.SourceAutomated, Of: c}
		if err := RecordSnapshot(s, r); err != nil {
			return fmt.Errorf("%s: %w", r.Name, err)
		}
		StartSave(s, r)
	}
	return nil
}

func readyForDaily(s *state.State, c *records.Cache) bool {
	if c.Kind().Elastic { // Save waits while it scales
		return c.APIStatus() == records.StatusAvailable && !Saving(s, c)
	}
	return c.Status == records.StatusAvailable
}

func savedToday(s *state.State, c *records.Cache, now time.Time) bool {
	return slices.ContainsFunc(s.Snapshots().All(), func(r *records.Snapshot) bool {
		return r.Source == records.SourceAutomated && records.KeyOf(r.Of) == records.KeyOf(c) && now.Sub(r.Created) < 23*time.Hour
	})
}

// retentionDays returns the retention of a daily snapshot: the cache's current one, or the original one if the cache
// has been deleted or has disabled snapshots.
func retentionDays(s *state.State, r *records.Snapshot) int {
	if c := s.CacheAt(records.KeyOf(r.Of)); c != nil && c.SnapshotRetention > 0 {
		return c.SnapshotRetention
	}
	return r.Of.SnapshotRetention
}

// CheckUnused rejects the deletion of a snapshot whose files are being written or read.
func CheckUnused(s *state.State, r *records.Snapshot) error {
	if r.Status == records.StatusCreating || r.Export != nil {
		return StateFault(r).New("Snapshot %s has status %s.", r.APIName(), r.Status)
	}
	if slices.ContainsFunc(s.Snapshots().All(), func(to *records.Snapshot) bool { return to.CopyOf == r.Name && to.Status == records.StatusCreating }) {
		return StateFault(r).New("Snapshot %s is being copied.", r.APIName())
	}
	if slices.ContainsFunc(s.Caches(), func(c *records.Cache) bool { return c.FromSnapshot == r.Name }) {
		return StateFault(r).New("A cache is being restored from snapshot %s.", r.APIName())
	}
	return nil
}
