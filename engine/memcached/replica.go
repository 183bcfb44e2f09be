// The replica's side of replication: the link to the primary, and applying its stream.

package memcached

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/certs"
	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/psync"
)

// replica keeps a copy of a primary's items. Outside a group, failover needs no coordination: when the primary is
// unreachable, the first client write to this server ends replication, so a primary that restarts empty erases nothing.
// In a group, the members elect the primary and clients cannot write to a replica.
//
// The replica is the store's journal in order to detect client writes; replicated changes are not recorded. Everything
// else runs on the goroutine of run.
type replica struct {
	e       *Engine
	primary string
	grouped bool
	stop    context.CancelFunc
	ended   chan struct{}

	up          atomic.Bool   // the link is up
	primaryLost atomic.Bool   // a full sync has completed, and the link is down
	clientWrote chan struct{} // signaled by a client write while primaryLost is set

	// log holds the primary's stream at the primary's offsets, and so the replication position. In a group it is the
	// server's own change log, with a backlog. Elsewhere clients may write, so the position is dropped with the
	// replica.
	log     *changelog.Log
	sending chan struct{} // holds a token while an acknowledgement is sent; no mutex, because that waits for the network

	proof *psync.Proof // of the last handshake, outside of a group

	x            *call  // applies the stream's commands
	forks        []fork // that the stream has not reached yet
	synced       bool   // a full sync has completed
	staleItems   bool   // the items predate the running full sync
	lastError    string
	ackRequested bool // the primary has sent REPLCONF GETACK
}

// follow starts replicating from a primary. The server must not be a replica already.
func (e *Engine) follow(host, port string, grouped bool) {
	r := &replica{e: e, primary: net.JoinHostPort(host, port), grouped: grouped, ended: make(chan struct{}), clientWrote: make(chan struct{}, 1)}
	r.x, r.sending = &call{e: e, tally: &tally{}, tx: e.store.NewTx()}, make(chan struct{}, 1)
	if e.group.on {
		r.log = e.replicas.log
		r.log.SetBacklog(e.replicas.backlog())
	} else {
		r.log = changelog.New()
		r.log.OnRelease(e.dropped)
		r.log.SetMaxMemory(e.store.MaxMemory)
		_ = r.resetPosition() // a new log has no readers
	}
	ctx, cancel := context.WithCancel(context.Background())
	r.stop = cancel
	e.replica.Store(r)
	engine.Go("replica of "+r.primary, e.log, func() { r.run(ctx) })
}

// Load implements engine.Engine. There is no file to load, but the server may join a group or start replicating.
func (e *Engine) Load(done func(error)) {
	e.fitRestored()
	if e.group.on {
		done(e.group.join())
		return
	}
	if address := strings.Fields(e.conf.Get("replicaof")); len(address) == 2 {
		e.follow(address[0], address[1], false)
	}
	done(nil)
}

// close stops replication, and waits until the stream is no longer being applied.
func (r *replica) close() {
	if r != nil {
		r.stop()
		<-r.ended
	}
}

// follows reports whether the server is still a replica.
func (r *replica) follows() bool {
	if r == nil {
		return false
	}
	select {
	case <-r.ended:
		return false
	default:
		return true
	}
}

// Command implements core.Journal: a client has written.
func (r *replica) Command(_ int, words [][]byte) {
	if !r.primaryLost.Load() || string(words[0]) == string(wordVersion) {
		return
	}
	select {
	case r.clientWrote <- struct{}{}:
	default:
	}
}

// Removed implements core.Journal.
func (r *replica) Removed(int, []byte, core.RemoveReason) {}

// position returns the replication ID and offset of the items. The ID is empty if they belong to no history.
func (r *replica) position() changelog.Stretch {
	h, end := logPosition(r.log)
	return changelog.Stretch{ID: h.ID, End: end}
}

// resetPosition discards the replication ID and offset.
func (r *replica) resetPosition() error { return r.log.Adopt(changelog.History{}, 0, -1) }

// The delay before a retry doubles from the first to the longest. It starts low because the replies of a new primary
// wait for its replicas. A retry after a fault may cost a full sync or a large file, so it backs off further.
const (
	firstRetry, longestRetry           = 5 * time.Millisecond, 500 * time.Millisecond
	firstFaultRetry, longestFaultRetry = 250 * time.Millisecond, 16 * time.Second
	faultsForgottenAfter               = time.Minute // of a working link
)

// run replicates, with reconnects, until clients take over or the replica is closed.
func (r *replica) run(ctx context.Context) {
	defer close(r.ended)
	if !r.e.group.on { // a member's items stay frozen between links too
		r.e.holdItems(true) // only the primary expires items
		defer r.e.holdItems(false)
		r.e.store.SetJournal(r)
		defer r.e.store.SetJournal(nil)
	}
	retry, faultRetry := firstRetry, firstFaultRetry
	for ctx.Err() == nil {
		began := time.Now()
		err := r.runLink(ctx)
		if r.up.Swap(false) {
			if time.Since(began) > longestRetry {
				retry = firstRetry
			}
			if time.Since(began) > faultsForgottenAfter {
				faultRetry = firstFaultRetry
			}
		}
		delay := retry
		retry = min(2*retry, longestRetry)
		if errors.Is(err, errFault) {
			delay, faultRetry = faultRetry, min(2*faultRetry, longestFaultRetry)
		} else if text := err.Error(); !r.e.group.NoteHandshake(r.primary, err) && text != r.lastError && ctx.Err() == nil {
			r.lastError = text
			r.e.log.Warn("replication link to the primary is down, retrying", "primary", r.primary, "error", err)
		}
		r.primaryLost.Store(r.synced && !r.grouped)
		select {
		case <-ctx.Done():
		case <-time.After(delay/2 + rand.N(delay)):
		case <-r.clientWrote:
			r.e.log.Warn("the primary is unreachable and clients are writing to this server: replication stopped", "primary", r.primary)
			r.stop()
		}
	}
}

var errPrimaryEmpty = errors.New("the primary restarted empty: the local items are kept until it has items")

var errClientsWrote = errors.New("clients wrote to this server before the primary returned")

// runLink connects to the primary and replicates until the connection fails.
func (r *replica) runLink(ctx context.Context) error {
	conf := r.e.conf
	timeout := func() time.Duration { return time.Duration(conf.Int("repl-timeout")) * time.Second }
	link, err := r.connect(ctx, timeout())
	if err != nil {
		return err
	}
	defer link.Close()
	defer context.AfterFunc(ctx, func() { link.Close() })()
	conn := psync.New(link, timeout)
	at := r.position()
	hello := psync.Hello{User: conf.Get("masteruser"), Password: conf.Get("masterauth"), Alternate: conf.Get("masterauth-alternate"), Port: int(conf.Int("port")), ID: at.ID, Offset: at.End}
	var history lineage
	if r.e.group.on {
		host, _, _ := net.SplitHostPort(r.primary)
		if hello.Proof, err = r.e.group.LinkProof(host); err != nil {
			return err
		}
		var refused bool
		hello.Full, refused = r.e.group.faults.state()
		hello.Proceed = func(*psync.Answer) (err error) {
			if history, err = askLineage(conn); err != nil || history == nil && !refused {
				return err
			}
			return r.saveUnique(ctx, history) // before PSYNC, so that the primary holds no snapshot meanwhile
		}
	} else {
		r.proof = psync.ConfiguredProof(conf.Get("replication-identity"), r.proof)
		hello.Proof = r.proof
	}
	if m := r.e.group.Present(); m != nil {
		hello.Address, hello.Port = m.Host(), m.Port() // the address by which the group knows this server
	}
	hello.Full = hello.Full || r.e.lostValues()
	answer, err := conn.Greet(&hello)
	if err != nil {
		return err
	}
	r.e.group.NoteHandshake(r.primary, nil)
	if len(r.clientWrote) > 0 { // run reads it
		return errClientsWrote
	}
	history = history.at(cmp.Or(answer.ID, at.ID), answer.Offset)
	if r.forks = nil; !answer.Full {
		r.forks = history.forksAfter(at)
		r.commit(nil)
	} else if err := r.fullSync(ctx, conn, history); err != nil {
		return err
	}
	r.primaryLost.Store(false)
	select {
	case <-r.clientWrote: // the full sync has overwritten that write; a stale signal would end replication at the next disconnect
	default:
	}
	r.up.Store(true)
	r.lastError = ""
	r.e.log.Info("replication link to the primary is up", "primary", r.primary, "full sync completed", answer.Full, "items", r.e.store.Len(0))
	done := make(chan struct{})
	defer close(done)
	engine.Go("acknowledging to the primary", r.e.log, func() { r.acknowledge(conn, done) })
	return r.apply(conn, true)
}

// connect dials the primary, with TLS if tls-replication is set.
func (r *replica) connect(ctx context.Context, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	conn, err := r.e.server.Load().System().Dial(ctx, r.e.conf.Get("bind-source-addr"), r.primary)
	if err != nil || !r.e.conf.Bool("tls-replication") {
		return conn, err
	}
	config, err := r.e.certificates().Client()
	if err != nil {
		conn.Close()
		return nil, err
	}
	secure := tls.Client(conn, config)
	if err := secure.HandshakeContext(ctx); err != nil {
		conn.Close()
		return nil, err
	}
	return secure, nil
}

// certificates returns the TLS files for connections to other servers.
func (e *Engine) certificates() certs.Files {
	return certs.Files{Cert: e.conf.Get("ssl-chain-cert"), Key: e.conf.Get("ssl-key"), CA: e.conf.Get("ssl-ca-cert")}
}

// fullSync replaces the items with the primary's. The old ones are kept until the first new one arrives, so that a
// primary that has restarted empty erases nothing.
func (r *replica) fullSync(ctx context.Context, conn *psync.Conn, history lineage) error {
	transfer, err := conn.Transfer()
	if err != nil {
		return err
	}
	if r.e.group.on {
		if err := r.saveUnique(ctx, history); err != nil {
			return err
		}
	}
	r.e.invalidator.prefixes.Clear() // the primary sends its own
	sameID := r.position().ID == history[0].ID
	r.staleItems = r.e.store.Len(0) > 0
	defer func() { r.staleItems = false }()
	if r.e.group.on || !r.staleItems || sameID { // a group may have elected an empty primary
		if err := r.discard(); err != nil {
			return err
		}
	}
	if err := r.apply(transfer, false); !errors.Is(err, io.EOF) {
		return errors.Join(err, r.resetPosition())
	}
	if r.staleItems && !r.grouped {
		return errPrimaryEmpty
	}
	if r.staleItems {
		if err := r.discard(); err != nil {
			return err
		}
	}
	r.synced = true
	if err := r.log.Adopt(changelog.History{ID: history[0].ID, Was: history[1:], Foreign: true}, history[0].End, -1); err != nil {
		return err
	}
	r.e.group.faults.clear()
	r.e.store.ForgetReadErrors()
	return nil
}

// discard removes all items for a full sync. It resets the position first, so that the position never claims missing
// data.
func (r *replica) discard() error {
	if err := r.resetPosition(); err != nil {
		return err
	}
	r.x.tx.Enter()
	defer r.x.tx.Leave()
	r.flush()
	return nil
}

// acknowledge sends the replication offset to the primary once a second.
func (r *replica) acknowledge(conn *psync.Conn, done <-chan struct{}) {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for r.sendAck(conn) == nil {
		if r.e.lostValues() { // the next link asks for a full sync
			_ = conn.Close()
			return
		}
		select {
		case <-tick.C:
		case <-done:
			return
		}
	}
}

func (r *replica) sendAck(to io.Writer) error {
	r.sending <- struct{}{}
	defer func() { <-r.sending }()
	has := strconv.AppendUint(nil, r.log.End(), 10)
	_, err := to.Write(changelog.AppendCommand(nil, [][]byte{wordReplconf, []byte("ACK"), has}))
	return err
}

const readAtOnce = 64 << 10

// apply applies records until the reader fails. count is true for the replication stream, whose bytes advance the
// offset, and false for a full sync.
func (r *replica) apply(in io.Reader, count bool) error {
	r.x.tx.Cause = core.CauseLoad
	if count {
		r.x.tx.Cause = core.CauseReplication
	}
	buf, last := make([]byte, 0, readAtOnce), 0
	for {
		switch n := len(buf); {
		case n == 0 && changelog.Oversized(cap(buf), last):
			buf = make([]byte, 0, readAtOnce)
		case n == cap(buf):
			buf = append(make([]byte, 0, 2*n), buf...)
		}
		n, err := in.Read(buf[len(buf):cap(buf)])
		buf = buf[:len(buf)+n]
		done, applyErr := r.applyAll(buf, count)
		if applyErr != nil {
			return r.cannotApply(applyErr)
		}
		if to, ok := in.(io.Writer); ok && r.ackRequested {
			r.ackRequested = false
			err = errors.Join(err, r.sendAck(to))
		}
		buf, last = buf[:copy(buf, buf[done:])], done
		if err != nil {
			return err
		}
	}
}

// applyAll applies the complete records in buf up to the first that fails, and returns their length.
func (r *replica) applyAll(buf []byte, count bool) (int, error) {
	done := 0
	var list [8][]byte
	r.x.tx.Enter()
	defer r.x.tx.Leave()
	for {
		words, used, err := changelog.CutCommand(buf[done:], list[:0])
		if err == nil && len(words) > 0 && used > 0 {
			err = r.applyRecord(words)
		}
		if err != nil || used == 0 {
			if count && done > 0 {
				r.commit(buf[:done])
				r.e.group.faults.clear()
			}
			return done, err
		}
		done += used
	}
}

// commit appends applied records to the log, and takes the id of each fork that it reaches.
func (r *replica) commit(records []byte) {
	for {
		end, next := r.log.End(), fork{at: noFork}
		if len(r.forks) > 0 {
			next = r.forks[0]
		}
		if next.at <= end {
			r.log.Rename(next.id)
			r.forks = r.forks[1:]
			continue
		}
		if len(records) == 0 {
			return
		}
		n := min(uint64(len(records)), next.at-end)
		r.log.Raw(records[:n], 0, nil)
		records = records[n:]
	}
}

// applyRecord applies one record in the format of journal.go.
func (r *replica) applyRecord(words [][]byte) error {
	x, tx := r.x, r.x.tx
	if string(words[0]) == string(wordFlush) {
		return r.applyFlush(words[1:])
	}
	if len(words) == 1 {
		if string(words[0]) != "PING" {
			return fmt.Errorf("%w: %.20q", errUnknownRecord, words[0])
		}
		return nil
	}
	if string(words[0]) == string(wordReplconf) {
		r.ackRequested = true
		return nil
	}
	if known, err := r.e.invalidator.apply(tx, words); known {
		return err
	}
	x.key = r.e.store.Key(words[1])
	word, rest := string(words[0]), words[2:]
	var numbers [4]uint64
	digits := rest
	switch {
	case word == "item" && len(rest) == 5:
		digits, x.body = rest[:4], rest[4]
		if r.staleItems {
			r.flush()
		}
		x.makeRoom()
	case (word == "append" || word == "prepend") && len(rest) == 1:
		digits, x.body = nil, rest[0]
		x.makeRoom()
	case (word == "version" || word == "touch") && len(rest) == 1, (word == "delete" || word == "DEL") && len(rest) == 0:
	case word == "SELECT":
		return nil // there is one database
	default:
		return fmt.Errorf("%w: %.20q", errUnknownRecord, word)
	}
	for i, text := range digits {
		n, ok := parseU64(text)
		if !ok {
			return fmt.Errorf("%w: %.20q as a number", errUnknownRecord, text)
		}
		numbers[i] = n
	}
	tx.SeeDue() // the record may be late, or the clocks differ: only the primary decides what has expired
	tx.Lock1(x.key)
	defer tx.Unlock()
	switch word {
	case "item":
		r.e.store.SeenCAS(numbers[2])
		v := core.Value{Bytes: x.body, Flags: uint32(numbers[0]), ExpireAt: int64(numbers[1]), CAS: numbers[2], Type: core.Type(numbers[3])}
		if tx.Put(0, x.key, v) != nil {
			return r.noRoom()
		}
	case "append", "prepend":
		if tx.Prepare(0, x.key) != nil {
			return r.noRoom()
		}
		if it := tx.Find(0, x.key); it.Ok() {
			if _, joined := x.join(it, word == "prepend"); !joined {
				return r.noRoom()
			}
		}
	case "version":
		r.e.store.SeenCAS(numbers[0])
		tx.SetCAS(0, x.key, numbers[0])
	case "touch":
		tx.SetExpire(0, x.key, int64(numbers[0]))
	default:
		tx.Delete(0, x.key)
	}
	return nil
}

// noRoom handles an item that cannot be stored, with its shard locked. In sync mode an acknowledgement promises that the
// write survives a failover, so the replica stops. Otherwise a miss is better than an old value.
func (r *replica) noRoom() error {
	if r.e.group.Synchronous() {
		return errNoRoom
	}
	r.x.tx.Delete(0, r.x.key)
	return nil
}

// applyFlush applies a flush_all. A delayed one is only remembered, in case this server is promoted.
func (r *replica) applyFlush(rest [][]byte) error {
	at := uint64(0)
	if len(rest) == 0 {
		r.flush()
	} else if n, ok := parseU64(rest[0]); ok {
		at = n
	} else {
		return fmt.Errorf("%w: %.20q as a timestamp", errUnknownRecord, rest[0])
	}
	r.e.flusher.expect(int64(at))
	return nil
}

// flush removes all items. The caller has entered the store and has no shard locked.
func (r *replica) flush() {
	r.staleItems = false
	r.x.tx.Exclusive(func() { r.x.tx.Flush(-1, false) })
}
