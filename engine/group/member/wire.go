// wire: raft's transport between members.

package member

import (
	"errors"
	"net"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// wire is the transport over control ports, which cares for members that were silent for long. Raft would leave those without the log for up to ten seconds after they are back, and so long they take no part in anything. Here a
// request that has failed does not come back until the member answers signs of life.
type wire struct {
	*transport
	m    *Member
	raft atomic.Pointer[raft.Raft] // whose it is

	mu    sync.Mutex // guards what follows
	back  map[raft.ServerID]chan struct{}
	acked map[raft.ServerID]time.Time // when the last request was sent that a member has acknowledged
}

func newWire(m *Member) *wire {
	dial := func(to raft.ServerAddress, patience time.Duration) (net.Conn, error) {
		if m.refused.Load() {
			return nil, errTwin
		}
		id, should, _ := strings.Cut(string(to), "@")
		at := m.met.find(id, should)
		conn, w, err := m.dial(id, at, true, patience)
		if err != nil && at != should && !slow(w, err) {
			m.met.miss(id, at)
			conn, _, err = m.dial(id, should, true, patience)
		}
		return conn, err
	}
	self := func() raft.ServerAddress {
		at := m.At()
		at.ID = m.id
		return addressOf(&at)
	}
	return &wire{transport: newTransport(dial, self, m.quit), m: m, back: map[raft.ServerID]chan struct{}{}, acked: map[raft.ServerID]time.Time{}}
}

// slow tells whether somebody was there who did not answer in time. On a busy machine that may be the member all the same: if its place were forgotten, both might look for each other for long.
func slow(w *welcome, err error) bool {
	return w != nil && w.ID == "" && errors.Is(err, os.ErrDeadlineExceeded)
}

// confirmed is a time at which a member has certainly taken this one for the leader.
func (w *wire) confirmed(id raft.ServerID) time.Time {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.acked[id]
}

// AppendEntries implements raft.Transport.
func (w *wire) AppendEntries(id raft.ServerID, at raft.ServerAddress, q *raft.AppendEntriesRequest, r *raft.AppendEntriesResponse) error {
	sent := time.Now()
	err := w.transport.AppendEntries(id, at, q, r)
	if err == nil && r.Success {
		w.mu.Lock()
		if sent.After(w.acked[id]) {
			w.acked[id] = sent
		}
		w.mu.Unlock()
	}
	sign := isSign(q)
	switch {
	case sign && err == nil:
		w.mu.Lock()
		if c := w.back[id]; c != nil {
			close(c)
			delete(w.back, id)
		}
		w.mu.Unlock()
	case !sign && err != nil:
		w.await(id)
	}
	return err
}

// await waits for a sign of life, as long as this member has reason to.
func (w *wire) await(id raft.ServerID) {
	w.mu.Lock()
	c := w.back[id]
	if c == nil {
		c = make(chan struct{})
		w.back[id] = c
	}
	w.mu.Unlock()
	for t := time.NewTicker(tick); ; {
		select {
		case <-c:
		case <-w.m.quit:
		case <-t.C:
			_, s := w.m.Agreed().Group(string(id))
			if r := w.raft.Load(); r == nil || r.State() == raft.Leader && s.Find(string(id)) != nil {
				continue
			}
		}
		t.Stop()
		return
	}
}
