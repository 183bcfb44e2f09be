// Valkey compatibility: number formats that it can parse, and the commands that it introduced, with the replies of
// valkey-server 9.1.

package redis

import (
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/core"
)

// journals runs requests and compares what the journal got: commands with ; between them.
func journals(t *testing.T, list [][2]string) {
	t.Helper()
	r, j := taped(t)
	c := r.client()
	for _, x := range list {
		j.out.Reset()
		if reply := c.do(strings.Fields(x[0])...); reply[0] == '-' {
			t.Errorf("%s: %s", x[0], reply)
		}
		var want strings.Builder
		for line := range strings.SplitSeq(x[1], ";") {
			if line != "" {
				want.WriteString(request(strings.Fields(line)...))
			}
		}
		if got := j.out.String(); got != want.String() {
			t.Errorf("%s:\n%q\nwant\n%q", x[0], got, want.String())
		}
	}
}

// TestNumbersInDecimal: Valkey rejects hexadecimal numbers and leading spaces, so neither reaches the journal. Members
// are left unchanged.
func TestNumbersInDecimal(t *testing.T) {
	journals(t, [][2]string{
		{"ZADD z 0x10 0x10 -0X1.8p1 b 1 c", "ZADD z 16 0x10 -3 b 1 c"}, {"ZINCRBY z 0x10 b", "ZINCRBY z 16 b"}, {"ZADD z INCR 0x1p-1 b", "ZADD z INCR 0.5 b"},
		{"ZRANGESTORE d z (0x1 +inf BYSCORE", "ZRANGESTORE d z (1 +inf BYSCORE"}, {"ZRANGESTORE d z 0x1p9999 -0x1 BYSCORE REV", "ZRANGESTORE d z inf -1 BYSCORE REV"},
		{"RPUSH l 0x10 2 1", "RPUSH l 0x10 2 1"}, {"SORT l STORE l", "MULTI;DEL l;RPUSH l 1 2 0x10;EXEC"}, {"SORT l STORE m LIMIT 5 1", ""}, {"SORT l STORE l LIMIT 5 1", "DEL l"}, {"RPUSH l 0x10", "RPUSH l 0x10"}, {"SORT l ALPHA STORE l", "SORT l ALPHA STORE l"},
		{"ZUNIONSTORE d 1 z WEIGHTS 0x2", "ZUNIONSTORE d 1 z WEIGHTS 2"}, {"ZREMRANGEBYSCORE z (0x1 0x10", "ZREMRANGEBYSCORE z (1 16"},
		{"GEOADD g 0x1 -0x2 0x3 1.5 2 m", "GEOADD g 1 -2 0x3 1.5 2 m"}, {"GEORADIUS g 0x1 0x2 0x200 km STORE d", "GEORADIUS g 1 2 512 km STORE d"},
		{"GEOSEARCHSTORE d g FROMLONLAT 0x1 0x2 BYBOX 0x200 0x300 km", "GEOSEARCHSTORE d g FROMLONLAT 1 2 BYBOX 512 768 km"},
	})
	r, j := taped(t)
	c := r.client()
	c.do("ZADD", "z", "7", "a")
	j.out.Reset()
	c.do("ZREMRANGEBYSCORE", "z", " 5", "( inf")
	if got, want := j.out.String(), request("ZREMRANGEBYSCORE", "z", "5", "(inf"); got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestValkeyCommands(t *testing.T) {
	r := newRig(t, core.Options{})
	c := r.client()
	const syntax, numkeys = "-ERR syntax error\r\n", "-ERR invalid numkeys value or out of range\r\n"
	for _, x := range []struct{ line, want string }{
		{"SET s w IFEQ v", "+OK\r\n"}, {"SET s w IFEQ x", "$-1\r\n"}, {"SET m w IFEQ v", "$-1\r\n"}, {"SET l w IFEQ v", wrongType},
		{"SET s w IFEQ v GET", bulk("v")}, {"SET s w GET IFEQ x", bulk("v")}, {"SET m w IFEQ v GET", "$-1\r\n"}, {"SET l w IFEQ v GET", wrongType},
		{"SET s w IFEQ", syntax}, {"SET s w IFEQ v NX", syntax}, {"SET s w XX IFEQ v", syntax}, {"SET s w IFEQ v IFEQ v", syntax}, {"SET s w IFEQ NX", "$-1\r\n"},
		{"SET i w IFEQ 12", "+OK\r\n"}, {"SET i w IFEQ 012", "$-1\r\n"}, {"SET l w IFEQ v EX 0", "-ERR invalid expire time in 'set' command\r\n"},
		{"DELIFEQ s v", ":1\r\n"}, {"DELIFEQ s x", ":0\r\n"}, {"DELIFEQ m v", ":0\r\n"}, {"DELIFEQ l a", wrongType}, {"DELIFEQ i 12", ":1\r\n"},
		{"DELIFEQ s", "-ERR wrong number of arguments for 'delifeq' command\r\n"},
		{"MSETEX 1 a b", ":1\r\n"}, {"MSETEX 2 a b EX 10", ":1\r\n"}, {"MSETEX 1 l b XX", ":1\r\n"}, {"MSETEX 2 a b s d NX", ":0\r\n"}, {"MSETEX 2 a b s d XX", ":0\r\n"},
		{"MSETEX 1 a b NX NX EX 10 EX 20", ":1\r\n"}, {"MSETEX 1 a b KEEPTTL KEEPTTL", ":1\r\n"},
		{"MSETEX 1 a", "-ERR wrong number of arguments for 'msetex' command\r\n"}, {"MSETEX 0 a b", numkeys}, {"MSETEX 01 a b", numkeys}, {"MSETEX x a b", numkeys}, {"MSETEX 2147483648 a b", numkeys},
		{"MSETEX 2147483647 a b", syntax}, {"MSETEX 2 a b", syntax}, {"MSETEX 2 a b c", syntax}, {"MSETEX 1 a b c d", syntax}, {"MSETEX 1 a b NX XX", syntax}, {"MSETEX 1 a b EX", syntax},
		{"MSETEX 1 a b GET", syntax}, {"MSETEX 1 a b IFEQ b", syntax}, {"MSETEX 1 a b EX 10 PX 10", syntax}, {"MSETEX 1 a b EX 10 KEEPTTL", syntax}, {"MSETEX 1 a b KEEPTTL EX 10", syntax},
		{"MSETEX 1 a b EX x", "-ERR value is not an integer or out of range\r\n"}, {"MSETEX 1 s b NX EX 0", "-ERR invalid expire time in 'msetex' command\r\n"},
		{"COMMAND GETKEYS MSETEX 2 a b c d EX 10", "*2\r\n" + bulk("a") + bulk("c")}, {"COMMAND GETKEYS MSETEX 3 a b c d", "-ERR Invalid arguments specified for command\r\n"},
	} {
		c.do("FLUSHALL")
		c.do("MSET", "s", "v", "i", "12")
		c.do("RPUSH", "l", "a")
		c.want(x.want, strings.Fields(x.line)...)
	}
	c.do("HELLO", "3")
	c.want("_\r\n", "SET", "s", "w", "IFEQ", "x")
}

// TestValkeyCommandsRecorded: files and replicas get equivalent commands that older servers know, and multi-key writes
// stay atomic.
func TestValkeyCommandsRecorded(t *testing.T) {
	journals(t, [][2]string{
		{"SET s a", "SET s a"}, {"SET s b IFEQ a", "SET s b"}, {"SET s c IFEQ a", ""}, {"SET s c IFEQ b EXAT 1800000000", "SET s c PXAT 1800000000000"}, {"DELIFEQ s x", ""},
		{"MSETEX 1 s d KEEPTTL", "SET s d PXAT 1800000000000"}, {"DELIFEQ s d", "DEL s"}, {"MSETEX 1 a 1 XX", ""},
		{"MSETEX 2 a 1 b 2 PXAT 1800000000000", "MULTI;SET a 1 PXAT 1800000000000;SET b 2 PXAT 1800000000000;EXEC"},
		{"MSETEX 2 a 1 b 2 PXAT 1", "MULTI;DEL a;DEL b;EXEC"}, {"MSETEX 2 a 1 b 2", "DEL a;DEL b;MULTI;SET a 1;SET b 2;EXEC"},
		{"MSETEX 3 a 3 b 4 a 5 XX", "MULTI;SET a 3;SET b 4;SET a 5;EXEC"},
		{"EVAL redis.call('msetex',2,'a',1,'b',2)redis.call('delifeq','a',1) 2 a b", "MULTI;SET a 1;SET b 2;DEL a;EXEC"},
	})
}
