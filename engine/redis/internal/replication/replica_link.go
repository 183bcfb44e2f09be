// link: the connection to the primary, for as long as the server follows the same one. It is made again whenever it ends.

package replication

import (
	"context"
	"crypto/tls"
	"errors"
	"math/rand/v2"
	"net"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/certs"
	"github.com/cachesrv/cachesrv/engine/psync"
)

// stage is how far a link is, in ROLE's words.
type stage int32

const (
	stageConnect stage = iota
	stageConnecting
	stageHandshake
	stageSync
	stageConnected
)

func (s stage) String() string {
	return [...]string{"connect", "connecting", "handshake", "sync", "connected"}[s]
}

// primaryLink belongs to one goroutine, run; others read what is atomic, and end it.
type primaryLink struct {
	mgr  *Manager
	f    *Replica
	host string
	port int

	failover bool        // the primary is asked to take over, and must go on with this server's data
	outcome  func(error) // told once how the first attempt went; nil: nobody wants to know, and it is tried until it works
	restore  bool        // the primary is a replica, from which this server gets its data back
	own      bool        // the data was changed here until now, as a primary's

	before <-chan struct{} // the link before this one has ended; nil: there was none
	quit   chan struct{}
	ended  chan struct{}

	state     atomic.Int32 // stage
	conn      atomic.Pointer[psync.Conn]
	id        atomic.Uint64               // of it, among the server's connections
	ran       atomic.Pointer[engine.Conn] // counts the commands that came by it; there from stageConnected on
	since     atomic.Int64                // when it went down, Unix ns
	read      atomic.Uint64               // offset of what has come
	total     atomic.Int64                // bytes of the full copy that comes, 0: not known
	from      atomic.Int64                // what the connection had received when it began
	receiving atomic.Bool                 // it does

	refusal atomic.Pointer[string] // why a full sync from this primary is refused; nil: it is not
	valkey  bool                   // the last full sync was written by Valkey; belongs to the link's goroutine
	repairs syncBackoff            // full syncs after writes that could not be applied

	tries     int    // without success since the last one
	ackWanted bool   // the primary wants to know the offset
	lastError string // the last error in the log
}

func (l *primaryLink) stage() stage { return stage(l.state.Load()) }

func (l *primaryLink) enter(s stage) {
	l.state.Store(int32(s))
	l.f.inSync.Store(s == stageConnected)
}

// end has the link end soon. Nothing of the stream is applied after the follower's step has been held once.
func (l *primaryLink) end() {
	close(l.quit)
	if conn := l.conn.Load(); conn != nil {
		_ = conn.Close()
	}
}

func (l *primaryLink) over() bool {
	select {
	case <-l.quit:
		return true
	case <-l.mgr.data.Stopping():
		return true
	default:
		return false
	}
}

// ErrSuperseded ends a link whose server follows somebody else by now, or nobody.
var ErrSuperseded = errors.New("the server no longer replicates from this primary")

// How long a link rests before it is made again: at first hardly, then twice as long each time. Some chance keeps replicas apart that have lost the same primary.
const (
	minRetryDelay = 100 * time.Millisecond
	maxRetryDelay = 10 * time.Second
)

func (l *primaryLink) run() {
	defer close(l.ended)
	if l.before != nil {
		<-l.before
	}
	for !l.over() {
		err := engine.Catch("link to the primary", l.mgr.log, l.attempt)
		if l.stage() == stageConnected {
			l.since.Store(time.Now().UnixNano())
		}
		l.conn.Store(nil)
		if l.over() {
			break
		}
		if errors.Is(err, engine.ErrPanic) && !errors.Is(err, errReplicaFault) { // the data may not match the offset
			err = l.diverge(err)
		}
		l.enter(stageConnect)
		l.report(err)
		rest := min(minRetryDelay<<min(l.tries, 10), maxRetryDelay)
		l.tries++
		select {
		case <-time.After(max(rest/2+rand.N(rest), l.repairDelay())):
		case <-l.quit:
		case <-l.mgr.data.Stopping():
		}
	}
	l.reportOutcome(ErrSuperseded)
}

// repairDelay spaces out the full syncs of a replica that diverges again and again, since each one loads the primary.
func (l *primaryLink) repairDelay() time.Duration {
	if !l.f.hasDiverged() {
		return 0
	}
	l.repairs = l.repairs.next()
	return l.repairs.delay()
}

// reportOutcome tells whoever waits for a failover how it went.
func (l *primaryLink) reportOutcome(err error) {
	if l.outcome != nil {
		l.outcome(err)
		l.outcome = nil
	}
	l.failover = false
}

// report writes an error to the log; the same one only now and then.
func (l *primaryLink) report(err error) {
	text := err.Error()
	if errors.Is(err, errReplicaFault) || text == l.lastError && l.tries%32 != 0 {
		return
	}
	l.lastError = text
	l.mgr.log.Warn("Replication link to the primary is down. Retrying", "primary", l.address(), "error", err, "tries", l.tries)
}

func (l *primaryLink) address() string { return net.JoinHostPort(l.host, strconv.Itoa(l.port)) }

func (l *primaryLink) timeout() time.Duration {
	return time.Duration(l.mgr.settings.Int("repl-timeout")) * time.Second
}

// endWith has whatever waits for the primary give up when the server stops, or follows somebody else: the connection is closed. release ends that.
func (l *primaryLink) endWith() (ctx context.Context, release func()) {
	ctx, cancel := context.WithCancel(context.Background())
	engine.Go("end of the link", l.mgr.log, func() {
		select {
		case <-l.quit:
		case <-l.mgr.data.Stopping():
		case <-ctx.Done():
			return
		}
		cancel()
		if conn := l.conn.Load(); conn != nil {
			_ = conn.Close()
		}
	})
	return ctx, cancel
}

// Connect makes a connection.
func (l *primaryLink) connect(ctx context.Context) (net.Conn, error) {
	conn, err := l.mgr.host.Server().System().Dial(ctx, l.mgr.settings.Get("bind-source-addr"), l.address())
	if err != nil || !l.mgr.settings.Bool("tls-replication") {
		return conn, err
	}
	secure, err := l.secure(ctx, conn)
	if err != nil {
		_ = conn.Close()
		return nil, err
	}
	return secure, nil
}

// dial makes the connection that end closes.
func (l *primaryLink) dial(ctx context.Context) (*psync.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, l.timeout())
	defer cancel()
	conn, err := l.connect(ctx)
	if err != nil {
		return nil, err
	}
	c := psync.New(conn, l.timeout)
	if s := l.mgr.host.Server(); s != nil {
		l.id.Store(s.NextID())
	}
	l.conn.Store(c)
	if l.over() { // end may have come before it was there to be closed
		_ = c.Close()
		return nil, ErrSuperseded
	}
	return c, nil
}

func (l *primaryLink) secure(ctx context.Context, conn net.Conn) (net.Conn, error) {
	s := l.mgr.settings
	files := certs.Files{Cert: s.Get("tls-client-cert-file"), Key: s.Get("tls-client-key-file"), KeyPass: s.Get("tls-client-key-file-pass"),
		CA: s.Get("tls-ca-cert-file"), CADir: s.Get("tls-ca-cert-dir"), Protocols: s.Get("tls-protocols")}
	if files.Cert == "" {
		files.Cert, files.Key, files.KeyPass = s.Get("tls-cert-file"), s.Get("tls-key-file"), s.Get("tls-key-file-pass")
	}
	config, err := files.Client()
	if err != nil {
		return nil, err
	}
	secure := tls.Client(conn, config)
	return secure, secure.HandshakeContext(ctx)
}

// attempt makes the link and follows the primary until it ends, which is an error in any case.
func (l *primaryLink) attempt() error {
	l.enter(stageConnecting)
	ctx, release := l.endWith()
	defer release()
	conn, err := l.dial(ctx)
	if err != nil {
		return err
	}
	defer conn.Close()
	defer func() { l.mgr.Primary.Stats.Received.Add(conn.Received()) }()
	l.enter(stageHandshake)
	log := l.mgr.Changes.Log
	history, s := log.History(), l.mgr.settings
	hello := psync.Hello{User: s.Get("masteruser"), Password: s.Get("masterauth"), Alternate: s.Get("masterauth-alternate"), Port: l.f.AnnouncedPort(), Address: s.Get("replica-announce-ip"), Failover: l.failover, Restore: l.restore,
		Odd: func(what string) { l.mgr.log.Info("(Non critical) " + what) }}
	if m := l.mgr.Group.Present(); m != nil {
		hello.Address, hello.Port = m.Host(), m.Port() // by which the group knows this server
	}
	if l.f.inherits() && (!l.own || log.End() > 0) {
		hello.ID, hello.Offset, hello.Ask = history.ID, log.End(), l.own || l.f.managed()
		hello.Former, hello.FormerEnd = history.Former().ID, history.Former().End
	}
	hello.Full = l.f.hasDiverged()
	if l.refusal.Load() != nil { // retry the copy first: the primary need not send its data only to be refused again
		hello.Proceed = func(a *psync.Answer) error { return l.saveUnique(&hello, a) }
	}
	a, err := conn.Greet(&hello)
	if l.failover && err == nil { // it has taken over, also where it sends all data: there must not be two primaries
		l.reportOutcome(nil)
	}
	switch {
	case err == nil && !a.Full:
		err = l.partialResync(conn, a)
	case err == nil:
		err = l.fullResync(conn, a, &hello)
	}
	if l.outcome != nil && err != nil { // what comes next is for who wanted it: by itself the link would be tried again, and ask for all data
		l.reportOutcome(err)
		select {
		case <-l.quit:
		case <-l.mgr.data.Stopping():
		}
		return ErrSuperseded
	}
	if err != nil {
		return err
	}
	l.reportOutcome(nil)
	return l.stream(conn)
}

// partialResync takes the stream up where it ended: +CONTINUE.
func (l *primaryLink) partialResync(conn *psync.Conn, a *psync.Answer) error {
	log := l.mgr.Changes.Log
	former := log.History().ID
	if a.ID == "" {
		a.ID = former
	}
	l.f.Step.Lock()
	if l.over() {
		l.f.Step.Unlock()
		return ErrSuperseded
	}
	log.Rename(a.ID)
	l.f.Step.Unlock()
	if a.ID != former {
		l.mgr.Primary.Drop("the replication ID changed")
	}
	l.own = false
	l.f.clearUnique()
	l.mgr.log.Info("Partial resync with the primary succeeded", "primary", l.address(), "offset", a.Offset, "id", l.mgr.Changes.History().ID)
	return nil
}

// PrimaryConn is a connection to the primary, which may end at any time.
type PrimaryConn struct {
	*psync.Conn
	ID  uint64       // among the server's connections
	Ran *engine.Conn // counts the commands that came by it
}

// Conn is the connection while the link is up, nil on a primary.
func (f *Replica) Conn() *PrimaryConn {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.link == nil || f.link.stage() != stageConnected {
		return nil
	}
	conn := f.link.conn.Load()
	if conn == nil {
		return nil
	}
	return &PrimaryConn{conn, f.link.id.Load(), f.link.ran.Load()}
}
