//go:build linux

// Members of global datastores: the settings that give the nodes their region's role, and the state that they report.
//
// The role is part of every node's settings file, so a node has it from its start, whichever node is the primary. The
// primary of a region that refuses writes looks like any other to the drivers.

package controller

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

const (
	// secondaryPoll replaces resyncPeriod in a secondary region: a planned failover waits for its offsets.
	secondaryPoll = 250 * time.Millisecond
	// linkGrace is how long a link must be down to be reported. A failover in either region usually takes less.
	linkGrace = 10 * time.Second
	// minLogSize is the least global-log-size. Beyond twice its memory, a node is synced faster by a full sync.
	minLogSize = 2 << 30
)

// globalSettings are those that configureMember sets.
var globalSettings = []string{"global-role", "global-region", "global-epoch", "global-log-size", "global-secondaries", "global-upstream", "global-user", "global-auth"}

// configureMember adds the settings of a member.
func configureMember(s *state.State, c *records.Cache, n *records.Node, all map[string]string) {
	want := c.Membership
	if want == nil {
		return
	}
	all["global-role"], all["global-region"], all["global-epoch"] = string(want.Role), s.Options.Region, strconv.FormatUint(want.Epoch, 10)
	all["global-log-size"] = strconv.FormatInt(max(2*c.Memory, minLogSize), 10)
	if len(want.Secondaries) > 0 {
		all["global-secondaries"] = strings.Join(want.Secondaries, " ")
	}
	if address := upstreamOf(c, n); address != "" {
		all["global-upstream"], all["global-user"], all["global-auth"] = address+" "+records.PortOf(c), machine.LinkUser, want.Secret
	}
}

// upstreamOf returns the address from which a node replicates while it is the primary of its shard, or "". A node
// outside the cluster is a primary too, and must stay empty.
func upstreamOf(c *records.Cache, n *records.Node) string {
	if !c.Membership.Secondary() || c.Kind().Consensus && (!n.Joined || n.Leaving) {
		return ""
	}
	sh, _ := c.Find(n.ID)
	return sh.Upstream.Address
}

// linkUserRule returns the ACL line of the other regions, or nothing.
func linkUserRule(c *records.Cache) []string {
	if c.Membership == nil {
		return nil
	}
	return []string{fmt.Sprintf("user %s on >%s -@all +ping +info +replconf +psync", machine.LinkUser, c.Membership.Secret)}
}

// hasRole reports whether a running server has applied the membership of its cache, or that it has none.
func (m *member) hasRole(c *records.Cache, n *records.Node) bool {
	is, want := m.info.Global, c.Membership
	if want == nil {
		return is.Role == "" || is.Role == "none"
	}
	upstream := upstreamOf(c, n)
	if upstream != "" {
		upstream = c.HostPort(upstream)
	}
	return is.Role == string(want.Role) && is.Epoch == want.Epoch && is.Upstream == upstream
}

// wouldAcceptWrites reports that a server must not be promoted yet, because it does not know that its region refuses
// writes.
func (m *member) wouldAcceptWrites(c *records.Cache) bool {
	role := records.MemberRole(m.info.Global.Role)
	return c.Membership.ReadOnly() && role != records.MemberFenced && role != records.MemberSecondary
}

// tooOldForMember reports whether a running server would reject the settings of a member.
func (m *member) tooOldForMember(c *records.Cache) bool {
	return c.Membership != nil && m.up() && m.info.Global.Role == ""
}

// assignUpstreams gives the shards of a secondary their tunnel addresses, and takes them from other caches. It returns
// false if it has changed the record.
func (ctl *controller) assignUpstreams(c *records.Cache) (unchanged bool) {
	wrong := func(c *records.Cache) (list []*records.Shard) {
		for _, sh := range c.Shards {
			if (sh.Upstream.Address != "") != c.Membership.Secondary() {
				list = append(list, sh)
			}
		}
		return list
	}
	if len(wrong(c)) == 0 {
		return true
	}
	return !ctl.update(func(s *state.State, _ *records.Cache) error {
		_, err := s.ChangeCacheAt(ctl.key, func(c *records.Cache) error {
			for _, sh := range wrong(c) {
				sh.Upstream.Address, sh.Upstream.DownSince = "", time.Time{}
				if c.Membership.Secondary() {
					list, err := s.AllocateAddresses(1, c.Port)
					if err != nil {
						return err
					}
					sh.Upstream.Address = list[0]
				}
			}
			return nil
		})
		return err
	})
}

// reconcileMember publishes the state of a member, and reports whether its nodes have their roles. A link that is down
// holds up only the creation of a secondary: other operations must work without it.
func (ctl *controller) reconcileMember(c *records.Cache) (settled bool) {
	settled = ctl.verifyRoles(c)
	if c.Membership == nil {
		ctl.forgetMemberState()
		return settled
	}
	observed := &records.MemberState{Role: c.Membership.Role, Epoch: c.Membership.Epoch, Applied: settled, Shards: map[string]records.ShardState{}}
	if c.Membership.Secondary() && c.Formed && time.Since(ctl.slotsReadAt) >= secondaryPoll {
		ctl.readSlots(c) // the nodes follow the primary region's migrations themselves
		ctl.slotsReadAt = time.Now()
	}
	for _, sh := range c.Shards {
		primary := ctl.members[sh.Primary]
		for _, n := range sh.Nodes {
			if ctl.members[n.ID].tooOldForMember(c) {
				observed.Problem = state.TooOldForMember(n.ID)
			}
		}
		if c.Membership.Secondary() && len(sh.Staying()) == 0 { // its upstream has been removed
			continue
		}
		observed.Applied = observed.Applied && ctl.leadsAlone(sh)
		observed.Shards[sh.ID] = ctl.shardState(sh)
		if c.Membership.Secondary() {
			ctl.watchLink(c, sh, primary)
			ctl.reportCopy(c, sh, primary)
			ctl.recordLinkEpoch(c, sh, primary)
		}
	}
	if observed.Problem != ctl.memberState.Problem && observed.Problem != "" {
		ctl.s.Event(c, "%s", observed.Problem)
	}
	ctl.memberState = *observed
	ctl.s.Observed.SetMember(ctl.key.Id, observed)
	return settled && (!c.Fresh || !c.Membership.Secondary() || observed.LinksUp()) || observed.Problem != "" // a service update needs a settled cache
}

func (ctl *controller) forgetMemberState() {
	if ctl.memberState.Role != "" {
		ctl.memberState = records.MemberState{}
		ctl.s.Observed.SetMember(ctl.key.Id, nil)
	}
}

// verifyRoles reports whether all nodes on reachable hosts have the desired role. An earlier controller may have written
// the files of a node without making it load them, so they are delivered once more to an adopted node.
func (ctl *controller) verifyRoles(c *records.Cache) (all bool) {
	all = true
	for _, sh := range c.Shards {
		for _, n := range sh.Nodes {
			m := ctl.members[n.ID]
			if !m.up() { // it may have started with another role
				all = all && (c.Membership == nil || m.hostLost || m.discovered && m.process == nil)
				continue
			}
			has := m.hasRole(c, n)
			if m.adopted && (c.Membership != nil || !has) {
				m.users, ctl.applied = "", configRevision{}
			}
			m.adopted, all = false, all && has
		}
	}
	return all
}

// leadsAlone reports whether the recorded primary of a shard is the only node in that role.
func (ctl *controller) leadsAlone(sh *records.Shard) bool {
	return !slices.ContainsFunc(sh.Nodes, func(n *records.Node) bool {
		info := ctl.members[n.ID].info
		outside := info.Cluster && (!n.Joined || n.Leaving) // it may be a cluster of its own
		return info.FailingOver || n.ID == sh.Primary && !info.Global.Leads || n.ID != sh.Primary && info.Global.Leads && !outside
	})
}

// shardState returns the position that a shard would keep in a local failover.
func (ctl *controller) shardState(sh *records.Shard) records.ShardState {
	info := ctl.members[sh.Primary].info
	s := records.ShardState{ReplID: info.ReplID, Offset: info.Offset, Slots: sh.Slots, LinkUp: info.Global.LinkUp, Lag: sh.Upstream.Lag(info.Global.Lag)}
	if info.PrevOffset > 0 {
		s.FormerID, s.FormerEnd = info.PrevReplID, info.PrevOffset
	}
	for _, n := range sh.Nodes {
		if m := ctl.members[n.ID]; m.info.InSync && info.Global.Role == string(records.MemberSecondary) {
			s.Offset = min(s.Offset, m.info.Offset)
		}
	}
	return s
}

// watchLink emits an event when a shard's link has been down for linkGrace, and when it is up again.
func (ctl *controller) watchLink(c *records.Cache, sh *records.Shard, primary *member) {
	link, region := primary.info.Global, c.Membership.Upstream
	setDownSince := func(t time.Time) bool {
		return ctl.change(func(c *records.Cache) {
			if sh := c.Shard(sh.ID); sh != nil {
				sh.Upstream.DownSince = t
			}
		}) != nil
	}
	switch reported := !sh.Upstream.DownSince.IsZero(); {
	case link.LinkUp || link.Syncing || link.Upstream == "":
		delete(ctl.linksDown, sh.ID)
		if link.LinkUp && reported && setDownSince(time.Time{}) {
			ctl.s.Event(c, "Node group %s replicates from region %s again", sh.ID, region)
		}
	case reported:
	case ctl.linksDown[sh.ID].IsZero():
		ctl.linksDown[sh.ID] = time.Now()
	case time.Since(ctl.linksDown[sh.ID]) >= linkGrace:
		if setDownSince(time.Now().Add(-max(link.Lag, linkGrace)).UTC()) {
			ctl.s.Event(c, "Node group %s cannot replicate from region %s, and serves stale data: %s", sh.ID, region, cmp.Or(link.LinkError, "the region does not respond"))
		}
	}
}

// reportCopy emits an event for a copy that the primary has saved before the upstream's data replaced its own.
func (ctl *controller) reportCopy(c *records.Cache, sh *records.Shard, primary *member) {
	file := primary.info.Global.SavedCopy
	if file == "" || file == sh.Upstream.SavedCopy {
		return
	}
	where := onHost(ctl.s, primary.host)
	how := "start cachesrv with that file as its dbfilename"
	if c.AtRest {
		how += " and the node's encryption-key-file"
	}
	ctl.update(func(s *state.State, _ *records.Cache) error {
		_, err := s.ChangeCacheAt(ctl.key, func(c *records.Cache) error {
			if sh := c.Shard(sh.ID); sh != nil {
				sh.Upstream.SavedCopy = file
			}
			return nil
		})
		if err == nil {
			s.Event(c, "Node group %s may have had writes that region %s lacks. Before that region's data replaced them, %s saved all its keys in %s%s. "+
				"To read them, %s. The file is deleted with the node", sh.ID, c.Membership.Upstream, primary.id, file, where, how)
		}
		return err
	})
}

// onHost names a host in an event.
func onHost(s *state.State, id string) string {
	if h := s.Hosts().Rows[id]; h != nil {
		return " on host " + h.Address
	}
	return ""
}

// recordLinkEpoch records that a shard has synced with the current primary region.
func (ctl *controller) recordLinkEpoch(c *records.Cache, sh *records.Shard, primary *member) {
	if link := primary.info.Global; link.LinkUp && link.Epoch == c.Membership.Epoch && sh.Upstream.Epoch != link.Epoch {
		ctl.change(func(c *records.Cache) {
			if sh := c.Shard(sh.ID); sh != nil {
				sh.Upstream.Epoch = link.Epoch
			}
		})
	}
}

// mayHaveUniqueData reports whether a retired shard of a secondary has a saved copy, or has not synced since another
// region became the primary. After a forced failover, it may then have the only copy of some writes.
func mayHaveUniqueData(c *records.Cache, sh *records.Shard) bool {
	return c.Membership.Secondary() && len(sh.Staying()) == 0 && (sh.Upstream.SavedCopy != "" || sh.Upstream.Epoch != c.Membership.Epoch)
}

// secondariesReady reports whether every shard has a link from every secondary region. Until then no slot migrates, so
// that each shard with data also exists in the other regions.
func (ctl *controller) secondariesReady(c *records.Cache) bool {
	for _, sh := range c.Shards {
		if ctl.members[sh.Primary].info.Global.Missing > 0 {
			return false
		}
	}
	return true
}

// followSlots replaces the rebalance in a secondary region. It is complete when the slots have left the leaving shards.
func (ctl *controller) followSlots(c *records.Cache) {
	for _, sh := range c.Shards {
		if len(sh.Staying()) == 0 && sh.Slots != "" {
			return
		}
	}
	ctl.changeIf(func(_ *state.State, now *records.Cache) bool { return now == c }, func(c *records.Cache) { c.Unbalanced = false })
}
