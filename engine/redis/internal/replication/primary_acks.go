// Acknowledgements: the offsets that replicas have confirmed, and requests for them.

package replication

// RequestAcks appends REPLCONF GETACK to the stream, unless there already is one after pos.
func (r *Primary) RequestAcks(pos uint64) {
	for r.Active.Load() {
		asked := r.ackRequested.Load()
		if asked > pos {
			return
		}
		if at := r.mgr.Changes.End() + 1; r.ackRequested.CompareAndSwap(asked, at) {
			if !r.mgr.Changes.Say([]byte("REPLCONF"), []byte("GETACK"), []byte("*")) {
				r.ackRequested.CompareAndSwap(at, asked) // otherwise the request would not be retried
			}
			return
		}
	}
}

// AckedOffset returns the offset that the replica has acknowledged.
func (l *ReplicaLink) AckedOffset() uint64 {
	if reader := l.Reader.Load(); reader != nil {
		return reader.Written()
	}
	return 0
}

// CountAcks counts the online replicas that have acknowledged an offset: as written to their AOF if synced is set.
func (r *Primary) CountAcks(pos uint64, synced bool) (n int64) {
	r.Mu.Lock()
	defer r.Mu.Unlock()
	for _, l := range r.List {
		if l.Phase.Load() != PhaseOnline || l.remote() {
			continue
		}
		if reader := l.Reader.Load(); synced && reader.Synced() >= pos || !synced && reader.Written() >= pos {
			n++
		}
	}
	return n
}

// ackedBy returns the offset that the group's member at an address has acknowledged, 0 if it is not connected.
func (r *Primary) ackedBy(address string) (offset uint64) {
	for _, l := range r.Online() {
		if l.name() == address && r.mgr.Group.IsMemberAt(address, l.Handshake.identity) {
			offset = max(offset, l.AckedOffset())
		}
	}
	return offset
}
