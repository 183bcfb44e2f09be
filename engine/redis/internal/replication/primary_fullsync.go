// Full syncs: one snapshot serves all waiting replicas.

package replication

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/core/vfs"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/redis/internal/snapshot"
	"github.com/cachesrv/cachesrv/engine/redis/persistence"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

// timedVersion is the RDB version required for hash field expiration.
var timedVersion = int64(rdb.KindHashTTL.Version())

// syncBackoff tracks a replica's recent full syncs, so that one that cannot keep up does not resync in a tight loop.
type syncBackoff struct {
	last time.Time
	n    int // consecutive full syncs
}

const (
	backoffReset       = 10 * time.Minute
	maxBackoff         = time.Minute
	syncsBeforeBackoff = 3 // consecutive full syncs before the next is delayed
)

// delay returns the minimum time between the last full sync and the next.
func (t syncBackoff) delay() time.Duration {
	if t.n < syncsBeforeBackoff {
		return 0
	}
	return min(maxBackoff, time.Second<<min(t.n-syncsBeforeBackoff, 10))
}

// next counts one more full sync, which begins now.
func (t syncBackoff) next() syncBackoff {
	if time.Since(t.last) > backoffReset {
		t.n = 0
	}
	return syncBackoff{time.Now(), t.n + 1}
}

// queueFullSync schedules a full sync for a replica.
func (r *Primary) queueFullSync(l *ReplicaLink) {
	r.Mu.Lock()
	defer r.Mu.Unlock()
	for name, t := range r.backoffs {
		if time.Since(t.last) > backoffReset {
			delete(r.backoffs, name)
		}
	}
	if !r.syncing {
		r.syncing = r.mgr.data.StartLowPriority("full syncs", r.syncAll)
	}
	select {
	case r.wake <- struct{}{}:
	default:
	}
}

// syncAll serves waiting replicas until there are none.
func (r *Primary) syncAll() {
	for {
		left, any := r.nextSync()
		switch {
		case !any:
			return
		case left > 0:
			select {
			case <-r.mgr.data.Stopping():
				return
			case <-r.wake:
			case <-time.After(left):
			}
			continue
		}
		if r.mgr.data.Await(context.Background(), persistence.SendJob) != nil {
			return
		}
		err := r.sync()
		r.mgr.data.Finish()
		if err != nil {
			r.mgr.log.Warn("Full sync failed", "error", err)
		}
	}
}

// nextSync returns the time until the next pass may start: repl-diskless-sync-delay after the first replica connected,
// so that others can join it, or immediately if no others are expected.
func (r *Primary) nextSync() (left time.Duration, any bool) {
	all := r.mgr.Group.replicaCount()
	r.Mu.Lock()
	defer r.Mu.Unlock()
	delay := time.Duration(r.mgr.settings.Int("repl-diskless-sync-delay")) * time.Second
	if all > 0 && r.servers() >= all {
		delay = 0
	}
	most, ready := r.mgr.settings.Int("repl-diskless-sync-max-replicas"), int64(0)
	left = time.Hour
	for _, l := range r.List {
		if l.Phase.Load() != phaseWaiting || l.conn.Killed() {
			continue
		}
		any = true
		backoff := r.backoffOf(l)
		if backoff == 0 {
			ready++
		}
		if form := r.form(l); form.viaFile || form.filtered {
			left = min(left, backoff)
		} else {
			left = min(left, max(backoff, delay-time.Since(l.since)))
		}
	}
	if most > 0 && ready >= most {
		left = 0
	}
	r.syncing = any
	return left, any
}

// servers counts the connected replicas, excluding backup tools, which announce no port. Mu is held.
func (r *Primary) servers() (n int) {
	for _, l := range r.List {
		if l.Handshake.Port != 0 && !l.remote() && !l.conn.Killed() {
			n++
		}
	}
	return n
}

// backoffOf returns how long a replica must still wait because of its earlier full syncs. Mu is held.
func (r *Primary) backoffOf(l *ReplicaLink) time.Duration {
	t := r.backoffs[l.name()]
	return max(0, t.delay()-time.Since(t.last))
}

// noteSync records a full sync for the backoff. Backup tools are exempt: they announce no port, so separate runs on one
// host would count as one replica. Mu is held.
func (r *Primary) noteSync(l *ReplicaLink) {
	if l.Handshake.Port == 0 {
		return
	}
	r.backoffs[l.name()] = r.backoffs[l.name()].next()
}

// syncForm is the format of a full sync. Replicas with the same form share a snapshot.
type syncForm struct {
	viaFile             bool // via a file: the replica needs the length, or repl-diskless-sync is off
	filtered, functions bool // see Handshake
	dialect             dialect
	region              string // see Handshake
}

func (r *Primary) form(l *ReplicaLink) syncForm {
	return syncForm{l.remote() || !l.Handshake.eofMark || !r.mgr.settings.Bool("repl-diskless-sync"), l.Handshake.filtered, l.Handshake.functions, l.dialect, l.Handshake.region}
}

// sync sends one snapshot to all replicas that wait for the same form.
func (r *Primary) sync() error {
	r.Mu.Lock()
	var form syncForm
	for _, l := range r.List {
		if l.Phase.Load() == phaseWaiting && r.backoffOf(l) == 0 && !l.conn.Killed() {
			form = r.form(l)
			break
		}
	}
	r.Mu.Unlock()
	p := &syncPass{r: r, form: form}
	err := engine.Catch("full sync", r.mgr.log, p.send)
	if err != nil && !p.begun { // otherwise they would be retried immediately
		r.Mu.Lock()
		p.to = r.waiting(form)
		r.Mu.Unlock()
	}
	p.finish(err)
	return err
}

// finish disconnects the recipients after an error, or starts the stream of those that send no ACK for it.
func (p *syncPass) finish(err error) {
	for _, l := range p.to {
		switch {
		case err != nil:
			l.conn.Kill(err.Error())
		case p.form.viaFile:
			p.r.mgr.log.Info("Synchronization with replica succeeded", "replica", l.name())
			l.online()
		}
	}
}

func (p *syncPass) closeWriters() {
	for _, l := range p.to {
		l.bulk.Close()
	}
}

// waiting returns the replicas that a pass with this form serves. Mu is held.
func (r *Primary) waiting(form syncForm) (list []*ReplicaLink) {
	for _, l := range r.List {
		if l.Phase.Load() == phaseWaiting && r.backoffOf(l) == 0 && r.form(l) == form {
			list = append(list, l)
		}
	}
	return list
}

// syncPass is the transfer of one snapshot to a set of replicas. It is an io.Writer that runs at the speed of the
// slowest one.
type syncPass struct {
	r     *Primary
	form  syncForm
	mark  string
	begun bool // the snapshot has started, and to holds its recipients
	to    []*ReplicaLink
}

// begin is called with the store held: the replicas receive its current content, then the stream from this offset.
func (p *syncPass) begin() {
	mgr := p.r.mgr
	history := mgr.Changes.History()
	if _, _, follows := mgr.Replica.PrimaryAddr(); !mgr.Replica.IsHead() && (!follows || !history.Foreign) { // this server generates the stream from here on
		mgr.Changes.Reselect()
	}
	end, id := mgr.Changes.End(), history.ID
	p.begun = true
	p.r.Mu.Lock()
	defer p.r.Mu.Unlock()
	for _, l := range p.r.waiting(p.form) {
		if !p.form.filtered && l.ignoresExpiry() {
			l.refuseTimed()
			continue
		}
		if l.follow(end) != nil {
			continue
		}
		p.r.noteSync(l)
		p.r.peers.set(l.name(), peerNote{}) // an RDB version that it cannot load is not retried
		head := ""
		if l.psync {
			head = fmt.Sprintf("+FULLRESYNC %s %d\r\n", id, end)
		}
		phase := phaseWriting
		if !p.form.viaFile {
			head += "$EOF:" + p.mark + "\r\n"
			phase = phaseSending
		}
		if l.enter(phase, head) {
			l.bulk = mgr.Bulk(l.conn)
			p.to = append(p.to, l)
			p.r.Stats.Full.Add(1)
		}
	}
}

// send writes the snapshot to the replicas, via a file if they need its length in advance.
func (p *syncPass) send() error {
	defer p.closeWriters()
	if p.form.region != "" {
		return p.sendToRegion()
	}
	if p.form.viaFile {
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
	for _, l := range p.to { // Data after the EOF mark would hide it, so the stream starts with the replica's first ACK, which may arrive immediately.
		l.enter(phaseLoading, "")
	}
	_, err := p.Write([]byte(p.mark))
	return err
}

// write writes the snapshot in the form of this pass.
func (p *syncPass) write(to io.Writer) error {
	mgr := p.r.mgr
	if !p.form.filtered {
		var modules atomic.Uint32
		saw := func(module string) { modules.Or(uint32(provenBy(module))) }
		err := mgr.snapshots.Write(context.Background(), to, snapshot.Options{Format: p.form.dialect.format(), SawModule: saw, Remote: !p.form.viaFile}, p.begin)
		for _, l := range p.to {
			l.sentModules.Store(modules.Load())
		}
		return err
	}
	mgr.Replica.Step.Lock()
	tx := mgr.store.NewTx()
	tx.Enter()
	tx.Exclusive(p.begin)
	tx.Leave()
	mgr.Replica.Step.Unlock()
	return mgr.writeFor(Handshake{filtered: true, functions: p.form.functions}, to)
}

func (p *syncPass) sendFile() error {
	mgr := p.r.mgr
	return mgr.sendViaFile(func(f io.Writer) error {
		err := p.write(f)
		for _, l := range p.to {
			l.enter(phaseSending, "")
		}
		return err
	}, p)
}

// sendViaFile runs write on a temporary file, then sends the file prefixed with its length.
func (mgr *Manager) sendViaFile(write func(io.Writer) error, to io.Writer) error {
	f, remove, err := mgr.spool(write)
	if err != nil {
		return err
	}
	defer remove()
	return sendSpooled(f, to)
}

// spool runs write on a temporary file. Unless it fails, the caller must call remove.
func (mgr *Manager) spool(write func(io.Writer) error) (_ vfs.File, remove func(), err error) {
	name := mgr.data.DataFile(fmt.Sprintf("temp-send-%d-%d.rdb", os.Getpid(), mgr.Primary.spooled.Add(1)))
	f, err := mgr.data.Files.Open(name, os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return nil, nil, err
	}
	remove = func() {
		_ = f.Close()
		_ = mgr.data.Files.Remove(name)
	}
	if err := engine.Catch("snapshot for a replica", mgr.log, func() error { return write(f) }); err != nil {
		remove()
		return nil, nil, err
	}
	return f, remove, nil
}

// removeSpooled removes the temporary files that an earlier process of a member has left. Its directory is its own.
func (mgr *Manager) removeSpooled() {
	entries, _ := mgr.data.Files.ReadDir(mgr.settings.Get("dir")) // a directory that cannot be read has none to remove
	for _, entry := range entries {
		if name := entry.Name(); strings.HasPrefix(name, "temp-send-") && mgr.data.Files.Remove(mgr.data.DataFile(name)) == nil {
			mgr.log.Info("Removed the temporary file of an incomplete full sync", "file", name)
		}
	}
}

// sendSpooled sends a file prefixed with its length.
func sendSpooled(f vfs.File, to io.Writer) error {
	size, err := f.Size()
	if err != nil {
		return err
	}
	if _, err := fmt.Fprintf(to, "$%d\r\n", size); err != nil {
		return err
	}
	_, err = io.CopyBuffer(struct{ io.Writer }{to}, struct{ io.Reader }{io.NewSectionReader(f, 0, size)}, make([]byte, snapshot.SpoolBuffer))
	return err
}

// Write implements io.Writer. It drops replicas that have disconnected or stalled.
func (p *syncPass) Write(b []byte) (int, error) {
	p.to = slices.DeleteFunc(p.to, func(l *ReplicaLink) bool {
		_, err := l.bulk.Write(b)
		if err != nil {
			l.bulk.Close()
			l.conn.Kill(err.Error())
		}
		return err != nil
	})
	if len(p.to) == 0 {
		return 0, engine.ErrGone
	}
	return len(b), nil
}
