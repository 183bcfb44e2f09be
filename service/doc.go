// The ElastiCache-compatible service.

// Package service runs caches as processes on one or several hosts, and manages them through ElastiCache's API.
//
// This package only wires the parts together. They are under internal:
//
//   - records: the stored records, and the transactions that change them.
//   - state: the records together with events, addresses, placement and the other resources that all parts share.
//   - actions: the API handlers. They validate requests and change records, and never call a controller.
//   - controller: one goroutine per cache that reconciles its nodes with its record, with a driver per kind of cache.
//   - machine: the interface to the processes and files of a host, and the local implementation.
//   - hosts: Raft membership, leases, and the remote implementation of machine.
//   - proxy: forwards connections to nodes on other hosts.
//   - peers: calls and replication tunnels between paired regions.
//   - global: the coordination of global datastores between regions.
//   - zone: the DNS server for the names of endpoints.
//   - audit: the log of changes and their callers.
//   - backups, monitor: snapshots and restores; metrics and log delivery.
//   - ca, parameters, rbac, datadir: certificates, parameter groups, ACL rules, and the directory's files.
//
// A cache is a replication group or a cache cluster. It has one or more shards. A shard has nodes, one of which is
// its primary, and each node runs one server process with a directory under nodes.
//
// Creation, failover, a restart of the service and an interrupted operation all take the same path: a controller
// compares the record with what it observes. At most one node of a shard accepts writes. Another is promoted only
// when the primary's process has exited, has become a replica, or has lost its lease.
//
// docs/architecture.md explains the transactions and the lock order.
package service
