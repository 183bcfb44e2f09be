//go:build linux

// Key: the three namespaces of caches, and the names that each uses.

package records

// Key identifies a cache. Replication groups, cache clusters and serverless caches have separate namespaces.
type Key struct {
	Group      bool
	Id         string
	Serverless bool `json:",omitempty"`
}

func KeyOf(c *Cache) Key { return Key{c.Group, c.ID, c.Serverless != nil} }

// ServerlessKey returns the key of the serverless cache with a name.
func ServerlessKey(name string) Key { return Key{Group: true, Id: name, Serverless: true} }

// namespace is a resource type of the API. It is independent of the kind: a cache cluster may run Redis or Memcached.
type namespace struct {
	sourceType     string
	title          string // followed by the ID, except for a cache cluster
	infix          string // follows the ID in the names of nodes and endpoints; names that callers choose have no dot
	snapshotPrefix string
}

func (c *Cache) namespace() namespace {
	switch key := KeyOf(c); {
	case key.Serverless:
		return namespace{"serverless-cache", "Serverless cache ", ".serverless", serverlessSnapshotPrefix}
	case key.Group:
		return namespace{sourceType: "replication-group", title: "Replication group "}
	}
	return namespace{sourceType: "cache-cluster", title: "Cache cluster"}
}

// SourceType returns the source type of the cache's events.
func (c *Cache) SourceType() string { return c.namespace().sourceType }

// Title names the cache at the start of a sentence.
func (c *Cache) Title() string {
	if c.Group {
		return c.namespace().title + c.ID
	}
	return c.namespace().title
}

// SnapshotName returns the Name of the cache's snapshot with a name in the API.
func (c *Cache) SnapshotName(name string) string { return c.namespace().snapshotPrefix + name }
