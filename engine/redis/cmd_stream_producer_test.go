// Stream producers and released entries: replies, recorded commands and payloads of redis-server 8.8.

package redis

import (
	"encoding/hex"
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

var consumerTime = regexp.MustCompile(`(seen-time|active-time)\r\n:\d+`)

// TestStreamsMatchRedis runs the requests of testdata/streams.txt, each with the reply of redis-server 8.8. @ stands
// for an empty word.
func TestStreamsMatchRedis(t *testing.T) {
	text, err := os.ReadFile("testdata/streams.txt")
	if err != nil {
		t.Fatal(err)
	}
	c := newRig(t, core.Options{}).client()
	c.do("SET", "text", "x")
	for line := range strings.Lines(string(text)) {
		request, reply, _ := strings.Cut(strings.TrimSpace(line), "\t")
		want, err := strconv.Unquote(reply)
		if err != nil {
			t.Fatalf("%s: %v", line, err)
		}
		words := strings.Fields(request)
		for i, w := range words {
			if w == "@" {
				words[i] = ""
			}
		}
		if got := consumerTime.ReplaceAllString(c.do(words...), "$1\r\n:TIME"); got != want {
			t.Errorf("%s:\n got %q\nwant %q", request, got, want)
		}
	}
}

// TestRecordedProducers applies what redis-server 8.8 sends to its replicas. A duplicate is replicated with an asterisk
// as its id, and must add nothing even if the original is long past.
func TestRecordedProducers(t *testing.T) {
	r := newRig(t, core.Options{})
	a := r.e.NewApplier(0)
	var in string
	for _, line := range []string{"xadd s IDMP p one 1-1 f v", "xadd s IDMP p one * f v", "xadd s IDMPAUTO p 2-0 f v", "xadd s IDMPAUTO p * f v", "xadd s MAXLEN = 3 IDMP p one 3-0 f v",
		"xgroup create s g 0", "XCLAIM s g c 0 1-1 TIME 5 RETRYCOUNT 1 FORCE JUSTID LASTID 1-1", "xnack s g FATAL IDS 1 1-1", "XNACK s g FAIL IDS 1 2-0 RETRYCOUNT 3 FORCE",
		"XCFGSET s IDMP-DURATION 7 IDMP-MAXSIZE 4", "XIDMPRECORD s p one 3-0"} {
		in += request(strings.Fields(line)...)
	}
	if _, err := a.Feed([]byte(in), 0); err != nil || a.Failed.N > 0 {
		t.Fatalf("%v, %+v", err, a.Failed)
	}
	c := r.client()
	entry := func(id string) string { return "*2\r\n" + bulk(id) + "*2\r\n" + bulk("f") + bulk("v") }
	c.want("*3\r\n"+entry("1-1")+entry("2-0")+entry("3-0"), "xrange", "s", "-", "+")
	released := func(id string, count int) string {
		return "*4\r\n" + bulk(id) + bulk("") + fmt.Sprintf(":-1\r\n:%d\r\n", count)
	}
	c.want("*2\r\n"+released("1-1", 1<<63-1)+released("2-0", 3), "xpending", "s", "g", "-", "+", "9")
}

// TestProducersAreRecorded: a replica gets the id that was chosen, and nothing where nothing was added.
func TestProducersAreRecorded(t *testing.T) {
	r := newRig(t, core.Options{})
	var d diary
	r.store.SetJournal(&d)
	c := r.client()
	now := r.now.Load()
	for _, line := range []string{"xadd s 1-1 f v", "xadd s nomkstream idmp p one maxlen ~ 9 * f v", "xadd s idmp p one * f v", "xcfgset s idmp-duration 100", "xcfgset s idmp-duration 9", "xadd s idmp p one * f v"} {
		c.do(strings.Fields(line)...)
	}
	want := fmt.Sprintf("0 XADD s 1-1 f v\n0 XADD s NOMKSTREAM IDMP p one MAXLEN = 2 %d-0 f v\n0 xcfgset s idmp-duration 9\n0 XADD s IDMP p one %d-1 f v", now, now)
	if got := strings.Join(d.lines, "\n"); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

// TestProducerMessagesExpire: after the configured duration a duplicate counts as a new message.
func TestProducerMessagesExpire(t *testing.T) {
	r := newRig(t, core.Options{})
	c := r.client()
	add := func(want int64, seq int) {
		t.Helper()
		c.want(bulk(fmt.Sprintf("%d-%d", want, seq)), "xadd", "s", "idmp", "p", "one", "*", "f", "v")
	}
	first := r.now.Load()
	add(first, 0)
	c.want("+OK\r\n", "config", "set", "stream-idmp-duration", "5") // not for streams that have producers already
	r.now.Add(100_000)
	add(first, 0)
	r.now.Add(1)
	add(first+100_001, 0)
	add(first+100_001, 0)
}

// sentStream is the DUMP payload of redis-server 8.8 for a stream to which p has sent one and two, and q a message with
// IDMPAUTO. two was sent twice.
const sentStream = "1b011000005af3107a3fff0000000000000000c32e3e113e0000001900040100010101816102000102200a05000181620204600a2015c00a0002e0010a0003600a0101ff04" +
	"8100005af3107a3fff038100005af3107a3fff00000004004064406402017002036f6e658100005af3107a3fff010374776f8100005af3107a3fff0201710110d6d908589f096a8947096f2ddd9dc09c8100005af3107a3fff0303010e00228992ba042c083e"

// TestStreamKinds: a stream is written in the format that Redis 7 and earlier builds read, unless it uses newer
// features.
func TestStreamKinds(t *testing.T) {
	r := newRig(t, core.Options{})
	c := r.client()
	kind := func(want rdb.Kind) {
		t.Helper()
		_, payload, _ := strings.Cut(c.do("dump", "s"), "\r\n")
		if got := rdb.Kind(payload[0]); got != want {
			t.Errorf("%v, not %v", got, want)
		}
		full := strings.TrimSuffix(payload, "\r\n")
		c.want("+OK\r\n", "restore", "copy", "0", full, "replace")
		c.want("$"+strconv.Itoa(len(full))+"\r\n"+payload, "dump", "copy")
		c.want("+OK\r\n", "restore", "s", "0", full, "replace")
	}
	c.do("xadd", "s", "1-1", "f", "v")
	kind(rdb.KindStream2)
	c.do("xadd", "s", "idmp", "p", "one", "*", "f", "v")
	kind(rdb.KindStream4)
	c.want(bulk(fmt.Sprintf("%d-0", r.now.Load())), "xadd", "copy", "idmp", "p", "one", "*", "f", "v")
	r.now.Add(101_000)
	kind(rdb.KindStream2) // all producer state has expired
	c.do("xcfgset", "s", "idmp-maxsize", "7")
	kind(rdb.KindStream4)
	c.do("xgroup", "create", "s", "g", "0")
	c.do("xnack", "s", "g", "FAIL", "IDS", "1", "1-1", "FORCE")
	kind(rdb.KindStream5)
	c.do("config", "set", "rdb-version", "80") // Valkey
	kind(rdb.KindStream2)
	c.want("*1\r\n*4\r\n"+bulk("1-1")+bulk("")+fmt.Sprintf(":%d\r\n:0\r\n", r.now.Load()), "xpending", "s", "g", "-", "+", "9")
	c.do("config", "set", "rdb-version", "10")
	kind(rdb.KindStream2)
	c.do("xcfgset", "s", "idmp-maxsize", "7")
	kind(rdb.KindStream4)

	payload, err := hex.DecodeString(sentStream)
	if err != nil {
		t.Fatal(err)
	}
	c.want("+OK\r\n", "restore", "s", "0", string(payload), "replace")
	kind(rdb.KindStream4)
	c.want(bulk("99999999999999-2"), "xadd", "s", "idmp", "p", "two", "*", "a", "b")
	c.want(bulk("99999999999999-3"), "xadd", "s", "idmpauto", "q", "*", "a", "b")
	c.want(bulk("99999999999999-4"), "xadd", "s", "idmp", "q", "one", "*", "a", "b")
}

// TestPlainStreamsAreDescribedAsBefore: clients that do not know the new fields may fail on them.
func TestPlainStreamsAreDescribedAsBefore(t *testing.T) {
	c := newRig(t, core.Options{}).client()
	c.do("xadd", "s", "1-1", "f", "v")
	c.do("xgroup", "create", "s", "g", "0")
	for _, more := range [][]string{nil, {"full"}} {
		got := c.do(append([]string{"xinfo", "stream", "s"}, more...)...)
		if strings.Contains(got, "idmp") || strings.Contains(got, "iids") || strings.Contains(got, "nacked") {
			t.Errorf("%v: %q", more, got)
		}
	}
}
