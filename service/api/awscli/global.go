// What differs in following the operations of a global datastore.

package awscli

import (
	"fmt"
	"net/url"
)

const globalResource = "GlobalReplicationGroup"

// checkFailover returns an error if a completed failover between regions has been rolled back.
func checkFailover(action string, request url.Values, result *answer) error {
	object, _ := result.value.(map[string]any)
	datastore, _ := object[globalResource].(map[string]any)
	members, _ := datastore["Members"].([]any)
	for _, entry := range members {
		m, _ := entry.(map[string]any)
		if region := m["ReplicationGroupRegion"]; action == "FailoverGlobalReplicationGroup" && m["Role"] == "PRIMARY" && region != request.Get("PrimaryRegion") {
			return fmt.Errorf("%s: the failover did not take place, and the primary is in %v", request.Get("GlobalReplicationGroupId"), region)
		}
	}
	return nil
}
