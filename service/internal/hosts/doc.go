// Package hosts makes this host a member of a multi-host service.
//
// It replicates the records with Raft, opens the service while it is the leader, renews this host's lease, and
// executes the leader's requests. The JSON of requests and heartbeats is shared with hosts that run earlier releases.
package hosts
