// The memory of real processes: many databases, growing values, and resource limits.

package lifecycle

import (
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// startRedis runs a command line that ends in a Redis server, with a port and without persistence.
func startRedis(t *testing.T, words ...string) (*harness.Server, *harness.Conn) {
	t.Helper()
	p, ps := port(t)
	s := harness.Start(t, "redis", words[0], p, append(words[1:], "--port", ps, "--bind", "127.0.0.1", "--save", "")...)
	s.AwaitReady(t)
	return s, s.Dial(t)
}

func procStatus(t *testing.T, s *harness.Server, field string) (bytes int64) {
	t.Helper()
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", s.Pid()))
	if err != nil {
		t.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(text), field+":")
	if _, err := fmt.Sscan(rest, &bytes); err != nil {
		t.Fatalf("%s: %v", field, err)
	}
	return bytes << 10
}

// peakMemory is the peak RSS without the pages of the executable, of which the kernel maps as many as it likes.
func peakMemory(t *testing.T, s *harness.Server) int64 {
	return procStatus(t, s, "VmHWM") - procStatus(t, s, "RssFile")
}

func comparePeaks(t *testing.T, ours, theirs, allowed int64) {
	t.Logf("peak %.1f MB, the original's %.1f MB", float64(ours)/(1<<20), float64(theirs)/(1<<20))
	if ours > theirs+allowed {
		t.Errorf("more than %d MB above the original", allowed>>20)
	}
}

func TestManyDatabasesOnManyCPUs(t *testing.T) {
	s, c := startRedis(t, harness.Need(t, "env"), "GOMAXPROCS=64", harness.Bin(t), "--threads", "1", "--databases", "1025", "--maxmemory", "100mb")
	c.Ask("select 1024\r\nset k v\r\n", "+OK\r\n+OK\r\n")
	_, rest, _ := strings.Cut(c.Do("info", "memory").Str, "used_memory:")
	var used int64
	if _, err := fmt.Sscan(rest, &used); err != nil || used > 1<<20 {
		t.Errorf("used_memory is %d: %v", used, err)
	}
	if held := s.Memory(t); held > 40<<20 {
		t.Errorf("%d MB are resident", held>>20)
	}
}

func TestPeakMemoryOfManyStreams(t *testing.T) {
	peak := func(bin string) int64 {
		s, c := startRedis(t, bin, "--maxmemory", "48mb", "--maxmemory-policy", "allkeys-lru")
		c.Send("client reply off\r\n")
		value := strings.Repeat("x", 400)
		for round := range 6 * 40 {
			var b strings.Builder
			for i := range 500 {
				fmt.Fprintf(&b, "xadd stream:%d * f %s\r\n", round%40*500+i, value)
			}
			c.Send(b.String())
		}
		c.Ask("client reply on\r\n", "+OK\r\n")
		return peakMemory(t, s)
	}
	comparePeaks(t, peak(harness.Bin(t)), peak(harness.Need(t, "redis-server")), 12<<20) // the Go heap, and the compactor's margin
}

func TestPeakMemoryOfGrowingValues(t *testing.T) {
	peak := func(bin string) int64 {
		p, ps := port(t)
		s := harness.Start(t, "memcached", bin, p, "-p", ps, "-l", "127.0.0.1", "-u", "root", "-m", "64")
		s.AwaitReady(t)
		c := s.Dial(t)
		r := rand.New(rand.NewPCG(1, 1))
		for _, size := range []int{1000, 3000, 9000} {
			value := strings.Repeat("x", size)
			for sent := 0; sent < 64<<20; {
				var b strings.Builder
				for b.Len() < 1<<18 {
					fmt.Fprintf(&b, "set key:%d 0 0 %d noreply\r\n%s\r\n", r.IntN(200_000), size, value)
				}
				sent += b.Len()
				c.Send(b.String())
			}
		}
		c.Ask("mn\r\n", "MN\r\n")
		return peakMemory(t, s)
	}
	comparePeaks(t, peak(link(t, "memcached")), peak(harness.Need(t, "memcached")), 4<<20)
}

// TestResourceLimits: the server fills its maxmemory, evicts, and runs a script that leaves several times its data as garbage.
func TestResourceLimits(t *testing.T) {
	const script = `local held = {}
		for i = 1, 4 * ARGV[1] do held[i % ARGV[1] + 1] = string.rep('x', 1048000) .. i end
		return #held`
	for _, c := range []struct {
		resource          string
		limitMB, scriptMB int
	}{{"as", 1024, 20}, {"data", 200, 4}, {"as", 1800, 150}, {"as", 2048, 200}} {
		t.Run(fmt.Sprint(c.resource, c.limitMB), func(t *testing.T) {
			s, conn := startRedis(t, harness.Need(t, "prlimit"), fmt.Sprintf("--%s=%d", c.resource, c.limitMB<<20),
				harness.Bin(t), "--threads", "2", "--maxmemory", "100mb", "--maxmemory-policy", "allkeys-lru")
			for i := range 1300 {
				conn.Ask(fmt.Sprintf("setrange key:%d 99999 x\r\n", i), ":100000\r\n")
			}
			if n, err := strconv.Atoi(conn.Do("dbsize").Str); err != nil || n < 700 {
				t.Errorf("%d keys of 100 KB: %v", n, err)
			}
			if got := conn.Do("eval", script, "0", strconv.Itoa(c.scriptMB)); got.Str != strconv.Itoa(c.scriptMB) {
				t.Errorf("the script returned %q", got.Raw)
			}
			s.Alive(t)
		})
	}
}
