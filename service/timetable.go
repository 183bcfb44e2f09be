//go:build linux

// The daily snapshots.

package service

import (
	"slices"
	"strings"
	"time"
)

// timetable makes the daily snapshots, and removes those that are older than is wished for.
func (s *Service) timetable() {
	tick := time.NewTicker(time.Minute)
	defer tick.Stop()
	for {
		s.onTime(time.Now().UTC())
		select {
		case <-tick.C:
		case <-s.ctx.Done():
			return
		}
	}
}

func (s *Service) onTime(now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, r := range s.snapshots.all() {
		if r.Source != automated || now.Sub(r.Created) <= time.Duration(s.daysOf(r))*24*time.Hour || s.inUse(r) != nil {
			continue
		}
		if err := s.removeSnapshot(r); err != nil {
			s.log.Error("cannot remove an old snapshot", "snapshot", r.Name, "error", err)
		}
	}
	for _, c := range s.caches() {
		if c.SnapshotRetention == 0 || c.memcached() || c.Status != statusAvailable || !within(c.SnapshotWindow, now) || s.savedToday(c, now) {
			continue
		}
		r := &snapshot{Name: "automatic." + c.ID + now.Format("-2006-01-02-15-04"), Source: automated, Of: c}
		if err := s.begin(r); err != nil {
			s.log.Error("cannot start a snapshot", "snapshot", r.Name, "error", err)
			continue
		}
		s.goOnSaving(r)
	}
}

func (s *Service) savedToday(c *cache, now time.Time) bool {
	return slices.ContainsFunc(s.snapshots.all(), func(r *snapshot) bool {
		return r.Source == automated && r.Of.Group == c.Group && r.Of.ID == c.ID && now.Sub(r.Created) < 23*time.Hour
	})
}

// daysOf is for how many days a daily snapshot is kept: as its cache says now, or said then, if that is gone or makes no more of them.
func (s *Service) daysOf(r *snapshot) int {
	if c := s.tableOf(r.Of.Group).rows[r.Of.ID]; c != nil && c.SnapshotRetention > 0 {
		return c.SnapshotRetention
	}
	return r.Of.SnapshotRetention
}

// within tells whether the time of day lies in a window such as 23:00-01:00.
func within(window string, now time.Time) bool {
	from, to, _ := strings.Cut(window, "-")
	at := now.Format("15:04")
	if from <= to {
		return from <= at && at < to
	}
	return at >= from || at < to
}
