//go:build linux

// The conditions for users who log in with IAM tokens.

package actions

import (
	"slices"
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

const (
	iamType  = "iam"
	iamSince = 7 // the major version of Redis; every version of Valkey is later
)

func checkIAMName(u *records.User) error {
	if u.IAM() && !strings.EqualFold(u.ID, u.Name) { // the ID is stored in lower case
		return api.InvalidParameterCombinationException.New("User Id and User name must be same for authentication type: iam")
	}
	return nil
}

// checkIAMUsers rejects a cache that cannot admit the IAM users of its user groups.
func checkIAMUsers(s *state.State, c *records.Cache) error {
	users := s.IAMUsers(c)
	if len(users) == 0 || c.Kind().Gateway { // which always uses TLS
		return nil
	}
	if !c.TLS {
		return api.InvalidParameterCombinationException.New("User %s uses IAM authentication, which requires encryption in transit on %s", users[0].ID, c.ID)
	}
	first, _, _ := strings.Cut(c.Version, ".")
	if major, _ := strconv.Atoi(first); major < iamSince {
		return api.InvalidParameterCombinationException.New("User %s uses IAM authentication, which requires Valkey, or Redis %d.0 or later, but %s has version %s",
			users[0].ID, iamSince, c.ID, c.Version)
	}
	return nil
}

// checkCachesOf applies checkIAMUsers to the caches of user groups that have changed in this transaction.
func checkCachesOf(s *state.State, groups ...string) error {
	for _, c := range s.Caches() {
		if slices.ContainsFunc(c.Users, func(id string) bool { return slices.Contains(groups, id) }) {
			if err := checkIAMUsers(s, c); err != nil {
				return err
			}
		}
	}
	return nil
}

// minimumVersion returns the MinimumEngineVersion of a set of users.
func minimumVersion(s *state.State, users ...string) string {
	for _, id := range users {
		if u := s.Users().Rows[id]; u != nil && u.IAM() {
			return strconv.Itoa(iamSince) + ".0"
		}
	}
	return aclSince
}
