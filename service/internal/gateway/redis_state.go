//go:build linux

// CACHESRV STATE for the whole cache, which cachesrv copy needs.

package gateway

import (
	"slices"
	"strings"
	"sync"

	"github.com/cachesrv/cachesrv/engine/redis"
)

var stateScopes = sync.OnceValue(func() map[string]string {
	scopes := map[string]string{}
	for _, kind := range redis.StateKinds() {
		scopes[kind.Name] = kind.Scope
	}
	return scopes
})

// CACHESRV STATE LIST | TYPES | EXPORT state cursor [COUNT count]
func cmdSTATE(s *redisSession, args [][]byte) error {
	if len(args) < 5 {
		return forwardAlone(s, args)
	}
	switch stateScopes()[strings.ToLower(string(args[3]))] {
	case "key": // CACHESRV KEY-STATE has the same entries
		return unsupported(s.route.Name, "for the state of keys ")
	case "shard":
		return exportAllShards(s, args)
	}
	return forwardAlone(s, args)
}

// exportAllShards returns the work in progress of all shards as one page. A shard has a few hundred entries at most.
func exportAllShards(s *redisSession, args [][]byte) error {
	replies, err := s.gather(append(slices.Clone(args[:4]), []byte("0"), []byte("COUNT"), []byte("100000")))
	if err != nil {
		return err
	}
	var pages [][]byte
	for _, r := range replies {
		if len(r.Elements) != 2 {
			return s.answer(r.Raw)
		}
		pages = append(pages, r.Elements[1].Raw)
	}
	return s.answer(append([]byte("*2\r\n$1\r\n0\r\n"), redis.Concatenate.Apply(pages)...))
}
