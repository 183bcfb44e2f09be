// replica: this server's part as the replica of another one.

package memcached

import (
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

// replica keeps the items of a primary warm. Clients go to the primary; when that is gone they come here, and the first change that one of them makes ends the replica's part: the items
// are this server's from then on. So nobody has to be told, and a primary that comes back empty takes nothing away. In a group the members decide instead, and clients change nothing here.
//
// It is the store's journal, since it wants to know of such changes; those of the primary are not recorded. One goroutine, run, does all the rest.
type replica struct {
	e       *Engine
	primary string
	grouped bool
	stop    context.CancelFunc
	ended   chan struct{}

	up    atomic.Bool   // changes come
	alone atomic.Bool   // the primary's items are here, and it is gone
	taken chan struct{} // gets a word when a client has changed something since

	x      *call                  // does what the stream says
	id     atomic.Pointer[string] // of the history that the items belong to; "": of none
	offset atomic.Uint64
	warm   bool // all items have come once
	old    bool // the items are from before those that come now
	told   string
	asked  bool // to say how far it is
}

// follow begins to follow a primary. The server follows nobody yet.
func (e *Engine) follow(host, port string, grouped bool) {
	r := &replica{e: e, primary: net.JoinHostPort(host, port), grouped: grouped, ended: make(chan struct{}), taken: make(chan struct{}, 1)}
	r.x = &call{e: e, tally: &tally{}, tx: e.store.NewTx()}
	r.id.Store(new(string))
	ctx, cancel := context.WithCancel(context.Background())
	r.stop = cancel
	e.replica.Store(r)
	engine.Go("replica of "+r.primary, e.log, func() { r.run(ctx) })
}

// Load implements engine.Engine: there is nothing on the disk, but perhaps a primary to follow, or a group that will say.
func (e *Engine) Load(done func(error)) {
	if e.group.on {
		done(e.group.join())
		return
	}
	if address := strings.Fields(e.conf.Get("replicaof")); len(address) == 2 {
		e.follow(address[0], address[1], false)
	}
	done(nil)
}

// close ends the replica's part, and returns when nothing of the stream is done any more.
func (r *replica) close() {
	if r != nil {
		r.stop()
		<-r.ended
	}
}

// follows tells that the items are still another server's.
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

// Command implements core.Journal: a client has changed something.
func (r *replica) Command(_ int, words [][]byte) {
	if !r.alone.Load() || string(words[0]) == string(wordVersion) {
		return
	}
	select {
	case r.taken <- struct{}{}:
	default:
	}
}

// Removed implements core.Journal.
func (r *replica) Removed(int, []byte, core.RemoveReason) {}

// run follows the primary until clients need this server, or it stops.
func (r *replica) run(ctx context.Context) {
	defer close(r.ended)
	store := r.e.store
	store.HoldExpiry(true) // the stream says what goes
	r.e.flusher.expect(r.e.flusher.moment())
	store.SetJournal(r)
	for ctx.Err() == nil {
		err := r.once(ctx)
		if text := err.Error(); text != r.told && ctx.Err() == nil {
			r.told = text
			r.e.log.Warn("the link to the primary is down, and tried again", "primary", r.primary, "error", err)
		}
		r.alone.Store(r.warm && !r.grouped)
		select {
		case <-ctx.Done():
		case <-time.After(time.Second/4 + rand.N(time.Second/2)):
		case <-r.taken:
			r.e.log.Warn("the primary is gone, and clients change items here: this server is a replica no more", "primary", r.primary)
			r.stop()
		}
	}
	store.SetJournal(nil)
	store.HoldExpiry(false)
	r.x.tx.Enter()
	r.e.flusher.resume(r.x.tx)
	r.x.tx.Leave()
}

var errEmpty = errors.New("it has begun anew without any items: those that are here stay, until it has some")

var errTaken = errors.New("clients have changed items here before it was back")

// once follows the primary for as long as the connection lasts.
func (r *replica) once(ctx context.Context) error {
	conf := r.e.conf
	patience := func() time.Duration { return time.Duration(conf.Int("repl-timeout")) * time.Second }
	link, err := r.connect(ctx, patience())
	if err != nil {
		return err
	}
	defer link.Close()
	defer context.AfterFunc(ctx, func() { link.Close() })()
	conn := psync.New(link, patience)
	hello := psync.Hello{User: conf.Get("masteruser"), Password: conf.Get("masterauth"), Port: int(conf.Int("port")), ID: *r.id.Load(), Offset: r.offset.Load()}
	if m := r.e.group.Present(); m != nil {
		hello.Address, hello.Port = m.Host(), m.Port() // by which the group knows this server
	}
	answer, err := conn.Greet(&hello)
	if err != nil {
		return err
	}
	if len(r.taken) > 0 { // run reads it
		return errTaken
	}
	if answer.Full {
		if err := r.copy(conn, answer); err != nil {
			return err
		}
	}
	r.alone.Store(false)
	select {
	case <-r.taken: // while the primary's items came, which count; left there it would end the replica's part when the link breaks next
	default:
	}
	r.up.Store(true)
	defer r.up.Store(false)
	r.told = ""
	r.e.log.Info("the link to the primary is up", "primary", r.primary, "all items came", answer.Full, "items", r.e.store.Len(0))
	done := make(chan struct{})
	defer close(done)
	engine.Go("acknowledging to the primary", r.e.log, func() { r.acknowledge(conn, done) })
	return r.apply(conn, true)
}

// connect reaches the primary, by TLS if the settings say so.
func (r *replica) connect(ctx context.Context, patience time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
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

// certificates are the files of TLS, for links to other servers.
func (e *Engine) certificates() certs.Files {
	return certs.Files{Cert: e.conf.Get("ssl-chain-cert"), Key: e.conf.Get("ssl-key"), CA: e.conf.Get("ssl-ca-cert")}
}

// copy takes all items of the primary. What is here goes when the first one comes: a primary that was started anew has none, and takes nothing away.
func (r *replica) copy(conn *psync.Conn, a *psync.Answer) error {
	transfer, err := conn.Transfer()
	if err != nil {
		return err
	}
	if r.old = r.e.store.Len(0) > 0; r.old && *r.id.Load() == a.ID {
		r.x.tx.Enter()
		r.flush()
		r.x.tx.Leave()
	}
	if err := r.apply(transfer, false); !errors.Is(err, io.EOF) {
		r.id.Store(new(string))
		return err
	}
	if r.old && !r.grouped {
		return errEmpty
	}
	if r.old { // the group has chosen a primary without items
		r.x.tx.Enter()
		r.flush()
		r.x.tx.Leave()
	}
	r.warm = true
	r.offset.Store(a.Offset)
	r.id.Store(&a.ID)
	return nil
}

// acknowledge tells the primary once a second that somebody is here, and how far.
func (r *replica) acknowledge(conn *psync.Conn, done <-chan struct{}) {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for r.sayOffset(conn) == nil {
		select {
		case <-tick.C:
		case <-done:
			return
		}
	}
}

func (r *replica) sayOffset(to io.Writer) error {
	has := strconv.AppendUint(nil, r.offset.Load(), 10)
	_, err := to.Write(changelog.AppendCommand(nil, [][]byte{wordReplconf, []byte("ACK"), has}))
	return err
}

const readAtOnce = 64 << 10

// apply does what comes until there is no more. count: it is the stream of changes, whose bytes count.
func (r *replica) apply(in io.Reader, count bool) error {
	buf := make([]byte, 0, readAtOnce)
	var list [8][]byte
	for {
		switch n := len(buf); {
		case n == 0 && cap(buf) > 16*readAtOnce: // a long item has passed
			buf = make([]byte, 0, readAtOnce)
		case n == cap(buf):
			buf = append(make([]byte, 0, 2*n), buf...)
		}
		n, err := in.Read(buf[len(buf):cap(buf)])
		buf = buf[:len(buf)+n]
		done := 0
		r.x.tx.Enter()
		for {
			words, used, wrong := changelog.CutCommand(buf[done:], list[:0])
			if wrong == nil && len(words) > 0 && used > 0 {
				wrong = r.do(words)
			}
			if wrong != nil {
				r.x.tx.Leave()
				return wrong
			}
			if used == 0 {
				break
			}
			done += used
		}
		r.x.tx.Leave()
		if count {
			r.offset.Add(uint64(done))
		}
		if to, ok := in.(io.Writer); ok && r.asked {
			r.asked = false
			err = errors.Join(err, r.sayOffset(to))
		}
		buf = buf[:copy(buf, buf[done:])]
		if err != nil {
			return err
		}
	}
}

var errStrange = errors.New("the primary sends what this version does not know")

// do does one change of the stream. The words are those of journal.go.
func (r *replica) do(words [][]byte) error {
	x, tx := r.x, r.x.tx
	if string(words[0]) == string(wordFlush) {
		return r.flushed(words[1:])
	}
	if len(words) == 1 {
		return nil // a sign of life
	}
	if string(words[0]) == string(wordReplconf) {
		r.asked = true
		return nil
	}
	x.key = r.e.store.Key(words[1])
	word, rest := string(words[0]), words[2:]
	var numbers [4]uint64
	digits := rest
	switch {
	case word == "item" && len(rest) == 5:
		digits, x.body = rest[:4], rest[4]
		if r.old {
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
		return fmt.Errorf("%w: %.20q", errStrange, word)
	}
	for i, text := range digits {
		n, ok := parseU64(text)
		if !ok {
			return fmt.Errorf("%w: %.20q as a number", errStrange, text)
		}
		numbers[i] = n
	}
	tx.Lock1(x.key)
	defer tx.Unlock()
	switch word {
	case "item":
		r.e.store.SeenCAS(numbers[2])
		v := core.Value{Bytes: x.body, Flags: uint32(numbers[0]), ExpireAt: int64(numbers[1]), CAS: numbers[2], Type: core.Type(numbers[3])}
		if tx.Put(0, x.key, v) != nil {
			tx.Delete(0, x.key) // without memory for it, no item is better than an old one
		}
	case "append", "prepend":
		if it := tx.Find(0, x.key); it.Ok() {
			if _, joined := x.join(it, word == "prepend"); !joined {
				tx.Delete(0, x.key)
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

// flushed does a flush_all: at once, or at a moment that is kept for the case that this server takes over.
func (r *replica) flushed(rest [][]byte) error {
	at := uint64(0)
	if len(rest) == 0 {
		r.flush()
	} else if n, ok := parseU64(rest[0]); ok {
		at = n
	} else {
		return fmt.Errorf("%w: %.20q as a moment", errStrange, rest[0])
	}
	r.e.flusher.expect(int64(at))
	return nil
}

// flush removes all items, inside of the store with nothing locked.
func (r *replica) flush() {
	r.old = false
	r.x.tx.Exclusive(func() { r.x.tx.Flush(-1, false) })
}
