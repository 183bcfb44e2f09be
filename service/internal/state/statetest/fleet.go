//go:build linux

// FakeFleet: the hosts and the Raft log of a multi-host service, in memory.

package statetest

import (
	"encoding/json"
	"maps"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

// FakeFleet implements state.Fleet. Its records outlive a service, like those in a Raft log. A host is lost once the
// time given to Lose has passed, until its next heartbeat.
type FakeFleet struct {
	Machines map[string]machine.Machine
	// BeforeCommit, if set, can delay or fail each commit.
	BeforeCommit func(writes []records.Write) error

	self    records.Host
	mu      sync.Mutex // guards the maps below
	rows    map[string]map[string][]byte
	expires map[string]time.Time
}

// NewFleet returns a fleet with a host in each of the zones. The first is the leader.
func NewFleet(t testing.TB, zones ...string) *FakeFleet {
	f := &FakeFleet{Machines: map[string]machine.Machine{}, self: records.Host{Address: "1", Zone: zones[0], Serverless: true}, expires: map[string]time.Time{}, rows: map[string]map[string][]byte{records.TableHosts: {}}}
	for i, zone := range zones {
		id := strconv.Itoa(i + 1)
		text, err := json.Marshal(records.Host{Address: id, Zone: zone, Serverless: true})
		if err != nil {
			t.Fatal(err)
		}
		f.rows[records.TableHosts][id] = text
	}
	return f
}

// SetMemory sets the memory of a host. No service may be open.
func (f *FakeFleet) SetMemory(t testing.TB, id string, memory int64) {
	var h records.Host
	err := json.Unmarshal(f.rows[records.TableHosts][id], &h)
	if h.Memory = memory; err == nil {
		f.rows[records.TableHosts][id], err = json.Marshal(h)
	}
	if err != nil {
		t.Fatal(err)
	}
	if id == "1" {
		f.self = h
	}
}

// Lose stops the heartbeats of a host. Its lease expires after a delay.
func (f *FakeFleet) Lose(id string, delay time.Duration) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.expires[id] = time.Now().Add(delay)
}

func (f *FakeFleet) Load(table string) (map[string][]byte, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return maps.Clone(f.rows[table]), nil
}

func (f *FakeFleet) Commit(writes []records.Write) (applied int, err error) {
	if f.BeforeCommit != nil {
		if err := f.BeforeCommit(writes); err != nil {
			return 0, err
		}
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, w := range writes {
		if f.rows[w.Table] == nil {
			f.rows[w.Table] = map[string][]byte{}
		}
		if f.rows[w.Table][w.ID] = w.Text; w.Text == nil {
			delete(f.rows[w.Table], w.ID)
		}
	}
	return len(writes), nil
}

func (f *FakeFleet) Self() (string, records.Host) { return "1", f.self }

func (f *FakeFleet) Machine(id string) machine.Machine { return f.Machines[id] }

func (f *FakeFleet) Lost(id string) bool { return f.ExpiredFor(id) >= 0 }

func (f *FakeFleet) Forget(string) error { return nil }

func (f *FakeFleet) RecordHeartbeat(id string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.expires, id)
}

func (f *FakeFleet) Late(id string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return !f.expires[id].IsZero()
}

func (f *FakeFleet) ExpiredFor(id string) time.Duration {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.expires[id].IsZero() {
		return -time.Second
	}
	return time.Since(f.expires[id])
}
