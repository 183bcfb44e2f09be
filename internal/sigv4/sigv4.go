// The canonical form of a request, and its signature.

// Package sigv4 computes AWS Signature Version 4, for the service's API and for the tokens of IAM users.
package sigv4

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

const (
	Algorithm  = "AWS4-HMAC-SHA256"
	DateLayout = "20060102T150405Z" // of X-Amz-Date
)

// SigningKey derives the key for a scope: the day, the region, the service and "aws4_request".
func SigningKey(secret string, scope []string) []byte {
	key := []byte("AWS4" + secret)
	for _, part := range scope {
		key = keyed(key, part)
	}
	return key
}

// Signature signs a request, its body and the named headers, which are in lower case and sorted.
func Signature(key []byte, date string, scope []string, r *http.Request, headers []string, body []byte) []byte {
	request := []string{r.Method, canonicalPath(r.URL), CanonicalQuery(r.URL.Query())}
	for _, name := range headers {
		request = append(request, name+":"+canonicalHeader(r, name))
	}
	request = append(request, "", strings.Join(headers, ";"), digest(body))
	return keyed(key, strings.Join([]string{Algorithm, date, strings.Join(scope, "/"), digest([]byte(strings.Join(request, "\n")))}, "\n"))
}

// CanonicalQuery sorts the encoded parameters by name, and then by value. Sorting name=value as one string would put
// Id.10 before Id.1, because digits, "-" and "." precede "=".
func CanonicalQuery(query url.Values) string {
	var pairs [][2]string
	for name, values := range query {
		for _, value := range values {
			pairs = append(pairs, [2]string{escaped(name), escaped(value)})
		}
	}
	slices.SortFunc(pairs, func(a, b [2]string) int { return slices.Compare(a[:], b[:]) })
	parts := make([]string, len(pairs))
	for i, p := range pairs {
		parts[i] = p[0] + "=" + p[1]
	}
	return strings.Join(parts, "&")
}

func canonicalPath(u *url.URL) string {
	path := u.EscapedPath()
	if path == "" {
		return "/"
	}
	return strings.ReplaceAll(escaped(path), "%2F", "/")
}

// escaped leaves only letters, digits and -._~ as they are.
func escaped(text string) string { return strings.ReplaceAll(url.QueryEscape(text), "+", "%20") }

func canonicalHeader(r *http.Request, name string) string {
	switch name {
	case "host":
		return r.Host
	case "content-length":
		return strconv.FormatInt(r.ContentLength, 10)
	}
	var values []string
	for _, value := range r.Header.Values(name) {
		values = append(values, strings.Join(strings.Fields(value), " "))
	}
	return strings.Join(values, ",")
}

func digest(text []byte) string {
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:])
}

func keyed(key []byte, text string) []byte {
	h := hmac.New(sha256.New, key)
	h.Write([]byte(text))
	return h.Sum(nil)
}
