//go:build linux

// The files from which a node's server has its settings and its users.

package service

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	yaml "go.yaml.in/yaml/v3"

	"github.com/cachesrv/cachesrv/config/replacing"
)

const (
	settingsFile = "settings.yaml"
	usersFile    = "users.acl"
)

// settingsOf is what the server of a node is started with. What it is told on the command line besides, replicaof, is not the same for all of its life.
func (s *Service) settingsOf(c *cache, n *node) map[string]string {
	all := map[string]string{
		"bind": n.Address, "port": portOf(c), "unixsocket": serverSocket, "unixsocketperm": "700", "sockets-from": deskSocket, "logfile": "log", "dir": s.nodeDir(n.ID),
		"protected-mode": "no", "maxclients": "65000",
	}
	if networks := s.access().allowFrom(c); networks != "" {
		all["allow-from"] = networks
	}
	reserved := s.applyParameters(c, all)
	all["maxmemory"] = strconv.FormatInt(c.Memory/100*(100-reserved), 10)
	if s.leased(c) {
		all["lease-file"] = filepath.Join(s.options.Dir, leaseFile)
	}
	if c.evictionSuspended(n) {
		all["maxmemory-policy"] = "noeviction"
	}
	if c.memcached() {
		all["engine"], all["bind-source-addr"] = engineMemcached, n.Address
		var nodes []string
		for _, sh := range c.Shards {
			address := sh.front()
			nodes = append(nodes, address+"|"+address+"|"+portOf(c))
		}
		all["cluster-nodes"], all["cluster-changes"] = strings.Join(nodes, " "), "no"
		all["cluster-version"] = strconv.Itoa(max(1, c.LastNode))
		if c.TLS {
			all["enable-ssl"], all["tls-replication"] = "yes", "yes"
			all["ssl-chain-cert"], all["ssl-key"], all["ssl-ca-cert"] = certFile, certKey, filepath.Join(s.options.Dir, authorityFile)
		}
		c.saslSettings(all)
		return all
	}
	all["engine"], all["aclfile"] = engineRedis, usersFile
	if sh, _ := c.find(n.ID); c.Migration == nil || sh.Primary != n.ID {
		all["masteruser"], all["masterauth"], all["bind-source-addr"] = serviceUser, c.Secret, n.Address
	}
	if len(c.Tokens) > 0 && c.Tokens[0] == "" {
		all["auth-optional"] = "yes"
	}
	if c.AtRest {
		all["encryption-key-file"] = s.keyFile(c)
	}
	all["repl-diskless-sync-delay"] = "0"
	if n.Zone != "" {
		all["availability-zone"] = n.Zone
	}
	if c.clustered(n) {
		all["cluster-enabled"], all["cluster-allow-replica-migration"] = "yes", "no"
		if n.Host != "" { // see forwards
			all["cluster-machine"] = n.Host
		}
	} else if all["replica-announce-ip"] = n.Address; c.Compatible {
		all["cluster-nodes"] = c.listed()
	}
	if c.SnapshotRetention > 0 { // as far back the data can be restored as of any second
		all["aof-history-seconds"] = strconv.Itoa(c.SnapshotRetention * 24 * 60 * 60)
	}
	if c.TLS {
		if all["port-tls"] = "yes"; c.Clear {
			all["port-tls"] = "optional"
		}
		all["tls-cert-file"], all["tls-key-file"], all["tls-ca-cert-file"] = certFile, certKey, filepath.Join(s.options.Dir, authorityFile)
		all["tls-auth-clients"], all["tls-replication"] = "no", "yes"
	}
	return all
}

// usersOf is the access control list of a redis.
func (s *Service) usersOf(c *cache) string {
	lines := []string{fmt.Sprintf("user %s on >%s ~* &* +@all", serviceUser, c.Secret)}
	if len(c.Users) > 0 {
		lines = append(lines, s.membersOf(c)...)
	} else {
		password := " nopass"
		if len(c.Tokens) > 0 && c.Tokens[0] != "" {
			password = " #" + strings.Join(c.Tokens, " #")
		}
		lines = append(lines, "user default on"+password+" ~* &* +@all"+restrictedRules())
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n") + "\n"
}

// writeSettings brings a node's files up to date.
func (s *Service) writeSettings(c *cache, n *node, m *member) error {
	settings, users, err := s.filesOf(c, n)
	if err == nil {
		err = os.MkdirAll(m.dir, 0o700)
	}
	if err != nil {
		return err
	}
	if users != "" {
		if err := replacing.File(filepath.Join(m.dir, usersFile), users, 0o600); err != nil {
			return err
		}
	}
	if err := replacing.File(filepath.Join(m.dir, settingsFile), settings, 0o600); err != nil {
		return err
	}
	m.settings, m.users = settings, users
	return nil
}

func (s *Service) filesOf(c *cache, n *node) (settings, users string, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := s.settingsOf(c, n)
	s.there(n, all)
	text, err := yaml.Marshal(all) // in the order of the names
	if users = c.saslUsers(); !c.memcached() {
		users = s.usersOf(c)
	}
	return string(text), users, err
}

// certify gives the node a certificate that is good for all addresses of its cache.
func (m *member) certify(by *authority, c *cache) error {
	if _, err := by.certify(m.dir, c.addresses()...); err != nil {
		return err
	}
	text, err := os.ReadFile(filepath.Join(m.dir, certFile))
	m.cert = firstCertificate(text)
	return err
}

// needsCertificate reports whether the node's certificate is about to expire, or is of a former authority.
func (m *member) needsCertificate(by *authority) bool {
	return m.cert != nil && (by.outlives(m.cert.NotAfter) || by.superseded(m.cert))
}

// readSettings finds out what a server that runs already was told.
func (m *member) readSettings() {
	settings, _ := m.on.read(m.id, settingsFile)
	users, _ := m.on.read(m.id, usersFile)
	cert, _ := m.on.read(m.id, certFile)
	m.settings, m.users, m.cert = string(settings), string(users), firstCertificate(cert)
}

// told says from which records the settings were made that a keeper's servers have.
type told struct {
	record *cache
	shared int // Service.shared
}

// renew tells the servers what has changed in their settings and users. done: all of them know.
func (k *keeper) renew(c *cache) (done bool) {
	k.s.mu.Lock()
	now := told{c, k.s.shared}
	k.s.mu.Unlock()
	if k.told == now && !k.expiring() {
		return true
	}
	done = true
	for _, sh := range c.Shards {
		for _, n := range sh.Nodes {
			if m := k.members[n.ID]; m.up() {
				done = k.renewNode(c, n, m) && done
			} else if !m.away {
				done = false // its start, or the next look
			}
		}
	}
	if done {
		k.told = now
	}
	return done
}

// expiring tells that some server needs another certificate.
func (k *keeper) expiring() bool {
	for _, m := range k.members {
		if m.needsCertificate(&k.s.ca) {
			return true
		}
	}
	return false
}

// needsRestart tells whether a parameter has another value that a server does not take while it runs.
func needsRestart(c *cache, before, after string) bool {
	var was, is map[string]string
	if err := errors.Join(yaml.Unmarshal([]byte(before), &was), yaml.Unmarshal([]byte(after), &is)); err != nil || before == "" {
		return false // nobody knows what it has
	}
	return slices.ContainsFunc(parametersOf(c.Engine), func(p parameter) bool {
		r := p.row()
		return r != nil && !p.first && !r.Changeable() && was[r.Name] != is[r.Name]
	})
}

func (m *member) askToRead() {
	m.asked = time.Now()
	m.process.Reload()
}

// renewNode brings one server up to date. true: it is, and has said so.
func (k *keeper) renewNode(c *cache, n *node, m *member) bool {
	if m.loads > 0 && m.now.loads <= m.loads { // it may not have heard, if it is on another host
		if time.Since(m.asked) > long {
			m.askToRead()
		}
		return false
	}
	m.loads = 0
	settings, users, err := k.s.filesOf(c, n)
	expires := c.TLS && m.needsCertificate(&k.s.ca)
	if err == nil && settings == m.settings && users == m.users && !expires {
		return true
	}
	had := *m
	newUsers, behind := users != m.users, err == nil && needsRestart(c, m.settings, settings)
	if err == nil && c.TLS && (expires || !strings.Contains(m.settings, certFile)) { // it was started without
		err = errors.Join(os.MkdirAll(m.dir, 0o700), m.certify(&k.s.ca, c))
	}
	if err == nil {
		err = k.s.writeSettings(c, n, m)
	}
	if err == nil {
		err = m.on.deliver(m.id)
	}
	if err != nil {
		m.log.Error("cannot write the node's settings", "error", err)
		m.settings, m.users, m.cert = had.settings, had.users, had.cert // so that it is tried again
		return false
	}
	m.loads = m.now.loads
	if m.askToRead(); behind {
		k.changeNode(n.ID, func(n *node) { n.Behind = true })
	}
	if newUsers && !c.memcached() { // which reads its users with its settings
		if err := m.command("ACL", "LOAD"); err != nil {
			m.log.Error("the server cannot load its ACL file", "error", err)
			m.users = "" // again
			return false
		}
	}
	m.log.Info("asked the server to reload its settings")
	return false // its replicas may connect anew for them, which the next look sees
}
