//go:build linux

// Saves, rewrites, backups, full syncs and slot migrations of a full server under writes, in the smallest container for
// which the manual promises that they fit.

package memory

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

const (
	smallest  = 128 * mb
	overfull  = 100 * mb // of values: more than maxmemory holds
	mostLoad  = 150 * mb // written during a job
	usualSize = 2000
)

func mustDo(t *testing.T, c *harness.Conn, words ...string) harness.Reply {
	t.Helper()
	r := c.Do(words...)
	if r.IsError() {
		t.Fatalf("%.60q: %s", words, r)
	}
	return r
}

func TestSnapshotsFitTheContainer(t *testing.T) {
	for _, size := range []int{usualSize, 300_000} {
		t.Run(strconv.Itoa(size), func(t *testing.T) {
			s := newContainer(t, "redis").start(t, smallest, "--auto-aof-rewrite-percentage=0", "--backup-target="+t.TempDir(), "--enable-protected-configs=yes")
			fillWith(t, s, overfull, size)
			c := s.Dial(t)
			mustDo(t, c, "CONFIG", "SET", "rdbcompression", "yes") // for the first job: it has buffers of its own
			for _, job := range []struct {
				name, counter string
				words         []string
			}{
				{"save", "rdb_saves", []string{"BGSAVE"}},
				{"rewrite", "aof_rewrites", []string{"CONFIG", "SET", "appendonly", "yes"}},
				{"backup", "backups", []string{"CONFIG", "SET", "backup-schedule", "every 1s"}},
			} {
				underWrites(t, s, job.name, size, mostLoad, func() {
					mustDo(t, c, job.words...)
					harness.Eventually(t, harness.Patience, "the end of the "+job.name, func() (bool, string) {
						n := s.Info(job.counter)
						return n != "" && n != "0", n
					})
				})
				staysWithin(t, job.name, s, smallest)
				mustDo(t, c, "CONFIG", "SET", "rdbcompression", "no")
			}
		})
	}
}

func TestFullSyncFitsBothContainers(t *testing.T) {
	for _, size := range []int{usualSize, 40_000} {
		t.Run(strconv.Itoa(size), func(t *testing.T) {
			primary := newContainer(t, "redis").start(t, smallest)
			replica := newContainer(t, "redis").start(t, smallest, "--appendonly=yes")
			fillWith(t, primary, overfull, size)
			fillWith(t, replica, overfull, size/2)
			underWrites(t, primary, "w", size, mostLoad, func() {
				mustDo(t, replica.Dial(t), "REPLICAOF", "127.0.0.1", strconv.Itoa(primary.Port))
				replica.AwaitInfo(t, "master_link_status", "up")
			})
			harness.InStep(t, primary, replica)
			if n := primary.Info("sync_full"); n != "1" {
				t.Errorf("%s full syncs:\n%s", n, primary.Output())
			}
			staysWithin(t, "primary", primary, smallest)
			staysWithin(t, "replica", replica, smallest)
		})
	}
}

// The receiver of a snapshot reads nothing until all keys have been replaced. No write waits for it, and it gets the
// keys of the moment at which it asked.
func TestStalledReceiverCostsNoMemoryAndNoWait(t *testing.T) {
	s := newContainer(t, "redis").start(t, smallest, "--repl-timeout=3600")
	fillWith(t, s, overfull, usualSize)
	digest := mustDo(t, s.Dial(t), "DEBUG", "DIGEST").Str
	receiver := s.Dial(t)
	mustDo(t, receiver, "REPLCONF", "capa", "eof")
	receiver.Send(harness.Command("PSYNC", "?", "-1"))
	harness.Eventually(t, harness.Patience, "the snapshot has begun", func() (bool, string) { return s.Info("sync_full") == "1", "" })
	if err := setKeys(s.Dial(t), "redis", "w", 0, overfull/usualSize, usualSize); err != nil {
		t.Fatal(err)
	}
	copied := newContainer(t, "redis")
	receiveSnapshot(t, receiver, copied.dir)
	staysWithin(t, "primary", s, smallest)
	if got := mustDo(t, copied.start(t, smallest).Dial(t), "DEBUG", "DIGEST").Str; got != digest {
		t.Errorf("the snapshot has the digest %s, want %s", got, digest)
	}
}

// receiveSnapshot stores the diskless transfer that follows PSYNC as dump.rdb.
func receiveSnapshot(t *testing.T, c *harness.Conn, dir string) {
	t.Helper()
	line := ""
	for !strings.HasPrefix(line, "$EOF:") {
		line = strings.TrimSpace(c.Line())
	}
	mark, file := []byte(line[len("$EOF:"):]), []byte(nil)
	for buf := make([]byte, mb); !bytes.HasSuffix(file, mark); {
		c.SetReadDeadline(time.Now().Add(harness.Patience))
		n, err := c.R.Read(buf)
		if err != nil {
			t.Fatal(err)
		}
		file = append(file, buf[:n]...)
	}
	if err := os.WriteFile(filepath.Join(dir, "dump.rdb"), bytes.TrimSuffix(file, mark), 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestSlotMigrationFitsBothContainers(t *testing.T) {
	nodes := []*harness.Server{
		newContainer(t, "redis").start(t, smallest, "--cluster-enabled=yes"),
		newContainer(t, "redis").start(t, smallest, "--cluster-enabled=yes"),
	}
	create := exec.Command(harness.Bin(t), "cluster", "create", nodes[0].Addr, nodes[1].Addr)
	create.Env = harness.CleanEnv()
	if out, err := create.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	source, target := nodes[0], nodes[1]
	for _, s := range nodes {
		harness.Eventually(t, harness.Patience, "the cluster is up", func() (bool, string) {
			info := s.Dial(t).Do("CLUSTER", "INFO").Str
			return strings.Contains(info, "cluster_state:ok"), info
		})
	}
	// The slot of {b} is 3300, that of {c} 7365, and that of {a} 15495.
	for s, prefix := range map[*harness.Server]string{source: "{b}", target: "{a}"} {
		if err := setKeys(s.Dial(t), "redis", prefix, 0, overfull/usualSize, usualSize); err != nil {
			t.Fatal(err)
		}
	}
	c := source.Dial(t)
	underWrites(t, source, "{c}", usualSize, 40*mb, func() {
		mustDo(t, c, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "3300", "3300", "NODE", mustDo(t, target.Dial(t), "CLUSTER", "MYID").Str)
		harness.Eventually(t, harness.Patience, "the slot has moved", func() (bool, string) {
			r := c.Do("EXISTS", "{b}")
			return strings.HasPrefix(r.Str, "MOVED"), c.Do("CLUSTER", "GETSLOTMIGRATIONS").Raw
		})
	})
	staysWithin(t, "source", source, smallest)
	staysWithin(t, "target", target, smallest)
}

func TestMemcachedFullSyncFitsBothContainers(t *testing.T) {
	primary := newContainer(t, "memcached").start(t, smallest)
	fillWith(t, primary, overfull, usualSize)
	stalled := primary.Dial(t)
	stalled.Send(harness.Command("PSYNC", "?", "-1"))
	if line := stalled.Line(); !strings.HasPrefix(line, "+FULLRESYNC") {
		t.Fatal(line)
	}
	if err := setKeys(primary.Dial(t), "memcached", "w", 0, overfull/usualSize, usualSize); err != nil {
		t.Fatal(err)
	}
	stalled.Close()
	var replica *harness.Server
	underWrites(t, primary, "x", usualSize, mostLoad, func() {
		replica = newContainer(t, "memcached").start(t, smallest, "--replicaof=127.0.0.1 "+strconv.Itoa(primary.Port))
		replica.AwaitOutput(t, "replication link to the primary is up", harness.Patience)
	})
	staysWithin(t, "primary", primary, smallest)
	staysWithin(t, "replica", replica, smallest)
}
