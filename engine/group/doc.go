// Package group decides which server of a group accepts writes. It has no I/O, no clock and no randomness: the caller
// passes in times and messages. docs/failover.md states the invariants that these rules maintain.
//
// State is what the members agree on through Raft: who they are, which one is the primary, and which replicas are in
// sync. It changes only by Changes, in the order of the log.
//
// Node is one member's part. The primary sends heartbeats to all other servers, and each acknowledgement is a promise
// not to claim its role for a while. The primary holds a lease while
//   - every in-sync replica has acknowledged a recent heartbeat, and
//   - every other server with a copy of the data has done so too, or the Raft leader has granted a lease instead.
//
// So an in-sync replica can be promoted as soon as its own promise has expired, and any other copy when the leader's
// grant has expired too. The primary drops a silent replica from the in-sync set by a Change, and the order of the log
// decides between that and the replica's promotion.
//
// Election is the Raft leader's part: it compares the Positions of the servers and chooses the next primary.
package group
