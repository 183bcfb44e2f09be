//go:build linux

// client: runs the steps of a workload on a server, and measures its CPU time.

package costs

import (
	"errors"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

var engines = []string{"redis", "memcached"}

func startOurs(t testing.TB, engine string) *harness.Server {
	if engine == "memcached" {
		return harness.Memcached(t, "--maxmemory=1gb", "--item-size-max=64mb")
	}
	return harness.Redis(t, "--save=")
}

type client struct {
	t      testing.TB
	server *harness.Server
	conn   *harness.Conn
	n, i   int // N, and the last {i}
}

func connect(t testing.TB, s *harness.Server) *client {
	return &client{t: t, server: s, conn: s.Dial(t)}
}

func (c *client) memcached() bool { return c.server.Kind == "memcached" }

// cpu reads the CPU clock of the server's process, which unlike /proc has the resolution of nanoseconds.
func (c *client) cpu() time.Duration {
	const schedulerClock = 2
	var ts unix.Timespec
	if err := unix.ClockGettime(int32(^c.server.Pid()<<3|schedulerClock), &ts); err != nil {
		c.t.Fatal(err)
	}
	return time.Duration(ts.Nano())
}

// build empties the server and creates a value.
func (c *client) build(v *value, n int) error {
	c.n = n / max(v.divisor, 1)
	flush := step{text: "FLUSHALL SYNC"}
	if c.memcached() {
		flush.text = "delete k"
	}
	for _, s := range append([]step{flush}, v.build...) {
		times := 1
		if c.i = 0; s.each {
			times = c.n
		}
		if _, err := c.run(s, times); err != nil {
			return err
		}
	}
	c.i = c.n
	return nil
}

// run pipelines a step so many times. It returns the server's CPU time, and its first error.
func (c *client) run(s step, times int) (cpu time.Duration, err error) {
	out, replies := c.requests(s, times)
	sent := make(chan error, 1)
	_ = c.conn.SetDeadline(time.Now().Add(10 * time.Minute))
	before := c.cpu()
	go func() {
		_, err := c.conn.Write(out)
		sent <- err
	}()
	failure := c.readReplies(replies)
	if err := <-sent; err != nil {
		c.t.Fatal(err)
	}
	if failure != "" {
		err = errors.New(failure)
	}
	return c.cpu() - before, err
}

func (c *client) requests(s step, times int) (out []byte, n int) {
	fixed := []string{"{n}", strconv.Itoa(c.n), "{bytes}", strconv.Itoa(100 * c.n), "{4k}", strings.Repeat("text", 1024)}
	if strings.Contains(s.text, "{big}") {
		fixed = append(fixed, "{big}", strings.Repeat("0123456789", 10*c.n))
	}
	text, dump := strings.NewReplacer(fixed...).Replace(s.text), ""
	if strings.Contains(s.text, "{dump}") {
		dump = c.conn.Do("DUMP", "k").Str
	}
	for range times {
		c.i++
		numbered := strings.ReplaceAll(strings.ReplaceAll(text, "{i}", strconv.Itoa(c.i)), "{m}", strconv.Itoa(c.i*7919%c.n+1))
		for request := range strings.SplitSeq(numbered, "; ") {
			if n++; c.memcached() {
				out = append(append(out, request...), "\r\n"...)
				continue
			}
			words := strings.Fields(request)
			for i := range words {
				if words[i] == "{dump}" {
					words[i] = dump
				}
			}
			out = harness.AppendCommand(out, words)
		}
	}
	if c.memcached() {
		out = append(out, "mn\r\n"...)
	}
	return out, n
}

// readReplies reads n replies, or Memcached's up to that of mn, and returns the first error among them.
func (c *client) readReplies(n int) (failure string) {
	for c.memcached() {
		switch line, err := c.conn.R.ReadString('\n'); {
		case err != nil:
			c.t.Fatal(err)
		case line == "MN\r\n":
			return failure
		case failure == "" && strings.Contains(line, "ERROR"):
			failure = strings.TrimSpace(line)
		}
	}
	for range n {
		reply, err := harness.ReadReply(c.conn.R)
		if err != nil {
			c.t.Fatal(err)
		}
		if failure == "" && reply.IsError() {
			failure = reply.Str
		}
	}
	return failure
}
