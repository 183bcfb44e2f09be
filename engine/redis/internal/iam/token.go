// Tokens: SigV4 presigned URLs without their scheme. Errors never quote a token, because they are logged.

package iam

import (
	"bytes"
	"crypto/hmac"
	"encoding/hex"
	"errors"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/internal/sigv4"
)

const (
	tokenLifetime = 15 * time.Minute // even if the token asks for more
	clockSkew     = 5 * time.Minute  // how far the signer's clock may be ahead
	maxTokenSize  = 16 << 10         // leaves room for the session token of temporary credentials

	signatureParam = "X-Amz-Signature"
)

var (
	errMalformed    = errors.New("the token is not a presigned request for the action connect of the service elasticache")
	errNoGrant      = errors.New("the access key is unknown, or may not connect to this cache as this user")
	errUser         = errors.New("the token is for another user")
	errCache        = errors.New("the token is for another cache")
	errResourceType = errors.New("the token must have ResourceType=ServerlessCache if, and only if, the cache is serverless")
	errRegion       = errors.New("the token is for another region")
	errExpired      = errors.New("the token has expired")
	errFuture       = errors.New("the token is dated in the future: check the clocks")
	errNoSigningKey = errors.New("the node has no signing key for the token's date: the service has not reached it for days")
	errSignature    = errors.New("the signature does not match: check the secret access key")
	errDisabled     = errors.New("the user is disabled, does not exist, or is not an IAM user")
)

// token is parsed, but not verified.
type token struct {
	cache     string
	query     url.Values // without the signature; each parameter has one value
	accessKey string
	scope     []string // day, region, service, terminator
	signed    time.Time
	lifetime  time.Duration
	signature []byte
}

// isToken reports whether a password is meant as a token.
func isToken(password []byte) bool { return bytes.Contains(password, []byte(signatureParam+"=")) }

func parseToken(text []byte) (*token, error) {
	if len(text) > maxTokenSize {
		return nil, errMalformed
	}
	location, rawQuery, _ := strings.Cut(string(text), "?")
	query, err := url.ParseQuery(rawQuery)
	if err != nil {
		return nil, errMalformed
	}
	for _, values := range query {
		if len(values) != 1 {
			return nil, errMalformed
		}
	}
	if query.Get("Action") != "connect" || query.Get("X-Amz-Algorithm") != sigv4.Algorithm || query.Get("X-Amz-SignedHeaders") != "host" {
		return nil, errMalformed
	}
	credential, date := strings.Split(query.Get("X-Amz-Credential"), "/"), query.Get("X-Amz-Date")
	signed, dateErr := time.Parse(sigv4.DateLayout, date)
	seconds, expiresErr := strconv.ParseUint(query.Get("X-Amz-Expires"), 10, 32)
	signature, signatureErr := hex.DecodeString(query.Get(signatureParam))
	if errors.Join(dateErr, expiresErr, signatureErr) != nil || len(credential) != 5 ||
		credential[1] != date[:8] || credential[3] != "elasticache" || credential[4] != "aws4_request" {
		return nil, errMalformed
	}
	query.Del(signatureParam)
	return &token{cache: strings.TrimSuffix(location, "/"), query: query, accessKey: credential[0], scope: credential[1:], signed: signed,
		lifetime: min(time.Duration(seconds)*time.Second, tokenLifetime), signature: signature}, nil
}

// verify checks the token against the grant of its access key.
func (t *token) verify(g *grant, now time.Time) error {
	key := g.signingKeys[t.scope[0]]
	switch {
	case t.query.Get("User") != g.user:
		return errUser
	case t.cache != g.cache:
		return errCache
	case t.query.Get("ResourceType") != g.resourceType:
		return errResourceType
	case t.scope[1] != g.region:
		return errRegion
	case now.After(t.signed.Add(t.lifetime)):
		return errExpired
	case t.signed.After(now.Add(clockSkew)):
		return errFuture
	case key == nil:
		return errNoSigningKey
	case !hmac.Equal(t.signature, t.sign(key)):
		return errSignature
	}
	return nil
}

// sign returns the signature that the token must have. It covers every parameter, including unknown ones.
func (t *token) sign(key []byte) []byte {
	r := &http.Request{Method: http.MethodGet, Host: t.cache, URL: &url.URL{RawQuery: t.query.Encode()}}
	return sigv4.Signature(key, t.query.Get("X-Amz-Date"), t.scope, r, []string{"host"}, nil)
}
