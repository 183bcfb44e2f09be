// The engine as package persistence uses it: it writes and loads snapshots, replays commands, and rejects or pauses
// clients.

package redis

import (
	"context"
	"io"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/redis/aof"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/snapshot"
	"github.com/cachesrv/cachesrv/engine/redis/persistence"
)

// persistenceHost implements persistence.Server.
type persistenceHost struct{ *Engine }

func (k persistenceHost) WriteSnapshot(ctx context.Context, w io.Writer, base bool, began func()) error {
	return k.snapshots.Write(ctx, w, snapshot.Options{AOFBase: base}, began)
}

func (k persistenceHost) WriteCommands(ctx context.Context, w io.Writer, began func()) error {
	return k.snapshots.WriteCommands(ctx, w, began)
}

func (k persistenceHost) WriteEmpty(to io.Writer) error { return k.snapshots.WriteEmpty(to) }

func (k persistenceHost) LoadSnapshot(r io.Reader, how persistence.Loading) (end int64, err error) {
	// A replica leaves expiry to its primary, and a primary replicates each expiry. Replicas would keep forever any
	// expired key that is skipped here.
	how.Expired = how.Expired || k.repl.StartsAsReplica() || len(k.repl.Primary.Former()) > 0
	l := k.snapshots.NewLoader(how)
	l.OnAux, l.Fit = k.repl.Origin.ReadAux, k.data.Fitter()
	if _, err := l.Load(r); err != nil {
		return 0, err
	}
	return l.File.At(), nil
}

func (k persistenceHost) Changes() int64             { return k.changes() }
func (k persistenceHost) Warm() bool                 { return k.resume() }
func (k persistenceHost) PlacedBySnapshot()          { k.repl.ResumeHistory() }
func (k persistenceHost) Ready() error               { return k.repl.StartRole() }
func (k persistenceHost) Known(words [][]byte) error { return k.table.Known(words) }
func (k persistenceHost) Synced()                    { k.acknowledged() }
func (k persistenceHost) Follow()                    { k.repl.Changes.AddReader() }
func (k persistenceHost) Unfollow()                  { k.repl.Changes.RemoveReader() }

// Applier runs the records of an append-only file.
func (k persistenceHost) Applier() persistence.Applier {
	a := k.NewApplier(0)
	a.late, a.fit, a.c.Tx.Cause = true, k.data.Fitter(), core.CauseLoad
	return a
}

// Placed resumes the change log at the end of the append-only file.
func (k persistenceHost) Placed(at aof.Place, was []changelog.Stretch, db int) {
	k.repl.Origin = snapshot.Origin{ID: at.ID, Offset: at.Pos, DB: db, Foreign: at.Foreign, Was: was}
	k.repl.ResumeHistory()
}

// Refuse sets or clears a reason for which the dispatcher rejects commands.
func (k persistenceHost) Refuse(why persistence.Reason, on bool) {
	bit := map[persistence.Reason]uint32{persistence.Absent: command.AlertLoading, persistence.Unsaved: command.AlertUnsaved, persistence.Unlogged: command.AlertUnlogged}[why]
	if k.noteRefusal(bit, on); on {
		k.alert.Or(bit)
	} else {
		k.alert.And(^bit)
	}
}

func (k persistenceHost) Gate(file *aof.Log) { k.repl.SetGate(file) }

func (k persistenceHost) GateMoved() {
	if s := k.server.Load(); s != nil {
		s.GateMoved()
	}
}

// Load loads the data from the disk in the background, and then calls done with the outcome. Until then, commands that
// need data are answered with -LOADING. After an error the server must not be used.
func (e *Engine) Load(done func(error)) {
	fitGarbage(e.store)
	e.holdEarly(true)
	e.data.Load(func(err error) {
		e.holdEarly(false)
		done(err)
	})
}

// Loading reports whether commands that need data are answered with -LOADING.
func (e *Engine) Loading() bool { return e.data.Progress.On() }

// Close ends the background work. It must not be called while clients are served.
func (e *Engine) Close() {
	e.slow.out.Close()
	wait := func(end func()) {
		if e.stopping.hasty.Load() {
			e.inHaste(end)
		} else {
			end()
		}
	}
	wait(func() { // both may be blocked behind a write that the disk does not accept
		e.insight.Close()
		e.repl.Group.Leave()
	})
	e.data.Close(wait)
	e.shared.Close()
}

// changes counts all changes of the data since the start.
func (e *Engine) changes() (n int64) {
	e.eachCounters(func(c *counters) { n += c.dirty.Load() })
	return n
}

// unlogged is the error for writes while the append-only file cannot be written.
func (e *Engine) unlogged() error {
	return command.Errorf("MISCONF Errors writing to the AOF file: %s", e.data.WhyUnlogged())
}

// flushedAll notes that the request has emptied all databases. It is called while the store is still held; when nothing
// is locked any more, the client replaces the snapshot on the disk by an empty one.
func (c *client) flushedAll() {
	c.e.data.Flushed()
	if c.script != nil {
		c = c.script.c
	}
	c.flushed = true
}
