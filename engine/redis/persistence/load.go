// The start of the data: what is on the disk is loaded while connections are open already.

package persistence

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
)

// Load fills the store with what is on the disk, in the background, and then calls done with the outcome. From this call on until then, commands that
// need data are answered with -LOADING. After an error the server must not be used.
func (e *Engine) Load(done func(error)) {
	e.BeginLoading()
	started := e.Start("load", func() {
		err := engine.Catch("load", e.log, e.loadAndStart)
		if err == nil {
			e.EndLoading()
		}
		done(err)
	})
	if !started {
		done(engine.ErrStopped)
	}
}

// loadAndStart loads the data, lets the server take its role, and starts the background tasks.
func (e *Engine) loadAndStart() error {
	if err := e.loadData(); err != nil {
		return err
	}
	if err := e.server.Ready(); err != nil {
		return err
	}
	if !e.StartLoop("saves", e.keepSaving) || !e.StartLoop("backups", e.keepBackups) {
		return engine.ErrStopped
	}
	return nil
}

// StartLoop is Start for a background task that the server cannot do without: after a panic it is started again.
func (e *Engine) StartLoop(name string, loop func()) bool {
	return e.Start(name, func() {
		for engine.Catch(name, e.log, func() error { loop(); return nil }) != nil {
			select {
			case <-time.After(time.Second):
			case <-e.Stopping():
				return
			}
		}
	})
}

// BeginLoading has commands that need data refused until EndLoading.
func (e *Engine) BeginLoading() {
	e.server.Refuse(Absent, true)
	e.Progress.Begin(0)
}

// EndLoading is explained at BeginLoading. Who reads in INFO that nothing is being loaded is served.
func (e *Engine) EndLoading() {
	e.server.Refuse(Absent, false)
	e.Progress.End()
}

// loadData loads what this server keeps its data in, unless it stayed in the memory file. An append-only log, where there is one, takes precedence over the snapshot: its place is here.
func (e *Engine) loadData() error {
	e.fit = e.store.NewFitter("")
	defer func() { e.fit = nil }()
	load := e.loadPlaced
	if e.settings.Bool("appendonly") {
		load = e.aof.open
	} else if e.server.Warm() {
		load = func() error { return nil }
	}
	if err := load(); err != nil {
		return err
	}
	if n := e.fit.Evicted(); n > 0 {
		e.fit.Finish()
		e.log.Warn("Keys were evicted while loading, because the dataset does not fit the container's memory limit",
			"evicted", n, "kept", e.store.Items(), "limit", e.store.Container(), "policy", e.store.Policy())
	}
	e.lockSnapshot()
	e.saves.base.Store(e.server.Changes())
	if !e.StartLoop("aof", e.aof.keep) {
		return engine.ErrStopped
	}
	return nil
}

// Fitter keeps the data that is loaded at startup within the container. It is nil at any other time, and without a container.
func (e *Engine) Fitter() *core.Fitter { return e.fit }

// loadPlaced loads the snapshot as all data that there is.
func (e *Engine) loadPlaced() error {
	err := e.LoadDump(false)
	if err == nil {
		e.server.PlacedBySnapshot()
	}
	return err
}

// LoadDump loads the snapshot that the settings name. That there is none is a new server's start, and no error; one that cannot be read is.
// merge: keys of the file replace those that are there.
func (e *Engine) LoadDump(merge bool) error {
	name := e.DataFile(e.settings.Get("dbfilename"))
	below, err := e.Files.Open(name, os.O_RDONLY, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	f := e.loading(below)
	defer f.Close()
	size, err := f.Size()
	if err != nil {
		return err
	}
	began := time.Now()
	e.Progress.Begin(size)
	if _, err := e.server.LoadSnapshot(f, Loading{Size: size, Merge: merge}); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	e.log.Info(fmt.Sprintf("Done loading RDB, keys loaded: %d, keys expired: %d.", e.Progress.keys.Load(), e.Progress.gone.Load()))
	e.log.Info(fmt.Sprintf("DB loaded from disk: %.3f seconds", time.Since(began).Seconds()))
	return nil
}
