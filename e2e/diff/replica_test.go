// Replication between servers of all kinds: after random commands of every type they have the same data at the same offset.

package diff

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// replicated are commands that change data, and those between them; what waits or is about the connection is left out.
var replicated = newWheel(slices.DeleteFunc(redisRows(), func(r row) bool {
	first, _, _ := strings.Cut(r.name, " ")
	switch first {
	case "flushall", "debug", "config", "client", "shutdown", "quit", "reset", "subscribe", "psubscribe", "ssubscribe", "monitor", "multi", "hello", "auth", "replicaof":
		return true
	}
	return r.open
}))

// inStep waits until a replica has caught up, and tells of each key that differs what the witness knows.
func inStep(t *testing.T, w *witness, primary, replica *harness.Server) {
	t.Helper()
	at := harness.CaughtUp(t, primary, replica)
	a, b := primary.Dial(t), replica.Dial(t)
	defer a.Close()
	defer b.Close()
	if a.Do("DEBUG", "DIGEST").Str == b.Do("DEBUG", "DIGEST").Str {
		return
	}
	if keys := unequal(w, a, b); keys != "" {
		t.Errorf("at offset %s there is other data:\n%s", at, keys)
	}
}

// unequal names keys that differ.
func unequal(w *witness, a, b *harness.Conn) (out string) {
	for db := range 16 {
		a.Do("SELECT", strconv.Itoa(db))
		b.Do("SELECT", strconv.Itoa(db))
		names := append(a.Do("KEYS", "*").Strings(), b.Do("KEYS", "*").Strings()...)
		slices.Sort(names)
		for _, k := range slices.Compact(names) {
			if x, y := a.Do("DEBUG", "DIGEST-VALUE", k).Raw, b.Do("DEBUG", "DIGEST-VALUE", k).Raw; x != y {
				v, x := holds(a, k)+a.Do("PEXPIRETIME", k).Raw, holds(b, k)+b.Do("PEXPIRETIME", k).Raw
				if v == x {
					continue
				}
				at := 0
				for at < min(len(v), len(x)) && v[at] == x[at] {
					at++
				}
				from := max(at-50, 0)
				out += fmt.Sprintf("db %d %q: %s, %d and %d bytes, different from %d on: %.200q, %.200q\n%s", db, k, a.Do("TYPE", k).Str, len(v), len(x), at, v[from:], x[from:], w.about(db, k))
			}
		}
	}
	return out
}

// holds is all that a key holds, in an order that does not depend on the server.
func holds(c *harness.Conn, k string) string {
	var r harness.Reply
	switch c.Do("TYPE", k).Str {
	case "string":
		return c.Do("GET", k).Str
	case "list":
		return c.Do("LRANGE", k, "0", "-1").Raw
	case "zset":
		r = c.Do("ZRANGE", k, "0", "-1", "WITHSCORES")
		for i := 1; i < len(r.Elems); i += 2 {
			score, _ := strconv.ParseFloat(r.Elems[i].Str, 64)
			r.Elems[i].Str = strconv.FormatFloat(score+0, 'g', -1, 64) // the original loses the sign of -0 when it loads a short set
		}
		return strings.Join(r.Strings(), " ")
	case "stream":
		return c.Do("XRANGE", k, "-", "+").Raw + c.Do("XINFO", "STREAM", k, "FULL").Raw
	case "set":
		r = c.Do("SMEMBERS", k)
	case "hash":
		r = c.Do("HGETALL", k)
		for i := 0; i+1 < len(r.Elems); i += 2 {
			r.Elems[i/2].Str = r.Elems[i].Str + "=" + r.Elems[i+1].Str
		}
		r.Elems = r.Elems[:len(r.Elems)/2]
	default:
		return ""
	}
	list := r.Strings()
	slices.Sort(list)
	return strings.Join(list, ",")
}

// inChain starts a server of a chain, which follows another unless that is nil.
func inChain(t *testing.T, kind string, primary *harness.Server) *harness.Server {
	t.Helper()
	args := []string{"--enable-debug-command=yes", "--repl-diskless-sync-delay=0", "--slowlog-log-slower-than=-1",
		"--repl-backlog-size=64mb"} // a busy machine may let a replica be away for long
	if primary != nil {
		args = append(args, "--replicaof=127.0.0.1 "+strconv.Itoa(primary.Port))
	}
	switch kind {
	case "redis":
		return harness.OracleRedis(t, split(args)...)
	case "redis8":
		return harness.Redis8.Start(t, harness.FreePort(t), split(args)...)
	case "valkey":
		return harness.Valkey.Start(t, harness.FreePort(t), split(args)...)
	}
	return harness.Redis(t, args...)
}

// split turns --name=value into --name value, as the originals want it.
func split(args []string) (list []string) {
	for _, a := range args {
		name, value, _ := strings.Cut(a, "=")
		list = append(list, name, value)
	}
	return list
}

// unfit tells of commands that make servers differ. A HyperLogLog that is damaged changes in the original also where it answers with an error, of which its replicas hear
// nothing; the last digits of a distance depend on the version; only Valkey finds an element at the least index of all; and settings are each server's own.
func unfit(line []string) bool {
	return strings.EqualFold(line[0], "config") || slices.ContainsFunc(line, func(w string) bool { return strings.EqualFold(w, "storedist") }) || slices.ContainsFunc(line, func(w string) bool { return strings.HasPrefix(w, "HYL") }) ||
		len(line) > 1 && strings.HasPrefix(line[1], "y") && strings.EqualFold(line[0], "setrange") ||
		len(line) > 2 && line[2] == "-9223372036854775808" && strings.EqualFold(line[0], "lset")
}

// write sends random commands, and reads what comes back without looking at it.
func write(t *testing.T, x *session, c *harness.Conn, n int) {
	t.Helper()
	for n > 0 {
		var out []byte
		sent := 0
		for range batchSize {
			if x.s.chance(20) {
				steps := x.transaction()
				if slices.ContainsFunc(steps, func(s step) bool { return unfit(s.args) }) {
					continue
				}
				for _, s := range steps {
					out = harness.AppendCommand(out, s.args)
					sent++
				}
				continue
			}
			r := replicated.draw(x.s)
			line := r.line(x.s)
			if unfit(line) {
				continue
			}
			out = harness.AppendCommand(out, line)
			sent++
		}
		out = harness.AppendCommand(out, []string{"ECHO", "in-step"})
		c.SendAny(string(out))
		for r := (harness.Reply{}); r.Str != "in-step"; {
			var err error
			if r, err = c.TryReply(harness.Patience); err != nil {
				t.Fatal(err)
			}
		}
		n -= sent
	}
}

// TestReplicas: whoever follows whom, and however often the links are cut, all have the same data at the same offset, and one full copy is enough.
func TestReplicas(t *testing.T) {
	for _, chain := range []string{"ours redis ours", "redis ours redis", "ours ours ours", "ours valkey ours", "valkey ours valkey"} {
		t.Run(chain, func(t *testing.T) {
			t.Parallel() // most of it is waiting for the originals to try again
			kinds := strings.Fields(chain)
			x := &session{t: t, s: newSource(harness.Seed(t))}
			first := inChain(t, kinds[0], nil)
			c, w := first.Dial(t), watch(t, first)
			write(t, x, c, 2000)
			second := inChain(t, kinds[1], first)
			inStep(t, w, first, second)
			third := inChain(t, kinds[2], second)
			inStep(t, w, first, third)
			for i := range 12 {
				if i%4 == 0 {
					cut(t, first)
					cut(t, second)
				}
				write(t, x, c, 300)
				inStep(t, w, first, second)
				inStep(t, w, first, third)
				if t.Failed() {
					return
				}
			}
			for s, want := range map[*harness.Server]string{first: "2", second: "1"} { // the witness had one
				if full := s.Info("sync_full"); full != want {
					t.Errorf("%s full copies by a server, want %s", full, want)
				}
			}
			for _, s := range []*harness.Server{second, third} {
				if log := s.Output(); strings.Contains(log, "CRITICAL") {
					t.Errorf("a replica could not run a command:\n%s", log)
				}
			}
		})
	}
}

// cut ends the links of a server's replicas but for the witness's, which cannot go on.
func cut(t *testing.T, s *harness.Server) {
	t.Helper()
	c := s.Dial(t)
	defer c.Close()
	for _, line := range strings.Split(c.Do("CLIENT", "LIST", "TYPE", "replica").Str, "\n") {
		id, rest, _ := strings.Cut(strings.TrimPrefix(line, "id="), " ")
		if rest != "" && !strings.Contains(rest, " cmd=sync ") {
			if r := c.Do("CLIENT", "KILL", "ID", id); r.IsError() {
				t.Fatal(r)
			}
		}
	}
}
