//go:build linux

// The grants of access keys that are in effect. Each host has its own file: the leader's grants, and any host revokes.

package state

import (
	"slices"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/access"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

// Grants returns the grants in this host's file that no host has revoked.
func (s *State) Grants() []access.Grant {
	revoked := s.Revocations().Rows
	return slices.DeleteFunc(slices.Clone(s.Local.Access.Current().Grants), func(g access.Grant) bool { return revoked[g.Fingerprint()] != nil })
}

// IAMUsers returns the IAM users in the user groups of a cache.
func (s *State) IAMUsers(c *records.Cache) (list []*records.User) {
	for _, id := range c.Users {
		if g := s.UserGroups().Rows[id]; g != nil {
			for _, id := range g.Users {
				if u := s.Users().Rows[id]; u != nil && u.IAM() {
					list = append(list, u)
				}
			}
		}
	}
	return list
}

// recordRevocations follows an edit of a host's file, given as two summaries. A grant that was removed stays revoked
// while the file of any host has it, so that a leader with an outdated file does not restore it. Adding it again ends
// that. s is in a transaction that has stored the host.
func (s *State) recordRevocations(before, after string) error {
	if before == "" || after == "" { // a host without the file, or of an earlier release, has made no edit
		before, after = "", ""
	}
	had, has, listed := setOf(before), setOf(after), map[string]bool{}
	for _, h := range s.Hosts().Rows {
		for fingerprint := range strings.FieldsSeq(h.Grants) {
			listed[fingerprint] = true
		}
	}
	unknown := slices.ContainsFunc(s.Hosts().All(), func(h *records.Host) bool { return h.Grants == "" })
	for fingerprint := range s.Revocations().Rows {
		if has[fingerprint] && !had[fingerprint] || !listed[fingerprint] && !unknown {
			if err := s.Revocations().Remove(fingerprint); err != nil {
				return err
			}
		}
	}
	for fingerprint := range had {
		if !has[fingerprint] && (listed[fingerprint] || unknown) {
			if err := s.Revocations().Put(fingerprint, &records.Revocation{Time: time.Now().UTC()}); err != nil {
				return err
			}
		}
	}
	return nil
}

func setOf(summary string) map[string]bool {
	set := map[string]bool{}
	for fingerprint := range strings.FieldsSeq(summary) {
		set[fingerprint] = true
	}
	delete(set, access.NoGrants)
	return set
}
