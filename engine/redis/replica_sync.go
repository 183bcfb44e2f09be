// Full syncs: one pass over the data serves all replicas that wait for it.

package redis

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/redis/persistence"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

// timedVersion is the version of snapshots that hashes with fields that expire need.
var timedVersion = int64(rdb.KindHashTTL.Version())

// syncTry remembers a replica's full syncs, so that one that cannot keep up does not get one after another.
type syncTry struct {
	last time.Time
	n    int // in a row
}

const (
	forgetTry  = 10 * time.Minute
	longestTry = time.Minute
	freeTries  = 3 // full syncs in a row before the next has to wait
)

// rest is how long after the last full sync the next may begin.
func (t syncTry) rest() time.Duration {
	if t.n < freeTries {
		return 0
	}
	return min(longestTry, time.Second<<min(t.n-freeTries, 10))
}

// again counts one more full sync, which begins now.
func (t syncTry) again() syncTry {
	if time.Since(t.last) > forgetTry {
		t.n = 0
	}
	return syncTry{time.Now(), t.n + 1}
}

// await has a full sync done for a replica.
func (r *replicas) await(l *replicaLink) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for name, t := range r.tries {
		if time.Since(t.last) > forgetTry {
			delete(r.tries, name)
		}
	}
	if !r.syncing {
		r.syncing = r.e.data.StartLowPriority("full syncs", r.syncAll)
	}
	select {
	case r.wake <- struct{}{}:
	default:
	}
}

// syncAll serves those that wait, and ends when there are none.
func (r *replicas) syncAll() {
	for {
		left, any := r.due()
		switch {
		case !any:
			return
		case left > 0:
			select {
			case <-r.e.data.Stopping():
				return
			case <-r.wake:
			case <-time.After(left):
			}
			continue
		}
		if r.e.data.Await(context.Background(), persistence.SendJob) != nil {
			return
		}
		err := r.sync()
		r.e.data.Finish()
		if err != nil {
			r.e.log.Warn("Full sync failed", "error", err)
		}
	}
}

// due tells when the next pass may begin: repl-diskless-sync-delay after the first replica came, so that others can join it, or at once if there are no others.
func (r *replicas) due() (left time.Duration, any bool) {
	all := r.e.group.replicas()
	r.mu.Lock()
	defer r.mu.Unlock()
	delay := time.Duration(r.e.settings.Int("repl-diskless-sync-delay")) * time.Second
	if all > 0 && r.servers() >= all {
		delay = 0
	}
	most, ready := r.e.settings.Int("repl-diskless-sync-max-replicas"), int64(0)
	left = time.Hour
	for _, l := range r.list {
		if l.phase.Load() != phaseWaiting || l.conn.Killed() {
			continue
		}
		any = true
		rest := r.restOf(l)
		if rest == 0 {
			ready++
		}
		if form := r.form(l); form.inOnePiece || form.filtered {
			left = min(left, rest)
		} else {
			left = min(left, max(rest, delay-time.Since(l.since)))
		}
	}
	if most > 0 && ready >= most {
		left = 0
	}
	r.syncing = any
	return left, any
}

// servers counts the replicas that are here. Programs that copy the data tell no port. mu is held.
func (r *replicas) servers() (n int) {
	for _, l := range r.list {
		if l.wish.port != 0 && !l.conn.Killed() {
			n++
		}
	}
	return n
}

// restOf is how long a replica has to wait since it had full syncs before. mu is held.
func (r *replicas) restOf(l *replicaLink) time.Duration {
	t := r.tries[l.name()]
	return max(0, t.rest()-time.Since(t.last))
}

// noteSync remembers that a replica gets a full sync. Programs that copy the data tell no port: they come once, and others of their host after them. mu is held.
func (r *replicas) noteSync(l *replicaLink) {
	if l.wish.port == 0 {
		return
	}
	r.tries[l.name()] = r.tries[l.name()].again()
}

// syncForm is what a replica is sent. Those that want the same get it together.
type syncForm struct {
	inOnePiece          bool // a file, since it wants to know the length, or the server is told to
	filtered, functions bool // see replicaWish
	dialect             dialect
}

func (r *replicas) form(l *replicaLink) syncForm {
	return syncForm{!l.wish.mark || !r.e.settings.Bool("repl-diskless-sync"), l.wish.filtered, l.wish.functions, l.dialect}
}

// sync sends one snapshot to those that wait for one of the same form.
func (r *replicas) sync() error {
	r.mu.Lock()
	var form syncForm
	for _, l := range r.list {
		if l.phase.Load() == phaseWaiting && r.restOf(l) == 0 && !l.conn.Killed() {
			form = r.form(l)
			break
		}
	}
	r.mu.Unlock()
	p := &syncPass{r: r, form: form}
	err := engine.Catch("full sync", r.e.log, p.send)
	if err != nil && !p.begun { // they would be tried again at once
		r.mu.Lock()
		p.to = r.waiting(form)
		r.mu.Unlock()
	}
	for _, l := range p.to {
		switch {
		case err != nil:
			l.conn.Kill(err.Error())
		case form.inOnePiece:
			r.e.log.Info("Synchronization with replica succeeded", "replica", l.name())
			l.online()
		}
	}
	return err
}

// waiting are those that a pass of a form serves. mu is held.
func (r *replicas) waiting(form syncForm) (list []*replicaLink) {
	for _, l := range r.list {
		if l.phase.Load() == phaseWaiting && r.restOf(l) == 0 && r.form(l) == form {
			list = append(list, l)
		}
	}
	return list
}

// syncPass is one snapshot on its way to some replicas. It is their io.Writer; the slowest sets the pace.
type syncPass struct {
	r     *replicas
	form  syncForm
	mark  string
	begun bool // the snapshot has begun, and to are those that it is for
	to    []*replicaLink
}

// begin is called when the store is held: what is in it now is what the replicas get, and the stream goes on behind it.
func (p *syncPass) begin() {
	e := p.r.e
	history := e.changelog.History()
	if _, _, follows := e.follower.primary(); !follows || !history.Foreign { // what follows is this server's own
		e.changelog.Reselect()
	}
	end, id := e.changelog.End(), history.ID
	p.begun = true
	p.r.mu.Lock()
	defer p.r.mu.Unlock()
	for _, l := range p.r.waiting(p.form) {
		if !p.form.filtered && l.ignoresExpiry() {
			l.refuseTimed()
			continue
		}
		if l.follow(end) != nil {
			continue
		}
		p.r.noteSync(l)
		p.r.peers.set(l.name(), peerNote{}) // a version that it cannot load is not tried again
		head := ""
		if l.psync {
			head = fmt.Sprintf("+FULLRESYNC %s %d\r\n", id, end)
		}
		phase := phaseWriting
		if !p.form.inOnePiece {
			head += "$EOF:" + p.mark + "\r\n"
			phase = phaseSending
		}
		if l.enter(phase, head) {
			l.bulk = e.bulk(l.conn)
			p.to = append(p.to, l)
			p.r.figures.full.Add(1)
		}
	}
}

// send writes the snapshot to the replicas, by way of a file if they want to know its length first.
func (p *syncPass) send() error {
	defer func() {
		for _, l := range p.to {
			l.bulk.Close()
		}
	}()
	if p.form.inOnePiece {
		return p.sendFile()
	}
	raw := make([]byte, 20)
	if _, err := rand.Read(raw); err != nil {
		return err
	}
	p.mark = hex.EncodeToString(raw)
	if err := p.write(p); err != nil {
		return err
	}
	for _, l := range p.to { // What came behind the mark would hide it: the stream begins when the replica says that it has found it, which may be at once.
		l.enter(phaseLoading, "")
	}
	_, err := p.Write([]byte(p.mark))
	return err
}

// write writes what they want.
func (p *syncPass) write(to io.Writer) error {
	e := p.r.e
	if !p.form.filtered {
		return e.writeSnapshot(context.Background(), to, rdbAux{dialect: p.form.dialect}, p.begin)
	}
	e.follower.step.Lock()
	tx := e.store.NewTx()
	tx.Enter()
	tx.Exclusive(p.begin)
	tx.Leave()
	e.follower.step.Unlock()
	return e.writeFor(replicaWish{filtered: true, functions: p.form.functions}, to)
}

func (p *syncPass) sendFile() error {
	e := p.r.e
	return e.throughFile(func(f io.Writer) error {
		err := p.write(f)
		for _, l := range p.to {
			l.enter(phaseSending, "")
		}
		return err
	}, p)
}

// throughFile has something written to a file of its own, and that sent behind its length.
func (e *Engine) throughFile(write func(io.Writer) error, to io.Writer) error {
	name := e.data.DataFile("temp-send-" + strconv.Itoa(os.Getpid()) + ".rdb")
	f, err := e.data.Files.Open(name, os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	defer func() {
		_ = f.Close()
		_ = e.data.Files.Remove(name)
	}()
	if err := write(f); err != nil {
		return err
	}
	size, err := f.Size()
	if err != nil {
		return err
	}
	if _, err := fmt.Fprintf(to, "$%d\r\n", size); err != nil {
		return err
	}
	_, err = io.CopyBuffer(struct{ io.Writer }{to}, struct{ io.Reader }{io.NewSectionReader(f, 0, size)}, make([]byte, spoolBuffer))
	return err
}

// Write implements io.Writer. A replica that has gone, or takes nothing, is left out.
func (p *syncPass) Write(b []byte) (int, error) {
	p.to = slices.DeleteFunc(p.to, func(l *replicaLink) bool {
		_, err := l.bulk.Write(b)
		if err != nil {
			l.bulk.Close()
			l.conn.Kill(err.Error())
		}
		return err != nil
	})
	if len(p.to) == 0 {
		return 0, errGoneClient
	}
	return len(b), nil
}
