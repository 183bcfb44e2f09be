//go:build linux

// Snapshots of the members of global datastores in cluster mode, whose slots move while they are available.

package backups

import (
	"fmt"

	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// checkMemberSlots returns an error unless a node of c has the keys of the slots that the snapshot records for its
// shard, and no others. A restore would otherwise lack keys, or find outdated ones in a second shard.
func checkMemberSlots(s *state.State, c *records.Cache, node string, recorded *records.Shard) error {
	if c.Membership == nil || !c.Kind().Slotted {
		return nil
	}
	l, err := s.DialNode(c, node, machine.PollTimeout)
	if err != nil {
		return err
	}
	defer l.Socket.Close()
	info, err := l.Info()
	if err != nil {
		return err
	}
	return checkSlots(info.Global, recorded)
}

func checkSlots(is machine.GlobalInfo, recorded *records.Shard) error {
	if is.ForeignKeys > 0 || is.Role != "" && !records.SameSlots(is.Slots, recorded.Slots) {
		return fmt.Errorf("the slots of node group %s are being migrated in the global datastore: try again when all its regions have completed that", recorded.ID)
	}
	return nil
}
