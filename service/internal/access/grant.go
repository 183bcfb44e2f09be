// Grant: the permission to log in, and what nodes and other hosts learn of it.

package access

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"path"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/internal/sigv4"
)

// signingDays is how many days ahead a node gets signing keys, and so how long logins outlast the service.
const signingDays = 7

// Grant lets a key log in. User and Cache are patterns in lower case, in which * matches any text.
type Grant struct {
	Key, Secret string
	User, Cache string
}

// Target is a cache, as tokens name it.
type Target struct {
	Name, Region string
	Serverless   bool
}

// Allows reports whether the grant covers a user ID and a cache.
func (g Grant) Allows(user string, to Target) bool {
	isUser, _ := path.Match(g.User, user) // the patterns are valid
	isCache, _ := path.Match(g.Cache, to.Name)
	return isUser && isCache
}

// Fingerprint identifies the grant, including its secret, without revealing it.
func (g Grant) Fingerprint() string {
	return hex.EncodeToString(mac([]byte(g.Secret), "grant "+g.Key+" "+g.User+"@"+g.Cache)[:8])
}

// LinePrefix starts each line of a node's file of grants.
const LinePrefix = "iam-grant "

// Line returns the line of a node's file of grants that lets the key log in as a user. It is the same all day.
// Package iam of the Redis engine documents its form.
func (g Grant) Line(user string, to Target, now time.Time) string {
	resourceType := "-"
	if to.Serverless {
		resourceType = "ServerlessCache"
	}
	credential := mac([]byte(g.Secret), "credential "+g.Key+" "+user+"@"+to.Name)[:16]
	var line strings.Builder
	fmt.Fprintf(&line, LinePrefix+"%s %s %s %s %s %x", user, g.Key, to.Name, resourceType, to.Region, credential)
	for offset := -1; offset <= signingDays; offset++ { // yesterday's tokens are valid just after midnight
		day := now.UTC().AddDate(0, 0, offset).Format("20060102")
		fmt.Fprintf(&line, " %s=%x", day, sigv4.SigningKey(g.Secret, []string{day, to.Region, "elasticache", "aws4_request"}))
	}
	return line.String()
}

func mac(key []byte, text string) []byte {
	h := hmac.New(sha256.New, key)
	h.Write([]byte(text))
	return h.Sum(nil)
}
