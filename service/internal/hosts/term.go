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
	t := &term{h: h, number: h.state().Term + 1, lastHeartbeat: map[string]time.Time{}, seen: map[string]bool{}, machines: map[string]machine.Machine{}}
	t.ctx, t.stop = context.WithCancel(context.Background())
	for _, m := range h.state().Hosts.Members {
		// No leader is elected while the previous one may grant leases; this allows for clock drift.
		t.lastHeartbeat[m.ID] = time.Now().Add(time.Second / 4)
	}
	return t
}

// inheritLeases determines when the previous leader can last have granted a lease. If its host was lost, that is then
// detected as early as for any other host, not a full lease after this term began. Live hosts get time for one
// heartbeat.
func (t *term) inheritLeases() {
	last, known := t.h.member.Deposed()
	if !known {
		return
	}
	last = last.Add(leadershipWindow)
	if soon := time.Now().Add(heartbeatPeriod + heartbeatTimeout - hostLease); soon.After(last) {
		last = soon
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	for id, at := range t.lastHeartbeat {
		if !t.seen[id] && last.Before(at) {
			t.lastHeartbeat[id] = last
		}
	}
}

// write commits rows through Raft. After an error their outcome is unknown, so the term ends and the records are
// reloaded.
func (t *term) write(rows ...records.Row) error {
	if t.failed.Load() {
		return records.ErrDeposed
	}
	if err := t.h.member.Propose(&records.Entry{Term: t.number, Rows: rows}, false); err != nil {
		t.failed.Store(true)
		return fmt.Errorf("the hosts of the service have no quorum: %w", err)
	}
	return nil
}

// Machine implements state.Fleet.
func (t *term) Machine(id string) machine.Machine {
	if id == t.h.member.ID() {
		return t.h.local
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.machines[id] == nil {
		t.machines[id] = &remoteHost{h: t.h, ctx: t.ctx, id: id, work: filepath.Join(t.h.o.Dir, datadir.OutgoingDir), lost: func() bool { return t.Lost(id) }}
	}
	return t.machines[id]
}

// Lost reports whether the lease of a host has expired, so that none of its primaries accepts writes.
func (t *term) Lost(id string) bool { return t.sinceHeartbeat(id) > hostLease+clockDrift }

// clockDrift is a generous allowance for clocks that run at different rates.
const clockDrift = hostLease / 50

// sinceHeartbeat returns the time since the last heartbeat of a host.
func (t *term) sinceHeartbeat(id string) time.Duration {
	if id == t.h.member.ID() {
		return 0
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return time.Since(t.lastHeartbeat[id])
}

func (t *term) RecordHeartbeat(id string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.seen[id] = true
	if now := time.Now(); now.After(t.lastHeartbeat[id]) {
		t.lastHeartbeat[id] = now
	}
}

// Late reports whether a host has missed heartbeats. It is not sent requests then, because their timeouts would delay
// the failover.
func (t *term) Late(id string) bool {
	if id == t.h.member.ID() {
		return false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return !t.seen[id] || time.Since(t.lastHeartbeat[id]) > 3*heartbeatPeriod
}

// Self implements state.Fleet.
func (t *term) Self() (string, records.Host) { return t.h.member.ID(), t.h.describe() }

// ExpiredFor implements state.Fleet.
func (t *term) ExpiredFor(id string) time.Duration { return t.sinceHeartbeat(id) - hostLease }

// Forget implements state.Fleet.
func (t *term) Forget(id string) error { return t.h.member.Forget(id) }

// Commit implements records.Backend. The writes form one log entry, so they are atomic.
func (t *term) Commit(writes []records.Write) (applied int, err error) {
	rows := make([]records.Row, len(writes))
	for i, w := range writes {
		rows[i] = records.Row{Table: w.Table, ID: w.ID, Text: w.Text}
	}
	if err := t.write(rows...); err != nil {
		return 0, err
	}
	return len(writes), nil
}

// Load implements records.Backend. A table that is not in the Raft log yet is imported from the files that this host
// kept while it was the only one.
func (t *term) Load(table string) (map[string][]byte, error) {
	dir := filepath.Join(t.h.o.Dir, table)
	rows, known := t.h.state().Rows[table]
	if !known {
		if !datadir.Exists(dir) {
			return nil, t.write(records.Row{Table: table})
		}
		old, err := records.FileBackend{Dir: t.h.o.Dir}.Load(table)
		if err != nil {
			return nil, err
		}
		list := []records.Row{{Table: table}}
		for id, text := range old {
			list = append(list, records.Row{Table: table, ID: id, Text: text})
		}
		if err := t.write(list...); err != nil {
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
