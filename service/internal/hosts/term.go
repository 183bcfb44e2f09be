//go:build linux

// term: one period of this host as the leader. It implements state.Fleet.

package hosts

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/datadir"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

type term struct {
	h      *Hosts
	number uint64
	leader Leader
	failed atomic.Bool // a commit has failed, so the records in memory may differ from the log
	ctx    context.Context
	stop   context.CancelFunc

	mu            sync.Mutex // guards the fields below
	lastHeartbeat map[string]time.Time
	seen          map[string]bool // the hosts that have sent a heartbeat in this term
	machines      map[string]machine.Machine
}

// newTerm assumes that the previous leader has granted leases to all hosts until now.
func newTerm(h *Hosts) *term {
	r := &term{h: h, number: h.state().Term + 1, lastHeartbeat: map[string]time.Time{}, seen: map[string]bool{}, machines: map[string]machine.Machine{}}
	r.ctx, r.stop = context.WithCancel(context.Background())
	for _, m := range h.state().Hosts.Members {
		// No leader is elected while the previous one may grant leases; this allows for clock drift.
		r.lastHeartbeat[m.ID] = time.Now().Add(time.Second / 4)
	}
	return r
}

// inheritLeases determines when the previous leader can last have granted a lease. If its host was lost, that is then
// detected as early as for any other host, not a full lease after this term began. Live hosts get time for one
// heartbeat.
func (r *term) inheritLeases() {
	last, known := r.h.member.Deposed()
	if !known {
		return
	}
	last = last.Add(leadershipWindow)
	if soon := time.Now().Add(heartbeatPeriod + heartbeatTimeout - hostLease); soon.After(last) {
		last = soon
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for id, at := range r.lastHeartbeat {
		if !r.seen[id] && last.Before(at) {
			r.lastHeartbeat[id] = last
		}
	}
}

// write commits rows through Raft. After an error their outcome is unknown, so the term ends and the records are
// reloaded.
func (r *term) write(rows ...records.Row) error {
	if r.failed.Load() {
		return records.ErrDeposed
	}
	if err := r.h.member.Propose(&records.Entry{Term: r.number, Rows: rows}, false); err != nil {
		r.failed.Store(true)
		return fmt.Errorf("the hosts of the service have no quorum: %w", err)
	}
	return nil
}

// Machine implements state.Fleet.
func (r *term) Machine(id string) machine.Machine {
	if id == r.h.member.ID() {
		return r.h.local
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.machines[id] == nil {
		r.machines[id] = &remoteHost{h: r.h, ctx: r.ctx, id: id, work: filepath.Join(r.h.o.Dir, datadir.OutgoingDir), lost: func() bool { return r.Lost(id) }}
	}
	return r.machines[id]
}

// Lost reports whether the lease of a host has expired, so that none of its primaries accepts writes.
func (r *term) Lost(id string) bool { return r.sinceHeartbeat(id) > hostLease+clockDrift }

// clockDrift is a generous allowance for clocks that run at different rates.
const clockDrift = hostLease / 50

// sinceHeartbeat returns the time since the last heartbeat of a host.
func (r *term) sinceHeartbeat(id string) time.Duration {
	if id == r.h.member.ID() {
		return 0
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return time.Since(r.lastHeartbeat[id])
}

func (r *term) RecordHeartbeat(id string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.seen[id] = true
	if now := time.Now(); now.After(r.lastHeartbeat[id]) {
		r.lastHeartbeat[id] = now
	}
}

// Late reports whether a host has missed heartbeats. It is not sent requests then, because their timeouts would delay
// the failover.
func (r *term) Late(id string) bool {
	if id == r.h.member.ID() {
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return !r.seen[id] || time.Since(r.lastHeartbeat[id]) > 3*heartbeatPeriod
}

// Self implements state.Fleet.
func (r *term) Self() (string, records.Host) { return r.h.member.ID(), r.h.describe() }

// ExpiredFor implements state.Fleet.
func (r *term) ExpiredFor(id string) time.Duration { return r.sinceHeartbeat(id) - hostLease }

// Forget implements state.Fleet.
func (r *term) Forget(id string) error { return r.h.member.Forget(id) }

// Commit implements records.Backend. The writes form one log entry, so they are atomic.
func (r *term) Commit(writes []records.Write) (applied int, err error) {
	rows := make([]records.Row, len(writes))
	for i, w := range writes {
		rows[i] = records.Row{Table: w.Table, ID: w.ID, Text: w.Text}
	}
	if err := r.write(rows...); err != nil {
		return 0, err
	}
	return len(writes), nil
}

// Load implements records.Backend. A table that is not in the Raft log yet is imported from the files that this host
// kept while it was the only one.
func (r *term) Load(table string) (map[string][]byte, error) {
	dir := filepath.Join(r.h.o.Dir, table)
	rows, known := r.h.state().Rows[table]
	if !known {
		if !datadir.Exists(dir) {
			return nil, r.write(records.Row{Table: table})
		}
		old, err := records.FileBackend{Dir: r.h.o.Dir}.Load(table)
		if err != nil {
			return nil, err
		}
		list := []records.Row{{Table: table}}
		for id, text := range old {
			list = append(list, records.Row{Table: table, ID: id, Text: text})
		}
		if err := r.write(list...); err != nil {
			return nil, err
		}
		return old, os.Rename(dir, dir+".before")
	}
	all := map[string][]byte{}
	for id, text := range rows {
		all[id] = text
	}
	return all, nil
}
