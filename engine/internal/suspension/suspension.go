// Reason and State: why a connection is suspended, in the same words for both engines.

// Package suspension names what a connection can wait for, and reports it to client listings and monitoring.
package suspension

import (
	"sync/atomic"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/stat"
)

// Reason is what a suspended connection waits for.
type Reason uint8

// A new reason needs a name below, and a row in docs/monitoring.md.
const (
	None            Reason = iota
	Lock                   // another command holds the store or the request's shards for long
	Tier                   // the disk tier reads the request's values, or makes room for it
	Memory                 // a higher memory limit, with maxmemory-wait
	WorkingMemory          // other requests use up the budget of working memory
	RateLimit              // the user has exceeded a rate limit
	LoginDelay             // earlier logins from the address have failed
	Pause                  // CLIENT PAUSE, or the server's own pause for a handover, a reload or a shutdown
	Lease                  // the primary's lease, or its successor
	ClusterState           // the node cannot route requests yet
	Migration              // a step in the migration of the request's slot
	Key                    // a blocking command waits for data
	Acknowledgement        // WAIT and WAITAOF
	Admin                  // the outcome of SHUTDOWN or of a group command
)

var names = [...]string{
	Lock: "lock", Tier: "tier", Memory: "memory", WorkingMemory: "working-memory", RateLimit: "rate-limit",
	LoginDelay: "login-delay", Pause: "pause", Lease: "lease", ClusterState: "cluster-state", Migration: "migration", Key: "key",
	Acknowledgement: "acknowledgement", Admin: "admin",
}

func (r Reason) String() string { return names[r] }

// State is the part of a session that other goroutines read. It is not cleared when the connection resumes, so requests
// that never wait do not touch it.
type State struct{ last atomic.Uint32 }

// Suspend stops feeding conn until its Resume or GoOn. Only the connection's owner calls it.
//
// For Lock, Tier and WorkingMemory the caller follows it with conn.Await or conn.AwaitStore instead. The client has no reason to
// expect those waits, so its request must still run if it has closed its side of the connection.
func (s *State) Suspend(conn *engine.Conn, why Reason) {
	s.last.Store(uint32(why))
	if why != Lock && why != Tier && why != WorkingMemory {
		conn.Suspend()
	}
}

// Session is an engine.Session that can be suspended.
type Session interface{ Suspension() *State }

// Of returns what conn waits for, or None. Any goroutine may call it.
func Of(conn *engine.Conn) Reason {
	if !conn.Suspended() {
		return None
	}
	if conn.AwaitsInputMemory() {
		return WorkingMemory
	}
	if s, ok := conn.Session().(Session); ok {
		return Reason(s.Suspension().last.Load())
	}
	return None
}

// Samples reports the number of suspended connections for each reason. server may be nil.
func Samples(server *engine.Server, give func(stat.Sample)) {
	var counts [len(names)]int
	if server != nil {
		server.Conns(func(conn *engine.Conn) bool {
			counts[Of(conn)]++
			return true
		})
	}
	for why := None + 1; int(why) < len(names); why++ {
		give(stat.Sample{Name: "suspended_clients", Kind: stat.KindGauge, Help: "Clients whose current request waits, by reason.",
			Labels: []stat.Label{{Name: "reason", Value: why.String()}}, Value: float64(counts[why])})
	}
}
