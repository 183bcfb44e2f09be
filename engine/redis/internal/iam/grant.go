// Grants, and the file that declares them.

package iam

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/engine/redis/acl"
)

// grantID identifies a grant within one cache.
type grantID struct{ user, accessKey string }

// grant is immutable.
type grant struct {
	grantID
	cache        string
	resourceType string // that tokens must name; "" for a replication group
	region       string
	credential   string            // changes with the key's secret, but not with the day
	signingKeys  map[string][]byte // by day, as in a token's scope
}

const (
	fileSuffix     = ".iam" // follows the name of the ACL file
	grantWord      = "iam-grant"
	noResourceType = "-"
)

// marker is the password hash of an IAM user, which no password matches. Grants apply to no other user, because a
// service of an earlier release changes users without updating the grants.
var marker = strings.Repeat("0", 2*sha256.Size)

// admitsTokens reports whether a user is an enabled IAM user.
func admitsTokens(u *acl.User) bool { return u.On && slices.Contains(u.Passwords(), marker) }

// readGrants returns the valid grants for an ACL file, and the problems of the others. Other kinds of lines are ignored.
func readGrants(aclFile string) (map[grantID]*grant, error) {
	text, problems := os.ReadFile(aclFile + fileSuffix)
	if errors.Is(problems, fs.ErrNotExist) {
		return nil, nil
	}
	grants := map[grantID]*grant{}
	for i, line := range strings.Split(string(text), "\n") {
		words := strings.Fields(line)
		if len(words) == 0 || words[0] != grantWord {
			continue
		}
		if g, err := parseGrant(words[1:]); err != nil {
			problems = errors.Join(problems, fmt.Errorf("%s:%d: %w", aclFile+fileSuffix, i+1, err))
		} else {
			grants[g.grantID] = g
		}
	}
	return grants, problems
}

// parseGrant parses the words after grantWord:
//
//	USER ACCESS-KEY CACHE RESOURCE-TYPE REGION CREDENTIAL DAY=SIGNING-KEY...
func parseGrant(words []string) (*grant, error) {
	if len(words) < 7 {
		return nil, errors.New("expected a user, an access key, a cache, a resource type, a region, a credential and signing keys")
	}
	g := &grant{grantID: grantID{words[0], words[1]}, cache: words[2], region: words[4], credential: words[5], signingKeys: map[string][]byte{}}
	if words[3] != noResourceType {
		g.resourceType = words[3]
	}
	for _, word := range words[6:] {
		day, text, _ := strings.Cut(word, "=")
		key, err := hex.DecodeString(text)
		if err != nil || len(key) != sha256.Size {
			return nil, errors.New("a signing key must have 64 hexadecimal digits")
		}
		g.signingKeys[day] = key
	}
	return g, nil
}
