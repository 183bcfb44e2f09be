package member

import (
	"slices"
	"testing"
	"time"
)

func TestSilences(t *testing.T) {
	const timeout = 4 * time.Second // plus a quarter
	now := time.Now()
	answered := map[string]time.Time{"talks": now}
	var s silences
	s.follow("led", now.Add(-6*time.Second))
	s.follow("", now) // during the election
	s.begin("led", now.Add(-time.Second))
	s.begin("talks", now.Add(-7*time.Second))
	s.begin("still", now.Add(-7*time.Second))
	s.begin("still", now)
	s.begin("late", now.Add(-2*time.Second))
	over := func() []string {
		return slices.Sorted(slices.Values(s.over(timeout, func(id string) time.Time { return answered[id] })))
	}
	if got, want := over(), []string{"led", "still"}; !slices.Equal(got, want) {
		t.Errorf("%q are silent instead of %q", got, want)
	}
	if got := over(); got != nil {
		t.Errorf("%q are told of twice", got)
	}
	answered["led"] = now
	s.begin("led", now.Add(time.Second)) // it has responded meanwhile
	if got := over(); got != nil {
		t.Errorf("%q is silent for what was before", got)
	}
}
