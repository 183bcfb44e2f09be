//go:build linux && campaign

// The service that leads is killed again and again while it makes caches, each time a little later.

package hosts

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// leading is the host that has begun to lead last.
func leading(t *testing.T, hosts []*host) (leader *host) {
	t.Helper()
	harness.Eventually(t, harness.Patience, "a host leads", func() (bool, string) {
		last := ""
		for _, h := range hosts {
			for line := range strings.Lines(h.log.String()) {
				if strings.Contains(line, "this host is now the leader of the service") && line > last {
					leader, last = h, line
				}
			}
		}
		return leader != nil, ""
	})
	return leader
}

func TestRestoresWithoutLeader(t *testing.T) {
	hosts := newHosts(t, "a b c")
	saveSource(t, hosts)
	for round := range 8 {
		leader := leading(t, hosts)
		other := hosts[0]
		if other == leader {
			other = hosts[1]
		}
		wide, solo, copied := fmt.Sprint("wide", round), fmt.Sprint("solo", round), fmt.Sprint("copied", round)
		words := []string{"ReplicationGroupDescription=for a test", "CacheNodeType=cache.t4g.micro", "SnapshotName=saved"}
		leader.Must("CreateReplicationGroup", append(words, "ReplicationGroupId="+wide, "NumNodeGroups=2", "ReplicasPerNodeGroup=1", "ClusterMode=enabled")...)
		leader.Must("CreateReplicationGroup", append(words, "ReplicationGroupId="+solo)...)
		leader.Must("CreateReplicationGroup", append(words, "ReplicationGroupId="+copied, "NumCacheClusters=3", "AutomaticFailoverEnabled=true")...)
		time.Sleep(time.Duration(round) * 150 * time.Millisecond) // any moment will do
		leader.kill()
		other.restored(wide)
		other.reads(other.Available(copied).Shards[0].Primary, "key7", "here")
		leader.start() // which may have the only node of the third one
		other.reads(other.Available(solo).Shards[0].Primary, "key7", "here")
		for _, id := range []string{wide, solo, copied} {
			leader.Available(id)
			leader.Must("DeleteReplicationGroup", "ReplicationGroupId="+id)
		}
	}
}
