//go:build linux

// The AUTH token, which is the password of the default user.

package actions

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

// tokenSet is the strategy that invalidates the previous AUTH token immediately.
const tokenSet = "SET"

// setToken changes the AUTH token. With ROTATE, the previous token, or no token, stays valid until the next change.
func setToken(c *records.Cache, token, strategy string) error {
	if token == "" && strategy == "" {
		return nil
	}
	if c.Kind().Protocol == records.ProtocolMemcached {
		return setSASLToken(c, token, strategy)
	}
	c.TokenSet = time.Now().UTC()
	if strategy == "DELETE" {
		if token != "" {
			return api.InvalidParameterCombinationException.New("AuthToken must not be specified with the strategy DELETE")
		}
		c.Tokens = nil
		return nil
	}
	if token == "" { // Terraform sends this for an imported group, and treats this message as success
		return api.InvalidParameterCombinationException.New("No modifications were requested: %s requires an AuthToken", strategy)
	}
	if err := checkToken(c, token); err != nil {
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

// checkToken validates an AUTH token for a cache.
func checkToken(c *records.Cache, token string) error {
	if !c.TLS {
		return api.InvalidParameterValueException.New("The AUTH token is only supported when encryption-in-transit is enabled")
	}
	if !validPassword(token) {
		return api.InvalidParameterValueException.New("Invalid AuthToken provided. It must have 16 to 128 printable ASCII characters and no spaces.")
	}
	return nil
}

func tokenAndUsers() error {
	return api.InvalidParameterCombinationException.New("A group cannot have both an AUTH token and user groups: specify RemoveUserGroups with the new token")
}

func usersNeedTLS() error {
	return api.InvalidParameterCombinationException.New("User groups are only supported when encryption-in-transit is enabled")
}

func hash(password string) string {
	sum := sha256.Sum256([]byte(password))
	return hex.EncodeToString(sum[:])
}

// validPassword checks a password or token against ElastiCache's rules.
func validPassword(p string) bool {
	return len(p) >= 16 && len(p) <= 128 && !strings.ContainsFunc(p, func(r rune) bool { return r <= ' ' || r > '~' })
}

// setSASLToken sets the AUTH token of a Memcached cluster. The server enables SASL only at startup and has one password
// per user, so a token can only be set at creation and replaced later.
func setSASLToken(c *records.Cache, token, strategy string) error {
	switch created := !c.Created.IsZero(); {
	case created && c.SASLPassword == "":
		return api.InvalidParameterCombinationException.New("A Memcached cluster can get an AUTH token only at creation")
	case strategy != tokenSet:
		return api.InvalidParameterCombinationException.New("The AUTH token of a Memcached cluster can only be replaced, with the AuthTokenUpdateStrategy SET")
	case strings.Contains(token, ":"):
		return api.InvalidParameterValueException.New("The AUTH token of a Memcached cluster must not contain a colon")
	}
	if err := checkToken(c, token); err != nil {
		return err
	}
	c.SASLPassword, c.Tokens, c.TokenSet = token, []string{hash(token)}, time.Now().UTC()
	return nil
}
