// Compatibility of recorded commands: redis-server 7.0 loads the append-only file and applies the replication stream.

package redis

import (
	"strings"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/core"
)

// newerChanges are writes with options or payloads that redis-server 7.0 does not know. The last command of a line is
// the one under test.
var newerChanges = []string{
	"SET a x; SET a y IFEQ x", "SET a x; SET a y IFNE y GET", "SET a x; SET a y IFDNE 0000000000000000", "MSETEX 2 a x b y NX KEEPTTL", "MSETEX 1 a x",
	"HSETEX a FIELDS 2 f v g w", "HSET a f v; HSETEX a KEEPTTL FIELDS 1 f w", "HSET a f v; HSETEX a XX FXX FIELDS 1 f w", "HSETEX a PXAT 1 FIELDS 1 f w",
	"SET b ab; SET c b; BITOP DIFF a b c", "SET b ab; SET c b; BITOP DIFF1 a b c", "SET b ab; SET c b; BITOP ANDOR a b c", "SET b ab; SET c b; BITOP ONE a b c",
	"XADD a 1-1 f v; XADD a KEEPREF MAXLEN 1 * f v", "XADD a 1-1 f v; XADD a DELREF MAXLEN = 1 * f v", "XADD a 1-1 f v; XTRIM a MAXLEN 0 DELREF", "XADD a 1-1 f v; XTRIM a MAXLEN 0 ACKED",
	"XADD a 1-1 f v; XGROUP CREATE a g 0; XREADGROUP GROUP g c STREAMS a >; XREADGROUP GROUP g d CLAIM 0 STREAMS a >", "XADD a 1-1 f v; XGROUP CREATE a g 0; XREADGROUP GROUP g c STREAMS a >; XACKDEL a g DELREF IDS 1 1-1",
	"GEOADD b 1 0.5 m 9 9 n; GEOSEARCHSTORE a b BYPOLYGON 3 0 0 3 0 3 3", "GEOADD b 1 0.5 m; GEOSEARCHSTORE a b BYPOLYGON 3 0 0 3 0 3 3 STOREDIST", "SET a x; GEOSEARCHSTORE a b BYPOLYGON 3 0 0 3 0 3 3",
	"INCREX a", "SET a 5; INCREX a BYFLOAT 0.1 EX 1000", "SET a 5 EX 1000; INCREX a UBOUND 3 SATURATE PERSIST", "SET a 5; INCREX a PXAT 1",
	"ZADD b 1 m; ZADD c 2 m 3 n; ZUNIONSTORE a 2 b c WEIGHTS 2 3 AGGREGATE COUNT", "ZADD b 1 m; ZADD c 3 n; ZADD a 1 x; ZINTERSTORE a 2 b c AGGREGATE COUNT",
	"RESTORE a 0 @set", "RESTORE a 10000 @set REPLACE", "RESTORE a 0 @set ABSTTL", "FUNCTION FLUSH; FUNCTION RESTORE @functions", "FUNCTION RESTORE @functions FLUSH",
}

// newerPayloads are the output of DUMP and FUNCTION DUMP of valkey-server 9.1.
var newerPayloads = map[string]string{
	"@set":       "\x14\r\r\x00\x00\x00\x02\x00\x81x\x02\x81y\x02\xffP\x00\xbae/\x89\xb45\x19\xf7",
	"@functions": "\xf5@B#!lua name=l\nredis.register_function('f', function() return 1 end)P\x00\xad\xbf\xa1w\xc1\x13L\x16",
}

// timedFields are the commands in changes that redis-server 7.0 cannot reproduce, because it has no hash field TTLs.
var timedFields = map[string]bool{"hexpire": true, "hpexpire": true, "hgetex": true, "hpersist": true, "hsetex": true}

// TestRedisReplaysRecordedCommands runs every write command and replays the records on redis-server, which must accept
// them all and end up with the same data.
func TestRedisReplaysRecordedCommands(t *testing.T) {
	original, _ := startOriginal(t)
	r, slotted := newRig(t, core.Options{}), clusterRig(t)
	for name, line := range changes {
		if module := strings.Contains(name, ".") || strings.HasPrefix(name, "ar") || name[0] == 'v'; !module && !timedFields[name] { // that server has no modules or arrays
			r.replaysAtOriginal(original, line)
		}
	}
	for _, line := range newerChanges {
		r.replaysAtOriginal(original, line)
	}
	slotted.replaysAtOriginal(original, "MSET {a}1 x {a}2 y; SET b z; CLUSTER FLUSHSLOT 15495")
}

func (r *rig) replaysAtOriginal(original *wire, line string) {
	r.t.Helper()
	r.now.Store(time.Now().UnixMilli())
	c, j := r.client(), &tape{}
	r.store.SetJournal(j)
	defer r.store.SetJournal(nil)
	c.do("FLUSHALL")
	for text := range strings.SplitSeq(line, "; ") {
		words := strings.Fields(text)
		for i, w := range words {
			if payload, ok := newerPayloads[w]; ok {
				words[i] = payload
			}
		}
		if reply := c.do(words...); reply[0] == '-' {
			r.t.Errorf("%s: %q", text, reply)
		}
	}
	original.send("SELECT", "0")
	original.line()
	original.Write([]byte(j.out.String() + request("ECHO", "end")))
	for reply := ""; reply != "end\r\n"; reply = original.line() {
		if strings.HasPrefix(reply, "-") {
			r.t.Errorf("%s: the original answers %q to %q", line, reply, j.out.String())
		}
	}
	if got, want := ask(original, "DEBUG", "DIGEST"), r.digest(); got != want {
		r.t.Errorf("%s: %q leads to other data", line, j.out.String())
	}
}
