// What INFO's section Replication tells of the server's group.

package redis

import (
	"github.com/cachesrv/cachesrv/engine/group/member"
	"github.com/cachesrv/cachesrv/engine/stat"
)

var groupRows = []infoRow{
	stat.Text("group_name", inGroup(func(g *membership) any { return g.e.settings.Get("group") })),
	stat.Text("group_status", ofMember(func(g *membership) any { return g.status().Code })),
	stat.Text("group_status_reason", ofMember(func(g *membership) any { return g.status().Reason })),
	stat.Gauge("group_ready", "1 while this member does its part; otherwise group_status says why not.", "", ofMember(func(g *membership) any {
		return flagOf(g.status().Code == member.StatusOK)
	})),
	stat.Gauge("group_previous_secrets", "Secrets that are no longer configured but still accepted; 0 when a rotation has finished.", "", inGroup(func(g *membership) any {
		if m := g.Present(); m != nil {
			return m.PreviousSecrets()
		}
		return nil
	})),
	stat.Gauge("group_term", "How many primaries the group has had, as far as this member knows.", "", inGroup(func(g *membership) any {
		if m := g.Present(); m != nil {
			return m.State().Term
		}
		return nil
	})),
	stat.Gauge("group_in_touch", "1 while this member can reach enough others to know its primary.", "", inGroup(func(g *membership) any {
		m := g.Present()
		return flagOf(m != nil && m.InTouch())
	})),
	stat.Gauge("group_decides", "1 while this member leads the decisions of the others.", "", inGroup(func(g *membership) any {
		m := g.Present()
		return flagOf(m != nil && m.Leads())
	})),
	stat.Gauge("group_voters", "Members that decide together: more than half of them have to be there.", "", inGroup(func(g *membership) any {
		m := g.Present()
		if m == nil {
			return nil
		}
		return m.Voters()
	})),
	stat.Gauge("group_votes", "1 if this member is one of them.", "", inGroup(func(g *membership) any {
		m := g.Present()
		return flagOf(m != nil && m.Votes())
	})),
	stat.Gauge("group_takes_writes", "1 while this server is the primary of its group, and has a lease.", "", inGroup(func(g *membership) any {
		return flagOf(g.e.alert.Load()&alertReplica == 0 && g.Leased())
	})),
	stat.Gauge("group_heirs", "Replicas that could take over.", "", inGroup(func(g *membership) any {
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
