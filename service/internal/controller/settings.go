//go:build linux

// Rendering the settings and users files of nodes, and delivering changes to running servers.

package controller

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/cachesrv/cachesrv/config/replacing"
	"github.com/cachesrv/cachesrv/service/internal/ca"
	"github.com/cachesrv/cachesrv/service/internal/datadir"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/parameters"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
	"github.com/cachesrv/cachesrv/service/nodetype"
)

// nodeSettings returns the settings of a node. Its role is not among them, because it changes; see driver.launchArgs.
func nodeSettings(s *state.State, c *records.Cache, n *records.Node) map[string]string {
	all := map[string]string{
		"bind": n.Address, "port": records.PortOf(c), "unixsocket": datadir.ServerSocket, "unixsocketperm": "700", "sockets-from": datadir.ControlSocket, "logfile": "log", "dir": s.NodeDir(n.ID),
		"protected-mode": "no", "maxclients": "65000",
	}
	if networks := s.NetworkRules().NodesAllowFrom(c); networks != "" {
		all["allow-from"] = networks
	}
	reserved := s.ApplyParameters(c, all)
	all["maxmemory"] = strconv.FormatInt(c.Memory/100*(100-reserved), 10)
	if size := nodetype.TierSize(c.NodeType, c.Memory); size > 0 {
		all["tier-dir"], all["tier-size"] = filepath.Join(s.NodeDir(n.ID), "tier"), strconv.FormatInt(size, 10)
	}
	if needsLease(s, c) {
		all["lease-file"] = filepath.Join(s.Options.Dir, datadir.LeaseFile)
	}
	if evictionSuspended(c, n) {
		all["maxmemory-policy"] = "noeviction"
	}
	configureIdentity(s, c, n, all)
	driverOf(c).configure(s, c, n, all)
	return all
}

// writeSettings brings a node's files up to date.
func writeSettings(s *state.State, c *records.Cache, n *records.Node, m *member, omit ...string) error {
	settings, users, err := renderFiles(s, c, n, omit...)
	if err == nil {
		err = os.MkdirAll(m.dir, 0o700)
	}
	if err != nil {
		return err
	}
	if users != "" {
		if err := writeUsers(m.dir, users); err != nil {
			return err
		}
	}
	if err := replacing.File(filepath.Join(m.dir, datadir.SettingsFile), settings, 0o600); err != nil {
		return err
	}
	m.settings, m.users = settings, users
	return nil
}

func renderFiles(s *state.State, c *records.Cache, n *records.Node, omit ...string) (settings, users string, err error) {
	s = s.Pin()
	if c.IsGateway(n.ID) {
		text, err := yaml.Marshal(gatewaySettings(s, c, n))
		return string(text), "", err
	}
	all := nodeSettings(s, c, n)
	for _, name := range omit {
		delete(all, name)
	}
	s.TranslatePaths(n, all)
	text, err := yaml.Marshal(all) // sorted by name
	return string(text), driverOf(c).users(s, c), err
}

// certify issues the node a certificate for all addresses of its cache, and for the hosts that clients are given.
func (m *member) certify(by *ca.Authority, c *records.Cache) error {
	hosts := c.Addresses()
	if c.IsGateway(m.id) {
		hosts = []string{c.Gateway().Address}
	}
	if _, err := by.Issue(m.dir, append(hosts, c.PublishedHosts(m.id)...)...); err != nil {
		return err
	}
	text, err := os.ReadFile(filepath.Join(m.dir, ca.CertFile))
	m.cert = ca.FirstCertificate(text)
	return err
}

// needsCertificate reports whether the node's certificate is about to expire, or is from a former CA.
func (m *member) needsCertificate(by *ca.Authority) bool {
	return m.cert != nil && (by.ShouldRenew(m.cert.NotAfter) || by.Superseded(m.cert))
}

// lacksHosts reports whether clients are given a host for the node that its certificate is not valid for.
func (m *member) lacksHosts(c *records.Cache) bool {
	return m.cert != nil && slices.ContainsFunc(c.PublishedHosts(m.id), func(host string) bool { return m.cert.VerifyHostname(host) != nil })
}

// unknownSettings returns the settings to withhold from a running server of an earlier release, which would otherwise
// reject its whole file.
func (m *member) unknownSettings(c *records.Cache) ([]string, error) {
	if !c.MapsEndpoints() || strings.Contains(m.settings, endpointMapSetting) {
		return nil, nil
	}
	if m.conn == nil {
		return nil, errors.New("the server does not respond")
	}
	reply, err := m.conn.Reply(machine.PollTimeout, "CONFIG", "GET", endpointMapSetting)
	if err != nil {
		m.disconnect()
		return nil, err
	}
	if list, _ := reply.([]any); len(list) == 0 {
		return []string{endpointMapSetting}, nil
	}
	return nil, nil
}

// readSettings reads the files of a server that is already running.
func (m *member) readSettings() {
	settings, _ := m.machine.Read(m.id, datadir.SettingsFile)
	users, _ := m.machine.Read(m.id, datadir.UsersFile)
	cert, _ := m.machine.Read(m.id, ca.CertFile)
	m.settings, m.users, m.cert = string(settings), adoptedUsers(string(users)), ca.FirstCertificate(cert)
}

// configRevision identifies the records from which settings were rendered.
type configRevision struct {
	record        *records.Cache
	configVersion int // see View.ConfigVersion
	grants        grantsRevision
}

// syncSettings delivers changed settings and users to the servers, and reports whether all have loaded them.
func (ctl *controller) syncSettings(c *records.Cache) (done bool) {
	now := configRevision{c, ctl.s.ConfigVersion(), currentGrants(ctl.s)}
	if ctl.applied == now && !ctl.expiring() {
		return true
	}
	done = true
	for _, n := range c.Processes() {
		if m := ctl.members[n.ID]; m.stopping && c.IsGateway(n.ID) {
			continue
		} else if n.Fenced && !m.hostLost { // a reload would give it its lease back
			done = false
		} else if m.up() {
			done = ctl.syncNodeSettings(c, n, m) && done
		} else if !m.hostLost {
			done = false // it gets them at its start, or in a later reconcile
		}
	}
	if done {
		ctl.applied = now
	}
	return done
}

// expiring reports whether any node needs a new certificate.
func (ctl *controller) expiring() bool {
	for _, m := range ctl.members {
		if m.needsCertificate(ctl.s.CA) {
			return true
		}
	}
	return false
}

func (m *member) requestReload() {
	m.reloadSentAt = time.Now()
	m.process.Reload()
}

// syncNodeSettings updates one server, and reports whether it has confirmed the current settings.
func (ctl *controller) syncNodeSettings(c *records.Cache, n *records.Node, m *member) bool {
	if m.loads > 0 && m.info.Loads <= m.loads { // the signal may have been lost on the way to another host
		if time.Since(m.reloadSentAt) > slowThreshold {
			m.requestReload()
		}
		return false
	}
	m.loads = 0
	unknown, err := m.unknownSettings(c)
	if err != nil {
		ctl.failed("cannot read the server's settings", m.id, err)
		return false
	}
	if len(unknown) > 0 && !n.PendingReboot {
		ctl.s.NodeEvent(c, n.ID, "Cache node %s runs an earlier release, and announces its internal address until it is rebooted", n.ID)
		ctl.changeNode(n.ID, func(n *records.Node) { n.PendingReboot = true })
	}
	if m.tooOldForMember(c) {
		unknown = append(unknown, globalSettings...)
	}
	if m.tooOldForIdentity() {
		unknown = append(unknown, identitySetting)
	}
	settings, users, err := renderFiles(ctl.s, c, n, unknown...)
	secure := c.TLS || c.IsGateway(n.ID)
	expires := secure && (m.needsCertificate(ctl.s.CA) || m.lacksHosts(c))
	if err == nil && settings == m.settings && users == m.users && !expires {
		return true
	}
	had := *m
	newUsers, behind := users != m.users, err == nil && parameters.NeedsRestart(c, m.settings, settings)
	if err == nil && secure && (expires || !strings.Contains(m.settings, ca.CertFile)) { // it was started without TLS
		err = errors.Join(os.MkdirAll(m.dir, 0o700), m.certify(ctl.s.CA, c))
	}
	if err == nil {
		err = writeSettings(ctl.s, c, n, m, unknown...)
	}
	if err == nil {
		err = m.machine.Deliver(m.id)
	}
	if err != nil {
		ctl.failed("cannot write the node's settings", m.id, err)
		m.settings, m.users, m.cert = had.settings, had.users, had.cert // so that the write is retried
		return false
	}
	m.loads = m.info.Loads
	if m.requestReload(); behind {
		ctl.changeNode(n.ID, func(n *records.Node) { n.PendingReboot = true })
	}
	if newUsers {
		if err := driverOf(c).loadUsers(m); err != nil {
			ctl.failed("the server cannot load its ACL file", m.id, err)
			m.users = "" // again
			return false
		}
	}
	m.log.Info("asked the server to reload its settings")
	return false // its replicas may reconnect, which the next reconcile must observe
}

// evictionSuspended reports whether a node receives slots in a scale-in or in its rollback. It runs with noeviction
// meanwhile, so that a migration which does not fit fails instead of evicting keys.
func evictionSuspended(c *records.Cache, n *records.Node) bool {
	return c.Unbalanced && !n.Leaving && (c.RollingBack || c.LosesShards())
}
