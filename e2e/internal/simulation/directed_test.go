// Schedules that are written out, because random ones reach them too rarely.

package simulation

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/config"
)

func TestFormerPrimaryFollowsAnEmptySuccessor(t *testing.T) {
	dataDir = t.TempDir()
	seed := uint64(1)
	for w := newWorld(seed); w.engine != config.Redis || w.cluster || w.sync; w = newWorld(seed) {
		seed++
	}
	w := simulate(t, seed, func(w *world) {
		defer close(w.done)
		w.form()
		w.idle.Store(true)
		time.Sleep(time.Second)
		former := w.primary(0)
		w.must(former, "FLUSHALL")
		time.Sleep(time.Second)
		repair := w.partition([]*node{former}, reject, true, true)
		w.must(former, "SET", "only", "unreplicated")
		w.await(4, 10*time.Second, func() string {
			if w.primary(0) == former {
				return "no replica has been promoted"
			}
			return ""
		})
		repair()
		w.await(4, 20*time.Second, w.unready)
	})
	if w.failed() || !bytes.Contains(w.copies, []byte("unreplicated")) {
		t.Errorf("the former primary has not rejoined after saving a copy:\n%s", strings.Join(w.log, "\n"))
	}
}
