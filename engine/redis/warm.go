// Warm restart: what the engine needs besides the data that stayed in the memory file, and when that data may be used.

package redis

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/cachesrv/cachesrv/engine/redis/internal/scriptstore"
	"github.com/cachesrv/cachesrv/engine/redis/internal/snapshot"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

// A memo is the length and the time of the snapshot that lay on the disk at the end (16 bytes), and the libraries as FUNCTION DUMP gives
// them; behind those stand the families' auxiliary records and where the data lies in the stream of changes, if that is known. Who puts another snapshot there while the server is down wants that one to be loaded.
// Cached scripts, the slow log, latency, statistics, and which client had read what are not kept.
const (
	memoHead    = 16
	noDump      = -1
	unknownDump = -2
)

var (
	errMemo     = errors.New("its metadata is not from a Redis server")
	errExchange = errors.New("the snapshot on disk has changed since the server stopped")
)

// Memo is what the next start wants to know; false: the data should not stay. Call it after Close.
func (e *Engine) Memo() (memo []byte, keep bool) {
	if e.data.Progress.On() || e.stopping.discard.Load() {
		return nil, false
	}
	return slices.Concat(e.dumpMark(), e.dumpLibraries(), e.snapshots.AuxMemo(), []byte(e.repl.CurrentOrigin().Note())), true
}

// dumpMark tells snapshots apart.
func (e *Engine) dumpMark() []byte {
	size, at := int64(noDump), int64(0)
	if info, err := e.data.Files.Stat(e.data.DataFile(e.settings.Get("dbfilename"))); err == nil {
		size, at = info.Size(), info.ModTime().UnixNano()
	} else if !errors.Is(err, fs.ErrNotExist) {
		size = unknownDump
	}
	mark := binary.LittleEndian.AppendUint64(nil, uint64(size))
	return binary.LittleEndian.AppendUint64(mark, uint64(at))
}

func (e *Engine) dumpLibraries() []byte {
	var w rdb.Writer
	for _, lib := range e.scripts.functions.Load().Libs {
		w.Library(lib.Source)
	}
	w.LibrariesFoot()
	return w.Out
}

// resume tells whether the store holds what it held when the server stopped, and nothing has to be loaded. If that must not be used, it
// is emptied.
func (e *Engine) resume() bool {
	warm := e.store.Warm()
	if !warm.Restored {
		return false
	}
	err := e.recall(warm.Memo)
	if err == nil {
		if err := e.data.Fitter().FitRestored(); err != nil { // the store has refused a file for which this was foreseeable
			e.log.Warn("The data in the memory file may exceed the container", "error", err)
		}
		e.repl.ResumeHistory()
		return true
	}
	e.log.Warn(fmt.Sprintf("The data in the memory file is not used: %v. The snapshot is loaded instead.", err))
	tx := e.store.NewTx()
	tx.Enter()
	defer tx.Leave()
	tx.Exclusive(func() { tx.Flush(-1, true) })
	return false
}

func (e *Engine) recall(memo []byte) error {
	if len(memo) < memoHead {
		return errMemo
	}
	if now := e.dumpMark(); string(memo[:memoHead]) != string(now) && int64(binary.LittleEndian.Uint64(now)) != noDump {
		return errExchange
	}
	memo, o := snapshot.CutNote(memo[memoHead:])
	records := e.snapshots.AuxLoader()
	memo, err := records.CutMemo(memo)
	if err != nil {
		return err
	}
	sources, ok, err := rdb.Libraries(memo)
	if err != nil || !ok {
		return errMemo
	}
	set := scriptstore.NoLibraries
	for _, source := range sources {
		lib, err := e.scripts.compile(source)
		if err != nil {
			return err
		}
		if set, err = set.With(lib, false); err != nil {
			return err
		}
	}
	e.repl.Origin = o
	records.EnterAndInstall()
	return e.scripts.functions.Change(func(*scriptstore.LibrarySet) (*scriptstore.LibrarySet, error) { return set, nil })
}
