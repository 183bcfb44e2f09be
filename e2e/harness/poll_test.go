// The polling loop, in virtual time.

package harness

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestPoll(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start, calls := time.Now(), 0
		if !Poll(time.Minute, time.Second, func() bool { calls++; return calls == 3 }) || time.Since(start) != 2*time.Second {
			t.Errorf("%d calls took %v", calls, time.Since(start))
		}
		start = time.Now()
		if Poll(time.Minute, time.Second, func() bool { return false }) || time.Since(start) != 61*time.Second {
			t.Errorf("a condition that never holds ended after %v", time.Since(start))
		}
	})
}
