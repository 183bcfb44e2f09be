// wire: the Raft transport between members.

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

// wire is the transport over control ports. It avoids Raft's backoff, which would leave a member without new entries
// for up to ten seconds after a long outage: a failed request does not return until the member responds to heartbeats
// again.
type wire struct {
	*transport
	m    *Member
	raft atomic.Pointer[raft.Raft] // the instance that uses this transport

	mu    sync.Mutex // guards what follows
	back  map[raft.ServerID]chan struct{}
	acked map[raft.ServerID]time.Time // by member: the send time of the last acknowledged request
}

func newWire(m *Member) *wire {
	dial := func(to raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
		if m.refused.Load() {
			return nil, errTwin
		}
		id, should, _ := strings.Cut(string(to), "@")
		at := m.met.find(id, should)
		conn, w, err := m.dial(id, at, true, timeout)
		if err != nil && at != should && !slow(w, err) {
			m.met.miss(id, at)
			conn, _, err = m.dial(id, should, true, timeout)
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

// slow reports whether a peer accepted the connection but did not respond in time. On a busy machine it may still be
// the right member, and forgetting its address could keep the two apart for a long time.
func slow(w *welcome, err error) bool {
	return w != nil && w.ID == "" && errors.Is(err, os.ErrDeadlineExceeded)
}

// confirmed returns a time at which a member certainly accepted this one as the leader.
func (w *wire) confirmed(id raft.ServerID) time.Time {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.acked[id]
}

// AppendEntries implements raft.Transport.
func (w *wire) AppendEntries(id raft.ServerID, at raft.ServerAddress, q *raft.AppendEntriesRequest, r *raft.AppendEntriesResponse) error {
	sent := time.Now()
	err := appendOrAdvance(w.transport, id, at, q, r)
	if err == nil && r.Success {
		w.mu.Lock()
		if sent.After(w.acked[id]) {
			w.acked[id] = sent
		}
		w.mu.Unlock()
	}
	sign := isHeartbeat(q)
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

// appendOrAdvance repeats a rejected request without its first entry if the follower may have that already. A follower
// of hashicorp/raft cannot match the last index of its snapshot once it has later entries, as it does after a lost
// response, and the leader would install the snapshot over and over. A match at the next index implies the one before.
func appendOrAdvance(t raft.Transport, id raft.ServerID, at raft.ServerAddress, q *raft.AppendEntriesRequest, r *raft.AppendEntriesResponse) error {
	err := t.AppendEntries(id, at, q, r)
	if err != nil || r.Success || r.Term != q.Term || len(q.Entries) == 0 || r.LastLog <= q.PrevLogEntry {
		return err
	}
	rest := *q
	rest.PrevLogEntry, rest.PrevLogTerm, rest.Entries = q.Entries[0].Index, q.Entries[0].Term, q.Entries[1:]
	*r = raft.AppendEntriesResponse{}
	return t.AppendEntries(id, at, &rest, r)
}

// await waits until a member responds to a heartbeat, as long as this one is the leader and that one is in the group.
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
