//go:build linux

// cache: the record of a replication group, or of a cache cluster that is in none.

package service

import (
	"cmp"
	"fmt"
	"net"
	"slices"
	"strconv"
	"time"
)

const (
	engineRedis     = "redis"
	engineValkey    = "valkey"
	engineMemcached = "memcached"
)

// The states of a cache, in the API's words.
const (
	statusCreating     = "creating"
	statusAvailable    = "available"
	statusModifying    = "modifying"
	statusSnapshotting = "snapshotting"
	statusDeleting     = "deleting"
	statusFailed       = "create-failed"
)

// clusterFailed is what a cluster calls statusFailed: whoever waits for one to be available ends at this word.
const clusterFailed = "restore-failed"

// Of a cluster, and of a node, whose server has ended and comes back.
const (
	statusRebooting = "rebooting cluster nodes"
	nodeRebooting   = "rebooting"
)

// cache is never changed once it is in a table.
type cache struct {
	ID      string
	Group   bool // a replication group
	Status  string
	Created time.Time

	Description string `json:",omitempty"`
	Engine      string
	Version     string
	NodeType    string
	Memory      int64 // of a node, in bytes
	Port        int
	Parameters  string // the parameter group
	Defaults    int    `json:",omitempty"` // which defaults of parameters it was created with: see currentDefaults
	Standby     bool   `json:",omitempty"` // each node of a memcached has a second one that takes its place
	Shards      []*shard
	LastNode    int // the highest number that a node has had: none is given twice. Of memcached: how often one has come or gone

	Configuration string `json:",omitempty"` // the address that leads to any node: of memcached, and of cluster mode

	Cluster     bool     `json:",omitempty"` // cluster mode
	Compatible  bool     `json:",omitempty"` // clients in cluster mode see it as a cluster of one shard
	Unbalanced  bool     `json:",omitempty"` // the slots are to be shared anew
	Misplaced   int      `json:",omitempty"` // how many of them had to move at first
	RollingBack bool     `json:",omitempty"` // they are shared anew because a scale-in has failed
	Formed      bool     `json:",omitempty"` // the nodes have become a cluster
	Enabling    bool     `json:",omitempty"` // its nodes go over to cluster mode, one after the other
	Former      []former `json:",omitempty"` // addresses of nodes that have left

	AutomaticFailover bool `json:",omitempty"`
	Leased            bool `json:",omitempty"` // its primaries take writes only while their hosts have a part in the service
	Fenceable         bool `json:",omitempty"` // memcached: its servers are of a version that obeys a lease
	MultiAZ           bool `json:",omitempty"`

	Secret   string    // with which the service and the nodes log in
	Tokens   []string  `json:",omitempty"` // SHA-256 of the passwords of the user default; none: it needs none. An empty one in front: clients may do without still
	TokenSet time.Time `json:",omitzero"`  // when they were last changed
	Users    []string  `json:",omitempty"` // user groups

	SASLPassword string `json:",omitempty"` // the AUTH token of a memcached in clear text, as its password file needs it

	TLS     bool   `json:",omitempty"`
	Clear   bool   `json:",omitempty"` // clients may do without TLS still, or again
	AtRest  bool   `json:",omitempty"`
	Key     string `json:",omitempty"` // KmsKeyId
	Unasked bool   `json:",omitempty"` // the key is that of the snapshot that it began with: the caller named none

	SnapshotRetention int    `json:",omitempty"`
	SnapshotWindow    string `json:",omitempty"`
	MaintenanceWindow string `json:",omitempty"`
	MinorUpgrades     bool   `json:",omitempty"`
	SubnetGroup       string `json:",omitempty"`
	SecurityGroups    []string
	Topic             string            `json:",omitempty"` // of notifications
	Silent            bool              `json:",omitempty"` // it is not told for now
	Saver             string            `json:",omitempty"` // the node that the daily snapshots are made of
	Logs              []delivery        `json:",omitempty"`
	Tags              map[string]string `json:",omitempty"`

	Fresh         bool     `json:",omitempty"` // it has not been available yet: all that its servers have can be made again from what follows
	From          string   `json:",omitempty"` // the snapshot that it begins with
	Files         []string `json:",omitempty"` // likewise those outside of the service
	Moment        *moment  `json:",omitempty"` // likewise a group as it was
	Strings       *origin  `json:",omitempty"` // likewise a cache of another engine, whose strings are copied
	Rewrite       bool     `json:",omitempty"` // the data is still to be written for this cache
	Data          string   `json:",omitempty"` // the directory with what was written, whose files the servers take over
	DataOn        string   `json:",omitempty"` // the host that has it, if there are several
	Retained      string   `json:",omitempty"` // a node that stays when the group is deleted
	Reboot        []string `json:",omitempty"` // nodes that are to start again
	FinalSnapshot string   `json:",omitempty"` // to be made before it is deleted
	Tested        string   `json:",omitempty"` // the node whose failure was asked for by TestFailover
	Migration     *source  `json:",omitempty"` // the server elsewhere that the data comes from all the time
	Migrated      bool     `json:",omitempty"` // it was in sync before the modification in progress began
	Wish          *wish    `json:",omitempty"` // the node that is to be the primary
	Changes       []string `json:",omitempty"` // which callers are told of when they are done
	Added         []string `json:",omitempty"` // nodes that the modification in progress has added
	Rejected      bool     `json:",omitempty"` // the data that it was to begin with does not fit: it has no servers
}

// wish is a change of the primary's role that was asked for.
type wish struct{ Shard, Node string }

// source is a server that does not belong to the service.
type source struct {
	Host string
	Port int
}

// shard has the same data on all of its nodes. A memcached node is a shard of its own.
type shard struct {
	ID      string // 0001 and on
	Primary string // the node that may take writes
	Nodes   []*node

	LastNode int    `json:",omitempty"` // as cache.LastNode, in cluster mode
	Slots    string `json:",omitempty"` // in cluster mode
	Endpoint string // the address at which the primary is found, whoever that is
	Reader   string `json:",omitempty"`
}

// node is one server.
type node struct {
	ID      string // names its directory too
	Address string // its own
	Host    string `json:",omitempty"` // where it runs, if there are several
	Zone    string
	Created time.Time
	Joined  bool `json:",omitempty"` // in cluster mode: it is part of the cluster
	Leaving bool `json:",omitempty"` // in cluster mode: it is to leave that, and to end
	Synced  bool `json:",omitempty"` // it has had all data of the primary
	// Copy says how old the data of a replica is that was in sync and no longer is; "": it has none. See election.go.
	Copy   string `json:",omitempty"`
	Over   bool   `json:",omitempty"` // while the group goes over to cluster mode: it has
	Behind bool   `json:",omitempty"` // a parameter has changed that its server follows only from its next start on
	Extra  bool   `json:",omitempty"` // it is there only meanwhile
}

// alike is the record of a new cache with all that this one was made with, and nothing of what is being done to it.
func (c *cache) alike(id string) *cache {
	n := *c
	n.ID, n.Status = id, statusCreating
	n.Fresh, n.From, n.Files, n.Moment, n.Strings, n.Rewrite, n.Data, n.DataOn, n.Migration = false, "", nil, nil, nil, false, "", "", nil
	n.Retained, n.Reboot, n.FinalSnapshot, n.Tested, n.Wish, n.Changes, n.Saver = "", nil, "", "", nil, nil, ""
	n.Enabling, n.Unbalanced, n.Misplaced, n.Former = false, false, 0, nil
	n.RollingBack, n.Migrated, n.Added, n.Rejected = false, false, nil, false
	return &n
}

func (c *cache) kind() string {
	if c.Group {
		return "replication-group"
	}
	return "cache-cluster"
}

func (c *cache) memcached() bool { return c.Engine == engineMemcached }

func (c *cache) shard(id string) *shard {
	for _, sh := range c.Shards {
		if sh.ID == id {
			return sh
		}
	}
	return nil
}

// find gives a node and its shard; nil, nil: it has none of that name.
func (c *cache) find(id string) (*shard, *node) {
	for _, sh := range c.Shards {
		if n := sh.node(id); n != nil {
			return sh, n
		}
	}
	return nil, nil
}

func (sh *shard) node(id string) *node {
	if i := slices.IndexFunc(sh.Nodes, func(n *node) bool { return n.ID == id }); i >= 0 {
		return sh.Nodes[i]
	}
	return nil
}

// front is where clients find a shard: at an endpoint of its own, or at its only node.
func (sh *shard) front() string { return cmp.Or(sh.Endpoint, sh.node(sh.Primary).Address) }

// saver is the node that a shard's snapshot is made of: the one that was asked for, or else the last replica.
func (c *cache) saver(sh *shard) string {
	id := sh.Primary
	for _, n := range sh.Nodes {
		if n.ID == c.Saver && (n.Synced || n.ID == sh.Primary) {
			return n.ID
		}
		if n.ID != sh.Primary && n.Synced {
			id = n.ID
		}
	}
	return id
}

// nodes is how many servers the cache has.
func (c *cache) nodes() (n int) {
	for _, sh := range c.Shards {
		n += len(sh.Nodes)
	}
	return n
}

// addresses are all that the cache has.
func (c *cache) addresses() (list []string) {
	for _, sh := range c.Shards {
		for _, n := range sh.Nodes {
			list = append(list, n.Address)
		}
		list = append(list, sh.Endpoint, sh.Reader)
	}
	for _, f := range c.Former {
		list = append(list, f.Address)
	}
	return append(list, c.Configuration)
}

func (c *cache) at(address string) string { return net.JoinHostPort(address, strconv.Itoa(c.Port)) }

// nodeName is what the API calls the n-th node.
func (c *cache) nodeName(sh *shard, n int) string {
	switch {
	case c.memcached():
		return c.ID + "." + sh.ID // a point is in no name that users give
	case c.Cluster:
		return fmt.Sprintf("%s-%s-%03d", c.ID, sh.ID, n)
	}
	return fmt.Sprintf("%s-%03d", c.ID, n)
}
