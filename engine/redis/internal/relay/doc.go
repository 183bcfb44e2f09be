// What the engine provides to the gateway of a serverless cache.

// Package relay has the two things that a gateway needs from the engine: the routing of a request, derived from the
// command table, and the protocol of connections that declare CLIENT CAPA gateway.
//
// A gateway retries requests that a node has refused, for example during a failover. That is safe only if it knows that
// the request did not run, and if no later request of the pipeline has run in its place. So on such a connection:
//
//   - A refusal is sent as a blob error ("!"), in both protocol versions. No command or script can produce that type.
//   - After a refusal the connection is halted: every request is refused with HALTED until the gateway sends RESUME,
//     which also discards an open transaction.
//   - A replica refuses every request, unless the capability is gateway-reader. So does a server that is shutting down.
//   - Scripts may use only the slot of their declared keys, also without cluster mode.
package relay
