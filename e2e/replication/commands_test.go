// The commands of replication, sent to a pair of ours and to a pair of the original: the replies are the same.

package replication

import (
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// A line of a transcript is for the primary (p), the replica (r), or "sync": wait until both are in step. P and R stand for the ports.
const pairTranscript = `
p SET a 1
sync
p ROLE
r ROLE
r SET a 2
r GET a
r EVAL "return redis.call('set','a','1')" 0
r EVAL "return redis.call('get','a')" 0
r WAIT 1 10
p SET a 2
p WAIT 1 0
p WAIT 1 -1
p WAIT x 1
p WAIT 5 50
r REPLICAOF 127.0.0.1 P
r SLAVEOF 127.0.0.1 P
p CLIENT KILL TYPE master
r CLIENT KILL TYPE replica
r CLIENT KILL TYPE master
sync
p CONFIG GET replicaof
r CONFIG GET replicaof
r CONFIG SET replicaof "127.0.0.1 1"
p CONFIG SET min-replicas-to-write 1
p SET a 3
p CONFIG SET min-replicas-to-write 2
p SET a 4
p GET a
p INCR a
p MULTI
p SET a 5
p EXEC
p EVAL "return redis.call('set','a','1')" 0
p EVAL "return redis.call('get','a')" 0
p CONFIG SET min-replicas-to-write 0
r CONFIG SET replica-read-only no
r SET local 1
r GET local
r DEL local
r CONFIG SET replica-read-only yes
r FAILOVER
r FAILOVER ABORT
p FAILOVER ABORT
p FAILOVER TO 127.0.0.1 1
p FAILOVER TO 127.0.0.1 R FORCE
p FAILOVER TIMEOUT 0
r EXPIRE a 100
sync
r PSYNC x 1 FAILOVER
p PSYNC x 1 FAILOVER
r MULTI
r REPLICAOF NO ONE
r CONFIG GET replicaof
r EXEC
r ROLE
r SET a 7
r MULTI
r SLAVEOF 127.0.0.1 P
r CONFIG REWRITE
r CLIENT KILL TYPE normal
r CLIENT KILL TYPE pubsub
r EXEC
sync
r GET a
p FAILOVER TO 127.0.0.1 R
turn
p GET a
p ROLE
r SET after 1
turned
p GET after
`

var offsets = regexp.MustCompile(`\$[0-9]+\r\n[0-9]{2,}\r\n|:[0-9]{2,}\r\n`)

var word = regexp.MustCompile(`"[^"]*"|\S+`)

// split gives the words of a line, of which some stand in quotes.
func split(line string) (words []string) {
	for _, w := range word.FindAllString(line, -1) {
		words = append(words, strings.Trim(w, `"`))
	}
	return words
}

// transcript gives what a pair answers to the transcript.
func transcript(t *testing.T, kind string) (out []string) {
	t.Helper()
	p := newNode(t, kind, nil)
	r := newNode(t, kind, p)
	harness.InStep(t, p.Server, r.Server)
	defer func() {
		if t.Failed() {
			t.Logf("the primary's log:\n%s\nthe replica's:\n%s", p.Output(), r.Output())
		}
	}()
	clients := map[string]*harness.Conn{"p": p.Dial(t), "r": r.Dial(t)}
	ports := strings.NewReplacer("P", strconv.Itoa(p.port), "R", strconv.Itoa(r.port))
	hide := strings.NewReplacer(strconv.Itoa(p.port), "P", strconv.Itoa(r.port), "R")
	for _, line := range strings.Split(strings.TrimSpace(pairTranscript), "\n") {
		who, text, _ := strings.Cut(line, " ")
		switch who {
		case "sync":
			harness.InStep(t, p.Server, r.Server)
			harness.Eventually(t, harness.Patience, "the primary knows that", func() (bool, string) {
				line := p.Info("slave0")
				return strings.Contains(line, "state=online"), line
			})
			for _, c := range clients {
				harness.Eventually(t, harness.Patience, "those who asked for that have gone", func() (bool, string) { // CLIENT KILL counts
					list := c.Do("CLIENT", "LIST", "TYPE", "normal").Str
					return strings.Count(list, "\n") == 1, list
				})
			}
		case "turn":
			harness.Eventually(t, harness.Patience, "the roles are changed", func() (bool, string) {
				p.handTo(r)
				return r.Info("role") == "master" && p.Info("master_link_status") == "up", r.Info("role")
			})
		case "turned":
			harness.InStep(t, r.Server, p.Server)
		default:
			words := split(text)
			for i, w := range words {
				if w == "P" || w == "R" || strings.HasSuffix(w, " P") {
					w = ports.Replace(w)
				}
				words[i] = w
			}
			reply := clients[who].Do(words...).Raw
			out = append(out, line+" -> "+strconv.Quote(offsets.ReplaceAllString(hide.Replace(reply), "<offset>")))
		}
	}
	file, err := os.ReadFile(r.config())
	if err != nil {
		t.Fatal(err)
	}
	for _, line := range strings.Split(hide.Replace(string(file)), "\n") {
		if strings.HasPrefix(line, "replicaof") {
			out = append(out, "in the file: "+line)
		}
	}
	return out
}

func TestCommandsOfAPair(t *testing.T) {
	a, b := transcript(t, ours), transcript(t, theirs)
	for i := range max(len(a), len(b)) {
		switch {
		case i >= len(a) || i >= len(b):
			t.Errorf("%d lines and %d", len(a), len(b))
			return
		case a[i] != b[i]:
			t.Errorf("ours:   %s\ntheirs: %s", a[i], b[i])
		}
	}
}

// seenOnReplica is what a replica tells of a command of its primary: in the slow log and to a monitor.
func seenOnReplica(t *testing.T, kind string) (slow, shown string) {
	t.Helper()
	p := newNode(t, kind, nil)
	r := newNode(t, kind, p)
	harness.InStep(t, p.Server, r.Server)
	hide := strings.NewReplacer(strconv.Itoa(p.port), "P")
	c, m := r.Dial(t), r.Dial(t)
	c.Do("CONFIG", "SET", "slowlog-log-slower-than", "0", "slowlog-max-len", "100000") // who waits asks often
	if got := m.Do("MONITOR"); got.Str != "OK" {
		t.Fatal(got)
	}
	p.do(t, "SET", "seen", "1")
	harness.InStep(t, p.Server, r.Server)
	for _, e := range c.Do("SLOWLOG", "GET", "-1").Elems {
		if len(e.Elems) == 6 && strings.Join(e.Elems[3].Strings(), " ") == "SET seen 1" {
			slow = hide.Replace(e.Elems[4].Str)
		}
	}
	for shown == "" {
		_, line, _ := strings.Cut(m.Reply().Str, " ")
		if strings.HasSuffix(line, `"SET" "seen" "1"`) {
			shown = hide.Replace(line)
		}
	}
	return slow, shown
}

// TestWhoSentIt: what a replica's primary sends has the primary's address.
func TestWhoSentIt(t *testing.T) {
	for _, kind := range []string{ours, theirs} {
		if slow, shown := seenOnReplica(t, kind); slow != "127.0.0.1:P" || shown != `[0 127.0.0.1:P] "SET" "seen" "1"` {
			t.Errorf("%s: the slow log has %q, and a monitor sees %s", kind, slow, shown)
		}
	}
}

// TestDivergence: a command of the primary that fails on a writable replica is counted, and the log names it. CONFIG RESETSTAT forgets such counts.
func TestDivergence(t *testing.T) {
	for _, kind := range []string{ours, theirs} {
		p := newNode(t, kind, nil)
		r := newNode(t, kind, p, "replica-read-only no")
		harness.InStep(t, p.Server, r.Server)
		r.do(t, "SET", "here", "text")
		p.do(t, "RPUSH", "here", "1")
		harness.Eventually(t, harness.Patience, kind+": it is counted", func() (bool, string) {
			n := r.Info("unexpected_error_replies")
			return n == "1", n
		})
		r.AwaitOutput(t, "== CRITICAL ==", harness.Patience)
		if out := strings.ToLower(r.Output()); !strings.Contains(out, "rpush") || !strings.Contains(out, "wrongtype") {
			t.Errorf("%s does not say which command has failed, and why:\n%s", kind, r.Output())
		}
		if kind == ours { // a full sync repairs the replica
			harness.InStep(t, p.Server, r.Server)
			if got := r.Dial(t).Do("TYPE", "here"); got.Str != "list" {
				t.Errorf("the replica still differs: %q", got.Raw)
			}
		}
		p.do(t, "CONFIG", "RESETSTAT")
		r.do(t, "CONFIG", "RESETSTAT")
		if full, failed := p.Info("sync_full"), r.Info("unexpected_error_replies"); full != "0" || failed != "0" {
			t.Errorf("%s: %s full copies and %s errors after CONFIG RESETSTAT", kind, full, failed)
		}
	}
}
