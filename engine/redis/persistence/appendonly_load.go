// Loading the append-only file: its base, then the records of its increments, in their order.

package persistence

import (
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"syscall"
	"time"

	"github.com/cachesrv/cachesrv/core/vfs"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/redis/aof"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
	"github.com/cachesrv/cachesrv/engine/redis/replay"
)

// open is the start of a server with an append-only file: what is in it is loaded, or where there is none a new one begins with the snapshot's
// data. Nobody is served yet.
func (a *appendOnly) open() error {
	e := a.e
	if err := a.takeLock(); err != nil {
		return err
	}
	e.sweepFirst()
	if err := a.makeDir(); err != nil {
		return err
	}
	m, err := aof.LoadManifest(e.Files, a.dir(), a.name())
	if missing(err) {
		m, err = a.adopt()
	}
	if err != nil {
		return err
	}
	if m == nil {
		if err := aof.Abandoned(e.Files, a.dir(), a.name()); err != nil {
			return err
		}
		if err := e.loadPlaced(); err != nil {
			return err
		}
		return a.create()
	}
	if err := a.finishAdopting(m); err != nil {
		return err
	}
	return a.resume(m)
}

// resume loads the files that a manifest lists, and goes on in the last.
func (a *appendOnly) resume(m *aof.Manifest) error {
	e := a.e
	r, err := a.load(m)
	if err != nil {
		return err
	}
	track := &r.batch.place
	tail := aof.LoadTail(e.Files, a.dir(), a.name(), track)
	if r.records > 0 || r.place.Known() {
		was := track.Was()
		if tail != nil {
			was = append(was, tail.Was...)
		}
		e.server.Placed(r.place, was, r.to.Database())
	} else {
		e.server.PlacedBySnapshot()
	}
	gone, err := aof.Tidy(e.Files, a.dir(), a.name(), m)
	for _, file := range gone {
		e.log.Info("removed a file that the AOF manifest does not list", "file", file)
	}
	if err != nil {
		e.log.Warn("cannot remove orphaned AOF files", "error", err)
	}
	a.sweepOthers()
	a.ages(m)
	a.keepManifest(m)
	if len(m.Incrs) == 0 || e.fit.Evicted() > 0 {
		e.fit.Finish()
		return a.create()
	}
	last := m.Incrs[len(m.Incrs)-1].Name
	f, err := a.openFile(last, os.O_RDWR|os.O_APPEND)
	if err != nil {
		return err
	}
	l, err := aof.Open(a.e.changes, f, last, r.end, a.policy(), a.hooks())
	if err != nil {
		f.Close()
		return err
	}
	l.Recall(track, tail)
	l.SetStamps(a.stamps())
	a.use(l)
	a.mu.Lock()
	a.base = a.sizeHeld() + r.end
	a.mu.Unlock()
	return nil
}

// sweepOthers removes what a redis-server whose log was taken over has left in the data directory when it was killed: snapshots and logs that were never whole.
func (a *appendOnly) sweepOthers() {
	list, err := a.e.Files.ReadDir(a.e.settings.Get("dir"))
	if err != nil {
		return
	}
	for _, f := range list {
		if pid := aof.LeftBy(f.Name()); pid == 0 || alive(pid) {
			continue
		}
		if err := a.e.Files.Remove(a.e.DataFile(f.Name())); err == nil {
			a.e.log.Info("removed a temporary file left by a killed server", "file", f.Name())
		}
	}
}

// alive tells whether there is a process of that number.
func alive(pid int) bool {
	p, err := os.FindProcess(pid)
	return err == nil && !errors.Is(p.Signal(syscall.Signal(0)), os.ErrProcessDone)
}

// create begins a log with the data that is there.
func (a *appendOnly) create() error {
	if err := a.makeDir(); err != nil {
		return err
	}
	l, err := aof.Open(a.e.changes, nil, "", 0, a.policy(), a.hooks())
	if err != nil {
		return err
	}
	l.SetStamps(a.stamps())
	a.use(l)
	ctx, cancel := a.e.context()
	defer cancel()
	if err := a.e.Await(ctx, RewriteJob); err != nil {
		return err
	}
	defer a.e.Finish()
	return a.rewrite(ctx)
}

// adopt takes the single file of a version before 7 as the base of a log; nil if there is none.
func (a *appendOnly) adopt() (*aof.Manifest, error) {
	old := a.e.DataFile(a.name())
	if info, err := a.e.Files.Stat(old); missing(err) {
		return nil, nil
	} else if err != nil {
		return nil, err
	} else if info.IsDir() {
		return nil, fmt.Errorf("%s is a directory, expected an append-only file", old)
	}
	m := &aof.Manifest{Base: &aof.Entry{Name: a.name(), Seq: 1, Type: aof.Base}}
	if err := m.Save(a.e.Files, a.dir(), a.name()); err != nil {
		return nil, err
	}
	a.e.log.Info("Successfully migrated an old-style AOF configuration: the file is now the base file", "file", old, "directory", a.dir())
	return m, nil
}

// finishAdopting moves the single file to where its manifest has it, if that has not been done.
func (a *appendOnly) finishAdopting(m *aof.Manifest) error {
	if m.Base == nil || m.Base.Name != a.name() {
		return nil
	}
	if _, err := a.e.Files.Stat(a.path(a.name())); !missing(err) {
		return err
	}
	if err := a.e.Files.Rename(a.e.DataFile(a.name()), a.path(a.name())); err != nil {
		return err
	}
	return errors.Join(a.e.Files.SyncDir(a.dir()), a.e.Files.SyncDir(a.e.settings.Get("dir")))
}

// load fills the store with the files of a manifest.
func (a *appendOnly) load(m *aof.Manifest) (r *logLoader, err error) {
	e, total := a.e, int64(0)
	list := m.Files()[:len(m.Files())-len(m.History)]
	sizes := make([]int64, len(list))
	for i, f := range list {
		if sizes[i], err = a.fileSize(f.Name); missing(err) {
			return nil, fmt.Errorf("the AOF file %s, which the manifest lists, does not exist", a.path(f.Name))
		} else if err != nil {
			return nil, err
		}
		total += sizes[i]
	}
	last := len(list) - 1
	for last > 0 && sizes[last] == 0 { // a rewrite that had only just begun
		last--
	}
	began := time.Now()
	e.Progress.Begin(total)
	e.store.SetActiveExpire(false)
	defer func() { e.store.SetActiveExpire(e.settings.Bool("active-expire")) }()
	r = a.newLoader()
	for i, f := range list {
		if r.end, err = r.file(f, i >= last); err != nil {
			return nil, err
		}
		a.mu.Lock()
		a.sizes[f.Name] = r.end
		a.mu.Unlock()
	}
	e.log.Info(fmt.Sprintf("DB loaded from append only file: %.3f seconds", time.Since(began).Seconds()), "records", r.records, "bytes", total)
	told := r.to.Outcome()
	if f := told.Failed; f.N > 0 {
		e.log.Warn("some AOF records returned an error and changed nothing", "records", f.N, "first", f.First)
	}
	if p := told.Passed; p.N > 0 {
		e.log.Warn("some AOF records are not write commands and were skipped", "records", p.N, "first", p.First)
	}
	return r, nil
}

// logLoader runs the records of a log as commands.
type logLoader struct {
	a       *appendOnly
	to      Applier
	done    int64 // bytes of the files before
	end     int64 // of the last file: what is behind it is to be cut
	records int64
	batch   logBatch
	place   aof.Place // of what has been loaded
}

func (a *appendOnly) newLoader() *logLoader { return &logLoader{a: a, to: a.e.server.Applier()} }

// file loads one file; the last may end in the middle of something. end is where what counts ends.
func (r *logLoader) file(entry aof.Entry, last bool) (end int64, err error) {
	e, path := r.a.e, r.a.path(entry.Name)
	below, err := r.a.openFile(entry.Name, os.O_RDWR|os.O_APPEND)
	if err != nil {
		return 0, err
	}
	f := e.loading(below)
	defer f.Close()
	size, err := f.Size()
	if err != nil || size == 0 {
		return 0, err
	}
	r.to.Select(0)
	r.to.RecordedAt(0)
	r.batch.next = false
	offset := int64(0)
	if entry.Type == aof.Base {
		if offset, err = r.preamble(f, path, size); err != nil {
			return 0, fmt.Errorf("%s: %w", path, err)
		}
	}
	res, err := r.run(f, path, offset, size)
	if err != nil {
		return 0, err
	}
	r.done += size
	r.place = r.batch.place.End(res.Good, r.place)
	if res.Whole() {
		return size, r.cutOff(f, path, size, last)
	}
	switch {
	case res.Unknown:
		//nolint:staticcheck // begins as redis-server's message does
		return 0, fmt.Errorf("Bad file format reading the append only file: %w. The record is intact, but this server cannot run it. Do not truncate the file: "+
			"load it into the server that wrote it (with its modules and rename-command lines), delete or convert the data that needs the command, and run BGREWRITEAOF there", res.Damage)
	case !last || !res.Torn:
		//nolint:staticcheck // begins as redis-server's message does
		return 0, fmt.Errorf("Bad file format reading the append only file: %w. Back up the directory, inspect the damage with cachesrv check aof %s, then truncate the file with --fix", res.Damage, path)
	case !e.settings.Bool("aof-load-truncated"):
		//nolint:staticcheck // begins as redis-server's message does
		return 0, fmt.Errorf("Unexpected end of file reading the append only file: %w. Truncate it with cachesrv check aof --fix %s, or start with aof-load-truncated yes", res.Damage, path)
	}
	e.log.Warn("!!! Warning: short read while loading the AOF file "+entry.Name+"!!! Truncating the AOF after the last complete record, because aof-load-truncated is enabled",
		"offset", res.Good, "bytes", size-res.Good, "why", res.Damage.Why)
	if err := f.Truncate(res.Good); err != nil {
		return 0, err
	}
	return res.Good, f.Sync()
}

// cutOff looks whether a torn end follows what can be read of an encrypted file, whose layer leaves it out.
func (r *logLoader) cutOff(f vfs.File, path string, size int64, last bool) error {
	var b [1]byte
	_, err := f.ReadAt(b[:], size)
	switch {
	case !errors.Is(err, io.ErrUnexpectedEOF):
		return nil
	case !last:
		return fmt.Errorf("Bad file format reading the append only file: %w", err) //nolint:staticcheck // redis-server's message
	case !r.a.e.settings.Bool("aof-load-truncated"):
		//nolint:staticcheck // begins as redis-server's message does
		return fmt.Errorf("Unexpected end of file reading the append only file: %w. Truncate it with cachesrv check aof --fix %s, or start with aof-load-truncated yes", err, path)
	}
	r.a.e.log.Warn("!!! Warning: short read while loading the AOF file "+path+"!!! Truncating the AOF after the last complete record, because aof-load-truncated is enabled",
		"offset", size, "why", err.Error())
	return nil
}

// preamble loads the snapshot at the beginning of a base. offset is where it ends: 0 if there is none.
func (r *logLoader) preamble(f vfs.File, path string, size int64) (offset int64, err error) {
	var magic [rdb.MagicBytes]byte
	if n, _ := f.ReadAt(magic[:], 0); !rdb.Begins(magic[:n]) {
		return 0, nil
	}
	if offset, err = r.a.e.server.LoadSnapshot(io.NewSectionReader(f, 0, size), Loading{Size: size, Expired: true}); err != nil {
		return 0, err
	}
	r.a.e.Progress.done.Store(r.done + offset)
	return offset, nil
}

// verified is what is known of a file while it is being read.
type verified struct {
	mu   sync.Mutex // guards what follows
	more sync.Cond
	safe int64
	over bool
	res  *aof.Result
	err  error
}

// run replays the records of f from offset on, as far as they are good. Another goroutine reads ahead and verifies.
func (r *logLoader) run(f vfs.File, path string, offset, size int64) (*aof.Result, error) {
	v := &verified{safe: offset}
	v.more.L = &v.mu
	engine.Go("aof verifier", r.a.e.log, func() {
		res, err := (*aof.Result)(nil), errors.New("a panic, see above")
		defer func() {
			v.mu.Lock()
			v.res, v.err, v.over = res, err, true
			v.more.Broadcast()
			v.mu.Unlock()
		}()
		res, err = aof.VerifyCommands(f, path, offset, r.a.e.server.Known, func(end int64) {
			v.mu.Lock()
			v.safe = end
			v.more.Signal()
			v.mu.Unlock()
		})
	})
	defer v.wait(size + 1) // the file is closed behind us
	reader := aof.NewReader(f, path, offset, offset)
	for {
		limit, over := v.wait(reader.End())
		if over {
			if v.err != nil {
				return nil, v.err
			}
			limit = max(v.res.Good, reader.End())
		}
		reader.Limit(limit)
		if err := r.step(reader); err != nil {
			return nil, err
		}
		if over {
			r.to.Forget() // a transaction that does not end
			return v.res, nil
		}
	}
}

// wait waits until more than end is safe, or all is known.
func (v *verified) wait(end int64) (safe int64, over bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for v.safe <= end && !v.over {
		v.more.Wait()
	}
	return v.safe, v.over
}

// step runs what the reader has up to its limit.
func (r *logLoader) step(reader *aof.Reader) error {
	defer r.to.Rest()
	for {
		if err := r.batch.gather(reader); err == io.EOF { //nolint:errorlint // a wrapped EOF is a failure, not the end of the file
			return nil
		} else if err != nil {
			return err
		}
		if r.batch.stamped {
			r.to.RecordedAt(1000 * r.batch.seconds)
		}
		r.records += int64(r.batch.n)
		if err := r.to.Run(r.batch.recs[:r.batch.n]); err != nil {
			var no *replay.Error
			if errors.As(err, &no) {
				return &aof.Damage{File: reader.Name(), Offset: no.At, Why: no.Why.Error()}
			}
			return err
		}
		r.a.e.Progress.done.Store(r.done + reader.End())
		if r.a.e.Closing() {
			return engine.ErrStopped
		}
	}
}

// ReloadLog throws the data away and loads the append-only file again. alone runs what it is given while nobody else is served, and the change log hears nothing.
func (e *Engine) ReloadLog(alone func(f func() error) error, empty func()) error {
	a, l := &e.aof, e.aof.log.Load()
	if l != nil && !l.Good() {
		return errNoLog
	}
	ctx, cancel := e.context()
	defer cancel()
	if err := e.Await(ctx, RewriteJob); err != nil {
		return err
	}
	defer e.Finish()
	a.mu.Lock()
	rewritten := a.manifest != nil && a.manifest.Base != nil
	a.mu.Unlock()
	if l == nil && !rewritten { // BGREWRITEAOF writes one also without appendonly
		return errNoLog
	}
	return alone(func() error {
		if l != nil {
			if err := l.Flush(); err != nil {
				return err
			}
		}
		empty()
		defer e.Progress.End()
		a.mu.Lock()
		m := a.manifest
		a.mu.Unlock()
		_, err := a.load(m)
		return err
	})
}

var errNoLog = errors.New("there is no append-only file")
