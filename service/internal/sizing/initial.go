//go:build linux

// The shards with which a restored cache starts.

package sizing

import (
	"maps"
	"slices"

	"github.com/cachesrv/cachesrv/service/internal/records"
)

// Initial returns the fewest shards that hold data and fit on the hosts, or nil. c has no shards, and its Free has only
// the hosts that can get nodes.
func Initial(c Cache, data int64) []NewShard {
	for _, quarters := range []int64{2, 0} { // a restore without headroom is better than none
		for count := min(maxShards, int(data/c.ShardSize)+1); count <= maxShards; count++ {
			share := data / int64(count)
			limit := max(c.floor(count), ahead(share+share/20, quarters)) // slots are not all of one size
			if c.Max > 0 {
				limit = min(limit, c.Max/int64(count))
			}
			if list := placeShards(count, limit, &room{hosts: maps.Clone(c.Free), total: c.FreeTotal}); list != nil {
				return list
			}
		}
	}
	return nil
}

// placeShards returns nil unless there is room for all shards.
func placeShards(count int, limit int64, free *room) (list []NewShard) {
	memory := records.NodeMemory(limit)
	for range count {
		hosts := free.roomiest(memory)
		if len(free.hosts) == 1 && len(free.roomiest(Copies*memory)) == 1 { // only a single host may have both copies
			hosts = slices.Repeat(hosts, Copies)
		}
		if len(hosts) < Copies || free.total < Copies*memory {
			return nil
		}
		free.take(hosts[:Copies], memory)
		list = append(list, NewShard{limit, hosts[:Copies]})
	}
	return list
}
