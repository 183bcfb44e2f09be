//go:build linux

// Background jobs of a controller, for work whose duration depends on the dataset.

package controller

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/records"
)

// job is the one background job that a controller may have.
type job struct {
	startedAt time.Time
	stop      context.CancelFunc
	needs     []string // nodes whose loss cancels the job
	ended     <-chan error
	then      func(err error)
}

// startJob runs work in the background. It must return soon after its context is canceled. pollJob calls then on the
// controller's goroutine.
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

// errInterrupted is the error of a job or a reconcile that has panicked.
var errInterrupted = errors.New("interrupted by an internal error: see the service log")

// pollJob handles the completion of the job, and reports whether there was one.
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

// cancelJob cancels the job, so that it cannot write into a later cache with the same name. It reports whether the job
// has stopped.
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

// loadInitialData runs work as a job and then applies done to the record. If work fails, so does the creation of the
// cache, and only then is the result settled.
func (ctl *controller) loadInitialData(c *records.Cache, what string, work func(ctx context.Context) error, done func(c *records.Cache)) (settled bool) {
	if ctl.pollJob() {
		return false
	}
	if c.Status != records.StatusCreating {
		return true // it has failed
	}
	ctl.startJob("data of "+c.ID, work, func(err error) {
		if err != nil && ctl.s.Ctx.Err() != nil {
			return // the next service starts over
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
