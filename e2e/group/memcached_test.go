// Groups of memcached: a warm replica takes over, and clients are told where.

package group

import (
	"fmt"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// pair is a group of two memcached and an arbiter.
type pair struct {
	t       *testing.T
	servers [2]*harness.Server
	arbiter *harness.Server
	more    []string
}

func newPair(t *testing.T, more ...string) *pair {
	p := &pair{t: t, more: more}
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("one server said:\n%s\nthe other:\n%s", p.servers[0].Output(), p.servers[1].Output())
		}
	})
	for i := range p.servers {
		p.start(i, harness.FreeNodePort(t), t.TempDir())
	}
	port := harness.FreeNodePort(t)
	p.arbiter = harness.Start(t, "redis", harness.Bin(t), port, "arbiter", "--port="+strconv.Itoa(port), "--group=shelf", "--group-join="+p.servers[0].Addr, "--bind=127.0.0.1")
	p.arbiter.AwaitReady(t)
	return p
}

// start begins a server, in a directory that may be that of an earlier process.
func (p *pair) start(i, port int, dir string) {
	p.t.Helper()
	args := []string{"--engine=memcached", "--port=" + strconv.Itoa(port), "--group=shelf", "--bind=127.0.0.1"}
	if o := p.servers[1-i]; o != nil {
		args = append(args, "--group-join="+o.Addr)
	}
	p.servers[i] = harness.StartIn(p.t, dir, "memcached", harness.Bin(p.t), port, append(args, p.more...)...)
	p.servers[i].AwaitReady(p.t)
}

// ready waits until one server takes writes, the other could take over, and enough members vote to decide that.
func (p *pair) ready() (primary int) {
	p.t.Helper()
	harness.Eventually(p.t, harness.Patience, "the group is ready", func() (bool, string) {
		if _, err := ask(p.arbiter, "SENTINEL", "CKQUORUM", "shelf"); err != nil {
			return false, err.Error()
		}
		for i, s := range p.servers {
			if stat(s, "group_takes_writes") == "1" && stat(s, "group_heirs") == "1" {
				primary = i
				return true, ""
			}
		}
		return false, p.servers[0].Output() + p.servers[1].Output()
	})
	return primary
}

// takes waits until a server serves items.
func (p *pair) takes(i int) {
	p.t.Helper()
	harness.Eventually(p.t, harness.Patience, "it takes over", func() (bool, string) {
		got := say(p.servers[i], "set probe 0 0 1\r\nx\r\n")
		return got == "STORED", got
	})
}

// say gives the first line of the answer, or why there is none.
func say(s *harness.Server, request string) string {
	c, err := s.TryDial()
	if err != nil {
		return err.Error()
	}
	defer c.Close()
	c.SendAny(request)
	_ = c.SetReadDeadline(time.Now().Add(harness.Patience))
	line, err := c.R.ReadString('\n')
	if err != nil {
		return err.Error()
	}
	return strings.TrimRight(line, "\r\n")
}

// stat gives one statistic, "" if there is none.
func stat(s *harness.Server, name string) string { return find(s, "stats\r\n", "STAT "+name+" ") }

// find gives the rest of the line of an answer that begins so.
func find(s *harness.Server, request, begin string) string {
	c, err := s.TryDial()
	if err != nil {
		return ""
	}
	defer c.Close()
	c.SendAny(request)
	_ = c.SetReadDeadline(time.Now().Add(harness.Patience))
	for line := ""; line != "END\r\n"; {
		if line, err = c.R.ReadString('\n'); err != nil {
			return ""
		}
		if rest, is := strings.CutPrefix(line, begin); is {
			return strings.TrimRight(rest, "\r\n")
		}
	}
	return ""
}

func TestMemcachedTakesOver(t *testing.T) {
	t.Parallel()
	p := newPair(t)
	was := p.ready()
	if got := say(p.servers[was], "set k 5 0 3\r\nold\r\n"); got != "STORED" {
		t.Fatal(got)
	}
	for i, end := range []syscall.Signal{syscall.SIGKILL, syscall.SIGTERM, syscall.SIGSTOP} {
		primary, replica := p.servers[was], p.servers[1-was]
		key, value := fmt.Sprint("k", i), strings.Repeat("x", i+1)
		says := func(s *harness.Server, request, want string) {
			t.Helper()
			harness.Eventually(t, harness.Patience, want, func() (bool, string) {
				got := say(s, request)
				return got == want, got
			})
		}
		says(primary, fmt.Sprintf("set %s 7 0 %d\r\n%s\r\n", key, len(value), value), "STORED")
		says(replica, "get k\r\n", "SERVER_ERROR this server is not the primary of its group: that is "+primary.Addr)
		for _, s := range p.servers {
			harness.Eventually(t, harness.Patience, "clients are told of the primary", func() (bool, string) {
				got := find(s, "config get cluster\r\n", "127.0.0.1|")
				return got == fmt.Sprint("127.0.0.1|", primary.Port), got
			})
		}
		if end != syscall.SIGTERM { // who is told to stop sees to that
			harness.Eventually(t, harness.Patience, "the replica has it", func() (bool, string) {
				got := find(replica, "lru_crawler metadump all\r\n", "key="+key+" ")
				return got != "", replica.Output()
			})
		}
		t.Logf("%v to %s", end, primary.Addr)
		primary.Signal(t, end)
		p.takes(1 - was)
		for _, want := range []string{"VALUE k 5 3", fmt.Sprintf("VALUE %s 7 %d", key, len(value))} {
			if got := say(replica, "get "+strings.Fields(want)[1]+"\r\n"); got != want {
				t.Errorf("%v: %q instead of %q", end, got, want)
			}
		}
		if end == syscall.SIGSTOP {
			c := primary.Dial(t) // the system takes the connection, and the request
			c.Send("set zombie 0 0 1\r\nx\r\n")
			primary.Signal(t, syscall.SIGCONT)
			_ = c.SetReadDeadline(time.Now().Add(harness.Patience))
			if got, _ := c.R.ReadString('\n'); strings.HasPrefix(got, "STORED") {
				t.Error("the old primary has taken a write")
			}
		} else {
			primary.Wait(t, harness.Patience)
			p.start(was, primary.Port, primary.Dir)
		}
		if now := p.ready(); now != 1-was {
			t.Fatalf("server %d is the primary again", now)
		}
		was = 1 - was
	}
}

// TestMemcachedKeepsWhatItAcknowledged: in synchronous mode everything that was stored is on the server that takes over, also what was answered just before the primary was killed; and
// nothing is answered while a replica that could take over lacks it.
func TestMemcachedKeepsWhatItAcknowledged(t *testing.T) {
	p := newPair(t, "--replication-durability=sync")
	for round := range times("CACHESRV_FAILOVERS", 2) {
		was := p.ready()
		primary, replica := p.servers[was], p.servers[1-was]
		type count struct{ client, n int }
		stored := make(chan count, 4)
		var answered atomic.Int64
		for client := range cap(stored) {
			harness.Go(func() { // ends with the primary
				n := 0
				defer func() { stored <- count{client, n} }()
				c, err := primary.TryDial()
				if err != nil {
					return
				}
				defer c.Close()
				for ; n < 1000; n++ {
					c.SendAny(fmt.Sprintf("set r%d-%d-%d 0 0 1\r\nx\r\n", round, client, n))
					_ = c.SetReadDeadline(time.Now().Add(harness.Patience))
					if line, err := c.R.ReadString('\n'); err != nil || line != "STORED\r\n" {
						return
					}
					answered.Add(1)
				}
				_, _ = c.R.ReadByte() // enough: the end comes
			})
		}
		harness.Eventually(t, harness.Patience, "writes are under way", func() (bool, string) { return answered.Load() >= 100, "" })
		primary.Signal(t, syscall.SIGKILL)
		p.takes(1 - was)
		all, there := 0, 0
		c := replica.Dial(t)
		for range cap(stored) {
			s := <-stored
			all += s.n
			for i := 0; i < s.n; i++ {
				c.Send(fmt.Sprintf("get r%d-%d-%d\r\n", round, s.client, i))
				there += len(c.UntilEnd()) / 2
			}
		}
		if there < all || all == 0 {
			t.Errorf("round %d: %d items are on the new primary, %d were stored on the old one", round, there, all)
		}
		t.Logf("round %d: %d stored", round, all)
		primary.Wait(t, harness.Patience)
		p.start(was, primary.Port, primary.Dir)
	}
}
