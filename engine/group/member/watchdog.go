// A watchdog for the Raft log, whose disk may hang.

package member

import (
	"errors"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/cachesrv/cachesrv/engine"
)

// diskTimeout is how long a write to the log may take.
const diskTimeout = 5 * time.Second

// watched is a log whose writes time out. A Raft leader that is blocked on its disk keeps sending heartbeats, so it
// would stay the leader forever while the group commits nothing. The error makes it step down, and another member is
// elected.
type watched struct {
	raft.LogStore
	most  time.Duration
	log   hclog.Logger
	hangs atomic.Bool
}

var errHangs = errors.New("the disk does not respond")

func (w *watched) StoreLog(entry *raft.Log) error { return w.StoreLogs([]*raft.Log{entry}) }

// StoreLogs is called by one goroutine at a time. Entries whose write completes after the timeout are deleted again,
// since they were never acknowledged.
func (w *watched) StoreLogs(entries []*raft.Log) error {
	if w.hangs.Load() {
		return errHangs
	}
	var settled atomic.Bool // set by whichever comes first: the write or the timeout
	done := make(chan error, 1)
	engine.Go("log of the group", w.log, func() {
		err := w.LogStore.StoreLogs(entries)
		if settled.CompareAndSwap(false, true) {
			done <- err
			return
		}
		if err == nil {
			err = w.DeleteRange(entries[0].Index, entries[len(entries)-1].Index)
		}
		w.log.Info("The disk responds again; this member votes again", "error", err)
		w.hangs.Store(false)
	})
	timer := time.NewTimer(w.most)
	defer timer.Stop()
	select {
	case err := <-done:
		return err
	case <-timer.C:
	}
	if !settled.CompareAndSwap(false, true) {
		return <-done
	}
	w.hangs.Store(true)
	w.log.Error("The disk does not respond; this member does not vote until it does", "patience", w.most.String())
	return errHangs
}
