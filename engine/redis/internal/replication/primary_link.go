// ReplicaLink: the connection of one replica, and the delivery of the stream to it.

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

// ReplicaLink sends the stream to one replica. While the replica keeps up, the connection's event loop copies new data
// from the change log's memory (pump). A lagging replica is served until it has caught up by a goroutine (catchUp),
// which may block on the replica and on the disk.
type ReplicaLink struct {
	mgr       *Manager
	conn      *engine.Conn
	Handshake Handshake
	psync     bool // PSYNC, not SYNC: the reply includes the position
	since     time.Time

	note    peerNote // as it was when the replica connected
	dialect dialect
	filter  *streamFilter // nil if the replica supports everything; guarded by use

	sentModules atomic.Uint32 // the features of the module values in its full sync

	Phase       atomic.Int32
	mode        atomic.Int32
	posted      atomic.Bool  // pump is scheduled
	holding     atomic.Bool  // it waits for local replicas: see hold
	Acked       atomic.Int64 // time of the last ACK, on the engine's clock
	ackCount    atomic.Int64 // number of ACKs
	bytesIn     int64        // bytes received as of the last checkTimeout
	silentSince time.Time    // when bytesIn last changed
	checked     time.Time    // when bytesIn was last compared

	use    sync.Mutex // held to use the reader and to enter a phase; guards sent and ended
	Reader atomic.Pointer[changelog.Reader]
	sent   uint64 // offset up to which the stream was passed to the connection
	ended  bool

	run  func(*engine.Worker) // pump
	bulk *engine.Bulk         // sends the snapshot; owned by the syncPass
}

// The phases of a replica, as INFO reports them.
const (
	phaseWaiting int32 = iota // waiting for a snapshot
	phaseWriting              // the snapshot is being written to a file
	phaseSending              // the snapshot is being sent
	phaseLoading              // the snapshot was sent, but is not yet acknowledged
	PhaseOnline
)

var phaseNames = [...]string{"wait_bgsave", "wait_bgsave", "send_bulk", "send_bulk", "online"}

// The modes of stream delivery.
const (
	modeIdle int32 = iota // not started, or ended
	modeLive
	modeCatchUp
)

const (
	PumpPiece     = 64 << 10  // bytes that the event loop copies at a time
	caughtUpBytes = 256 << 10 // a replica within this distance has caught up
)

func newReplicaLink(c Request) *ReplicaLink {
	l := &ReplicaLink{mgr: c.mgr, conn: c.Conn, Handshake: c.handshake, since: time.Now(), silentSince: time.Now(), checked: time.Now()}
	l.run = l.pump
	return l
}

// address returns the replica's announced address, or else that of its connection. A region has only its name.
func (l *ReplicaLink) address() string {
	if l.remote() {
		return l.Handshake.region
	}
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

// follow creates the reader, starting at an offset.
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

// enter starts a phase and sends its header to the replica. No keepalive newline can follow that header.
func (l *ReplicaLink) enter(phase int32, head string) bool {
	l.use.Lock()
	defer l.use.Unlock()
	l.Phase.Store(phase)
	return head == "" || push(l.conn, head)
}

// heartbeat sends a keepalive newline to a replica that waits for its snapshot. It returns false if none was sent.
func (l *ReplicaLink) heartbeat() bool {
	l.use.Lock()
	defer l.use.Unlock()
	return l.Phase.Load() <= phaseWriting && push(l.conn, "\n")
}

// online starts sending the stream.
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

// wakeUp schedules pump on the connection's event loop. It is called under the change log's lock.
func (l *ReplicaLink) wakeUp() {
	if l.mode.Load() == modeLive && !l.holding.Load() && l.posted.CompareAndSwap(false, true) {
		l.conn.Post(l.run)
	}
}

// pump copies new stream data to the connection. It runs on the connection's event loop.
func (l *ReplicaLink) pump(w *engine.Worker) {
	l.posted.Store(false)
	if l.mode.Load() != modeLive {
		return
	}
	limit, byReplica := l.sendLimit()
	l.use.Lock()
	defer l.use.Unlock()
	if l.ended {
		return
	}
	l.mgr.Primary.times.note(l.mgr.Changes.End(), l.mgr.clock())
	far := l.conn.Stats().OutPending > SendAhead
	for reader := l.Reader.Load(); !far; {
		if w.Full() {
			l.wakeUp() // yield to the other connections of this loop
			return
		}
		b, held := reader.NextHeld(min(l.sent+PumpPiece, limit))
		if held && b == nil && l.remote() {
			l.hold(byReplica)
		}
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

// catchUp serves a replica that reads more slowly than the stream grows, from disk if the data is no longer in memory.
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

// next returns the next part of the stream as a message that the caller releases. It is nil with caughtUp or an error.
func (l *ReplicaLink) next() (m *engine.Message, caughtUp bool, err error) {
	limit, _ := l.sendLimit()
	l.use.Lock()
	defer l.use.Unlock()
	if l.ended {
		return nil, false, engine.ErrGone
	}
	if l.mgr.Changes.End()-l.sent < caughtUpBytes && l.Reader.Load().Held() {
		return nil, true, nil
	}
	some, err := l.Reader.Load().Next(min(l.sent+PumpPiece, limit))
	if !l.understands(some) {
		return nil, false, engine.ErrGone
	}
	l.sent += uint64(len(some))
	if len(some) == 0 || err != nil {
		return nil, len(some) == 0, err
	}
	return l.conn.Server().CopyMessage(some), false, nil
}

// end detaches the link from the stream, waiting for any use of the reader to finish. It returns the reader if the
// replica had completed its sync and can resume.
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

// acknowledged handles an ACK, on the connection's event loop. The first ACK after a diskless sync confirms that the
// replica has found the EOF mark.
func (l *ReplicaLink) acknowledged(written, synced uint64) {
	l.Acked.Store(int64(l.mgr.clock()))
	if l.ackCount.Add(1) == 1 && (l.note.loads > 0 || l.provenModules() != 0) && !l.conn.Killed() && l.Phase.Load() >= phaseLoading {
		l.mgr.Primary.peers.set(l.name(), peerNote{loads: l.note.loads, modules: l.provenModules()}) // it has loaded them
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

// sinceAck returns the time since the replica's last acknowledgement.
func (l *ReplicaLink) sinceAck(now time.Duration) time.Duration {
	return now - time.Duration(l.Acked.Load())
}

// checkTimeout closes a silent link, and sends a keepalive to a replica that waits for its snapshot. A loading replica
// sends newlines.
func (l *ReplicaLink) checkTimeout(timeout time.Duration) {
	if l.heartbeat() {
		return
	}
	if st := l.conn.Stats(); st.BytesIn != l.bytesIn {
		silent := time.Duration(0)
		if since := l.sinceAck(l.mgr.clock()); since < time.Since(l.checked) { // the primary may have skipped ticks
			silent = max(0, since-replicaTick)
		}
		l.bytesIn, l.silentSince = st.BytesIn, time.Now().Add(-silent)
	}
	l.checked = time.Now()
	if l.Phase.Load() == phaseSending {
		l.silentSince = time.Now() // the sender of the snapshot has its own timeout
	} else if time.Since(l.silentSince) > timeout {
		l.mgr.log.Warn("Disconnecting timedout replica", "replica", l.name())
		l.conn.Kill("no acknowledgement for repl-timeout")
		return
	}
	if l.Phase.Load() == PhaseOnline && l.ignoresExpiry() {
		l.refuseTimed()
	}
}

// ignoresExpiry reports whether the data has hash fields with a TTL, which the replica does not appear to support.
func (l *ReplicaLink) ignoresExpiry() bool {
	return l.dialect.features&command.FeatureFieldExpiry == 0 && l.mgr.store.AnyTimed()
}

// refuseTimed disconnects a replica that would diverge because it lacks hash field expiration.
func (l *ReplicaLink) refuseTimed() {
	l.mgr.log.Error("Cannot replicate to a replica that does not announce support for hash field expiration, which the data uses", "replica", l.name(), "needs", serversWith(command.FeatureFieldExpiry))
	l.conn.Kill("hash field expiration is not supported")
}

func (mgr *Manager) Timeout() time.Duration {
	return time.Duration(mgr.settings.Int("repl-timeout")) * time.Second
}
