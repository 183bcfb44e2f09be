//go:build linux

// Starting with stored data in a container that has become smaller.

package memory

import (
	"crypto/sha256"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

const (
	roomy   = 1024 * mb
	tight   = 64 * mb // leaves 47 MB for data
	tooMuch = 70 * mb
	evicted = "were evicted while loading"
)

// stopServer ends a server in order.
func stopServer(t *testing.T, s *harness.Server) {
	t.Helper()
	s.Signal(t, syscall.SIGTERM)
	if code := s.Wait(t, harness.Patience); code != 0 {
		t.Fatalf("exit status %d:\n%s", code, s.Output())
	}
}

// checksums covers the files below a directory that are not empty, as locks are.
func checksums(t *testing.T, dir string) map[string][sha256.Size]byte {
	t.Helper()
	sums := map[string][sha256.Size]byte{}
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		b, err := os.ReadFile(path)
		if len(b) > 0 {
			sums[path] = sha256.Sum256(b)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return sums
}

var bothSizes = regexp.MustCompile(`the dataset needs (about|more than) \d+ MB, but the container's memory limit of 64 MB`)

// refuses checks that a server in a tight container exits with both sizes and changes no file in dir.
func (c *container) refuses(t *testing.T, dir string, args ...string) {
	t.Helper()
	before := checksums(t, dir)
	s := c.launch(t, tight, args...)
	if code := s.Wait(t, harness.Patience); code == 0 || !bothSizes.MatchString(s.Output()) {
		t.Errorf("exit status %d:\n%s", code, s.Output())
	}
	if !maps.Equal(before, checksums(t, dir)) {
		t.Error("the refused start has changed files")
	}
}

func keysOf(t *testing.T, s *harness.Server) int {
	t.Helper()
	var text string
	if s.Kind == "redis" {
		text = mustDo(t, s.Dial(t), "DBSIZE").Str
	} else {
		text = statOf(t, s, "curr_items")
	}
	n, err := strconv.Atoi(text)
	if err != nil {
		t.Fatal(err)
	}
	return n
}

func sharedMemoryDir(t *testing.T) string {
	dir, err := os.MkdirTemp("/dev/shm", "cachesrv-")
	if err != nil {
		harness.Missing(t, "/dev/shm")
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	return dir
}

func TestStoredDataInASmallerContainer(t *testing.T) {
	for _, way := range []struct{ name, engine, flag string }{
		{"snapshot", "redis", "--save=3600 1"},
		{"append-only file", "redis", "--appendonly=yes"},
		{"memory file", "redis", ""},
		{"memory file of Memcached", "memcached", ""},
	} {
		t.Run(way.name, func(t *testing.T) {
			c := newContainer(t, way.engine)
			dir, flag, inFile := c.dir, way.flag, way.flag == ""
			if inFile {
				dir = sharedMemoryDir(t)
				flag = "--memory-file=" + filepath.Join(dir, "cache")
			}
			s := c.start(t, roomy, flag)
			keys := fillWith(t, s, tooMuch, usualSize)
			stopServer(t, s)

			c.refuses(t, dir, flag, "--maxmemory-policy=noeviction")
			c.refuses(t, dir, flag, "--maxmemory-policy=volatile-lru") // no key has a TTL

			s = c.start(t, 96*mb, flag, "--maxmemory=32mb")
			if n := keysOf(t, s); n != keys || strings.Contains(s.Output(), evicted) {
				t.Errorf("%d of %d keys fit the container:\n%s", n, keys, s.Output())
			}
			stopServer(t, s)

			s = c.launch(t, tight, flag)
			most := watchPeak(t, s)
			s.AwaitReady(t)
			if n := keysOf(t, s); n < keys/3 || n > keys*3/4 || !strings.Contains(s.Output(), evicted) {
				t.Errorf("%d of %d keys are left:\n%s", n, keys, s.Output())
			}
			if !inFile {
				peakWithin(t, "loading", s, most(), tight)
			} else if held := s.Memory(t); held >= tight { // all pages were in memory before the start
				t.Errorf("the server holds %d MB", held/mb)
			}
		})
	}
}

func TestVolatilePolicyKeepsPersistentKeysWhileLoading(t *testing.T) {
	c := newContainer(t, "redis")
	s := c.start(t, roomy, "--appendonly=yes", "--auto-aof-rewrite-percentage=0")
	const persistent = 5000
	if err := setKeys(s.Dial(t), "redis", "p", 0, persistent, usualSize); err != nil {
		t.Fatal(err)
	}
	keys := fillWith(t, s, tooMuch, usualSize, "EX", "100000")
	mustDo(t, s.Dial(t), "SAVE")
	client := s.Dial(t)
	for i := range 200 {
		mustDo(t, client, "PERSIST", "k"+strconv.Itoa(i*keys/200))
	}
	stopServer(t, s)

	c.refuses(t, c.dir, "--appendonly=yes", "--maxmemory-policy=volatile-lru") // some evicted key becomes persistent

	s = c.start(t, tight, "--maxmemory-policy=volatile-lru")
	if n := len(mustDo(t, s.Dial(t), "KEYS", "p*").Elems); n != persistent || !strings.Contains(s.Output(), evicted) {
		t.Errorf("%d of %d persistent keys are left:\n%s", n, persistent, s.Output())
	}
}

// Every key has its true value or is absent, also after further writes and another start.
func TestReplayBuildsNothingOnEvictedKeys(t *testing.T) {
	const groups = 300
	c := newContainer(t, "redis")
	s := c.start(t, roomy, "--appendonly=yes", "--auto-aof-rewrite-percentage=0")
	run := func(s *harness.Server, lines ...string) {
		var all strings.Builder
		for i := range groups {
			all.WriteString(strings.ReplaceAll(strings.Join(lines, "\r\n")+"\r\n", "#", strconv.Itoa(i)))
		}
		client := s.Dial(t)
		client.Send(all.String())
		for range groups * len(lines) {
			if r := client.Reply(); r.IsError() {
				t.Fatal(r)
			}
		}
	}
	run(s, "HSET hash# a 1", "SET count# 10", "SADD left# a", "SADD right# b", "RPUSH list# a", "SET timed# a PXAT 33000000000000", "SET from# new",
		"SET to# old", "SET source# new", "SET again# old", "RPUSH moved# a", "SELECT 1", "SET copy# old", "SELECT 0")
	fillWith(t, s, tooMuch, usualSize)
	run(s, "HSET hash# b 2", "INCR count#", "SUNIONSTORE union# left# right#", "MULTI", "RPUSH list# b", "INCR count#", "EXEC", "SET timed# b KEEPTTL",
		"RENAME from# to#", "COPY source# copy# DB 1 REPLACE", "SET again# new", "MOVE moved# 1", "SELECT 1", "RPUSH moved# b", "SELECT 0")
	state := func(s *harness.Server) map[string]string {
		client, values := s.Dial(t), map[string]string{}
		for _, db := range []string{"0", "1"} {
			mustDo(t, client, "SELECT", db)
			names := mustDo(t, client, "KEYS", "[^k]*").Strings()
			if len(names) == 0 {
				continue
			}
			for i, digest := range mustDo(t, client, append([]string{"DEBUG", "DIGEST-VALUE"}, names...)...).Strings() {
				values[db+" "+names[i]] = digest + " " + mustDo(t, client, "PEXPIRETIME", names[i]).Str
			}
		}
		return values
	}
	whole := state(s)
	stopServer(t, s)

	s = c.start(t, tight, "--appendonly=yes", "--maxmemory-policy=allkeys-random")
	left := state(s)
	for key, value := range left {
		if value != whole[key] {
			t.Fatalf("%s has a value that it never had", key)
		}
	}
	if len(left) < len(whole)/10 || len(left) > len(whole)*9/10 {
		t.Errorf("%d of %d keys are left", len(left), len(whole))
	}
	run(s, "HSET hash# c 3")
	digest := mustDo(t, s.Dial(t), "DEBUG", "DIGEST").Str
	stopServer(t, s)
	if got := mustDo(t, c.start(t, roomy, "--appendonly=yes").Dial(t), "DEBUG", "DIGEST").Str; got != digest {
		t.Error("the append-only file does not have the data that was served")
	}
}

func TestEvictionWhileLoadingEndsTheReplicationHistory(t *testing.T) {
	a, b := newContainer(t, "redis"), newContainer(t, "redis")
	const save = "--save=3600 1"
	follow := "--replicaof=127.0.0.1 " + strconv.Itoa(a.port)
	primary := a.start(t, roomy, save)
	fillWith(t, primary, tooMuch, usualSize)
	replica := b.start(t, roomy, save, follow)
	harness.CaughtUp(t, primary, replica)
	stopServer(t, replica)

	replica = b.launch(t, tight, follow) // it must not continue with a part of the keys
	most := watchPeak(t, replica)
	replica.AwaitReady(t)
	harness.Eventually(t, harness.Patience, "the replica reports that the data does not fit", func() (bool, string) {
		info := replica.Dial(t).Do("INFO", "all").Str
		return bothSizes.MatchString(info), info
	})
	if n := primary.Info("sync_partial_ok"); n != "0" {
		t.Errorf("%s partial resyncs", n)
	}
	peakWithin(t, "replica", replica, most(), tight)
	stopServer(t, replica)

	replica = b.start(t, roomy, follow)
	harness.CaughtUp(t, primary, replica)
	stopServer(t, primary)
	primary = a.start(t, tight)
	harness.InStep(t, primary, replica)
}

// Both members stop, and the primary returns in a smaller container. The member with all keys takes over.
func TestMemberThatEvictedLosesTheElection(t *testing.T) {
	a, b := newContainer(t, "redis"), newContainer(t, "redis")
	args := []string{"--group=g", "--appendonly=yes", "--appendfsync=always", "--auto-aof-rewrite-percentage=0"}
	joins := append([]string{"--group-join=127.0.0.1:" + strconv.Itoa(a.port)}, args...)
	first := a.start(t, roomy, args...)
	first.AwaitInfo(t, "group_status", "ok")
	second := b.start(t, roomy, joins...)
	second.AwaitInfo(t, "group_status", "ok")
	keys := fillWith(t, first, tooMuch, usualSize)
	harness.CaughtUp(t, first, second)
	for _, s := range []*harness.Server{first, second} {
		s.Signal(t, syscall.SIGKILL)
		s.Wait(t, harness.Patience)
	}
	a.start(t, tight, args...).AwaitOutput(t, evicted, harness.Patience)
	second = b.start(t, roomy, joins...)
	second.AwaitInfo(t, "role", "master")
	if n := keysOf(t, second); n != keys {
		t.Errorf("the new primary has %d of %d keys", n, keys)
	}
}

func TestSoleMemberServesAfterEvicting(t *testing.T) {
	c := newContainer(t, "redis")
	args := []string{"--group=g", "--appendonly=yes", "--replication-durability=sync"}
	s := c.start(t, roomy, args...)
	s.AwaitInfo(t, "group_status", "ok")
	fillWith(t, s, tooMuch, usualSize)
	stopServer(t, s)
	s = c.start(t, tight, args...)
	s.AwaitOutput(t, evicted, harness.Patience)
	s.AwaitInfo(t, "group_status", "ok")
	mustDo(t, s.Dial(t), "SET", "k", "v")
}
