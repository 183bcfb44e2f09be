// Package peers connects the services of paired regions.
//
// Each service has an Ed25519 key, and pairing stores its fingerprint in the other service. All traffic is HTTP/2 over
// TLS 1.3, on which both sides prove their key; no certificate authority is involved. HTTP/2 pings detect a silent link.
//
// A [Mesh] runs on the leader of the service. It makes and serves calls ([Link]), and carries tunnels, through which the
// primary of a shard in a secondary region replicates from the primary region:
//
//	node -> upstream address -> Mesh ~ TLS ~ peer listener -> Mesh -> Unix socket of the primary
//
// Every host has [Listeners] for the peer address and the upstream addresses, and passes their connections to the
// leader unread. So every decision is made from current records, and a new leader closes all connections.
package peers
