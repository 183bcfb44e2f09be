// Placement: where a command runs when the data is spread over shards.

package command

import (
	"slices"
	"strings"
)

// Placement tells which nodes have to run a command for its reply to hold for a whole cluster. The gateway of a
// serverless cache routes by it.
type Placement uint8

const (
	// KeysShard is the default for a command with key specs. Without keys in the request, any node will do.
	KeysShard Placement = iota + 1
	// ThisServer is the default otherwise: the command concerns one server or one connection. A gateway refuses it,
	// unless it has an implementation of its own.
	ThisServer
	// AnyNode has the same effect and reply on every primary, also in a transaction or a script.
	AnyNode
	// AllShards covers one shard. A gateway or a cluster client sends it to every primary, and merges the replies.
	AllShards
	// Coordinator is sent to one primary, which answers for all shards: it calls the others (see Context.Gather), or
	// has state that is the same on all. It cannot be part of a gateway's transaction.
	Coordinator
)

// RunsOn sets the placement of a row that a function has built, and returns the row.
func (cmd *Row) RunsOn(p Placement) *Row {
	cmd.Runs = p
	return cmd
}

// completePlacement fills in the default placement, and the tips that follow from the placement.
func (cmd *Row) completePlacement() {
	switch {
	case cmd.Runs != 0:
	case len(cmd.Keys) > 0:
		cmd.Runs = KeysShard
	case cmd.Name == "help":
		cmd.Runs = AnyNode
	default:
		cmd.Runs = ThisServer
	}
	hasPolicy := slices.ContainsFunc(cmd.Tips, func(tip string) bool { return strings.Contains(tip, "_policy:") })
	gathers := cmd.Runs == Coordinator && cmd.Merge != 0 && cmd.Merge != OneSucceeded // Scatter fails unless all succeed
	switch {
	case (cmd.Merge != 0) != (cmd.Runs == AllShards || gathers):
		panic("redis: placement and merge rule contradict each other: " + cmd.Full)
	case cmd.Merge != 0 && hasPolicy:
		panic("redis: policy tips follow from the merge rule: " + cmd.Full)
	case cmd.HasKeys() && cmd.Runs != KeysShard && cmd.Runs != ThisServer:
		panic("redis: command with keys that does not run on their shard: " + cmd.Full)
	case gathers:
		cmd.Flags |= Callable
	case cmd.Runs == AllShards && cmd.Flags&NoPolicyTips == 0:
		tips := []string{"request_policy:all_shards"}
		if policy := responsePolicies[cmd.Merge]; policy != "" {
			tips = append(tips, "response_policy:"+policy)
		}
		cmd.Tips = append(tips, cmd.Tips...)
	}
}
