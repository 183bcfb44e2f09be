// replicas: the servers that follow this one.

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

// Primary belongs to the engine. While there are none, and have been none for repl-backlog-ttl, or this server is the only one of its group, the change log is fed only for the
// append-only file.
//
// Locks: stream, then the store, then mu, then the change log's and those of connections.
type Primary struct {
	mgr *Manager

	stream sync.Mutex  // held by who begins to follow the stream, and by who changes which stream there is
	Active atomic.Bool // the change log is fed for replicas; changed under stream

	Mu         sync.Mutex // guards what follows
	List       []*ReplicaLink
	retained   []retainedReader
	emptySince time.Time // since when there are none
	syncing    bool      // full syncs are under way, or waited for
	backoffs   map[string]syncBackoff

	counting     sync.Mutex    // outside of mu: what judge decides is of the latest moment
	wake         chan struct{} // for the goroutine of full syncs
	good         atomic.Int64  // replicas that are near enough for min-replicas-to-write
	ackRequested atomic.Uint64 // where the stream last asked for acknowledgements
	pinged       time.Time     // the keeper's
	Stats        SyncStats
	savedList    string        // the keeper's: what the list of replicas in the data directory says
	joined       chan struct{} // wakes the keeper for that
	Failover     failoverState
	peers        peerNotes
	times        streamTimes
}

// SyncStats count for INFO.
type SyncStats struct {
	Full, Partial, Refused atomic.Int64
	Sent, Received         atomic.Int64 // bytes, by links that have ended
	Failed                 atomic.Int64 // commands of the primary
}

// retainedReader keeps the stream for a replica whose connection has ended: it will be back.
type retainedReader struct {
	name   string
	reader *changelog.Reader
	since  time.Time
}

const (
	replicaTick = time.Second // how often replicas are looked at
	maxRetained = 8           // replicas for which the stream is kept after they have gone

	// minBacklog is kept in memory whatever repl-backlog-size says, unless that is more than a part of maxmemory: with the original's default of 1 MB
	// a short break of the link would often cost a full sync.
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
	r.countGood()
}

// backlog is how much of the stream is kept in memory.
func (r *Primary) backlog() int64 {
	least := int64(minBacklog)
	if most := r.mgr.store.MaxMemory(); most > 0 {
		least = max(minLimitedBacklog, min(least, most/backlogMemoryDivisor))
	}
	return max(r.mgr.settings.Int("repl-backlog-size"), least)
}

// activate has the change log get all changes, and keep a backlog. stream is held, the store is not.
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

// stopIfIdle ends feed when nobody has followed for long enough. A replica that comes back later gets all data.
func (r *Primary) stopIfIdle() (ended bool) {
	ttl := time.Duration(r.mgr.settings.Int("repl-backlog-ttl")) * time.Second
	if _, _, follows := r.mgr.Replica.PrimaryAddr(); ttl == 0 || follows || !r.stream.TryLock() {
		return false
	}
	defer r.stream.Unlock()
	r.Mu.Lock()
	// Elections compare positions in the history, so it goes on for as long as the group has another server.
	busy := len(r.List) > 0 || r.mgr.Group.replicaCount() > 0 || time.Since(r.emptySince) < ttl && !r.mgr.Group.soleMember()
	r.Mu.Unlock()
	if busy {
		return false
	}
	r.dropRetained()
	r.mgr.Changes.SetBacklog(0)
	r.mgr.Changes.RemoveReader()
	r.Active.Store(false)
	r.removeList()
	return true
}

// run looks after the replicas until there have been none for long.
func (r *Primary) run() {
	tick := time.NewTicker(replicaTick)
	defer tick.Stop()
	for {
		select {
		case <-r.mgr.data.Stopping():
			r.dropRetained()
			return
		case <-r.joined:
			r.saveList()
			continue
		case <-tick.C:
		}
		r.tick()
		if r.stopIfIdle() {
			return
		}
	}
}

// tick does what is due every second.
func (r *Primary) tick() {
	patience := time.Duration(r.mgr.settings.Int("repl-timeout")) * time.Second
	links := r.links()
	r.times.note(r.mgr.Changes.End(), r.mgr.clock())
	for _, l := range links {
		l.checkTimeout(patience)
	}
	period := time.Duration(r.mgr.settings.Int("repl-ping-replica-period")) * time.Second
	if len(links) > 0 && time.Since(r.pinged) >= period-replicaTick/2 && r.mgr.Changes.Say([]byte("PING")) {
		r.pinged = time.Now()
	}
	r.pruneRetained("")
	r.countGood()
	r.saveList()
}

// links are those that there are.
func (r *Primary) links() []*ReplicaLink {
	r.Mu.Lock()
	defer r.Mu.Unlock()
	return slices.Clone(r.List)
}

// Online are those that have the data and get its changes, as ROLE lists them.
func (r *Primary) Online() []*ReplicaLink {
	return slices.DeleteFunc(r.links(), func(l *ReplicaLink) bool { return l.Phase.Load() != PhaseOnline })
}

// Add takes a replica in; false: it has hung up already, and nobody would remove it any more.
func (r *Primary) Add(l *ReplicaLink) bool {
	r.Mu.Lock()
	defer r.Mu.Unlock()
	l.use.Lock()
	defer l.use.Unlock()
	if !l.ended {
		r.List = append(r.List, l)
	}
	return !l.ended
}

// remove lets go of one that has gone. The stream is kept for it a while if it had all data.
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

// pruneRetained gives up what is kept for one that is back, for those that have been gone for repl-backlog-ttl, and for those that would need more than may be kept.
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

// dropRetained gives up what is kept for all that have gone.
func (r *Primary) dropRetained() {
	r.Mu.Lock()
	defer r.Mu.Unlock()
	for _, l := range r.retained {
		l.reader.Close()
	}
	r.retained = nil
}

// Drop cuts all replicas and has them let go of the stream before it returns: it goes on as another one. They come again by themselves. It must not be called
// by who is in the store.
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

// minReplicas is how many replicas have to be near for writes to be taken.
func (r *Primary) minReplicas() int64 {
	if r.mgr.settings.Int("min-replicas-max-lag") == 0 {
		return 0
	}
	return r.mgr.settings.Int("min-replicas-to-write")
}

// countGood counts the replicas that are near enough, and refuses writes where there are too few.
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
	r.good.Store(good) // only now: who reads it finds writes refused, or no longer
}

// TooFew tells that writes are refused for want of replicas. Those of a replica are its primary's business.
func (r *Primary) TooFew(alert uint32) bool {
	if alert&command.AlertFewReplicas == 0 {
		return false
	}
	if _, _, follows := r.mgr.Replica.PrimaryAddr(); follows {
		return false
	}
	r.countGood() // one may have come just now
	return r.mgr.alert.Load()&command.AlertFewReplicas != 0
}

// closed is told by a client whose connection has ended.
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

// push gives a connection a reply from a goroutine that is not its own.
func push(conn *engine.Conn, reply string) bool { return conn.Push([]byte(reply)) }
