// The engine as package persistence uses it: it writes and loads snapshots, runs recorded commands, and refuses clients or has them wait.

package redis

import (
	"context"
	"io"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/redis/aof"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/persistence"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

// kept implements persistence.Server.
type kept struct{ *Engine }

func (k kept) WriteSnapshot(ctx context.Context, w io.Writer, base bool, began func()) error {
	return k.writeSnapshot(ctx, w, rdbAux{aofBase: base}, began)
}

func (k kept) WriteCommands(ctx context.Context, w io.Writer, began func()) error {
	return k.writeCommands(ctx, w, began)
}

func (k kept) WriteEmpty(to io.Writer) (err error) {
	out, w := rdb.Summing{To: to}, k.recordWriter()
	w.Full = func(b []byte) []byte {
		if err == nil {
			_, err = out.Write(b)
		}
		return b[:0]
	}
	w.beginFile(int(k.settings.Int("rdb-version")), rdbAux{}, k.store.Memory().Used)
	w.endFile()
	if w.Full(w.Out); err != nil {
		return err
	}
	return out.Foot(k.settings.Bool("rdbchecksum"))
}

func (k kept) LoadSnapshot(r io.Reader, how persistence.Loading) (end int64, err error) {
	// A replica leaves it to the primary what expires, and the primary tells its replicas of each such key: they would keep for ever what is left out here.
	how.Expired = how.Expired || k.startsAsReplica() || len(k.replicas.had()) > 0
	l := &loader{e: k.Engine, Loading: how, told: k.origin.told}
	if _, err := l.load(r); err != nil {
		return 0, err
	}
	return l.file.At(), nil
}

func (k kept) Changes() int64             { return k.changes() }
func (k kept) Warm() bool                 { return k.resume() }
func (k kept) PlacedBySnapshot()          { k.resumeHistory() }
func (k kept) Ready() error               { return k.startRole() }
func (k kept) Known(words [][]byte) error { return k.table.known(words) }
func (k kept) Synced()                    { k.replicas.acknowledged() }
func (k kept) Follow()                    { k.changelog.follow() }
func (k kept) Unfollow()                  { k.changelog.unfollow() }

// Applier runs the records of an append-only file.
func (k kept) Applier() persistence.Applier {
	a := k.NewApplier(0)
	a.late, a.c.Tx.Cause = true, core.CauseLoad
	return a
}

// Placed has the change log go on where the append-only file ends.
func (k kept) Placed(at aof.Place, was []changelog.Stretch, db int) {
	k.origin = origin{id: at.ID, offset: at.Pos, db: db, foreign: at.Foreign, was: was}
	k.resumeHistory()
}

// Refuse has the dispatcher refuse commands for a reason, or no longer.
func (k kept) Refuse(why persistence.Reason, on bool) {
	bit := map[persistence.Reason]uint32{persistence.Absent: alertLoading, persistence.Unsaved: alertUnsaved, persistence.Unlogged: alertUnlogged}[why]
	if on {
		k.alert.Or(bit)
	} else {
		k.alert.And(^bit)
	}
}

// Gate has replies wait for the append-only file.
func (k kept) Gate(file *aof.Log) {
	switch s := k.server.Load(); {
	case s == nil:
	case file == nil && !k.group.on:
		s.SetGate(nil)
	default:
		s.SetGate(replyGate{file, &k.group})
	}
}

func (k kept) GateMoved() {
	if s := k.server.Load(); s != nil {
		s.GateMoved()
	}
}

// Load loads the data from the disk in the background, and then calls done with the outcome. Until then, commands that need data are answered with
// -LOADING. After an error the server must not be used.
func (e *Engine) Load(done func(error)) {
	e.holdEarly(true)
	e.data.Load(func(err error) {
		e.holdEarly(false)
		done(err)
	})
}

// Loading tells whether commands that need data are answered with -LOADING.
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
	wait(func() { // both may be behind a change that the disk does not take
		e.insight.Close()
		e.group.Leave()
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

// flushedAll notes that the request has emptied all databases. It is called while the store is still held; when nothing is locked any more, the client
// replaces the snapshot on the disk by an empty one.
func (c *client) flushedAll() {
	c.e.data.Flushed()
	if c.script != nil {
		c = c.script.c
	}
	c.flushed = true
}
