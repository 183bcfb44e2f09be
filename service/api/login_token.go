// The tokens with which IAM users log in to caches.

package api

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/internal/sigv4"
)

// Login describes the token of an IAM user.
type Login struct {
	Cache      string // the ID of a replication group, or the name of a serverless cache
	Serverless bool
	User       string
	Region     string
}

// Token returns the password for AUTH, which is valid for 15 minutes from now.
func (l Login) Token(key Key, now time.Time) string {
	date, host := now.UTC().Format(sigv4.DateLayout), strings.ToLower(l.Cache)
	a := &authorization{key: key.ID, scope: []string{date[:8], l.Region, "elasticache", "aws4_request"}, headers: []string{"host"}}
	query := url.Values{
		"Action": {"connect"}, "User": {l.User}, "X-Amz-Algorithm": {sigv4.Algorithm}, "X-Amz-Credential": {key.ID + "/" + strings.Join(a.scope, "/")},
		"X-Amz-Date": {date}, "X-Amz-Expires": {"900"}, "X-Amz-SignedHeaders": {"host"},
	}
	if l.Serverless {
		query.Set("ResourceType", "ServerlessCache")
	}
	if key.Session != "" {
		query.Set("X-Amz-Security-Token", key.Session)
	}
	r := &http.Request{Method: http.MethodGet, Host: host, URL: &url.URL{RawQuery: sigv4.CanonicalQuery(query)}}
	return fmt.Sprintf("%s/?%s&X-Amz-Signature=%x", host, r.URL.RawQuery, signature(r, nil, a, key.Secret, date))
}
