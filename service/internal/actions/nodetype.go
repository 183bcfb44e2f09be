//go:build linux

// Node types and their memory.

package actions

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/config/bom"
	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
	"github.com/cachesrv/cachesrv/service/nodetype"
)

// nodeTypesFile is the operator's table in the service's directory, with a name and a size per line. It is read at each
// use.
const nodeTypesFile = "node-types"

// loadNodeTypes returns the memory of every type in bytes. The operator's table takes precedence.
func loadNodeTypes(s *state.State) (map[string]int64, error) {
	all := map[string]int64{}
	for name, memory := range nodetype.Memory() {
		all[name] = int64(memory * (1 << 30))
	}
	path := filepath.Join(s.Options.Dir, nodeTypesFile)
	lines, err := bom.ReadLines(path)
	if errors.Is(err, fs.ErrNotExist) {
		return all, nil
	}
	if err != nil {
		return nil, err
	}
	for _, line := range lines {
		text, _, _ := strings.Cut(line.Text, "#")
		words := strings.Fields(text)
		if len(words) != 2 {
			return nil, fmt.Errorf("%s:%d: expected a name and a size, such as: cache.r6g.large 256mb", path, line.Number)
		}
		size, ok := config.ParseMemory(words[1])
		if !ok || size < smallestNode {
			return nil, fmt.Errorf("%s:%d: %q is not a size of at least %d MB", path, line.Number, words[1], smallestNode>>20)
		}
		all[words[0]] = size
	}
	return all, nil
}

const smallestNode = 8 << 20

// memoryOf returns the memory of a node type, or an API error.
func memoryOf(s *state.State, nodeType string) (int64, error) {
	all, err := loadNodeTypes(s)
	if err != nil {
		return 0, api.InvalidParameterValueException.New("The table of node types cannot be read: %v", err)
	}
	size, known := all[nodeType]
	if !known {
		return 0, api.InvalidParameterValueException.New("%s is not a valid node type; define custom types in %s", nodeType, filepath.Join(s.Options.Dir, nodeTypesFile))
	}
	return size, nil
}

// checkMemory rejects more nodes like those of c if they exceed the memory of all hosts that is neither allocated nor
// reserved for other node types.
func checkMemory(s *state.State, c *records.Cache, more int) error {
	return checkMemoryInPlaceOf(s, c, more, nil)
}

// checkMemoryInPlaceOf is checkMemory for nodes that replace as many of the kind that was has, unless was is nil.
func checkMemoryInPlaceOf(s *state.State, c *records.Cache, count int, was *records.Cache) error {
	given, running := allocated(s)
	more, heldBefore := c.Memory*int64(count), reservedMemory(s, running)
	running[rateOf(c.NodeType, c.Engine)] += count
	if was != nil {
		more -= was.Memory * int64(count)
		running[rateOf(was.NodeType, was.Engine)] -= count
	}
	held := reservedMemory(s, running)
	if all := s.TotalMemory(); given+more+held <= all || all == 0 || more+held <= heldBefore {
		return nil
	}
	reserved := ""
	if held > 0 {
		reserved = fmt.Sprintf(" and %s is held for reserved nodes", state.Gib(held))
	}
	return api.InsufficientCacheClusterCapacityFault.New("This machine has %s of memory, of which %s is already allocated to caches%s, and %s more was requested. "+
		"Smaller node types can be defined in %s", state.Gib(s.TotalMemory()), state.Gib(given), reserved, state.Gib(more), filepath.Join(s.Options.Dir, nodeTypesFile))
}

// allocated returns the memory and the number of all nodes.
func allocated(s *state.State) (memory int64, nodes map[rate]int) {
	nodes = map[rate]int{}
	byHost := map[string]int64{}
	for _, c := range s.Caches() {
		c.AddTo(byHost)
		if !c.Kind().Elastic {
			nodes[rateOf(c.NodeType, c.Engine)] += c.NodeCount()
		}
	}
	for _, used := range byHost {
		memory += used
	}
	return memory, nodes
}

// checkMemoryFor is checkMemory for more nodes, in addition to those that have been added to c but not stored yet.
func checkMemoryFor(s *state.State, c *records.Cache, more int) error {
	if old := s.TableOf(c.Group).Rows[c.ID]; old != nil {
		more -= old.NodeCount()
	}
	return checkMemory(s, c, c.NodeCount()+more)
}

// otherTypes returns the node types with more and with less memory that a cache can change to.
func otherTypes(s *state.State, c *records.Cache) (up, down []string, err error) {
	all, err := loadNodeTypes(s)
	if err != nil {
		return nil, nil, err
	}
	for name, size := range all {
		switch {
		case checkTieringStays(c, name) != nil:
		case size > c.Memory:
			up = append(up, name)
		case size < c.Memory:
			down = append(down, name)
		}
	}
	slices.Sort(up)
	slices.Sort(down)
	return up, down, nil
}

func listAllowedNodeTypeModifications(_ context.Context, s *state.State, in *api.ListAllowedNodeTypeModificationsInput) (*api.ListAllowedNodeTypeModificationsOutput, error) {
	if (in.CacheClusterId == "") == (in.ReplicationGroupId == "") {
		return nil, api.InvalidParameterCombinationException.New("Specify a cache cluster or a replication group")
	}
	s = s.Pin()
	c := s.Groups().Rows[strings.ToLower(in.ReplicationGroupId)]
	if in.ReplicationGroupId != "" && c == nil {
		return nil, state.GroupNotFound(in.ReplicationGroupId)
	}
	if c == nil {
		if c, _ = clusterNamed(s, in.CacheClusterId); c == nil {
			return nil, clusterNotFound(in.CacheClusterId)
		}
	}
	up, down, err := otherTypes(s, c)
	if err != nil {
		return nil, err
	}
	return &api.ListAllowedNodeTypeModificationsOutput{ScaleUpModifications: up, ScaleDownModifications: down}, nil
}
