// The post-quantum key exchange would only make the handshakes slower.
//go:debug tlsmlkem=0

package simulation

import (
	"fmt"
	"maps"
	"os"
	"runtime"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
)

// dataDir is the directory on the simulated disks. The settings require one that also exists on the real disk.
var dataDir string

var logLevel = hclog.Info

func fromEnv(t *testing.T, name string, otherwise uint64) uint64 {
	if os.Getenv(name) == "" {
		return otherwise
	}
	n, err := strconv.ParseUint(os.Getenv(name), 10, 64)
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return n
}

// TestSchedules runs CACHESRV_SCHEDULES schedules, from the seed CACHESRV_SEED on. It stops at the first violation,
// or after CACHESRV_FAILURES of them. CACHESRV_LOG=1 prints the servers' logs of a failed schedule, 2 with debug lines.
func TestSchedules(t *testing.T) {
	first, count, verbose := fromEnv(t, "CACHESRV_SEED", 1), fromEnv(t, "CACHESRV_SCHEDULES", 200), fromEnv(t, "CACHESRV_LOG", 0)
	failures := fromEnv(t, "CACHESRV_FAILURES", 1)
	if dataDir = t.TempDir(); verbose > 1 {
		logLevel = hclog.Debug
	}
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1)) // one runs a bubble faster than two, and more repeatably
	defer debug.SetGCPercent(debug.SetGCPercent(400))
	var ran, writes, linearized int
	outages := map[string][]time.Duration{}
	for seed := first; seed < first+count && failures > 0; seed++ {
		w := simulate(t, seed, (*world).run)
		if w.sync && !w.failed() {
			linearized += w.checkLinearizable()
		}
		ran, writes = ran+1, writes+len(w.writes)
		for kind, list := range w.outages {
			outages[kind] = append(outages[kind], list...)
		}
		if w.failed() {
			lines := w.schedule
			if failures--; verbose > 0 {
				lines = w.log
			}
			t.Errorf("CACHESRV_SEED=%d, schedule %d of this run:\n%s\n%s", seed, ran, strings.Join(lines, "\n"), w.violation)
		}
	}
	t.Logf("%d schedules, %d acknowledged writes, %d operations checked for linearizability", ran, writes, linearized)
	for _, kind := range slices.Sorted(maps.Keys(outages)) {
		list := slices.Sorted(slices.Values(outages[kind]))
		t.Logf("without a writable primary after %s: median %v, longest %v of %d", kind,
			list[len(list)/2].Round(time.Millisecond), list[len(list)-1].Round(time.Millisecond), len(list))
	}
	if !t.Failed() && ran >= 20 && (writes < 50*ran || linearized < 25*ran) {
		t.Error("the clients have done too little for the checks to mean anything")
	}
}

// simulate runs one schedule. synctest fails it if a goroutine is left at the end.
func simulate(t *testing.T, seed uint64, schedule func(*world)) (w *world) {
	// Virtual time stops while a goroutine waits for a mutex, so one that is held across a sleep hangs the test.
	hung := time.AfterFunc(2*time.Minute, func() {
		debug.SetTraceback("all")
		panic(fmt.Sprintf("CACHESRV_SEED=%d hangs", seed))
	})
	defer hung.Stop()
	defer func() {
		if r := recover(); r != nil {
			debug.SetTraceback("all")
			panic(fmt.Sprintf("CACHESRV_SEED=%d: %v\n%s\n%s", seed, r, strings.Join(w.schedule, "\n"), w.violation))
		}
	}()
	synctest.Test(t, func(*testing.T) {
		w = newWorld(seed)
		schedule(w)
		w.end()
	})
	return w
}
