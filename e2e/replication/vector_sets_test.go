// Vector sets move between cachesrv and Redis 8 in both directions, by full sync and in the stream.

package replication

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

func TestVectorSetsReplicateWithRedis8(t *testing.T) {
	for primary, replica := range map[string]string{ours: redis8, redis8: ours} {
		t.Run(primary, func(t *testing.T) {
			t.Parallel()
			p := newNode(t, primary, nil)
			c := p.Dial(t)
			sets := map[string]string{"q8": "VALUES 4 %d 9 -3 1 e%[1]d", "bin": "VALUES 2 %d -1 e%[1]d BIN", "reduced": "REDUCE 2 VALUES 4 %d 9 -3 1 e%[1]d NOQUANT"}
			write := func(from int) {
				for key, format := range sets {
					for i := from; i < from+40; i++ {
						mustDo(t, c, strings.Fields("VADD "+key+" "+fmt.Sprintf(format, i)+` M 4 SETATTR {"n":`+strconv.Itoa(i)+"}")...)
					}
					mustDo(t, c, "VREM", key, "e"+strconv.Itoa(from/2))
					mustDo(t, c, "VSETATTR", key, "e"+strconv.Itoa(from+1), "")
				}
			}
			write(0)
			r := newNode(t, replica, p)
			harness.CaughtUp(t, p.Server, r.Server)
			write(40)
			checks := []string{"VSIM q8 VALUES 4 9 9 -3 1 COUNT 1", "VSIM reduced VALUES 4 9 9 -3 1 COUNT 1", "VEMB bin e50", "VEMB reduced e4", "VEMB reduced e52"}
			if primary == redis8 { // only Redis accepts this, and its replica must not lose the element
				mustDo(t, c, "VADD", "infinite", "VALUES", "1", "inf", "e")
				checks = append(checks, "VISMEMBER infinite e")
			}
			for key := range sets {
				checks = append(checks, "VRANGE "+key+" - +", "VGETATTR "+key+" e1", "VGETATTR "+key+" e41", "VSIM "+key+" ELE e2 FILTER .n==70 WITHATTRIBS")
			}
			harness.CaughtUp(t, p.Server, r.Server)
			rc := r.Dial(t)
			for _, check := range checks {
				if got, want := mustDo(t, rc, strings.Fields(check)...), mustDo(t, c, strings.Fields(check)...); got != want {
					t.Errorf("%s: the replica has %q, the primary %q", check, got, want)
				}
			}
			if got := p.Info("sync_full"); got != "1" {
				t.Errorf("%s full syncs", got)
			}
		})
	}
}
