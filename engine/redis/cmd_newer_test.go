// Commands and options that came with Redis 8 and Valkey 9: the replies are those of redis-server 8.8 and valkey-server 9.1.

package redis

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/streams"
)

func TestNewerCommands(t *testing.T) {
	r := newRig(t, core.Options{})
	c := r.client()
	const syntax = "-ERR syntax error\r\n"
	for _, x := range []struct{ line, want string }{
		{"DIGEST s", bulk("9555e8555c62dcfd")}, {"DIGEST none", "$-1\r\n"}, {"DIGEST x", wrongType},
		{"SET s v IFNE hello", "$-1\r\n"}, {"SET s v IFNE other GET", bulk("hello")}, {"SET none v IFNE a", "+OK\r\n"}, {"SET none v IFEQ a", "$-1\r\n"},
		{"SET s v IFDEQ 9555e8555c62dcfd", "+OK\r\n"}, {"SET s v IFDEQ 0555e8555c62dcfd", "$-1\r\n"}, {"SET s v IFDNE 9555e8555c62dcfd", "$-1\r\n"},
		{"SET s v IFDEQ 123", "-ERR must be exactly 16 hexadecimal characters\r\n"}, {"SET s v NX IFNE a", syntax}, {"SET x v IFNE a", wrongType},
		{"DELEX s IFEQ x", ":0\r\n"}, {"DELEX s IFEQ hello", ":1\r\n"}, {"DELEX s IFDNE 0123456789abcdef", ":1\r\n"}, {"DELEX x", ":1\r\n"}, {"DELEX none FOO 1", ":0\r\n"},
		{"DELEX s FOO 1", "-ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE\r\n"}, {"DELEX x IFEQ 1", "-ERR Key should be of string type if conditions are specified\r\n"},
		{"DELEX s IFEQ", "-ERR wrong number of arguments for 'delex' command\r\n"},
		{"BITOP DIFF d b1 b2 b3", ":3\r\n"}, {"BITOP ONE d b1", ":3\r\n"}, {"BITOP ANDOR d b1", "-ERR BITOP ANDOR must be called with at least two source keys.\r\n"}, {"BITOP NAND d b1", syntax},
		{"ZUNION 2 z z AGGREGATE COUNT WITHSCORES", "*2\r\n" + bulk("m") + bulk("2")}, {"ZINTER 2 z z WEIGHTS 2 3 AGGREGATE COUNT WITHSCORES", "*2\r\n" + bulk("m") + bulk("5")},
		{"ZUNIONSTORE d 2 z z WEIGHTS 2 3 AGGREGATE COUNT", ":1\r\n"}, {"ZINTERSTORE d 1 z AGGREGATE COUNTS", syntax},
		{"HSETEX h NX FIELDS 1 f v", ":1\r\n"}, {"HSETEX h XX FIELDS 1 f v", ":0\r\n"}, {"HSETEX h NX XX FIELDS 1 f v", syntax},
		{"XDELEX x IDS 2 1-1 9-9", "*2\r\n:1\r\n:-1\r\n"}, {"XDELEX x ACKED IDS 2 1-1 1-3", "*2\r\n:2\r\n:2\r\n"}, {"XDELEX none IDS 1 1-1", "*1\r\n:-1\r\n"}, {"XDELEX x IDS 1 1-1 KEEPREF", "*1\r\n:1\r\n"},
		{"XDELEX x IDS 0 1-1", "-ERR Number of IDs must be a positive integer\r\n"}, {"XDELEX x IDS 2 1-1", "-ERR The `numids` parameter must match the number of arguments\r\n"}, {"XDELEX x KEEPREF DELREF IDS 1 1-1", syntax},
		{"XACKDEL x g IDS 2 1-1 1-3", "*2\r\n:1\r\n:-1\r\n"}, {"XACKDEL x g ACKED IDS 1 1-1", "*1\r\n:2\r\n"}, {"XACKDEL x none IDS 1 1-1", "*1\r\n:-1\r\n"},
		{"XTRIM x MAXLEN 0 ACKED", ":0\r\n"}, {"XTRIM x MAXLEN 1 DELREF", ":2\r\n"}, {"XADD x KEEPREF MAXLEN 1 2-1 a b", bulk("2-1")},
		{"XREAD CLAIM 0 STREAMS x 0", "-ERR The CLAIM option is only supported by XREADGROUP. You called XREAD instead.\r\n"},
		{"XREADGROUP GROUP g d CLAIM -1 STREAMS x >", "-ERR min-idle-time must be a positive integer\r\n"}, {"XREADGROUP GROUP g d CLAIM 100000 STREAMS x 0", "*1\r\n*2\r\n" + bulk("x") + "*0\r\n"},
		{"BGSAVE CANCEL", "-ERR Background saving is currently not in progress or scheduled\r\n"},
		{"SCRIPT SHOW abc", "-NOSCRIPT No matching script.\r\n"},
	} {
		c.do("FLUSHALL")
		for _, line := range []string{"MSET s hello b1 abc b2 abd b3 xyz", "ZADD z 7 m", "XADD x 1-1 a b", "XADD x 1-2 a b", "XADD x 1-3 a b", "XGROUP CREATE x g 0", "XGROUP CREATE x h 0",
			"XREADGROUP GROUP g c COUNT 2 STREAMS x >"} {
			c.do(strings.Fields(line)...)
		}
		c.want(x.want, strings.Fields(x.line)...)
	}
	for op, want := range map[string]string{"DIFF": "\x00\x00\x01", "DIFF1": "\x18\x19\x1c", "ANDOR": "abb", "ONE": "\x18\x19\x1d"} {
		c.do("MSET", "b1", "abc", "b2", "abd", "b3", "xyz")
		c.want(":3\r\n", "BITOP", op, "b1", "b1", "b2", "b3") // the destination is a source
		c.want(bulk(want), "GET", "b1")
	}
}

// TestClaimWhileReading has a consumer take over what another has not acknowledged, before new entries.
func TestClaimWhileReading(t *testing.T) {
	r := newRig(t, core.Options{})
	c := r.client()
	for _, line := range []string{"XADD x 1-1 a b", "XADD x 1-2 a b", "XGROUP CREATE x g 0", "XREADGROUP GROUP g c COUNT 1 STREAMS x >", "XCLAIM x g c 0 1-1 IDLE 5000 RETRYCOUNT 3"} {
		c.do(strings.Fields(line)...)
	}
	const entry = `\*4\r\n\$3\r\n1-%d\r\n\*2\r\n\$1\r\na\r\n\$1\r\nb\r\n`
	want := regexp.MustCompile("^" + `\*1\r\n\*2\r\n\$1\r\nx\r\n\*2\r\n` + fmt.Sprintf(entry, 1) + `:[0-9]{4,}\r\n:3\r\n` + fmt.Sprintf(entry, 2) + `:0\r\n:0\r\n$`)
	if got := c.do("XREADGROUP", "GROUP", "g", "d", "CLAIM", "1000", "STREAMS", "x", ">"); !want.MatchString(got) {
		t.Errorf("%q", got)
	}
	c.want("*4\r\n:2\r\n"+bulk("1-1")+bulk("1-2")+"*1\r\n*2\r\n"+bulk("d")+bulk("2"), "XPENDING", "x", "g")
	c.want("*-1\r\n", "XREADGROUP", "GROUP", "g", "c", "CLAIM", "900000", "STREAMS", "x", ">")
	c.want("*-1\r\n", "XREADGROUP", "GROUP", "g", "c", "CLAIM", "9223372036854775807", "STREAMS", "x", ">")
}

// TestNoClaimDuringAPause: a client that waits for an entry to be idle long enough rechecks on its own, and claiming is
// a write.
func TestNoClaimDuringAPause(t *testing.T) {
	r := newRig(t, core.Options{})
	address := r.listen()
	worker, waiter := dial(t, address), dial(t, address)
	worker.expect("+OK\r\n", "XGROUP", "CREATE", "x", "g", "0", "MKSTREAM")
	worker.expect(bulk("1-1"), "XADD", "x", "1-1", "a", "b")
	worker.expect("*1\r\n*2\r\n$1\r\nx\r\n*1\r\n*2\r\n$3\r\n1-1\r\n*2\r\n$1\r\na\r\n$1\r\nb\r\n", "XREADGROUP", "GROUP", "g", "early", "STREAMS", "x", ">")
	waiter.Write([]byte(request("XREADGROUP", "GROUP", "g", "later", "BLOCK", "0", "CLAIM", "1000000", "STREAMS", "x", ">")))
	eventually(t, "it waits", func() bool { return r.e.blocked.Load() == 1 })
	worker.expect("+OK\r\n", "CLIENT", "PAUSE", "1000000", "WRITE")
	r.now.Add(1000000)
	looked := make(chan struct{})
	r.e.server.Load().Conns(func(conn *engine.Conn) bool {
		if b := conn.Session().(*client).public.blocked.Load(); b != nil {
			conn.Post(func(w *engine.Worker) {
				b.lookAgain(w)
				close(looked)
			})
		}
		return true
	})
	<-looked
	worker.expect("*4\r\n:1\r\n"+bulk("1-1")+bulk("1-1")+"*1\r\n*2\r\n"+bulk("early")+bulk("1"), "XPENDING", "x", "g")
	worker.expect("+OK\r\n", "CLIENT", "UNPAUSE")
	waiter.expect("*1\r\n*2\r\n$1\r\nx\r\n*1\r\n*4\r\n$3\r\n1-1\r\n")
}

// TestClaimWhileWaiting: a blocked client gets an entry once it has been pending long enough, even one that was
// delivered after the wait began.
func TestClaimWhileWaiting(t *testing.T) {
	r := newRig(t, core.Options{})
	address := r.listen()
	worker, waiter := dial(t, address), dial(t, address)
	worker.expect("+OK\r\n", "XGROUP", "CREATE", "x", "g", "0", "MKSTREAM")
	wait := []byte(request("XREADGROUP", "GROUP", "g", "late", "BLOCK", "0", "CLAIM", "20", "STREAMS", "x", ">"))
	waiter.Write(wait)
	eventually(t, "it waits", func() bool { return r.e.blocked.Load() == 1 })
	worker.expect("+OK\r\n", "MULTI")
	worker.expect("+QUEUED\r\n", "XADD", "x", "1-1", "a", "b")
	worker.expect("+QUEUED\r\n", "XREADGROUP", "GROUP", "g", "early", "STREAMS", "x", ">")
	const entry = "*1\r\n*2\r\n$1\r\nx\r\n*1\r\n*%d\r\n$3\r\n1-1\r\n*2\r\n$1\r\na\r\n$1\r\nb\r\n"
	worker.expect("*2\r\n"+bulk("1-1")+fmt.Sprintf(entry, 2), "EXEC")
	for range 2 {
		r.now.Add(20)
		waiter.expect(fmt.Sprintf(entry, 4) + ":") // its idle time
		for range 2 {
			if _, err := waiter.r.ReadString('\n'); err != nil {
				t.Fatal(err)
			}
		}
		waiter.Write(wait)
	}
}

// TestClaimOfTheOldest compares with a plain list: the oldest deliveries come first, ties are ordered by id, and
// deleted entries are skipped.
func TestClaimOfTheOldest(t *testing.T) {
	r := newRig(t, core.Options{})
	c, rnd := r.client(), rand.New(rand.NewPCG(5, 6))
	type delivery struct{ id, idle int }
	for round := range 50 {
		entries, most := rnd.IntN(40), 6
		if round == 0 {
			entries, most = 3*streams.ClaimsKept, streams.ClaimsKept*3/2
		}
		c.do("DEL", "x")
		c.do("XGROUP", "CREATE", "x", "g", "0", "MKSTREAM")
		var want []delivery
		for id := range entries {
			c.do("XADD", "x", fmt.Sprintf("1-%d", id+1), "a", "b")
			d := delivery{id + 1, 1000 * rnd.IntN(8)}
			c.do("XREADGROUP", "GROUP", "g", "early", "STREAMS", "x", ">")
			c.do("XCLAIM", "x", "g", "early", "0", fmt.Sprintf("1-%d", d.id), "IDLE", strconv.Itoa(d.idle))
			if rnd.IntN(5) == 0 {
				c.do("XDEL", "x", fmt.Sprintf("1-%d", d.id))
			} else if d.idle >= 3000 {
				want = append(want, d)
			}
		}
		slices.SortStableFunc(want, func(a, b delivery) int { return b.idle - a.idle })
		for count := 1 + rnd.IntN(most); len(want) > 0; want = want[min(count, len(want)):] {
			var ids []string
			for _, d := range want[:min(count, len(want))] {
				ids = append(ids, fmt.Sprintf("1-%d", d.id))
			}
			got := regexp.MustCompile(`1-\d+`).FindAllString(c.do("XREADGROUP", "GROUP", "g", "late", "COUNT", strconv.Itoa(count), "CLAIM", "3000", "STREAMS", "x", ">"), -1)
			if !slices.Equal(got, ids) {
				t.Fatalf("%d of %v: %v", count, want, got)
			}
		}
	}
}

// TestNewerCommandsRecorded: files and replicas get commands that older servers know.
func TestNewerCommandsRecorded(t *testing.T) {
	journals(t, [][2]string{
		{"SET s a", "SET s a"}, {"SET s b IFNE x", "SET s b"}, {"DELEX s IFNE b", ""}, {"DELEX s IFEQ b", "DEL s"},
		{"MSET a a b c", "MSET a a b c"}, {"BITOP ONE d a", "SET d a"}, {"HSETEX h NX FIELDS 1 f v", "HSET h f v"},
		{"XADD x 1-1 a b", "XADD x 1-1 a b"}, {"XADD x 1-2 a b", "XADD x 1-2 a b"}, {"XADD x 1-3 a b", "XADD x 1-3 a b"}, {"XADD x 1-4 a b", "XADD x 1-4 a b"}, {"XGROUP CREATE x g 1-4", "XGROUP CREATE x g 1-4"},
		{"XDELEX x ACKED IDS 1 1-1", "XDEL x 1-1"}, {"XDELEX x IDS 1 1-1", ""}, {"XTRIM x MAXLEN 2 KEEPREF", "XTRIM x MAXLEN = 2"}, {"XTRIM x MAXLEN 1 ACKED", "XDEL x 1-3"},
		{"XADD x DELREF MAXLEN 1 1-5 a b", "XADD x 1-5 a b;XDEL x 1-4"},
		{"XCLAIM x g c 0 1-5 FORCE TIME 1 JUSTID LASTID 1-5", "XGROUP CREATECONSUMER x g c;XCLAIM x g c 0 1-5 TIME 1 RETRYCOUNT 1 FORCE JUSTID LASTID 1-5"},
		{"XACKDEL x g IDS 1 1-5", "MULTI;XACK x g 1-5;XDEL x 1-5;EXEC"},
	})
}

func TestCommandlog(t *testing.T) {
	r := newRig(t, core.Options{})
	w := dial(t, r.listen())
	long := strings.Repeat("x", 20_000)
	w.expect("+OK\r\n", "config", "set", "commandlog-request-larger-than", "20000", "commandlog-reply-larger-than", "20000")
	w.expect("+OK\r\n", "set", "a", long)
	w.expect(bulk(long), "get", "a")
	w.expect(":1\r\n", "commandlog", "len", "large-request")
	w.expect(":1\r\n", "commandlog", "len", "LARGE-REPLY")
	r.e.sizes.replies.mu.Lock()
	e := r.e.sizes.replies.entries[0]
	r.e.sizes.replies.mu.Unlock()
	if e.took != int64(len(bulk(long))) || strings.Join(e.args, " ") != "get a" {
		t.Errorf("%+v", e)
	}
	w.expect("+OK\r\n", "config", "set", "commandlog-request-larger-than", "14", "commandlog-reply-larger-than", "-1") // now every command is checked
	w.expect("+PONG\r\n", "ping")
	w.expect(":3\r\n", "commandlog", "len", "large-request") // with the CONFIG SET
	w.expect("+OK\r\n", "commandlog", "reset", "large-reply")
	w.expect("*0\r\n", "commandlog", "get", "-1", "large-reply")
	w.expect("-ERR type should be one of the following: slow, large-request, large-reply\r\n", "commandlog", "get", "1", "foo")
	w.expect("-ERR count should be greater than or equal to -1\r\n", "commandlog", "get", "-2", "slow")
}

// TestImportSource: during an import, an expired key stays visible to the importing clients.
func TestImportSource(t *testing.T) {
	r := newRig(t, core.Options{})
	c := r.client()
	c.want("-ERR Server is not in import mode\r\n", "client", "import-source", "on")
	c.want("+OK\r\n", "config", "set", "import-mode", "yes")
	c.want("+OK\r\n", "client", "import-source", "on")
	c.want("+OK\r\n", "set", "a", "x", "pxat", "1")
	c.want(bulk("x"), "get", "a")
	r.client().want("$-1\r\n", "get", "a")
	c.want("+OK\r\n", "client", "import-source", "off")
	c.want("$-1\r\n", "get", "a")
}

func TestClientFilters(t *testing.T) {
	r := newRig(t, core.Options{})
	w := dial(t, r.listen())
	w.expect("+OK\r\n", "client", "setname", "one")
	w.expect("+OK\r\n", "client", "capa", "redirect", "more")
	for line, want := range map[string]string{
		"name one": "", "not-name one": "none", "capa r flags N": "", "not-capa r": "none", "db 0": "", "not-db 0": "none", "ip 127.0.0.1 lib-name redis-x": "none", "flags x": "none",
		"flags Q": "Unknown flags found in the provided filter: Q", "not-flags Q": "Unknown flags found in the NOT-FLAGS filter: Q", "db 99": "DB number should be between 0 and 15",
		"not-db x": "NOT-DB is not an integer or out of range", "idle 0": "idle should be greater than 0", "name": "syntax error", "not-maxage 1": "syntax error", "id x": "Invalid client ID",
	} {
		f := clientFilter{lists: true}
		var words [][]byte
		for _, word := range strings.Fields(line) {
			words = append(words, []byte(word))
		}
		c := w.serverSide(r).Session().(*client)
		got := "none"
		if err := f.read(c, words); err != nil {
			got = strings.TrimPrefix(err.Error(), "ERR ")
		} else {
			r.e.filtered(c, &f, func(*candidate) bool {
				got = ""
				return true
			})
		}
		if got != want {
			t.Errorf("%s: %q, want %q", line, got, want)
		}
	}
}

// returnedStream is the DUMP payload of redis-server 8.8 for a stream of three entries that c has read. c has released
// 1-3 as FATAL, then 1-1 as FAIL.
const returnedStream = "\x1b\x01\x10\x00\x00\x00\x00\x00\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00\x01\xc3\x29\x33\x11\x33\x00\x00\x00\x14\x00\x03\x01\x00\x01\x01\x01\x81\x61\x02\x00\x01\x02\x20\x0a\x05\x00\x01\x81\x62\x02\x04\x60\x0a\x20\x15\xc0\x0a\x00\x02\x60\x0a\x01\x01\xff\x03" +
	"\x01\x03\x01\x01\x00\x00\x03\x01\x01\x67\x01\x03\x03\x03\x00\x00\x00\x00\x00\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00\x02\xe9\x7c\xc7\xa9\xa2\x01\x00\x00\x01" +
	"\x00\x00\x00\x00\x00\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00\x03\x00\x00\x00\x00\x00\x00\x00\x00\x81\x7f\xff\xff\xff\xff\xff\xff\xff\x01\x01\x63\xe9\x7c\xc7\xa9\xa2\x01\x00\x00\xe9\x7c\xc7\xa9\xa2\x01\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00\x01\x00\x00\x00" +
	"\x00\x00\x00\x00\x02\x02\x00\x00\x00\x00\x00\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00\x03\x00\x00\x00\x00\x00\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00\x01\x40\x64\x40\x64\x00\x00\x00\x0e\x00\x7d\x26\x28\xf4\x05\x77\xe5\x75"

// A count at its maximum stays there.
func TestStreamsWithReturnedEntries(t *testing.T) {
	c := newRig(t, core.Options{}).client()
	c.want("+OK\r\n", "RESTORE", "x", "0", returnedStream)
	c.want("*4\r\n:3\r\n"+bulk("1-1")+bulk("1-3")+"*1\r\n*2\r\n"+bulk("c")+bulk("1"), "XPENDING", "x", "g")
	entry := func(id string) string { return "*2\r\n" + bulk(id) + "*2\r\n" + bulk("a") + bulk("b") }
	c.want("*2\r\n"+entry("1-1")+entry("1-3"), "XCLAIM", "x", "g", "d", "0", "1-1", "1-3")
	c.want("*2\r\n*4\r\n"+bulk("1-1")+bulk("d")+":0\r\n:2\r\n*4\r\n"+bulk("1-3")+bulk("d")+":0\r\n:9223372036854775807\r\n", "XPENDING", "x", "g", "-", "+", "9", "d")
}
