// Writing a snapshot: all data of one moment as an RDB file, while clients go on.

package snapshot

import (
	"cmp"
	"context"
	"io"
	"os"
	"strconv"
	"time"

	"github.com/cachesrv/cachesrv/config/cgroup"
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/evict"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/internal/invalidation"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

// Options is what a snapshot says of itself.
type Options struct {
	AOFBase bool   // it is the first file of an append-only log
	Format  Format // of the replica that it is for
	Remote  bool   // it goes to the network, so what clients hand over may wait on the disk
	origin  Origin

	// SawModule, if set, is called for each key of a type that is not built in, with the reply of TYPE. Calls may be
	// concurrent.
	SawModule func(name string)
}

// snapshotWriter is the sink of one snapshot. Its writer is used by one goroutine at a time: by begin while the store is held, by item under the
// snapshot's lock, by the walk while it reads a big item, by the caller once the walk is over.
type snapshotWriter struct {
	recordWriter
	spool *spool
	aux   Options
	slots *core.Slots // only what lies there; nil: everything
	rest  func()      // of the walk, see resting; nil: as the limit of processor time wants it
	used  int64
	ctx   context.Context
	stop  context.CancelFunc
	delay *delay
	aside aside

	through chan struct{} // closed when the big item is written that is being read apart; nil without one. The snapshot's lock guards it
	nudged  time.Time     // when who waits for something else was last told to look
}

// recordWriter writes keys.
type recordWriter struct {
	rdb.FileWriter
	mgr *Manager
	c   *command.Context // reads the values
	use bool             // keep when or how often keys were used

	modules []auxRecord           // captured when the file began
	tags    *invalidation.Capture // likewise

	commands bool // keys as commands that make them, not as records
	commandForm
}

// Forget has the next key say its database: something else may stand before it.
func (w *recordWriter) Forget() {
	w.FileWriter.Forget()
	w.selected = 0
}

func (mgr *Manager) recordWriter() recordWriter {
	w := recordWriter{mgr: mgr, c: mgr.host.NewContext(), use: keepsUse(mgr.store.PolicyKind())}
	w.c.Tx.SeeDue() // a client whose round began before the snapshot may still use what is due by now, and whoever reads the changes behind it has to have that
	size := mgr.spoolSize()
	w.Compress, w.FullAt, w.CompressTo = mgr.shared.Compress.Bool(), size.buffer, size.text
	return w
}

// Write writes all that is in the store, functions included, as of the moment at which began ran, with the store held: it must be quick.
// Every change that the journal got before is in it, and none that it gets later. Extra memory: the buffers of a spool, and what one text takes to be compressed. Only one
// snapshot runs at a time, else core.ErrBusy. Not to be called by who is in the store.
func (mgr *Manager) Write(ctx context.Context, w io.Writer, aux Options, began func()) error {
	s := &snapshotWriter{recordWriter: mgr.recordWriter(), aux: aux, used: mgr.store.Memory().Used}
	sum := &rdb.Summing{To: w}
	if err := s.run(ctx, sum, began); err != nil {
		return err
	}
	return sum.Foot(mgr.settings.Bool("rdbchecksum"))
}

// run writes it but for its checksum.
func (s *snapshotWriter) run(ctx context.Context, w io.Writer, began func()) (err error) {
	var ok bool
	mgr := s.mgr
	s.ctx, s.stop = context.WithCancel(ctx)
	defer s.stop()
	limit := cgroup.Processors(os.DirFS("/"))
	times := 0
	if limit > 0 && limit < 2 { // the loops need one
		times = 1 // whoever waits for the copy is to get it soon
	}
	if s.rest == nil {
		s.rest = mgr.Resting(times)
	}
	if s.spool, ok = mgr.newSpool(w, s.aux.Remote || s.slots != nil, mgr.Resting(times)); !ok {
		return engine.ErrStopped
	}
	s.FullAt = s.spool.size.buffer
	s.Full, s.Out, s.delay = s.full, s.spool.buffer(), newDelay(mgr.settings.Value("rdb-key-save-delay"))
	apart := core.Apart{From: ApartFrom, Begin: s.beginApart, Read: s.readApart, End: s.endApart, Handed: s.handed}
	s.beginAside()
	mgr.host.StreamLock().Lock()
	walk, err := s.snapshot(apart, func() {
		if began != nil {
			began()
		}
		s.aux.origin = mgr.host.Origin()
		s.begin()
	})
	mgr.host.StreamLock().Unlock()
	defer s.tags.Release()
	if err == nil {
		walk.Between = s.between
		err = s.spool.during(walk, func() error { return walk.Run(s.ctx) })
	}
	if err == nil {
		s.join()
		s.end()
		s.spool.push(s.Out)
	}
	if failed := mgr.closeSpool(s.spool); failed != nil {
		return failed
	}
	return err
}

func (s *snapshotWriter) snapshot(apart core.Apart, began func()) (*core.Snapshot, error) {
	if s.slots != nil {
		return s.mgr.store.SnapshotSlots(s.slots, apart, began, s.item)
	}
	return s.mgr.store.SnapshotApart(apart, began, s.item)
}

// begin writes what comes before the keys.
func (s *snapshotWriter) begin() {
	s.count()
	s.tags = s.mgr.shared.Tags.Capture(s.slots)
	s.aside.w.tags = s.tags
	if s.slots != nil {
		s.beginSlots()
		return
	}
	if s.commands {
		s.beginCommands()
		return
	}
	mgr := s.mgr
	s.beginFile(mgr.fileVersion(s.aux.Format), s.aux, s.used)
	s.OldStreams = s.aux.Format.OldStreams
	s.aside.w.Valkey, s.aside.w.OldStreams = s.Valkey, s.OldStreams
	for db := range mgr.store.Databases() {
		if n := mgr.store.Len(db); n > 0 {
			s.Database(db)
			s.Sizes(n, mgr.store.Expiring(db))
		}
	}
}

// beginFile writes what belongs to no database: what the file says of itself, and the functions.
func (w *recordWriter) beginFile(version int, aux Options, used int64) {
	w.Header(version)
	w.Aux("redis-ver", command.Version)
	w.Aux("redis-bits", strconv.Itoa(strconv.IntSize))
	w.Aux("ctime", strconv.FormatInt(time.Now().Unix(), 10))
	w.Aux("used-mem", strconv.FormatInt(used, 10))
	if o := aux.origin; o.Known() {
		w.Aux("repl-stream-db", strconv.Itoa(max(o.DB, 0)))
		w.Aux("repl-id", o.ID)
		w.Aux("repl-offset", strconv.FormatUint(o.Offset, 10))
		if o.Foreign {
			w.Aux("repl-role", "replica")
		}
		if len(o.Was) > 0 {
			w.Aux("repl-was", formatHistories(o.Was))
		}
	}
	w.Aux("aof-base", strconv.Itoa(command.FlagOf(aux.AOFBase)))
	for _, lib := range w.mgr.functions.Load().Libs {
		w.Library(lib.Source)
	}
	w.modules = w.mgr.captureAux()
	writeAux(&w.FileWriter, w.modules, false)
}

// endFile writes what follows the keys, except the checksum.
func (w *recordWriter) endFile() {
	writeAux(&w.FileWriter, w.modules, true)
	w.End()
}

// count takes note of how much there is to do.
func (s *snapshotWriter) count() {
	s.mgr.Stats.Walked.Store(0)
	s.mgr.Stats.Keys.Store(int64(s.mgr.store.Items()))
}

// end writes what comes behind them.
func (s *snapshotWriter) end() {
	if !s.commands {
		s.Name = nil
		s.endFile()
	}
}

// fileVersion is that of the replica or the setting, or the one that fields with an expiry need, if there are any. Only while the store is held.
func (mgr *Manager) fileVersion(d Format) int {
	version := cmp.Or(d.Version, int(mgr.settings.Int("rdb-version")))
	if mgr.store.AnyTimed() {
		version = max(version, rdb.KindHashTTL.Version())
	}
	return version
}

// keepsUse tells whether an eviction policy looks at when or how often a key was used: then that is worth bytes in a file.
func keepsUse(policy evict.Kind) bool {
	return policy == evict.LRU || policy == evict.LFU || policy == evict.Modern
}

// item writes one key. It runs under the snapshot's lock and that of the key's shard.
func (s *snapshotWriter) item(db int, it core.Item) error {
	s.delay.count()
	if s.through != nil { // somebody could not wait outside: the walk needs no lock for the rest of it
		<-s.through
		s.through = nil
	}
	if s.aside.some.Load() {
		s.join()
	}
	return s.write(&s.recordWriter, db, it)
}

func (s *snapshotWriter) write(w *recordWriter, db int, it core.Item) error {
	if s.spool.failed.Load() {
		return io.ErrClosedPipe // the spool knows better
	}
	s.mgr.Stats.Walked.Add(1)
	if s.aux.SawModule != nil && int(it.Type()) >= core.Types {
		s.aux.SawModule(s.mgr.table.Types.Name(it))
	}
	// This may run in a client's command. If a panic only closed that connection, the snapshot would succeed without the key.
	return engine.Catch("snapshot", s.mgr.log, func() error { return w.record(db, it) })
}

// record writes one key, whose item does not change meanwhile.
func (w *recordWriter) record(db int, it core.Item) error {
	w.c.DB = db
	tags := w.tags.Take(db, it.Name())
	if w.commands {
		err := w.command(db, it)
		if len(tags) > 0 {
			w.words(command.Private("tag", append([][]byte{it.Name()}, tags...)...)...)
		}
		return err
	}
	w.Database(db)
	if len(tags) > 0 {
		w.Aux(command.TagsField, command.TagsOf(db, it.Name(), tags))
	}
	w.pendingState(db, it)
	if at := it.ExpireAt(); at != 0 {
		w.Expiry(at)
	}
	if w.use {
		if idle, ok := w.mgr.store.IdleSeconds(it); ok {
			w.Idle(idle)
		} else if n, ok := w.mgr.store.Frequency(it); ok {
			w.Freq(n)
		}
	}
	w.Name = it.Name()
	w.c.WriteValue(&w.Writer, it)
	w.Name = nil
	return nil
}

// Resting gives what a worker for a snapshot calls between pieces of its work, with nothing locked. Where a container has a limit of processor time, one that works on and on uses it
// up, and the system then stops the whole server until the next period. Nobody rests while somebody waits for a save, as at the server's end. A rest is so many times as long as the work; 0: there are none.
func (mgr *Manager) Resting(times int) func() {
	if times == 0 {
		return func() {}
	}
	pace := mgr.store.Pace()
	pace.Times = times
	return func() {
		if !mgr.data.Awaited() {
			pace.Rest()
		}
	}
}

// between waits, without any lock, for the disk and for rdb-key-save-delay.
func (s *snapshotWriter) between() {
	if s.mgr.data.Closing() {
		s.stop()
	}
	if s.ctx.Err() == nil {
		s.spool.calm()
		s.delay.wait()
		s.rest()
	}
}

// WriteEmpty writes a snapshot that has the functions and auxiliary records, and no keys.
func (mgr *Manager) WriteEmpty(to io.Writer) (err error) {
	out, w := rdb.Summing{To: to}, mgr.recordWriter()
	w.Full = func(b []byte) []byte {
		if err == nil {
			_, err = out.Write(b)
		}
		return b[:0]
	}
	w.beginFile(int(mgr.settings.Int("rdb-version")), Options{}, mgr.store.Memory().Used)
	w.endFile()
	if w.Full(w.Out); err != nil {
		return err
	}
	return out.Foot(mgr.settings.Bool("rdbchecksum"))
}

// WriteFiltered writes an RDB file without keys, and optionally with the functions (REPLCONF rdb-filter-only).
func (mgr *Manager) WriteFiltered(to io.Writer, functions bool) error {
	w := rdb.FileWriter{}
	w.Compress = mgr.shared.Compress.Bool()
	w.Header(int(mgr.settings.Int("rdb-version")))
	w.Aux("redis-ver", command.Version)
	w.Aux("redis-bits", strconv.Itoa(strconv.IntSize))
	w.Aux("ctime", strconv.FormatInt(time.Now().Unix(), 10))
	if functions {
		for _, lib := range mgr.functions.Load().Libs {
			w.Library(lib.Source)
		}
	}
	w.End()
	sum := rdb.Summing{To: to}
	if _, err := sum.Write(w.Out); err != nil {
		return err
	}
	return sum.Foot(mgr.settings.Bool("rdbchecksum"))
}
