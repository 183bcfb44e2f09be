// Logging why a server outside a group is not ready. A member of a group or cluster logs its status itself.

package main

import (
	"context"
	"time"

	"github.com/hashicorp/go-hclog"
)

const readinessInterval = 2 * time.Second

// logReadiness logs once each reason that two checks in a row give, and when the server is ready again, until ctx ends. The
// start has messages of its own, so it logs nothing before the server has been ready.
func logReadiness(ctx context.Context, notReady func() string, log hclog.Logger) {
	last, logged := notReady(), ""
	started := last == ""
	every(ctx, readinessInterval, func() {
		reason := notReady()
		steady := reason == last
		last, started = reason, started || reason == ""
		if !started || !steady || reason == logged {
			return
		}
		if logged = reason; reason == "" {
			log.Info("This server is ready again")
		} else {
			log.Warn("This server is not ready", "reason", reason)
		}
	})
}
