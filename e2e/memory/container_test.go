//go:build linux

// Servers that see a container's memory limit, and the writes that fill them.

package memory

import (
	"bufio"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// showLimit covers the cgroup files in a private mount namespace. The server sees the limit and the kernel does not enforce
// it, so a test reports how far it was exceeded.
const showLimit = `mount -t tmpfs tmpfs /sys/fs/cgroup && mkdir /sys/fs/cgroup/memory &&
echo "$1" >/sys/fs/cgroup/memory.max && echo "$1" >/sys/fs/cgroup/memory/memory.limit_in_bytes && shift && exec "$@"`

// container is a data directory and a port, on which servers with different limits run one after the other.
type container struct {
	engine string
	dir    string
	port   int
}

func newContainer(t *testing.T, engine string) *container {
	return &container{engine: engine, dir: t.TempDir(), port: harness.FreeNodePort(t)}
}

// launch starts a server that sees a limit in bytes. Its maxmemory is 75% of that unless args set another.
func (c *container) launch(t *testing.T, limit int, args ...string) *harness.Server {
	t.Helper()
	words := []string{"--mount", "sh", "-c", showLimit, "sh", strconv.Itoa(limit)}
	if os.Getuid() != 0 {
		words = append([]string{"--map-root-user"}, words...)
	}
	if exec.Command("unshare", append(words, "true")...).Run() != nil {
		harness.Missing(t, "a system that lets this user have mount namespaces")
	}
	words = append(words, harness.Bin(t), "--engine="+c.engine, "--port="+strconv.Itoa(c.port), "--maxmemory=75%", "--threads=2")
	if c.engine == "redis" {
		// Snapshots run at a low priority, and on a busy machine compression would make them take minutes.
		words = append(words, "--rdbcompression=no", "--save=", "--enable-debug-command=yes", "--repl-diskless-sync-delay=0", "--maxmemory-policy=allkeys-lru")
	}
	return harness.StartIn(t, c.dir, c.engine, "unshare", c.port, append(words, args...)...)
}

// start is launch for a server that must come up.
func (c *container) start(t *testing.T, limit int, args ...string) *harness.Server {
	t.Helper()
	s := c.launch(t, limit, args...)
	s.AwaitReady(t)
	return s
}

// staysWithin fails if the server would have been killed.
func staysWithin(t *testing.T, name string, s *harness.Server, limit int) {
	t.Helper()
	peakWithin(t, name, s, peak(t, s), limit)
}

func peakWithin(t *testing.T, name string, s *harness.Server, most int64, limit int) {
	t.Helper()
	t.Logf("%s: peak of %d MB in %d MB", name, most/mb, limit/mb)
	if most >= int64(limit) {
		t.Errorf("%s exceeded its container:\n%s", name, s.Output())
	}
}

// noise is text that does not compress.
var noise = sync.OnceValue(func() string {
	b := make([]byte, 2*mb)
	_, _ = rand.NewChaCha8([32]byte{}).Read(b)
	return string(b)
})

// valueOf is the value of the key with a number.
func valueOf(i, size int) string { return noise()[i%mb:][:size] }

// setKeys stores the keys prefix+from to prefix+(to-1), in pipelines of about 64 KB. options follow each value in Redis.
func setKeys(c *harness.Conn, engine, prefix string, from, to, size int, options ...string) error {
	w := bufio.NewWriterSize(c, 128<<10)
	for from < to {
		n := min(to-from, 64<<10/size+1)
		for i := from; i < from+n; i++ {
			if key := prefix + strconv.Itoa(i); engine == "redis" {
				w.WriteString(harness.Command(append([]string{"SET", key, valueOf(i, size)}, options...)...))
			} else {
				fmt.Fprintf(w, "set %s 0 0 %d\r\n%s\r\n", key, size, valueOf(i, size))
			}
		}
		if err := w.Flush(); err != nil {
			return err
		}
		for from += n; n > 0; n-- {
			if line, err := c.R.ReadString('\n'); line != "+OK\r\n" && line != "STORED\r\n" {
				return fmt.Errorf("a write got %q, %v", line, err)
			}
		}
	}
	return nil
}

// fillWith writes so many bytes of values to the keys k0, k1 and so on, and returns their number.
func fillWith(t *testing.T, s *harness.Server, bytes, size int, options ...string) int {
	t.Helper()
	if err := setKeys(s.Dial(t), s.Kind, "k", 0, bytes/size, size, options...); err != nil {
		t.Fatal(err)
	}
	return bytes / size
}

// underWrites runs job while four clients write new keys as fast as they can, up to most bytes in all. Each write
// evicts, so both it and its victim make a snapshot save old values.
func underWrites(t *testing.T, s *harness.Server, prefix string, size, most int, job func()) {
	t.Helper()
	var stop atomic.Bool
	var writers sync.WaitGroup
	defer writers.Wait()
	defer stop.Store(true)
	for i := range 4 {
		c, step := s.Dial(t), 256<<10/size+1
		writers.Add(1)
		harness.Go(func() {
			defer writers.Done()
			for at := 0; !stop.Load() && at*size < most/4; at += step {
				if err := setKeys(c, s.Kind, prefix+strconv.Itoa(i)+":", at, at+step, size); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	job()
}

// statOf returns a field of Memcached's stats.
func statOf(t *testing.T, s *harness.Server, name string) string {
	t.Helper()
	c := s.Dial(t)
	defer c.Close()
	c.Send("stats\r\n")
	for _, line := range c.UntilEnd() {
		if value, ok := strings.CutPrefix(line, "STAT "+name+" "); ok {
			return strings.TrimSpace(value)
		}
	}
	return ""
}
