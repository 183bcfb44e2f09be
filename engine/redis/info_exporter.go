// Metrics and labels that redis_exporter derives from CONFIG GET and from text fields of INFO. Common alert rules use them.

package redis

import (
	"strconv"

	"github.com/cachesrv/cachesrv/engine/internal/suspension"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/stat"
)

var configRows = []infoRow{
	stat.Gauge("config_maxclients", "Effective connection limit.", "", func(r *reading) any { return r.e.maxClients() }),
	stat.Gauge("config_maxmemory", "Memory limit in bytes; 0 if there is none.", "", func(r *reading) any { return r.e.store.MaxMemory() }),
}

func exporterSamples(r *reading, give func(stat.Sample)) {
	stat.Samples(configRows, r, give)
	suspension.Samples(r.e.server.Load(), give)
	if host, port, ok := r.repl.Primary(); ok {
		give(stat.Sample{Name: "slave_info", Kind: stat.KindGauge, Help: "1 on a replica, with its primary as labels.", Value: 1, Labels: []stat.Label{
			{Name: "master_host", Value: host}, {Name: "master_port", Value: strconv.Itoa(port)},
			{Name: "read_only", Value: strconv.Itoa(command.FlagOf(r.e.settings.Bool("replica-read-only")))},
		}})
	}
}

// labelled is implemented by values whose samples have labels in addition to their name.
type labelled interface{ Labels() []stat.Label }

// maxClients returns the maxclients setting, capped by the open file limit.
func (e *Engine) maxClients() int64 {
	limit := e.settings.Int("maxclients")
	if s := e.server.Load(); s != nil {
		limit = min(limit, int64(s.MaxClients()))
	}
	return limit
}
