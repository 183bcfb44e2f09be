// Tests of LCS against the plain recursive definition.

package redis

import (
	"strconv"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/core"
)

func TestLCS(t *testing.T) {
	r := newRig(t, core.Options{})
	c := r.client()
	c.do("mset", "a", "ohmytext", "b", "mynewtext")
	c.want(bulk("mytext"), "lcs", "a", "b")
	c.want(":6\r\n", "lcs", "a", "b", "len")
	c.want("*4\r\n$7\r\nmatches\r\n*1\r\n*3\r\n*2\r\n:4\r\n:7\r\n*2\r\n:5\r\n:8\r\n:4\r\n$3\r\nlen\r\n:6\r\n", "lcs", "a", "b", "idx", "minmatchlen", "4", "withmatchlen")
	c.want(bulk(""), "lcs", "a", "no")
	c.want("-ERR If you want both the length and indexes, please just use IDX.\r\n", "lcs", "a", "b", "len", "idx")
	c.want("-ERR syntax error\r\n", "lcs", "a", "b", "foo")
	if err := r.set.Set("proto-max-bulk-len", strconv.Itoa(1<<20)); err != nil {
		t.Fatal(err)
	}
	long := strings.Repeat("x", 1000)
	c.do("mset", "a", long, "b", long)
	c.want("-ERR Insufficient memory, transient memory for LCS exceeds proto-max-bulk-len\r\n", "lcs", "a", "b", "len")
}
