// Package cluster is the state machine that assigns a cluster's slots to nodes. It has no I/O and no clock.
//
// State is replicated with Raft. It has one Shard for each primary with its replicas, which form a failover group
// (package group). Only Changes modify the State, in log order; those about a shard's members are passed to its group.
//
// A slot has at most one owner. Ownership changes with a single log entry: by command (AddSlots, DelSlots, SetSlot), or
// at the end of a slot migration (Move).
package cluster
