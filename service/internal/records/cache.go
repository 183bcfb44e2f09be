//go:build linux

// Cache: the record of a replication group or a standalone cache cluster.

package records

import (
	"cmp"
	"fmt"
	"net"
	"slices"
	"strconv"
	"time"
)

const (
	EngineRedis     = "redis"
	EngineValkey    = "valkey"
	EngineMemcached = "memcached"
)

// The values of a cache's status, as in the API.
const (
	StatusCreating     = "creating"
	StatusAvailable    = "available"
	StatusModifying    = "modifying"
	StatusSnapshotting = "snapshotting"
	StatusDeleting     = "deleting"
	StatusFailed       = "create-failed"
)

// ClusterFailed replaces StatusFailed for cache clusters, because the SDK waiters stop at this value.
const ClusterFailed = "restore-failed"

// The statuses of a cluster and of a node whose server is restarting.
const (
	StatusRebooting = "rebooting cluster nodes"
	NodeRebooting   = "rebooting"
)

// Cache is the record of a replication group, a standalone cache cluster or a serverless cache. It is immutable once
// it is stored. The embedded parts are flattened in its JSON.
type Cache struct {
	ID            string
	Group         bool // a replication group, or run like one
	Created       time.Time
	Shards        []*Shard
	LastNode      int    // the highest node number so far; for Memcached, the auto discovery version
	Configuration string `json:",omitempty"` // the configuration endpoint of Memcached and of cluster mode

	Public     Publication `json:",omitzero"`
	Serverless *Serverless `json:",omitempty"` // nil for a node-based cache

	Membership *Membership `json:",omitempty"` // nil unless it is a member of a global datastore

	CacheSpec
	Operations
	CacheStatus
}

// CacheSpec is the desired state. API actions write it. A controller changes it only to complete or roll back a
// requested operation.
type CacheSpec struct {
	Description       string `json:",omitempty"`
	Engine            string
	Version           string
	NodeType          string
	Memory            int64 // of a node, in bytes
	Port              int
	Parameters        string // the parameter group
	Defaults          int    `json:",omitempty"` // the version of the parameter defaults; see parameters.CurrentDefaults
	Standby           bool   `json:",omitempty"` // each Memcached node has a warm standby
	Cluster           bool   `json:",omitempty"` // cluster mode
	Compatible        bool   `json:",omitempty"` // clients in cluster mode see it as a cluster of one shard
	AutomaticFailover bool   `json:",omitempty"`
	MultiAZ           bool   `json:",omitempty"`
	Secret            string // the password of the service and of replicas
	// SHA-256 of the default user's passwords. If the first is empty, a password is optional
	Tokens   []string  `json:",omitempty"`
	TokenSet time.Time `json:",omitzero"`  // when they were last changed
	Users    []string  `json:",omitempty"` // user groups
	// The AUTH token of Memcached in plaintext, as its password file requires.
	SASLPassword          string `json:",omitempty"`
	TLS                   bool   `json:",omitempty"`
	TLSOptional           bool   `json:"Clear,omitempty"` // plaintext connections are accepted too
	AtRest                bool   `json:",omitempty"`
	Key                   string `json:",omitempty"`        // KmsKeyId
	KeyInherited          bool   `json:"Unasked,omitempty"` // Key comes from the source snapshot
	SnapshotRetention     int    `json:",omitempty"`
	SnapshotWindow        string `json:",omitempty"`
	MaintenanceWindow     string `json:",omitempty"`
	MinorUpgrades         bool   `json:",omitempty"`
	SubnetGroup           string `json:",omitempty"`
	SecurityGroups        []string
	Topic                 string            `json:",omitempty"`       // the ARN for notifications
	TopicInactive         bool              `json:"Silent,omitempty"` // notifications are suspended
	PreferredSnapshotNode string            `json:"Saver,omitempty"`  // for daily snapshots
	Logs                  []LogDelivery     `json:",omitempty"`
	Tags                  map[string]string `json:",omitempty"`
}

// Operations are the requests that are carried out once. An API action sets one, and the controller clears it.
type Operations struct {
	Unbalanced    bool             `json:",omitempty"`        // the slots are to be rebalanced
	Enabling      bool             `json:",omitempty"`        // the nodes are switching to cluster mode
	FromSnapshot  string           `json:"From,omitempty"`    // the initial data: a snapshot,
	FromFiles     []string         `json:"Files,omitempty"`   // or external RDB files,
	FromTime      *PointInTime     `json:"Moment,omitempty"`  // or a group at a point in time,
	FromCache     *CopySource      `json:"Strings,omitempty"` // or the strings of a cache with the other engine
	Retained      string           `json:",omitempty"`        // a node that stays when the group is deleted
	Reboot        []string         `json:",omitempty"`        // the nodes to restart
	FinalSnapshot string           `json:",omitempty"`        // to be created before the deletion
	FailoverTest  string           `json:"Tested,omitempty"`  // the primary that TestFailover is to kill
	Migration     *MigrationSource `json:",omitempty"`        // the external server that the primary replicates from
	Switchover    *Switchover      `json:"Wish,omitempty"`
	Pending       *Pending         `json:",omitempty"` // waits for the maintenance window; cleared by the action that applies it
}

// CacheStatus is the observed state and the progress of operations. The controller writes it. An API action only
// initializes it for the operation that it starts.
type CacheStatus struct {
	Status           string
	Misplaced        int              `json:",omitempty"`       // the number of slots to migrate when the rebalance began
	RollingBack      bool             `json:",omitempty"`       // the rebalance undoes a failed scale-in
	Formed           bool             `json:",omitempty"`       // the nodes have become a cluster
	RetiredAddresses []RetiredAddress `json:"Former,omitempty"` // addresses of nodes that have left
	// Its primaries accept writes only while their hosts have a lease.
	Leased    bool `json:",omitempty"`
	Fenceable bool `json:",omitempty"` // Memcached: all servers support leases
	// It has never been available, so its nodes can be rebuilt from the initial data.
	Fresh      bool     `json:",omitempty"`
	Rewrite    bool     `json:",omitempty"`       // the initial data has yet to be staged
	StagedData string   `json:"Data,omitempty"`   // the directory with the staged data
	StagedOn   string   `json:"DataOn,omitempty"` // the host that has it, in a multi-host service
	Migrated   bool     `json:",omitempty"`       // the migration was in sync before the current modification
	Changes    []string `json:",omitempty"`       // the events to emit when the modification completes
	Added      []string `json:",omitempty"`       // nodes that the modification in progress has added
	Rejected   bool     `json:",omitempty"`       // the initial data does not fit, so it has no servers
}

// Switchover is a requested change of a shard's primary.
type Switchover struct{ Shard, Node string }

// MigrationSource is a server that does not belong to the service.
type MigrationSource struct {
	Host string
	Port int
}

// Shard is a primary with its replicas. Each node of a Memcached cluster is a shard.
type Shard struct {
	ID      string // 0001 and on
	Primary string // the node that may take writes
	Nodes   []*Node

	LastNode int    `json:",omitempty"` // like Cache.LastNode, for cluster mode and standbys
	Slots    string `json:",omitempty"` // in cluster mode
	Endpoint string // the address of the current primary
	Reader   string `json:",omitempty"`

	Upstream UpstreamLink `json:",omitzero"` // in a secondary member of a global datastore

	Capacity // of a serverless cache
}

// Node is one server.
type Node struct {
	ID          string // also the name of its directory
	Address     string
	Host        string `json:",omitempty"` // "" in a single-host service
	Zone        string
	Created     time.Time
	Leaving     bool `json:",omitempty"`      // cluster mode: it is to be removed
	ClusterMode bool `json:"Over,omitempty"`  // it has switched, while cluster mode is being enabled
	Temporary   bool `json:"Extra,omitempty"` // it exists only while cluster mode is being enabled
	Replaced    bool `json:",omitempty"`      // serverless: it is to be removed once its successor is in sync

	NodeStatus
}

// NodeStatus is what the controller has observed of a node.
type NodeStatus struct {
	Joined bool `json:",omitempty"` // cluster mode: it is a member of the cluster
	Synced bool `json:",omitempty"` // it is in sync with the primary
	// Staleness is the age of the data of a replica that is no longer in sync, or "" if it has none.
	Staleness     string `json:"Copy,omitempty"`
	PendingReboot bool   `json:"Behind,omitempty"` // a changed parameter takes effect at its next start

	Conditions []string `json:",omitempty"` // as its server has last reported them
	Fenced     bool     `json:",omitempty"` // its lease may have been taken away, because it could not serve as the primary
}

// CopyAs returns the record of a new cache with the same spec and topology, and without operations in progress.
func (c *Cache) CopyAs(id string) *Cache {
	n := *c
	n.ID, n.PreferredSnapshotNode, n.Operations = id, "", Operations{}
	n.Membership = nil
	n.CacheStatus = CacheStatus{Status: StatusCreating, Formed: c.Formed, Leased: c.Leased, Fenceable: c.Fenceable}
	return &n
}

func (c *Cache) Shard(id string) *Shard {
	for _, sh := range c.Shards {
		if sh.ID == id {
			return sh
		}
	}
	return nil
}

// Find returns a node and its shard, or nil, nil.
func (c *Cache) Find(id string) (*Shard, *Node) {
	for _, sh := range c.Shards {
		if n := sh.Node(id); n != nil {
			return sh, n
		}
	}
	return nil, nil
}

func (sh *Shard) Node(id string) *Node {
	if i := slices.IndexFunc(sh.Nodes, func(n *Node) bool { return n.ID == id }); i >= 0 {
		return sh.Nodes[i]
	}
	return nil
}

// ClientAddress returns the shard's endpoint, or the address of its primary if it has none.
func (sh *Shard) ClientAddress() string { return cmp.Or(sh.Endpoint, sh.Node(sh.Primary).Address) }

// SnapshotNode returns the node to save a shard from: the preferred one, or else the last in-sync replica, or else the
// primary.
func (c *Cache) SnapshotNode(sh *Shard) string {
	id := sh.Primary
	for _, n := range sh.Nodes {
		if n.ID == c.PreferredSnapshotNode && (n.Synced || n.ID == sh.Primary) {
			return n.ID
		}
		if n.ID != sh.Primary && n.Synced {
			id = n.ID
		}
	}
	return id
}

// NodeCount returns the number of nodes in all shards.
func (c *Cache) NodeCount() (n int) {
	for _, sh := range c.Shards {
		n += len(sh.Nodes)
	}
	return n
}

// Addresses returns the addresses of all nodes and endpoints. Some may be empty.
func (c *Cache) Addresses() (list []string) {
	for _, sh := range c.Shards {
		for _, n := range sh.Nodes {
			list = append(list, n.Address)
		}
		list = append(list, sh.Endpoint, sh.Reader)
	}
	for _, f := range c.RetiredAddresses {
		list = append(list, f.Address)
	}
	for _, e := range c.GatewayEndpoints() {
		list = append(list, e.Address)
	}
	return append(list, c.Configuration)
}

func (c *Cache) HostPort(address string) string {
	ip, port := c.splitAddress(address)
	return net.JoinHostPort(ip, strconv.Itoa(port))
}

// NodeName returns the ID of the n-th node.
func (c *Cache) NodeName(sh *Shard, n int) string {
	id := c.ID + c.namespace().infix
	switch {
	case c.Kind().Partitioned:
		return c.ID + "." + sh.ID // names that callers choose cannot contain a dot
	case c.Kind().Slotted:
		return fmt.Sprintf("%s-%s-%03d", id, sh.ID, n)
	}
	return fmt.Sprintf("%s-%03d", id, n)
}

// upgradeRecord fills in what records of earlier releases lack.
func (c *Cache) upgradeRecord() {
	hasSource := c.FromSnapshot != "" || c.StagedData != "" || len(c.FromFiles) > 0 || c.FromCache != nil
	c.Fresh = c.Fresh || hasSource && (c.Status == StatusCreating || c.Status == StatusFailed)
}

func (c *Cache) AddTo(used map[string]int64) {
	for _, sh := range c.Shards {
		for _, n := range sh.Nodes {
			used[n.Host] += c.MemoryOf(sh)
		}
	}
	if gw := c.Gateway(); gw != nil {
		used[gw.Host] += GatewayMemory
	}
}

func PortOf(c *Cache) string { return strconv.Itoa(c.Port) }
