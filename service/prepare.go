//go:build linux

// Work that takes as long as there is data, beside the keeper of a cache.

package service

import (
	"context"
	"errors"
	"slices"
	"time"
)

// job is such a piece of work.
type job struct {
	begun time.Time
	stop  context.CancelFunc
	needs []string // nodes without which it would wait in vain
	ended <-chan error
	then  func(err error)
}

// beside runs work, which ends soon after its context. What is to come after it is done by the keeper itself: see works.
func (k *keeper) beside(name string, work func(ctx context.Context) error, then func(err error)) {
	ctx, stop := context.WithCancel(k.s.ctx)
	ended := make(chan error, 1)
	k.job = &job{begun: time.Now(), stop: stop, ended: ended, then: then}
	k.s.start(name, func() {
		err := errInterrupted
		defer func() {
			stop()
			ended <- err
			k.stir()
		}()
		err = work(ctx)
	})
}

// errInterrupted is what becomes of work that panics.
var errInterrupted = errors.New("interrupted by an internal error: see the service log")

// works tells that a job is not over.
func (k *keeper) works() bool {
	if k.job == nil {
		return false
	}
	if slices.ContainsFunc(k.job.needs, func(id string) bool { m := k.members[id]; return m == nil || m.away }) {
		k.job.stop()
	}
	select {
	case err := <-k.job.ended:
		then := k.job.then
		k.job = nil
		then(err)
	default:
	}
	return true
}

// abandon ends the job of a cache that is deleted: what it writes would meet the next cache of this name. true: none runs any more.
func (k *keeper) abandon() bool {
	if k.job == nil {
		return true
	}
	k.job.stop()
	select {
	case <-k.job.ended:
		k.job = nil
	default:
	}
	return k.job == nil
}

// prepare has a new cache get what it waits for before it is available, and records that it has. If it does not, the cache has failed. calm: nothing is to be done about it any more.
func (k *keeper) prepare(c *cache, what string, work func(ctx context.Context) error, done func(c *cache)) (calm bool) {
	if k.works() {
		return false
	}
	if c.Status != statusCreating {
		return true // it has failed
	}
	k.beside("data of "+c.ID, work, func(err error) {
		if err != nil && k.s.ctx.Err() != nil {
			return // the next service begins anew
		}
		if err != nil {
			k.log.Error("cannot load the data of a new cache", "what", what, "error", err)
			k.s.tell(c, "%s cannot load %s: %v", c.title(), what, err)
		}
		k.change(func(c *cache) {
			if err == nil {
				done(c)
			} else if c.Status == statusCreating {
				c.Status = statusFailed
			}
		})
	})
	return false
}
