// FLUSHALL and the snapshot on the disk: a crash must not bring back what was thrown away.

package persistence

import (
	"errors"
	"os"
	"path/filepath"
)

// flushed is the last time at which everything was thrown away.
type flushed struct {
	times   int64 // so often that has happened
	changes int64 // since the start, at that moment
}

// errFlushed ends a snapshot of data that was thrown away meanwhile.
var errFlushed = errors.New("all data was flushed during the save")

// Flushed takes note that all databases were emptied, while the store is still held: what is being saved is outdated, and begun anew. SaveFlushed has to follow, once nothing is
// held any more.
func (e *Engine) Flushed() {
	s := &e.saves
	s.flushed.Store(&flushed{times: s.flushed.Load().times + 1, changes: e.server.Changes()})
	if outdated := s.outdated.Load(); outdated != nil {
		(*outdated)()
	}
}

// SaveFlushed replaces the snapshot by one without keys, if there are save rules, as the original does. The client waits for that: who has been told OK does
// not find the old data after a crash. It walks over nothing, so it needs no turn among the jobs.
func (e *Engine) SaveFlushed() {
	s := &e.saves
	if s.rules.Text() == "" {
		return
	}
	s.renaming.Lock()
	defer s.renaming.Unlock()
	f := s.flushed.Load()
	if s.knows >= f.times { // a newer snapshot is there already
		return
	}
	if err := e.writeEmpty(); err != nil {
		e.log.Error("Cannot replace the snapshot with an empty one after FLUSHALL: a restart would load the old data. The save rules will retry", "error", err)
		return
	}
	s.knows = f.times
	s.base.Store(f.changes)
	s.mu.Lock()
	e.saved()
	s.mu.Unlock()
}

// writeEmpty writes a snapshot that holds the functions alone.
func (e *Engine) writeEmpty() error {
	target := e.DataFile(e.settings.Get("dbfilename"))
	temp := tempSnapshot(target, -os.Getpid()) // another one may be under way
	f, err := e.Files.Open(temp, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o644)
	if err != nil {
		return err
	}
	if err = e.server.WriteEmpty(f); err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err == nil {
		err = e.Files.Rename(temp, target)
	}
	if err != nil {
		_ = e.Files.Remove(temp)
		return err
	}
	return e.Files.SyncDir(filepath.Dir(target))
}
