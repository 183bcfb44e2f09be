// The store's lock, which knows for how long it has been held exclusively.

package core

import (
	"sync/atomic"
	"time"

	"github.com/puzpuzpuz/xsync/v3"
)

// storeLock is a reader-biased lock. Goroutines that have to wait for a writer do so on a channel, not in the mutex:
// under testing/synctest, time then passes while a writer sleeps.
type storeLock struct {
	*xsync.RBMutex
	turn    chan struct{} // full while a writer holds the mutex or waits for its readers, or a delayed reader takes it
	created time.Time
	since   atomic.Int64 // when the writer got its turn, in ns after created, plus 1; 0: there is none
}

func (l *storeLock) init() {
	l.RBMutex, l.turn, l.created = xsync.NewRBMutex(), make(chan struct{}, 1), time.Now()
}

func (l *storeLock) RLock() *xsync.RToken {
	if ok, token := l.TryRLock(); ok {
		return token
	}
	l.turn <- struct{}{}
	defer func() { <-l.turn }()
	return l.RBMutex.RLock()
}

func (l *storeLock) Lock() {
	l.turn <- struct{}{}
	l.since.Store(int64(time.Since(l.created)) + 1)
	l.RBMutex.Lock()
}

func (l *storeLock) TryLock() bool {
	select {
	case l.turn <- struct{}{}:
	default:
		return false
	}
	locked := l.RBMutex.TryLock()
	if !locked {
		<-l.turn
	}
	return locked
}

func (l *storeLock) Unlock() {
	l.since.Store(0)
	l.RBMutex.Unlock()
	<-l.turn
}

// blockedFor returns for how long the current writer has kept readers out.
func (l *storeLock) blockedFor() time.Duration {
	if since := l.since.Load(); since != 0 {
		return time.Since(l.created) - time.Duration(since-1)
	}
	return 0
}
