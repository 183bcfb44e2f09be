// Pending state: what a value holds beyond its serialized form, such as the buffer of a t-digest.
//
// Without it, a server that loads a snapshot could later differ from those that have followed the same stream all along.
// It travels in an auxiliary field before the key, which other servers ignore.

package snapshot

import (
	"encoding/binary"

	"github.com/cachesrv/cachesrv/core"
)

// pendingField is the name of the field. Its value is the database and the length of the key, 32 bits each, the key and
// the state.
const (
	pendingField  = "cachesrv-pending"
	pendingHeader = 8
)

func (w *recordWriter) pendingState(db int, it core.Item) {
	t := w.mgr.table.Types.Of(it.Type())
	if t.Pending == nil {
		return
	}
	if state := t.Pending(it); state != nil {
		header := binary.LittleEndian.AppendUint32(nil, uint32(db))
		header = binary.LittleEndian.AppendUint32(header, uint32(len(it.Name())))
		w.Aux(pendingField, string(header)+string(it.Name())+string(state))
	}
}

func cutPending(field []byte) (db int64, key, state []byte, ok bool) {
	if len(field) < pendingHeader {
		return 0, nil, nil, false
	}
	rest, n := field[pendingHeader:], int64(binary.LittleEndian.Uint32(field[4:]))
	if n > int64(len(rest)) {
		return 0, nil, nil, false
	}
	return int64(binary.LittleEndian.Uint32(field)), rest[:n], rest[n:], true
}

// readPending keeps a field until the keys are in place. The value is complete without it, so a field that matches no key
// is ignored.
func (l *AuxLoader) readPending(field []byte) {
	db, key, state, ok := cutPending(field)
	store := l.server.Store
	if !ok || db >= int64(store.Databases()) {
		return
	}
	l.installs = append(l.installs, func(tx *core.Tx) {
		k := store.Key(key)
		if it := tx.Find(int(db), k); it.Ok() {
			if t := l.table.Types.Of(it.Type()); t.SetPending != nil {
				t.SetPending(tx.Patch(int(db), k, it), state)
			}
		}
	})
}
