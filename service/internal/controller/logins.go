//go:build linux

// Delivering the grants of access keys to the nodes of caches with IAM users.

package controller

import (
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/config/replacing"
	"github.com/cachesrv/cachesrv/service/internal/access"
	"github.com/cachesrv/cachesrv/service/internal/datadir"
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
	return access.Target{Name: c.ID, Region: s.Options.Region, Serverless: records.KeyOf(c).Serverless}
}

// grantLines returns the lines that admit access keys as the cache's IAM users. They are rendered and compared as the
// end of its ACL file; see writeUsers.
func grantLines(s *state.State, c *records.Cache) (lines []string) {
	users := s.IAMUsers(c)
	if len(users) == 0 {
		return nil
	}
	target, now := loginTarget(s, c), time.Now()
	for _, g := range s.Grants() {
		for _, u := range users {
			if g.Allows(u.ID, target) {
				lines = append(lines, g.Line(u.Name, target, now))
			}
		}
	}
	slices.Sort(lines)
	return slices.Compact(lines) // several patterns of one key may match
}

// writeUsers writes the ACL file, and the grants at its end to a file of their own: a node of an earlier release would
// reject an ACL file with any other line than a user's.
func writeUsers(dir, text string) error {
	users, grants := text, ""
	if at := strings.Index(text, "\n"+access.LinePrefix); at >= 0 {
		users, grants = text[:at+1], text[at+1:]
	}
	if strings.Contains(users, records.IAMPassword) { // grants apply to no other users
		if err := replacing.File(filepath.Join(dir, datadir.GrantsFile), grants, 0o600); err != nil {
			return err
		}
	}
	return replacing.File(filepath.Join(dir, datadir.UsersFile), users, 0o600)
}

// adoptedUsers returns what an adopted server is known to have loaded. The previous service may have stopped between
// writing the file and ACL LOAD, so a file with IAM users is loaded again, in case it revokes a key.
func adoptedUsers(file string) string {
	if strings.Contains(file, records.IAMPassword) {
		return ""
	}
	return file
}
