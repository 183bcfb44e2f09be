// The group fields in the Replication section of INFO.

package replication

import (
	"github.com/cachesrv/cachesrv/engine/group/member"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/stat"
)

var GroupRows = []infoRow{
	stat.Text("group_name", inGroup(func(g *Group) any { return g.mgr.settings.Get("group") })),
	stat.Text("group_status", ofMember(func(g *Group) any { return g.Health().Code })),
	stat.Text("group_status_reason", ofMember(func(g *Group) any { return g.Health().Reason })),
	stat.Gauge("group_ready", "1 while this member is ready; otherwise group_status has the reason.", "", ofMember(func(g *Group) any {
		return command.FlagOf(g.Health().Code == member.StatusOK)
	})),
	stat.Gauge("group_previous_secrets", "Secrets that are no longer configured but still accepted; 0 when a rotation has finished.", "", inGroup(func(g *Group) any {
		if m := g.Present(); m != nil {
			return m.PreviousSecrets()
		}
		return nil
	})),
	stat.Gauge("group_term", "Promotions in the group so far.", "", inGroup(func(g *Group) any {
		if m := g.Present(); m != nil {
			return m.State().Term
		}
		return nil
	})),
	stat.Gauge("group_in_touch", "1 while this member is in contact with the Raft leader.", "", inGroup(func(g *Group) any {
		m := g.Present()
		return command.FlagOf(m != nil && m.InTouch())
	})),
	stat.Gauge("group_decides", "1 while this member is the Raft leader.", "", inGroup(func(g *Group) any {
		m := g.Present()
		return command.FlagOf(m != nil && m.Leads())
	})),
	stat.Gauge("group_voters", "Raft voters; a majority of them is the quorum.", "", inGroup(func(g *Group) any {
		m := g.Present()
		if m == nil {
			return nil
		}
		return m.Voters()
	})),
	stat.Gauge("group_votes", "1 if this member is a Raft voter.", "", inGroup(func(g *Group) any {
		m := g.Present()
		return command.FlagOf(m != nil && m.Votes())
	})),
	stat.Gauge("group_takes_writes", "1 while this server is the primary of its group, and has a lease.", "", inGroup(func(g *Group) any {
		return command.FlagOf(g.mgr.alert.Load()&command.AlertReplica == 0 && g.Leased())
	})),
	stat.Gauge("group_heirs", "In-sync replicas.", "", inGroup(func(g *Group) any {
		if g.Present() == nil {
			return nil
		}
		return g.Heirs()
	})),
}

// inGroup shows a row only on members of groups.
func inGroup(read func(g *Group) any) func(*Report) any {
	return func(r *Report) any {
		if !r.mgr.Group.On || r.mgr.clustered() && r.mgr.Group.Present() == nil {
			return nil
		}
		return read(&r.mgr.Group)
	}
}

// ofMember is like inGroup, but also shows the row on a cluster node without a member, to report why it has none.
func ofMember(read func(g *Group) any) func(*Report) any {
	return func(r *Report) any {
		if !r.mgr.Group.On {
			return nil
		}
		return read(&r.mgr.Group)
	}
}
