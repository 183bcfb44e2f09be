// The increments that outlive their rewrite, so that another region can resume the replication stream from them.

package persistence

import (
	"errors"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/engine/redis/aof"
)

// maxLogAge bounds how long global-log-size keeps deleted data on disk.
const maxLogAge = 24 * time.Hour

// retainedIncrements returns the newest increments of the history that fit into global-log-size, oldest first. a.mu is
// held.
func (a *appendOnly) retainedIncrements() (names []string) {
	room := a.e.settings.Int("global-log-size")
	if a.manifest == nil || room == 0 {
		return nil
	}
	for _, f := range slices.Backward(a.manifest.History) {
		if !strings.Contains(f.Name, ".incr.") {
			continue
		}
		if room -= a.sizes[f.Name]; room < 0 || time.Since(a.replaced[f.Name]) >= maxLogAge {
			break
		}
		names = append(names, f.Name)
	}
	slices.Reverse(names)
	return names
}

// recallHistory makes the retained increments of an earlier process available to replicas. It has to read them, so it
// runs after clients are served.
func (a *appendOnly) recallHistory() {
	a.mu.Lock()
	names := a.retainedIncrements()
	a.mu.Unlock()
	l := a.log.Load()
	if l == nil || len(names) == 0 {
		return
	}
	var t aof.Tracker
	for _, name := range names {
		if err := a.track(&t, name); err != nil {
			a.e.log.Warn("Cannot read an old AOF file. A region that needs it gets a full sync", "file", name, "error", err)
			return
		}
	}
	if l.RecallEarlier(&t) {
		a.e.log.Info("Old AOF files are available for partial resyncs")
	}
}

// track passes a whole file to a tracker.
func (a *appendOnly) track(t *aof.Tracker, name string) error {
	f, err := a.openFile(name, os.O_RDONLY)
	if err != nil {
		return err
	}
	defer f.Close()
	size, err := f.Size()
	if err != nil {
		return err
	}
	for r := aof.NewReader(f, a.path(name), 0, size); !a.e.Closing(); {
		kind, err := r.Next()
		if errors.Is(err, io.EOF) {
			t.End(size, aof.Place{})
			return nil
		}
		if err != nil {
			return err
		}
		t.Saw(r, kind)
	}
	return nil
}
