// Records whose key has been renamed or moved since they were written.

package coldlog

// reassignedBytes is about what an entry of Log.reassigned takes.
const reassignedBytes = 64

// Reassign gives a live record another Owner for compaction, until it is released or rewritten. Reads still need the
// hash with which it was written.
func (l *Log) Reassign(a Addr, o Owner) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.reassigned == nil {
		l.reassigned = map[Addr]Owner{}
	}
	if _, known := l.reassigned[a]; !known {
		l.account(reassignedBytes)
	}
	l.reassigned[a] = o
}

// forgetOwner is for a record that is released. l.mu is held.
func (l *Log) forgetOwner(a Addr) {
	if _, known := l.reassigned[a]; !known {
		return
	}
	l.account(-reassignedBytes)
	if delete(l.reassigned, a); len(l.reassigned) == 0 {
		l.reassigned = nil // a map never shrinks
	}
}

// ownerOf returns the current Owner of a record that was written with another.
func (l *Log) ownerOf(a Addr, written Owner) Owner {
	l.mu.Lock()
	defer l.mu.Unlock()
	if o, known := l.reassigned[a]; known {
		return o
	}
	return written
}
