// Loading a snapshot: one goroutine cuts the file into chunks, one per CPU takes them apart and fills the store.

package redis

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
	"github.com/cachesrv/cachesrv/engine/redis/persistence"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

// loader is one loading; its first fields are what the caller wants.
type loader struct {
	e *Engine
	persistence.Loading
	beside bool                           // into the databases beside those that are served; the functions and auxiliary records are left to the caller
	told   func(name, value string) error // of what the file says of itself, before there are keys; may be nil

	file    rdb.FileReader
	chunks  chan *rdb.Chunk
	libs    *librarySet
	records *auxLoader
	failed  atomic.Bool
	once    sync.Once
	err     error // the first, from failed on
	wait    sync.WaitGroup

	keys, gone atomic.Int64 // stored; left out since they have expired
	odds       atomic.Int64 // that odd was told of
	skipped    atomic.Int64 // keys of unknown modules
	announced  int64        // keys that tables were prepared for
}

// load fills the store with an RDB file, in addition to what is there, and gives what follows it. After an error, which says where in the file it is, the store holds a
// part of the data and must not be served from. Not to be called by who is in the store.
func (l *loader) load(r io.Reader) (rest io.Reader, err error) {
	e := l.e
	if l.libs = e.scripts.functions.load(); l.beside {
		l.libs = noLibraries
	}
	l.records = e.auxLoader()
	l.file = rdb.FileReader{From: r, Databases: e.store.Databases(), NoSum: !e.settings.Bool("rdbchecksum"), Library: l.library, Module: l.module, ModuleAux: l.records.read, Aux: l.aux, Sizes: l.sizes, Odd: l.odd}
	if l.Size >= fillingFrom {
		e.store.Filling(true)
		defer e.store.Filling(false)
	}
	workers := runtime.GOMAXPROCS(0)
	l.chunks = make(chan *rdb.Chunk, workers)
	for range workers {
		l.wait.Add(1)
		engine.Go("snapshot loader", e.log, l.work)
	}
	err = engine.Catch("snapshot reader", e.log, l.read)
	close(l.chunks)
	l.wait.Wait()
	l.settle()
	e.data.Progress.At(l.file.At(), l.keys.Load(), l.gone.Load())
	if err != nil {
		l.fail(err)
	}
	if l.failed.Load() {
		return nil, l.err
	}
	if libs := l.libs; !l.beside && libs != e.scripts.functions.load() {
		_ = e.scripts.functions.change(func(*librarySet) (*librarySet, error) { return libs, nil })
	}
	if n := l.skipped.Load(); n > 0 {
		e.log.Warn("Keys of unknown modules were skipped, and will be missing from the next snapshot", "keys", n)
	}
	if !l.beside {
		l.records.enterAndInstall()
	}
	return l.file.Rest(), nil
}

// fillingFrom is the length of a file from which its data is worth large pages: of a smaller one what the last of them has to spare would count.
const fillingFrom = 32 << 20

// fail keeps the first error.
func (l *loader) fail(err error) {
	l.once.Do(func() {
		l.err = err
		l.failed.Store(true)
	})
}

// read hands chunks out until the file ends.
func (l *loader) read() error {
	told := time.Now()
	for !l.failed.Load() {
		if l.e.data.Closing() {
			return errClosing
		}
		c, err := l.file.Next()
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}
		l.chunks <- c
		l.e.data.Progress.At(l.file.At(), l.keys.Load(), l.gone.Load())
		if time.Since(told) > time.Second {
			told = time.Now()
			l.e.log.Info("loading", "done", percent(l.file.At(), l.Size), "keys", l.keys.Load())
		}
	}
	return nil
}

func (l *loader) aux(name, value string) error {
	if l.told != nil {
		if err := l.told(name, value); err != nil {
			return err
		}
	}
	switch name {
	case "used-mem":
		n, _ := strconv.ParseInt(value, 10, 64)
		l.e.data.Progress.Took(n)
	case "redis-ver":
		l.e.log.Info("Loading RDB produced by version " + command.CString([]byte(value), 64))
	}
	return nil
}

// recordBytes is what a key takes in a file at least, as far as tables are prepared: no file has more of them made than are 3/4 of its length.
const recordBytes = 16

// sizes prepares tables for the keys that a database is said to have.
func (l *loader) sizes(db, keys, _ uint64) error {
	if n := min(int64(min(keys, 1<<40)), l.Size/recordBytes-l.announced); n >= minReserve {
		l.announced += n
		l.inStore(func(tx *core.Tx) { tx.Reserve(l.place(int(db)), n) })
	}
	return nil
}

// minReserve is how many keys are worth it.
const minReserve = 10_000

func (l *loader) settle() {
	if l.announced > 0 {
		l.inStore((*core.Tx).Settle)
	}
}

func (l *loader) inStore(f func(tx *core.Tx)) {
	tx := l.e.store.NewTx()
	tx.Enter()
	defer tx.Leave()
	f(tx)
}

func (l *loader) library(source string) error {
	lib, err := l.e.scripts.compile(source)
	if err == nil {
		l.libs, err = l.libs.with(lib, l.Merge)
	}
	if err != nil {
		return fmt.Errorf("offset %d: cannot load a function library: %w", l.file.At(), err)
	}
	return nil
}

// odd is told by the workers.
func (l *loader) odd(key, what string) {
	switch n := l.odds.Add(1); {
	case n <= mostOdd:
		l.e.log.Warn("The snapshot contains a known anomaly: "+what, "key", command.CString([]byte(key), 200))
	case n == mostOdd+1:
		l.e.log.Warn("Further warnings of this kind are suppressed")
	}
}

// mostOdd is how many lines of the log one snapshot gets for that.
const mostOdd = 20

// check validates a module value. With rdb-skip-unknown-modules it also passes those of unknown types, for skip.
func (l *loader) check(f *rdb.Reader) (size int64, err error) {
	size, err = l.e.table.types.Check(f)
	if errors.Is(err, rdb.ErrUnsupported) && f.Kind == rdb.KindModule2 && l.e.settings.Bool("rdb-skip-unknown-modules") {
		return rdb.WellFormed(f)
	}
	return size, err
}

// skip logs a key that is not loaded.
func (l *loader) skip(db int, key []byte, module string) {
	switch n := l.skipped.Add(1); {
	case n <= mostOdd:
		l.e.log.Warn("Skipping a key of an unknown module", "key", command.CString(key, 200), "db", db, "module", module)
	case n == mostOdd+1:
		l.e.log.Warn("Further warnings of this kind are suppressed")
	}
}

func (l *loader) module(name string) error {
	l.e.log.Warn("Skipping auxiliary data of an unsupported module in the snapshot", "module", name)
	return nil
}

// work takes chunks apart until there are no more. After an error of anybody it only empties the channel.
func (l *loader) work() {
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
	c := l.e.hand()
	c.Tx.Cause = core.CauseLoad
	if l.Expired {
		c.Tx.Replay(true)
	}
	slow := newDelay(l.e.settings.Value("key-load-delay"))
	for chunk := range l.chunks {
		if l.failed.Load() {
			continue
		}
		if err := l.store(c, &d, &b, chunk, slow); err != nil {
			l.fail(err)
		}
		d.Close()
		chunk.Done()
		for slow.owed >= time.Millisecond && !l.failed.Load() {
			slow.wait()
			if l.e.data.Closing() {
				l.fail(errClosing)
			}
		}
	}
}

// store puts the keys of a chunk into the store.
func (l *loader) store(c *client, d *rdb.Decoder, b *keyBatch, chunk *rdb.Chunk, slow *delay) error {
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
		case d.Type() == rdb.Module && l.e.table.types.Reading(d) == nil:
			l.skip(db, rec.Key, d.Fields().Module.Name)
		case b.takes(c, d, &rec):
		default:
			if err := l.put(c, d, &rec); err != nil {
				return &rdb.Damage{At: rec.At, What: err.Error(), Key: string(rec.Key)}
			}
			l.keys.Add(1)
		}
	}
}

// place is where the keys of a database go.
func (l *loader) place(db int) int {
	if l.beside {
		db, _ = l.e.store.Beside(db)
	}
	return db
}

// flush stores what the batch holds.
func (l *loader) flush(c *client, b *keyBatch) error {
	n, err := l.storeBatch(c, b)
	l.keys.Add(int64(n))
	return err
}

// put stores the value that d holds.
func (l *loader) put(c *client, d *rdb.Decoder, rec *rdb.Record) error {
	k := l.e.store.Key(rec.Key)
	c.DB, c.Keys, c.Args[1] = rec.DB, append(c.Keys[:0], k), rec.Key
	c.Tx.Lock1(k)
	defer c.Tx.Unlock()
	if !l.Merge && c.Tx.Find(c.DB, k).Ok() {
		return rdb.ErrTwice
	}
	if err := c.StoreValue(d, rec.ExpireAt, 0); err != nil {
		return err
	}
	c.setUse(rec, k)
	return nil
}
