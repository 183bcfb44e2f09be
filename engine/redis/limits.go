// Limits: what the server keeps for one client, by its class, and before its first valid command or its password.

package redis

import (
	"time"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/redis/internal/replication"
)

// unsettled are the limits of a connection whose client has to authenticate first: a kilobyte of replies is enough
// for whatever it may ask, and small requests for what it may send.
var unsettled = engine.Limits{OutHard: 1 << 10, QueryMax: 256 << 10}

// leastForReplicas is the lowest limit of what waits for a replica.
const leastForReplicas = 4 * replication.SendAhead

// limitClients gives the server the limits that the settings name. Where no password is needed, the first request may be as long as any other.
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
	// A replica never has more waiting than the stream is sent ahead, or a piece of a copy: a lower limit would only end its link again and again.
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
