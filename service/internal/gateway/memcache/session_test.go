//go:build linux

// Tests of what the comparison with the engine does not cover, through a real gateway and node.

package memcache

import (
	"bufio"
	"crypto/tls"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/service/internal/gateway"
	"github.com/cachesrv/cachesrv/service/internal/gateway/gatewaytest"
)

type testCache struct {
	*gatewaytest.Cache
	t   *testing.T
	now func() time.Time
}

func startCache(t *testing.T, now func() time.Time, settings ...string) *testCache {
	return &testCache{gatewaytest.Start(t, newServer(now).frontend(), settings...), t, now}
}

// restart replaces the gateway by a new one with the same nodes.
func (c *testCache) restart() {
	c.Close()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		c.t.Fatal(err)
	}
	c.Settings.Endpoint = l.Addr().String()
	if c.Gateway, err = gateway.New(c.Settings, newServer(c.now).frontend(), hclog.NewNullLogger()); err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(c.Close)
	if err := c.Serve(l); err != nil {
		c.t.Fatal(err)
	}
}

type testClient struct {
	t    *testing.T
	conn *tls.Conn
	in   *bufio.Reader
}

func (c *testCache) dial() *testClient {
	conn := c.Dial(c.t)
	return &testClient{c.t, conn, bufio.NewReader(conn)}
}

// do returns the replies to requests, which must not include mn.
func (c *testClient) do(requests string) string {
	if _, err := io.WriteString(c.conn, requests+"mn\r\n"); err != nil {
		c.t.Error(err)
	}
	var replies strings.Builder
	for {
		line, err := c.in.ReadString('\n')
		if err != nil {
			c.t.Errorf("%.200q: %v", requests, err)
		}
		if err != nil || line == "MN\r\n" {
			return replies.String()
		}
		replies.WriteString(line)
	}
}

// want compares the replies to requests. Both are written with \n for \r\n.
func (c *testClient) want(requests, replies string) {
	c.t.Helper()
	if got := strings.ReplaceAll(c.do(strings.ReplaceAll(requests, "\n", "\r\n")), "\r\n", "\n"); got != replies {
		c.t.Errorf("%.200q:\n got %.300q\nwant %.300q", requests, got, replies)
	}
}

func (c *testClient) cas(key string) uint64 {
	c.t.Helper()
	var cas uint64
	if _, err := fmt.Sscanf(c.do("mg "+key+" c\r\n"), "HD c%d", &cas); err != nil {
		c.t.Fatal(err)
	}
	return cas
}

// testClock advances only when a test tells it to. It starts at the real time, since the node has its own clock.
type testClock struct{ nanos atomic.Int64 }

func newClock() *testClock {
	c := &testClock{}
	c.nanos.Store(time.Now().UnixNano())
	return c
}

func (c *testClock) now() time.Time          { return time.Unix(0, c.nanos.Load()) }
func (c *testClock) advance(d time.Duration) { c.nanos.Add(int64(d)) }

func TestGetAndSetRunNoScript(t *testing.T) {
	cache := startCache(t, time.Now)
	cache.dial().want("set k 3 0 1\nv\nadd k 0 0 1\nw\nget k\ngat 0 k\nms m 1\nx\ndelete m\n",
		"STORED\nNOT_STORED\nVALUE k 3 1\nv\nEND\nVALUE k 3 1\nv\nEND\nHD\nDELETED\n")
	if info := cache.Primary.Do(t, "INFO", "commandstats").(string); strings.Contains(info, "cmdstat_eval") {
		t.Errorf("a script has run: %s", info)
	}
}

func TestConcurrentUpdatesAreAtomic(t *testing.T) {
	const clients, rounds = 4, 25
	cache := startCache(t, time.Now)
	c := cache.dial()
	c.want("set n 0 0 1\n0\nset list 0 0 0\n\nset once 0 0 0\n\nmd once I\n", "STORED\nSTORED\nSTORED\nHD\n")
	requests := fmt.Sprintf("mg once\r\ncas list 0 0 0 %d\r\n\r\n", c.cas("list")) +
		strings.Repeat("incr n 1 noreply\r\nappend list 0 0 1 noreply\r\nx\r\n", rounds)
	var all sync.WaitGroup
	var replies [clients]string
	for i := range replies {
		other := cache.dial()
		all.Go(func() { replies[i] = other.do(requests) })
	}
	all.Wait()
	if text := strings.Join(replies[:], ""); strings.Count(text, " W") != 1 || strings.Count(text, "STORED") != 1 {
		t.Errorf("want one client to recache and one cas to succeed: %q", replies)
	}
	c.want("incr n 0\nmg list s\n", fmt.Sprintf("%d\nHD s%[1]d\n", clients*rounds))
}

func TestCASValuesIncreaseAcrossRestarts(t *testing.T) {
	clock := newClock()
	cache := startCache(t, clock.now)
	c := cache.dial()
	c.want("set k 0 0 1\na\n", "STORED\n")
	first := c.cas("k")
	c.want("set k 0 0 1\na\n", "STORED\n")
	second := c.cas("k")
	clock.advance(time.Millisecond)
	cache.restart()
	c = cache.dial()
	c.want(fmt.Sprintf("cas k 0 0 1 %d\nb\ncas k 0 0 1 %d\nb\n", first, second), "EXISTS\nSTORED\n")
	if third := c.cas("k"); first >= second || second >= third {
		t.Errorf("CAS values %d, %d, %d", first, second, third)
	}
	c.want("ms k 1 E7 c\n1\nma k E8 c\nms k 1 MA E9 c\n1\nmd k I E10\nmg k c\nmg new N0 E11 c\n", "HD c7\nHD c8\nHD c9\nHD\nHD c10 X W\nHD c11 W\n")
}

func TestDelayedFlush(t *testing.T) {
	clock := newClock()
	cache := startCache(t, clock.now)
	c := cache.dial()
	c.want("set before 0 0 0\n\nflush_all 10\nflush_all 100\nset between 0 0 0\n\n", "STORED\nOK\nOK\nSTORED\n")
	if stats := c.do("stats\r\n"); !strings.Contains(stats, "STAT curr_items 2\r\n") {
		t.Errorf("stats: %s", stats)
	}
	clock.advance(50 * time.Second)
	c.want("mg before\n", "HD\n")
	cache.restart()
	c = cache.dial()
	c.want("mg between\n", "HD\n")
	clock.advance(50 * time.Second)
	c.want("set after 0 0 0\n\nmg before\nmg between\nmg after\n", "STORED\nEN\nEN\nHD\n")
	cache.restart()
	cache.dial().want("mg after\n", "HD\n")
}

func TestSizeLimits(t *testing.T) {
	c := startCache(t, time.Now).dial()
	const longest = 1<<20 - 60 // with a key of one byte, as in memcached
	set := func(size int) string { return fmt.Sprintf("set k 0 0 %d\n%s\n", size, strings.Repeat("v", size)) }
	c.want(set(longest-1)+"append k 0 0 1\nv\nappend k 0 0 1\nv\nmg k s\n", fmt.Sprintf("STORED\nSTORED\nNOT_STORED\nHD s%d\n", longest))
	c.want(set(longest+1)+"mg k\n", "SERVER_ERROR object too large for cache\nEN\n")
}

func TestFailuresOfTheNode(t *testing.T) {
	cache := startCache(t, time.Now, "maxmemory-policy", "noeviction", "maxmemory", "8mb")
	c := cache.dial()
	cache.Primary.Do(t, "SET", "short", "x")
	c.want("set k 0 0 1\nv\nget k short k\nincr short 1\n",
		"STORED\nVALUE k 0 1\nv\n"+strings.Repeat("SERVER_ERROR the stored value is not a Memcached item\n", 2))
	// Only the first write of a script is refused for lack of memory.
	cache.Primary.Do(t, "EVAL", "for i = 1, 16 do redis.call('SETRANGE', 'filler' .. i, 2^20, 'x') end", "0")
	c.want("append k 0 0 1\nw\nmg k v\nset k 0 0 1\nw\n", "SERVER_ERROR out of memory storing object\nVA 1\nv\nSERVER_ERROR out of memory storing object\n")
	c.want("mg k\n", "EN\n")
}

func TestECPUs(t *testing.T) {
	cache := startCache(t, time.Now)
	c := cache.dial()
	c.do("set k 0 0 4073\r\n" + strings.Repeat("v", 4073) + "\r\nget a b c\r\nversion\r\n")
	if stats := cache.Stats(); stats.Commands != 2 || int(stats.ECPUs) != 4+3 || stats.Reads != 1 || stats.Writes != 1 {
		t.Errorf("a set of 4 KB and a get of three keys: %+v", stats)
	}

	c.want("set n 0 0 1\n0\n", "STORED\n")
	cache.Settings.ECPUPerSecond = 1
	cache.Apply(t)
	c.want("get"+strings.Repeat(" x", 600)+"\n", "END\n") // uses up ten minutes
	c.want("incr n 1\n", "SERVER_ERROR the cache's ECPU limit has been reached\n")
	if _, err := io.WriteString(c.conn, "incr n 5 noreply\r\n"); err != nil {
		t.Fatal(err)
	}
	for end := time.Now().Add(gatewaytest.Patience); cache.Stats().Throttled < 2; time.Sleep(time.Millisecond) {
		if time.Now().After(end) {
			t.Fatal("the request was not throttled")
		}
	}
	cache.Settings.ECPUPerSecond = 0
	cache.Apply(t)
	c.want("incr n 0\n", "5\n") // it has waited, and was not dropped
}

func TestCommandsAboutTheCache(t *testing.T) {
	cache := startCache(t, time.Now)
	c := cache.dial()
	_, port, _ := net.SplitHostPort(cache.Settings.Endpoint)
	list := "1\n127.0.0.1|127.0.0.1|" + port + "\n"
	size := strconv.Itoa(len(list))
	c.want("config get cluster\nget "+discoveryKey+"\n", "CONFIG cluster 0 "+size+"\n"+list+"\nEND\nVALUE "+discoveryKey+" 0 "+size+"\n"+list+"\nEND\n")
	c.want("stats slabs\nconfig set cluster 0 2\nmn\nmg k h\n", "CLIENT_ERROR stats slabs is not supported by a serverless cache\n"+
		"CLIENT_ERROR config set is not supported by a serverless cache\nCLIENT_ERROR the flag h is not supported by a serverless cache\n")
	stats := c.do("set k 0 0 1\r\nv\r\nget k x y\r\nstats\r\n")
	for _, line := range []string{"cmd_set 1", "get_hits 1", "get_misses 2", "curr_items 1", "curr_connections 1", `bytes [1-9]\d*`} {
		if !regexp.MustCompile("STAT " + line + "\r\n").MatchString(stats) {
			t.Errorf("no %q in %s", line, stats)
		}
	}
}

func TestRequestsThatCloseTheConnection(t *testing.T) {
	cache := startCache(t, time.Now)
	send := func(request string) string {
		c := cache.dial()
		_, err := io.WriteString(c.conn, request)
		reply, readErr := io.ReadAll(c.in)
		if err != nil || readErr != nil {
			t.Fatal(err, readErr)
		}
		return string(reply)
	}
	for request, want := range map[string]string{
		"get k\r\nquit\r\nget k\r\n":            "END\r\n",
		"get k\r\nPOST / HTTP/1.1\r\nget k\r\n": "END\r\n",
		"get k\r\n" + strings.Repeat("x", 3000): "END\r\nCLIENT_ERROR line too long\r\n",
	} {
		if got := send(request); got != want {
			t.Errorf("%.30q: got %q, want %q", request, got, want)
		}
	}
	got := []byte(send("\x80\x0b" + strings.Repeat("\x00", 10) + "opaq" + strings.Repeat("\x00", 8)))
	if len(got) <= binaryHeader || string(got[:2]) != "\x81\x0b" || binary.BigEndian.Uint16(got[6:]) != 0x83 ||
		int(binary.BigEndian.Uint32(got[8:])) != len(got)-binaryHeader || string(got[12:16]) != "opaq" {
		t.Errorf("the response to a binary request: %q", got)
	}
}
