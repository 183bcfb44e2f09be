//go:build linux

// plan: at which addresses this host accepts for others, by the records of all caches.

package service

import (
	"bytes"
	"encoding/json"
	"net"
	"slices"
	"strconv"

	quorum "github.com/cachesrv/cachesrv/engine/group/member"
)

// target is a server on another host, at its own address.
type target struct{ host, address string }

// plan says where this host has to accept for others, and what its own servers have.
type plan struct {
	to    map[string][]target
	of    map[string]*cache // whose clients come there
	own   map[string]bool
	known map[string]bool // all addresses
}

func planFor(host string, caches []*cache) *plan {
	p := &plan{map[string][]target{}, map[string]*cache{}, map[string]bool{}, map[string]bool{}}
	for _, c := range caches {
		for _, address := range c.addresses() {
			p.known[c.at(address)] = true
		}
		// point has an endpoint lead to nodes, unless one of them is here and accepts there itself.
		point := func(address string, nodes []*node) {
			if address == "" || len(nodes) == 0 || slices.ContainsFunc(nodes, func(n *node) bool { return n.Host == host }) {
				return
			}
			p.of[c.at(address)] = c
			for _, n := range nodes {
				p.to[c.at(address)] = append(p.to[c.at(address)], target{n.Host, c.at(n.Address)})
			}
		}
		var all []*node
		for _, sh := range c.Shards {
			var readers []*node
			for _, n := range sh.Nodes {
				at := []string{c.at(n.Address)}
				p.of[at[0]] = c
				if c.Cluster { // its nodes speak to each other at another port
					at = append(at, net.JoinHostPort(n.Address, strconv.Itoa(quorum.ControlPort(c.Port))))
				}
				for _, address := range at {
					if p.known[address] = true; n.Host == host {
						p.own[address] = true
					} else {
						p.to[address] = []target{{n.Host, address}}
					}
				}
				if n.ID != sh.Primary && n.Synced {
					readers = append(readers, n)
				}
			}
			first := []*node{sh.node(sh.Primary)}
			if len(readers) == 0 {
				readers = first
			}
			point(sh.Endpoint, first)
			point(sh.Reader, readers)
			all = append(all, sh.Nodes...)
		}
		point(c.Configuration, all)
		for _, f := range c.Former {
			point(f.Address, []*node{c.successor()})
		}
	}
	return p
}

// decoded is a record, and what it was read from.
type decoded struct {
	text json.RawMessage
	c    *cache
}

// caches reads what has changed since it was called last.
func (f *forwards) caches(a *agreed) (list []*cache) {
	now := map[string]decoded{}
	for _, table := range []string{tableGroups, tableClusters} {
		for id, text := range a.Rows[table] {
			name := table + "/" + id
			d := f.read[name]
			if !bytes.Equal(d.text, text) {
				d = decoded{text, &cache{}}
				if err := json.Unmarshal(text, d.c); err != nil {
					f.h.log.Error("cannot read a record", "record", name, "error", err)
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

// access reads who may connect.
func (f *forwards) access(a *agreed) access {
	return access{readTable[network](f, a, "networks"), readTable[subnetGroup](f, a, "subnets")}
}

func readTable[R any](f *forwards, a *agreed, table string) map[string]*R {
	rows := map[string]*R{}
	for id, text := range a.Rows[table] {
		rows[id] = new(R)
		if err := json.Unmarshal(text, rows[id]); err != nil {
			f.h.log.Error("cannot read a record", "record", table+"/"+id, "error", err)
		}
	}
	return rows
}
