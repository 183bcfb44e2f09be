// Tests of what other clients can do during a long search.

package vsets_test

import (
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/engine/redis/internal/types/typetest"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/vsets"
)

// The second client runs on the searching goroutine, so it would deadlock if the shard or the store were still locked.
func TestLongSearchReleasesItsLocks(t *testing.T) {
	for _, test := range []struct {
		during, want string
		restarts     bool
	}{
		{"VCARD k", "0 1", false},
		{"SWAPDB 1 2", "0 1", false},
		{`VADD k VALUES 2 100 -1 new NOQUANT M 4 SETATTR {"n":0}`, "0 new", false},
		{"VREM k 0", "1 2", true},
		{`VSETATTR k 1 {"n":9}`, "0 2", true},
		{"VADD k VALUES 2 -1 0 0 NOQUANT M 4", "1 2", true},
		{"COPY other k REPLACE", "x", true},
		{"DEL k", "", true},
		{"FLUSHALL", "", true},
		{"SET k text", "-WRONGTYPE Operation against a key holding the wrong kind of value", true},
	} {
		t.Run(test.during, func(t *testing.T) {
			c := typetest.New(t)
			for i := range 100 {
				must(t, c, `VADD k VALUES 2 10 %d %d NOQUANT M 4 EF 4 SETATTR {"n":%d}`, i, i, i)
			}
			must(t, c, `VADD other VALUES 2 1 1 x SETATTR {"n":0}`)
			second, pauses := c.Second(t), 0
			vsets.PauseAlways(t, func() {
				if pauses++; pauses == 2 { // the best elements have been found by then
					must(t, second, "%s", test.during)
				}
			})
			got := strings.Join(scalars(c.Do(words("VSIM k VALUES 2 1 0 COUNT 2 FILTER .n<5 TRUTH")...)), " ")
			if got != test.want || pauses < 2 || (pauses == 2) != test.restarts {
				t.Errorf("got %q after %d pauses, want %q", got, pauses, test.want)
			}
		})
	}
}

func TestAtomicSearchKeepsItsLock(t *testing.T) {
	c := typetest.New(t)
	must(t, c, "VADD k VALUES 1 1 a")
	vsets.PauseAlways(t, func() { t.Error("the search released its lock") })
	const found = "*1\r\n$1\r\na\r\n"
	c.Want(found, words("VSIM k ELE a NOTHREAD")...)
	c.Want(found, "EVAL", "return redis.call('VSIM', KEYS[1], 'ELE', 'a')", "1", "k")
	must(t, c, "MULTI")
	must(t, c, "VSIM k ELE a")
	c.Want("*1\r\n"+found, "EXEC")
}
