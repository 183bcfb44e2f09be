//go:build linux

// cache: the record of a replication group, or of a cache cluster that is in none.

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

// The states of a cache, in the API's words.
const (
	StatusCreating     = "creating"
	StatusAvailable    = "available"
	StatusModifying    = "modifying"
	StatusSnapshotting = "snapshotting"
	StatusDeleting     = "deleting"
	StatusFailed       = "create-failed"
)

// ClusterFailed is what a cluster calls statusFailed: whoever waits for one to be available ends at this word.
const ClusterFailed = "restore-failed"

// Of a cluster, and of a node, whose server has ended and comes back.
const (
	StatusRebooting = "rebooting cluster nodes"
	NodeRebooting   = "rebooting"
)

// Cache is the record of a replication group or a standalone cache cluster. It is immutable once it is stored. The
// embedded parts are flattened in its JSON.
type Cache struct {
	ID            string
	Group         bool // a replication group
	Created       time.Time
	Shards        []*Shard
	LastNode      int    // the highest number that a node has had: none is given twice. Of memcached: how often one has come or gone
	Configuration string `json:",omitempty"` // the address that leads to any node: of memcached, and of cluster mode

	CacheSpec
	Operations
	CacheStatus
}

// CacheSpec is the desired state. API actions write it. A controller changes it only to complete or roll back a
// requested operation.
type CacheSpec struct {
	Description           string `json:",omitempty"`
	Engine                string
	Version               string
	NodeType              string
	Memory                int64 // of a node, in bytes
	Port                  int
	Parameters            string    // the parameter group
	Defaults              int       `json:",omitempty"` // which defaults of parameters it was created with: see currentDefaults
	Standby               bool      `json:",omitempty"` // each node of a memcached has a second one that takes its place
	Cluster               bool      `json:",omitempty"` // cluster mode
	Compatible            bool      `json:",omitempty"` // clients in cluster mode see it as a cluster of one shard
	AutomaticFailover     bool      `json:",omitempty"`
	MultiAZ               bool      `json:",omitempty"`
	Secret                string    // with which the service and the nodes log in
	Tokens                []string  `json:",omitempty"` // SHA-256 of the passwords of the user default; none: it needs none. An empty one in front: clients may do without still
	TokenSet              time.Time `json:",omitzero"`  // when they were last changed
	Users                 []string  `json:",omitempty"` // user groups
	SASLPassword          string    `json:",omitempty"` // the AUTH token of a memcached in clear text, as its password file needs it
	TLS                   bool      `json:",omitempty"`
	TLSOptional           bool      `json:"Clear,omitempty"` // clients may do without TLS still, or again
	AtRest                bool      `json:",omitempty"`
	Key                   string    `json:",omitempty"`        // KmsKeyId
	KeyInherited          bool      `json:"Unasked,omitempty"` // the key is that of the snapshot that it began with: the caller named none
	SnapshotRetention     int       `json:",omitempty"`
	SnapshotWindow        string    `json:",omitempty"`
	MaintenanceWindow     string    `json:",omitempty"`
	MinorUpgrades         bool      `json:",omitempty"`
	SubnetGroup           string    `json:",omitempty"`
	SecurityGroups        []string
	Topic                 string            `json:",omitempty"`       // of notifications
	TopicInactive         bool              `json:"Silent,omitempty"` // it is not told for now
	PreferredSnapshotNode string            `json:"Saver,omitempty"`  // the node that the daily snapshots are made of
	Logs                  []LogDelivery     `json:",omitempty"`
	Tags                  map[string]string `json:",omitempty"`
}

// Operations are the requests that are carried out once. An API action sets one, and the controller clears it.
type Operations struct {
	Unbalanced    bool             `json:",omitempty"`        // the slots are to be shared anew
	Enabling      bool             `json:",omitempty"`        // its nodes go over to cluster mode, one after the other
	FromSnapshot  string           `json:"From,omitempty"`    // the snapshot that it begins with
	FromFiles     []string         `json:"Files,omitempty"`   // likewise those outside of the service
	FromTime      *PointInTime     `json:"Moment,omitempty"`  // likewise a group as it was
	FromCache     *CopySource      `json:"Strings,omitempty"` // likewise a cache of another engine, whose strings are copied
	Retained      string           `json:",omitempty"`        // a node that stays when the group is deleted
	Reboot        []string         `json:",omitempty"`        // nodes that are to start again
	FinalSnapshot string           `json:",omitempty"`        // to be made before it is deleted
	FailoverTest  string           `json:"Tested,omitempty"`  // the node whose failure was asked for by TestFailover
	Migration     *MigrationSource `json:",omitempty"`        // the server elsewhere that the data comes from all the time
	Switchover    *Switchover      `json:"Wish,omitempty"`    // the node that is to be the primary
}

// CacheStatus is the observed state and the progress of operations. The controller writes it. An API action only
// initializes it for the operation that it starts.
type CacheStatus struct {
	Status           string
	Misplaced        int              `json:",omitempty"`       // how many of them had to move at first
	RollingBack      bool             `json:",omitempty"`       // they are shared anew because a scale-in has failed
	Formed           bool             `json:",omitempty"`       // the nodes have become a cluster
	RetiredAddresses []RetiredAddress `json:"Former,omitempty"` // addresses of nodes that have left
	Leased           bool             `json:",omitempty"`       // its primaries take writes only while their hosts have a part in the service
	Fenceable        bool             `json:",omitempty"`       // memcached: its servers are of a version that obeys a lease
	Fresh            bool             `json:",omitempty"`       // it has not been available yet: all that its servers have can be made again from what follows
	Rewrite          bool             `json:",omitempty"`       // the data is still to be written for this cache
	StagedData       string           `json:"Data,omitempty"`   // the directory with what was written, whose files the servers take over
	StagedOn         string           `json:"DataOn,omitempty"` // the host that has it, if there are several
	Migrated         bool             `json:",omitempty"`       // it was in sync before the modification in progress began
	Changes          []string         `json:",omitempty"`       // which callers are told of when they are done
	Added            []string         `json:",omitempty"`       // nodes that the modification in progress has added
	Rejected         bool             `json:",omitempty"`       // the data that it was to begin with does not fit: it has no servers
}

// Switchover is a change of the primary's role that was asked for.
type Switchover struct{ Shard, Node string }

// MigrationSource is a server that does not belong to the service.
type MigrationSource struct {
	Host string
	Port int
}

// Shard has the same data on all of its nodes. A memcached node is a shard of its own.
type Shard struct {
	ID      string // 0001 and on
	Primary string // the node that may take writes
	Nodes   []*Node

	LastNode int    `json:",omitempty"` // as cache.LastNode, in cluster mode
	Slots    string `json:",omitempty"` // in cluster mode
	Endpoint string // the address at which the primary is found, whoever that is
	Reader   string `json:",omitempty"`
}

// Node is one server.
type Node struct {
	ID          string // names its directory too
	Address     string // its own
	Host        string `json:",omitempty"` // where it runs, if there are several
	Zone        string
	Created     time.Time
	Leaving     bool `json:",omitempty"`      // in cluster mode: it is to leave that, and to end
	ClusterMode bool `json:"Over,omitempty"`  // while the group goes over to cluster mode: it has
	Temporary   bool `json:"Extra,omitempty"` // it is there only meanwhile

	NodeStatus
}

// NodeStatus is what the controller has observed of a node.
type NodeStatus struct {
	Joined bool `json:",omitempty"` // in cluster mode: it is part of the cluster
	Synced bool `json:",omitempty"` // it has had all data of the primary
	// Staleness says how old the data of a replica is that was in sync and no longer is; "": it has none. See election.go.
	Staleness     string `json:"Copy,omitempty"`
	PendingReboot bool   `json:"Behind,omitempty"` // a parameter has changed that its server follows only from its next start on
}

// CopyAs returns the record of a new cache with the same spec and topology, and without operations in progress.
func (c *Cache) CopyAs(id string) *Cache {
	n := *c
	n.ID, n.PreferredSnapshotNode, n.Operations = id, "", Operations{}
	n.CacheStatus = CacheStatus{Status: StatusCreating, Formed: c.Formed, Leased: c.Leased, Fenceable: c.Fenceable}
	return &n
}

func (c *Cache) SourceType() string {
	if c.Group {
		return "replication-group"
	}
	return "cache-cluster"
}

func (c *Cache) Shard(id string) *Shard {
	for _, sh := range c.Shards {
		if sh.ID == id {
			return sh
		}
	}
	return nil
}

// Find gives a node and its shard; nil, nil: it has none of that name.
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

// ClientAddress is where clients find a shard: at an endpoint of its own, or at its only node.
func (sh *Shard) ClientAddress() string { return cmp.Or(sh.Endpoint, sh.Node(sh.Primary).Address) }

// SnapshotNode is the node that a shard's snapshot is made of: the one that was asked for, or else the last replica.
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

// NodeCount is how many servers the cache has.
func (c *Cache) NodeCount() (n int) {
	for _, sh := range c.Shards {
		n += len(sh.Nodes)
	}
	return n
}

// Addresses are all that the cache has.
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
	return append(list, c.Configuration)
}

func (c *Cache) HostPort(address string) string {
	return net.JoinHostPort(address, strconv.Itoa(c.Port))
}

// NodeName is what the API calls the n-th node.
func (c *Cache) NodeName(sh *Shard, n int) string {
	switch {
	case c.Kind().Partitioned:
		return c.ID + "." + sh.ID // a point is in no name that users give
	case c.Cluster:
		return fmt.Sprintf("%s-%s-%03d", c.ID, sh.ID, n)
	}
	return fmt.Sprintf("%s-%03d", c.ID, n)
}

// upgradeRecord fills in what records of earlier releases lack.
func (c *Cache) upgradeRecord() {
	hasSource := c.FromSnapshot != "" || c.StagedData != "" || len(c.FromFiles) > 0 || c.FromCache != nil
	c.Fresh = c.Fresh || hasSource && (c.Status == StatusCreating || c.Status == StatusFailed)
}

func (c *Cache) Title() string {
	if c.Group {
		return fmt.Sprintf("Replication group %s", c.ID)
	}
	return "Cache cluster"
}

func (c *Cache) AddTo(used map[string]int64) {
	for _, sh := range c.Shards {
		for _, n := range sh.Nodes {
			used[n.Host] += c.Memory
		}
	}
}

// Key is where a cache is on record: replication groups and cache clusters have names of their own.
type Key struct {
	Group bool
	Id    string
}

func KeyOf(c *Cache) Key { return Key{c.Group, c.ID} }

func PortOf(c *Cache) string { return strconv.Itoa(c.Port) }
