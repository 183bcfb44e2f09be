//go:build linux

// Detecting service updates, and recording their progress.

package state

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/records"
)

const updatesKept = 20

// LatestUpdate returns the newest service update, or nil.
func (s *State) LatestUpdate() *records.ServiceUpdate {
	if all := s.Updates().All(); len(all) > 0 {
		return all[len(all)-1]
	}
	return nil
}

// UpdateFor returns the update that concerns a cache with these outdated nodes, or nil. If the nodes reveal another
// installation, the update is a new one without a name, which the caller owns.
func (s *State) UpdateFor(c *records.Cache, outdated []string) *records.ServiceUpdate {
	latest := s.LatestUpdate()
	var action *records.UpdateAction
	if latest != nil {
		action = latest.ActionOf(c)
	}
	if len(outdated) == 0 {
		if action == nil {
			return nil
		}
		return latest
	}
	next := &records.ServiceUpdate{Host: s.HostID()}
	if info, err := os.Stat(s.Options.Program); err == nil {
		next.Binary = fmt.Sprint(info.Size(), " ", info.ModTime().UnixNano())
	}
	if latest == nil || c.Created.After(latest.Released) && action == nil || action != nil && action.Status == records.UpdateComplete ||
		latest.Host == next.Host && latest.Binary != next.Binary {
		return next
	}
	return latest
}

// AdvanceUpdate records the outdated nodes of a settled cache, and returns the status of its update. version is for a
// new update. s is in a transaction.
func (s *State) AdvanceUpdate(c *records.Cache, outdated []string, version string) (status string, err error) {
	update, now := s.UpdateFor(c, outdated), time.Now().UTC()
	if update == nil {
		return "", nil
	}
	if update.Name == "" {
		update.Version = version
		if err := s.releaseUpdate(update, now); err != nil {
			return "", err
		}
	}
	_, err = s.Updates().Change(update.Name, func(u *records.ServiceUpdate) error {
		a := u.ActionOf(c)
		if a == nil {
			a = &records.UpdateAction{Cache: records.KeyOf(c), Created: c.Created, Available: now}
			u.Actions = append(u.Actions, a)
			s.Event(c, "Service update %s is available for %s", u.Name, c.ID)
		}
		before := a.Status
		*a = a.Next(c, outdated, now)
		if status = a.Status; status != before && status != records.UpdateNotApplied {
			s.Event(c, "Service update %s of %s is %s", u.Name, c.ID, strings.ReplaceAll(status, "-", " "))
		}
		return nil
	})
	return status, err
}

// releaseUpdate names and stores a new update, and removes the oldest ones. An upgrade that the operator has started
// continues with the new binary. One that was stopped does not stay stopped: the new binary may be its remedy.
func (s *State) releaseUpdate(update *records.ServiceUpdate, now time.Time) error {
	all := s.Updates().All()
	day, number := now.Format("20060102"), 0
	if len(all) > 0 {
		latest := all[len(all)-1]
		for _, a := range latest.Actions {
			if a.Requested && (a.Status == records.UpdateWaiting || a.Status == records.UpdateInProgress) {
				update.Actions = append(update.Actions, a)
			}
		}
		// The names must sort by age even if the clock has been set back.
		lastDay, lastNumber := "", 0
		if _, err := fmt.Sscanf(latest.Name, "cachesrv-%8s-%d", &lastDay, &lastNumber); err == nil && lastDay >= day {
			day, number = lastDay, lastNumber
		}
	}
	for _, old := range all[:max(0, len(all)+1-updatesKept)] {
		if err := s.Updates().Remove(old.Name); err != nil {
			return err
		}
	}
	update.Name, update.Released = fmt.Sprintf("cachesrv-%s-%03d", day, number+1), now
	return s.Updates().Put(update.Name, update)
}

// InstalledVersion returns what the installed binary reports as its version. It is "" if that fails, and with several
// hosts, which may have different binaries. It must not be called in a transaction.
func (s *State) InstalledVersion() string {
	if s.MultiHost() {
		return ""
	}
	ctx, cancel := context.WithTimeout(s.Ctx, 2*time.Second) // the caller is a controller, which must not stall
	defer cancel()
	out, err := exec.CommandContext(ctx, s.Options.Program, "--version").Output()
	if err != nil {
		return ""
	}
	line, _, _ := strings.Cut(string(out), "\n")
	return line
}
