// The records whose last read has failed, and the progress of background reads.

package coldlog

import "maps"

// maxUnreadable bounds the memory for a disk on which every read fails.
const maxUnreadable = 4096

// MarkUnreadable counts a record as unreadable until it is read or released.
func (l *Log) MarkUnreadable(a Addr) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.unreadable == nil {
		l.unreadable = map[Addr]struct{}{}
	}
	if len(l.unreadable) < maxUnreadable {
		l.unreadable[a] = struct{}{}
	}
	l.anyUnreadable.Store(true)
}

func (l *Log) markReadable(a Addr) {
	if l.anyUnreadable.Load() {
		l.mu.Lock()
		defer l.mu.Unlock()
		delete(l.unreadable, a)
	}
}

// Unreadable returns the number of marked records.
func (l *Log) Unreadable() int {
	if !l.anyUnreadable.Load() {
		return 0
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	// A pinned record can be marked after its release, and then goes with its segment.
	maps.DeleteFunc(l.unreadable, func(a Addr, _ struct{}) bool { return l.segments[a.Segment] == nil })
	l.anyUnreadable.Store(len(l.unreadable) > 0)
	return len(l.unreadable)
}

// ForgetUnreadable removes all marks.
func (l *Log) ForgetUnreadable() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.unreadable = nil
}

// Progress returns the numbers of background reads that are in progress, and that have completed.
func (l *Log) Progress() (pending, completed int64) {
	return l.counters.queued.Load(), l.counters.dequeued.Load()
}
