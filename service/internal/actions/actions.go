//go:build linux

// The tables that map API actions to their handlers.

package actions

import (
	"context"
	"maps"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// ElastiCache returns the supported actions of ElastiCache. Package api answers the others.
func ElastiCache(s *state.State) api.Table {
	return api.Table{
		"CreateReplicationGroup":           handle(s, createReplicationGroup),
		"ModifyReplicationGroup":           handle(s, modifyReplicationGroup),
		"DeleteReplicationGroup":           handle(s, deleteReplicationGroup),
		"DescribeReplicationGroups":        handle(s, describeReplicationGroups),
		"IncreaseReplicaCount":             handle(s, increaseReplicaCount),
		"DecreaseReplicaCount":             handle(s, decreaseReplicaCount),
		"TestFailover":                     handle(s, testFailover),
		"ListAllowedNodeTypeModifications": handle(s, listAllowedNodeTypeModifications),

		"RestoreReplicationGroupToPointInTime": handle(s, restoreReplicationGroupToPointInTime),
		"SwitchEngine":                         handle(s, switchEngine),

		"CreateCacheCluster":                       handle(s, createCacheCluster),
		"ModifyCacheCluster":                       handle(s, modifyCacheCluster),
		"DeleteCacheCluster":                       handle(s, deleteCacheCluster),
		"ModifyReplicationGroupShardConfiguration": handle(s, modifyReplicationGroupShardConfiguration),
		"TestMigration":                            handle(s, testMigration),
		"StartMigration":                           handle(s, startMigration),
		"CompleteMigration":                        handle(s, completeMigration),
		"RebootCacheCluster":                       handle(s, rebootCacheCluster),
		"DescribeCacheClusters":                    handle(s, describeCacheClusters),

		"CreateGlobalReplicationGroup":               handle(s, createGlobalReplicationGroup),
		"ModifyGlobalReplicationGroup":               handle(s, modifyGlobalReplicationGroup),
		"DeleteGlobalReplicationGroup":               handle(s, deleteGlobalReplicationGroup),
		"DescribeGlobalReplicationGroups":            handle(s, describeGlobalReplicationGroups),
		"FailoverGlobalReplicationGroup":             handle(s, failoverGlobalReplicationGroup),
		"DisassociateGlobalReplicationGroup":         handle(s, disassociateGlobalReplicationGroup),
		"IncreaseNodeGroupsInGlobalReplicationGroup": handle(s, increaseGlobalNodeGroups),
		"DecreaseNodeGroupsInGlobalReplicationGroup": handle(s, decreaseGlobalNodeGroups),
		"RebalanceSlotsInGlobalReplicationGroup":     handle(s, rebalanceGlobalSlots),

		"CreateServerlessCache":    handle(s, createServerlessCache),
		"ModifyServerlessCache":    handle(s, modifyServerlessCache),
		"DeleteServerlessCache":    handle(s, deleteServerlessCache),
		"DescribeServerlessCaches": handle(s, describeServerlessCaches),

		"CreateSnapshot":    handle(s, createSnapshot),
		"CopySnapshot":      handle(s, copySnapshot),
		"DeleteSnapshot":    handle(s, deleteSnapshot),
		"DescribeSnapshots": handle(s, describeSnapshots),

		"CreateServerlessCacheSnapshot":    handle(s, createServerlessCacheSnapshot),
		"CopyServerlessCacheSnapshot":      handle(s, copyServerlessCacheSnapshot),
		"ExportServerlessCacheSnapshot":    handle(s, exportServerlessCacheSnapshot),
		"DeleteServerlessCacheSnapshot":    handle(s, deleteServerlessCacheSnapshot),
		"DescribeServerlessCacheSnapshots": handle(s, describeServerlessCacheSnapshots),

		"CreateCacheParameterGroup":       handle(s, createCacheParameterGroup),
		"ModifyCacheParameterGroup":       handle(s, modifyCacheParameterGroup),
		"ResetCacheParameterGroup":        handle(s, resetCacheParameterGroup),
		"DeleteCacheParameterGroup":       handle(s, deleteCacheParameterGroup),
		"DescribeCacheParameterGroups":    handle(s, describeCacheParameterGroups),
		"DescribeCacheParameters":         handle(s, describeCacheParameters),
		"DescribeEngineDefaultParameters": handle(s, describeEngineDefaultParameters),
		"DescribeCacheEngineVersions":     handle(s, describeCacheEngineVersions),

		"CreateUser":    handle(s, createUser),
		"ModifyUser":    handle(s, modifyUser),
		"DeleteUser":    handle(s, deleteUser),
		"DescribeUsers": handle(s, describeUsers),

		"CreateUserGroup":    handle(s, createUserGroup),
		"ModifyUserGroup":    handle(s, modifyUserGroup),
		"DeleteUserGroup":    handle(s, deleteUserGroup),
		"DescribeUserGroups": handle(s, describeUserGroups),

		"AllowNetworks":           handle(s, allowNetworks),
		"DescribeAllowedNetworks": handle(s, describeAllowedNetworks),
		"DescribeHosts":           handle(s, describeHosts),
		"DrainHost":               handle(s, drainHost),
		"UndrainHost":             handle(s, undrainHost),

		"DescribePairedRegions": handle(s, describePairedRegions),
		"PairRegion":            handle(s, pairRegion),
		"UnpairRegion":          handle(s, unpairRegion),

		"CreateCacheSubnetGroup":    handle(s, createCacheSubnetGroup),
		"ModifyCacheSubnetGroup":    handle(s, modifyCacheSubnetGroup),
		"DeleteCacheSubnetGroup":    handle(s, deleteCacheSubnetGroup),
		"DescribeCacheSubnetGroups": handle(s, describeCacheSubnetGroups),

		"DescribeServiceUpdates": handle(s, describeServiceUpdates),
		"DescribeUpdateActions":  handle(s, describeUpdateActions),
		"BatchApplyUpdateAction": handle(s, batchApplyUpdateAction),
		"BatchStopUpdateAction":  handle(s, batchStopUpdateAction),

		"DescribeCosts":                       handle(s, describeCosts),
		"DescribeReservedCacheNodesOfferings": handle(s, describeReservedCacheNodesOfferings),
		"PurchaseReservedCacheNodesOffering":  handle(s, purchaseReservedCacheNodesOffering),
		"DescribeReservedCacheNodes":          handle(s, describeReservedCacheNodes),

		"AddTagsToResource":      handle(s, addTagsToResource),
		"RemoveTagsFromResource": handle(s, removeTagsFromResource),
		"ListTagsForResource":    handle(s, listTagsForResource),
		"DescribeEvents":         handle(s, describeEvents),
	}
}

// CloudWatch returns the supported actions of CloudWatch.
func CloudWatch(s *state.State) api.Table {
	table := s.MetricQueries().Actions()
	maps.Copy(table, s.Alarms.Actions())
	return table
}

// handle binds an action to the service's state.
func handle[In, Out any](s *state.State, f func(context.Context, *state.State, *In) (*Out, error)) api.Handler {
	return api.Handle(func(ctx context.Context, in *In) (*Out, error) { return f(ctx, s, in) })
}
