// Primary: the replicas of this server and their replication backlog.

package replication

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// Primary manages the replicas of one engine. Once there have been none for repl-backlog-ttl, or if this server is the
// only member of its group, the change log records only for the append-only file.
//
// Lock order: stream, the store, Mu, then the locks of the change log and of connections.
type Primary struct {
	mgr *Manager

	stream sync.Mutex  // held to attach a replica to the stream, and to change the stream's history
	Active atomic.Bool // the change log records for replicas; written under stream

	Mu         sync.Mutex // guards the fields below
	List       []*ReplicaLink
	retained   []retainedReader
	emptySince time.Time // when List became empty
	syncing    bool      // full syncs are running or queued
	backoffs   map[string]syncBackoff

	counting     sync.Mutex    // taken before Mu, so that countGood never stores an outdated result
	wake         chan struct{} // wakes syncAll
	good         atomic.Int64  // replicas that count for min-replicas-to-write
	ackRequested atomic.Uint64 // offset of the last GETACK in the stream
	spooled      atomic.Int64  // numbers the temporary files of full syncs
	pinged       time.Time     // owned by run
	Stats        SyncStats
	savedList    string        // content of the replica list in the data directory; owned by run
	joined       chan struct{} // wakes run to save the replica list
	Failover     failoverState
	peers        peerNotes
	times        streamTimes
}

// SyncStats holds counters for INFO.
type SyncStats struct {
	Full, Partial, Refused atomic.Int64
	Sent, Received         atomic.Int64 // bytes on closed links
	Failed                 atomic.Int64 // commands from the primary that could not be applied
}

// retainedReader retains the stream for a disconnected replica, which is expected to reconnect.
type retainedReader struct {
	name   string
	reader *changelog.Reader
	since  time.Time
}

const (
	replicaTick = time.Second // interval of replica maintenance
	maxRetained = 8           // disconnected replicas for which the stream is retained

	// minBacklog is the minimum backlog regardless of repl-backlog-size, unless it exceeds a fraction of maxmemory.
	// With Redis's default of 1 MB, a short disconnection would often cause a full sync.
	minBacklog           = 16 << 20
	backlogMemoryDivisor = 20
	minLimitedBacklog    = 1 << 20
)

func (r *Primary) init(mgr *Manager) {
	r.mgr, r.wake, r.joined, r.backoffs = mgr, make(chan struct{}, 1), make(chan struct{}, 1), map[string]syncBackoff{}
	for _, name := range []string{"repl-backlog-size", "maxmemory"} {
		mgr.settings.OnChange(name, func(string) {
			r.stream.Lock()
			defer r.stream.Unlock()
			if r.Active.Load() {
				mgr.Changes.SetBacklog(r.backlog())
			}
		})
	}
	for _, name := range []string{"min-replicas-to-write", "min-replicas-max-lag"} {
		mgr.settings.OnChange(name, func(string) { r.countGood() })
	}
	for _, name := range []string{"min-replicas-to-write", "min-replicas-max-lag", "repl-timeout", "repl-ping-replica-period", "repl-idle-ack-period"} {
		mgr.settings.OnChange(name, func(string) { mgr.store.Wake() }) // idleLimit depends on them
	}
	r.countGood()
}

// backlog returns the size of the replication backlog in memory.
func (r *Primary) backlog() int64 {
	least := int64(minBacklog)
	if most := r.mgr.store.MaxMemory(); most > 0 {
		least = max(minLimitedBacklog, min(least, most/backlogMemoryDivisor))
	}
	return max(r.mgr.settings.Int("repl-backlog-size"), least)
}

// activate makes the change log record every change and keep a backlog. The caller holds stream, but not the store.
func (r *Primary) activate() bool {
	if r.Active.Load() {
		return true
	}
	r.mgr.Changes.AddReader()
	r.mgr.Changes.SetBacklog(r.backlog())
	r.Mu.Lock()
	r.emptySince = time.Now()
	r.Mu.Unlock()
	if !r.mgr.data.StartLoop("replicas", r.run) {
		r.mgr.Changes.RemoveReader()
		return false
	}
	r.Active.Store(true)
	return true
}

// stopIfIdle undoes activate when no replica has been connected for long enough. A replica that reconnects later needs
// a full sync.
func (r *Primary) stopIfIdle() (ended bool) {
	ttl := time.Duration(r.mgr.settings.Int("repl-backlog-ttl")) * time.Second
	if _, _, follows := r.mgr.Replica.PrimaryAddr(); ttl == 0 || follows || r.mgr.Global.Member() || !r.stream.TryLock() {
		return false
	}
	defer r.stream.Unlock()
	r.Mu.Lock()
	connected, recent := len(r.List) > 0, time.Since(r.emptySince) < ttl
	r.Mu.Unlock() // before the group's state is read: the member takes Mu under its own lock
	// Elections compare replication offsets, so recording continues while the group has another server.
	if connected || r.mgr.Group.replicaCount() > 0 || recent && !r.mgr.Group.soleMember() {
		return false
	}
	r.dropRetained()
	r.mgr.Changes.SetBacklog(0)
	r.mgr.Changes.RemoveReader()
	r.Active.Store(false)
	r.removeList()
	return true
}

// run performs replica maintenance until stopIfIdle or a shutdown ends it.
func (r *Primary) run() {
	tick := r.mgr.store.NewTicker()
	defer tick.Stop()
	for next := tick.Next(0); ; {
		select {
		case <-r.mgr.data.Stopping():
			r.dropRetained()
			return
		case <-r.joined:
			r.saveList()
			continue
		case <-next:
		}
		r.tick()
		if r.stopIfIdle() {
			return
		}
		next = tick.Next(r.idleLimit())
	}
}

// idleLimit returns how long an idle primary can go without tick: until the next PING or timeout. It is 0 unless
// repl-idle-ack-period is set, since a primary that is woken by an ACK every second would gain little.
func (r *Primary) idleLimit() time.Duration {
	links := r.links()
	if r.mgr.idleAckPeriod() <= replicaTick || r.minReplicas() > 0 || len(links) == 0 {
		return 0
	}
	limit := time.Duration(r.mgr.settings.Int("repl-ping-replica-period"))*time.Second + replicaTick/2 - time.Since(r.pinged)
	for _, l := range links {
		if l.Phase.Load() != PhaseOnline {
			return 0
		}
		limit = min(limit, time.Duration(r.mgr.settings.Int("repl-timeout"))*time.Second-time.Since(l.silentSince))
	}
	return limit
}

// tick performs the maintenance that runs every second.
func (r *Primary) tick() {
	timeout := time.Duration(r.mgr.settings.Int("repl-timeout")) * time.Second
	links := r.links()
	r.times.note(r.mgr.Changes.End(), r.mgr.clock())
	for _, l := range links {
		l.checkTimeout(timeout)
	}
	period := time.Duration(r.mgr.settings.Int("repl-ping-replica-period")) * time.Second
	if len(links) > 0 && time.Since(r.pinged) >= period-replicaTick/2 && r.mgr.Changes.Say([]byte("PING")) {
		r.pinged = time.Now()
	}
	r.pruneRetained("")
	r.countGood()
	r.saveList()
}

// links returns a copy of the list of replicas, including the links of other regions.
func (r *Primary) links() []*ReplicaLink {
	r.Mu.Lock()
	defer r.Mu.Unlock()
	return slices.Clone(r.List)
}

// localLinks returns the replicas in this region.
func (r *Primary) localLinks() []*ReplicaLink {
	return slices.DeleteFunc(r.links(), (*ReplicaLink).remote)
}

// Online returns the local replicas that have completed their sync and receive the stream, as ROLE lists them.
func (r *Primary) Online() []*ReplicaLink {
	return slices.DeleteFunc(r.localLinks(), func(l *ReplicaLink) bool { return l.Phase.Load() != PhaseOnline })
}

// Add registers a replica. It returns false if the replica has already disconnected, since it would never be removed.
func (r *Primary) Add(l *ReplicaLink) bool {
	r.Mu.Lock()
	defer r.Mu.Unlock()
	l.use.Lock()
	defer l.use.Unlock()
	if !l.ended {
		r.List = append(r.List, l)
		r.mgr.store.Wake()
	}
	return !l.ended
}

// remove unregisters a disconnected replica. If it had completed its sync, the stream is retained for it for a while.
func (r *Primary) remove(l *ReplicaLink, reader *changelog.Reader) {
	r.Mu.Lock()
	defer r.Mu.Unlock()
	if i := slices.Index(r.List, l); i >= 0 {
		r.List = slices.Delete(r.List, i, i+1)
		r.Stats.Sent.Add(l.conn.Stats().BytesOut)
		r.emptySince = time.Now()
	}
	if reader == nil {
		return
	}
	reader.Seek(reader.Written())
	if r.retained = append(r.retained, retainedReader{l.name(), reader, time.Now()}); len(r.retained) > maxRetained {
		r.retained[0].reader.Close()
		r.retained = slices.Delete(r.retained, 0, 1)
	}
}

// pruneRetained releases the stream retained for the reconnected replica back, for replicas disconnected for
// repl-backlog-ttl, and for those that are maxSpill or more behind.
func (r *Primary) pruneRetained(back string) {
	after := time.Duration(r.mgr.settings.Int("repl-backlog-ttl")) * time.Second
	end := r.mgr.Changes.End()
	r.Mu.Lock()
	defer r.Mu.Unlock()
	r.retained = slices.DeleteFunc(r.retained, func(l retainedReader) bool {
		if l.name != back && (after == 0 || time.Since(l.since) < after) && end-l.reader.Written() < maxSpill {
			return false
		}
		l.reader.Close()
		return true
	})
}

// dropRetained releases the stream retained for all disconnected replicas.
func (r *Primary) dropRetained() {
	r.Mu.Lock()
	defer r.Mu.Unlock()
	for _, l := range r.retained {
		l.reader.Close()
	}
	r.retained = nil
}

// Drop disconnects all replicas and closes their readers before it returns, because the stream continues with another
// history. The replicas reconnect automatically. The caller must not hold the store.
func (r *Primary) Drop(why string) {
	r.stream.Lock()
	defer r.stream.Unlock()
	for _, l := range r.links() {
		l.conn.Kill(why)
		if reader := l.end(); reader != nil {
			reader.Close()
		}
		r.remove(l, nil)
	}
	r.dropRetained()
}

// minReplicas returns the number of good replicas required to accept writes.
func (r *Primary) minReplicas() int64 {
	if r.mgr.settings.Int("min-replicas-max-lag") == 0 {
		return 0
	}
	return r.mgr.settings.Int("min-replicas-to-write")
}

// countGood counts the replicas within min-replicas-max-lag, and refuses writes if there are too few.
func (r *Primary) countGood() {
	r.counting.Lock()
	defer r.counting.Unlock()
	least, lag := r.minReplicas(), time.Duration(r.mgr.settings.Int("min-replicas-max-lag"))*time.Second
	good := int64(0)
	for _, l := range r.Online() {
		if l.sinceAck(r.mgr.clock()) <= lag {
			good++
		}
	}
	if good < least {
		r.mgr.alert.Or(command.AlertFewReplicas)
	} else {
		r.mgr.alert.And(^command.AlertFewReplicas)
	}
	r.good.Store(good) // last, so that the alert is up to date for any reader of the new count
}

// TooFew reports whether writes are refused for lack of good replicas. A replica or a head leaves that check to the
// writable primary.
func (r *Primary) TooFew(alert uint32) bool {
	if alert&command.AlertFewReplicas == 0 {
		return false
	}
	if _, _, follows := r.mgr.Replica.PrimaryAddr(); follows || r.mgr.Replica.IsHead() {
		return false
	}
	r.countGood() // a replica may have just come online
	return r.mgr.alert.Load()&command.AlertFewReplicas != 0
}

// Close is called when the client's connection has closed.
func (c Request) Close() {
	l := c.Link
	if l == nil {
		return
	}
	c.mgr.Primary.remove(l, l.end())
	c.mgr.Primary.countGood()
	if c.mgr.host.Server() != nil {
		c.mgr.log.Info("Connection with replica lost", "replica", l.name(), "why", c.Conn.Why())
	}
}

// push sends a reply from a goroutine other than the connection's event loop.
func push(conn *engine.Conn, reply string) bool { return conn.Push([]byte(reply)) }
