// The effects of a list of conditions, and the stages of a stall.

package condition

import (
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/config"
)

func TestRead(t *testing.T) {
	primary := true
	s := Set{IsPrimary: func() bool { return primary }}
	for _, c := range []Condition{
		{Name: Indexing, Reason: "rebuilding", NotReady: true, Election: Later},
		{},
		{Name: Stalled, Reason: "slow", NotReady: true, Election: Last},
		{Name: Stalled, Reason: "stuck\r\nfor good", NotReady: true, Election: Never, StepDown: true},
		{Name: Loading, Reason: "loading", NotReady: true},
	} {
		s.Watch(func() Condition { return c })
	}
	if l := s.Read(); len(l) != 3 || l.NotReady() != "loading" || l.Worst().Election != Never || l.StepDown() != "stuck for good" {
		t.Errorf("%+v", l)
	}
	if primary = false; s.Read().StepDown() != "" {
		t.Error("a replica steps down")
	}
}

func TestStall(t *testing.T) {
	for _, c := range []struct {
		timeout string
		ran     time.Duration
		want    Election
	}{
		{"30000", 4 * time.Second, Normal},
		{"30000", 5 * time.Second, Last},
		{"30000", 30 * time.Second, Never},
		{"100", 100 * time.Millisecond, Never},
		{"0", 0, Normal},
		{"0", time.Hour, Last},
	} {
		settings := config.Defaults(config.Memcached)
		if err := settings.Set("failover-stall-timeout", c.timeout); err != nil {
			t.Fatal(err)
		}
		got := TimeoutOf(settings).Stall(Stalled, "it has run", c.ran)
		if got.Election != c.want || got.NotReady != (c.want != Normal) || got.StepDown != (c.want == Never) {
			t.Errorf("%+v: %+v", c, got)
		}
	}
}
