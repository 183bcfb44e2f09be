// The entry point of a serverless cache's gateway process.

package service

import (
	"github.com/cachesrv/cachesrv/service/internal/gateway"
	"github.com/cachesrv/cachesrv/service/internal/gateway/memcache"
)

// RunGateway runs the gateway of a serverless cache until it gets SIGTERM. The service starts these processes and writes
// their settings files. ready is called once the gateway is serving.
func RunGateway(settingsFile, pidFile string, ready func()) error {
	return gateway.Run(settingsFile, pidFile, map[string]gateway.Frontend{
		gateway.ProtocolRedis:     gateway.Redis(),
		gateway.ProtocolMemcached: memcache.Frontend(),
	}, ready)
}
