// Loading a snapshot: one goroutine cuts the file into chunks, one per CPU takes them apart and fills the store.

package snapshot

import (
	"errors"
	"fmt"
	"io"
	"runtime"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/scriptstore"
	"github.com/cachesrv/cachesrv/engine/redis/persistence"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

// Loader is one loading; its first fields are what the caller wants.
type Loader struct {
	mgr *Manager
	persistence.Loading
	Staged bool                           // into the databases beside those that are served; the functions and auxiliary records are left to the caller
	OnAux  func(name, value string) error // of what the file says of itself, before there are keys; may be nil
	Fit    *core.Fitter                   // keeps the data within the container; may be nil

	File    rdb.FileReader
	chunks  chan *rdb.Chunk
	Libs    *scriptstore.LibrarySet
	Records *AuxLoader
	failed  atomic.Bool
	once    sync.Once
	err     error // the first, from failed on
	wait    sync.WaitGroup

	keepExpired atomic.Bool // the file has event rules, so its keys have to expire in the store

	Keys, gone atomic.Int64 // stored; left out since they have expired
	odds       atomic.Int64 // that odd was told of
	skipped    atomic.Int64 // keys of unknown modules
	announced  int64        // keys that tables were prepared for
}

// Load fills the store with an RDB file, in addition to what is there, and gives what follows it. After an error, which says where in the file it is, the store holds a
// part of the data and must not be served from. Not to be called by who is in the store.
func (l *Loader) Load(r io.Reader) (rest io.Reader, err error) {
	mgr := l.mgr
	if l.Libs = mgr.functions.Load(); l.Staged {
		l.Libs = scriptstore.NoLibraries
	}
	l.Records = mgr.AuxLoader()
	l.File = rdb.FileReader{From: r, Databases: mgr.store.Databases(), NoSum: !mgr.settings.Bool("rdbchecksum"), Library: l.library, Module: l.module, ModuleAux: l.Records.Read, Aux: l.aux, Sizes: l.sizes, Odd: l.odd}
	if l.Size >= fillingFrom {
		mgr.store.Filling(true)
		defer mgr.store.Filling(false)
	}
	workers := runtime.GOMAXPROCS(0)
	if container := mgr.store.Container(); container > 0 {
		workers = min(workers, max(int(container/containerPerWorker), 2))
	}
	l.chunks = make(chan *rdb.Chunk, workers)
	for range workers {
		l.wait.Add(1)
		engine.Go("snapshot loader", mgr.log, l.work)
	}
	err = engine.Catch("snapshot reader", mgr.log, l.read)
	close(l.chunks)
	l.wait.Wait()
	l.settle()
	mgr.data.Progress.At(l.File.At(), l.Keys.Load(), l.gone.Load())
	if err != nil {
		l.fail(err)
	}
	if l.failed.Load() {
		return nil, l.err
	}
	if l.Staged || l.Libs != mgr.functions.Load() {
		l.Records.addLibraries(mgr.functions, l.Libs)
	}
	if n := l.skipped.Load(); n > 0 {
		mgr.log.Warn("Keys of unknown modules were skipped, and will be missing from the next snapshot", "keys", n)
	}
	if !l.Staged {
		l.Records.EnterAndInstall()
	}
	return l.File.Rest(), nil
}

// containerPerWorker keeps the chunks of the workers within what core.DataLimit leaves.
const containerPerWorker = 128 << 20

// fillingFrom is the length of a file from which its data is worth large pages: of a smaller one what the last of them has to spare would count.
const fillingFrom = 32 << 20

// fail keeps the first error.
func (l *Loader) fail(err error) {
	l.once.Do(func() {
		l.err = err
		l.failed.Store(true)
	})
}

// read hands chunks out until the file ends.
func (l *Loader) read() error {
	told := time.Now()
	for !l.failed.Load() {
		if l.mgr.data.Closing() {
			return engine.ErrStopped
		}
		c, err := l.File.Next()
		if err == io.EOF { //nolint:errorlint // only the bare value is the regular end
			return nil
		}
		if err != nil {
			return err
		}
		l.chunks <- c
		l.mgr.data.Progress.At(l.File.At(), l.Keys.Load(), l.gone.Load())
		if time.Since(told) > time.Second {
			told = time.Now()
			l.mgr.log.Info("loading", "done", command.Hundredths(l.File.At(), l.Size)+"%", "keys", l.Keys.Load())
		}
	}
	return nil
}

func (l *Loader) aux(name, value string) error {
	if l.OnAux != nil {
		if err := l.OnAux(name, value); err != nil {
			return err
		}
	}
	switch name {
	case command.EventsField:
		l.keepExpired.Store(true)
	case pendingField:
		l.Records.readPending([]byte(value))
	case "used-mem":
		n, _ := strconv.ParseInt(value, 10, 64)
		l.mgr.data.Progress.Took(n)
		l.Fit.Announce(n)
	case "redis-ver":
		l.mgr.log.Info("Loading RDB produced by version " + command.CString([]byte(value), 64))
	}
	return l.Records.ReadField(name, value)
}

// recordBytes is what a key takes in a file at least, as far as tables are prepared: no file has more of them made than are 3/4 of its length.
const recordBytes = 16

// keyBytes is about what the smallest key takes in memory.
const keyBytes = 48

// sizes prepares tables for the keys that a database is said to have.
func (l *Loader) sizes(db, keys, _ uint64) error {
	if container := l.mgr.store.Container(); container > 0 { // tables for keys that cannot fit would displace those that can
		keys = min(keys, uint64(max(container/keyBytes-l.announced, 0)))
	}
	if n := min(int64(min(keys, 1<<40)), l.Size/recordBytes-l.announced); n >= minReserve {
		l.announced += n
		l.inStore(func(tx *core.Tx) { tx.Reserve(l.place(int(db)), n) })
	}
	return nil
}

// minReserve is how many keys are worth it.
const minReserve = 10_000

func (l *Loader) settle() {
	if l.announced > 0 {
		l.inStore((*core.Tx).Settle)
	}
}

func (l *Loader) inStore(f func(tx *core.Tx)) {
	tx := l.mgr.store.NewTx()
	tx.Enter()
	defer tx.Leave()
	f(tx)
}

func (l *Loader) library(source string) error {
	lib, err := l.mgr.host.CompileLibrary(source)
	if err == nil {
		l.Libs, err = l.Libs.With(lib, l.Merge)
	}
	if err != nil {
		return fmt.Errorf("offset %d: cannot load a function library: %w", l.File.At(), err)
	}
	return nil
}

// odd is told by the workers.
func (l *Loader) odd(key, what string) {
	switch n := l.odds.Add(1); {
	case n <= mostOdd:
		l.mgr.log.Warn("The snapshot contains a known anomaly: "+what, "key", command.CString([]byte(key), 200))
	case n == mostOdd+1:
		l.mgr.log.Warn("Further warnings of this kind are suppressed")
	}
}

// mostOdd is how many lines of the log one snapshot gets for that.
const mostOdd = 20

// check validates a module value. With rdb-skip-unknown-modules it also passes those of unknown types, for skip.
func (l *Loader) check(f *rdb.Reader) (size int64, err error) {
	size, err = l.mgr.table.Types.Check(f)
	if errors.Is(err, rdb.ErrUnsupported) && f.Kind == rdb.KindModule2 && l.mgr.settings.Bool("rdb-skip-unknown-modules") {
		return rdb.WellFormed(f)
	}
	return size, err
}

// skip logs a key that is not loaded.
func (l *Loader) skip(db int, key []byte, module string) {
	switch n := l.skipped.Add(1); {
	case n <= mostOdd:
		l.mgr.log.Warn("Skipping a key of an unknown module", "key", command.CString(key, 200), "db", db, "module", module)
	case n == mostOdd+1:
		l.mgr.log.Warn("Further warnings of this kind are suppressed")
	}
}

func (l *Loader) module(name string) error {
	l.mgr.log.Warn("Skipping auxiliary data of an unsupported module in the snapshot", "module", name)
	return nil
}

// work takes chunks apart until there are no more. After an error of anybody it only empties the channel.
func (l *Loader) work() {
	defer l.wait.Done()
	defer func() {
		if r := recover(); r != nil {
			l.fail(fmt.Errorf("a panic: %v", r))
			for range l.chunks {
			}
			panic(r) // for the log
		}
	}()
	d := rdb.Decoder{Extensions: l.check}
	var b keyBatch
	c := l.mgr.host.NewContext()
	c.Tx.Cause = core.CauseLoad
	if l.Expired {
		c.Tx.Replay(true)
	}
	slow := newDelay(l.mgr.settings.Value("key-load-delay"))
	for chunk := range l.chunks {
		if l.failed.Load() {
			continue
		}
		if l.keepExpired.Load() {
			c.Tx.Replay(true)
		}
		if err := l.store(c, &d, &b, chunk, slow); err != nil {
			l.fail(err)
		}
		d.Close()
		chunk.Done()
		for slow.owed >= time.Millisecond && !l.failed.Load() {
			slow.wait()
			if l.mgr.data.Closing() {
				l.fail(engine.ErrStopped)
			}
		}
	}
}

// store puts the keys of a chunk into the store.
func (l *Loader) store(c *command.Context, d *rdb.Decoder, b *keyBatch, chunk *rdb.Chunk, slow *delay) error {
	c.Tx.Enter()
	defer c.Tx.Leave()
	var rec rdb.Record
	gone := 0
	defer func() { l.gone.Add(int64(gone)) }()
	for {
		ok, err := chunk.Next(d, &rec)
		if err != nil {
			return err
		}
		if !ok || b.full() {
			if err := l.flush(c, b); err != nil || !ok {
				return err
			}
		}
		slow.count()
		db := rec.DB
		rec.DB = l.place(db)
		switch {
		case rec.ExpireAt != 0 && c.Tx.Due(rec.ExpireAt):
			gone++
		case d.Type() == rdb.Module && l.mgr.table.Types.Reading(d) == nil:
			l.skip(db, rec.Key, d.Fields().Module.Name)
		case b.takes(c, d, &rec):
		default:
			if err := l.put(c, d, &rec); err != nil {
				return &rdb.Damage{At: rec.At, What: err.Error(), Key: string(rec.Key)}
			}
			l.Keys.Add(1)
			if err := l.makeRoom(c); err != nil {
				return err
			}
		}
	}
}

// place is where the keys of a database go.
func (l *Loader) place(db int) int {
	if l.Staged {
		db, _ = l.mgr.store.Beside(db)
	}
	return db
}

// flush stores what the batch holds.
func (l *Loader) flush(c *command.Context, b *keyBatch) error {
	n, err := l.storeBatch(c, b)
	l.Keys.Add(int64(n))
	if err != nil {
		return err
	}
	return l.makeRoom(c)
}

// makeRoom moves values to the disk tier, and evicts if the data still exceeds the container.
func (l *Loader) makeRoom(c *command.Context) error {
	c.Tx.Spill()
	return l.Fit.Fit(c.Tx)
}

// put stores the value that d holds.
func (l *Loader) put(c *command.Context, d *rdb.Decoder, rec *rdb.Record) error {
	k := l.mgr.store.Key(rec.Key)
	c.DB, c.Keys, c.Args[1] = rec.DB, append(c.Keys[:0], k), rec.Key
	c.Tx.Lock1(k)
	defer c.Tx.Unlock()
	if !l.Merge && c.Tx.Peek(c.DB, k).Ok() {
		return rdb.ErrTwice
	}
	if err := c.StoreValue(d, rec.ExpireAt, 0); err != nil {
		return err
	}
	setUse(c, rec, k)
	return nil
}

// Clear throws everything away, and the journal is not told.
func (mgr *Manager) Clear() {
	t := mgr.store.NewTx()
	t.Enter()
	t.Exclusive(func() {
		t.Flush(-1, false)
		mgr.ClearAux(t)
	})
	t.Leave()
}
