// The pages of caches, and the API requests behind them.

package console

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/engine/console/page"
	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/api/cloudwatch"
)

// summary is the list entry of a replication group or a cache cluster.
type summary struct {
	ID, Kind, Engine, Version, Type, Status string
	Nodes, Down                             int // all nodes, and those out of service
	Endpoints                               []endpoint
	Memory, HitRate                         string // of the last minute
}

// dimension returns its CloudWatch dimension.
func (s summary) dimension() string {
	if s.Kind == group {
		return "ReplicationGroupId"
	}
	return "CacheClusterId"
}

type endpoint struct{ Name, At string }

func at(name string, e *api.Endpoint) []endpoint {
	if e == nil || e.Address == "" {
		return nil
	}
	return []endpoint{{name, e.Address + ":" + strconv.Itoa(e.Port)}}
}

// Calm reports whether the cache is healthy.
func (s summary) Calm() bool { return s.Status == available && s.Down == 0 }

// State returns the displayed status.
func (s summary) State() string {
	switch {
	case s.Down == 0:
		return s.Status
	case s.Nodes == 1:
		return "the node is down"
	}
	return fmt.Sprintf("%d of %d nodes down", s.Down, s.Nodes)
}

const available = "available"

const (
	group   = "group"
	cluster = "cluster"
)

func ofGroup(g *api.ReplicationGroup) summary {
	s := summary{ID: g.ReplicationGroupId, Kind: group, Engine: g.Engine, Type: g.CacheNodeType, Status: g.Status, Nodes: len(g.MemberClusters), Endpoints: at("all shards", g.ConfigurationEndpoint)}
	if len(s.Endpoints) == 0 {
		for _, n := range g.NodeGroups {
			s.Endpoints = append(append(s.Endpoints, at("primary", n.PrimaryEndpoint)...), at("reader", n.ReaderEndpoint)...)
		}
	}
	return s
}

func ofCluster(c *api.CacheCluster) summary {
	s := summary{ID: c.CacheClusterId, Kind: cluster, Engine: c.Engine, Version: c.EngineVersion, Type: c.CacheNodeType, Status: c.CacheClusterStatus, Endpoints: at("discovery", c.ConfigurationEndpoint)}
	if c.NumCacheNodes != nil {
		s.Nodes = *c.NumCacheNodes
	}
	s.count(c)
	if len(s.Endpoints) == 0 && len(c.CacheNodes) > 0 {
		s.Endpoints = at("", c.CacheNodes[0].Endpoint)
	}
	return s
}

// count adds the nodes of a cluster.
func (s *summary) count(c *api.CacheCluster) {
	for _, n := range c.CacheNodes {
		if n.CacheNodeStatus == "rebooting" {
			s.Down++
		}
	}
}

// summaries returns all caches, sorted by name.
func (v *visit) summaries() ([]summary, error) {
	groups, err := ask[api.DescribeReplicationGroupsOutput](v, "", "DescribeReplicationGroups")
	if err != nil {
		return nil, err
	}
	clusters, err := ask[api.DescribeCacheClustersOutput](v, "", "DescribeCacheClusters", "ShowCacheNodeInfo", "true")
	if err != nil {
		return nil, err
	}
	var list []summary
	place := map[string]int{} // of groups in the list
	for i := range groups.ReplicationGroups {
		place[groups.ReplicationGroups[i].ReplicationGroupId] = i
		list = append(list, ofGroup(&groups.ReplicationGroups[i]))
	}
	for i := range clusters.CacheClusters {
		c := &clusters.CacheClusters[i]
		if at, is := place[c.ReplicationGroupId]; is {
			list[at].Version = c.EngineVersion
			list[at].count(c)
		} else if c.ReplicationGroupId == "" {
			list = append(list, ofCluster(c))
		}
	}
	slices.SortFunc(list, func(a, b summary) int { return strings.Compare(a.ID, b.ID) })
	return list, nil
}

type cachesPage struct {
	Caches []summary
	Alarms []string // that are in the state ALARM
}

func (v *visit) caches() error {
	list, err := v.summaries()
	if err != nil {
		return err
	}
	latest := v.latest()
	for i := range list {
		if now, is := latest[list[i].dimension()+"/"+list[i].ID]; is {
			list[i].Memory, list[i].HitRate = percent(now.Memory), percent(now.HitRate)
		}
	}
	alarms, err := ask[cloudwatch.DescribeAlarmsOutput](v, cloudwatch.Model.Version, "DescribeAlarms", "StateValue", "ALARM", "MaxRecords", "100")
	if err != nil {
		return err
	}
	data := cachesPage{Caches: list}
	for _, a := range alarms.MetricAlarms {
		data.Alarms = append(data.Alarms, a.AlarmName)
	}
	v.show("caches", page.View{Title: "Caches", Data: data})
	return nil
}

func percent(n float64) string {
	if math.IsNaN(n) {
		return "–"
	}
	return strconv.Itoa(int(math.Round(n))) + " %"
}

type cachePage struct {
	summary
	About   string
	Shards  []string
	Heirs   []string // shards with a failover candidate
	Members []member
	Kept    string // the retention of backups in days
	Mode    string // cluster mode of a group
	Copies  int    // replicas per shard
	Facts   [][2]string
	Moved   string // the progress of slot migration
	Events  []api.Event
	Charts  []page.Chart
	Past    string
	Pasts   []past
	Scaling *scalingPart
}

type member struct {
	ID, Role, Status, Zone, At string
	Heir                       bool // it is a failover candidate
}

// Calm reports whether the node is healthy.
func (m member) Calm() bool { return m.Status == available }

func (v *visit) cache() error {
	q := v.r.URL.Query()
	data, err := v.describe(q.Get("kind"), q.Get("id"))
	if err != nil {
		return err
	}
	if q.Get("past") != "none" { // the part of the page that refreshes every few seconds has no charts
		at := max(0, slices.IndexFunc(pasts, func(p past) bool { return p.Name == q.Get("past") }))
		data.Past, data.Pasts = pasts[at].Name, pasts
		if data.Charts, err = v.charts(data.dimension(), data.ID, data.Engine == "memcached", pasts[at]); err != nil {
			return err
		}
	}
	if data.Scaling, err = v.scaling(data.summary, data.Mode == "enabled"); err != nil {
		return err
	}
	events, err := ask[api.DescribeEventsOutput](v, "", "DescribeEvents", "Duration", "1440")
	if err != nil {
		return err
	}
	for _, e := range once(events.Events) {
		if e.SourceIdentifier == data.ID || slices.ContainsFunc(data.Members, func(m member) bool { return m.ID == e.SourceIdentifier }) {
			data.Events = append(data.Events, e)
		}
	}
	data.Events = data.Events[:min(len(data.Events), 10)]
	v.show("cache", page.View{Title: data.ID, Here: "Caches", Data: data})
	return nil
}

func (v *visit) describe(kind, id string) (cachePage, error) {
	data := cachePage{}
	if kind == cluster {
		out, err := ask[api.DescribeCacheClustersOutput](v, "", "DescribeCacheClusters", "CacheClusterId", id, "ShowCacheNodeInfo", "true")
		if err != nil || len(out.CacheClusters) != 1 {
			return data, orMissing(err)
		}
		c := &out.CacheClusters[0]
		data.summary, data.Kept = ofCluster(c), days(c.SnapshotRetentionLimit)
		data.Facts = factsOf(c)
		for _, n := range c.CacheNodes {
			data.Members = append(data.Members, member{ID: n.CacheNodeId, Status: n.CacheNodeStatus, Zone: n.CustomerAvailabilityZone, At: address(n.Endpoint)})
		}
		return data, nil
	}
	out, err := ask[api.DescribeReplicationGroupsOutput](v, "", "DescribeReplicationGroups", "ReplicationGroupId", id)
	if err != nil || len(out.ReplicationGroups) != 1 {
		return data, orMissing(err)
	}
	g := &out.ReplicationGroups[0]
	data.summary, data.About, data.Kept, data.Mode = ofGroup(g), g.Description, days(g.SnapshotRetentionLimit), g.ClusterMode
	if p := g.PendingModifiedValues; p != nil && p.Resharding != nil && p.Resharding.SlotMigration != nil {
		data.Moved = fmt.Sprintf("%.0f %%", p.Resharding.SlotMigration.ProgressPercentage)
	}
	clusters, err := ask[api.DescribeCacheClustersOutput](v, "", "DescribeCacheClusters", "ShowCacheNodeInfo", "true")
	if err != nil {
		return data, err
	}
	state := map[string]string{} // of each node
	for i := range clusters.CacheClusters {
		if c := &clusters.CacheClusters[i]; c.ReplicationGroupId == data.ID && len(c.CacheNodes) > 0 {
			data.Version, state[c.CacheClusterId] = c.EngineVersion, c.CacheNodes[0].CacheNodeStatus
			data.count(c)
			data.Facts = factsOf(c)
		}
	}
	for _, n := range g.NodeGroups {
		data.Shards, data.Copies = append(data.Shards, n.NodeGroupId), max(data.Copies, len(n.NodeGroupMembers)-1)
		if len(n.NodeGroupMembers) > 1 && g.AutomaticFailover == "enabled" {
			data.Heirs = append(data.Heirs, n.NodeGroupId)
		}
		for _, m := range n.NodeGroupMembers {
			role := m.CurrentRole
			if len(g.NodeGroups) > 1 {
				role += " of shard " + n.NodeGroupId
			}
			one := member{ID: m.CacheClusterId, Role: role, Status: cmp.Or(state[m.CacheClusterId], n.Status), Zone: m.PreferredAvailabilityZone, At: address(m.ReadEndpoint)}
			one.Heir = m.CurrentRole == "replica" && one.Calm()
			data.Members = append(data.Members, one)
		}
	}
	return data, nil
}

// factsOf returns the details that the page lists for a cache.
func factsOf(c *api.CacheCluster) [][2]string {
	encryption := "none"
	switch transit, rest := c.TransitEncryptionEnabled != nil && *c.TransitEncryptionEnabled, c.AtRestEncryptionEnabled != nil && *c.AtRestEncryptionEnabled; {
	case transit && rest:
		encryption = "in transit, at rest"
	case transit:
		encryption = "in transit"
	case rest:
		encryption = "at rest"
	}
	facts := [][2]string{{"Encryption", encryption}, {"Maintenance window (UTC)", c.PreferredMaintenanceWindow}}
	if p := c.CacheParameterGroup; p != nil {
		name := p.CacheParameterGroupName
		if len(p.CacheNodeIdsToReboot) > 0 {
			name += ", pending reboot"
		}
		facts = append(facts, [2]string{"Parameter group", name})
	}
	return facts
}

func address(e *api.Endpoint) string {
	for _, one := range at("", e) {
		return one.At
	}
	return ""
}

func days(n *int) string {
	if n == nil {
		return "0"
	}
	return strconv.Itoa(*n)
}

// orMissing supplies the error for a missing cache where the API returns none.
func orMissing(err error) error {
	if err == nil {
		err = errNoPage
	}
	return err
}

func (v *visit) create() error {
	v.show("create", page.View{Title: "Create", Data: v.r.PostForm})
	return nil
}

func (v *visit) backups() error {
	out, err := ask[api.DescribeSnapshotsOutput](v, "", "DescribeSnapshots")
	if err != nil {
		return err
	}
	var list []backup
	for i := range out.Snapshots {
		list = append(list, backupOf(&out.Snapshots[i]))
	}
	slices.SortStableFunc(list, func(a, b backup) int { return b.at.Compare(a.at) })
	v.show("backups", page.View{Title: "Backups", Data: list})
	return nil
}

type backup struct {
	Name, Of, State, Made, Size string
	at                          time.Time
}

// Calm reports whether the backup is or will become restorable.
func (b backup) Calm() bool { return b.State != "failed" }

func backupOf(s *api.Snapshot) backup {
	b := backup{Name: s.SnapshotName, Of: cmp.Or(s.ReplicationGroupId, s.CacheClusterId), State: s.SnapshotStatus}
	size := 0
	for _, n := range s.NodeSnapshots {
		of, _, _ := strings.Cut(n.CacheSize, " ") // MB
		part, _ := strconv.Atoi(of)
		size, b.at = size+part, n.SnapshotCreateTime
	}
	b.Made, b.Size = ago(b.at), fmt.Sprintf("%d MB", size)
	return b
}

func (v *visit) events() error {
	out, err := ask[api.DescribeEventsOutput](v, "", "DescribeEvents", "Duration", "10080")
	if err != nil {
		return err
	}
	list := once(out.Events)
	v.show("events", page.View{Title: "Events", Data: list[:min(len(list), 200)]})
	return nil
}

// once removes events that were recorded for both a cache and its node.
func once(list []api.Event) []api.Event {
	return slices.CompactFunc(slices.Clone(list), func(a, b api.Event) bool { return a.Message == b.Message && a.Date.Sub(b.Date).Abs() < time.Second })
}

func (v *visit) hosts() error {
	out, err := ask[api.DescribeHostsOutput](v, "", "DescribeHosts")
	if err != nil {
		return err
	}
	v.show("hosts", page.View{Title: "Hosts", Data: out.Hosts})
	return nil
}

func ago(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	words := strings.Fields(page.Span(time.Since(t)))
	return strings.Join(words[:min(len(words), 2)], " ") + " ago"
}
