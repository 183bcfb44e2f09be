// Several clients at once, some of them blocked: what each of them gets, compared step by step.

package diff

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// blockingKeys: l1 and l2 are lists only, since 7.2 runs a command of several keys again where 7.0 takes what woke it up; l3 may be anything.
var blockingKeys = word("l1", "l2", "l3", "l3")

var blockingLines = []gen{
	seq(word("BLPOP", "BRPOP"), one(word("l1", "l2", "l3"), lit("l1", "l2"), lit("l2", "l1")), lit("0")),
	seq(lit("BLMOVE"), word("l1", "l2", "l3"), blockingKeys, word("LEFT", "RIGHT"), word("LEFT", "RIGHT"), lit("0")),
	seq(lit("BRPOPLPUSH"), word("l1", "l2", "l3"), blockingKeys, lit("0")),
	seq(lit("BLMPOP", "0", "2", "l2", "l1"), word("LEFT", "RIGHT"), lit("COUNT", "2")),
	seq(word("BZPOPMIN", "BZPOPMAX"), word("z1", "z2", "l3"), lit("0")),
	seq(lit("BZMPOP", "0", "2", "z1", "z2"), word("MIN", "MAX"), lit("COUNT", "2")),
	seq(lit("XREAD", "BLOCK", "0", "STREAMS"), word("s1", "l3"), word("$", "0", "5")),
}

var changingLines = []gen{
	seq(word("RPUSH", "LPUSH"), blockingKeys, rep(1, 3, word("a", "b", "c"))), seq(word("RPUSH", "LPUSH"), blockingKeys, word("d", "e")),
	seq(lit("ZADD"), word("z1", "z2", "l3"), lit("1", "m"), maybe(lit("2", "n"))), seq(lit("DEL"), word("l1", "l2", "l3", "z1", "s1")),
	seq(lit("SET", "l3", "text")), seq(word("RENAME"), word("l1", "l2"), word("l2", "l1")), seq(lit("COPY", "z1", "z2", "REPLACE")),
	seq(lit("LMOVE"), word("l1", "l2"), word("l2", "l1"), lit("LEFT", "LEFT")), seq(lit("XADD", "s1"), word("*"), lit("f", "v")),
	seq(lit("LRANGE"), word("l1", "l2"), lit("0", "-1")), seq(lit("FLUSHALL")),
}

// party is the clients of one server, and one more that asks what the others do.
type party struct {
	conns [5]*harness.Conn
	judge *harness.Conn
}

func newParty(t *testing.T, s *harness.Server) *party {
	p := &party{judge: s.Dial(t)}
	for i := range p.conns {
		p.conns[i] = s.Dial(t)
	}
	p.conns[4].Do("FLUSHALL")
	return p
}

func (p *party) close() {
	for _, c := range p.conns {
		c.Close()
	}
	p.judge.Close()
}

// settle waits until the original is done with a step. It has one thread, and sends all replies of a round of events before the next one: what
// was sent to it before the first PING has been answered when the second one is.
func (p *party) settle() {
	p.judge.Do("PING")
	p.judge.Do("PING")
}

// blocked is how many clients are.
func (p *party) blocked() string {
	_, rest, _ := strings.Cut(p.judge.Do("INFO", "clients").Str, "\nblocked_clients:")
	n, _, _ := strings.Cut(rest, "\r")
	return n
}

// said is what has come to each client and was not read yet. It waits for nothing: a deadline could be over before anybody has looked.
func (p *party) said(t *testing.T) (said [5]string) {
	t.Helper()
	buf := make([]byte, 64<<10)
	for i, c := range p.conns {
		before, _ := c.R.Peek(c.R.Buffered())
		said[i] = string(before)
		_, _ = c.R.Discard(len(before))
		if err := c.SetReadDeadline(time.Time{}); err != nil {
			t.Fatal(err)
		}
		socket, err := c.Conn.(*net.TCPConn).SyscallConn()
		if err == nil {
			err = socket.Read(func(fd uintptr) bool {
				for {
					n, err := syscall.Read(int(fd), buf)
					if err != nil || n == 0 {
						return true
					}
					said[i] += string(buf[:n])
				}
			})
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return said
}

func TestBlockingTranscripts(t *testing.T) {
	s := newSource(harness.Seed(t))
	ours, theirs := harness.Redis(t), harness.OracleRedis(t)
	for scene := range 8 {
		a, b := newParty(t, ours), newParty(t, theirs)
		var story []string
		var blocked [5]bool
		for range 14 {
			who := s.IntN(5)
			line := one(changingLines...)(s)
			if free := slices.Index(blocked[:4], false); free >= 0 && s.chance(2) {
				who, line = free, one(blockingLines...)(s)
			} else if who = 4; s.chance(8) {
				line = []string{"PING"}
			}
			if i := slices.Index(line, "*"); i > 0 && line[0] == "XADD" {
				line = slices.Clone(line)
				line[i] = fmt.Sprintf("%d-1", len(story)+1)
			}
			story = append(story, fmt.Sprintf("%d: %s", who, strings.Join(line, " ")))
			b.conns[who].Send(harness.Command(line...))
			b.settle()
			want := b.said(t)
			a.conns[who].Send(harness.Command(line...))
			blocked[who] = true
			for i, c := range a.conns {
				if want[i] == "" {
					continue
				}
				blocked[i] = false
				c.SetReadDeadline(time.Now().Add(harness.Patience))
				got := make([]byte, len(want[i]))
				for n := 0; n < len(got); {
					k, err := c.R.Read(got[n:])
					if n += k; err != nil {
						got = got[:n]
						break
					}
				}
				if string(got) != want[i] {
					t.Fatalf("scene %d, client %d got %q, the original gives %q\n%s", scene, i, got, want[i], strings.Join(story, "\n"))
				}
			}
			blocks := b.blocked()
			harness.Eventually(t, harness.Patience, "as many are blocked as in the original", func() (bool, string) {
				n := a.blocked()
				return n == blocks, fmt.Sprintf("%s, %s there\n%s", n, blocks, strings.Join(story, "\n"))
			})
		}
		a.settle()
		for i, more := range a.said(t) {
			if more != "" {
				t.Errorf("scene %d, client %d got %q, the original nothing\n%s", scene, i, more, strings.Join(story, "\n"))
			}
		}
		a.close()
		b.close()
	}
	c := ours.Dial(t)
	harness.Eventually(t, harness.Patience, "no client is blocked", func() (bool, string) {
		got := c.Do("INFO", "clients").Str
		return strings.Contains(got, "\nblocked_clients:0\r\n"), got
	})
}
