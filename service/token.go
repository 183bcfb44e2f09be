//go:build linux

// The AUTH token: the password of clients that name no user.

package service

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
)

// tokenSet is the strategy by which a new AUTH token is the only one at once.
const tokenSet = "SET"

// setToken changes the password that clients need who name no user. Until the next change ROTATE lets them in as before too: with the old one, or without any.
func (c *cache) setToken(token, strategy string) error {
	if token == "" && strategy == "" {
		return nil
	}
	if c.memcached() {
		return c.setSASLToken(token, strategy)
	}
	c.TokenSet = time.Now().UTC()
	if strategy == "DELETE" {
		if token != "" {
			return api.InvalidParameterCombinationException.New("AuthToken must not be specified with the strategy DELETE")
		}
		c.Tokens = nil
		return nil
	}
	if token == "" { // Terraform asks for it with a group that it has just imported, and takes these words for success
		return api.InvalidParameterCombinationException.New("No modifications were requested: %s requires an AuthToken", strategy)
	}
	if err := c.checkToken(token); err != nil {
		return err
	}
	before := ""
	if len(c.Tokens) > 0 {
		before = c.Tokens[len(c.Tokens)-1]
	}
	if c.Tokens = []string{before, hash(token)}; strategy == tokenSet {
		c.Tokens = c.Tokens[1:]
	}
	return nil
}

// checkToken refuses a password that the cache cannot have.
func (c *cache) checkToken(token string) error {
	if !c.TLS {
		return api.InvalidParameterValueException.New("The AUTH token is only supported when encryption-in-transit is enabled")
	}
	if !secret(token) {
		return api.InvalidParameterValueException.New("Invalid AuthToken provided. It must have 16 to 128 printable ASCII characters and no spaces.")
	}
	return nil
}

// wantsToken tells whether clients come in by an AUTH token. Users take its place.
func (c *cache) wantsToken() bool { return len(c.Tokens) > 0 && len(c.Users) == 0 }

func tokenAndUsers() error {
	return api.InvalidParameterCombinationException.New("A group cannot have both an AUTH token and user groups: specify RemoveUserGroups with the new token")
}

func usersInClear() error {
	return api.InvalidParameterCombinationException.New("User groups are only supported when encryption-in-transit is enabled")
}

func hash(password string) string {
	sum := sha256.Sum256([]byte(password))
	return hex.EncodeToString(sum[:])
}

// secret holds passwords and tokens to ElastiCache's rules.
func secret(p string) bool {
	return len(p) >= 16 && len(p) <= 128 && !strings.ContainsFunc(p, func(r rune) bool { return r <= ' ' || r > '~' })
}
