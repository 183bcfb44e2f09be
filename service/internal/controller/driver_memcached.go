//go:build linux

// The driver of Memcached clusters: independent nodes, each with an optional warm standby.

package controller

import (
	"cmp"
	"fmt"
	"net"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/service/internal/ca"
	"github.com/cachesrv/cachesrv/service/internal/datadir"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/rbac"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

type memcachedDriver struct{ nodeBased }

func (memcachedDriver) reconcile(ctl *controller, c *records.Cache) bool {
	return ctl.reconcileShards(c)
}

func (memcachedDriver) route(ctl *controller, c *records.Cache, to routes) {
	for _, sh := range c.Shards {
		if !ctl.draining(c, sh) {
			to.add(c, sh.Endpoint, ctl.members[sh.Primary])
			to.add(c, c.Configuration, ctl.members[sh.Primary])
		}
	}
}

func (memcachedDriver) configure(s *state.State, c *records.Cache, n *records.Node, all map[string]string) {
	all["engine"], all["bind-source-addr"] = records.EngineMemcached, n.Address
	var nodes []string
	for _, sh := range c.Shards {
		nodes = append(nodes, discoveryEntry(s, c, sh.ClientAddress()))
	}
	all["cluster-nodes"], all["cluster-changes"] = strings.Join(nodes, " "), "no"
	all["cluster-version"] = strconv.Itoa(max(1, c.LastNode))
	if c.TLS {
		all["enable-ssl"], all["tls-replication"] = "yes", "yes"
		all["ssl-chain-cert"], all["ssl-key"], all["ssl-ca-cert"] = ca.CertFile, ca.CertKey, filepath.Join(s.Options.Dir, ca.AuthorityFile)
	}
	saslSettings(c, all)
}

// discoveryEntry returns an endpoint as host|ip|port. Clients prefer the IP address, so it is left out unless it is
// known and cannot change.
func discoveryEntry(s *state.State, c *records.Cache, address string) string {
	host, port := c.EndpointOf(address)
	ip := cmp.Or(c.Public.Advertise, address)
	if net.ParseIP(ip) == nil || c.Public.Advertise != "" && c.Public.Domain != "" && s.Fleet != nil {
		ip = ""
	}
	return host + "|" + ip + "|" + strconv.Itoa(port)
}

func (memcachedDriver) users(_ *state.State, c *records.Cache) string { return saslUsers(c) }

// loadUsers has nothing to do: the node reads its password file along with its settings.
func (memcachedDriver) loadUsers(*member) error { return nil }

// launchArgs returns none: a standby is given its primary once it runs.
func (memcachedDriver) launchArgs(*records.Cache, *records.Shard, *records.Node) []string { return nil }

func (memcachedDriver) switchover(ctl *controller, c *records.Cache, sh *records.Shard, to *records.Node) {
	ctl.promoteStandby(c, sh, ctl.members[sh.Primary], ctl.members[to.ID])
}

// successor returns nil: only the controller changes the roles of Memcached nodes.
func (memcachedDriver) successor(*controller, *records.Cache, *records.Shard, *member) *member {
	return nil
}

func (memcachedDriver) unfinished(ctl *controller, c *records.Cache, sh *records.Shard, n *records.Node) bool {
	if n.ID != sh.Primary {
		return n.Rank() == records.RankEmpty
	}
	m := ctl.members[n.ID]
	return len(c.Shards) > 1 && (m == nil || m.process == nil && !m.recovering)
}

// saslSettings requires clients to log in. Standbys and the service log in with the cache's secret.
func saslSettings(c *records.Cache, all map[string]string) {
	if c.SASLPassword != "" {
		all["enable-sasl"], all["sasl-password-file"], all["protocol"] = "yes", datadir.UsersFile, "binary"
		all["masteruser"], all["masterauth"] = machine.ServiceUser, c.Secret
	}
}

// saslUsers returns the content of the password file, or "" without a token.
func saslUsers(c *records.Cache) string {
	if c.SASLPassword == "" {
		return ""
	}
	return fmt.Sprintf("%s:%s\n%s:%s\n", machine.ServiceUser, c.Secret, rbac.DefaultUser, c.SASLPassword)
}

// draining reports whether the primary must release its endpoints because the target of a switchover is in sync.
func (ctl *controller) draining(c *records.Cache, sh *records.Shard) bool {
	w := c.Switchover
	if w == nil || w.Shard != sh.ID || w.Node == sh.Primary {
		return false
	}
	m := ctl.members[w.Node]
	return m != nil && m.up() && m.info.InSync
}

// promoteStandby completes a switchover without losing a write: it waits until the primary has no endpoints and m has
// the same offset.
func (ctl *controller) promoteStandby(c *records.Cache, sh *records.Shard, primary, m *member) {
	if ctl.draining(c, sh) && primary.up() && len(primary.sockets) == 0 && m.info.Offset == primary.info.Offset {
		ctl.promote(c, sh, m)
	}
}

// allFenceable reports whether every server of a memcached can be given a lease. Older ones refuse the setting.
func (ctl *controller) allFenceable() bool {
	for _, m := range ctl.members {
		if !m.info.Fenceable {
			return false
		}
	}
	return true
}
