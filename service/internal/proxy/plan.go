//go:build linux

// plan: which addresses this host proxies, and to where, as derived from the records.

package proxy

import (
	"bytes"
	"encoding/json"
	"net"
	"slices"
	"strconv"

	quorum "github.com/cachesrv/cachesrv/engine/group/member"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

// target is a server on another host, at its own address.
type target struct{ host, address string }

// plan has the addresses that this host proxies, and those of its own nodes.
type plan struct {
	to    map[string][]target
	of    map[string]*records.Cache // the cache of each address, for access control
	own   map[string]bool
	known map[string]bool // all addresses
	front map[string]bool // the listeners of gateways, which admit other peers than the nodes behind them
}

func planFor(host string, caches []*records.Cache) *plan {
	p := &plan{map[string][]target{}, map[string]*records.Cache{}, map[string]bool{}, map[string]bool{}, map[string]bool{}}
	for _, c := range caches {
		for _, address := range c.Addresses() {
			for _, at := range c.Listeners(address) {
				p.known[at] = true
			}
		}
		// route sends a listener's connections to nodes, unless one of them is local and accepts there itself.
		route := func(at string, nodes ...*records.Node) {
			if len(nodes) == 0 || slices.ContainsFunc(nodes, func(n *records.Node) bool { return n.Host == host }) {
				return
			}
			p.of[at] = c
			for _, n := range nodes {
				p.to[at] = append(p.to[at], target{n.Host, c.HostPort(n.Address)})
			}
		}
		point := func(address string, nodes []*records.Node) {
			if address != "" {
				for _, at := range c.Listeners(address) {
					route(at, nodes...)
				}
			}
		}
		var all []*records.Node
		for _, sh := range c.Shards {
			for _, n := range sh.Nodes {
				at := []string{c.HostPort(n.Address)}
				p.of[at[0]] = c
				if c.Kind().Consensus { // the cluster bus has a port of its own
					at = append(at, net.JoinHostPort(n.Address, strconv.Itoa(quorum.ControlPort(c.Port))))
				}
				for _, address := range at {
					if p.known[address] = true; n.Host == host {
						p.own[address] = true
					} else {
						p.to[address] = []target{{n.Host, address}}
					}
				}
				if at := c.AdvertisedListener(n.Address); at != "" {
					route(at, n)
				}
			}
			point(sh.Endpoint, []*records.Node{sh.Node(sh.Primary)})
			point(sh.Reader, sh.Readers())
			all = append(all, sh.Nodes...)
		}
		point(c.Configuration, all)
		p.addGateway(host, c)
		for _, f := range c.RetiredAddresses {
			point(f.Address, []*records.Node{c.FallbackNode()})
		}
	}
	return p
}

// addGateway adds the endpoints of a cache's gateway, if it has one.
func (p *plan) addGateway(host string, c *records.Cache) {
	for _, e := range c.GatewayEndpoints() {
		on, own := c.Gateway().Host, c.HostPort(e.Address)
		if on == host {
			p.own[own] = true
			continue
		}
		for _, at := range c.Listeners(e.Address) {
			p.of[at], p.front[at], p.to[at] = c, true, []target{{on, own}}
		}
	}
}

// decoded is a record and its JSON.
type decoded struct {
	text json.RawMessage
	c    *records.Cache
}

// Hosts returns all hosts by ID.
func (f *Proxy) Hosts(a *records.Replicated) map[string]*records.Host {
	return readTable[records.Host](f, a, records.TableHosts)
}

// Caches returns all caches. It decodes only those that have changed since the last call. Calls must not overlap with
// each other or with Update.
func (f *Proxy) Caches(a *records.Replicated) (list []*records.Cache) {
	now := map[string]decoded{}
	for _, table := range []string{records.TableGroups, records.TableClusters, records.TableServerless} {
		for id, text := range a.Rows[table] {
			name := table + "/" + id
			d := f.read[name]
			if !bytes.Equal(d.text, text) {
				d = decoded{text, &records.Cache{}}
				if err := json.Unmarshal(text, d.c); err != nil {
					f.log.Error("cannot read a record", "record", name, "error", err)
					continue
				}
			}
			now[name] = d
			list = append(list, d.c)
		}
	}
	f.read = now
	return list
}

// access returns the current network rules.
func (f *Proxy) access(a *records.Replicated) records.NetworkRules {
	return records.NetworkRules{Networks: readTable[records.Network](f, a, records.TableNetworks), Subnets: readTable[records.SubnetGroup](f, a, records.TableSubnetGroups)}
}

func readTable[R any](f *Proxy, a *records.Replicated, table string) map[string]*R {
	rows := map[string]*R{}
	for id, text := range a.Rows[table] {
		rows[id] = new(R)
		if err := json.Unmarshal(text, rows[id]); err != nil {
			f.log.Error("cannot read a record", "record", table+"/"+id, "error", err)
		}
	}
	return rows
}
