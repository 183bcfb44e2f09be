// Tests of how long a writer is charged with waiting.

package memwait

import (
	"testing"
	"time"
)

// Each write passes the first check and then needs more, as COPY does.
func TestEachWriteHasItsOwnWait(t *testing.T) {
	var w Wait
	now := time.Now()
	for write := range 3 {
		for attempt := range 5 {
			w.NextRequest()
			w.Admit()
			if got, want := w.extend(now), time.Duration(attempt)*Interval; got != want {
				t.Fatalf("write %d has waited %v, want %v", write, got, want)
			}
			now = now.Add(Interval)
		}
		w.NextRequest()
		w.Admit() // this attempt succeeds
	}
}

func TestAWaitLastsUntilASecondWithoutShortage(t *testing.T) {
	var w Wait
	now := time.Now()
	w.extend(now)
	w.NextRequest() // a read
	w.NextRequest()
	if got := w.extend(now.Add(time.Second)); got != time.Second {
		t.Errorf("waited %v, want 1s", got)
	}
	if got := w.extend(now.Add(3 * time.Second)); got != 0 {
		t.Errorf("waited %v after a pause, want 0", got)
	}
}
