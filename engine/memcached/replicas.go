// replicas: the servers that follow this one, so that they are warm when clients need them.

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
)

// replicas belongs to the engine. The store feeds the change log only while there is a replica, or was one shortly before. Each replica has a goroutine, which sends it all items and then
// their changes. In a group the log never has a gap: the store feeds it on the primary, and the link on a replica.
//
// Locks: feeding, then the store, then mu or the change log's.
type replicas struct {
	e    *Engine
	log  *changelog.Log
	stop chan struct{}
	wait sync.WaitGroup

	feeding sync.Mutex // held while the store begins or ends to tell of its changes, for which it waits for all requests
	fed     bool       // it does; feeding guards it

	mu     sync.Mutex // guards what follows, which requests ask for
	count  int
	rest   *time.Timer // ends that when nobody has come for a while
	closed bool
	acks   map[*engine.Conn]acknowledged // of those that are there
}

// acknowledged is how far a replica says it is, which its group knows by a name.
type acknowledged struct {
	name string
	pos  uint64
}

// has is how far the replica of a name is, 0 without one.
func (r *replicas) has(name string) (pos uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, a := range r.acks {
		if a.name == name {
			pos = max(pos, a.pos)
		}
	}
	return pos
}

// acknowledge takes note of what a replica says.
func (r *replicas) acknowledge(conn *engine.Conn, name string, pos uint64) {
	r.mu.Lock()
	if _, there := r.acks[conn]; there {
		r.acks[conn] = acknowledged{name, pos}
	}
	r.mu.Unlock()
	r.e.group.barrier.Update()
}

const (
	keepFeeding = 10 * time.Minute // without replicas
	sendAhead   = 1 << 20
	signOfLife  = 10 * time.Second

	// The latest changes are kept for a replica whose link was cut: a 20th of the limit of memory, within bounds. For one that is slower than the changes it may be
	// heldFactor times as much; beyond that it gets all items again.
	backlogPart               = 20
	leastBacklog, mostBacklog = 1 << 20, 16 << 20
	heldFactor                = 8
)

func (r *replicas) backlog() int64 {
	limit := r.e.store.MaxMemory()
	if limit == 0 {
		return mostBacklog
	}
	return max(leastBacklog, min(limit/backlogPart, mostBacklog))
}

func (r *replicas) init(e *Engine) {
	r.e, r.log, r.stop, r.acks = e, changelog.New(), make(chan struct{}), map[*engine.Conn]acknowledged{}
}

// join begins for one more replica; false: the server stops. The store must not be held.
func (r *replicas) join(conn *engine.Conn) bool {
	r.feeding.Lock()
	defer r.feeding.Unlock()
	if !r.enter(conn) {
		return false
	}
	r.feed()
	return true
}

// feed makes the change log the store's journal. feeding is held.
func (r *replicas) feed() {
	if !r.fed {
		r.log.SetBacklog(r.backlog())
		r.e.store.SetJournal(r.log)
		r.fed = true
	}
}

// promote branches the history for a member that becomes the primary of its group. Its link has ended.
func (r *replicas) promote() {
	r.feeding.Lock()
	defer r.feeding.Unlock()
	if r.log.History().ID == "" { // an incomplete full sync continues no history
		r.log.Interrupt()
	} else {
		r.log.Promote()
	}
	r.feed()
}

func (r *replicas) enter(conn *engine.Conn) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		return false
	}
	r.count++
	r.acks[conn] = acknowledged{}
	r.wait.Add(1)
	if r.rest != nil {
		r.rest.Stop()
	}
	return true
}

// connected is how many there are.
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
		r.rest = time.AfterFunc(keepFeeding, func() { engine.Go("end of the change log", r.e.log, r.unfeed) })
	}
}

// unfeed lets the store forget its changes. A replica that comes later gets all items.
func (r *replicas) unfeed() {
	r.feeding.Lock()
	defer r.feeding.Unlock()
	if r.connected() == 0 { // nobody can join meanwhile
		r.forget()
	}
}

// forget is unfeed with feeding held, and nobody there.
func (r *replicas) forget() {
	if !r.fed {
		return
	}
	r.e.store.SetJournal(nil)
	if r.fed = false; r.e.group.on { // no client changes items any more, so the history stays true
		return
	}
	r.log.SetBacklog(0)
	r.log.Interrupt()
}

// close ends all that follow this server.
func (r *replicas) close() {
	r.mu.Lock()
	if !r.closed {
		close(r.stop)
	}
	r.closed = true
	if r.rest != nil {
		r.rest.Stop()
	}
	r.mu.Unlock()
	r.wait.Wait()
	r.feeding.Lock()
	defer r.feeding.Unlock()
	r.forget()
}

// open lets replicas come again after close.
func (r *replicas) open() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		r.closed, r.stop = false, make(chan struct{})
	}
}

func (r *replicas) patience() time.Duration {
	return time.Duration(r.e.conf.Int("repl-timeout")) * time.Second
}

// serve sends a replica what it needs until its connection ends. It has the data of a history at an offset, or none (id is "?").
func (r *replicas) serve(conn *engine.Conn, id string, has uint64) {
	if !r.join(conn) {
		conn.Kill(engine.ErrStopped.Error())
		return
	}
	defer r.leave(conn)
	news := make(chan struct{}, 1)
	wake := func() {
		select {
		case news <- struct{}{}:
		default:
		}
	}
	reader, err := r.begin(conn, id, has, wake)
	if err == nil {
		err = r.stream(conn, reader, news)
		reader.Close()
	}
	conn.Kill(err.Error())
	r.e.log.Info("replica disconnected", "replica", conn.Remote().String(), "why", err)
}

// begin has the replica go on where it was, or gives it all items.
func (r *replicas) begin(conn *engine.Conn, id string, has uint64, wake func()) (*changelog.Reader, error) {
	if h := r.log.History(); h.Has(id, has) {
		if reader, err := r.log.Follow(changelog.Replica, has, wake); err == nil {
			reader.Hold() // as after a full sync, it may lag by more than the backlog
			reader.Seek(has)
			reader.HoldMost(uint64(heldFactor * r.backlog()))
			r.e.log.Info("partial resync of a replica accepted", "replica", conn.Remote().String(), "offset", has)
			conn.Push([]byte("+CONTINUE " + h.ID + "\r\n"))
			return reader, nil
		}
	}
	r.e.log.Info("starting a full sync of a replica", "replica", conn.Remote().String())
	for {
		reader, err := r.copy(conn, wake)
		if !errors.Is(err, core.ErrBusy) {
			return reader, err
		}
		conn.Push([]byte("\n")) // another replica gets them first
		select {
		case <-r.stop:
			return nil, engine.ErrStopped
		case <-time.After(time.Second):
		}
	}
}

var errFarBehind = errors.New("the replica cannot keep up with the write rate")

// copying gathers items while the store is walked. A client that is about to change one hands it over first, and must not wait for the network.
type copying struct {
	most int64

	mu   sync.Mutex // guards what follows
	out  []byte
	item itemRecord
}

func (c *copying) add(_ int, it core.Item) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if int64(len(c.out)) > c.most {
		return errFarBehind
	}
	c.out = changelog.AppendCommand(c.out, c.item.of(it))
	return nil
}

func (c *copying) take() []byte {
	c.mu.Lock()
	defer c.mu.Unlock()
	b := c.out
	c.out = nil
	return b
}

// copy sends all items as they are at one moment, from which on the reader has the changes.
func (r *replicas) copy(conn *engine.Conn, wake func()) (reader *changelog.Reader, err error) {
	ctx, cancel := context.WithCancelCause(context.Background())
	defer cancel(nil)
	c := &copying{most: heldFactor * r.backlog()}
	var from uint64
	walk, err := r.e.store.Snapshot(func() {
		r.log.Reselect()
		reader, from = r.log.FollowNew(changelog.Replica, wake), r.log.End()
		c.out = changelog.AppendCommand(c.out, [][]byte{wordFlush, strconv.AppendInt(nil, r.e.flusher.moment(), 10)})
	}, c.add)
	if err != nil {
		return nil, err
	}
	reader.HoldMost(uint64(c.most))
	var random [20]byte
	_, _ = rand.Read(random[:]) // it never fails
	mark := hex.EncodeToString(random[:])
	to := conn.Bulk(r.patience(), r.stop)
	defer to.Close()
	if _, err := to.Write([]byte("+FULLRESYNC " + r.log.History().ID + " " + strconv.FormatUint(from, 10) + "\r\n$EOF:" + mark + "\r\n")); err != nil {
		cancel(err)
	}
	send := func() {
		if _, err := to.Write(c.take()); err != nil {
			cancel(err)
		}
	}
	walk.Between = send
	if err = walk.Run(ctx); err == nil {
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

// stream sends changes, and now and then a sign of life. The replica acknowledges once a second; one that is silent is given up.
func (r *replicas) stream(conn *engine.Conn, reader *changelog.Reader, news <-chan struct{}) error {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	heard, said, in := time.Now(), time.Now(), int64(-1)
	at := reader.Written()
	for {
		began := time.Now()
		if err := conn.AwaitRoom(sendAhead, r.patience(), r.stop); err != nil {
			return err
		}
		heard = heard.Add(time.Since(began)) // while replies wait nothing is read
		b, err := reader.Next(^uint64(0))
		if err != nil {
			return err
		}
		if len(b) > 0 {
			conn.Push(bytes.Clone(b))
			at += uint64(len(b))
			reader.SetWritten(at)
			said = time.Now()
		}
		if st := conn.Stats(); st.BytesIn != in {
			heard, in = time.Now(), st.BytesIn
		} else if time.Since(heard) > r.patience() {
			return errors.New("the replica timed out")
		}
		if time.Since(said) > min(signOfLife, r.patience()/3) && (!r.e.group.on || r.e.group.Leased()) { // it would make a deposed primary diverge
			r.log.Say([]byte("PING"))
		}
		if len(b) > 0 {
			continue
		}
		select {
		case <-news:
		case <-tick.C:
		case <-r.stop:
			return engine.ErrStopped
		}
	}
}

const replyNoPrimary = "-NOMASTERLINK this server is a replica itself"

func (e *Engine) takesReplicas() bool {
	return !e.replica.Load().follows() && (!e.group.on || e.group.own.Load())
}

// fromReplica takes one request of a server that wants to follow this one. It speaks as Redis's replicas do: no client of memcached begins with a *.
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
	case s.e.auth.required && !s.authed:
		reply = "-NOAUTH Authentication required."
	case word == "PING":
		reply = "+memcached" // PONG would tell who looks for a redis that there is one
	case word == "REPLCONF" && len(words) > 1:
		switch value := string(words[len(words)-1]); strings.ToLower(string(words[1])) {
		case "ack":
			pos, _ := strconv.ParseUint(value, 10, 63)
			s.e.replicas.acknowledge(s.c, net.JoinHostPort(s.peerHost, s.peerPort), pos)
			return n
		case "listening-port":
			s.peerPort = value
		case "ip-address":
			s.peerHost = value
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
