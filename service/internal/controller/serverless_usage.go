//go:build linux

// Measuring the memory that the shards of a serverless cache use, and learning at once when a write waits for more.

package controller

import (
	"maps"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

const (
	// usagePoll is the period of measurements while the data grows, which lets the limit stay ahead of it.
	usagePoll = 100 * time.Millisecond
	// peakPeriod is how long a peak is remembered at least, and half of how long at most. Until then nothing shrinks.
	peakPeriod = 15 * time.Second
	// wantedPeriod is how long a notification about a waiting write counts.
	wantedPeriod = 500 * time.Millisecond
)

// usage is not stored. A new controller assumes that each shard has just been at its limit.
type usage struct {
	shards     map[string]*shardUsage
	measuredAt time.Time
	grewAt     time.Time
	idle       bool // no shard has changed since it was last measured
}

type shardUsage struct {
	used, wanted int64
	wantedAt     time.Time
	peaks        [2]int64 // of the current and the previous peakPeriod
	rotatedAt    time.Time
	last         reading
}

// adjust returns the delay until the next reconcile: shorter while the data grows, and longer for a settled cache
// without writes.
func (u *usage) adjust(delay time.Duration) time.Duration {
	if time.Since(u.grewAt) < resyncPeriod {
		return min(delay, usagePoll)
	}
	if u.idle && delay > resyncPeriod-time.Second {
		return delay + idleResyncPeriod - resyncPeriod
	}
	return delay
}

// measure updates the usage of the shards, and reports whether it is known for all. A shard whose primary is down
// keeps its last value.
func (ctl *controller) measure(c *records.Cache) (known bool) {
	all, now := &ctl.usage, time.Now()
	due := now.Sub(all.measuredAt) >= usagePoll
	if due {
		all.measuredAt = now
	}
	if all.shards == nil {
		all.shards = map[string]*shardUsage{}
	}
	maps.DeleteFunc(all.shards, func(id string, _ *shardUsage) bool { return c.Shard(id) == nil })
	unchanged := 0
	for _, sh := range c.Shards {
		var wanted int64
		for _, n := range sh.Nodes {
			wanted = max(wanted, ctl.members[n.ID].wantedMemory(c))
		}
		u := all.shards[sh.ID]
		if u == nil && c.Kind().Slotted && sh.Slots == "" { // a new shard must not hold up the growth of the others
			u = &shardUsage{peaks: [2]int64{sh.Limit}, rotatedAt: now}
			all.shards[sh.ID] = u
		}
		m := ctl.members[sh.Primary]
		if u != nil && !due && wanted == 0 && !c.Fresh || !m.info.Responding || m.conn == nil {
			continue
		}
		if u != nil && wanted == 0 && !c.Fresh && u.last.current(m.info, now) {
			u.record(u.used, 0, now)
			unchanged++
			continue
		}
		text, err := m.conn.Do(machine.PollTimeout, "INFO", "memory")
		if err != nil {
			m.disconnect()
			continue
		}
		used := machine.InfoNumber(text, "used_memory")
		if u == nil {
			u = &shardUsage{used: used, peaks: [2]int64{sh.Limit}, rotatedAt: now}
			all.shards[sh.ID] = u
		}
		if used > u.used+1<<20 || wanted > 0 {
			all.grewAt = now
		}
		if m.info.Loading {
			used = max(used, u.used)
		}
		u.last = reading{m.info.ReplID, m.info.Offset, now, !m.info.Loading && max(used-u.used, u.used-used) < 1<<20}
		u.record(used, wanted, now)
	}
	all.idle = unchanged == len(c.Shards)
	return len(all.shards) == len(c.Shards)
}

// reading identifies the dataset whose memory was last measured. That is the most expensive part of polling a node.
type reading struct {
	history string
	offset  int64
	at      time.Time
	steady  bool // it was close to the one before, so no background task is freeing memory
}

// current reports whether another measurement can be skipped. It is not skipped for long, since clients' buffers count
// too.
func (r reading) current(info machine.Info, now time.Time) bool {
	return r.steady && r.offset > 0 && r.offset == info.Offset && r.history == info.ReplID && now.Sub(r.at) < 2*peakPeriod
}

func (u *shardUsage) record(used, wanted int64, now time.Time) {
	if now.Sub(u.rotatedAt) >= peakPeriod {
		u.peaks, u.rotatedAt = [2]int64{0, u.peaks[0]}, now
	}
	if wanted >= u.wanted || now.Sub(u.wantedAt) >= wantedPeriod {
		u.wanted, u.wantedAt = wanted, now
	}
	u.used, u.peaks[0] = used, max(u.peaks[0], used+wanted)
}

// memoryWatch is a connection on which a node reports writes that wait for memory. Its goroutine ends with it.
type memoryWatch struct {
	conn   *machine.Conn
	wanted atomic.Int64 // the largest such write since the controller last read it
	ended  atomic.Bool
}

// wantedMemory returns the bytes that a waiting write has needed since the last call, and keeps the node watched.
func (m *member) wantedMemory(c *records.Cache) int64 {
	if m.watch != nil && !m.watch.ended.Load() {
		return m.watch.wanted.Swap(0)
	}
	if m.closeWatch(); !m.up() {
		return 0
	}
	if err := m.openWatch(c); err != nil {
		m.log.Debug("cannot watch the server's memory", "error", err)
	}
	return 0
}

func (m *member) openWatch(c *records.Cache) error {
	conn, err := machine.Connect(m.machine, c, m.id, machine.PollTimeout)
	if err != nil {
		return err
	}
	if _, err = conn.Do(machine.PollTimeout, "CACHESRV", "WATCH-MEMORY"); err == nil {
		err = conn.Socket.SetDeadline(time.Time{})
	}
	if err != nil {
		conn.Socket.Close()
		return err
	}
	w, trigger := &memoryWatch{conn: conn}, m.trigger
	m.watch = w
	engine.Go("memory of a node", m.log, func() {
		defer w.ended.Store(true)
		for {
			reply, err := resp.ReadReply(conn.In)
			if err != nil {
				return
			}
			bytes, _ := reply.(int64)
			w.wanted.Store(max(bytes, 1, w.wanted.Load()))
			trigger()
		}
	})
	return nil
}

func (m *member) closeWatch() {
	if m.watch != nil {
		m.watch.conn.Socket.Close()
		m.watch = nil
	}
}
