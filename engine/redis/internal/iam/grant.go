// Grants, and the annotations of the ACL file that declare them.

package iam

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"strings"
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
	grantWord      = "iam-grant"
	noResourceType = "-"
)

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
