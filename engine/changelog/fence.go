// Log: keeping the changes of an aborted script from every reader.

package changelog

// Fence makes the log drop the store's changes until Unfence. The first one that is dropped begins an unrelated history,
// because the data no longer matches the stream. The caller must not acknowledge any write meanwhile.
func (l *Log) Fence() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.fenced.Store(true)
}

// Fenced reports whether changes are being dropped.
func (l *Log) Fenced() bool { return l.fenced.Load() }

// Dropped reports whether a change has been dropped since Fence.
func (l *Log) Dropped() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.dropped
}

// Unfence ends Fence, and reports whether a change was dropped.
func (l *Log) Unfence() (dropped bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.fenced.Store(false)
	dropped, l.dropped = l.dropped, false
	return dropped
}

// drop stands in for add behind the fence. mu is held.
func (l *Log) drop() {
	if !l.dropped {
		l.dropped, l.history, l.db = true, History{ID: newID()}, -1
	}
}
