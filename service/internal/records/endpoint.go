//go:build linux

// Publication: the names and ports under which clients reach the addresses of a cache.

package records

import (
	"cmp"
	"slices"
	"strconv"
)

// Publication adds to the addresses of a cache, which nodes and local clients keep using. Ports and Names are kept while
// the flags are off, so that the endpoints are the same when the flags return.
type Publication struct {
	Advertise string            `json:",omitempty"` // if set, every host listens on Ports
	Domain    string            `json:",omitempty"` // if set, endpoints are Names in this zone
	Ports     map[string]int    `json:",omitempty"` // by address
	Names     map[string]string `json:",omitempty"` // by address; relative to Domain
}

// ClientEndpoint is an address of a cache that the API reports.
type ClientEndpoint struct {
	Address string
	Name    string  // the DNS name that it gets unless another endpoint has it; "" if it shares the name of the main one
	Nodes   []*Node // the nodes behind it; none if any node may be
}

// ClientEndpoints returns the endpoints of a cache, the main one first.
func (c *Cache) ClientEndpoints() (list []ClientEndpoint) {
	add := func(address, name string, nodes ...*Node) {
		if address != "" {
			list = append(list, ClientEndpoint{address, name, nodes})
		}
	}
	if c.Kind().Gateway {
		return c.GatewayEndpoints()
	}
	if c.Kind().Partitioned {
		add(c.Configuration, c.ID+".cfg") // ElastiCache's clients enable auto discovery for names that contain ".cfg."
		for _, sh := range c.Shards {
			add(sh.ClientAddress(), c.ID+"."+sh.ID, sh.Node(sh.Primary))
		}
		return list
	}
	add(c.Configuration, c.ID)
	for _, sh := range c.Shards {
		add(sh.Endpoint, c.ID, sh.Node(sh.Primary))
		add(sh.Reader, c.ID+"-ro", sh.Readers()...)
		for _, n := range sh.Nodes {
			add(n.Address, n.ID, n)
		}
	}
	for _, f := range c.RetiredAddresses {
		add(f.Address, c.ID+".retired")
	}
	return list
}

// ConditionIndexing is the condition of a node that is rebuilding its search indexes.
const ConditionIndexing = "indexing"

// ServesReads reports whether a replica is in sync, and can answer queries.
func (n *Node) ServesReads() bool {
	return n.Synced && !slices.Contains(n.Conditions, ConditionIndexing)
}

// Readers returns the nodes behind the reader endpoint: the replicas that serve reads, or else the primary.
func (sh *Shard) Readers() (list []*Node) {
	for _, n := range sh.Nodes {
		if n.ID != sh.Primary && n.ServesReads() {
			list = append(list, n)
		}
	}
	if len(list) == 0 {
		return []*Node{sh.Node(sh.Primary)}
	}
	return list
}

// Published reports whether clients get other endpoints than the cache's addresses.
func (c *Cache) Published() bool { return c.Public.Advertise != "" || c.Public.Domain != "" }

// MapsEndpoints reports whether the nodes must announce their published endpoints to cluster clients. A gateway
// announces the topology itself, and needs the nodes' own addresses in redirections.
func (c *Cache) MapsEndpoints() bool {
	return c.Published() && c.ServesClusterClients() && !c.Kind().Gateway
}

// EndpointOf returns the host and port that clients get for an address of the cache.
func (c *Cache) EndpointOf(address string) (host string, port int) {
	ip, port := c.splitAddress(address)
	host = ip
	if p := c.Public; p.Advertise != "" && p.Ports[address] != 0 {
		host, port = p.Advertise, p.Ports[address]
	}
	if p := c.Public; p.Domain != "" && p.Names[ip] != "" {
		host = p.Names[ip] + "." + p.Domain
	}
	return host, port
}

// AdvertisedListener returns the listen address of an address's own port, or "". It covers all interfaces, because
// the advertised host may be a name, a load balancer or the outside of a container.
func (c *Cache) AdvertisedListener(address string) string {
	if port := c.Public.Ports[address]; c.Public.Advertise != "" && port != 0 {
		return ":" + strconv.Itoa(port)
	}
	return ""
}

// Listeners returns all listen addresses of one address of the cache.
func (c *Cache) Listeners(address string) []string {
	if at := c.AdvertisedListener(address); at != "" {
		return []string{c.HostPort(address), at}
	}
	return []string{c.HostPort(address)}
}

// PublishedHosts returns the hosts, other than addresses of the cache, under which clients may reach a node or
// the gateway.
func (c *Cache) PublishedHosts(node string) (list []string) {
	if !c.Published() {
		return nil
	}
	addresses := []string{c.Process(node).Address}
	if sh, _ := c.Find(node); sh != nil {
		addresses = append(addresses, sh.Endpoint, sh.Reader, c.Configuration)
	}
	for _, f := range c.RetiredAddresses {
		addresses = append(addresses, f.Address)
	}
	for _, address := range addresses {
		if host, _ := c.EndpointOf(address); host != address {
			list = append(list, host, cmp.Or(c.Public.Advertise, host))
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}
