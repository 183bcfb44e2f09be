// What the package is for, and what it asks of the server whose data it keeps.

// Package persistence keeps the data of a server on the disk and loads it at the start: snapshots by rules and on demand, the append-only file with its rewrites, and backups by
// a schedule. It knows files, moments and jobs; what the data is, its Server knows.
//
// One job at a time walks over all data (background.go). Locks: that of what is known of snapshots (saves.mu) is a leaf; below that of the append-only file's state (appendOnly.mu) are only the file's own;
// saves.renaming is held while a snapshot gets its name.
//
// # Snapshots
//
// A snapshot is a file of another name until it is synced. Then it is renamed and the directory synced, so the old one is there until the new one is
// safe. When one in the background fails, writes get -MISCONF, and the next good one ends that. The end of the server holds back whoever wants to
// change something, saves, and only then stops: nobody is told of a change that the file does not have. If it cannot save, the server goes on.
// FLUSHALL with save rules puts an empty snapshot in place before its reply (save_flushed.go).
//
// # The append-only file
//
// A rewrite begins where a snapshot does: while the store is held for its begin, the log changes to a new increment, so base and increments meet at
// one record. Manifests are replaced as a whole; files that no manifest names are removed at the start. Loading verifies checksums in a goroutine
// that runs ahead, and gives the records to an applier. What stands between MULTI and EXEC is one step, and an unfinished transaction at the end is
// cut.
//
// # Data that exceeds the container
//
// The start evicts, or fails with the files unchanged (core.Fitter). After evictions the append-only file is rewritten before
// anything is appended: new records would otherwise be replayed on keys that their clients found absent.
//
// # A disk that does not answer
//
// What is loaded is read by goroutines of their own (load_file.go), so the end of the server waits for no read. Nothing else is abandoned: a write,
// Sync or rename that does not return is waited for, since what was acknowledged depends on it. Only SHUTDOWN NOSAVE FORCE leaves what hangs behind;
// the store then stays until the process ends. What is asked of the disk under no bound at all is the start of the process.
package persistence

import (
	"context"
	"io"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/vfs"
	"github.com/cachesrv/cachesrv/core/vfs/watch"
	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/redis/aof"
	"github.com/cachesrv/cachesrv/engine/redis/replay"
)

// Server is whose data is kept. Not to be called by who is in the store.
type Server interface {
	// WriteSnapshot writes all data of the moment at which began runs, with the store held: it must be quick. base: an append-only file begins with it.
	// WriteCommands writes it as commands that make it, WriteEmpty a snapshot without keys.
	WriteSnapshot(ctx context.Context, w io.Writer, base bool, began func()) error
	WriteCommands(ctx context.Context, w io.Writer, began func()) error
	WriteEmpty(w io.Writer) error
	LoadSnapshot(r io.Reader, how Loading) (end int64, err error)

	Changes() int64 // since the start
	Warm() bool     // the store still holds the data: nothing has to be loaded

	// All data is there, and nobody reads the change log yet, which is to go on where the data lies: at a place that the append-only file names, the zero one if it names none, or
	// where the snapshot says that was loaded last. was: the histories before that.
	Placed(at aof.Place, was []changelog.Stretch, db int)
	PlacedBySnapshot()
	Ready() error // nobody is served yet

	Applier() Applier
	Known(words [][]byte) error // why a recorded command cannot be run

	Refuse(why Reason, on bool) // requests, for as long as that holds
	Follow()                    // the change log is read from now on
	Unfollow()
	Gate(file *aof.Log) // replies wait for the append-only file; nil: for nothing any more
	GateMoved()
	Synced() // more of the change log is on the disk, or the append-only file has been turned off
}

// Loading is how a snapshot is to be loaded.
type Loading struct {
	Size    int64 // bytes to come, for the progress; 0: not known
	Expired bool  // keep what has expired: what follows in a log decides about it
	Merge   bool  // a key that is there already is replaced, where else the file is damaged
}

// Applier runs the commands of a log; see the engine's.
type Applier interface {
	Run(list []replay.Command) error
	Rest()
	Forget()
	Select(db int)
	Database() int
	RecordedAt(ms int64)
	Outcome() replay.Result
}

// Reason is why requests are refused.
type Reason int

// The reasons.
const (
	Absent   Reason = iota // the data is being loaded
	Unsaved                // snapshots fail
	Unlogged               // the append-only file cannot be written
)

// Engine is the persistence of one server.
type Engine struct {
	Files vfs.FS // where the data is; see SetFiles

	// RewriteRetry is how long a rewrite that the server itself wanted is not tried again after it failed, SaveRetry the same of snapshots.
	RewriteRetry, SaveRetry time.Duration

	Progress Progress

	server   Server
	store    *core.Store
	settings *config.Settings
	log      hclog.Logger
	changes  *changelog.Log
	started  time.Time
	disk     *watch.FS // Files: what it has not answered

	port, tlsPort int64 // of the start: see OwnFile

	fit *core.Fitter // see Fitter

	background background
	saves      saves
	aof        appendOnly
	backups    backups
}

// Init makes it ready. It follows the settings as they change.
func (e *Engine) Init(server Server, store *core.Store, settings *config.Settings, log hclog.Logger, changes *changelog.Log) {
	e.server, e.store, e.settings, e.log, e.changes = server, store, settings, log, changes
	e.started, e.RewriteRetry, e.SaveRetry = time.Now(), rewriteRetry, saveRetry
	e.port, e.tlsPort = settings.Int("port"), settings.Int("tls-port")
	e.SetFiles(vfs.OS)
	e.background.init()
	e.saves.init(e)
	e.aof.init(e)
}

// SetFiles says where the data is kept. Call it before anything is loaded.
func (e *Engine) SetFiles(files vfs.FS) {
	e.disk = watch.Over(files)
	e.Files = e.disk
}

// Unanswered is for how long the disk has not answered, and what it was asked.
func (e *Engine) Unanswered() (time.Duration, string) { return e.disk.Unanswered() }
