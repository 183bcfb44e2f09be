// Online conversion of a standalone server to cluster mode: a node replicates it, and becomes the primary when that
// server hands over.

package clusternode

import (
	"os"
	"path/filepath"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/cluster"
)

// takenOver is the marker file of a completed takeover. From then on the node follows its cluster state and ignores
// cluster-takes-over.
const takenOver = "taken-over"

// initTakeover prepares the node to replace the server in cluster-takes-over: it forms a cluster of its own with all
// slots, and replicates that server unless the takeover has already happened.
func (n *Node) initTakeover() {
	if n.settings.Get("cluster-takes-over") != "" {
		n.takingOver.Store(true)
		n.slots = cluster.Ranges{{First: 0, Last: core.SlotCount - 1}}
	}
}

// ReplicatesFormer implements replication.Cluster. A node that has taken over, or is not alone, follows its cluster.
func (n shard) ReplicatesFormer() bool {
	if !n.takingOver.Load() {
		return false
	}
	if _, err := os.Stat(filepath.Join(n.dir, takenOver)); err == nil {
		n.takingOver.Store(false)
		return false
	}
	if len(n.state().Members()) > 1 {
		n.log.Warn("cluster-takes-over has no effect: this node has a cluster")
		n.takingOver.Store(false)
		return false
	}
	return true
}

// takeOver makes the node the primary of all slots.
func (n *Node) takeOver() error {
	if err := os.WriteFile(filepath.Join(n.dir, takenOver), nil, 0o600); err != nil {
		return err
	}
	if err := n.repl.Replica.Promote(); err != nil {
		return err
	}
	n.takingOver.Store(false)
	n.recheckLeaseWait(false)
	return nil
}
