// Package member implements the group membership of a server or an arbiter: it connects the state machine of package
// group to the network and the disk.
//
// Members connect to each other's control ports. Every connection begins with a TLS handshake, in which both sides
// prove that they belong to the group, and a greeting that identifies sender and recipient. It then carries Raft
// traffic (hashicorp/raft) or request-response calls.
//
// Goroutines: run does the periodic work of this process, lead does that of the whole group while this member is the
// Raft leader, and roles changes the server's role. On the primary, one goroutine per other server sends heartbeats.
package member
