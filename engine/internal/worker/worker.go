// Package worker runs background work on a goroutine that exists only once there has been work.
package worker

import (
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/engine"
)

// Next is when a step wants to be called again.
type Next uint8

const (
	Idle  Next = iota // after the next Wake
	Again             // at once
	Retry             // after retryDelay: the work cannot be done now, for example on a replica
)

const retryDelay = 50 * time.Millisecond

// Worker calls a step function, one call at a time.
type Worker struct {
	name string
	log  hclog.Logger
	step func() Next

	start            sync.Once
	stopping         sync.Once
	wake, stop, done chan struct{}
}

func New(name string, log hclog.Logger, step func() Next) *Worker {
	return &Worker{name: name, log: log, step: step, wake: make(chan struct{}, 1), stop: make(chan struct{}), done: make(chan struct{})}
}

// Wake makes sure that a step begins after the call. It does not block, so any lock may be held.
func (w *Worker) Wake() {
	w.start.Do(func() { engine.Go(w.name, w.log, w.run) })
	select {
	case w.wake <- struct{}{}:
	default:
	}
}

// Close waits for the current step. No other follows.
func (w *Worker) Close() {
	w.stopping.Do(func() { close(w.stop) })
	w.start.Do(func() { close(w.done) })
	<-w.done
}

func (w *Worker) run() {
	defer close(w.done)
	for next := Again; w.await(next); {
		next = Retry // stays after a panic
		_ = engine.Catch(w.name, w.log, func() error {
			next = w.step()
			return nil
		})
	}
}

// await reports false if the worker is closed.
func (w *Worker) await(next Next) bool {
	switch next {
	case Idle:
		select {
		case <-w.stop:
		case <-w.wake:
		}
	case Retry:
		select {
		case <-w.stop:
		case <-time.After(retryDelay):
		}
	}
	select {
	case <-w.stop:
		return false
	default:
		return true
	}
}
