// Scripts that allocate without end, under a limit on address space.

package lifecycle

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

func TestRunawayScriptsUnderAddressLimit(t *testing.T) {
	for name, script := range map[string]string{
		"array":   "local t = {} for i = 1, 1e9 do t[i] = i end",
		"garbage": "local t = {} for i = 1, 1e9 do t[i] = string.rep('x', 1000) .. i end",
		"concat":  "local s = 'x' for i = 1, 40 do s = s .. s end",
	} {
		t.Run(name, func(t *testing.T) {
			s, c := startRedis(t, harness.Need(t, "prlimit"), fmt.Sprint("--as=", 2<<30), harness.Bin(t), "--threads", "2", "--maxmemory", "100mb")
			if got := c.Do("eval", script, "0"); !strings.Contains(got.Str, "not enough memory") {
				t.Errorf("the script returned %q", got.Raw)
			}
			s.Alive(t)
		})
	}
}
