package redis

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

func TestCachesrvTop(t *testing.T) {
	r := newRig(t, core.Options{Databases: 16})
	c := r.client()
	for i := range 50 {
		c.do("set", fmt.Sprintf("user:%d:cart", i), "x")
		c.do("sadd", fmt.Sprintf("tags:%d", i), "a", "b")
	}
	c.do("select", "2")
	c.do("set", "big\r\nkey", strings.Repeat("x", 10_000))
	for range 20 {
		c.do("get", "big\r\nkey")
	}
	all := c.do("cachesrv", "top")
	for _, want := range []string{
		"# prefixes: all 101 keys, scanned 0s ago\r\n", "keys=50 ", "db=0 prefix=user:*:cart\r\n", "db=0 prefix=tags:*\r\n", "db=2 prefix=*\r\n",
		"# bigkeys: ", "type=string db=2 key=big\r\nkey\r\n", "# hotkeys: ", " db=2 key=big\r\nkey\r\n", "# types: ", " type=set\r\n", " type=string\r\n",
	} {
		if !strings.Contains(all, want) {
			t.Errorf("no %q in\n%s", want, all)
		}
	}
	if got := c.do("cachesrv", "top", "BigKeys", "count", "1"); !strings.HasPrefix(got, "*2\r\n") || !strings.Contains(got, "key=big") {
		t.Errorf("%s", got)
	}
	for _, bad := range []string{"top nosuch", "top count", "top count 0", "top prefixes 5"} {
		c.want("-"+command.ErrSyntax.Error()+"\r\n", append([]string{"cachesrv"}, strings.Fields(bad)...)...)
	}
	c.want("-"+command.ErrNotInt.Error()+"\r\n", "cachesrv", "top", "count", "x")
	if got := c.do("cachesrv", "advise"); !strings.HasPrefix(got, "*1\r\n") {
		t.Errorf("%s", got)
	}
	if got := c.do("cachesrv", "help"); !strings.Contains(got, "TOP") {
		t.Errorf("%s", got)
	}
	if got := c.do("multi") + c.do("cachesrv", "top") + c.do("discard"); !strings.Contains(got, "-"+errInMulti.Error()) {
		t.Errorf("%s", got)
	}
}
