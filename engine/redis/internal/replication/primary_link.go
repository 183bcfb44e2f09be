// replicaLink: the connection of one replica, and how it gets the stream.

package replication

import (
	"errors"
	"net"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// ReplicaLink sends the stream to one replica. While it keeps up, its connection's loop copies what is new out of the change log's memory (pump). One that lags behind
// is served by a goroutine (catchUp), which may wait for the replica and for the disk, until it has caught up.
type ReplicaLink struct {
	mgr       *Manager
	conn      *engine.Conn
	Handshake Handshake
	psync     bool // it is told where it goes on
	since     time.Time

	note    peerNote // as it was when the replica connected
	dialect dialect
	filter  *streamFilter // nil: it gets everything; guarded by use

	Phase       atomic.Int32
	mode        atomic.Int32
	posted      atomic.Bool  // pump is on its way
	Acked       atomic.Int64 // on the engine's clock: when the replica last acknowledged
	ackCount    atomic.Int64 // how often it has
	bytesIn     int64        // bytes that had come from it when the keeper looked last
	silentSince time.Time    // since when no more have

	use    sync.Mutex // held by who uses the reader, and to enter a phase; guards sent and ended
	Reader atomic.Pointer[changelog.Reader]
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
	PhaseOnline
)

var phaseNames = [...]string{"wait_bgsave", "wait_bgsave", "send_bulk", "send_bulk", "online"}

// The paces at which a replica gets the stream.
const (
	modeIdle int32 = iota // not yet, or no more
	modeLive
	modeCatchUp
)

const (
	PumpPiece     = 64 << 10  // what the loop copies at once
	caughtUpBytes = 256 << 10 // a replica that is no further behind has caught up
)

func newReplicaLink(c Request) *ReplicaLink {
	l := &ReplicaLink{mgr: c.mgr, conn: c.Conn, Handshake: c.handshake, since: time.Now(), silentSince: time.Now()}
	l.run = l.pump
	return l
}

// address is where the replica says, or seems, to be.
func (l *ReplicaLink) address() string {
	if l.Handshake.address != "" {
		return l.Handshake.address
	}
	if tcp, ok := l.conn.Remote().(*net.TCPAddr); ok {
		return tcp.IP.String()
	}
	return command.Addr(l.conn.Remote())
}

func (l *ReplicaLink) name() string {
	return net.JoinHostPort(l.address(), strconv.Itoa(l.Handshake.Port))
}

// follow makes the reader, which goes on from an offset.
func (l *ReplicaLink) follow(from uint64) error {
	l.use.Lock()
	defer l.use.Unlock()
	if l.ended {
		return engine.ErrGone
	}
	reader, err := l.mgr.Changes.Follow(changelog.Replica, from, l.wakeUp)
	if err == nil {
		l.sent = from
		l.Reader.Store(reader)
	}
	return err
}

// enter begins a phase, of which the replica is told with the head. No empty line comes behind that.
func (l *ReplicaLink) enter(phase int32, head string) bool {
	l.use.Lock()
	defer l.use.Unlock()
	l.Phase.Store(phase)
	return head == "" || push(l.conn, head)
}

// heartbeat shows a replica that waits that somebody is there; false: it does not wait.
func (l *ReplicaLink) heartbeat() bool {
	l.use.Lock()
	defer l.use.Unlock()
	return l.Phase.Load() <= phaseWriting && push(l.conn, "\n")
}

// online has the stream sent from now on.
func (l *ReplicaLink) online() {
	l.Acked.Store(int64(l.mgr.clock()))
	l.Phase.Store(PhaseOnline)
	l.mode.Store(modeLive)
	l.wakeUp()
	l.mgr.Primary.countGood()
	select {
	case l.mgr.Primary.joined <- struct{}{}:
	default:
	}
}

// wakeUp has the connection's loop look for something new. It is called under the change log's lock.
func (l *ReplicaLink) wakeUp() {
	if l.mode.Load() == modeLive && l.posted.CompareAndSwap(false, true) {
		l.conn.Post(l.run)
	}
}

// pump copies what is new to the connection, on its loop.
func (l *ReplicaLink) pump(w *engine.Worker) {
	l.posted.Store(false)
	if l.mode.Load() != modeLive {
		return
	}
	l.use.Lock()
	defer l.use.Unlock()
	if l.ended {
		return
	}
	l.mgr.Primary.times.note(l.mgr.Changes.End(), l.mgr.clock())
	far := l.conn.Stats().OutPending > SendAhead
	for reader := l.Reader.Load(); !far; {
		if w.Full() {
			l.wakeUp() // behind what the others on this loop want
			return
		}
		b, held := reader.NextHeld(l.sent + PumpPiece)
		if far = !held; held && b == nil || !l.understands(b) {
			return
		}
		l.conn.FinishReply(w, b, "")
		l.sent += uint64(len(b))
	}
	if l.mode.CompareAndSwap(modeLive, modeCatchUp) {
		l.Reader.Load().KeepUnacknowledged(true)
		if !l.mgr.data.Start("replica catch-up", l.catchUp) {
			l.conn.Kill(engine.ErrStopped.Error())
		}
	}
}

// catchUp serves a replica that does not take the stream as fast as it grows, from the disk where memory does not have it any more.
func (l *ReplicaLink) catchUp() {
	for {
		if err := l.conn.AwaitRoom(SendAhead, l.mgr.Timeout(), l.mgr.data.Stopping()); err != nil {
			l.conn.Kill(err.Error())
			return
		}
		m, caughtUp, err := l.next()
		if errors.Is(err, engine.ErrGone) {
			return
		}
		if err != nil {
			l.mgr.log.Warn("Replica fell too far behind: its offset is no longer in the replication backlog. It needs a full sync", "replica", l.name(), "error", err)
			l.conn.Kill(err.Error())
			return
		}
		if caughtUp {
			l.Reader.Load().KeepUnacknowledged(false)
			l.mode.CompareAndSwap(modeCatchUp, modeLive)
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
func (l *ReplicaLink) next() (m *engine.Message, caughtUp bool, err error) {
	l.use.Lock()
	defer l.use.Unlock()
	if l.ended {
		return nil, false, engine.ErrGone
	}
	if l.mgr.Changes.End()-l.sent < caughtUpBytes && l.Reader.Load().Held() {
		return nil, true, nil
	}
	some, err := l.Reader.Load().Next(l.sent + PumpPiece)
	if !l.understands(some) {
		return nil, false, engine.ErrGone
	}
	l.sent += uint64(len(some))
	if len(some) == 0 || err != nil {
		return nil, len(some) == 0, err
	}
	return l.conn.Server().CopyMessage(some), false, nil
}

// end lets go of the stream: what it gives is the reader of a replica that had all data. Whoever uses the reader is waited for.
func (l *ReplicaLink) end() *changelog.Reader {
	l.mode.Store(modeIdle)
	l.use.Lock()
	defer l.use.Unlock()
	reader := l.Reader.Load()
	if l.ended || reader == nil {
		l.ended = true
		return nil
	}
	l.ended = true
	if l.Phase.Load() != PhaseOnline || l.filter != nil && l.filter.missing != 0 {
		reader.Close()
		return nil
	}
	return reader
}

// acknowledged is told by the replica, on its loop. The first time after a snapshot between marks it says that it has found the end of it.
func (l *ReplicaLink) acknowledged(written, synced uint64) {
	l.Acked.Store(int64(l.mgr.clock()))
	if l.ackCount.Add(1) == 1 && (l.note.loads > 0 || l.note.modules != 0) && !l.conn.Killed() && l.Phase.Load() >= phaseLoading {
		l.mgr.Primary.peers.set(l.name(), peerNote{loads: l.note.loads, modules: l.note.modules}) // it has loaded them
	}
	reader := l.Reader.Load()
	if reader == nil {
		return
	}
	if written > reader.Written() {
		reader.SetWritten(written)
	}
	if synced > reader.Synced() {
		reader.SetSynced(synced)
	}
	if l.Phase.CompareAndSwap(phaseLoading, PhaseOnline) {
		l.mgr.log.Info("Synchronization with replica succeeded", "replica", l.name())
		l.online()
	}
	l.mgr.Group.Barrier.Update()
	l.mgr.host.Acknowledged()
}

// sinceAck is how long the replica has not acknowledged anything.
func (l *ReplicaLink) sinceAck(now time.Duration) time.Duration {
	return now - time.Duration(l.Acked.Load())
}

// checkTimeout ends a link on which nothing comes, and shows one that waits that somebody is there. A replica that loads sends empty lines.
func (l *ReplicaLink) checkTimeout(patience time.Duration) {
	if l.heartbeat() {
		return
	}
	if st := l.conn.Stats(); st.BytesIn != l.bytesIn {
		l.bytesIn, l.silentSince = st.BytesIn, time.Now()
	}
	if l.Phase.Load() == phaseSending {
		l.silentSince = time.Now() // who does not take the snapshot is given up by who sends it
	} else if time.Since(l.silentSince) > patience {
		l.mgr.log.Warn("Disconnecting timedout replica", "replica", l.name())
		l.conn.Kill("no acknowledgement for repl-timeout")
		return
	}
	if l.Phase.Load() == PhaseOnline && l.ignoresExpiry() {
		l.refuseTimed()
	}
}

// ignoresExpiry tells whether there are fields that expire, of which the replica seems to know nothing.
func (l *ReplicaLink) ignoresExpiry() bool {
	return l.dialect.features&featureFieldExpiry == 0 && l.mgr.store.AnyTimed()
}

// refuseTimed ends the link to a replica that would have other data than this server.
func (l *ReplicaLink) refuseTimed() {
	l.mgr.log.Error("Cannot replicate to a replica that does not announce support for hash field expiration, which the data uses", "replica", l.name(), "needs", featureFieldExpiry.needs())
	l.conn.Kill("hash field expiration is not supported")
}

func (mgr *Manager) Timeout() time.Duration {
	return time.Duration(mgr.settings.Int("repl-timeout")) * time.Second
}
