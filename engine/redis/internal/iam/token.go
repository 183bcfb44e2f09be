// Tokens: SigV4 presigned URLs without their scheme. Errors never quote a token, because they are logged.

package iam

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	tokenLifetime = 15 * time.Minute // even if the token asks for more
	clockSkew     = 5 * time.Minute  // how far the signer's clock may be ahead
	maxTokenSize  = 16 << 10         // leaves room for the session token of temporary credentials

	algorithm      = "AWS4-HMAC-SHA256"
	signatureParam = "X-Amz-Signature"
	dateLayout     = "20060102T150405Z"
	emptyPayload   = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855" // SHA-256 of no bytes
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
	if query.Get("Action") != "connect" || query.Get("X-Amz-Algorithm") != algorithm || query.Get("X-Amz-SignedHeaders") != "host" {
		return nil, errMalformed
	}
	credential, date := strings.Split(query.Get("X-Amz-Credential"), "/"), query.Get("X-Amz-Date")
	signed, dateErr := time.Parse(dateLayout, date)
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
	type pair struct{ name, value string }
	pairs := make([]pair, 0, len(t.query))
	for name, values := range t.query {
		pairs = append(pairs, pair{escape(name), escape(values[0])})
	}
	slices.SortFunc(pairs, func(a, b pair) int { return strings.Compare(a.name, b.name) })
	query := make([]string, len(pairs))
	for i, p := range pairs {
		query[i] = p.name + "=" + p.value
	}
	request := sha256.Sum256([]byte(strings.Join([]string{"GET", "/", strings.Join(query, "&"), "host:" + t.cache, "", "host", emptyPayload}, "\n")))
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(strings.Join([]string{algorithm, t.query.Get("X-Amz-Date"), strings.Join(t.scope, "/"), hex.EncodeToString(request[:])}, "\n")))
	return mac.Sum(nil)
}

func escape(text string) string { return strings.ReplaceAll(url.QueryEscape(text), "+", "%20") }
