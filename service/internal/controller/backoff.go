//go:build linux

// When a controller reconciles next, and when it retries what has failed.

package controller

import (
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

const (
	resyncPeriod  = 3 * time.Second        // for a settled cache; an exit or a new record triggers at once
	fastPoll      = 5 * time.Millisecond   // while an operation is in progress
	slowPoll      = 200 * time.Millisecond // once it has been in progress for long
	slowThreshold = 5 * time.Second

	// idleResyncPeriod is for a serverless cache without writes. A hung node is killed no later for it: hangTimeout
	// counts from the last reply, and leaves time for hungMisses polls.
	idleResyncPeriod = 5 * time.Second
)

// backoff is an exponentially growing delay.
type backoff struct{ initial, limit time.Duration }

var (
	// errorBackoff follows a failed reconcile. Its limit is low because the same loop has to notice a hung primary.
	errorBackoff = backoff{10 * time.Millisecond, time.Second}
	// restartBackoff separates the starts of a node that keeps exiting.
	restartBackoff = backoff{100 * time.Millisecond, 30 * time.Second}
)

// after returns the delay after a number of consecutive failures, which is at least 1.
func (b backoff) after(failures int) time.Duration {
	return min(b.limit, b.initial<<min(failures-1, 20))
}

// pacer turns the outcomes of Reconcile into delays.
type pacer struct {
	busySince time.Time // when the cache was first found unsettled; zero if it is settled
	failures  int       // consecutive errors with the same record
	record    *records.Cache
}

// next returns the delay after c has been reconciled. A new record resets the backoff, so that a persistent error on
// one node does not slow down every step of a failover.
func (p *pacer) next(c *records.Cache, result Result, err error) time.Duration {
	if err == nil || c != p.record {
		p.failures, p.record = 0, c
	}
	if result == Settled && err == nil {
		p.busySince = time.Time{}
		if c.Membership.Secondary() {
			return secondaryPoll
		}
		return resyncPeriod - time.Second + core.UntilTick(time.Second) // settled caches share wake-ups of the service
	}
	if p.busySince.IsZero() {
		p.busySince = time.Now()
	}
	switch {
	case err != nil:
		p.failures++
		return errorBackoff.after(p.failures)
	case time.Since(p.busySince) > slowThreshold:
		return slowPoll
	}
	return fastPoll
}
