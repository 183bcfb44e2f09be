// Waiting for a state: the polling loop of all end-to-end tests.

package harness

import (
	"testing"
	"time"
)

// Eventually waits until ok holds. After limit, or Patience if that is longer, it fails the test and reports the last
// state that ok returned.
func Eventually(t testing.TB, limit time.Duration, what string, ok func() (bool, string)) {
	t.Helper()
	limit = max(limit, Patience)
	var seen string
	if !Poll(limit, 20*time.Millisecond, func() (done bool) { done, seen = ok(); return done }) {
		t.Fatalf("not within %v: %s (last seen: %s)", limit, what, seen)
	}
}

// Poll calls done at once and then after every interval, and reports whether it returned true within limit. Use it
// instead of Eventually where the interval matters, or outside the test's goroutine.
func Poll(limit, interval time.Duration, done func() bool) bool {
	for deadline := time.Now().Add(limit); !done(); time.Sleep(interval) {
		if time.Now().After(deadline) {
			return false
		}
	}
	return true
}
