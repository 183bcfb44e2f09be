//go:build linux

// Delivering the grants of access keys to the nodes of caches with IAM users.

package controller

import (
	"slices"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/access"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

const accessKeysPeriod = 500 * time.Millisecond

// grantsRevision identifies what grants are rendered from, apart from the records.
type grantsRevision struct {
	summary string // see access.Version
	day     int64  // since the epoch: each day adds a signing key
}

func currentGrants(s *state.State) grantsRevision {
	keys := s.Local.Access.Current()
	if len(keys.Grants) == 0 {
		return grantsRevision{}
	}
	return grantsRevision{keys.Summary, time.Now().Unix() / (24 * 60 * 60)}
}

// WatchAccessKeys follows the file of access keys, and triggers the controllers when their grants change.
func (m *Manager) WatchAccessKeys() {
	t := time.NewTicker(accessKeysPeriod)
	defer t.Stop()
	var last grantsRevision
	for {
		m.s.Local.Access.Refresh()
		if now := currentGrants(m.s); now != last {
			last = now
			m.mu.Lock()
			for _, ctl := range m.controllers {
				ctl.trigger()
			}
			m.mu.Unlock()
		}
		select {
		case <-t.C:
		case <-m.s.Ctx.Done():
			return
		}
	}
}

// loginTarget returns the cache as its tokens name it.
func loginTarget(s *state.State, c *records.Cache) access.Target {
	return access.Target{Name: c.ID, Region: s.Options.Region}
}

// grantAnnotations returns the lines of the ACL file that admit access keys as the cache's IAM users.
func grantAnnotations(s *state.State, c *records.Cache) (lines []string) {
	users := s.IAMUsers(c)
	if len(users) == 0 {
		return nil
	}
	target, now := loginTarget(s, c), time.Now()
	for _, g := range s.Grants() {
		for _, u := range users {
			if g.Allows(u.ID, target) {
				lines = append(lines, g.Annotation(u.Name, target, now))
			}
		}
	}
	slices.Sort(lines)
	return slices.Compact(lines) // several patterns of one key may match
}

// adoptedUsers returns what an adopted server is known to have loaded. The previous service may have stopped between
// writing the file and ACL LOAD, so a file with IAM users is loaded again, in case it revokes a key.
func adoptedUsers(file string) string {
	if strings.Contains(file, records.IAMPassword) {
		return ""
	}
	return file
}
