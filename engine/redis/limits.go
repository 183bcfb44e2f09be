// Buffer limits of a client: by class, and before its first valid command or authentication.

package redis

import (
	"time"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/redis/internal/replication"
)

// unsettled are the limits of an unauthenticated connection: it needs only small requests and a kilobyte of replies.
var unsettled = engine.Limits{OutHard: 1 << 10, QueryMax: 256 << 10}

// leastForReplicas is the minimum output buffer limit of a replica.
const leastForReplicas = 4 * replication.SendAhead

// limitClients applies the configured limits to the server. If no password is required, the first request may be as
// long as any other.
func (e *Engine) limitClients() {
	server := e.server.Load()
	if server == nil {
		return
	}
	query := e.settings.Int("client-query-buffer-limit")
	out := config.OutputLimits(e.settings.Get("client-output-buffer-limit"))
	var settled engine.ClassLimits
	for class, of := range map[engine.Class]int{engine.Normal: config.NormalClients, engine.Replica: config.ReplicaClients, engine.Subscriber: config.PubSubClients} {
		settled[class] = engine.Limits{
			OutHard:    out[of].Hard,
			OutSoft:    out[of].Soft,
			OutSoftFor: time.Duration(out[of].SoftSeconds) * time.Second,
			QueryMax:   query,
			WaitAt:     1 << 20,
		}
	}
	// A replica's pending output never exceeds the send-ahead window or one chunk of a full sync. A lower limit would
	// only disconnect it repeatedly.
	for _, limit := range []*int64{&settled[engine.Replica].OutHard, &settled[engine.Replica].OutSoft} {
		if *limit > 0 {
			*limit = max(*limit, leastForReplicas)
		}
	}
	before := unsettled
	if !e.MustAuthenticate() {
		before.QueryMax = query
	}
	server.SetLimits(settled, before)
}
