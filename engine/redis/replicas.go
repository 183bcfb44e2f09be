// replicas: the servers that follow this one.

package redis

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/changelog"
)

// replicas belongs to the engine. While there are none, and have been none for repl-backlog-ttl, or this server is the only one of its group, the change log is fed only for the
// append-only file.
//
// Locks: stream, then the store, then mu, then the change log's and those of connections.
type replicas struct {
	e *Engine

	stream sync.Mutex  // held by who begins to follow the stream, and by who changes which stream there is
	fed    atomic.Bool // the change log is fed for replicas; changed under stream

	mu      sync.Mutex // guards what follows
	list    []*replicaLink
	left    []leftReader
	alone   time.Time // since when there are none
	syncing bool      // full syncs are under way, or waited for
	tries   map[string]syncTry

	judging sync.Mutex // outside of mu: what judge decides is of the latest moment
	waits   ackWaits
	wake    chan struct{} // for the goroutine of full syncs
	good    atomic.Int64  // replicas that are near enough for min-replicas-to-write
	asked   atomic.Uint64 // where the stream last asked for acknowledgements
	pinged  time.Time     // the keeper's
	figures syncFigures
	noted   string        // the keeper's: what the list of replicas in the data directory says
	joined  chan struct{} // wakes the keeper for that
	hand    handover
	peers   peerNotes
	times   streamTimes
}

// syncFigures count for INFO.
type syncFigures struct {
	full, partial, refused atomic.Int64
	sent, received         atomic.Int64 // bytes, by links that have ended
	failed                 atomic.Int64 // commands of the primary
}

// leftReader keeps the stream for a replica whose connection has ended: it will be back.
type leftReader struct {
	name   string
	reader *changelog.Reader
	since  time.Time
}

const (
	replicaTick = time.Second // how often replicas are looked at
	mostLeft    = 8           // replicas for which the stream is kept after they have gone

	// leastBacklog is kept in memory whatever repl-backlog-size says, unless that is more than a part of maxmemory: with the original's default of 1 MB
	// a short break of the link would often cost a full sync.
	leastBacklog     = 16 << 20
	backlogOfMemory  = 20
	backlogLeastPart = 1 << 20
)

func (r *replicas) init(e *Engine) {
	r.e, r.wake, r.joined, r.tries = e, make(chan struct{}, 1), make(chan struct{}, 1), map[string]syncTry{}
	for _, name := range []string{"repl-backlog-size", "maxmemory"} {
		e.settings.OnChange(name, func(string) {
			r.stream.Lock()
			defer r.stream.Unlock()
			if r.fed.Load() {
				e.changelog.SetBacklog(r.backlog())
			}
		})
	}
	for _, name := range []string{"min-replicas-to-write", "min-replicas-max-lag"} {
		e.settings.OnChange(name, func(string) { r.judge() })
	}
	r.judge()
}

// backlog is how much of the stream is kept in memory.
func (r *replicas) backlog() int64 {
	least := int64(leastBacklog)
	if most := r.e.store.MaxMemory(); most > 0 {
		least = max(backlogLeastPart, min(least, most/backlogOfMemory))
	}
	return max(r.e.settings.Int("repl-backlog-size"), least)
}

// feed has the change log get all changes, and keep a backlog. stream is held, the store is not.
func (r *replicas) feed() bool {
	if r.fed.Load() {
		return true
	}
	r.e.changelog.follow()
	r.e.changelog.SetBacklog(r.backlog())
	r.mu.Lock()
	r.alone = time.Now()
	r.mu.Unlock()
	if !r.e.data.StartLoop("replicas", r.keep) {
		r.e.changelog.unfollow()
		return false
	}
	r.fed.Store(true)
	return true
}

// rest ends feed when nobody has followed for long enough. A replica that comes back later gets all data.
func (r *replicas) rest() (ended bool) {
	ttl := time.Duration(r.e.settings.Int("repl-backlog-ttl")) * time.Second
	if _, _, follows := r.e.follower.primary(); ttl == 0 || follows || !r.stream.TryLock() {
		return false
	}
	defer r.stream.Unlock()
	r.mu.Lock()
	// Elections compare positions in the history, so it goes on for as long as the group has another server.
	busy := len(r.list) > 0 || r.e.group.replicas() > 0 || time.Since(r.alone) < ttl && !r.e.group.single()
	r.mu.Unlock()
	if busy {
		return false
	}
	r.forgetLeft()
	r.e.changelog.SetBacklog(0)
	r.e.changelog.unfollow()
	r.fed.Store(false)
	r.forget()
	return true
}

// keep looks after the replicas until there have been none for long.
func (r *replicas) keep() {
	tick := time.NewTicker(replicaTick)
	defer tick.Stop()
	for {
		select {
		case <-r.e.data.Stopping():
			r.forgetLeft()
			return
		case <-r.joined:
			r.note()
			continue
		case <-tick.C:
		}
		r.look()
		if r.rest() {
			return
		}
	}
}

// look does what is due every second.
func (r *replicas) look() {
	patience := time.Duration(r.e.settings.Int("repl-timeout")) * time.Second
	links := r.links()
	r.times.note(r.e.changelog.End(), r.e.clock())
	for _, l := range links {
		l.look(patience)
	}
	period := time.Duration(r.e.settings.Int("repl-ping-replica-period")) * time.Second
	if len(links) > 0 && time.Since(r.pinged) >= period-replicaTick/2 && r.e.changelog.Say([]byte("PING")) {
		r.pinged = time.Now()
	}
	r.closeLeft("")
	r.judge()
	r.note()
}

// links are those that there are.
func (r *replicas) links() []*replicaLink {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.list)
}

// online are those that have the data and get its changes, as ROLE lists them.
func (r *replicas) online() []*replicaLink {
	return slices.DeleteFunc(r.links(), func(l *replicaLink) bool { return l.phase.Load() != phaseOnline })
}

// add takes a replica in; false: it has hung up already, and nobody would remove it any more.
func (r *replicas) add(l *replicaLink) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	l.use.Lock()
	defer l.use.Unlock()
	if !l.ended {
		r.list = append(r.list, l)
	}
	return !l.ended
}

// remove lets go of one that has gone. The stream is kept for it a while if it had all data.
func (r *replicas) remove(l *replicaLink, reader *changelog.Reader) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if i := slices.Index(r.list, l); i >= 0 {
		r.list = slices.Delete(r.list, i, i+1)
		r.figures.sent.Add(l.conn.Stats().BytesOut)
		r.alone = time.Now()
	}
	if reader == nil {
		return
	}
	reader.Seek(reader.Written())
	if r.left = append(r.left, leftReader{l.name(), reader, time.Now()}); len(r.left) > mostLeft {
		r.left[0].reader.Close()
		r.left = slices.Delete(r.left, 0, 1)
	}
}

// closeLeft gives up what is kept for one that is back, for those that have been gone for repl-backlog-ttl, and for those that would need more than may be kept.
func (r *replicas) closeLeft(back string) {
	after := time.Duration(r.e.settings.Int("repl-backlog-ttl")) * time.Second
	end := r.e.changelog.End()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.left = slices.DeleteFunc(r.left, func(l leftReader) bool {
		if l.name != back && (after == 0 || time.Since(l.since) < after) && end-l.reader.Written() < mostSpill {
			return false
		}
		l.reader.Close()
		return true
	})
}

// forgetLeft gives up what is kept for all that have gone.
func (r *replicas) forgetLeft() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, l := range r.left {
		l.reader.Close()
	}
	r.left = nil
}

// drop cuts all replicas and has them let go of the stream before it returns: it goes on as another one. They come again by themselves. It must not be called
// by who is in the store.
func (r *replicas) drop(why string) {
	r.stream.Lock()
	defer r.stream.Unlock()
	for _, l := range r.links() {
		l.conn.Kill(why)
		if reader := l.end(); reader != nil {
			reader.Close()
		}
		r.remove(l, nil)
	}
	r.forgetLeft()
}

// least is how many replicas have to be near for writes to be taken.
func (r *replicas) least() int64 {
	if r.e.settings.Int("min-replicas-max-lag") == 0 {
		return 0
	}
	return r.e.settings.Int("min-replicas-to-write")
}

// judge counts the replicas that are near enough, and refuses writes where there are too few.
func (r *replicas) judge() {
	r.judging.Lock()
	defer r.judging.Unlock()
	least, lag := r.least(), time.Duration(r.e.settings.Int("min-replicas-max-lag"))*time.Second
	good := int64(0)
	for _, l := range r.online() {
		if l.lag() <= lag {
			good++
		}
	}
	if good < least {
		r.e.alert.Or(alertFewReplicas)
	} else {
		r.e.alert.And(^alertFewReplicas)
	}
	r.good.Store(good) // only now: who reads it finds writes refused, or no longer
}

// tooFew tells that writes are refused for want of replicas. Those of a replica are its primary's business.
func (r *replicas) tooFew(alert uint32) bool {
	if alert&alertFewReplicas == 0 {
		return false
	}
	if _, _, follows := r.e.follower.primary(); follows {
		return false
	}
	r.judge() // one may have come just now
	return r.e.alert.Load()&alertFewReplicas != 0
}

// closed is told by a client whose connection has ended.
func (c *client) endLink() {
	l := c.link
	if l == nil {
		return
	}
	c.e.replicas.remove(l, l.end())
	c.e.replicas.judge()
	if c.e.server.Load() != nil {
		c.e.log.Info("Connection with replica lost", "replica", l.name(), "why", c.conn.Why())
	}
}

// push gives a connection a reply from a goroutine that is not its own.
func push(conn *engine.Conn, reply string) bool { return conn.Push([]byte(reply)) }
