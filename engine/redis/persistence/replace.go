// What it takes to replace all data: the append-only file rests meanwhile, and the old data can be kept under another name.

package persistence

import (
	"errors"
	"os"
	"path/filepath"
)

// Rest ends the append-only file until resume is called, which has it begun anew with all data: its files stay as they are until then. The store must not be held.
func (e *Engine) Rest() (resume func()) {
	a := &e.aof
	a.starting.Lock()
	a.resting.Store(true)
	a.starting.Unlock()
	if a.log.Load() != nil {
		a.turnOff()
	}
	return func() {
		a.resting.Store(false)
		a.ring()
	}
}

// SaveAs writes a snapshot to a file that nobody else writes. Not to be called by who is in the store.
func (e *Engine) SaveAs(name string) error {
	ctx, cancel := e.context()
	defer cancel()
	if err := e.Await(ctx, SaveJob); err != nil {
		return err
	}
	defer e.Finish()
	temp := tempSnapshot(name, os.Getpid())
	f, err := e.Files.Open(temp, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o644)
	if err != nil {
		return err
	}
	if err = e.server.WriteSnapshot(ctx, f, false, nil); err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err == nil {
		err = e.Files.Rename(temp, name)
	}
	if err != nil {
		_ = e.Files.Remove(temp)
		return err
	}
	return e.Files.SyncDir(filepath.Dir(name))
}
