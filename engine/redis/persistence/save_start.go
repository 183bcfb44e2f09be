// The start of a background save: a client that asks for one waits until its point in time is fixed, but not for the disk.

package persistence

import (
	"os"
	"sync"
	"time"
)

// tidyWait bounds how long a requested save waits for the removal of old files, which is only slow on a bad disk.
const tidyWait = time.Second

// AwaitTidy waits briefly for the end of a TidyJob. Redis has no such job, so its clients expect a save to start.
func (e *Engine) AwaitTidy() {
	freed := e.nextFree()
	if e.Working() != TidyJob {
		return
	}
	limit := time.NewTimer(tidyWait)
	defer limit.Stop()
	select {
	case <-freed:
	case <-limit.C:
	}
}

// AwaitSavePoint returns once no later write can be in the running background save. The caller is not in the store.
func (e *Engine) AwaitSavePoint() {
	e.saves.mu.Lock()
	fixed := e.saves.fixed
	e.saves.mu.Unlock()
	if fixed != nil {
		<-fixed
	}
}

// StartScheduledSave starts a scheduled save unless another job is running, and waits like AwaitSavePoint.
func (e *Engine) StartScheduledSave() {
	e.AwaitTidy()
	e.saves.mu.Lock()
	scheduled := e.saves.scheduled
	e.saves.mu.Unlock()
	if scheduled {
		e.SaveInBackground()
	}
	e.AwaitSavePoint()
}

// newSignal returns a channel and a function that closes it, and may be called repeatedly.
func newSignal() (<-chan struct{}, func()) {
	c := make(chan struct{})
	return c, sync.OnceFunc(func() { close(c) })
}

// pendingFile returns a file once it has been created.
type pendingFile func() (*steppedFile, error)

func (p pendingFile) Write(b []byte) (int, error) {
	f, err := p()
	if err != nil {
		return 0, err
	}
	return f.Write(b)
}

// createInBackground starts creating the file of a snapshot. how is vfs.Passing or 0.
func (e *Engine) createInBackground(name string, how int) pendingFile {
	create := sync.OnceValues(func() (*steppedFile, error) {
		f, err := e.Files.Open(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC|how, 0o644)
		return &steppedFile{File: f, on: how == 0 && e.saves.steps.Bool()}, err
	})
	e.Start("creation of a snapshot file", func() { _, _ = create() }) // the next call returns the error
	return create
}
