// Replication between regions across restarts and rewrites of the append-only file.

package replication

import (
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

func TestRegionResumesFromOldIncrements(t *testing.T) {
	t.Parallel()
	launch := func(dir string, port int, args ...string) *harness.Server {
		s := harness.StartIn(t, dir, "redis", harness.Bin(t), port, append(args, "--port="+strconv.Itoa(port), "--appendonly=yes", "--maxmemory=20mb", "--global-log-size=100mb")...)
		s.AwaitReady(t)
		return s
	}
	crash := func(s *harness.Server) {
		s.Signal(t, syscall.SIGKILL)
		s.Wait(t, harness.Patience)
	}
	east := launch(t.TempDir(), harness.FreePort(t), "--global-role=primary")
	secondary := []string{"--global-role=secondary", "--global-region=west", "--global-upstream=127.0.0.1 " + strconv.Itoa(east.Port)}
	west := launch(t.TempDir(), harness.FreePort(t), secondary...)
	west.AwaitInfo(t, "global_link_status", "up")
	crash(west)

	// Each increment is larger than the backlog in memory, and than the tail that a rewrite keeps.
	c := east.Dial(t)
	for round := range 3 {
		for range 4 {
			c.Do("SET", "big", strings.Repeat("x", 512<<10))
			c.Do("INCR", "count")
		}
		c.Do("BGREWRITEAOF")
		east.AwaitInfo(t, "aof_rewrites", strconv.Itoa(round+1))
		east.AwaitInfo(t, "aof_rewrite_in_progress", "0")
	}
	final := east.Info("master_replid")
	c.Do("CONFIG", "SET", "global-role", "fenced")
	east.AwaitInfo(t, "global_role", "fenced")
	offset := east.Info("master_repl_offset")
	crash(east)

	east = launch(east.Dir, east.Port, "--global-role=fenced")
	east.AwaitOutput(t, "Old AOF files are available", harness.Patience)
	west = launch(west.Dir, west.Port, secondary...)
	for _, s := range []*harness.Server{east, west} {
		if r := s.Dial(t).Do("SET", "k", "v"); !strings.HasPrefix(r.Str, "READONLY") {
			t.Errorf("%s replies %v to a write after its restart", s.Addr, r)
		}
		s.AwaitInfo(t, "master_repl_offset", offset)
		s.AwaitInfo(t, "master_replid", final)
	}
	if count, full := west.Dial(t).Do("GET", "count").Str, east.Info("sync_full"); count != "12" || full != "0" {
		t.Errorf("the secondary has counted to %s, after %s full syncs", count, full)
	}
}
