// Ways through files: snapshots, the AOF, the memory file and backups.

package crossing

import (
	"path/filepath"
	"strconv"
	"syscall"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
	"github.com/cachesrv/cachesrv/e2e/internal/dataset"
)

// slowly holds the snapshot that begin starts until the writer has changed keys that it has yet to reach. The INFO field
// running is 1 meanwhile.
func (c column) slowly(d *dataset.Dataset, s *harness.Server, running string, begin func()) {
	c.Helper()
	c.must(s, "CONFIG", "SET", "rdb-key-save-delay", "100000")
	begin()
	s.AwaitInfo(c, running, "1")
	d.AwaitWrites()
	d.AwaitWrites()
	if s.Info(running) != "1" {
		c.Error("the snapshot has ended before the writes that were to overlap it")
	}
	c.must(s, "CONFIG", "SET", "rdb-key-save-delay", "0")
	s.AwaitInfo(c, running, "0")
}

func TestSnapshot(t *testing.T) {
	inEveryVariant(t, func(c column) {
		s := c.start()
		d := c.fill(c.cache(s), dataset.Saved)
		c.slowly(d, s, "rdb_bgsave_in_progress", func() { d.PointInTime(func() { c.must(s, "BGSAVE") }) })
		c.kill(s)
		d.Check("a snapshot", c.cache(c.startIn(s.Dir)))
	})
}

func TestAOF(t *testing.T) {
	inEveryVariant(t, func(c column) {
		flags := []string{"--appendonly=yes", "--auto-aof-rewrite-percentage=0"}
		s := c.start(flags...)
		d := c.fill(c.cache(s), dataset.Saved)
		c.kill(s)
		d.Check("a replay of the AOF", c.cache(c.startIn(s.Dir, flags...)))
	})
}

func TestAOFRewriteWithPreamble(t *testing.T) { rewrite(t, "yes") }

func TestAOFRewriteAsCommands(t *testing.T) { rewrite(t, "no") }

func rewrite(t *testing.T, preamble string) {
	inEveryVariant(t, func(c column) {
		flags := []string{"--appendonly=yes", "--auto-aof-rewrite-percentage=0", "--aof-use-rdb-preamble=" + preamble}
		s := c.start(flags...)
		d := c.fill(c.cache(s), dataset.Saved)
		c.slowly(d, s, "aof_rewrite_in_progress", func() { c.must(s, "BGREWRITEAOF") })
		if status := s.Info("aof_last_bgrewrite_status"); status != "ok" {
			c.Fatalf("the rewrite's status is %s:\n%s", status, s.Output())
		}
		d.AwaitWrites()
		c.kill(s)
		d.Check("an AOF rewrite", c.cache(c.startIn(s.Dir, flags...)))
	})
}

func TestMemoryFile(t *testing.T) {
	inEveryVariant(t, func(c column) {
		flags := []string{"--memory-file=" + filepath.Join(c.TempDir(), "memory"), "--maxmemory=64mb"}
		if c.tiered {
			port := "--port=" + strconv.Itoa(harness.FreePort(c))
			c.begin(append(c.tierFlags(), flags[0], port, "--dir="+c.TempDir())...).wantRefusal("tier-dir", "memory-file")
			return
		}
		s := c.start(flags...)
		d := c.fill(c.cache(s), dataset.Saved)
		s.Signal(c, syscall.SIGTERM)
		if status := s.Wait(c, harness.Patience); status != 0 {
			c.Fatalf("exit status %d:\n%s", status, s.Output())
		}
		d.Check("the memory file", c.cache(c.startIn(s.Dir, flags...)))
	})
}

func TestBackup(t *testing.T) {
	inEveryVariant(t, func(c column) {
		s, target, restored := c.start(), "--target="+c.TempDir(), c.TempDir()
		d := c.fill(c.cache(s), dataset.Saved)
		d.PointInTime(func() {
			var backup *tool
			c.slowly(d, s, "rdb_bgsave_in_progress", func() { backup = c.begin("backup", "create", "--addr="+s.Addr, target) })
			backup.wantSuccess()
		})
		c.run("backup", "restore", "latest", target, "--out="+restored)
		d.Check("a backup", c.cache(c.startIn(restored)))
	})
}

func TestPointInTimeRestore(t *testing.T) {
	inEveryVariant(t, func(c column) {
		s, restored := c.start("--appendonly=yes", "--aof-history-seconds=3600"), c.TempDir()
		d := c.fill(c.cache(s), dataset.Saved)
		d.PointInTime(func() { c.must(s, "FLUSHALL") })
		c.run("restore", "--dir="+s.Dir, "--out="+restored, "--before-command=FLUSHALL")
		d.Check("a point-in-time restore", c.cache(c.startIn(restored, "--appendonly=yes")))
	})
}
