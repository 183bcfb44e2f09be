// Tests of data tiering with many cold values in one request, with large collections, and with unreadable values.

//go:build linux

package redis

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/vfs"
	"github.com/cachesrv/cachesrv/core/vfs/faults"
	"github.com/cachesrv/cachesrv/engine/redis/persistence"
)

func TestBatchesOfColdValuesStayNearTheLimit(t *testing.T) {
	const limit, keys, size = 2 << 20, 200, 60_000
	useTier(t, vfs.OS)
	r := newRig(t, core.Options{MaxMemory: limit})
	r.warm = true
	f := r.client()
	var names []string
	for i := range keys {
		names = append(names, fmt.Sprint(i))
		f.must("SET", names[i], strings.Repeat("x", size))
	}
	script := func(call string) string {
		return request(append([]string{"EVAL", "for _, k in ipairs(KEYS) do redis.call(" + call + ") end", fmt.Sprint(keys)}, names...)...)
	}
	transaction := func(line string) (in string) {
		for _, name := range names {
			for one := range strings.SplitSeq(strings.ReplaceAll(line, "%", name), "; ") {
				in += request(strings.Fields(one)...)
			}
		}
		return request("MULTI") + in + request("EXEC")
	}
	replay := func(in string) string {
		if _, err := r.e.NewApplier(0).Feed([]byte(in), 0); err != nil {
			t.Fatal(err)
		}
		return ""
	}
	for _, c := range []struct {
		name, in string
		run      func(string) string
		reads    int64
	}{
		{"EXPIRE in a script", script("'EXPIRE', k, 600"), f.feed, 10},
		{"RENAME in a transaction", transaction("RENAME % other; RENAME other %"), f.feed, 0},
		{"APPEND in a script", script("'APPEND', k, 'y'"), f.feed, keys},
		{"APPEND in a transaction", transaction("APPEND % y"), f.feed, keys},
		{"APPEND in a replayed transaction", transaction("APPEND % y"), replay, keys},
	} {
		r.demoteAll()
		before := r.store.TierStats()
		if reply := c.run(c.in); strings.Contains("\n"+reply, "\n-") {
			t.Errorf("%s: %.200q", c.name, reply)
		}
		used, after := r.store.Memory().Used, r.store.TierStats()
		if used > limit+limit/4 || after.Reads-before.Reads > c.reads {
			t.Errorf("%s: %d bytes used after %d reads", c.name, used, after.Reads-before.Reads)
		}
		if ahead := after.Reads - before.Reads - (after.SyncReads - before.SyncReads); ahead*size > limit {
			t.Errorf("%s: %d values were held at once", c.name, ahead)
		}
	}
	f.want(bulk(strings.Repeat("x", size)+"yyy"), "GET", "7")
}

func TestLargeCollectionsMoveToDisk(t *testing.T) {
	useTier(t, vfs.OS)
	r := newRig(t, core.Options{})
	r.warm = true
	f := r.client()
	r.setting("list-compress-depth", "1")
	f.must("HSET", "session", "data", strings.Repeat("s", 1024))
	for i := range 900 {
		element := fmt.Sprintf("%070d", i)
		f.must("HSET", "hash", fmt.Sprint(i), element)
		f.must("SADD", "set", element)
		f.must("ZADD", "zset", fmt.Sprint(i%7), element)
		f.must("RPUSH", "list", element)
		f.must("HSET", "huge", fmt.Sprint(i), strings.Repeat("h", 400))
		if i%3 == 0 {
			f.must("HDEL", "hash", fmt.Sprint(i/2))
		}
	}
	state := func(f *fake) (all string) {
		for _, line := range []string{"HGETALL session", "HGETALL hash", "HSCAN hash 0", "SMEMBERS set", "SINTERCARD 2 set set",
			"ZRANGE zset 0 -1 WITHSCORES", "LRANGE list 0 -1", "OBJECT ENCODING session", "OBJECT ENCODING list", "OBJECT ENCODING zset"} {
			all += f.must(strings.Fields(line)...)
		}
		return all
	}
	allowDebug(r.set)
	want, digest, file := state(f), f.must("DEBUG", "DIGEST"), r.snapshot()
	if n := r.demoteAll(); n != 5 {
		t.Fatalf("%d values have moved", n)
	}
	cold := r.store.Memory().Items
	if f.must("HLEN", "hash"); r.store.Memory().Items != cold || r.store.TierStats().Promoted != 0 {
		t.Errorf("a read has left %d bytes in memory", r.store.Memory().Items-cold)
	}
	f.want(digest, "DEBUG", "DIGEST")
	coldFile, loaded := r.snapshot(), newRig(t, core.Options{})
	if err := loaded.e.loadSnapshot(bytes.NewReader(coldFile), int64(len(coldFile))); err != nil || max(len(file)-len(coldFile), len(coldFile)-len(file)) > 8 {
		t.Fatalf("a snapshot of %d bytes in place of %d: %v", len(coldFile), len(file), err)
	}
	allowDebug(loaded.set)
	loaded.client().want(digest, "DEBUG", "DIGEST")
	if state(f) != want {
		t.Error("the collections differ on disk")
	}
	r.demoteAll()
	f.must("RENAME", "hash", "renamed")
	f.want(":1\r\n", "HSET", "renamed", "new", "x")
	f.want(":1\r\n", "HDEL", "renamed", "new")
	f.must("RENAME", "renamed", "hash")
	f.want(":0\r\n", "SADD", "set", fmt.Sprintf("%070d", 1))
	f.want(":0\r\n", "ZADD", "zset", "1", fmt.Sprintf("%070d", 1))
	f.want(":901\r\n", "RPUSH", "list", "x")
	f.want(bulk("x"), "RPOP", "list")
	f.want(digest, "DEBUG", "DIGEST")
	r.demoteAll()
	f.must("FLUSHALL", "SYNC")
	eventually(t, "all memory is free", func() bool { return r.store.Memory().Items == 0 && r.store.TierStats().Items == 0 })
}

func TestEventRulesReadOnlyRemovedValues(t *testing.T) {
	disk := faults.New(vfs.OS)
	useTier(t, disk)
	r := newRig(t, core.Options{})
	r.warm = true
	f := r.client()
	f.must("CACHESRV", "EVENTS", "SET", "names", "PREFIX", "n:", "ON", "deleted")
	f.must("CACHESRV", "EVENTS", "SET", "values", "PREFIX", "v:", "ON", "deleted", "WITHVALUE")
	for _, key := range []string{"n:1", "n:2", "n:3", "v:1", "v:2", "v:3", "v:4"} {
		f.must("SET", key, "old value")
	}
	r.demoteAll()
	f.feed(request("SET", "n:2", "x") + request("DEL", "n:3") + request("SET", "v:2", "x") + request("DEL", "v:3"))
	disk.Add(&faults.Rule{Op: faults.Read, Err: syscall.EIO})
	f.feed(request("EXPIRE", "n:1", "600") + request("EXPIRE", "v:1", "600") + request("DEL", "v:4"))
	if st := r.store.TierStats(); st.Reads != 2 || st.SyncReads != 0 {
		t.Errorf("%d reads, %d of them synchronous", st.Reads, st.SyncReads)
	}
	var events string
	eventually(t, "the events are in their streams", func() bool {
		events = f.must("XRANGE", "names", "-", "+") + f.must("XRANGE", "values", "-", "+")
		return strings.Contains(events, "n:3") && strings.Contains(events, "v:4")
	})
	if strings.Count(events, "deleted") != 3 || strings.Count(events, "old value") != 1 || strings.Count(events, "omitted") != 1 {
		t.Errorf("%q", events)
	}
}

// unreadableRig has the unreadable keys a and b, and the readable key c.
func unreadableRig(t *testing.T, policy string) (*rig, *fake) {
	disk := faults.New(vfs.OS)
	useTier(t, disk)
	r := newRig(t, core.Options{Policy: policy})
	r.warm = true
	f := r.client()
	f.must("MSET", "a", "1", "b", "2")
	r.demoteAll()
	f.must("SET", "c", "3")
	disk.Add(&faults.Rule{Op: faults.Read, Err: syscall.EIO})
	return r, f
}

func TestFinalSnapshotOmitsUnreadableValues(t *testing.T) {
	for _, c := range []struct {
		policy       string
		force, saves bool
	}{{"allkeys-lru", false, true}, {"volatile-lru", false, false}, {"noeviction", false, false}, {"noeviction", true, true}} {
		r, _ := unreadableRig(t, c.policy)
		_, name := r.disk()
		stopErr := r.e.prepareStop(stopWish{save: true, force: c.force})
		file, err := os.ReadFile(name)
		if c.saves != (stopErr == nil) || c.saves != (err == nil) {
			t.Fatalf("%+v: %v, %v", c, stopErr, err)
		}
		if c.saves {
			loaded := newRig(t, core.Options{})
			if err := loaded.e.loadSnapshot(bytes.NewReader(file), int64(len(file))); err != nil || bytes.Contains(file, []byte("repl-id")) {
				t.Fatalf("%q: %v", file, err)
			}
			loaded.client().want("*1\r\n"+bulk("c"), "KEYS", "*")
		}
	}
}

func TestUnreadableKeysCanBeDeletedWhileSnapshotsFail(t *testing.T) {
	r, f := unreadableRig(t, "noeviction")
	r.disk()
	f.must("BGSAVE")
	eventually(t, "the save has failed", func() bool {
		return r.info("rdb_last_bgsave_status") == "err" && r.e.data.Working() == persistence.NoJob
	})
	refusal := "-" + errUnsaved.Error() + "\r\n"
	f.want(refusal, "SET", "c", "4")
	f.want(":1\r\n", "DEL", "a")
	f.want(":1\r\n", "UNLINK", "b")
	f.want(refusal, "DEL", "c")
	f.want("+OK\r\n", "SAVE")
	f.want("+OK\r\n", "SET", "c", "4")
}

func TestIndexOfLargeColdHashes(t *testing.T) {
	useTier(t, vfs.OS)
	r := newRig(t, core.Options{})
	r.warm = true
	f := r.client()
	text := strings.Repeat("word ", 200)
	f.must("HSET", "doc:old", "t", text)
	f.must("HSET", "other", "t", text+"moved")
	r.demoteAll()
	cold := r.store.Memory().Items
	f.must(strings.Fields("FT.CREATE docs PREFIX 1 doc: SCHEMA t TEXT")...)
	f.must("RENAME", "other", "doc:new")
	eventually(t, "both are indexed", func() bool {
		return strings.HasPrefix(f.must("FT.SEARCH", "docs", "word", "NOCONTENT"), "*3\r\n:2\r\n")
	})
	f.want("*3\r\n:1\r\n"+bulk("doc:new")+"*2\r\n"+bulk("t")+bulk(text+"moved"), "FT.SEARCH", "docs", "moved")
	eventually(t, "the copies are freed", func() bool { return r.store.Memory().Items < cold+int64(len(text)) })
}

func TestColdReadsKeepTheirWorkingMemory(t *testing.T) {
	const size = 600_000
	disk := faults.New(vfs.OS)
	useTier(t, disk)
	r := newRig(t, core.Options{MaxMemory: 8 << 20})
	r.warm = true
	f, address := r.client(), r.listen()
	for _, key := range []string{"a", "b", "c", "d"} {
		f.must("SET", key, strings.Repeat(key, size))
	}
	r.demoteAll()
	responds, respond := latch(t)
	disk.Add(&faults.Rule{Op: faults.Read, Wait: func() { <-responds }})
	var replies []chan string
	for _, keys := range [][]string{{"a", "b"}, {"c", "d"}} {
		conn, err := net.Dial("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		reply := make(chan string, 1)
		replies = append(replies, reply)
		go func() {
			_, _ = io.WriteString(conn, request("MGET", keys[0], keys[1])+request("QUIT"))
			all, _ := io.ReadAll(conn)
			reply <- string(all)
		}()
	}
	eventually(t, "one reads, and the other waits", func() bool { return r.e.shared.Working.Stats().Waiting == 1 && r.store.TierStats().Queued == 2 })
	respond()
	for i, keys := range []string{"ab", "cd"} {
		want := "*2\r\n" + bulk(strings.Repeat(keys[:1], size)) + bulk(strings.Repeat(keys[1:], size)) + "+OK\r\n"
		if got := receive(t, "the reply", replies[i]); got != want {
			t.Errorf("%.100q", got)
		}
	}
	eventually(t, "the budget is free", func() bool { return r.e.shared.Working.Stats().Used == 0 })
	if reads := r.store.TierStats().Reads; reads != 4 {
		t.Errorf("%d reads", reads)
	}
}

// Making room for the result moves the sources back to disk.
func TestWriteWhoseColdSourcesExceedTheLimit(t *testing.T) {
	const limit, keys, size = 2 << 20, 50, 60_000
	useTier(t, vfs.OS)
	r := newRig(t, core.Options{MaxMemory: limit})
	r.warm = true
	f, value := r.client(), strings.Repeat("x", size)
	bitop, inter := []string{"BITOP", "OR", "bits"}, []string{"SINTERSTORE", "common"}
	for i := range keys {
		bitop, inter = append(bitop, fmt.Sprint("string", i)), append(inter, fmt.Sprint("set", i))
		f.must("SET", fmt.Sprint("string", i), value)
		f.must("SADD", fmt.Sprint("set", i), value)
	}
	f.must("SET", "large", strings.Repeat("x", limit*6/10))
	for _, words := range [][]string{bitop, inter, {"COPY", "large", "copy"}} {
		r.demoteAll()
		before := r.store.TierStats().Reads
		if reply := f.do(words...); !strings.HasPrefix(reply, ":") {
			t.Errorf("%s: %q", words[0], reply)
		}
		if reads := r.store.TierStats().Reads - before; reads > 4*keys {
			t.Errorf("%s took %d reads", words[0], reads)
		}
	}
	f.want(bulk(value), "GET", "bits")
	if reply := f.do("SETRANGE", "string0", fmt.Sprint(10*limit), "x"); !strings.HasPrefix(reply, "-OOM") {
		t.Errorf("a value beyond the limit: %q", reply)
	}
}
