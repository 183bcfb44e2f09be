// appendOnly: the append-only file as the engine keeps it: from the journal to the disk, and what clients are told of that.

package persistence

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/core/vfs"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/redis/aof"
	"github.com/cachesrv/cachesrv/engine/redis/backup"
)

// appendOnly belongs to the engine. A rewrite and all that changes the manifest are done by whoever has begun RewriteJob or TidyJob, or by the start before
// anybody is served; mu guards what others read of it.
type appendOnly struct {
	e        *Engine
	log      atomic.Pointer[aof.Log] // nil: off
	wake     chan struct{}           // for keep
	history  *config.Value           // aof-history-seconds
	resting  atomic.Bool             // between Rest and its resume
	starting sync.Mutex              // held while keep decides to begin a log and does so, and while resting is set

	mu        sync.Mutex // guards what follows; taken before the log's and the change log's
	manifest  *aof.Manifest
	sizes     map[string]int64     // of the files that grow no more
	replaced  map[string]time.Time // when files became history
	base      int64                // size when the last rewrite, or the start, was over
	locks     []io.Closer          // see takeLock
	why       error                // the last error of writing
	scheduled bool                 // a rewrite is wanted
	began     time.Time            // the running rewrite, zero without
	took      time.Duration        // the last one, -1 without
	rewrites  int64
	failures  int64 // in a row
	tried     time.Time
	cancel    context.CancelFunc // of the last rewrite
}

func (a *appendOnly) init(e *Engine) {
	a.e, a.took = e, -1
	a.wake = make(chan struct{}, 1)
	a.sizes, a.replaced = map[string]int64{}, map[string]time.Time{}
	s := e.settings
	a.history = s.Value("aof-history-seconds")
	s.OnChange("appendonly", func(string) { a.ring() })
	s.OnChange("appendfsync", func(string) {
		if l := a.log.Load(); l != nil {
			l.SetPolicy(a.policy())
		}
	})
	for _, name := range []string{"aof-timestamp-enabled", "aof-history-seconds"} {
		s.OnChange(name, func(string) {
			if l := a.log.Load(); l != nil {
				l.SetStamps(a.stamps())
			}
			a.ring()
		})
	}
	s.OnChange("no-appendfsync-on-rewrite", func(string) { a.hush() })
	s.OnChange("aof-disable-auto-gc", func(string) { a.ring() })
}

// policy is what appendfsync says.
func (a *appendOnly) policy() aof.Policy {
	switch a.e.settings.Get("appendfsync") {
	case "always":
		return aof.Always
	case "no":
		return aof.No
	}
	return aof.EverySec
}

// stamps: times are needed to find a moment in what is kept.
func (a *appendOnly) stamps() bool {
	return a.e.settings.Bool("aof-timestamp-enabled") || a.history.Int() > 0
}

// hush keeps the disk to the rewrite, if that is wanted.
func (a *appendOnly) hush() {
	if l := a.log.Load(); l != nil {
		l.SetHush(a.e.Working() != NoJob && a.e.settings.Bool("no-appendfsync-on-rewrite"))
	}
}

// ring makes keep look at once.
func (a *appendOnly) ring() {
	select {
	case a.wake <- struct{}{}:
	default:
	}
}

func (a *appendOnly) name() string { return a.e.settings.Get("appendfilename") }
func (a *appendOnly) dir() string  { return a.e.DataFile(a.e.settings.Get("appenddirname")) }

func (a *appendOnly) path(file string) string { return filepath.Join(a.dir(), file) }

// makeDir makes the directory of the log, and that safe.
func (a *appendOnly) makeDir() error {
	if err := a.e.Files.MkdirAll(a.dir(), 0o755); err != nil {
		return err
	}
	return a.e.Files.SyncDir(filepath.Dir(a.dir()))
}

// takeLock makes this the only server that writes to the append-only file. Servers with files of other names share the data directory: against its lock, which
// they hold together, stand a server of an early version, which wants all of it, and a backup that is restored there.
func (a *appendOnly) takeLock() error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.locks != nil {
		return nil
	}
	path := a.e.DataFile(backup.LogLock)
	shared, err := a.e.Files.Share(path)
	if errors.Is(err, vfs.ErrLocked) {
		return fmt.Errorf("another server is using this data directory: it holds the lock %s. Stop it, or set a different dir for this server", path)
	}
	if err != nil {
		return fmt.Errorf("the data directory cannot be locked: %w", err)
	}
	path = a.dir() + "." + a.name() + backup.SnapshotLock
	own, err := a.e.Files.Lock(path)
	if err != nil {
		_ = shared.Close()
	}
	if errors.Is(err, vfs.ErrLocked) {
		return fmt.Errorf("another server is using this data directory with the same append-only file: it holds the lock %s. Stop it, or set a different appendfilename, appenddirname or dir for this server", path)
	}
	if err != nil {
		return fmt.Errorf("the append-only file cannot be locked: %w", err)
	}
	a.locks = []io.Closer{own, shared}
	return nil
}

// hooks connect a log with the engine.
func (a *appendOnly) hooks() aof.Hooks {
	e := a.e
	return aof.Hooks{
		Moved: e.server.GateMoved,
		Failed: func(err error) {
			file, offset := a.place()
			e.log.Error("Error writing to the AOF file. Writes are refused until the error clears, and unpersisted writes are not acknowledged",
				"file", file, "offset", offset, "error", err)
			a.judge(err)
		},
		Broken: func(err error) {
			file, offset := a.place()
			e.log.Error("The AOF file was abandoned because data written to it may be lost. Writes are refused until it has been rewritten",
				"file", file, "offset", offset, "error", err)
			a.judge(err)
			a.ring()
		},
		Mended: func() {
			if a.judge(nil) {
				e.log.Warn("AOF write error looks solved. The server can write again.")
			}
		},
		Synced: e.server.Synced,
		Spawn:  func(name string, run func()) { engine.Go(name, e.log, run) },
		Now:    time.Now,
		Stamp:  func() int64 { return time.Now().Unix() },
	}
}

// place is where the log goes on: its file and that one's good length.
func (a *appendOnly) place() (file string, offset int64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.manifest != nil && len(a.manifest.Incrs) > 0 {
		file = a.path(a.manifest.Incrs[len(a.manifest.Incrs)-1].Name)
	}
	if l := a.log.Load(); l != nil {
		offset = l.Figures().Size
	}
	return file, offset
}

// judge refuses writes while records are not kept. solved: it has done so until now.
func (a *appendOnly) judge(err error) (solved bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if err != nil {
		a.why = err
	}
	if l := a.log.Load(); l != nil && !l.Healthy() {
		a.e.server.Refuse(Unlogged, true)
		return false
	}
	solved = a.why != nil
	a.why = nil
	a.e.server.Refuse(Unlogged, false)
	return solved
}

// WhyUnlogged is what keeps changes from being written.
func (e *Engine) WhyUnlogged() string {
	a := &e.aof
	a.mu.Lock()
	defer a.mu.Unlock()
	return systemText(a.why)
}

// systemText is an error as the C library words it.
func systemText(err error) string {
	var no syscall.Errno
	switch {
	case err == nil:
		return "Unknown error"
	case errors.As(err, &no):
		text := []byte(no.Error())
		if text[0] >= 'a' && text[0] <= 'z' {
			text[0] -= 'a' - 'A'
		}
		return string(text)
	}
	return err.Error()
}

// use has l, which follows the change log, get all changes, and replies wait for it. The store must not be held.
func (a *appendOnly) use(l *aof.Log) {
	a.log.Store(l)
	a.e.changes.SetPast(l.Past(func(name string) (vfs.File, error) { return a.openFile(name, os.O_RDONLY) }))
	a.e.server.Follow()
	a.e.server.Gate(l)
}

// drop ends the log, if there is one: everything in it is made safe.
func (a *appendOnly) drop() error {
	l := a.log.Load()
	if l == nil {
		return nil
	}
	a.e.server.Unfollow()
	a.log.Store(nil)
	a.e.changes.SetPast(nil)
	err := l.Close()
	a.e.server.Gate(nil)
	a.judge(nil)
	a.e.server.Synced()
	return err
}

// Log is the append-only file that grows, nil while there is none.
func (e *Engine) Log() *aof.Log { return e.aof.log.Load() }

// close is the end of the server.
func (a *appendOnly) close() {
	if err := a.drop(); err != nil && !errors.Is(err, aof.ErrClosed) {
		a.e.log.Error("Cannot sync the AOF file at shutdown", "error", err)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, lock := range a.locks {
		_ = lock.Close()
	}
	a.locks = nil
}

// openFile opens one of the log's files.
func (a *appendOnly) openFile(file string, flags int) (vfs.File, error) {
	return a.e.Files.Open(a.path(file), flags, 0o644)
}

// fileSize is the length of one of the log's files.
func (a *appendOnly) fileSize(file string) (int64, error) {
	f, err := a.openFile(file, os.O_RDONLY)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	return f.Size()
}

func missing(err error) bool { return errors.Is(err, fs.ErrNotExist) }

// context ends with the engine.
func (e *Engine) context() (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(context.Background())
	stop := e.background.stop
	engine.Go("end of a job", e.log, func() {
		select {
		case <-stop:
		case <-ctx.Done():
		}
		cancel()
	})
	return ctx, cancel
}
