// Connecting the service's console to the nodes.

package main

import (
	"sync"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/memcached"
	"github.com/cachesrv/cachesrv/engine/redis"
	"github.com/cachesrv/cachesrv/service"
	"github.com/cachesrv/cachesrv/service/console"
)

func consoleNodes(s *service.Service) console.Nodes {
	return console.Nodes{Types: s.NodeTypes, Dial: s.DialNode, Commands: map[string]func() []engine.Usage{
		"redis": sync.OnceValue(redis.Usage), "memcached": sync.OnceValue(memcached.Usage),
	}}
}
