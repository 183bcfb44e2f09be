// The primary's side of replication: full sync, partial resync and the replication stream.

package memcached

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"net"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/internal/buffer"
	"github.com/cachesrv/cachesrv/engine/internal/invalidation"
	"github.com/cachesrv/cachesrv/engine/psync"
)

// replicas manages this server's replicas, with one goroutine for each. The change log is the store's journal only
// while a replica is connected, and for a while afterwards. In a group the log never has a gap: the store writes to it
// on the primary, and the replication link on a replica.
//
// Lock order: journalMu, the store, then mu or the change log's lock.
type replicas struct {
	e    *Engine
	log  *changelog.Log
	stop chan struct{}
	wait sync.WaitGroup

	journalMu  sync.Mutex // held while the journal is set or cleared, which waits for all running requests
	journaling bool       // the change log is the store's journal; guarded by journalMu

	mu        sync.Mutex // guards the fields below, which requests read
	count     int
	idleTimer *time.Timer // stops journaling after a period without replicas
	closed    bool
	acks      map[*engine.Conn]replicaAck // of the connected replicas

	pieces buffer.Pool // of all full syncs, so that the idle buffers of failed ones do not add up
}

// replicaAck is the offset that a replica has acknowledged, with the name by which its group knows it.
type replicaAck struct {
	name     string
	identity psync.Identity
	pos      uint64
}

// ackedOffset returns the offset that a replica has acknowledged, 0 if it is not connected.
func (r *replicas) ackedOffset(name string) (pos uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, a := range r.acks {
		if a.name == name && r.e.group.IsMemberAt(name, a.identity) {
			pos = max(pos, a.pos)
		}
	}
	return pos
}

// acknowledge records a REPLCONF ACK.
func (r *replicas) acknowledge(conn *engine.Conn, ack replicaAck) {
	r.mu.Lock()
	if _, there := r.acks[conn]; there {
		r.acks[conn] = ack
	}
	r.mu.Unlock()
	r.e.group.barrier.Update()
}

const (
	journalRetention = 10 * time.Minute // how long journaling continues without replicas
	sendAhead        = 1 << 20
	pingInterval     = 10 * time.Second

	// The replication backlog is a 20th of the memory limit, within bounds.
	backlogDivisor         = 20
	minBacklog, maxBacklog = 1 << 20, 16 << 20

	// A connected replica may lag by an 8th of the memory limit, within bounds; beyond that it needs a full sync. As much
	// again may wait in a syncBuffer. In a small container it is less, so that both fit beside the items.
	lagDivisor     = 8
	minLag, maxLag = 8 << 20, 128 << 20
)

func (r *replicas) backlog() int64 { return backlogFor(r.e.store.MaxMemory()) }

func backlogFor(limit int64) int64 {
	if limit == 0 {
		return maxBacklog
	}
	return max(minBacklog, min(limit/backlogDivisor, maxBacklog))
}

func (r *replicas) lagLimit() int64 {
	limit := r.e.store.MaxMemory()
	if limit == 0 {
		return maxLag
	}
	lag := max(minLag, min(limit/lagDivisor, maxLag))
	if container := r.e.store.Container(); container > 0 { // a third each for the log, a syncBuffer, and their garbage
		lag = min(lag, max((core.DataLimit(container)-limit)/3, minLag/2))
	}
	return lag
}

func (r *replicas) init(e *Engine) {
	r.e, r.log, r.stop, r.acks = e, changelog.New(), make(chan struct{}), map[*engine.Conn]replicaAck{}
	r.log.OnRelease(e.dropped)
	r.log.SetMaxMemory(e.store.MaxMemory)
	r.pieces.MaxMemory = e.store.MaxMemory
	e.conf.OnChange("maxmemory", func(string) {
		if r.log.Keeps() > 0 {
			r.log.SetBacklog(backlogFor(e.conf.Int("maxmemory"))) // the store may not have the new limit yet
		}
	})
}

// join registers a replica, or returns false if replicas are not accepted. The store must not be held.
func (r *replicas) join(conn *engine.Conn) bool {
	r.journalMu.Lock()
	defer r.journalMu.Unlock()
	if !r.enter(conn) {
		return false
	}
	r.startJournal()
	return true
}

// startJournal makes the change log the store's journal. journalMu is held.
func (r *replicas) startJournal() {
	if !r.journaling {
		r.log.SetBacklog(r.backlog())
		r.e.store.SetJournal(r.log)
		r.journaling = true
	}
}

// promote branches the history for a member that becomes the primary of its group. Its link has ended.
func (r *replicas) promote() {
	r.journalMu.Lock()
	defer r.journalMu.Unlock()
	if r.log.History().ID == "" { // an incomplete full sync continues no history
		r.log.Interrupt()
	} else {
		r.log.Promote()
	}
	r.startJournal()
}

func (r *replicas) enter(conn *engine.Conn) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		return false
	}
	r.count++
	r.acks[conn] = replicaAck{}
	r.wait.Add(1)
	if r.idleTimer != nil {
		r.idleTimer.Stop()
	}
	return true
}

// connected returns the number of connected replicas.
func (r *replicas) connected() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.count
}

func (r *replicas) leave(conn *engine.Conn) {
	defer r.wait.Done()
	defer r.e.group.barrier.Update()
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.acks, conn)
	if r.count--; r.count == 0 && !r.closed && !r.e.group.on {
		r.idleTimer = time.AfterFunc(journalRetention, func() { engine.Go("end of the change log", r.e.log, r.stopJournalIfIdle) })
	}
}

// stopJournalIfIdle stops journaling unless a replica has connected. A later replica needs a full sync.
func (r *replicas) stopJournalIfIdle() {
	r.journalMu.Lock()
	defer r.journalMu.Unlock()
	if r.connected() == 0 { // journalMu keeps new replicas out
		r.stopJournal()
	}
}

// stopJournal detaches the change log from the store. journalMu is held, and no replica is connected.
func (r *replicas) stopJournal() {
	if !r.journaling {
		return
	}
	r.e.store.SetJournal(nil)
	if r.journaling = false; r.e.group.on { // clients no longer write here, so the history stays valid
		return
	}
	r.log.SetBacklog(0)
	r.log.Interrupt()
}

// close disconnects all replicas and refuses new ones.
func (r *replicas) close() {
	r.mu.Lock()
	if !r.closed {
		close(r.stop)
	}
	r.closed = true
	if r.idleTimer != nil {
		r.idleTimer.Stop()
	}
	r.mu.Unlock()
	r.wait.Wait()
	r.journalMu.Lock()
	defer r.journalMu.Unlock()
	r.stopJournal()
}

// open accepts replicas again after close.
func (r *replicas) open() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		r.closed, r.stop = false, make(chan struct{})
	}
}

func (r *replicas) timeout() time.Duration {
	return time.Duration(r.e.conf.Int("repl-timeout")) * time.Second
}

// serve replicates to a replica until its connection closes. id and has are its replication ID and offset; id is "?" if
// it has no data.
func (r *replicas) serve(conn *engine.Conn, id string, has uint64) {
	if !r.join(conn) {
		conn.Kill(engine.ErrStopped.Error())
		return
	}
	defer r.leave(conn)
	changes := make(chan struct{}, 1)
	wake := func() {
		select {
		case changes <- struct{}{}:
		default:
		}
	}
	reader, err := r.resync(conn, id, has, wake)
	if err == nil {
		err = r.stream(conn, reader, changes)
		reader.Close()
	}
	conn.Kill(err.Error())
	r.e.log.Info("replica disconnected", "replica", conn.Remote().String(), "why", err)
}

// resync starts a partial resync if the backlog allows it, and otherwise performs a full sync.
func (r *replicas) resync(conn *engine.Conn, id string, has uint64, wake func()) (*changelog.Reader, error) {
	if h := r.log.History(); h.Has(id, has) {
		if reader, err := r.log.Follow(changelog.Replica, has, wake); err == nil {
			reader.Hold() // as after a full sync, it may lag by more than the backlog
			reader.Seek(has)
			reader.HoldMost(uint64(r.lagLimit()))
			r.e.log.Info("partial resync of a replica accepted", "replica", conn.Remote().String(), "offset", has)
			conn.Push([]byte("+CONTINUE " + h.ID + "\r\n"))
			return reader, nil
		}
	}
	r.e.log.Info("starting a full sync of a replica", "replica", conn.Remote().String())
	for {
		reader, err := r.fullSync(conn, wake)
		if !errors.Is(err, core.ErrBusy) {
			return reader, err
		}
		conn.Push([]byte("\n")) // a keepalive, while another replica's full sync runs
		select {
		case <-r.stop:
			return nil, engine.ErrStopped
		case <-time.After(time.Second):
		}
	}
}

var errReplicaTooSlow = errors.New("the replica cannot keep up with the write rate")

// syncBuffer collects the items of a full sync. A client that modifies an unsent item adds it first, and must not wait
// for the network.
type syncBuffer struct {
	tags *invalidation.Capture
	most int64

	pool *buffer.Pool // of the pieces: one growing buffer would leave several times its size as garbage

	mu   sync.Mutex // guards the fields below
	full [][]byte   // the pieces before out, oldest first
	size int64      // their capacity
	out  []byte
	item itemRecord
}

// begin adds what precedes the items. The store is held exclusively.
func (c *syncBuffer) begin(e *Engine) {
	c.out = changelog.AppendCommand(c.out, [][]byte{wordFlush, strconv.AppendInt(nil, e.flusher.moment(), 10)})
	c.out, c.tags = e.invalidator.appendPrefixes(c.out), e.invalidator.tags.Capture(nil)
}

func (c *syncBuffer) add(_ int, it core.Item) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.size > c.most {
		return errReplicaTooSlow
	}
	if need := len(it.Name()) + len(it.Value()) + itemFraming; cap(c.out)-len(c.out) < need {
		if len(c.out) > 0 {
			c.full, c.size = append(c.full, c.out), c.size+int64(cap(c.out))
		}
		c.out = c.pool.Get(max(need, syncPiece))
	}
	c.out = changelog.AppendCommand(c.out, c.item.of(it))
	c.out = appendTags(c.out, it.Name(), c.tags.Take(0, it.Name()))
	return nil
}

const (
	syncPiece   = 64 << 10
	itemFraming = 192 // bytes of a record besides its key and value, at most
)

// take removes the oldest piece; nil if there is none.
func (c *syncBuffer) take() (b []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.full) == 0 {
		b, c.out = c.out, nil
		return b
	}
	b, c.full[0] = c.full[0], nil
	c.full, c.size = c.full[1:], c.size-int64(cap(b))
	return b
}

// fullSync sends a snapshot of all items, and returns a reader of the changes made since.
func (r *replicas) fullSync(conn *engine.Conn, wake func()) (reader *changelog.Reader, err error) {
	ctx, cancel := context.WithCancelCause(context.Background())
	defer cancel(nil)
	c := &syncBuffer{most: r.lagLimit(), pool: &r.pieces}
	var from uint64
	snapshot, err := r.e.store.Snapshot(func() {
		r.log.Reselect()
		reader, from = r.log.FollowNew(changelog.Replica, wake), r.log.End()
		c.begin(r.e)
	}, c.add)
	if err != nil {
		return nil, err
	}
	defer c.tags.Release()
	reader.HoldMost(uint64(c.most))
	var random [20]byte
	_, _ = rand.Read(random[:]) // it never fails
	mark := hex.EncodeToString(random[:])
	to := conn.Bulk(r.timeout(), r.stop)
	defer to.Close()
	if _, err := to.Write([]byte("+FULLRESYNC " + r.log.History().ID + " " + strconv.FormatUint(from, 10) + "\r\n$EOF:" + mark + "\r\n")); err != nil {
		cancel(err)
	}
	send := func() {
		for b := c.take(); b != nil && ctx.Err() == nil; b = c.take() {
			if _, err := to.Write(b); err != nil {
				cancel(err)
			}
			c.pool.Put(b)
		}
	}
	snapshot.Between = send
	if err = snapshot.Run(ctx); err == nil {
		send()
		err = context.Cause(ctx)
	} else if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	if err != nil {
		reader.Close()
		return nil, err
	}
	if _, err := to.Write([]byte(mark)); err != nil {
		reader.Close()
		return nil, err
	}
	return reader, nil
}

// stream sends changes, and a PING when there are none. The replica acknowledges once a second, and is disconnected
// after repl-timeout without doing so.
func (r *replicas) stream(conn *engine.Conn, reader *changelog.Reader, changes <-chan struct{}) error {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	lastReceived, lastSent, in := time.Now(), time.Now(), int64(-1)
	at := reader.Written()
	for {
		began := time.Now()
		if err := conn.AwaitRoom(sendAhead, r.timeout(), r.stop); err != nil {
			return err
		}
		lastReceived = lastReceived.Add(time.Since(began)) // the connection is not read while its output is blocked
		b, err := reader.Next(^uint64(0))
		if err != nil {
			return err
		}
		if len(b) > 0 {
			m := conn.Server().CopyMessage(b)
			conn.Send(m)
			m.Release()
			at += uint64(len(b))
			reader.SetWritten(at)
			lastSent = time.Now()
		}
		if st := conn.Stats(); st.BytesIn != in {
			lastReceived, in = time.Now(), st.BytesIn
		} else if time.Since(lastReceived) > r.timeout() {
			return errors.New("the replica timed out")
		}
		if time.Since(lastSent) > min(pingInterval, r.timeout()/3) && (!r.e.group.on || r.e.group.Leased()) { // it would make a deposed primary diverge
			r.log.Say([]byte("PING"))
		}
		if len(b) > 0 {
			continue
		}
		select {
		case <-changes:
		case <-tick.C:
		case <-r.stop:
			return engine.ErrStopped
		}
	}
}

const (
	replyNoPrimary  = "-NOMASTERLINK this server is a replica itself"
	replyNotInGroup = "-NOMASTERLINK this server is not in the replica's group at the moment"
)

// exchangeIdentities handles REPLCONF identity: it records the replica's, and returns the reply with this server's.
func (s *session) exchangeIdentities(text []byte) (reply string) {
	replica, err := psync.ParseIdentity(text)
	if err != nil {
		return "-ERR syntax error"
	}
	own, joined := s.e.group.Identity()
	if !s.e.group.on || replica.Member == "" { // a standalone server may follow a member
		own = psync.Identity{Group: s.e.conf.Get("replication-identity")}
	} else if !joined {
		return replyNotInGroup
	}
	s.peerIdentity = replica
	return own.Reply()
}

func (e *Engine) takesReplicas() bool {
	return !e.replica.Load().follows() && (!e.group.on || e.group.isPrimary.Load())
}

// fromReplica handles one request of a replica. Replicas use the Redis handshake, which is unambiguous because no
// Memcached request starts with *.
func (s *session) fromReplica(in []byte) int {
	var list [8][]byte
	words, n, err := changelog.CutCommand(in, list[:0])
	if err != nil || n == 0 && len(in) > maxLine {
		s.close("invalid replication request")
		return 0
	}
	if n == 0 || len(words) == 0 {
		return n
	}
	reply := "+OK"
	switch word := string(bytes.ToUpper(words[0])); {
	case word == "AUTH" && len(words) > 1:
		name := []byte{}
		if len(words) > 2 {
			name = words[1]
		}
		if s.authed = s.e.auth.check(name, words[len(words)-1]); !s.authed {
			reply = "-WRONGPASS authentication failure"
		}
	case s.c.Unix() && (word == "INFO" || word == "REPLICAOF"):
		reply = s.order(word, words[1:])
	case s.c.Unix() && word == "ASCLIENT":
		s.actAsClient()
	case s.e.auth.required && !s.authed:
		reply = "-NOAUTH Authentication required."
	case word == "PING":
		reply = "+memcached" // PONG would make a probe take this server for Redis
	case word == "REPLCONF" && len(words) > 1:
		switch value := string(words[len(words)-1]); strings.ToLower(string(words[1])) {
		case "ack":
			pos, _ := strconv.ParseUint(value, 10, 63)
			s.e.replicas.acknowledge(s.c, replicaAck{net.JoinHostPort(s.peerHost, s.peerPort), s.peerIdentity, pos})
			return n
		case "listening-port":
			s.peerPort = value
		case "ip-address":
			s.peerHost = value
		case "identity":
			reply = s.exchangeIdentities(words[len(words)-1])
		case "history":
			if reply, s.peerHistory = replyNoPrimary, true; s.e.takesReplicas() {
				reply = lineageOf(s.e.replicas.log).reply()
			}
		}
	case word == "PSYNC" && len(words) == 3:
		if !s.e.takesReplicas() {
			reply = replyNoPrimary
			break
		}
		if !s.e.group.AdmitsReplica(s.peerIdentity) {
			reply = replyNotInGroup
			break
		}
		s.settle()
		s.c.SetClass(engine.Replica)
		s.c.SetIdleExempt(true)
		id, conn := string(words[1]), s.c
		if !s.peerHistory && id != s.e.replicas.log.History().ID { // an older replica would keep reporting its old id
			id = "?"
		}
		next, _ := strconv.ParseUint(string(words[2]), 10, 63)
		engine.Go("replica", s.e.log, func() { s.e.replicas.serve(conn, id, max(next, 1)-1) })
		return n
	default:
		reply = "-ERR unknown command"
	}
	s.c.Push([]byte(reply + "\r\n"))
	return n
}
