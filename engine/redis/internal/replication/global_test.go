package replication

import (
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/engine/cluster"
)

func TestAgeOfTheFirstMissingChange(t *testing.T) {
	var times streamTimes
	times.note(100, time.Second)
	times.note(200, 2*time.Second)
	for offset, want := range map[uint64]time.Duration{50: -1, 100: 3 * time.Second, 200: 0, 300: 0, 400: 0} {
		if got := times.age(offset, 300, 5*time.Second); got != want {
			t.Errorf("after offset %d: %v, want %v", offset, got, want)
		}
	}
}

func TestUpstreamLagGrowsWithoutProbes(t *testing.T) {
	var u upstreamLag
	u.set(40*time.Millisecond, time.Minute)
	if got := u.current(time.Minute + probePeriod); got != 40*time.Millisecond {
		t.Errorf("between two probes: %v", got)
	}
	if got := u.current(time.Minute + time.Hour); got != time.Hour+40*time.Millisecond {
		t.Errorf("an hour after the last probe: %v", got)
	}
}

func TestSlotImportKeepsItsPosition(t *testing.T) {
	var s slotImport
	own := cluster.Ranges{{First: 0, Last: 9}}.Set()
	for _, step := range []struct {
		last  int // the upstream owns the slots up to this one
		end   uint64
		slots string
		at    uint64
	}{{9, 100, "", 100}, {19, 200, "10-19", 200}, {29, 300, "10-19", 200}, {14, 400, "10-14", 200}, {9, 500, "", 500}} {
		s.update(&regionResponse{ID: "id", End: step.end, Slots: cluster.Ranges{{First: 0, Last: step.last}}}, own)
		if got := cluster.RangesOf(&s.slots).String(); got != step.slots || s.end != step.at {
			t.Errorf("%+v: slots %q at %d", step, got, s.end)
		}
	}
}
