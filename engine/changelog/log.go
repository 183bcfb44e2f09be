// Log: taking changes.

package changelog

import (
	"sync"
	"sync/atomic"

	"github.com/cachesrv/cachesrv/core"
)

// Log is a core.GroupJournal: the store calls Command, Removed and Group under the locks of the shards that have changed.
type Log struct {
	end    atomic.Uint64 // the offset of the newest change; set under mu
	gapped atomic.Bool   // there may be gaps; likewise
	fenced atomic.Bool   // see Fence; likewise

	mu      sync.Mutex // guards what follows
	ring    ring
	db      int // of the last SELECT; -1: the next change brings one
	history History
	readers []*Reader
	gaps    []Gap  // in order, without those that the append-only file has behind it
	idle    bool   // a reader has found nothing and wants to be woken
	hushed  Reason // why nothing is said that is no change; 0: it is
	dropped bool   // a change was dropped behind the fence
	past    Past   // nil: there is no append-only file
	spill   *Spill // nil: nothing is spilled

	spillLate bool // the change that has begun a block waits for the spill: see unlock
}

// New makes a log at offset 0 of a new history, with nobody who reads it.
func New() *Log {
	l := &Log{db: -1, history: History{ID: newID()}}
	l.ring.tail = &block{}
	return l
}

// OnRelease has f called with the size of idle memory that the log leaves to the garbage collector. Call it before the
// first change.
func (l *Log) OnRelease(f func(bytes int64)) { l.ring.pool.Released = f }

// End is the offset of the newest change: how many bytes the stream has.
func (l *Log) End() uint64 { return l.end.Load() }

// Command appends a change.
func (l *Log) Command(db int, words [][]byte) {
	l.mu.Lock()
	l.add(db, words)
	l.finish()
	l.unlock()
}

var wordDEL = []byte("DEL")

// Removed appends the deletion of a key that the store has removed by itself. No client's turn follows that would bring it to the readers, so they are woken.
func (l *Log) Removed(db int, name []byte, _ core.RemoveReason) {
	l.mu.Lock()
	l.remove(db, name)
	l.finish()
	l.wake()
	l.unlock()
}

func (l *Log) remove(db int, name []byte) {
	words := [2][]byte{wordDEL, name}
	l.add(db, words[:])
}

// Message appends a command that is for the clients of replicas and changes no data. No reply waits for it, so readers are woken.
func (l *Log) Message(db int, words [][]byte) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if db != l.db { // as the original has it; the files need it, since what follows depends on it
		l.db = db
		b := l.ring.room(l, selectRoom)
		b.data = AppendSelect(b.data, db)
	}
	l.say(words)
}

// Group appends changes with nothing between them. Their MULTI and EXEC are among them, which a single one does not need.
func (l *Log) Group(records []core.Record) {
	l.mu.Lock()
	defer l.unlock()
	if len(records) == 3 && string(records[0].Words[0]) == "MULTI" && !records[0].Removed {
		records = records[1:2]
	}
	for i := range records {
		if r := &records[i]; r.Removed {
			l.remove(r.DB, r.Words[0])
		} else {
			l.add(r.DB, r.Words)
		}
	}
	l.finish()
}

// Say appends what is no change and belongs to no database: a PING, or REPLCONF GETACK *. false: see Hush.
func (l *Log) Say(words ...[]byte) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.hushed != 0 {
		return false
	}
	l.say(words)
	return true
}

// say appends what is no change. mu is held.
func (l *Log) say(words [][]byte) {
	b := l.ring.room(l, roomFor(words))
	from := b.end()
	b.data = AppendCommand(b.data, words)
	l.gap(Gap{from, b.end()})
	l.finish()
	l.wake()
}

// Reason is why nothing may be said.
type Reason uint8

// There may be several at a time.
const (
	Stopping    Reason = 1 << iota // replicas would have more than the server's last snapshot
	HandingOver                    // the server would have more than the replica that takes its place
	Following                      // the stream is a primary's
)

// Hush ends Say for as long as there is a reason: without changes the stream stays where it is.
func (l *Log) Hush(why Reason, on bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.hushed &^= why; on {
		l.hushed |= why
	}
}

// Hushed reports whether Hush is in force for a reason.
func (l *Log) Hushed(why Reason) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.hushed&why != 0
}

// Reselect has the next change name its database, for a reader that begins here and does not know it.
func (l *Log) Reselect() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.db = -1
}

// Raw appends what a primary has sent, byte for byte: whole commands, and whole transactions. db is the database that the stream is in behind it. Call it in the store
// together with what the commands do, so that a snapshot has both or neither. gaps are those in it.
func (l *Log) Raw(stream []byte, db int, gaps []Gap) {
	l.mu.Lock()
	defer l.unlock()
	b := l.ring.room(l, len(stream))
	b.data = append(b.data, stream...)
	l.db = db
	for _, g := range gaps {
		l.gap(g)
	}
	l.finish()
	l.wake()
}

// add appends a command to the last block, behind a SELECT if its database is another one. mu is held.
func (l *Log) add(db int, words [][]byte) {
	if l.fenced.Load() {
		l.drop()
		return
	}
	b := l.ring.room(l, roomFor(words))
	data := b.data
	if db != l.db {
		l.db = db
		data = AppendSelect(data, db)
	}
	b.data = AppendCommand(data, words)
}

// finish makes what was added visible: readers never see a part of a group. mu is held.
func (l *Log) finish() {
	l.end.Store(l.ring.tail.end())
	if l.idle {
		l.rouse()
	}
}

// rouse wakes the readers that have found nothing. mu is held.
func (l *Log) rouse() {
	l.idle = false
	for _, r := range l.readers {
		if r.idle {
			r.idle = false
			r.wake()
		}
	}
}

// wake wakes all readers. mu is held.
func (l *Log) wake() {
	for _, r := range l.readers {
		r.idle = false
		r.wake()
	}
	l.idle = false
}

// SetBacklog says how many bytes are kept in memory for readers that come later, or again: 0 while there is only the append-only file. Whoever is further behind
// is served from the disk.
func (l *Log) SetBacklog(bytes int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	before := l.ring.keep
	l.ring.keep = uint64(max(bytes, 0))
	l.ring.enlarge()
	if l.ring.trim(l); l.ring.keep < before {
		l.ring.vacate()
	}
}

// Keeps is what SetBacklog has said.
func (l *Log) Keeps() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.ring.keep
}

// Backlog tells what the ring holds: bytes, up to End.
func (l *Log) Backlog() (bytes uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.end.Load() - l.ring.first()
}
