//go:build linux

// reign: the time for which this host leads. Records are changed through it, and other hosts are reached.

package service

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"
)

type reign struct {
	h       *Hosts
	number  uint64
	service *Service
	over    atomic.Bool // a change has failed: what this host has in memory may not be what is agreed
	ctx     context.Context
	stop    context.CancelFunc

	mu       sync.Mutex // guards what follows
	heard    map[string]time.Time
	met      map[string]bool // who was heard of in this reign
	machines map[string]machine

	zones atomic.Pointer[[]string] // where hosts are; nil: there is only one host
}

// newReign assumes that the host which led before has heard of all others until now.
func newReign(h *Hosts) *reign {
	r := &reign{h: h, number: h.state().Reign + 1, heard: map[string]time.Time{}, met: map[string]bool{}, machines: map[string]machine{}}
	r.ctx, r.stop = context.WithCancel(context.Background())
	for _, m := range h.state().Hosts.Members {
		r.heard[m.ID] = time.Now().Add(time.Second / 4) // nobody votes for another one as long as that may give leases, but clocks differ
	}
	return r
}

// succeed finds out when the host that led before gave its last leases. If that host was lost, it is missed as early as any other, and not a whole lease after this reign began.
// Hosts that are there get the time to say so.
func (r *reign) succeed() {
	last, known := r.h.member.Deposed()
	if !known {
		return
	}
	last = last.Add(sureLead)
	if soon := time.Now().Add(renewPeriod + askPatience - hostLease); soon.After(last) {
		last = soon
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for id, at := range r.heard {
		if !r.met[id] && last.Before(at) {
			r.heard[id] = last
		}
	}
}

// write changes records on all hosts. After an error nobody knows whether they are changed, so the service begins anew.
func (r *reign) write(rows ...row) error {
	if r.over.Load() {
		return errDeposed
	}
	if err := r.h.member.Propose(&entry{Reign: r.number, Rows: rows}, false); err != nil {
		r.over.Store(true)
		return fmt.Errorf("the hosts of the service have no quorum: %w", err)
	}
	return nil
}

// outgoing has what is written for nodes on other hosts, until they have it.
const outgoing = "outgoing"

// machine is the host with an id.
func (r *reign) machine(id string) machine {
	if id == r.h.member.ID() {
		return r.h.here
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.machines[id] == nil {
		r.machines[id] = &remoteHost{h: r.h, ctx: r.ctx, id: id, work: filepath.Join(r.h.o.Dir, outgoing), lost: func() bool { return r.silent(id) }}
	}
	return r.machines[id]
}

// silent tells that a host has not been heard of for so long that its lease is over: none of its primaries takes writes.
func (r *reign) silent(id string) bool { return r.silence(id) > hostLease+clockDrift }

// clockDrift allows for clocks that run at different speeds: far more than real ones do.
const clockDrift = hostLease / 50

// silence is for how long a host has not been heard of.
func (r *reign) silence(id string) time.Duration {
	if id == r.h.member.ID() {
		return 0
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return time.Since(r.heard[id])
}

func (r *reign) hear(id string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.met[id] = true
	if now := time.Now(); now.After(r.heard[id]) {
		r.heard[id] = now
	}
}

// late tells that a host has missed renewals. It is asked nothing then: that would likely time out, and delay the moment at which it counts as silent.
func (r *reign) late(id string) bool {
	if id == r.h.member.ID() {
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return !r.met[id] || time.Since(r.heard[id]) > 3*renewPeriod
}

// sharedRecords is a table that all hosts have. The first host may have had it alone before.
type sharedRecords struct {
	r     *reign
	table string
	old   directory
}

func (c *sharedRecords) String() string { return c.table }

func (c *sharedRecords) read() (map[string][]byte, error) {
	rows, known := c.r.h.state().Rows[c.table]
	if !known {
		_, none := os.Stat(string(c.old))
		if none != nil {
			return nil, c.r.write(row{Table: c.table})
		}
		old, err := c.old.read()
		if err != nil {
			return nil, err
		}
		list := []row{{Table: c.table}}
		for id, text := range old {
			list = append(list, row{c.table, id, text})
		}
		if err := c.r.write(list...); err != nil {
			return nil, err
		}
		return old, os.Rename(string(c.old), string(c.old)+".before")
	}
	all := map[string][]byte{}
	for id, text := range rows {
		all[id] = text
	}
	return all, nil
}

func (c *sharedRecords) write(id string, text []byte) error { return c.r.write(row{c.table, id, text}) }
