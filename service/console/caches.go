// The list of caches.

package console

import (
	"fmt"
	"math"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/engine/console/page"
	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/api/cloudwatch"
)

// summary is the list entry of a replication group, a cache cluster or a serverless cache.
type summary struct {
	ID, Kind, Engine, Version, Type, Status string
	Nodes, Down                             int // all nodes, and those out of service
	Endpoints                               []endpoint
	TLS, Password                           bool
	UserGroups                              []string
}

// idMember returns the name of its ID in actions, which is also its CloudWatch dimension.
func (s summary) idMember() string {
	switch s.Kind {
	case group:
		return "ReplicationGroupId"
	case serverless:
		return "clusterId" // only as a dimension
	}
	return "CacheClusterId"
}

type endpoint struct{ Name, At string }

func at(name string, e *api.Endpoint) []endpoint {
	if e == nil || e.Address == "" {
		return nil
	}
	return []endpoint{{name, net.JoinHostPort(e.Address, strconv.Itoa(e.Port))}}
}

// state returns the displayed status.
func (s summary) state() cell {
	switch {
	case s.Down == 0:
		return status(s.Status)
	case s.Nodes == 1:
		return cell{Text: "the node is down", Tone: "bad"}
	}
	return cell{Text: fmt.Sprintf("%d of %d nodes down", s.Down, s.Nodes), Tone: "bad"}
}

// access says who can use the cache.
func (s summary) access() cell {
	switch {
	case len(s.UserGroups) > 0:
		return text("TLS, users")
	case s.Password:
		return text("TLS, password")
	case s.TLS:
		return cell{Text: "TLS, no password", Class: "short busy"}
	}
	return cell{Text: "no password", Class: "short busy"}
}

// url returns the address of one of the cache's tabs.
func (s summary) url(tab string) string {
	path, query := "cache", []string{"kind", s.Kind, "id", s.ID}
	if s.Kind == serverless {
		path, query = serverless, []string{"id", s.ID}
	}
	if tab != "" {
		query = append(query, "tab", tab)
	}
	return link(path, query...)
}

// size describes the nodes.
func (s summary) size() cell {
	if s.Kind == serverless {
		return text(serverless)
	}
	return text(fmt.Sprintf("%d × %s", s.Nodes, s.Type))
}

const (
	available = "available"
	memcached = "memcached"
)

const (
	group   = "group"
	cluster = "cluster"
)

func ofGroup(g *api.ReplicationGroup) summary {
	s := summary{ID: g.ReplicationGroupId, Kind: group, Engine: g.Engine, Type: g.CacheNodeType, Status: g.Status, Nodes: len(g.MemberClusters), Endpoints: at("configuration", g.ConfigurationEndpoint)}
	s.TLS, s.Password, s.UserGroups = orZero(g.TransitEncryptionEnabled), orZero(g.AuthTokenEnabled), g.UserGroupIds
	if len(s.Endpoints) == 0 {
		for _, n := range g.NodeGroups {
			s.Endpoints = append(append(s.Endpoints, at("primary", n.PrimaryEndpoint)...), at("reader", n.ReaderEndpoint)...)
		}
	}
	return s
}

func ofCluster(c *api.CacheCluster) summary {
	s := summary{ID: c.CacheClusterId, Kind: cluster, Engine: c.Engine, Version: c.EngineVersion, Type: c.CacheNodeType, Status: c.CacheClusterStatus, Endpoints: at("configuration", c.ConfigurationEndpoint)}
	s.Nodes, s.TLS, s.Password = orZero(c.NumCacheNodes), orZero(c.TransitEncryptionEnabled), orZero(c.AuthTokenEnabled)
	s.count(c)
	if len(s.Endpoints) == 0 && len(c.CacheNodes) > 0 {
		s.Endpoints = at("node", c.CacheNodes[0].Endpoint)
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

// summaries returns the node-based caches, sorted by name.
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
	index := map[string]int{} // of groups in the list
	for i := range groups.ReplicationGroups {
		index[groups.ReplicationGroups[i].ReplicationGroupId] = i
		list = append(list, ofGroup(&groups.ReplicationGroups[i]))
	}
	for i := range clusters.CacheClusters {
		c := &clusters.CacheClusters[i]
		if at, is := index[c.ReplicationGroupId]; is {
			list[at].Version = c.EngineVersion
			list[at].count(c)
		} else if c.ReplicationGroupId == "" {
			list = append(list, ofCluster(c))
		}
	}
	slices.SortFunc(list, func(a, b summary) int { return strings.Compare(a.ID, b.ID) })
	return list, nil
}

func (v *visit) caches() (*screen, error) {
	list, err := v.summaries()
	if err != nil {
		return nil, err
	}
	more, err := v.serverlessSummaries()
	if err != nil {
		return nil, err
	}
	list = append(list, more...)
	slices.SortStableFunc(list, func(a, b summary) int { return strings.Compare(a.ID, b.ID) })
	t := &table{Columns: []string{"Name", "State", "#Memory", "#Hit rate", "Engine", "Nodes", "Access", "Endpoint"}, Empty: "No caches."}
	latest := v.latest()
	for _, c := range list {
		memory, hitRate, address := "–", "–", ""
		if now, is := latest[c.idMember()+"/"+c.ID]; is {
			memory, hitRate = percent(now.Memory), percent(now.HitRate)
		}
		if len(c.Endpoints) > 0 {
			address = c.Endpoints[0].At
		}
		t.add(linked(c.ID, c.url("")), c.state(), number(memory), number(hitRate), text(c.Engine+" "+c.Version), c.size(), c.access(), code(address))
	}
	alarms, err := ask[cloudwatch.DescribeAlarmsOutput](v, cloudwatch.Model.Version, "DescribeAlarms", "StateValue", "ALARM", "MaxRecords", "100")
	if err != nil {
		return nil, err
	}
	part := section{Table: t, Live: 5}
	var names []string
	for _, a := range alarms.MetricAlarms {
		names = append(names, a.AlarmName)
	}
	if len(names) > 0 {
		part.Alert = page.Tab{Name: "Alarms: " + strings.Join(names, ", "), URL: link("alarms")}
	}
	return &screen{Title: "Caches", Search: true, Button: page.Tab{Name: "Create a cache", URL: link("create")},
		OtherButton: page.Tab{Name: "Create a serverless cache", URL: link("create-serverless")}, Sections: []section{part}}, nil
}

func percent(n float64) string {
	if math.IsNaN(n) {
		return "–"
	}
	return strconv.Itoa(int(math.Round(n))) + " %"
}
