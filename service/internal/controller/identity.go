//go:build linux

// The identity of a shard, which keeps its replicas from following another server at their primary's address. In
// cluster mode, the nodes verify each other themselves, once the last one has been converted.

package controller

import (
	"crypto/sha256"
	"fmt"
	"strings"

	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

const identitySetting = "replication-identity"

// configureIdentity adds the identity, unless the node's host runs an earlier release. An online migration has none,
// because the data comes from outside the service.
func configureIdentity(s *state.State, c *records.Cache, n *records.Node, all map[string]string) {
	if h := s.Hosts().Rows[n.Host]; h != nil && !h.Identities || c.Kind().Consensus && !c.Enabling || c.Migration != nil {
		return
	}
	sh, _ := c.Find(n.ID)
	instance := sha256.Sum256([]byte("identity " + c.Secret)) // differs from that of an earlier cache with the same name
	all[identitySetting] = fmt.Sprintf("%s/%s/%x", c.ID, sh.ID, instance[:8])
}

// tooOldForIdentity reports whether a running server would reject the setting.
func (m *member) tooOldForIdentity() bool {
	return !m.info.Identities && !strings.Contains(m.settings, identitySetting)
}
