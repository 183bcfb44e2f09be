// Tests of the time limit of regular expressions, in virtual time.

package arrays

import (
	"bytes"
	"testing"
	"time"
)

func TestMatcherStopsAtItsDeadline(t *testing.T) {
	budget := maxInstructions
	re, err := compileRegexp([]byte("a\xff+b$"), false, &budget)
	if err != nil {
		t.Fatal(err)
	}
	var now time.Time
	newMatcher := func(tick time.Duration) *matcher {
		return &matcher{now: func() time.Time { now = now.Add(tick); return now }}
	}
	long := append(bytes.Repeat([]byte("x"), 1000), "a\xff\xffb"...)
	if m := newMatcher(time.Millisecond); !m.match(re, maxInstructions, long) || m.match(re, maxInstructions, long[:1003]) || m.expired {
		t.Error("wrong result for a long text within the limit")
	}
	m := newMatcher(time.Second)
	if m.match(re, maxInstructions, long); !m.expired || len(m.rest) < 900 {
		t.Errorf("a long text: expired is %t with %d bytes left", m.expired, len(m.rest))
	}
	m = newMatcher(time.Second)
	for range 100 {
		m.match(re, maxInstructions, long[:8])
	}
	if !m.expired {
		t.Error("many short texts have not reached the limit")
	}
}
