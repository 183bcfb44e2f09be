// primaryLink: the connection to one primary, re-established whenever it fails.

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

// stage is the state of a link, as ROLE reports it.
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

// primaryLink is owned by its run goroutine. Other goroutines only read the atomic fields and call end.
type primaryLink struct {
	mgr  *Manager
	f    *Replica
	host string
	port int

	upstream *globalConfig // nil unless this is the link of a head to the primary region
	failover bool          // request the target's promotion; it must continue from this server's data
	outcome  func(error)   // called once with the result of the first attempt; nil: retry until success
	restore  bool          // the source is a replica from which this server recovers its data
	outside  bool          // a setting names the source, so it is not a member of this server's group
	own      bool          // this server has been writing the data as a primary

	before <-chan struct{} // closed when the previous link has ended; nil if there was none
	quit   chan struct{}
	ended  chan struct{}

	state     atomic.Int32 // stage
	conn      atomic.Pointer[psync.Conn]
	id        atomic.Uint64               // client ID of the connection
	ran       atomic.Pointer[engine.Conn] // counts the commands received; set from stageConnected on
	since     atomic.Int64                // when the link went down, in Unix nanoseconds
	read      atomic.Uint64               // offset received so far
	total     atomic.Int64                // size of the incoming full sync; 0 if unknown
	from      atomic.Int64                // bytes received on the connection before the transfer started
	receiving atomic.Bool                 // a transfer is in progress

	failure atomic.Pointer[string] // why the last attempt has ended
	refusal atomic.Pointer[string] // why a full sync from this primary is refused; nil if it is not
	valkey  bool                   // the last full sync was written by Valkey; owned by the link's goroutine
	crowded bool                   // a full sync did not fit beside the old data; likewise
	repairs syncBackoff            // full syncs after writes that could not be applied

	proof *psync.Proof // of the last handshake, outside of a group

	tries     int    // consecutive failed attempts
	ackWanted bool   // the primary has sent GETACK
	lastError string // the last error logged
}

func (l *primaryLink) stage() stage { return stage(l.state.Load()) }

func (l *primaryLink) enter(s stage) {
	l.state.Store(int32(s))
	l.f.inSync.Store(s == stageConnected)
}

// end stops the link asynchronously. Once the caller has then acquired Replica.Step, no more of the stream is applied.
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

// ErrSuperseded ends a link after the server has changed its primary or been promoted.
var ErrSuperseded = errors.New("the server no longer replicates from this primary")

// Bounds of the exponential reconnect backoff. Jitter spreads out replicas that lost the same primary.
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
		backoff := min(minRetryDelay<<min(l.tries, 10), maxRetryDelay)
		if l.mgr.Global.ReadOnly() && l.refusal.Load() == nil && !errors.Is(err, errEmptyUpstream) && !errors.Is(err, errEmptyPrimary) {
			backoff = min(backoff, upstreamRetryDelay)
		}
		l.tries++
		select {
		case <-time.After(max(backoff/2+rand.N(backoff), l.repairDelay())):
		case <-l.quit:
		case <-l.mgr.data.Stopping():
		}
	}
	l.reportOutcome(ErrSuperseded)
}

// repairDelay spaces out the full syncs of a replica that diverges repeatedly, since each one puts load on the primary.
func (l *primaryLink) repairDelay() time.Duration {
	if !l.f.needsFullSync() {
		return 0
	}
	l.repairs = l.repairs.next()
	return l.repairs.delay()
}

// reportOutcome reports the result to the caller that waits for a failover or a recovery.
func (l *primaryLink) reportOutcome(err error) {
	if l.outcome != nil {
		l.outcome(err)
		l.outcome = nil
	}
	l.failover = false
}

// report logs an error, suppressing most repetitions.
func (l *primaryLink) report(err error) {
	text := err.Error()
	l.failure.Store(&text)
	if errors.Is(err, errReplicaFault) || l.mgr.Group.NoteHandshake(l.address(), err) || text == l.lastError && l.tries%32 != 0 {
		return
	}
	l.lastError = text
	l.mgr.log.Warn("Replication link to the primary is down. Retrying", "primary", l.address(), "error", err, "tries", l.tries)
}

func (l *primaryLink) address() string { return net.JoinHostPort(l.host, strconv.Itoa(l.port)) }

func (l *primaryLink) timeout() time.Duration {
	return time.Duration(l.mgr.settings.Int("repl-timeout")) * time.Second
}

// endWith cancels ctx and closes the connection when the server stops or the link ends, which unblocks any wait for the
// primary. release stops watching.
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

// connect opens a connection, with TLS if it is configured.
func (l *primaryLink) connect(ctx context.Context) (net.Conn, error) {
	conn, err := l.mgr.host.Server().System().Dial(ctx, l.mgr.settings.Get("bind-source-addr"), l.address())
	if err != nil || l.upstream != nil || !l.mgr.settings.Bool("tls-replication") {
		return conn, err
	}
	secure, err := l.secure(ctx, conn)
	if err != nil {
		_ = conn.Close()
		return nil, err
	}
	return secure, nil
}

// dial opens the connection and stores it, so that end can close it.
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
	if l.over() { // end may have run before the connection was stored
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

// attempt connects and replicates until the connection ends. It always returns an error.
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
		hello.Address, hello.Port = m.Host(), m.Port() // the address that identifies this server in the group
	}
	if l.upstream != nil {
		hello.User, hello.Password, hello.Alternate = l.upstream.user, l.upstream.password, ""
	}
	if l.f.inherits() && (!l.own || log.End() > 0) {
		hello.ID, hello.Offset, hello.Ask = history.ID, log.End(), l.own || l.f.managed()
		hello.Former, hello.FormerEnd = history.Former().ID, history.Former().End
	}
	if hello.Proof, err = l.nextProof(); err != nil {
		return err
	}
	hello.Full = l.f.needsFullSync()
	hello.Proceed = func(a *psync.Answer) error { return l.vetPrimary(conn, &hello, a) }
	a, err := conn.Greet(&hello)
	if err == nil {
		l.mgr.Group.NoteHandshake(l.address(), nil)
	}
	if l.failover && err == nil { // the target is promoted even if it requires a full sync; avoid split brain
		l.reportOutcome(nil)
	}
	switch {
	case err == nil && !a.Full:
		err = l.partialResync(conn, a)
	case err == nil:
		err = l.fullResync(conn, a, &hello)
	}
	if l.outcome != nil && err != nil { // the caller decides what happens next: an automatic retry would request a full sync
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

// nextProof returns what the server at the link's address must prove; nil if the address suffices.
func (l *primaryLink) nextProof() (*psync.Proof, error) {
	switch g := &l.mgr.Group; {
	case g.On && !l.outside:
		return g.LinkProof(l.host)
	case g.On, l.upstream != nil: // another cache, which the credentials identify
		return nil, nil
	}
	l.proof = psync.ConfiguredProof(l.mgr.settings.Get("replication-identity"), l.proof)
	return l.proof, nil
}

// partialResync resumes the stream after +CONTINUE.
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

// PrimaryConn is a connection to the primary, which may close at any time.
type PrimaryConn struct {
	*psync.Conn
	ID  uint64       // client ID
	Ran *engine.Conn // counts the commands received
}

// Conn returns the connection to the primary, or nil if the link is down or this server is a primary.
func (f *Replica) Conn() *PrimaryConn {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.link == nil || f.link.upstream != nil || f.link.stage() != stageConnected {
		return nil
	}
	conn := f.link.conn.Load()
	if conn == nil {
		return nil
	}
	return &PrimaryConn{conn, f.link.id.Load(), f.link.ran.Load()}
}
