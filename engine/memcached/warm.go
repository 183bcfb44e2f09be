// Warm restart: what the engine needs besides the items that stayed in the memory file.

package memcached

import (
	"encoding/binary"

	"github.com/cachesrv/cachesrv/engine/changelog"
)

// Memo is the moment of a flush_all that was still to come, in Unix ms, 0 none, and the list of nodes, its flags in front.
// A member of a group adds its position. Call it after Close.
func (e *Engine) Memo() (memo []byte, keep bool) {
	memo = binary.LittleEndian.AppendUint64(nil, uint64(e.flusher.moment()))
	if t := e.cluster.kept(); t != nil {
		memo = append(binary.LittleEndian.AppendUint32(memo, t.flags), t.data...)
	}
	return e.invalidator.appendMemo(e.group.appendPosition(memo)), true
}

// recall goes on with it. A moment that passed while the server was down has its effect before the first request.
func (e *Engine) recall(memo []byte) {
	if memo = e.group.recallPosition(e.invalidator.recall(memo)); len(memo) < 8 {
		return
	}
	at := int64(binary.LittleEndian.Uint64(memo))
	if list := memo[8:]; len(list) > 4 {
		if t, err := parseTopology(binary.LittleEndian.Uint32(list), list[4:]); err == nil {
			e.cluster.recall(t)
		}
	}
	e.flusher.expect(at)
	if e.group.on { // the flush is due only once this server is the primary
		return
	}
	tx := e.store.NewTx()
	tx.Enter()
	defer tx.Leave()
	e.flusher.resume(tx)
}

// fitRestored evicts items of the memory file if they exceed the container. The rest is not the data of any replication
// position, so a member needs a full sync, and loses an election to any member that has a position.
func (e *Engine) fitRestored() {
	fit := e.store.NewFitter("")
	if err := fit.FitRestored(); err != nil { // the store has refused a file for which this was foreseeable
		e.log.Warn("the items in the memory file may exceed the container", "error", err)
	}
	if fit.Evicted() == 0 {
		return
	}
	fit.Finish()
	e.log.Warn("items were evicted while loading, because the memory file does not fit the container's memory limit",
		"evicted", fit.Evicted(), "kept", e.store.Items(), "limit", e.store.Container(), "policy", e.store.Policy())
	if e.group.on {
		_ = e.replicas.log.Adopt(changelog.History{}, 0, -1) // a new log has no readers
	}
}
