//go:build linux

// What the two drivers for Redis and Valkey have in common: settings, ACLs and endpoints.

package controller

import (
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/service/internal/ca"
	"github.com/cachesrv/cachesrv/service/internal/datadir"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/parameters"
	"github.com/cachesrv/cachesrv/service/internal/rbac"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// redisDriver is embedded in replicationDriver and clusterDriver. Both render the same settings, because a group has
// nodes of both modes while cluster mode is being enabled.
type redisDriver struct{ nodeBased }

func (redisDriver) route(ctl *controller, c *records.Cache, to routes) {
	for _, sh := range c.Shards {
		primary := ctl.members[sh.Primary]
		if !primary.info.Replica || c.Migration != nil {
			to.add(c, sh.Endpoint, primary)
		}
		for _, n := range sh.Nodes {
			to.add(c, c.Configuration, ctl.members[n.ID])
			if n.ID != sh.Primary && n.ServesReads() {
				to.add(c, sh.Reader, ctl.members[n.ID])
			}
		}
		if len(to[c.HostPort(sh.Reader)]) == 0 {
			to.add(c, sh.Reader, primary)
		}
	}
}

func (redisDriver) configure(s *state.State, c *records.Cache, n *records.Node, all map[string]string) {
	all["engine"], all["aclfile"] = records.EngineRedis, datadir.UsersFile
	if sh, _ := c.Find(n.ID); c.Migration == nil || sh.Primary != n.ID {
		all["masteruser"], all["masterauth"], all["bind-source-addr"] = machine.ServiceUser, c.Secret, n.Address
	}
	if len(c.Tokens) > 0 && c.Tokens[0] == "" {
		all["auth-optional"] = "yes"
	}
	if c.AtRest {
		all["encryption-key-file"] = s.KeyFile(c)
	}
	all["repl-diskless-sync-delay"] = "0"
	configureMember(s, c, n, all)
	if n.Zone != "" {
		all["availability-zone"] = n.Zone
	}
	if c.Clustered(n) {
		all["cluster-enabled"], all["cluster-allow-replica-migration"] = "yes", "no"
		if n.Host != "" { // see package proxy
			all["cluster-machine"] = n.Host
		}
	} else if all["replica-announce-ip"] = n.Address; c.Compatible {
		all["cluster-nodes"] = compatibleNodes(c)
	}
	if c.MapsEndpoints() {
		all[endpointMapSetting] = endpointMap(c)
	}
	if c.SnapshotRetention > 0 { // the range of point-in-time restore
		all["aof-history-seconds"] = strconv.Itoa(c.SnapshotRetention * 24 * 60 * 60)
	}
	if c.TLS {
		if all["port-tls"] = "yes"; c.TLSOptional {
			all["port-tls"] = "optional"
		}
		all["tls-cert-file"], all["tls-key-file"], all["tls-ca-cert-file"] = ca.CertFile, ca.CertKey, filepath.Join(s.Options.Dir, ca.AuthorityFile)
		all["tls-auth-clients"], all["tls-replication"] = "no", "yes"
	}
}

func (redisDriver) users(s *state.State, c *records.Cache) string { return renderACL(s, c) }

func (redisDriver) loadUsers(m *member) error { return m.command("ACL", "LOAD") }

// userGroupRules returns the ACL lines for the user groups of a cache.
func userGroupRules(s *state.State, c *records.Cache) (lines []string) {
	allChannels, hasDefault := s.ParameterOf(c, parameters.ParameterNamed(c.Engine, parameters.PubsubDefault)) == "allchannels", false
	for _, id := range c.Users {
		g := s.UserGroups().Rows[id]
		if g == nil {
			continue
		}
		for _, id := range g.Users {
			u := s.FindUser(id)
			if u == nil {
				continue
			}
			rule := rbac.Rule(u)
			if allChannels && !rbac.NamesChannels(u) {
				rule = "allchannels " + rule
			}
			lines, hasDefault = append(lines, fmt.Sprintf("user %s %s", u.Name, rule)), hasDefault || u.Name == rbac.DefaultUser
		}
	}
	if !hasDefault { // without this line, the default user would allow all clients
		lines = append(lines, "user "+rbac.DefaultUser+" off")
	}
	return lines
}

// compatibleNodes returns the nodes that a group in compatible mode announces to cluster clients: the primary and its
// in-sync replicas.
func compatibleNodes(c *records.Cache) string {
	var list []string
	sh := c.Shards[0]
	for _, n := range sh.Nodes {
		if n.ID == sh.Primary || n.Synced {
			list = append(list, n.Address+"|"+n.Address+"|"+records.PortOf(c))
		}
	}
	return strings.Join(list, " ")
}

const endpointMapSetting = "cluster-endpoint-map"

// endpointMap returns the endpoints that the nodes announce to cluster clients in place of their addresses.
func endpointMap(c *records.Cache) string {
	var list []string
	for _, sh := range c.Shards {
		for _, n := range sh.Nodes {
			host, port := c.EndpointOf(n.Address)
			list = append(list, c.HostPort(n.Address)+"="+net.JoinHostPort(host, strconv.Itoa(port)))
		}
	}
	return strings.Join(list, " ")
}

// renderACL returns the content of the ACL file.
func renderACL(s *state.State, c *records.Cache) string {
	lines := []string{fmt.Sprintf("user %s on >%s ~* &* +@all", machine.ServiceUser, c.Secret)}
	if len(c.Users) > 0 {
		lines = append(lines, userGroupRules(s, c)...)
	} else {
		password := " nopass"
		if len(c.Tokens) > 0 && c.Tokens[0] != "" {
			password = " #" + strings.Join(c.Tokens, " #")
		}
		lines = append(lines, "user default on"+password+" ~* &* +@all"+rbac.RestrictedRules())
	}
	lines = append(lines, linkUserRule(c)...)
	slices.Sort(lines)
	return strings.Join(append(lines, grantLines(s, c)...), "\n") + "\n"
}
