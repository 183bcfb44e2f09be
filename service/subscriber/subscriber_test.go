package subscriber

import (
	"bufio"
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/engine"
)

// allow writes the operator's file and returns a function that reads it.
func allow(t *testing.T, lines ...string) func() (*Allowed, error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "subscribers")
	if err := os.WriteFile(path, []byte(strings.Join(lines, "\n")), 0o600); err != nil {
		t.Fatal(err)
	}
	return func() (*Allowed, error) { return Read(path) }
}

func TestAllowed(t *testing.T) {
	all, err := allow(t, "# hooks", "https://hooks.example.com/cachesrv/", "http://localhost:8080", "ops@example.com smtp://relay.example.com cachesrv@example.com")()
	if err != nil {
		t.Fatal(err)
	}
	for e, want := range map[Endpoint]bool{
		{"https", "https://hooks.example.com/cachesrv"}:               true,
		{"https", "https://HOOKS.example.com:443/cachesrv/a?token=b"}: true,
		{"https", "https://hooks.example.com/cachesrvs"}:              false,
		{"https", "https://hooks.example.com/cachesrv/../admin"}:      false,
		{"https", "https://hooks.example.com/cachesrv/%2e%2e/admin"}:  false,
		{"https", "https://hooks.example.com@evil.example/cachesrv"}:  false,
		{"https", "https://hooks.example.com.evil.example/cachesrv"}:  false,
		{"https", "https://hooks.example.com:8443/cachesrv"}:          false,
		{"http", "http://hooks.example.com/cachesrv"}:                 false,
		{"https", "http://localhost:8080/"}:                           false,
		{"http", "http://localhost:8080/any/path"}:                    true,
		{"http", "http://localhost/"}:                                 false,
		{"http", "http://127.0.0.1:8080/"}:                            false, // by name
		{"email", "Ops@example.com"}:                                  true,
		{"email-json", "ops@example.com"}:                             true,
		{"email", "other@example.com"}:                                false,
		{"sms", "+491234"}:                                            false,
		{"https", "::"}:                                               false,
	} {
		if err := all.Check(e); (err == nil) != want {
			t.Errorf("%v: %v", e, err)
		}
	}
	for _, wrong := range []string{"hooks.example.com", "ftp://x", "https://user:secret@x/", "ops@example.com", "ops@example.com relay:25 a@b", "ops smtp://relay a@b", "ops@example.com smtp://user:secret@ a@b"} {
		if _, err := allow(t, wrong)(); err == nil || strings.Contains(err.Error(), "secret") || !strings.Contains(err.Error(), "subscribers:1:") {
			t.Errorf("%q: %v", wrong, err)
		}
	}
	none, err := Read(filepath.Join(t.TempDir(), "none"))
	if err != nil || none.Check(Endpoint{"http", "http://localhost"}) == nil {
		t.Error("without the file somebody is allowed", err)
	}
}

var aKey = sync.OnceValues(func() (*Signer, error) {
	key, err := rsa.GenerateKey(rand.Reader, 1024) //nolint:gosec // a short one is made sooner
	return &Signer{key, "http://here/messages.pem"}, err
})

// hook is a webhook with scripted statuses that records its requests.
type hook struct {
	*httptest.Server
	mu       sync.Mutex
	statuses []int // of the next answers, then 200
	got      []string
	header   http.Header
}

func newHook(t *testing.T, statuses ...int) *hook {
	h := &hook{statuses: statuses}
	h.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		h.mu.Lock()
		defer h.mu.Unlock()
		h.got, h.header = append(h.got, string(body)), r.Header
		if len(h.statuses) > 0 {
			w.Header().Set("Location", "/elsewhere")
			w.WriteHeader(h.statuses[0])
			h.statuses = h.statuses[1:]
		}
	}))
	t.Cleanup(h.Close)
	return h
}

// sent sends a message, waits for all attempts, and returns what has arrived.
func sent(t *testing.T, h *hook, m Message, allowed ...string) []string {
	t.Helper()
	if len(allowed) == 0 {
		allowed = []string{h.URL}
	}
	s := &Sender{Signer: aKey, Allowed: allow(t, allowed...), Log: hclog.NewNullLogger(), Pauses: []time.Duration{time.Millisecond, time.Millisecond}}
	if err := s.Send(Endpoint{"http", h.URL + "/hook"}, m); err != nil {
		t.Fatal(err)
	}
	s.all.Wait()
	s.Close()
	if err := s.Send(Endpoint{"http", h.URL + "/hook"}, m); err == nil {
		t.Error("a closed sender takes messages")
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.got
}

func TestWebHook(t *testing.T) {
	m := Message{ID: "1-2", Topic: "arn:topic", Subscription: "arn:topic:3", Subject: "ALARM", Text: `{"a": "<b>"}`, At: time.Unix(1e9, 5e6), Version: "2", Leave: "http://here/leave"}
	h := newHook(t)
	got := sent(t, h, m)
	var body struct{ Type, MessageId, TopicArn, Subject, Message, Timestamp, SignatureVersion, Signature, SigningCertURL, UnsubscribeURL string }
	if len(got) != 1 || json.Unmarshal([]byte(got[0]), &body) != nil || body.Type != "Notification" || body.Message != m.Text || body.Timestamp != "2001-09-09T01:46:40.005Z" || body.UnsubscribeURL != m.Leave {
		t.Fatalf("%d: %s", len(got), got)
	}
	if h.header.Get("x-amz-sns-message-type") != "Notification" || h.header.Get("x-amz-sns-topic-arn") != m.Topic || !strings.HasPrefix(h.header.Get("Content-Type"), "text/plain") {
		t.Error(h.header)
	}
	signer, _ := aKey()
	signature, err := base64.StdEncoding.DecodeString(body.Signature)
	sum := sha256.Sum256([]byte("Message\n" + m.Text + "\nMessageId\n1-2\nSubject\nALARM\nTimestamp\n" + body.Timestamp + "\nTopicArn\narn:topic\nType\nNotification\n"))
	if err != nil || rsa.VerifyPKCS1v15(&signer.Key.PublicKey, crypto.SHA256, sum[:], signature) != nil {
		t.Error("the signature is not that of the message", err)
	}
	m.Raw = true
	if got := sent(t, newHook(t), m); len(got) != 1 || got[0] != m.Text {
		t.Errorf("raw: %s", got)
	}
}

func TestAttemptsAreBounded(t *testing.T) {
	for _, c := range []struct {
		answers []int
		calls   int
	}{
		{[]int{503, 429}, 3}, {[]int{500, 500, 500, 500}, 3}, {[]int{404}, 1}, {[]int{302}, 1}, // redirects are not followed
	} {
		if got := sent(t, newHook(t, c.answers...), Message{Version: "1"}); len(got) != c.calls {
			t.Errorf("%v: %d calls, want %d", c.answers, len(got), c.calls)
		}
	}
	if got := sent(t, newHook(t), Message{Version: "1"}, "http://elsewhere.example"); len(got) != 0 {
		t.Error("one who is not allowed was told")
	}
}

// relayFor accepts one mail and returns it.
func relayFor(t *testing.T, refuse bool) (at string, letter <-chan string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	out := make(chan string, 1)
	engine.Go("relay", hclog.NewNullLogger(), func() { // ends with the listener or the letter
		defer close(out)
		c, err := l.Accept()
		if err != nil {
			return
		}
		defer c.Close()
		text, in, data := "", bufio.NewReader(c), false
		fmt.Fprint(c, "220 relay\r\n")
		for {
			line, err := in.ReadString('\n')
			if err != nil {
				return
			}
			text += line
			switch {
			case data && line == ".\r\n":
				fmt.Fprint(c, "250 taken\r\n")
				out <- text
				return
			case data:
			case strings.HasPrefix(line, "RCPT") && refuse:
				fmt.Fprint(c, "550 unknown\r\n")
			case line == "DATA\r\n":
				data = true
				fmt.Fprint(c, "354 go on\r\n")
			default:
				fmt.Fprint(c, "250 fine\r\n")
			}
		}
	})
	return l.Addr().String(), out
}

func TestMail(t *testing.T) {
	for _, refuse := range []bool{false, true} {
		at, letter := relayFor(t, refuse)
		s := &Sender{Signer: aKey, Allowed: allow(t, "ops@example.com smtp://"+at+" cachesrv@example.com"), Log: hclog.NewNullLogger(), Pauses: []time.Duration{time.Hour}}
		if err := s.Send(Endpoint{"email", "ops@example.com"}, Message{ID: "1", Subject: "Größe", Text: "a\n.\nb", Leave: "http://leave", Version: "1"}); err != nil {
			t.Fatal(err)
		}
		text := <-letter
		if refuse { // at once, or this would take an hour
			s.all.Wait()
		}
		s.Close()
		want := []string{"MAIL FROM:<cachesrv@example.com>", "RCPT TO:<ops@example.com>", "Subject: =?utf-8?q?Gr=C3=B6=C3=9Fe?=\r\n", "\r\na\r\n..\r\nb\r\n", "http://leave"}
		for _, w := range want {
			if !refuse && !strings.Contains(text, w) {
				t.Errorf("no %q in\n%s", w, text)
			}
		}
	}
}
