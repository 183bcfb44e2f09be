// The Memcached engine's rows, which are the same for every item, through its ways.

package crossing

import (
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// The items exceed the memory of a server with a tier. The writer changes the oldest ones, which are cold.
const (
	items, itemSize = 1600, 8 << 10
	expiresAt       = 2_100_000_000
	quotaKeys       = 3
)

func (c column) startMemcached(dir string, flags ...string) *harness.Server {
	c.Helper()
	port := harness.FreeNodePort(c)
	quota := fmt.Sprintf("--quota=full PREFIX full: MAXMEMORY 1mb MAXKEYS %d POLICY reject", quotaKeys)
	flags = slices.Concat([]string{"--engine=memcached", "--port=" + strconv.Itoa(port), "--bind=127.0.0.1", quota}, c.tierFlags(), flags)
	s := harness.StartIn(c, dir, "memcached", harness.Bin(c), port, flags...)
	s.AwaitReady(c)
	return s
}

func (c column) stat(s *harness.Server, name string) string {
	c.Helper()
	conn := s.Dial(c)
	defer conn.Close()
	conn.Send("stats\r\n")
	for _, line := range conn.UntilEnd() {
		if value, ok := strings.CutPrefix(line, "STAT "+name+" "); ok {
			return value
		}
	}
	return ""
}

func (c column) awaitStat(s *harness.Server, name, want string) {
	c.Helper()
	harness.Eventually(c, harness.Patience, name+" is "+want, func() (bool, string) {
		got := c.stat(s, name)
		return got == want, got
	})
}

// shelf is the dataset. Every other item is tagged, and every third has a TTL.
type shelf struct {
	column
	cas    [items]string
	writer *harness.Writer
}

func itemValue(i int) string { return strings.Repeat(fmt.Sprintf("%8d", i), itemSize/8) }

func itemExpiry(i int) int {
	if i%3 == 0 {
		return expiresAt
	}
	return 0
}

// fillMemcached creates the items on the first server, and starts a writer that uses whichever server takes writes.
func (c column) fillMemcached(servers ...*harness.Server) *shelf {
	c.Helper()
	sh, conn := &shelf{column: c}, servers[0].Dial(c)
	for i := range quotaKeys {
		conn.Ask(fmt.Sprintf("set full:%d 0 0 1\r\nx\r\n", i), "STORED\r\n")
	}
	for i := range items {
		conn.Send(fmt.Sprintf("ms item:%d %d c F%d T%d\r\n%s\r\n", i, itemSize, i, itemExpiry(i), itemValue(i)))
		var stored bool
		if sh.cas[i], stored = strings.CutPrefix(conn.Line(), "HD "); !stored {
			c.Fatalf("item %d: %s", i, sh.cas[i])
		}
		if i%2 == 0 {
			conn.Ask(fmt.Sprintf("tag item:%d even\r\n", i), "OK\r\n")
		}
	}
	sh.wantCold(servers[0])

	var to *harness.Conn
	turn := 0
	sh.writer = harness.StartWriter(c, func(value string) (err error) {
		if to == nil {
			if to, err = servers[turn%len(servers)].TryDial(); err != nil {
				turn++
				return err
			}
		}
		i, _ := strconv.Atoi(value)
		i %= items
		to.SendAny(fmt.Sprintf("set live:%s 0 0 1\r\nx\r\ntag live:%[1]s live\r\ntouch item:%d %d\r\n", value, i, itemExpiry(i)))
		const want = "STORED\r\nOK\r\nTOUCHED\r\n"
		got := make([]byte, len(want))
		_ = to.SetReadDeadline(time.Now().Add(harness.Patience))
		if _, err = io.ReadFull(to.R, got); string(got) != want {
			_ = to.Close()
			to, turn = nil, turn+1
			return fmt.Errorf("%q, %v", got, err)
		}
		return nil
	})
	sh.writer.Await(c)
	return sh
}

func (sh *shelf) wantCold(s *harness.Server) {
	sh.Helper()
	if cold, _ := strconv.Atoi(sh.stat(s, "tier_items")); sh.tiered && cold == 0 {
		sh.Error("no value is cold")
	}
}

// liveValues returns the values that the writer has stored on a server.
func (sh *shelf) liveValues(s *harness.Server) (values []string) {
	sh.Helper()
	conn := s.Dial(sh)
	conn.Send("lru_crawler metadump all\r\n")
	for _, line := range conn.UntilEnd() {
		if rest, ok := strings.CutPrefix(line, "key=live%3A"); ok {
			values = append(values, strings.Fields(rest)[0])
		}
	}
	return values
}

func (sh *shelf) check(way string, s *harness.Server) {
	sh.Helper()
	sh.writer.Stop()
	sh.wantCold(s)
	conn, failed := s.Dial(sh), map[string]bool{}
	want := func(row string, holds bool, format string, args ...any) {
		sh.Helper()
		if !holds && !failed[row] {
			failed[row] = true
			sh.Errorf("%s did not survive %s: %s", row, way, fmt.Sprintf(format, args...))
		}
	}
	for i := range items {
		conn.Send(fmt.Sprintf("mg item:%d v f c t\r\n", i))
		head := strings.Fields(conn.Line())
		if want("items", len(head) == 5, "item %d: %q", i, head); len(head) != 5 {
			continue
		}
		want("values", conn.Line() == itemValue(i), "item %d", i)
		want("flags", head[2] == "f"+strconv.Itoa(i), "item %d has %s", i, head[2])
		want("CAS values", head[3] == sh.cas[i], "item %d has %s, not %s", i, head[3], sh.cas[i])
		ttl, _ := strconv.ParseInt(head[4][1:], 10, 64)
		off := time.Until(time.Unix(expiresAt, 0)) - time.Duration(ttl)*time.Second
		want("TTLs", itemExpiry(i) == 0 && ttl == -1 || itemExpiry(i) != 0 && off.Abs() < harness.Patience, "item %d has %s", i, head[4])
	}

	before := sh.liveValues(s)
	sh.writer.Check(sh, before)
	conn.Send("invalidate even\r\n")
	deleted := conn.Line()
	want("tags", deleted == strconv.Itoa(items/2), "the reply of invalidate is %s", deleted)
	conn.Send("invalidate live\r\n")
	conn.Line()
	left := sh.liveValues(s) // only a write that was cut off may lack its tag
	sh.writer.Check(sh, slices.DeleteFunc(before, func(value string) bool { return slices.Contains(left, value) }))

	harness.Eventually(sh, harness.Patience, "the quota has counted its keys after "+way, func() (bool, string) {
		conn.Send("set full:more 0 0 1\r\nx\r\ndelete full:more\r\n")
		reply := conn.Line()
		conn.Line()
		return strings.HasPrefix(reply, "SERVER_ERROR out of memory"), reply
	})
}

func TestMemcachedFullSync(t *testing.T) {
	withAndWithoutTier(t, func(c column) {
		primary := c.startMemcached(c.TempDir())
		sh := c.fillMemcached(primary)
		replica := c.startMemcached(c.TempDir(), "--replicaof=127.0.0.1 "+strconv.Itoa(primary.Port))
		c.awaitStat(replica, "replica_link_up", "1")
		sh.writer.Await(c)
		sh.writer.Stop()
		primary.Dial(c).Ask("set last 0 0 1\r\nx\r\n", "STORED\r\n")
		conn := replica.Dial(c)
		harness.Eventually(c, harness.Patience, "the replica has caught up", func() (bool, string) {
			conn.Send("mg last\r\n")
			reply := conn.Line()
			return reply == "HD", reply
		})
		c.kill(primary)
		sh.check("a full sync", replica)
	})
}

func TestMemcachedFailover(t *testing.T) {
	withAndWithoutTier(t, func(c column) {
		flags := []string{"--group=shelf", "--replication-durability=sync"}
		first := c.startMemcached(c.TempDir(), flags...)
		second := c.startMemcached(c.TempDir(), append(flags, "--group-join="+first.Addr)...)
		port := harness.FreeNodePort(c)
		arbiter := harness.Start(c, "redis", harness.Bin(c), port, "arbiter", "--port="+strconv.Itoa(port), flags[0], "--group-join="+first.Addr, "--bind=127.0.0.1")
		arbiter.AwaitInfo(c, "group_voters", "3")
		c.awaitStat(first, "group_heirs", "1")
		c.awaitStat(first, "group_takes_writes", "1")
		sh := c.fillMemcached(first, second)
		c.awaitStat(first, "group_heirs", "1")
		c.kill(first)
		c.awaitStat(second, "group_takes_writes", "1")
		sh.writer.Await(c)
		sh.check("a failover", second)
	})
}

func TestMemcachedMemoryFile(t *testing.T) {
	withAndWithoutTier(t, func(c column) {
		file := "--memory-file=" + filepath.Join(c.TempDir(), "memory")
		if c.tiered {
			port := "--port=" + strconv.Itoa(harness.FreePort(c))
			c.begin(append(c.tierFlags(), "--engine=memcached", file, port)...).wantRefusal("tier-dir", "memory-file")
			return
		}
		s := c.startMemcached(c.TempDir(), file)
		sh := c.fillMemcached(s)
		s.Signal(c, syscall.SIGTERM)
		if status := s.Wait(c, harness.Patience); status != 0 {
			c.Fatalf("exit status %d:\n%s", status, s.Output())
		}
		sh.check("the memory file", c.startMemcached(s.Dir, file))
	})
}
