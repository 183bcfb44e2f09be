// Authentication: SigV4 if there are access keys, and otherwise local clients only.

package api

import (
	"crypto/hmac"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/engine/console/page"
	"github.com/cachesrv/cachesrv/internal/sigv4"
)

// clockSkew is the tolerated clock skew, and the window in which a captured request can be replayed.
const clockSkew = 15 * time.Minute

// admit authenticates a request, and returns its access key if the service has any.
func (s *Server) admit(r *http.Request, body []byte) (key string, _ error) {
	if len(s.options.Keys)+len(s.options.ReadOnlyKeys) == 0 {
		return "", checkLocal(r)
	}
	err, failure := s.checkSignature(r, body, time.Now()), ""
	var refusal *Error
	if errors.As(err, &refusal) {
		failure = refusal.Code // the message may quote a secret that was sent in place of the key
	}
	if !s.throttle.Admit(r, failure) {
		return "", throttling.New(page.TooManyLogins)
	}
	if err != nil {
		return "", err
	}
	a, _ := parseAuthorization(r.Header.Get("Authorization")) // checkSignature has accepted it
	return a.key, nil
}

// checkLocal admits local clients. It rejects cross-site requests from a local browser, and host names that allow DNS
// rebinding.
func checkLocal(r *http.Request) error {
	peer, err := netip.ParseAddrPort(r.RemoteAddr)
	if err != nil || !peer.Addr().Unmap().IsLoopback() {
		return accessDenied.New("Without access keys, this service accepts only local requests. Configure access keys to call it from other machines.")
	}
	if page.Proxied(r) {
		return accessDenied.New("Without access keys, this service rejects requests that came through a proxy. Configure access keys to call it from other machines.")
	}
	if !loopbackHost(r.Host) {
		return accessDenied.New("Without access keys, this service accepts only the host names localhost and 127.0.0.1, not %q.", r.Host)
	}
	if err := http.NewCrossOriginProtection().Check(r); err != nil {
		return accessDenied.New("Cross-site requests are not allowed.")
	}
	return nil
}

func loopbackHost(host string) bool {
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	if ip, err := netip.ParseAddr(strings.Trim(host, "[]")); err == nil {
		return ip.Unmap().IsLoopback()
	}
	return host == "localhost" || strings.HasSuffix(host, ".localhost")
}

// authorization is a parsed SigV4 Authorization header.
type authorization struct {
	key     string
	scope   []string // date, region, service, "aws4_request"
	headers []string
	sum     []byte
}

func parseAuthorization(header string) (*authorization, bool) {
	rest, ok := strings.CutPrefix(header, sigv4.Algorithm+" ")
	if !ok {
		return nil, false
	}
	fields := map[string]string{}
	for part := range strings.SplitSeq(rest, ",") {
		name, value, _ := strings.Cut(strings.TrimSpace(part), "=")
		fields[name] = value
	}
	credential := strings.Split(fields["Credential"], "/")
	sum, err := hex.DecodeString(fields["Signature"])
	if len(credential) != 5 || credential[4] != "aws4_request" || err != nil {
		return nil, false
	}
	a := &authorization{credential[0], credential[1:], strings.Split(fields["SignedHeaders"], ";"), sum}
	return a, slices.Contains(a.headers, "host")
}

func (s *Server) checkSignature(r *http.Request, body []byte, now time.Time) error {
	header := r.Header.Get("Authorization")
	if header == "" {
		return missingToken.New("The request is not signed.")
	}
	a, ok := parseAuthorization(header)
	if !ok {
		return incompleteSignature.New("The Authorization header is not a complete Signature Version 4 header.")
	}
	secret, ok := s.options.ReadOnlyKeys[a.key]
	if !ok {
		secret, ok = s.options.Keys[a.key]
	}
	if !ok {
		return invalidClientToken.New("Unknown access key %q.", a.key)
	}
	date := r.Header.Get("X-Amz-Date")
	at, err := time.Parse(sigv4.DateLayout, date)
	if err != nil || date[:8] != a.scope[0] || !slices.Contains(a.headers, "x-amz-date") {
		return incompleteSignature.New("The X-Amz-Date header is missing, is not signed, or does not match the date of the credential.")
	}
	if skew := now.Sub(at); skew.Abs() > clockSkew {
		return requestExpired.New("The request time is %s, but the server time is %s: the clock skew is too large.", date, now.UTC().Format(sigv4.DateLayout))
	}
	if !hmac.Equal(a.sum, signature(r, body, a, secret, date)) {
		return signatureDoesNotMatch.New("The request signature does not match. Check the secret of access key %s.", a.key)
	}
	return nil
}

// Key is what requests are signed with.
type Key struct {
	ID, Secret string
	Session    string // the session token of temporary credentials
}

// Sign signs a request with SigV4.
func Sign(r *http.Request, body []byte, key Key, region, service string, now time.Time) {
	date := now.UTC().Format(sigv4.DateLayout)
	r.Header.Set("X-Amz-Date", date)
	a := &authorization{key: key.ID, scope: []string{date[:8], region, service, "aws4_request"}, headers: []string{"content-type", "host", "x-amz-date"}}
	if key.Session != "" {
		r.Header.Set("X-Amz-Security-Token", key.Session)
		a.headers = append(a.headers, "x-amz-security-token")
	}
	if r.Host == "" {
		r.Host = r.URL.Host
	}
	sum := signature(r, body, a, key.Secret, date)
	r.Header.Set("Authorization", fmt.Sprintf("%s Credential=%s/%s, SignedHeaders=%s, Signature=%x", sigv4.Algorithm, key.ID, strings.Join(a.scope, "/"), strings.Join(a.headers, ";"), sum))
}

// signature computes the expected signature of a request.
func signature(r *http.Request, body []byte, a *authorization, secret, date string) []byte {
	return sigv4.Signature(sigv4.SigningKey(secret, a.scope), date, a.scope, r, a.headers, body)
}
