// The engine's conditions.

package memcached

import (
	"github.com/cachesrv/cachesrv/engine/internal/condition"
	"github.com/cachesrv/cachesrv/engine/stat"
)

func (e *Engine) watchConditions() {
	g := &e.group
	e.conditions.IsPrimary = func() bool { return g.isPrimary.Load() || !g.on && !e.replica.Load().follows() }
	e.conditions.Watch(func() condition.Condition { return condition.Lifecycle(e.server.Load()) }, g.faults.condition)
	e.conditions.WatchStore(e.store, condition.TimeoutOf(e.conf), e.replicas.anyOnline)
}

// anyOnline reports whether a connected replica has completed its sync.
func (r *replicas) anyOnline() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, a := range r.acks {
		if a != (replicaAck{}) {
			return true
		}
	}
	return false
}

func (f *faults) condition() condition.Condition {
	reason := f.reason()
	if reason == "" {
		return condition.Condition{}
	}
	return condition.Condition{Name: condition.ReplicaFault, Reason: reason, NotReady: true, Election: condition.Never}
}

// allConditions returns the server's conditions with the status in its group, which is derived from the others.
func (e *Engine) allConditions() condition.List {
	list := e.conditions.Read()
	if g := &e.group; g.on {
		return list.With(g.Condition(g.Status()))
	}
	return list
}

// NotReady returns why the server is not ready, or "" if it is.
func (e *Engine) NotReady() string { return e.allConditions().NotReady() }

// lostValues reports whether only a full sync restores this replica's items.
func (e *Engine) lostValues() bool { return condition.NeedsFullSync(e.store) }

// healthInfo returns the conditions as lines of INFO.
func (e *Engine) healthInfo() (text []byte) {
	list := e.allConditions()
	for _, row := range condition.Rows(func(l condition.List) condition.List { return l }) {
		if v := row.Read(list); v != nil {
			text = append(stat.Append(append(text, row.Name+":"...), v), "\r\n"...)
		}
	}
	return text
}
