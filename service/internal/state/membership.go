//go:build linux

// The observed state of the members of global datastores.

package state

import (
	"fmt"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

// SetMember publishes the state of a replication group, or removes it if it is nil. The caller must not modify it
// afterwards.
func (o *Observed) SetMember(group string, s *records.MemberState) {
	o.mu.Lock()
	defer o.mu.Unlock()
	switch {
	case s == nil:
		delete(o.members, group)
	case o.members == nil:
		o.members = map[string]records.MemberState{group: *s}
	default:
		o.members[group] = *s
	}
}

// Member returns the state of a replication group that is a member of a global datastore. It is the zero value until
// the group's controller has observed its nodes.
func (o *Observed) Member(group string) records.MemberState {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.members[group]
}

// CheckCanBeMember returns an API error if a node of c runs a release without global datastores. It asks the nodes, and
// skips those that do not respond: they report it through MemberState.Problem later.
func (s *State) CheckCanBeMember(c *records.Cache) error {
	for _, sh := range c.Shards {
		for _, n := range sh.Nodes {
			l, err := s.DialNode(c, n.ID, machine.PollTimeout)
			if err != nil {
				continue
			}
			info, err := l.Info()
			l.Socket.Close()
			if err == nil && info.Global.Role == "" {
				return api.InvalidReplicationGroupStateFault.New("%s", TooOldForMember(n.ID))
			}
		}
	}
	return nil
}

// TooOldForMember explains why a node keeps its cache from being a member.
func TooOldForMember(node string) string {
	return fmt.Sprintf("Cache node %s runs an earlier release, which does not support global datastores. Apply the service update, or reboot it.", node)
}
