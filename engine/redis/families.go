// The families of commands that the engine is made of.

package redis

import (
	"slices"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/engine/redis/internal/clusternode"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/introspect"
	"github.com/cachesrv/cachesrv/engine/redis/internal/keyevents"
	"github.com/cachesrv/cachesrv/engine/redis/internal/migrate"
	"github.com/cachesrv/cachesrv/engine/redis/internal/replication"
	"github.com/cachesrv/cachesrv/engine/redis/internal/tags"
	"github.com/cachesrv/cachesrv/engine/redis/internal/tenants"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/arrays"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/bitmaps"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/bloom"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/cms"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/cuckoo"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/ft"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/generic"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/geos"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/hashes"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/hyperloglog"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/json"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/lists"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/sets"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/streams"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/strs"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/suggestions"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/tdigest"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/timeseries"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/topk"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/vsets"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/zsets"
)

// families lists every family. A new one is one line here.
func families() []command.Family {
	return []command.Family{
		serverFamily(),
		tenants.Family(),
		generic.Family(),
		strs.Family(),
		hashes.Family(),
		lists.Family(),
		sets.Family(),
		zsets.Family(),
		streams.Family(),
		geos.Family(),
		bitmaps.Family(),
		hyperloglog.Family(),
		json.Family(),
		bloom.Family(),
		cuckoo.Family(),
		cms.Family(),
		topk.Family(),
		tdigest.Family(),
		arrays.Family(),
		vsets.Family(),
		timeseries.Family(),
		tags.Family(),
		keyevents.Family(),
		ft.Family(),
		ft.DictionaryFamily(),
		suggestions.Family(),
	}
}

// serverFamily holds the commands of this package, which need more of the client and the engine than a Context exposes.
func serverFamily() command.Family {
	return command.Family{Aux: scriptingStates(), Commands: slices.Concat(
		connectionCommands(),
		transactionCommands(),
		evalCommands(),
		scriptCommands(),
		functionCommands(),
		clientCommands(),
		waitCommands(),
		memoryCommands(),
		migrate.Commands(),
		serverCommands(),
		aclCommands(),
		configCommands(),
		introspect.Commands(),
		debugCommands(),
		slowlogCommands(),
		commandlogCommands(),
		pubsubCommands(),
		monitorCommands(),
		latencyCommands(),
		hotKeysCommands(),
		cachesrvCommands(),
		clusternode.Commands(),
		replication.Commands(),
		moduleCommands(),
		persistCommands(),
	)}
}

// server adapts the handler of a server command to a row.
func server(run func(*client) error) func(*command.Context) error {
	if run == nil {
		return nil
	}
	return func(c *command.Context) error { return run(clientOf(c)) }
}

// clientOf returns the client that embeds c.
func clientOf(c *command.Context) *client { return c.Host.(*client) }

// familiesFor returns families plus the commands that only group members have.
func familiesFor(s *config.Settings) []command.Family {
	if s.Get("group") == "" {
		return families()
	}
	return append(families(), command.Family{Commands: replication.SentinelCommands()})
}
