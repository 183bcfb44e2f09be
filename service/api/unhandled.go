// Actions without a handler.

package api

import "reflect"

// nothing is an action that lists resources which cannot exist here, so that an empty list is correct.
type nothing struct {
	name  string // the parameter that selects one resource
	fault Fault  // the error for such a request
}

var nothings = map[string]nothing{
	"DescribeCacheSecurityGroups":         {"CacheSecurityGroupName", CacheSecurityGroupNotFoundFault},
	"DescribeGlobalReplicationGroups":     {"GlobalReplicationGroupId", GlobalReplicationGroupNotFoundFault},
	"DescribeReservedCacheNodes":          {"ReservedCacheNodeId", ReservedCacheNodeNotFoundFault},
	"DescribeReservedCacheNodesOfferings": {"ReservedCacheNodesOfferingId", ReservedCacheNodesOfferingNotFoundFault},
	"DescribeServerlessCacheSnapshots":    {"ServerlessCacheSnapshotName", ServerlessCacheSnapshotNotFoundFault},
	"DescribeServerlessCaches":            {"ServerlessCacheName", ServerlessCacheNotFoundFault},
	"DescribeServiceUpdates":              {"ServiceUpdateName", ServiceUpdateNotFoundFault},
	"DescribeUpdateActions":               {"ServiceUpdateName", ServiceUpdateNotFoundFault},
}

func unanswered(m *Model, a *Action, in any) (any, error) {
	none, ok := nothings[a.Name]
	if !ok {
		return nil, notImplemented.New("cachesrv does not implement %s of %s. See docs/service-actions.md for the supported actions.", a.Name, m.Name)
	}
	if asked := reflect.ValueOf(in).Elem().FieldByName(none.name).String(); asked != "" {
		return nil, none.fault.New("The %s %q does not exist.", none.name, asked)
	}
	return reflect.New(a.Out).Interface(), nil
}
