// Tests of tracking-table-max-keys being reached without further requests.

package redis

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/core"
)

func TestTrackingLimitIsReachedByIdleClients(t *testing.T) {
	const keys, most = 600, 5
	for _, limitFirst := range []bool{false, true} {
		r := newRig(t, core.Options{})
		address := r.listen()
		w, admin := dial3(t, address), dial(t, address)
		limit := func() { admin.expect("+OK\r\n", "config", "set", "tracking-table-max-keys", fmt.Sprint(most)) }
		mget := []string{"mget"}
		for i := range keys {
			mget = append(mget, fmt.Sprint("k", i))
		}
		if limitFirst {
			limit()
		}
		w.expect("+OK\r\n", "client", "tracking", "on")
		w.expect(fmt.Sprintf("*%d\r\n%s", keys, strings.Repeat("_\r\n", keys)), mget...)
		if !limitFirst {
			limit()
		}
		for invalidated := 0; invalidated < keys-most; {
			line, err := w.r.ReadString('\n')
			if err != nil {
				t.Fatalf("after %d invalidations: %v", invalidated, err)
			}
			if line[0] == 'k' {
				invalidated++
			}
		}
		w.expect("+PONG\r\n", "ping")
		if n, _ := r.store.Tracked(); n != most {
			t.Errorf("%d keys are tracked", n)
		}
	}
}
