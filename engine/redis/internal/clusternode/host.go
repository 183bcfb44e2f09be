// Package clusternode is the server as a node of a cluster: it routes requests by slot, implements the CLUSTER commands
// and migrates slots. Package cluster defines the state that the nodes commit through Raft; Node applies it.
//
// Routes is an immutable view of that state. The dispatcher tests one bit of it per request, and calls Request.Route only
// if that does not admit the request. The files migration*.go are atomic slot migration; marks.go is the key-by-key kind.
// Before a shard gets slots in either way, it adopts the definitions of the cluster (definitions*.go).
//
// Lock order: Node.changing, adopter.turn, the store, Node.mu, the engine's pause.
package clusternode

import (
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/group/member"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/replication"
	"github.com/cachesrv/cachesrv/engine/redis/internal/snapshot"
	"github.com/cachesrv/cachesrv/engine/redis/persistence"
)

// Host is what a node needs of the engine. None of it is called for an ordinary request.
type Host interface {
	// HoldWrites suspends clients that write, until the matching ReleaseWrites.
	HoldWrites()
	ReleaseWrites()
	// HoldSlots suspends writes, and optionally reads, for some slots until release. It waits for running requests.
	// Keys in the slots neither expire nor are evicted meanwhile.
	HoldSlots(slots *core.Slots, reads bool) (release func())
	// DrainSlots is HoldSlots for the writes of clients only.
	DrainSlots(slots *core.Slots) (release func())
	// ResumeClients makes the suspended clients retry their requests.
	ResumeClients()
	// RedirectBlocked wakes the blocked clients whose keys this node no longer serves.
	RedirectBlocked()
	// UnsubscribeSlots ends the subscriptions to the shard channels of some slots.
	UnsubscribeSlots(slots *core.Slots)
	Publish(channel, payload []byte)
	PublishShard(channel, payload []byte)
	// NewImportApplier returns an Applier for the stream of a migration. seen gets the commands that are not about data.
	NewImportApplier(seen func(words [][]byte)) replication.Applier
	// NewKeyRemover returns a KeyRemover for one goroutine. wanted is called with the keys locked; false keeps them.
	NewKeyRemover(wanted func() bool) KeyRemover
	// FlushAll runs FLUSHALL as an internal client.
	FlushAll() error
	HasPassword() bool
	// Stopping reports that a shutdown has begun.
	Stopping() bool
}

// KeyRemover unlinks about count keys of a slot from a scan cursor on, journals that, and returns the next cursor.
type KeyRemover func(db, slot int, cursor uint64, count int) (next uint64, err error)

// Client is the engine's side of a connection that sends cluster commands.
type Client interface {
	Routing() Request
	// Exclusive runs f with the store held exclusively. After an error, which the handler must return, f has not run.
	Exclusive(f func()) error
	// CountChanges adds to the changes since the last snapshot.
	CountChanges(n int64)
	// FollowsRedirects reports CLIENT CAPA redirect.
	FollowsRedirects() bool
	// UserName returns the ACL user that the client is logged in as.
	UserName() string
	// Mute suppresses all further replies.
	Mute()
	Muted() bool
}

// Session is the routing state of one connection.
type Session struct {
	Asking   bool     // after ASKING: the next request may use a slot that is being imported
	Asked    bool     // ASKING came before the current request
	ReadOnly bool     // after READONLY: a replica may serve reads
	Open     OpenSlot // the current request's slot, if its keys are migrating one by one
	Admitted *Routes  // the routes under which the current request was admitted
}

// Request is the context of routing and of the handlers.
type Request struct {
	command.Caller
	*Session
	node *Node
}

// Request combines a caller with its session.
func (n *Node) Request(c command.Caller, s *Session) Request { return Request{c, s, n} }

// handler adapts the handler of a command to a row.
func handler(run func(Request) error) func(*command.Context) error {
	return func(c *command.Context) error { return run(c.Host.(Client).Routing()) }
}

// client returns the engine's side of the caller.
func (c Request) client() Client { return c.Host.(Client) }

// Init connects the node to its engine. In cluster mode it becomes the Cluster of repl.
func (n *Node) Init(host Host, s *command.Server, data *persistence.Engine, snapshots *snapshot.Manager, repl *replication.Manager, alert *atomic.Uint32, started time.Time) {
	n.host, n.data, n.snapshots, n.repl, n.alert, n.started = host, data, snapshots, repl, alert, started
	n.shared, n.store, n.settings, n.log, n.table = s, s.Store, s.Settings, s.Log, s.Table
	if s.Cluster {
		n.Enable()
		s.Shards = shard{n}
	}
	n.adopter = adopter{turn: make(chan struct{}, 1), bases: map[string]digests{}}
	n.followSettings()
	n.Migrations.init(n)
}

// Enable turns cluster mode on, before any client is served.
func (n *Node) Enable() { n.On, n.repl.Cluster = true, shard{n} }

// shard implements replication.Cluster and command.Shards.
type shard struct{ *Node }

func (n shard) Join() (*member.Options, error) {
	n.start()
	return n.options(nil)
}

func (n shard) Status() member.Status              { return n.status() }
func (n shard) RoleSettled()                       { n.recheckLeaseWait(false) }
func (n shard) LinkPort(host string, port int) int { return n.linkPort(host, port) }
func (n shard) TakingOver() bool                   { return n.takingOver.Load() }
func (n shard) TakeOver() error                    { return n.takeOver() }
