// The gateway of a serverless cache.

// Package gateway is the process behind the endpoints of a serverless cache. It terminates TLS, routes requests to the
// cache's nodes by slot, holds them while the topology changes, and meters ECPUs. It keeps nothing on disk.
//
// A Gateway accepts connections. Each is a Client with one goroutine, which reads requests, feeds them to the Session of
// the Frontend's protocol, and writes the replies. A session queues calls in the client's batch, and runs the batch over
// the client's own links: one connection to each node that it has used, authenticated as its user. A batch is complete
// before the next one begins.
//
// A node refuses a request that it cannot serve, and everything behind it on that link (see the engine's package
// relay). The client then refreshes the topology, which asks every node for its role and slots, and sends those calls
// again. A call whose link fails is repeated only if it is known not to have changed anything.
//
// No timer runs while there are no requests. Other goroutines reach a client by waking it, which interrupts its read.
//
// Lock order: Gateway.functionsMu, refresher.mu, node.mu, then any one of the others. Client.mu comes before
// clientSocket.mu.
package gateway
