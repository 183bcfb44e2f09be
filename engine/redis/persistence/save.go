// saves: snapshots on the disk: when one is due, how it gets its name, and what is known of the last ones.

package persistence

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/vfs"
	"github.com/cachesrv/cachesrv/engine"
)

// saves is what is known of the snapshots of this server.
type saves struct {
	rules   *config.Value // save
	strict  *config.Value // stop-writes-on-bgsave-error
	steps   *config.Value // rdb-save-incremental-fsync
	changed chan struct{} // the rules, or a snapshot is scheduled
	base    atomic.Int64  // changes when the last good one began
	lock    saveLock

	flushed  atomic.Pointer[flushed]            // never nil
	outdated atomic.Pointer[context.CancelFunc] // ends the attempt that is under way
	awaited  atomic.Int32                       // calls of Save that have not returned
	renaming sync.Mutex                         // held while a snapshot gets its name; guards
	knows    int64                              // how many times of flushed the one on the disk has seen

	mu        sync.Mutex // guards what follows
	last      time.Time  // the last good one; at first, the start
	tried     time.Time  // the last that the background began
	began     time.Time  // the one that the background is at, or that is sent; zero if there is none
	took      time.Duration
	failed    bool // the last one in the background
	scheduled bool
	good      int64 // since the start
	cancel    context.CancelFunc
	fixed     <-chan struct{} // closed when the latest one in the background has its point in time, or has ended
}

// saveRetry is how long a save rule waits after a failure.
const saveRetry = 5 * time.Second

// saveTick is how often the rules are looked at while the dataset changes, or one is about to apply.
const saveTick = 200 * time.Millisecond

func (s *saves) init(e *Engine) {
	s.rules, s.strict, s.steps = e.settings.Value("save"), e.settings.Value("stop-writes-on-bgsave-error"), e.settings.Value("rdb-save-incremental-fsync")
	s.changed = make(chan struct{}, 1)
	s.flushed.Store(&flushed{})
	s.last, s.took = e.started, -1
	for _, name := range []string{"save", "dir", "dbfilename"} {
		e.settings.OnChange(name, func(string) {
			if !e.Progress.On() {
				e.lockSnapshot()
			}
		})
	}
	for _, name := range []string{"save", "stop-writes-on-bgsave-error"} {
		e.settings.OnChange(name, func(string) {
			s.mu.Lock()
			e.saveFailed(s.failed)
			s.mu.Unlock()
			s.look()
		})
	}
}

// look makes the keeper of the rules look at once.
func (s *saves) look() {
	select {
	case s.changed <- struct{}{}:
	default:
	}
}

// Unsaved is how many changes the last good snapshot does not have.
func (e *Engine) Unsaved() int64 { return e.server.Changes() - e.saves.base.Load() }

// DataFile is where a file of this server lies.
func (e *Engine) DataFile(name string) string { return filepath.Join(e.settings.Get("dir"), name) }

// OwnFile is where a file lies that no setting names. Servers that share a directory have ports of their own: the sum of both is a part of the name, also when they change while
// the server runs. A file from before the server had a port for TLS too has the other one alone.
func (e *Engine) OwnFile(name string) string {
	at := func(port int64) string { return e.DataFile(name + "-" + strconv.FormatInt(port, 10)) }
	own := at(e.port + e.tlsPort)
	if e.port != 0 && e.tlsPort != 0 {
		_, none := e.Files.Stat(own)
		if _, err := e.Files.Stat(at(e.port)); err == nil && missing(none) {
			return at(e.port)
		}
	}
	return own
}

// dump writes a snapshot to the file that the settings name: beside it first, so that the old one is there until the new one is safe. The
// caller has begun the job. how is vfs.Passing or 0. errFlushed: what it should save was thrown away meanwhile.
// fixed is called at the snapshot's point in time.
func (e *Engine) dump(ctx context.Context, how int, fixed func()) error {
	once, cancel := context.WithCancel(ctx)
	defer cancel()
	e.saves.outdated.Store(&cancel)
	defer e.saves.outdated.Store(nil)
	err := e.dumpTo(once, how, fixed)
	if err != nil && once.Err() != nil && ctx.Err() == nil {
		return errFlushed
	}
	return err
}

func (e *Engine) dumpTo(ctx context.Context, how int, fixed func()) error {
	target := e.DataFile(e.settings.Get("dbfilename"))
	temp := tempSnapshot(target, os.Getpid())
	out := e.createInBackground(temp, how)
	began, at, flushes := false, int64(0), int64(0)
	err := e.server.WriteSnapshot(ctx, out, false, func() {
		began, at, flushes = true, e.server.Changes(), e.saves.flushed.Load().times
		fixed()
	})
	f, unopened := out()
	if unopened != nil {
		return unopened
	}
	if err == nil {
		err = f.Sync()
	}
	if closed := f.Close(); err == nil {
		err = closed
	}
	e.saves.renaming.Lock()
	defer e.saves.renaming.Unlock()
	if began && flushes != e.saves.flushed.Load().times {
		err = errFlushed
	} else if err == nil {
		err = ctx.Err() // whoever gave it up may have another one written by now
	}
	if err == nil {
		err = e.Files.Rename(temp, target)
	}
	if err != nil {
		_ = e.Files.Remove(temp)
		return err
	}
	e.saves.knows = flushes
	if err := e.Files.SyncDir(filepath.Dir(target)); err != nil {
		return err
	}
	e.saves.base.Store(at)
	return nil
}

// tempSnapshot is the name of a snapshot until it is whole, with the number of the process that writes it, below zero for an empty one.
func tempSnapshot(target string, pid int) string {
	return filepath.Join(filepath.Dir(target), tempPrefix+strconv.Itoa(pid)+"-"+filepath.Base(target))
}

// tempPrefix, the number of the process and the name of the snapshot make up the name of one that is not whole yet.
const tempPrefix = "temp-"

// sweepSnapshots removes what snapshots of other processes have left that did not end. The caller holds the lock of the directory or of the snapshot: nobody else
// writes one of this name.
func (e *Engine) sweepSnapshots() {
	target := e.DataFile(e.settings.Get("dbfilename"))
	list, err := e.Files.ReadDir(filepath.Dir(target))
	if err != nil {
		return
	}
	for _, f := range list {
		number, temp := strings.CutPrefix(f.Name(), tempPrefix)
		number, same := strings.CutSuffix(number, "-"+filepath.Base(target))
		if pid, err := strconv.Atoi(number); err != nil || max(pid, -pid) == os.Getpid() || !temp || !same {
			continue
		}
		if err := e.Files.Remove(filepath.Join(filepath.Dir(target), f.Name())); err == nil {
			e.log.Info("Removed temporary file of an incomplete snapshot", "file", f.Name())
		}
	}
}

// steppedFile is a file that is synced on the way, so that the sync at the end has little left to do and the system's cache is not filled with
// what waits for the disk.
type steppedFile struct {
	vfs.File
	on  bool
	was int
}

// syncStep: a sync of the original's 4 MB takes longer for the waiting than for the bytes; 32 MB are still written within a moment.
const syncStep = 32 << 20

func (f *steppedFile) Write(b []byte) (int, error) {
	n, err := f.File.Write(b)
	if f.was += n; err == nil && f.on && f.was >= syncStep {
		f.was = 0
		err = f.Sync()
	}
	return n, err
}

// ErrSaving is what a Save gets while another one runs.
var ErrSaving = errors.New("a snapshot is being saved")

// Save writes a snapshot and waits for it, as SAVE and the end of the server do. It stays in the system's cache: who starts next reads it from there. Not to be called by who is in the store.
func (e *Engine) Save(ctx context.Context) error {
	if e.Working() == SaveJob {
		return ErrSaving
	}
	e.saves.awaited.Add(1)
	defer e.saves.awaited.Add(-1)
	if err := e.Await(ctx, SaveJob); err != nil {
		return err
	}
	good := false
	defer func() {
		e.finishWith(func() {
			if good {
				e.saved()
			}
		})
	}()
	err := e.dump(ctx, 0, func() {})
	for errors.Is(err, errFlushed) && ctx.Err() == nil {
		e.log.Info("All data was flushed during the save: restarting the snapshot")
		err = e.dump(ctx, 0, func() {})
	}
	if err != nil {
		e.log.Error("Saving the snapshot failed: " + err.Error())
		return err
	}
	e.log.Info("DB saved on disk")
	good = true
	return nil
}

// Awaited tells that somebody waits in Save, for the snapshot itself or for the job before it.
func (e *Engine) Awaited() bool { return e.saves.awaited.Load() > 0 }

// saved takes note of a good snapshot. saves.mu is held.
func (e *Engine) saved() {
	s := &e.saves
	s.last, s.good = time.Now(), s.good+1
	e.saveFailed(false)
}

// SaveInBackground begins a snapshot; false: another job is at work, or the server ends.
func (e *Engine) SaveInBackground() bool {
	s := &e.saves
	s.mu.Lock() // first: who wants to give the job up must find how
	if !e.begin(SaveJob) {
		s.mu.Unlock()
		return false
	}
	ctx, cancel := context.WithCancel(context.Background())
	s.began, s.cancel, s.scheduled = time.Now(), cancel, false
	fixed, fix := newSignal()
	s.tried, s.fixed = s.began, fixed
	s.mu.Unlock()
	started := e.StartLowPriority("background save", func() {
		defer fix()
		err := errors.New("a panic, see above")
		defer func() { e.savedInBackground(ctx, cancel, err) }()
		e.log.Info("Background saving started")
		how := 0
		if s.steps.Bool() {
			how = vfs.Passing
		}
		err = e.dump(ctx, how, fix)
	})
	if !started {
		fix()
		e.savedInBackground(ctx, cancel, engine.ErrStopped)
	}
	return started
}

func (e *Engine) savedInBackground(ctx context.Context, cancel context.CancelFunc, err error) {
	s := &e.saves
	flushed := errors.Is(err, errFlushed) // the original ends the save too, and does not count that as a failure
	s.mu.Lock()
	s.cancel = nil
	givenUp := flushed || ctx.Err() != nil
	s.mu.Unlock()
	cancel()
	switch {
	case err == nil:
		e.log.Info("Background saving terminated with success")
	case flushed:
		e.log.Warn("Background saving aborted because all data was flushed")
	case givenUp:
		e.log.Warn("Background saving aborted")
	default:
		e.log.Error("Background saving error: " + err.Error())
	}
	e.finishWith(func() {
		switch {
		case err == nil:
			e.saved()
		case !givenUp:
			e.saveFailed(true)
		}
	})
}

// GiveUpSave ends a snapshot of the background, and waits for that.
func (e *Engine) GiveUpSave() {
	for e.Working() == SaveJob {
		freed := e.nextFree()
		e.saves.mu.Lock()
		cancel := e.saves.cancel
		e.saves.mu.Unlock()
		if cancel != nil {
			cancel()
		}
		if e.Working() == SaveJob {
			<-freed
		}
	}
}

// CancelSave gives up the snapshot that is being written in the background, or else one that was scheduled. It does not wait for the end.
func (e *Engine) CancelSave() (running, scheduled bool) {
	s := &e.saves
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.cancel != nil {
		s.cancel()
		return true, false
	}
	scheduled, s.scheduled = s.scheduled, false
	return false, scheduled
}

// saveFailed notes whether the latest snapshot failed: who sees that in INFO finds writes refused, or no longer. saves.mu is held.
func (e *Engine) saveFailed(failed bool) {
	s := &e.saves
	s.failed = failed
	e.server.Refuse(Unsaved, failed && s.strict.Bool() && s.rules.Text() != "")
}

// keepSaving begins snapshots when a rule says so, and those that were scheduled, until the engine closes.
func (e *Engine) keepSaving() {
	s := &e.saves
	tick := e.store.NewTicker()
	defer tick.Stop()
	for seen := int64(0); ; {
		var next <-chan time.Time
		switch unsaved := e.Unsaved(); {
		case s.rules.Text() == "":
		case unsaved != seen || e.saveDue(time.Now().Add(core.IdleTick+time.Second)) != "":
			seen, next = unsaved, time.After(core.UntilTick(saveTick))
		default: // no rule can apply before a write, which wakes the ticker
			next = tick.Next(core.IdleTick)
		}
		select {
		case <-e.background.stop:
			return
		case <-s.changed:
		case <-next:
		}
		if why := e.saveDue(time.Now()); why != "" && e.Working() == NoJob {
			e.log.Info(why)
			e.SaveInBackground()
		}
	}
}

// saveDue tells why a snapshot is due, "" if none is.
func (e *Engine) saveDue(now time.Time) string {
	s := &e.saves
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.scheduled {
		return "Starting a scheduled snapshot"
	}
	if s.failed && now.Sub(s.tried) <= e.SaveRetry {
		return ""
	}
	changes, since := e.Unsaved(), now.Sub(s.last)
	rules := strings.Fields(s.rules.Text())
	for i := 0; i+1 < len(rules); i += 2 {
		seconds, _ := strconv.ParseInt(rules[i], 10, 64)
		most, _ := strconv.ParseInt(rules[i+1], 10, 64)
		if changes >= most && since > time.Duration(seconds)*time.Second {
			return fmt.Sprintf("%d changes in %d seconds. Saving...", most, seconds)
		}
	}
	return ""
}

// ScheduleSave has a snapshot begun as soon as no other job is at work.
func (e *Engine) ScheduleSave() {
	s := &e.saves
	s.mu.Lock()
	s.scheduled = true
	s.mu.Unlock()
	s.look()
}

// LastSave is when the last good snapshot was written; at first, the start.
func (e *Engine) LastSave() time.Time {
	s := &e.saves
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.last
}

// SavesByRule tells whether there are save rules.
func (e *Engine) SavesByRule() bool { return e.saves.rules.Text() != "" }
