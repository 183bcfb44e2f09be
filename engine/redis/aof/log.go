// Log: the increment that grows, and what others ask of it.

package aof

import (
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/core/vfs"
	"github.com/cachesrv/cachesrv/engine/changelog"
)

// Policy is when written records are made safe against a loss of power.
type Policy int32

// The policies of appendfsync.
const (
	EverySec Policy = iota // so that never more than a second of acknowledged records is unsafe
	Always                 // before they are acknowledged
	No                     // whenever the system likes
)

// Verdict is what becomes of a reply that tells of a record.
type Verdict int

// The verdicts.
const (
	Pass Verdict = iota // it may go out
	Wait                // not yet; Hooks.Moved will be called
	Lost                // never: the record may not be kept
)

// Hooks are what a Log tells and asks its owner. They may be called by whoever syncs, so none may wait for a Sync or for Close.
type Hooks struct {
	Moved  func()                        // some who Wait may Pass now, or are Lost
	Failed func(err error)               // writing fails; it is tried again, and Mended called when it works
	Broken func(err error)               // the file cannot be trusted any more: nothing is written until the next Cut
	Mended func()                        // after either: records are kept again
	Synced func()                        // more has reached the disk
	Spawn  func(name string, run func()) // starts a goroutine, which Close ends
	Now    func() time.Time
	Stamp  func() (seconds int64) // the time for annotations
}

// The states of a log.
const (
	good     int32 = iota
	starting       // from Open without a file to Mend: a reply waits only if its record would take too much memory
	failing        // writing fails: no record is acknowledged
	broken         // from a failed Sync to the next Mend: no record is acknowledged
)

// Log writes the changes of a change log to a file, and is one of its readers. Anybody may call its methods.
type Log struct {
	changes *changelog.Log
	in      *changelog.Reader // what it has written is what the system has; read, and changed, under out
	hooks   Hooks
	policy  atomic.Int32
	crashed atomic.Bool // see supervise
	stamps  atomic.Bool // annotate times
	hush    atomic.Bool // no syncs for now
	most    uint64      // mostPending
	state   atomic.Int32

	synced  atomic.Uint64 // what the disk has; changed under disk
	length  atomic.Int64  // of the file; changed under out
	onDisk  atomic.Int64  // of it, synced; changed under disk
	syncing atomic.Bool   // a Sync runs, or the file is being changed: writing may take long
	unsafe  atomic.Int64  // when the oldest record was written that no Sync has been begun for, Unix ns; 0 none
	atRisk  atomic.Int64  // the same of those that the running Sync is about
	waiting atomic.Bool   // somebody was told to Wait
	stalled atomic.Bool   // writers wait for a slow disk
	delayed atomic.Int64  // how often that has happened
	sure    atomic.Uint64 // while broken: the last position that was acknowledged

	disk  sync.Mutex   // held by who syncs or changes the file; taken before out
	began atomic.Int64 // since when disk is held, Unix ns; 0 it is not
	took  atomic.Int64 // ns that the last one took; changed under disk

	writing atomic.Int64 // since when a write runs, Unix ns; 0 none does

	begunCut atomic.Bool // Cut has been called, so the change log keeps what is not written

	cutAt atomic.Uint64 // what comes behind this position is for the next file; notCut: there is none. Changed under mu

	mu        sync.Mutex // guards what follows; taken before the change log's
	following bool       // the change log keeps what is not written yet
	next      vfs.File   // set by Cut
	nextName  string
	cutDB     int // the database that the stream is in there
	changed   chan struct{}

	parts []*part // where the stream lies, the oldest first
	tail  *Tail   // what it has before that; nil: nothing

	out     sync.Mutex // guards what follows; taken before mu
	file    vfs.File   // changed under disk as well
	size    int64      // of the file, all of it whole
	group   []byte     // a buffer for what is written at once
	piece   int        // mostAtOnce
	claimed int64      // what the last annotation said is synced
	noted   int64      // where in the file the last place is; -1 none is
	step    int64      // placeStep
	stamp   int64      // last time annotated
	db      int        // where the stream in this file begins; -1: its first change says it, or that has been written
	fresh   bool       // the first annotation could not be written
	told    Place      // the last place that this file names, but for its position
	dead    bool       // the file is not written any more
	closed  bool

	kick, write chan struct{} // wake the syncer, the writer
	quit        chan struct{}
	goroutines  sync.WaitGroup
}

const (
	mostAtOnce  = 256 << 10 // is written at once; longer records go without being copied
	mostPending = 256 << 20 // of records that cannot be written; then they are given up for a new file
	notCut      = ^uint64(0)
	window      = time.Second
	syncAfter   = window / 2 // EverySec begins a Sync when the oldest record is so old
	retryAfter  = 300 * time.Millisecond
	short       = 2 * time.Millisecond // a Sync of up to this is waited for by who needs it; a longer one is left to the syncer
)

// Errors of a log.
var (
	ErrClosed  = errors.New("the log is closed")
	errNoFile  = errors.New("the file was abandoned")
	errTooMuch = errors.New("the write buffer is full")
)

// Open makes a log that writes what changes brings from now on to file, which is its own; what is there behind size is cut. With nil it writes nothing before the first
// Cut, and holds no reply for the disk before Mend, unless memory is short. name is the file's, for Past.
func Open(changes *changelog.Log, file vfs.File, name string, size int64, policy Policy, hooks Hooks) (_ *Log, err error) {
	l := &Log{changes: changes, hooks: hooks, most: mostPending, piece: mostAtOnce, step: placeStep, noted: -1, following: file != nil, file: file,
		kick: make(chan struct{}, 1), write: make(chan struct{}, 1), quit: make(chan struct{})}
	l.policy.Store(int32(policy))
	l.cutAt.Store(notCut)
	if file == nil {
		l.state.Store(starting)
	} else {
		if err := file.Truncate(size); err != nil {
			return nil, err
		}
		if l.size, l.fresh, err = begin(file, size, placeNow(changes)); err != nil {
			return nil, err
		}
		l.length.Store(l.size)
		if !l.fresh {
			l.onDisk.Store(l.size)
		}
	}
	l.in = changes.FollowNew(changelog.File, func() { wake(l.write) })
	if file == nil {
		l.in.LetGo()
		l.in.SetSynced(0)
	} else {
		l.synced.Store(l.in.Synced())
		_, l.db = changes.Position()
		l.begun(name, l.in.Written())
	}
	l.goroutines.Add(2)
	hooks.Spawn("aof syncer", func() { l.supervise(l.sync) })
	hooks.Spawn("aof writer", func() { l.supervise(l.writer) })
	return l, nil
}

var errCrashed = errors.New("a background task of the append-only file has panicked; restart the server")

// supervise runs one of the log's goroutines. If that panics, its locks may still be held and nothing reaches the disk
// any more, so no later record is acknowledged.
func (l *Log) supervise(run func()) {
	defer l.goroutines.Done()
	returned := false
	defer func() {
		if !returned {
			l.crashed.Store(true)
			l.hooks.Failed(errCrashed)
			l.moved()
		}
	}()
	run()
	returned = true
}

// pending is how many bytes of the stream are not written.
func (l *Log) pending() int64 { return int64(l.changes.End() - l.in.Written()) }

// Pending is how many bytes of records wait in memory for the file.
func (l *Log) Pending() int64 { return l.pending() }

// Synced is the position up to which everything is on the disk.
func (l *Log) Synced() uint64 { return l.in.Synced() }

// setSynced takes note of that. While there is no whole log it counts for nobody.
func (l *Log) setSynced(pos uint64) {
	l.synced.Store(pos)
	if !l.Anew() {
		l.in.SetSynced(pos)
	}
}

// Reach sees to it that what was recorded up to a position gets where the policy wants it, and tells whether it is there. It touches no file itself: any write may wait for the
// disk, and who calls has others to serve.
func (l *Log) Reach(pos uint64) Verdict {
	if l.crashed.Load() && pos > l.synced.Load() {
		return Lost
	}
	if l.reached(pos) {
		return Pass
	}
	l.waiting.Store(true) // first: what happens from here on calls Moved
	if l.reached(pos) {
		return Pass
	}
	if s := l.state.Load(); s == failing || s == broken {
		return Lost
	}
	if l.Policy() == Always {
		wake(l.kick)
	} else {
		wake(l.write)
	}
	return Wait
}

// reached tells that replies about a position may go out.
func (l *Log) reached(pos uint64) bool {
	switch l.state.Load() {
	case starting:
		written := l.in.Written()
		if written >= pos {
			return true
		}
		wake(l.write)
		most := l.changes.ReaderAllowance()
		return most == 0 || !l.begunCut.Load() || pos-written <= most
	case broken:
		return pos <= l.sure.Load()
	}
	if l.Policy() == Always {
		return pos <= l.synced.Load()
	}
	return pos <= l.in.Written()
}

// late tells that the disk has been behind for so long that no more records must be made unsafe; it counts, and has the syncer do something about it.
func (l *Log) late() bool {
	if !l.overdue() {
		return false
	}
	if l.stalled.CompareAndSwap(false, true) {
		l.delayed.Add(1)
	}
	wake(l.kick)
	return true
}

// overdue tells that some records have been unsafe for longer than EverySec allows.
func (l *Log) overdue() bool {
	if l.Policy() != EverySec {
		return false
	}
	newer := l.unsafe.Load() // before the other: the syncer moves it there, and must not be met between the two
	oldest := l.atRisk.Load()
	if oldest == 0 {
		oldest = newer
	}
	return oldest != 0 && l.hooks.Now().UnixNano()-oldest > int64(window)
}

// Policy is when records are synced at the moment.
func (l *Log) Policy() Policy {
	if l.hush.Load() {
		return No
	}
	return Policy(l.policy.Load())
}

// SetPolicy changes it.
func (l *Log) SetPolicy(p Policy) {
	l.policy.Store(int32(p))
	wake(l.kick)
	wake(l.write)
}

// SetHush stops syncing for a while, whatever the policy; it ends with false.
func (l *Log) SetHush(on bool) {
	l.hush.Store(on)
	wake(l.kick)
	wake(l.write)
}

// SetStamps has times annotated.
func (l *Log) SetStamps(on bool) { l.stamps.Store(on) }

// Healthy tells that records are being kept.
func (l *Log) Healthy() bool { s := l.state.Load(); return s == good || s == starting }

// Good tells that the file is whole and written to. Anew tells that there are no records between the old files and a new one: it is of use only
// with a new base.
func (l *Log) Good() bool { return l.state.Load() == good }

// Anew is explained at Good.
func (l *Log) Anew() bool { s := l.state.Load(); return s == starting || s == broken }

// Figures are what INFO tells.
type Figures struct {
	Size    int64 // bytes of the file
	Buffer  int64 // of records not written yet
	Delayed int64 // how often writers had to wait for a slow disk
	Syncing bool
}

// Figures are those of this moment.
func (l *Log) Figures() Figures {
	pending := int64(0)
	if !l.Anew() {
		pending = l.pending()
	}
	return Figures{Size: l.length.Load(), Buffer: pending, Delayed: l.delayed.Load(), Syncing: l.syncing.Load()}
}

// wake leaves a word for a goroutine, if there is none yet.
func wake(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
