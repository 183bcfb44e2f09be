//go:build linux

// Data tiering: which caches may have it, and how much data they hold.

package actions

import (
	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/nodetype"
)

// checkTiering requires that a new cache has an r6gd type exactly if its request enables data tiering.
func checkTiering(c *records.Cache, nodeType string, requested bool) error {
	switch tiered := nodetype.Tiered(nodeType); {
	case tiered && !c.Group:
		return api.InvalidParameterCombinationException.New("%s has data tiering, which is available only for replication groups", nodeType)
	case tiered && !requested:
		return api.InvalidParameterCombinationException.New("%s requires DataTieringEnabled", nodeType)
	case !tiered && requested:
		return api.InvalidParameterCombinationException.New("DataTieringEnabled requires a cache.r6gd node type, not %s", nodeType)
	}
	return nil
}

// checkTieringStays refuses a node type that would turn data tiering on or off, which running nodes cannot do.
func checkTieringStays(c *records.Cache, nodeType string) error {
	if nodetype.Tiered(nodeType) != nodetype.Tiered(c.NodeType) {
		return api.InvalidParameterCombinationException.New("Cannot change from %s to %s, because only one of them has data tiering. Restore a snapshot into a new group instead", c.NodeType, nodeType)
	}
	return nil
}

// tierRoom is the data that a node's disk tier can take, with a margin below the server's own limit.
func tierRoom(c *records.Cache) int64 { return nodetype.TierSize(c.NodeType, c.Memory) / 10 * 8 }

func dataTiering(c *records.Cache) string { return enabled(nodetype.Tiered(c.NodeType)) }
