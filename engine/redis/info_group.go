// What INFO's section Replication tells of the server's group.

package redis

import (
	"github.com/cachesrv/cachesrv/engine/group/member"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/stat"
)

var groupRows = []infoRow{
	stat.Text("group_name", inGroup(func(g *membership) any { return g.e.settings.Get("group") })),
	stat.Text("group_status", ofMember(func(g *membership) any { return g.status().Code })),
	stat.Text("group_status_reason", ofMember(func(g *membership) any { return g.status().Reason })),
	stat.Gauge("group_ready", "1 while this member is ready; otherwise group_status has the reason.", "", ofMember(func(g *membership) any {
		return command.FlagOf(g.status().Code == member.StatusOK)
	})),
	stat.Gauge("group_previous_secrets", "Secrets that are no longer configured but still accepted; 0 when a rotation has finished.", "", inGroup(func(g *membership) any {
		if m := g.Present(); m != nil {
			return m.PreviousSecrets()
		}
		return nil
	})),
	stat.Gauge("group_term", "Promotions in the group so far.", "", inGroup(func(g *membership) any {
		if m := g.Present(); m != nil {
			return m.State().Term
		}
		return nil
	})),
	stat.Gauge("group_in_touch", "1 while this member is in contact with the Raft leader.", "", inGroup(func(g *membership) any {
		m := g.Present()
		return command.FlagOf(m != nil && m.InTouch())
	})),
	stat.Gauge("group_decides", "1 while this member is the Raft leader.", "", inGroup(func(g *membership) any {
		m := g.Present()
		return command.FlagOf(m != nil && m.Leads())
	})),
	stat.Gauge("group_voters", "Raft voters; a majority of them is the quorum.", "", inGroup(func(g *membership) any {
		m := g.Present()
		if m == nil {
			return nil
		}
		return m.Voters()
	})),
	stat.Gauge("group_votes", "1 if this member is a Raft voter.", "", inGroup(func(g *membership) any {
		m := g.Present()
		return command.FlagOf(m != nil && m.Votes())
	})),
	stat.Gauge("group_takes_writes", "1 while this server is the primary of its group, and has a lease.", "", inGroup(func(g *membership) any {
		return command.FlagOf(g.e.alert.Load()&alertReplica == 0 && g.Leased())
	})),
	stat.Gauge("group_heirs", "In-sync replicas.", "", inGroup(func(g *membership) any {
		if g.Present() == nil {
			return nil
		}
		return g.Heirs()
	})),
}

// inGroup shows a row only on members of groups.
func inGroup(read func(g *membership) any) func(*reading) any {
	return func(r *reading) any {
		if !r.e.group.on || r.e.cluster.on && r.e.group.Present() == nil {
			return nil
		}
		return read(&r.e.group)
	}
}

// ofMember is inGroup for rows that also say why a node of a cluster has no member.
func ofMember(read func(g *membership) any) func(*reading) any {
	return func(r *reading) any {
		if !r.e.group.on {
			return nil
		}
		return read(&r.e.group)
	}
}
