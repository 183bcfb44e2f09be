// Translating the forms for shard and replica counts into API requests.

package console

import (
	"fmt"
	"net/url"
	"strconv"
	"strings"
)

// resize returns the action for a form that changes replicas, and adds the shards to retain for a scale-in. Other forms
// are unchanged.
func resize(action string, form url.Values) string {
	wished, now := form.Get("NewReplicaCount"), form.Get("Replicas")
	shards := strings.Fields(form.Get("Shards"))
	form.Del("Replicas")
	form.Del("Shards")
	if action == "ChangeReplicaCount" {
		to, _ := strconv.Atoi(wished) // the API validates it
		if from, _ := strconv.Atoi(now); to < from {
			return "DecreaseReplicaCount"
		}
		return "IncreaseReplicaCount"
	}
	if count, err := strconv.Atoi(form.Get("NodeGroupCount")); err == nil && 0 < count && count < len(shards) {
		for i, id := range shards[:count] {
			form.Set(fmt.Sprintf("NodeGroupsToRetain.NodeGroupToRetain.%d", i+1), id)
		}
	}
	return action
}

// removeNodes names the nodes to remove when a Memcached cluster shrinks: the last ones of _nodes.
func removeNodes(form url.Values) {
	nodes := strings.Fields(form.Get("_nodes"))
	if count, err := strconv.Atoi(form.Get("NumCacheNodes")); err == nil && 0 < count && count < len(nodes) {
		for i, id := range nodes[count:] {
			form.Set(fmt.Sprintf("CacheNodeIdsToRemove.member.%d", i+1), id)
		}
	}
}
