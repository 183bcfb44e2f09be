// replicaLink: the connection of one replica, and how it gets the stream.

package redis

import (
	"errors"
	"net"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/changelog"
)

// replicaLink sends the stream to one replica. While it keeps up, its connection's loop copies what is new out of the change log's memory (pump). One that lags behind
// is served by a goroutine (catchUp), which may wait for the replica and for the disk, until it has caught up.
type replicaLink struct {
	e     *Engine
	conn  *engine.Conn
	wish  replicaWish
	psync bool // it is told where it goes on
	since time.Time

	note    peerNote // as it was when the replica connected
	dialect dialect
	filter  *streamFilter // nil: it gets everything; guarded by use

	phase   atomic.Int32
	pace    atomic.Int32
	posted  atomic.Bool  // pump is on its way
	acked   atomic.Int64 // on the engine's clock: when the replica last acknowledged
	answers atomic.Int64 // how often it has
	heard   int64        // bytes that had come from it when the keeper looked last
	quiet   time.Time    // since when no more have

	use    sync.Mutex // held by who uses the reader, and to enter a phase; guards sent and ended
	reader atomic.Pointer[changelog.Reader]
	sent   uint64 // how far the stream has been handed to the connection
	ended  bool

	run  func(*engine.Worker) // pump
	bulk *engine.Bulk         // sends it the snapshot; belongs to the syncPass
}

// The phases of a replica, as INFO names them.
const (
	phaseWaiting int32 = iota // for a snapshot
	phaseWriting              // it is written to a file
	phaseSending              // it gets it
	phaseLoading              // it has it, and has not said so
	phaseOnline
)

var phaseNames = [...]string{"wait_bgsave", "wait_bgsave", "send_bulk", "send_bulk", "online"}

// The paces at which a replica gets the stream.
const (
	paceNone int32 = iota // not yet, or no more
	paceNear
	paceFar
)

const (
	pumpPiece = 64 << 10  // what the loop copies at once
	near      = 256 << 10 // a replica that is no further behind has caught up
)

func newReplicaLink(c *client) *replicaLink {
	l := &replicaLink{e: c.e, conn: c.conn, wish: c.wish, since: time.Now(), quiet: time.Now()}
	l.run = l.pump
	return l
}

// address is where the replica says, or seems, to be.
func (l *replicaLink) address() string {
	if l.wish.address != "" {
		return l.wish.address
	}
	if tcp, ok := l.conn.Remote().(*net.TCPAddr); ok {
		return tcp.IP.String()
	}
	return addr(l.conn.Remote())
}

func (l *replicaLink) name() string { return net.JoinHostPort(l.address(), strconv.Itoa(l.wish.port)) }

// follow makes the reader, which goes on from an offset.
func (l *replicaLink) follow(from uint64) error {
	l.use.Lock()
	defer l.use.Unlock()
	if l.ended {
		return errGoneClient
	}
	reader, err := l.e.changelog.Follow(changelog.Replica, from, l.wakeUp)
	if err == nil {
		l.sent = from
		l.reader.Store(reader)
	}
	return err
}

// enter begins a phase, of which the replica is told with the head. No empty line comes behind that.
func (l *replicaLink) enter(phase int32, head string) bool {
	l.use.Lock()
	defer l.use.Unlock()
	l.phase.Store(phase)
	return head == "" || push(l.conn, head)
}

// beat shows a replica that waits that somebody is there; false: it does not wait.
func (l *replicaLink) beat() bool {
	l.use.Lock()
	defer l.use.Unlock()
	return l.phase.Load() <= phaseWriting && push(l.conn, "\n")
}

// online has the stream sent from now on.
func (l *replicaLink) online() {
	l.acked.Store(int64(l.e.clock()))
	l.phase.Store(phaseOnline)
	l.pace.Store(paceNear)
	l.wakeUp()
	l.e.replicas.judge()
	select {
	case l.e.replicas.joined <- struct{}{}:
	default:
	}
}

// wakeUp has the connection's loop look for something new. It is called under the change log's lock.
func (l *replicaLink) wakeUp() {
	if l.pace.Load() == paceNear && l.posted.CompareAndSwap(false, true) {
		l.conn.Post(l.run)
	}
}

// pump copies what is new to the connection, on its loop.
func (l *replicaLink) pump(w *engine.Worker) {
	l.posted.Store(false)
	if l.pace.Load() != paceNear {
		return
	}
	l.use.Lock()
	defer l.use.Unlock()
	if l.ended {
		return
	}
	l.e.replicas.times.note(l.e.changelog.End(), l.e.clock())
	far := l.conn.Stats().OutPending > sendAhead
	for reader := l.reader.Load(); !far; {
		if w.Full() {
			l.wakeUp() // behind what the others on this loop want
			return
		}
		b, held := reader.NextHeld(l.sent + pumpPiece)
		if far = !held; held && b == nil || !l.understands(b) {
			return
		}
		l.conn.FinishReply(w, b, "")
		l.sent += uint64(len(b))
	}
	if l.pace.CompareAndSwap(paceNear, paceFar) {
		l.reader.Load().KeepUnacknowledged(true)
		if !l.e.data.Start("replica catch-up", l.catchUp) {
			l.conn.Kill(errClosing.Error())
		}
	}
}

// catchUp serves a replica that does not take the stream as fast as it grows, from the disk where memory does not have it any more.
func (l *replicaLink) catchUp() {
	for {
		if err := l.conn.AwaitRoom(sendAhead, l.e.replicaPatience(), l.e.data.Stopping()); err != nil {
			l.conn.Kill(err.Error())
			return
		}
		m, caughtUp, err := l.next()
		if errors.Is(err, errGoneClient) {
			return
		}
		if err != nil {
			l.e.log.Warn("Replica fell too far behind: its offset is no longer in the replication backlog. It needs a full sync", "replica", l.name(), "error", err)
			l.conn.Kill(err.Error())
			return
		}
		if caughtUp {
			l.reader.Load().KeepUnacknowledged(false)
			l.pace.CompareAndSwap(paceFar, paceNear)
			l.wakeUp()
			return
		}
		sent := l.conn.Send(m)
		if m.Release(); !sent {
			return
		}
	}
}

// next is what the replica gets next, as a message that the caller releases. It is nil with caughtUp or an error.
func (l *replicaLink) next() (m *engine.Message, caughtUp bool, err error) {
	l.use.Lock()
	defer l.use.Unlock()
	if l.ended {
		return nil, false, errGoneClient
	}
	if l.e.changelog.End()-l.sent < near && l.reader.Load().Held() {
		return nil, true, nil
	}
	some, err := l.reader.Load().Next(l.sent + pumpPiece)
	if !l.understands(some) {
		return nil, false, errGoneClient
	}
	l.sent += uint64(len(some))
	if len(some) == 0 || err != nil {
		return nil, len(some) == 0, err
	}
	return l.conn.Server().CopyMessage(some), false, nil
}

// end lets go of the stream: what it gives is the reader of a replica that had all data. Whoever uses the reader is waited for.
func (l *replicaLink) end() *changelog.Reader {
	l.pace.Store(paceNone)
	l.use.Lock()
	defer l.use.Unlock()
	reader := l.reader.Load()
	if l.ended || reader == nil {
		l.ended = true
		return nil
	}
	l.ended = true
	if l.phase.Load() != phaseOnline || l.filter != nil && l.filter.missing != 0 {
		reader.Close()
		return nil
	}
	return reader
}

// acknowledged is told by the replica, on its loop. The first time after a snapshot between marks it says that it has found the end of it.
func (l *replicaLink) acknowledged(written, synced uint64) {
	l.acked.Store(int64(l.e.clock()))
	if l.answers.Add(1) == 1 && (l.note.loads > 0 || l.note.modules != 0) && !l.conn.Killed() && l.phase.Load() >= phaseLoading {
		l.e.replicas.peers.set(l.name(), peerNote{loads: l.note.loads, modules: l.note.modules}) // it has loaded them
	}
	reader := l.reader.Load()
	if reader == nil {
		return
	}
	if written > reader.Written() {
		reader.SetWritten(written)
	}
	if synced > reader.Synced() {
		reader.SetSynced(synced)
	}
	if l.phase.CompareAndSwap(phaseLoading, phaseOnline) {
		l.e.log.Info("Synchronization with replica succeeded", "replica", l.name())
		l.online()
	}
	l.e.group.barrier.Update()
	l.e.replicas.acknowledged()
}

// lag is how long the replica has not acknowledged anything.
func (l *replicaLink) lag() time.Duration { return l.e.clock() - time.Duration(l.acked.Load()) }

// look ends a link on which nothing comes, and shows one that waits that somebody is there. A replica that loads sends empty lines.
func (l *replicaLink) look(patience time.Duration) {
	if l.beat() {
		return
	}
	if st := l.conn.Stats(); st.BytesIn != l.heard {
		l.heard, l.quiet = st.BytesIn, time.Now()
	}
	if l.phase.Load() == phaseSending {
		l.quiet = time.Now() // who does not take the snapshot is given up by who sends it
	} else if time.Since(l.quiet) > patience {
		l.e.log.Warn("Disconnecting timedout replica", "replica", l.name())
		l.conn.Kill("no acknowledgement for repl-timeout")
		return
	}
	if l.phase.Load() == phaseOnline && l.ignoresExpiry() {
		l.refuseTimed()
	}
}

// ignoresExpiry tells whether there are fields that expire, of which the replica seems to know nothing.
func (l *replicaLink) ignoresExpiry() bool {
	return l.dialect.features&featureFieldExpiry == 0 && l.e.store.AnyTimed()
}

// refuseTimed ends the link to a replica that would have other data than this server.
func (l *replicaLink) refuseTimed() {
	l.e.log.Error("Cannot replicate to a replica that does not announce support for hash field expiration, which the data uses", "replica", l.name(), "needs", featureFieldExpiry.needs())
	l.conn.Kill("hash field expiration is not supported")
}

func (e *Engine) replicaPatience() time.Duration {
	return time.Duration(e.settings.Int("repl-timeout")) * time.Second
}
