// Cache and client: where the data is, and connections that follow its redirections.

package dataset

import (
	"bufio"
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// Cache is a server, a failover group, a cluster or the endpoint of a serverless cache.
type Cache struct {
	Addrs []string // the first one must be up; the writer tries the others when it fails
	TLS   *tls.Config
	DB    int

	Tiered  bool
	Managed bool // by the service, whose clients may use neither DEBUG nor CACHESRV STATE
}

// client belongs to one goroutine. Its connections close when ctx ends.
type client struct {
	Cache
	ctx   context.Context
	conns map[string]*harness.Conn
	at    string // where the last redirection led
}

func newClient(ctx context.Context, c Cache) *client {
	return &client{Cache: c, ctx: ctx, conns: map[string]*harness.Conn{}, at: c.Addrs[0]}
}

func (c *client) dial(addr string) (*harness.Conn, error) {
	if conn := c.conns[addr]; conn != nil {
		return conn, nil
	}
	dial := (&net.Dialer{}).DialContext
	if c.TLS != nil {
		dial = (&tls.Dialer{Config: c.TLS}).DialContext
	}
	nc, err := dial(c.ctx, "tcp", addr)
	if err != nil {
		return nil, err
	}
	context.AfterFunc(c.ctx, func() { _ = nc.Close() })
	c.conns[addr] = &harness.Conn{Conn: nc, R: bufio.NewReader(nc)}
	if c.DB == 0 {
		return c.conns[addr], nil
	}
	replies, err := c.pipeline(addr, []string{"SELECT", strconv.Itoa(c.DB)})
	if err == nil && replies[0].IsError() {
		_ = nc.Close()
		delete(c.conns, addr)
		err = fmt.Errorf("SELECT on %s: %v", addr, replies[0])
	}
	return c.conns[addr], err
}

// pipeline sends commands to one node.
func (c *client) pipeline(addr string, commands ...[]string) ([]harness.Reply, error) {
	conn, err := c.dial(addr)
	if err != nil {
		return nil, err
	}
	var request []byte
	for _, words := range commands {
		request = harness.AppendCommand(request, words)
	}
	conn.SendAny(string(request))
	replies := make([]harness.Reply, len(commands))
	for i := range replies {
		if replies[i], err = conn.TryReply(harness.Patience); err != nil {
			_ = conn.Close()
			delete(c.conns, addr)
			return nil, fmt.Errorf("%s: %w", addr, err)
		}
	}
	return replies, nil
}

// redirection parses MOVED and ASK.
func redirection(r harness.Reply) (addr string, asking bool) {
	if words := strings.Fields(r.Str); r.IsError() && len(words) == 3 && (words[0] == "MOVED" || words[0] == "ASK") {
		return words[2], words[0] == "ASK"
	}
	return "", false
}

// notYet reports whether a reply tells the client to repeat a command that was not executed.
func notYet(r harness.Reply) bool {
	if !r.IsError() {
		return false
	}
	code, _, _ := strings.Cut(r.Str, " ")
	return code == "LOADING" || code == "TRYAGAIN" || code == "CLUSTERDOWN"
}

// from sends commands to a node, and each one that is redirected to its owner. Those for one key keep their order.
func (c *client) from(t testing.TB, addr string, commands ...[]string) []harness.Reply {
	t.Helper()
	replies, open := make([]harness.Reply, len(commands)), make([]int, 0, len(commands))
	for i := range commands {
		open = append(open, i)
	}
	for deadline := time.Now().Add(harness.Patience); len(open) > 0 && time.Now().Before(deadline); {
		var batch [][]string
		for _, i := range open {
			batch = append(batch, commands[i])
		}
		got, err := c.pipeline(addr, batch...)
		if err != nil {
			t.Fatalf("%.100q: %v", batch[0], err)
		}
		sent, pause := open, false
		open = nil
		for j, i := range sent {
			replies[i] = got[j]
			if !got[j].IsError() {
				continue
			}
			if to, _ := redirection(got[j]); to != "" {
				addr, c.at, open = to, to, append(open, i)
			} else if notYet(got[j]) {
				pause, open = true, append(open, i)
			}
		}
		if pause {
			time.Sleep(20 * time.Millisecond)
		}
	}
	return replies
}

// all is from any node, in pipelines of a moderate size.
func (c *client) all(t testing.TB, commands [][]string) (replies []harness.Reply) {
	t.Helper()
	for batch := range slices.Chunk(commands, 256) {
		replies = append(replies, c.from(t, c.at, batch...)...)
	}
	return replies
}

// mustAll is all for commands that have to succeed.
func (c *client) mustAll(t testing.TB, commands [][]string) []harness.Reply {
	t.Helper()
	replies := c.all(t, commands)
	for i, r := range replies {
		if r.IsError() {
			t.Fatalf("%.100q: %v", commands[i], r)
		}
	}
	return replies
}

// must sends a command that has to succeed to one node.
func (c *client) must(t testing.TB, addr string, words ...string) harness.Reply {
	t.Helper()
	r := c.from(t, addr, words)[0]
	if r.IsError() {
		t.Fatalf("%.100q on %s: %v", words, addr, r)
	}
	return r
}

// primaries returns the nodes that serve slots, or the only server.
func (c *client) primaries(t testing.TB) (addrs []string) {
	t.Helper()
	slots := c.from(t, c.Addrs[0], []string{"CLUSTER", "SLOTS"})[0]
	if slots.IsError() && strings.Contains(slots.Str, "cluster support disabled") {
		return c.Addrs[:1]
	}
	for _, r := range slots.Elems {
		addrs = append(addrs, net.JoinHostPort(r.Elems[2].Elems[0].Str, r.Elems[2].Elems[1].Str))
	}
	if len(addrs) == 0 {
		t.Fatalf("CLUSTER SLOTS on %s: %v", c.Addrs[0], slots)
	}
	slices.Sort(addrs)
	return slices.Compact(addrs)
}

// keys returns the names that match a pattern, of all shards.
func (c *client) keys(t testing.TB, pattern string) (names []string) {
	t.Helper()
	for _, addr := range c.primaries(t) {
		names = append(names, c.must(t, addr, "KEYS", pattern).Strings()...)
	}
	slices.Sort(names)
	return names
}

// write sends one command, or several as a transaction. After an error it may or may not have been executed, and the
// next write goes to another of the cache's addresses.
func (c *client) write(commands ...[]string) (err error) {
	if len(commands) > 1 {
		commands = slices.Concat([][]string{{"MULTI"}}, commands, [][]string{{"EXEC"}})
	}
	addr, request := c.at, commands
	for range 16 {
		var replies []harness.Reply
		if replies, err = c.pipeline(addr, request...); err != nil {
			break
		}
		replies = append(replies, replies[len(replies)-1].Elems...)
		i := slices.IndexFunc(replies, harness.Reply.IsError)
		if i < 0 {
			return nil
		}
		err = fmt.Errorf("%s: %v", addr, replies[i])
		to, asking := redirection(replies[i])
		if to == "" {
			break
		}
		if addr, request = to, commands; asking {
			request = slices.Concat([][]string{{"ASKING"}}, commands)
		} else {
			c.at = to
		}
	}
	c.at = c.Addrs[(slices.Index(c.Addrs, c.at)+1)%len(c.Addrs)]
	return err
}
