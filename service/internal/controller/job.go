//go:build linux

// Work that takes as long as there is data, beside the keeper of a cache.

package controller

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/records"
)

// job is such a piece of work.
type job struct {
	startedAt time.Time
	stop      context.CancelFunc
	needs     []string // nodes without which it would wait in vain
	ended     <-chan error
	then      func(err error)
}

// startJob runs work, which ends soon after its context. What is to come after it is done by the keeper itself: see works.
func (ctl *controller) startJob(name string, work func(ctx context.Context) error, then func(err error)) {
	ctx, stop := context.WithCancel(ctl.s.Ctx)
	ended := make(chan error, 1)
	ctl.job = &job{startedAt: time.Now(), stop: stop, ended: ended, then: then}
	ctl.s.Start(name, func() {
		err := errInterrupted
		defer func() {
			stop()
			ended <- err
			ctl.trigger()
		}()
		err = work(ctx)
	})
}

// errInterrupted is what becomes of work that panics.
var errInterrupted = errors.New("interrupted by an internal error: see the service log")

// pollJob tells that a job is not over.
func (ctl *controller) pollJob() bool {
	if ctl.job == nil {
		return false
	}
	if slices.ContainsFunc(ctl.job.needs, func(id string) bool { m := ctl.members[id]; return m == nil || m.hostLost }) {
		ctl.job.stop()
	}
	select {
	case err := <-ctl.job.ended:
		then := ctl.job.then
		ctl.job = nil
		then(err)
	default:
	}
	return true
}

// cancelJob ends the job of a cache that is deleted: what it writes would meet the next cache of this name. true: none runs any more.
func (ctl *controller) cancelJob() bool {
	if ctl.job == nil {
		return true
	}
	ctl.job.stop()
	select {
	case <-ctl.job.ended:
		ctl.job = nil
	default:
	}
	return ctl.job == nil
}

// loadInitialData has a new cache get what it waits for before it is available, and records that it has. If it does not, the cache has failed. calm: nothing is to be done about it any more.
func (ctl *controller) loadInitialData(c *records.Cache, what string, work func(ctx context.Context) error, done func(c *records.Cache)) (settled bool) {
	if ctl.pollJob() {
		return false
	}
	if c.Status != records.StatusCreating {
		return true // it has failed
	}
	ctl.startJob("data of "+c.ID, work, func(err error) {
		if err != nil && ctl.s.Ctx.Err() != nil {
			return // the next service begins anew
		}
		if err != nil {
			ctl.log.Error("cannot load the data of a new cache", "what", what, "error", err)
			ctl.s.Event(c, "%s cannot load %s: %v", c.Title(), what, err)
		}
		ctl.change(func(c *records.Cache) {
			if err == nil {
				done(c)
			} else if c.Status == records.StatusCreating {
				c.Status = records.StatusFailed
			}
		})
	})
	return false
}
