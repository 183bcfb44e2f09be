// The page of one cache: its description, its tabs and the overview.

package console

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/engine/console/page"
	"github.com/cachesrv/cachesrv/service/api"
)

// cache is a replication group or a cache cluster, with its nodes.
type cache struct {
	summary
	group    *api.ReplicationGroup // nil for a cache cluster
	settings api.CacheCluster      // of any node: they are the same for all
	members  []member
}

// member is a node.
type member struct {
	name              string // unique within the cache
	clusterID, nodeID string
	shard, role       string // "" outside of a group
	status, zone, at  string
	pendingReboot     bool
}

// cacheTab is a part of a cache's page.
type cacheTab struct {
	id, name string
	applies  func(*cache) bool // nil if it always does
	show     func(*visit, *cache) ([]section, error)
}

func cacheTabs() []cacheTab {
	return []cacheTab{
		{"", "Overview", nil, (*visit).overview},
		{"connect", "Connect", nil, (*visit).connect},
		{"scaling", "Scaling", nil, (*visit).scaling},
		{"security", "Security", nil, (*visit).security},
		{"backups", "Backups", (*cache).persistent, (*visit).cacheBackups},
		{"logs", "Logs", (*cache).persistent, (*visit).cacheLogs},
		{"events", "Events", nil, (*visit).cacheEvents},
		{"settings", "Settings", nil, (*visit).settings},
	}
}

func (v *visit) cache() (*screen, error) {
	c, err := v.describe(v.query.Get("kind"), v.query.Get("id"))
	if err != nil {
		return nil, err
	}
	tabs := c.tabs()
	i := slices.IndexFunc(tabs, func(t cacheTab) bool { return t.id == v.query.Get("tab") })
	if i < 0 {
		return nil, errNoPage
	}
	sections, err := tabs[i].show(v, c)
	return &screen{Title: c.ID, Heading: v.heading(c, tabs[i].name, anyNode), Search: tabs[i].id == "events", Sections: sections}, err
}

func (c *cache) tabs() []cacheTab {
	return slices.DeleteFunc(cacheTabs(), func(t cacheTab) bool { return t.applies != nil && !t.applies(c) })
}

// heading returns the name, the state and the tabs of the cache. current is the name of a tab, and node the one whose
// data the tabs lead to.
func (v *visit) heading(c *cache, current, node string) *page.Heading {
	state := c.state()
	h := &page.Heading{Parent: page.Tab{Name: "Caches", URL: link("")}, Name: c.ID, State: state.Text, Tone: state.Tone}
	for _, t := range c.tabs() {
		h.Tabs = append(h.Tabs, page.Tab{Name: t.name, URL: c.url(t.id)})
		if t.id == "connect" {
			h.Tabs = append(h.Tabs, v.dataTabs(c, node)...)
		}
	}
	for i := range h.Tabs {
		h.Tabs[i].Current = h.Tabs[i].Name == current
	}
	return h
}

func (c *cache) persistent() bool { return c.Engine != memcached }

// sharded reports whether cluster mode is enabled.
func (c *cache) sharded() bool { return c.group != nil && c.group.ClusterMode == "enabled" }

// modification returns a form that modifies the cache immediately.
func (c *cache) modification(title, button string, fields ...field) form {
	f := form{Title: title, Action: "ModifyCacheCluster", Hidden: []string{c.idMember(), c.ID, "ApplyImmediately", "true"}, Fields: fields, Button: button}
	if c.group != nil {
		f.Action = "ModifyReplicationGroup"
	}
	return f
}

func (v *visit) describe(kind, id string) (*cache, error) {
	if id == "" {
		return nil, errNoPage
	}
	if kind != cluster {
		return v.describeGroup(id)
	}
	out, err := ask[api.DescribeCacheClustersOutput](v, "", "DescribeCacheClusters", "CacheClusterId", id, "ShowCacheNodeInfo", "true")
	if err != nil || len(out.CacheClusters) != 1 {
		return nil, cmp.Or(err, errNoPage)
	}
	one := &out.CacheClusters[0]
	if one.ReplicationGroupId != "" {
		return v.describeGroup(one.ReplicationGroupId)
	}
	c := &cache{summary: ofCluster(one), settings: *one}
	for _, n := range one.CacheNodes {
		c.members = append(c.members, member{name: n.CacheNodeId, clusterID: c.ID, nodeID: n.CacheNodeId, status: n.CacheNodeStatus, zone: n.CustomerAvailabilityZone,
			at: address(n.Endpoint), pendingReboot: n.ParameterGroupStatus == "pending-reboot"})
	}
	return c, nil
}

func (v *visit) describeGroup(id string) (*cache, error) {
	out, err := ask[api.DescribeReplicationGroupsOutput](v, "", "DescribeReplicationGroups", "ReplicationGroupId", id)
	if err != nil || len(out.ReplicationGroups) != 1 {
		return nil, cmp.Or(err, errNoPage)
	}
	g := &out.ReplicationGroups[0]
	c := &cache{summary: ofGroup(g), group: g}
	clusters, err := ask[api.DescribeCacheClustersOutput](v, "", "DescribeCacheClusters", "ShowCacheNodeInfo", "true")
	if err != nil {
		return nil, err
	}
	nodes := map[string]api.CacheNode{}
	for i := range clusters.CacheClusters {
		if one := &clusters.CacheClusters[i]; one.ReplicationGroupId == c.ID && len(one.CacheNodes) > 0 {
			c.Version, c.settings, nodes[one.CacheClusterId] = one.EngineVersion, *one, one.CacheNodes[0]
			c.count(one)
		}
	}
	for _, shard := range g.NodeGroups {
		for _, m := range shard.NodeGroupMembers {
			n := nodes[m.CacheClusterId]
			c.members = append(c.members, member{name: m.CacheClusterId, clusterID: m.CacheClusterId, nodeID: m.CacheNodeId, shard: shard.NodeGroupId, role: m.CurrentRole,
				status: cmp.Or(n.CacheNodeStatus, shard.Status), zone: m.PreferredAvailabilityZone, at: address(m.ReadEndpoint), pendingReboot: n.ParameterGroupStatus == "pending-reboot"})
		}
	}
	return c, nil
}

func address(e *api.Endpoint) string {
	for _, one := range at("", e) {
		return one.At
	}
	return ""
}

// replicas returns the largest number of replicas in a shard.
func (c *cache) replicas() (most int) {
	for _, shard := range c.group.NodeGroups {
		most = max(most, len(shard.NodeGroupMembers)-1)
	}
	return most
}

func (c *cache) parameterGroup() string {
	return orZero(c.settings.CacheParameterGroup).CacheParameterGroupName
}

func (v *visit) overview(c *cache) ([]section, error) {
	// The part that refreshes every few seconds is loaded without the charts.
	sections := []section{{ID: "cache", Facts: c.facts(), Table: c.nodeTable(), Live: 3, From: c.url("") + "&past=none"}}
	if v.query.Get("past") == "none" {
		return sections, nil
	}
	charts, err := v.metricsSection(c.summary)
	return append(sections, charts), err
}

func (c *cache) facts() []fact {
	access := c.access()
	access.Link = c.url("security")
	facts := []fact{{"Engine", text(c.Engine + " " + c.Version)}, {"Node type", text(c.Type)}, {"Access", access}}
	facts = append(append(facts, c.endpointFacts()...), c.membership())
	facts = append(facts, fact{"Parameter group", linked(c.parameterGroup(), link("parameter-group", "name", c.parameterGroup()))},
		fact{"Maintenance window (UTC)", text(c.settings.PreferredMaintenanceWindow)})
	pending := orZero(c.settings.PendingModifiedValues)
	facts = append(facts, fact{"Pending node type", text(pending.CacheNodeType)}, fact{"Pending version", text(pending.EngineVersion)})
	if pending.NumCacheNodes != nil {
		facts = append(facts, fact{"Pending nodes", text(strconv.Itoa(*pending.NumCacheNodes))})
	}
	if g := c.group; g != nil {
		facts = append(facts, fact{"Cluster mode", text(g.ClusterMode)}, fact{"Automatic failover", text(g.AutomaticFailover)}, fact{"Multi-AZ", text(g.MultiAZ)})
		if migration := orZero(orZero(g.PendingModifiedValues).Resharding).SlotMigration; migration != nil {
			facts = append(facts, fact{"Slots migrated", text(percent(migration.ProgressPercentage))})
		}
		if g.Description != c.ID {
			facts = append(facts, fact{"Description", prose(g.Description)})
		}
	}
	return facts
}

func (s summary) endpointFacts() (facts []fact) {
	for _, e := range s.Endpoints {
		facts = append(facts, fact{strings.ToUpper(e.Name[:1]) + e.Name[1:] + " endpoint", code(e.At)})
	}
	return facts
}

func (c *cache) nodeTable() *table {
	t := &table{Columns: []string{"Node", "State", "Zone", "Address"}, Empty: "No nodes."}
	if c.group != nil {
		t.Columns = slices.Insert(t.Columns, 2, "Role")
	}
	for _, m := range c.members {
		cells := []cell{prose(m.name), status(m.status), text(m.zone), {Text: m.at, Class: "mono"}}
		if m.pendingReboot {
			cells[1].Note = "parameters need a reboot"
		}
		if c.sharded() {
			cells = slices.Insert(cells, 2, text(m.role+" of shard "+m.shard))
		} else if c.group != nil {
			cells = slices.Insert(cells, 2, text(m.role))
		}
		t.add(cells...).Actions = c.nodeActions(m)
	}
	return t
}

func (c *cache) nodeActions(m member) (list []form) {
	if m.status != available {
		return nil
	}
	hasReplica := slices.ContainsFunc(c.members, func(other member) bool { return other.shard == m.shard && other.role == "replica" })
	switch {
	case m.role == "replica":
		f := c.modification("", "Promote")
		f.Hidden, f.Confirm = append(f.Hidden, "PrimaryClusterId", m.name), "Promote "+m.name+" to primary? No writes are lost."
		list = append(list, f)
	case hasReplica && c.group.AutomaticFailover == "enabled":
		list = append(list, form{Action: "TestFailover", Hidden: []string{"ReplicationGroupId", c.ID, "NodeGroupId", m.shard}, Button: "Test failover",
			Confirm: "Kill " + m.name + " so that a replica is promoted? The latest writes may be lost."})
	}
	question := fmt.Sprintf("Reboot the node %s? Its clients are disconnected.", m.name)
	if !c.persistent() {
		question = fmt.Sprintf("Reboot the node %s? It may lose all its items.", m.name)
	}
	return append(list, form{Action: "RebootCacheCluster", Hidden: []string{"CacheClusterId", m.clusterID, "CacheNodeIdsToReboot.member.1", m.nodeID}, Button: "Reboot", Confirm: question})
}
