package api

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/internal/sigv4"
)

const describe = "Action=DescribeServiceUpdates&Version=2015-02-02"

func TestWithoutKeysOnlyThisMachineCalls(t *testing.T) {
	for _, c := range []struct {
		peer, host, header, value string
		status                    int
	}{
		{"127.0.0.1:9", "127.0.0.1:4566", "", "", 200},
		{"127.8.7.6:9", "localhost", "", "", 200},
		{"[::1]:9", "[::1]:4566", "", "", 200},
		{"[::ffff:127.0.0.1]:9", "caches.localhost:80", "", "", 200},
		{"127.0.0.1:9", "localhost:4566", "Origin", "http://localhost:4566", 200},
		{"192.0.2.1:9", "127.0.0.1:4566", "", "", 403},
		{"", "127.0.0.1:4566", "", "", 403},
		{"127.0.0.1:9", "rebound.example:4566", "", "", 403},
		{"127.0.0.1:9", "localhost.example", "", "", 403},
		{"127.0.0.1:9", "localhost:4566", "Origin", "http://other.example", 403},
		{"127.0.0.1:9", "localhost:4566", "Origin", "null", 403},
		{"127.0.0.1:9", "localhost:4566", "X-Forwarded-For", "192.0.2.1", 403},
		{"127.0.0.1:9", "localhost:4566", "X-Forwarded-Proto", "https", 403},
		{"127.0.0.1:9", "localhost:4566", "Forwarded", "for=192.0.2.1", 403},
		{"127.0.0.1:9", "localhost:4566", "X-Real-IP", "192.0.2.1", 403},
		{"127.0.0.1:9", "localhost:4566", "Via", "1.1 proxy", 403},
		{"127.0.0.1:9", "localhost:4566", "Sec-Fetch-Site", "cross-site", 403},
	} {
		status, body := post(t, Table{}, Options{}, describe, func(r *http.Request) {
			r.RemoteAddr, r.Host = c.peer, c.host
			if c.header != "" {
				r.Header.Set(c.header, c.value)
			}
		})
		if status != c.status {
			t.Errorf("%+v: %d %s", c, status, body)
		}
	}
	if status, _ := post(t, Table{}, Options{}, describe, func(r *http.Request) { r.Method = http.MethodGet }); status != 405 {
		t.Errorf("a GET is answered with %d", status)
	}
}

// TestSignatureOfPublishedExample checks the signature against an example that AWS has published.
func TestSignatureOfPublishedExample(t *testing.T) {
	r := httptest.NewRequest(http.MethodGet, "http://example.amazonaws.com/", nil)
	r.Header.Set("X-Amz-Date", "20150830T123600Z")
	a := &authorization{scope: []string{"20150830", "us-east-1", "service", "aws4_request"}, headers: []string{"host", "x-amz-date"}}
	got := hex.EncodeToString(signature(r, nil, a, "wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY", "20150830T123600Z"))
	if got != "5fa00fa31553b73ebf1942676e86291e8372ff2a2260956d9b8aae1d763fbf31" {
		t.Errorf("the signature is %s", got)
	}
}

func TestWithKeysOnlySignedRequestsAreAnswered(t *testing.T) {
	options := Options{Keys: map[string]string{"KEY": "secret"}}
	sign := func(key, secret string, at time.Time) func(*http.Request) {
		return func(r *http.Request) {
			r.RemoteAddr = "192.0.2.1:9"
			Sign(r, []byte(describe), Key{ID: key, Secret: secret}, "eu-central-1", "elasticache", at)
		}
	}
	for _, c := range []struct {
		name   string
		change func(*http.Request)
		status int
		want   string
	}{
		{"signed", sign("KEY", "secret", time.Now()), 200, "DescribeServiceUpdatesResult"},
		{"not signed", nil, 403, "MissingAuthenticationToken"},
		{"another secret", sign("KEY", "other", time.Now()), 403, "SignatureDoesNotMatch"},
		{"another key", sign("OTHER", "secret", time.Now()), 403, "InvalidClientTokenId"},
		{"an hour old", sign("KEY", "secret", time.Now().Add(-time.Hour)), 400, "RequestExpired"},
		{"another host", func(r *http.Request) { sign("KEY", "secret", time.Now())(r); r.Host = "elsewhere" }, 403, "SignatureDoesNotMatch"},
		{"the date not signed", func(r *http.Request) {
			sign("KEY", "secret", time.Now())(r)
			r.Header.Set("Authorization", strings.ReplaceAll(r.Header.Get("Authorization"), ";x-amz-date", ""))
		}, 400, "IncompleteSignature"},
		{"half a header", func(r *http.Request) { r.Header.Set("Authorization", sigv4.Algorithm+" Credential=KEY/x") }, 400, "IncompleteSignature"},
		{"a password", func(r *http.Request) { r.SetBasicAuth("KEY", "secret") }, 400, "IncompleteSignature"},
	} {
		if status, body := post(t, Table{}, options, describe, c.change); status != c.status || !strings.Contains(body, c.want) {
			t.Errorf("%s: %d %s", c.name, status, body)
		}
	}
	// The signature covers the body.
	if status, _ := post(t, Table{}, options, describe+"&ServiceUpdateName=x", sign("KEY", "secret", time.Now())); status != 403 {
		t.Errorf("a changed body is answered with %d", status)
	}
}

func TestFailedLoginsAreSlowedAndLogged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		s := NewServer(Table{}, Options{Keys: map[string]string{"KEY": "right-secret"}, Log: hclog.New(&hclog.LoggerOptions{Output: &log})})
		call := func(peer, secret string) (status int, took time.Duration) {
			r, w, start := httptest.NewRequest(http.MethodPost, "/", strings.NewReader(describe)), httptest.NewRecorder(), time.Now()
			r.RemoteAddr = peer
			Sign(r, []byte(describe), Key{ID: "KEY", Secret: secret}, "eu-central-1", "elasticache", start)
			s.ServeHTTP(w, r)
			return w.Code, time.Since(start)
		}
		for range 12 {
			call("192.0.2.1:9", "wrong-secret")
		}
		if n := strings.Count(log.String(), "Login failed: from=192.0.2.1:9 reason=SignatureDoesNotMatch"); n != 12 {
			t.Errorf("%d failures are in the log:\n%s", n, &log)
		}
		if status, took := call("192.0.2.2:9", "right-secret"); status != 200 || took != 0 {
			t.Errorf("another address: %d after %v", status, took)
		}
		if status, took := call("192.0.2.1:9", "right-secret"); status != 200 || took != time.Second {
			t.Errorf("the same address: %d after %v", status, took)
		}
		statuses := make(chan int)
		for range 100 {
			go func() {
				status, _ := call("192.0.2.1:9", "wrong-secret")
				statuses <- status
			}()
		}
		count := map[int]int{}
		for range 100 {
			count[<-statuses]++
		}
		if count[403] != 6 || count[429] != 94 {
			t.Errorf("100 parallel attempts are answered with %v", count)
		}
	})
}

// A list of ten or more members has parameters whose names are prefixes of each other.
func TestSignedQueryWithSimilarNames(t *testing.T) {
	r := httptest.NewRequest(http.MethodPost, "http://localhost/?TagKeys.member.1=a&TagKeys.member.10=b", nil)
	empty, now := sha256.Sum256(nil), time.Now()
	key := aws.Credentials{AccessKeyID: "KEY", SecretAccessKey: "secret"}
	if err := v4.NewSigner().SignHTTP(t.Context(), key, r, hex.EncodeToString(empty[:]), "elasticache", "us-east-1", now); err != nil {
		t.Fatal(err)
	}
	s := &Server{options: Options{Keys: map[string]string{"KEY": "secret"}}}
	if err := s.checkSignature(r, nil, now); err != nil {
		t.Error(err)
	}
}
