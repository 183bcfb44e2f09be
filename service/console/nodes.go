// Nodes: what the console needs from the service besides the API.

package console

import (
	"cmp"
	"maps"
	"net"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/console/page"
	"github.com/cachesrv/cachesrv/service/nodetype"
)

// Nodes gives access to the service's nodes. Its functions may be called from any goroutine.
type Nodes struct {
	// Types returns the memory of each node type in bytes.
	Types func() (map[string]int64, error)
	// Dial connects to a node with the permissions of a client that has not logged in.
	Dial func(cacheClusterID, cacheNodeID string) (net.Conn, error)
	// Commands returns the help of the command line, for "redis" and for "memcached".
	Commands map[string]func() []engine.Usage
}

// WithNodes sets the service's nodes, and returns c. It must be called before the first request. Without them, the
// console offers only ElastiCache's node types, and no access to the data of caches.
func (c *Console) WithNodes(nodes Nodes) *Console {
	c.nodes = nodes
	return c
}

func (c *Console) nodeTypes() (map[string]int64, error) {
	if c.nodes.Types != nil {
		return c.nodes.Types()
	}
	sizes := map[string]int64{}
	for name, gib := range nodetype.Memory() {
		sizes[name] = int64(gib * (1 << 30))
	}
	return sizes, nil
}

// nodeTypeOptions lists the node types by family and size. The families with the smallest nodes come first.
func nodeTypeOptions(sizes map[string]int64) (list []option) {
	family := func(name string) string { return name[:max(strings.LastIndexByte(name, '.'), 0)] }
	smallest := map[string]int64{}
	for name, size := range sizes {
		smallest[family(name)] = min(cmp.Or(smallest[family(name)], size), size)
	}
	for _, name := range slices.SortedFunc(maps.Keys(sizes), func(a, b string) int {
		return cmp.Or(cmp.Compare(smallest[family(a)], smallest[family(b)]), strings.Compare(family(b), family(a)), cmp.Compare(sizes[a], sizes[b]), strings.Compare(a, b))
	}) {
		list = append(list, option{name, name + " · " + page.Bytes(float64(sizes[name]))})
	}
	return list
}
