//go:build linux

// A client for the tests, and the tests of what is common to all protocols.

package gateway_test

import (
	"bufio"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/e2e/harness"
	"github.com/cachesrv/cachesrv/engine/testca"
	"github.com/cachesrv/cachesrv/service/internal/gateway"
	"github.com/cachesrv/cachesrv/service/internal/gateway/gatewaytest"
)

type client struct {
	t testing.TB
	net.Conn
	in *bufio.Reader
}

func dial(t testing.TB, cache *gatewaytest.Cache) *client { return wrap(t, cache.Dial(t)) }

func wrap(t testing.TB, conn net.Conn) *client { return &client{t, conn, bufio.NewReader(conn)} }

// send writes inline commands.
func (c *client) send(lines ...string) {
	c.t.Helper()
	if _, err := io.WriteString(c, strings.Join(lines, "\r\n")+"\r\n"); err != nil {
		c.t.Fatal(err)
	}
}

func (c *client) reply() harness.Reply {
	c.t.Helper()
	r, err := harness.ReadReply(c.in)
	if err != nil {
		c.t.Fatal(err)
	}
	return r
}

func (c *client) do(line string) harness.Reply {
	c.t.Helper()
	c.send(line)
	return c.reply()
}

// show renders a reply on one line: "OK", "-ERR text", "nil", "[a 1]", and ">[a 1]" for a push.
func show(r harness.Reply) string {
	switch {
	case r.Null:
		return "nil"
	case r.Kind == '-':
		return "-" + r.Str
	case !strings.ContainsRune("*~%>", rune(r.Kind)):
		return r.Str
	}
	var parts []string
	for _, e := range r.Elems {
		parts = append(parts, show(e))
	}
	if r.Kind == '>' {
		return ">[" + strings.Join(parts, " ") + "]"
	}
	return "[" + strings.Join(parts, " ") + "]"
}

// expect reads replies. One that is expected to end with "..." only has to begin with the rest.
func (c *client) expect(replies ...string) {
	c.t.Helper()
	for _, want := range replies {
		got := show(c.reply())
		if prefix, open := strings.CutSuffix(want, "..."); got != want && (!open || !strings.HasPrefix(got, prefix)) {
			c.t.Fatalf("got %q, want %q", got, want)
		}
	}
}

// talk sends the commands of a transcript, whose lines are "command => reply", as one pipeline.
func (c *client) talk(transcript string) {
	c.t.Helper()
	var commands, replies []string
	for line := range strings.Lines(strings.TrimSpace(transcript)) {
		command, reply, _ := strings.Cut(strings.TrimSpace(line), " => ")
		commands, replies = append(commands, command), append(replies, reply)
	}
	c.send(commands...)
	c.expect(replies...)
}

func (c *client) expectClosed() {
	c.t.Helper()
	rest, err := io.ReadAll(c.in)
	if timeout := net.Error(nil); len(rest) > 0 || errors.As(err, &timeout) && timeout.Timeout() {
		c.t.Fatalf("got %q (%v), want the connection closed", rest, err)
	}
}

func await(t testing.TB, what string, done func() bool) {
	t.Helper()
	if !harness.Poll(gatewaytest.Patience, 20*time.Millisecond, done) {
		t.Fatal("timed out: " + what)
	}
}

func awaitInfo(t testing.TB, n *gatewaytest.Node, line string) {
	t.Helper()
	await(t, line, func() bool { return strings.Contains(n.Do(t, "INFO").(string), line+"\r\n") })
}

func TestAdmission(t *testing.T) {
	cache := gatewaytest.Start(t, gateway.Redis())
	cache.Settings.MaxClients = 1
	cache.Apply(t)
	first := dial(t, cache)
	first.talk(`PING => PONG`)
	second := dial(t, cache)
	second.expect("-ERR max number of clients reached")
	second.expectClosed()

	cache.Settings.MaxClients = 0
	cache.Settings.CertFile, cache.Settings.KeyFile = testca.Files(t, t.TempDir(), "new", cache.CA.Issue(testca.Leaf{Name: "renewed"}))
	cache.Apply(t)
	if name := cache.Dial(t).ConnectionState().PeerCertificates[0].Subject.CommonName; name != "renewed" {
		t.Errorf("the certificate is %q", name)
	}
	broken := cache.Settings
	broken.AllowFrom, broken.KeyFile = "192.0.2.0/24", "missing"
	if cache.Reload(broken) == nil {
		t.Error("a missing key was accepted")
	}
	first.talk(`PING => PONG`)

	cache.Settings.AllowFrom = "192.0.2.0/24"
	cache.Apply(t)
	first.expectClosed()
	if conn, err := tls.Dial("tcp", cache.Settings.Endpoint, &tls.Config{RootCAs: cache.CA.Pool()}); err == nil {
		conn.Close()
		t.Error("a client from another network has connected")
	}
	if n := cache.Stats().RejectedClients; n != 2 {
		t.Errorf("%d connections were rejected", n)
	}
}

// TestPipelineWithoutReading: the replies exceed the sockets' buffers before the client has sent its last request.
func TestPipelineWithoutReading(t *testing.T) {
	cache := gatewaytest.Start(t, gateway.Redis())
	c := dial(t, cache)
	value := strings.Repeat("0123456789abcdef", 1<<16)
	for range 10 {
		c.send(harness.Command("SET", "k", value, "GET"))
	}
	c.send("SET done 1")
	await(t, "the last request", func() bool { return cache.Primary.Do(t, "GET", "done") == "1" })
	c.expect("nil")
	for range 9 {
		if c.reply().Str != value {
			t.Fatal("the value has changed")
		}
	}
	c.expect("OK")
}

func TestDrain(t *testing.T) {
	cache := gatewaytest.Start(t, gateway.Redis())
	cache.SetTimes(gatewaytest.Patience, gatewaytest.Patience, 20*time.Millisecond)
	idle, inMulti, blocked := dial(t, cache), dial(t, cache), dial(t, cache)
	idle.talk(`PING => PONG`)
	inMulti.talk("MULTI => OK\nRPUSH list x => QUEUED")
	blocked.send("BLPOP list 0")
	awaitInfo(t, cache.Primary, "blocked_clients:1")
	drained := make(chan struct{})
	go func() {
		defer close(drained)
		cache.Drain()
	}()
	idle.expectClosed()
	inMulti.talk(`EXEC => [1]`)
	blocked.expect("[list x]")
	for _, c := range []*client{idle, inMulti, blocked} {
		c.expectClosed()
		c.Close()
	}
	<-drained
}

func TestBlockedClientDisconnects(t *testing.T) {
	cache := gatewaytest.Start(t, gateway.Redis())
	gone, c := dial(t, cache), dial(t, cache)
	gone.send("BLPOP list 0")
	awaitInfo(t, cache.Primary, "blocked_clients:1")
	gone.Close()
	awaitInfo(t, cache.Primary, "blocked_clients:0")

	c.send("SET a 1", "BLPOP list 0", "GET a")
	c.expect("OK")
	awaitInfo(t, cache.Primary, "blocked_clients:1")
	c.send("ECHO later")
	cache.Primary.Do(t, "RPUSH", "list", "x")
	c.expect("[list x]", "1", "later")
}

// TestReadAheadIsBounded: the limit applies to all unparsed input, not to what each blocking command adds.
func TestReadAheadIsBounded(t *testing.T) {
	cache := gatewaytest.Start(t, gateway.Redis())
	c := dial(t, cache)
	input := strings.Repeat("BLPOP list 0.05\r\n", 4) + "BLPOP list 0\r\n" + harness.Command("SET", "k", strings.Repeat("v", 2<<20))
	sent := make(chan error, 1)
	go func() {
		_, err := io.WriteString(c, input)
		sent <- err
	}()
	c.expect("nil", "nil", "nil", "nil")
	if n := cache.Stats().BytesIn; n > 1<<20+64<<10 {
		t.Errorf("the gateway has read %d bytes", n)
	}
	cache.Primary.Do(t, "RPUSH", "list", "x")
	c.expect("[list x]", "OK")
	if err := <-sent; err != nil {
		t.Fatal(err)
	}
	c.talk("STRLEN k => 2097152")
}

// BenchmarkGET measures the wall time of the client, the gateway and the node together.
func BenchmarkGET(b *testing.B) {
	for _, depth := range []int{1, 32} {
		b.Run(fmt.Sprint("pipeline-", depth), func(b *testing.B) {
			c := dial(b, gatewaytest.Start(b, gateway.Redis()))
			c.talk(`SET key value => OK`)
			requests, replies := []byte(strings.Repeat(harness.Command("GET", "key"), depth)), make([]byte, depth*len("$5\r\nvalue\r\n"))
			b.ReportAllocs()
			b.ResetTimer()
			for n := 0; n < b.N; n += depth {
				if _, err := c.Write(requests); err != nil {
					b.Fatal(err)
				}
				if _, err := io.ReadFull(c.in, replies); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
