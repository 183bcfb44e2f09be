//go:build linux

// The cluster mode and the encryption mode of a cache.

package records

import "slices"

const (
	ModePreferred = "preferred" // both TLS and plaintext
	ModeRequired  = "required"
)

func (c *Cache) EncryptionMode() string {
	if c.TLSOptional {
		return ModePreferred
	}
	return ModeRequired
}

const (
	ModeDisabled   = "disabled"
	ModeCompatible = "compatible"
	ModeEnabled    = "enabled"
)

func (c *Cache) Mode() string {
	switch {
	case c.Cluster:
		return ModeEnabled
	case c.Compatible:
		return ModeCompatible
	}
	return ModeDisabled
}

// ServesClusterClients reports whether the mode is enabled or compatible.
func (c *Cache) ServesClusterClients() bool { return c.Mode() != ModeDisabled }

// HasAutomaticFailover reports whether automatic failover is on. It cannot be off where the nodes elect their primaries.
func (c *Cache) HasAutomaticFailover() bool { return c.AutomaticFailover || c.Kind().Consensus }

// NeedsReplica reports whether each shard must keep a replica, because automatic failover has been chosen.
func (c *Cache) NeedsReplica() bool { return c.AutomaticFailover && !c.Kind().Consensus }

// Clustered reports whether a node runs in cluster mode.
func (c *Cache) Clustered(n *Node) bool { return n.ClusterMode || c.Cluster && !c.Enabling }

// StopEnabling leaves a group in compatible mode. Its primary must not be in cluster mode yet.
func (c *Cache) StopEnabling() {
	c.Enabling = false
	sh := c.Shards[0]
	sh.Nodes = slices.DeleteFunc(sh.Nodes, func(n *Node) bool { return n.Temporary })
	for _, n := range sh.Nodes {
		n.ClusterMode = false
	}
}

// WantsToken reports whether clients log in with an AUTH token. User groups take precedence over it.
func (c *Cache) WantsToken() bool { return len(c.Tokens) > 0 && len(c.Users) == 0 }
