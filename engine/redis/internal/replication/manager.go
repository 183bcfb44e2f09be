// Package replication implements both ends of the replication protocol, and the server's membership in a failover
// group.
//
// The files primary*.go serve replicas: Primary has a ReplicaLink for each. The files replica*.go follow a primary:
// Replica changes the server's role and owns the primaryLink. A replica with replicas of its own uses both. The files
// group*.go apply the decisions of package group: roles, the lease and the reply barrier. The files global*.go
// replicate between the regions of a global datastore.
//
// Lock order: Replica.changing, Replica.Step, Primary.stream, the store, Primary.Mu, the change log, connections.
package replication

import (
	"context"
	"net"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/cluster"
	"github.com/cachesrv/cachesrv/engine/group/member"
	"github.com/cachesrv/cachesrv/engine/internal/condition"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/snapshot"
	"github.com/cachesrv/cachesrv/engine/redis/persistence"
	"github.com/cachesrv/cachesrv/engine/redis/replay"
)

// Host is what replication needs of the engine. None of it is called for an ordinary request.
type Host interface {
	// Server returns the network server, nil before the engine is attached to one.
	Server() *engine.Server
	// NewStreamApplier returns an Applier for the primary's stream, which is applied up to an offset. seen gets the
	// commands that are not about data, idle the ranges of the stream that changed none.
	NewStreamApplier(applied int64, fromValkey bool, seen func(words [][]byte), idle func(from, to int64)) Applier
	// SwapDataset atomically replaces the dataset with the one that l has staged.
	SwapDataset(l *snapshot.Loader)
	// PauseWrites begins or ends a pause of writes and expiry. It does not wait for running requests.
	PauseWrites(on bool)
	// Demoted stops expiry and disconnects blocked clients: the server has become a replica.
	Demoted()
	// RoleChanged updates what depends on the role: the OOM score and expiry.
	RoleChanged()
	// DisconnectClients closes the connections of ordinary clients and subscribers, except one.
	DisconnectClients(except *engine.Conn)
	// Acknowledged wakes the clients in WAIT and WAITAOF.
	Acknowledged()
	Publish(channel, payload []byte)
	// ScriptBusy returns the BUSY error while a script is overdue.
	ScriptBusy() error
	// AbortScripts kills the scripts that have been running for some time, each after a call of before. If that is
	// nil, it spares those that have written.
	AbortScripts(runningFor time.Duration, before func())
}

// Applier runs the commands of a replication stream.
type Applier interface {
	Feed(in []byte, at int64) (taken int, err error)
	Outcome() replay.Result
	Select(db int)
	Database() int
	From(peer net.Addr) *engine.Conn
}

// Cluster is the cluster node whose shard is this server's group.
type Cluster interface {
	// Join starts the node and returns the options of its membership.
	Join() (*member.Options, error)
	Status() member.Status
	// RoleSettled is called after a role change or a lease renewal, for which clients may be waiting.
	RoleSettled()
	// LinkPort returns the replication port of the node that clients reach at host:port.
	LinkPort(host string, port int) int
	// TakingOver reports that the node still replicates the server in cluster-takes-over.
	TakingOver() bool
	// ReplicatesFormer is TakingOver after a check that the takeover is neither done nor impossible.
	ReplicatesFormer() bool
	// TakeOver makes the node the primary in place of that server.
	TakeOver() error
	// OwnSlots returns the slots of the node's shard. It takes no lock.
	OwnSlots() core.Slots
	// TakeSlots assigns slots to the node's shard, and returns when that is committed.
	TakeSlots(slots cluster.Ranges) error
	// SlotsReleased is called when Global.HeldSlots has changed.
	SlotsReleased()
}

// Client is the engine's side of a connection that sends replication commands.
type Client interface {
	Replication() Request
	// BecomeReplica suppresses all further replies, and lists the client as a replica.
	BecomeReplica()
	// StopReading ignores all further requests.
	StopReading()
}

// Session is the replication state of one connection.
type Session struct {
	Link      *ReplicaLink // nil unless the client is a replica
	handshake Handshake
}

// Request is the argument of this package's command handlers.
type Request struct {
	command.Caller
	*Session
	mgr *Manager
}

// Request combines a caller with its session.
func (mgr *Manager) Request(c command.Caller, s *Session) Request { return Request{c, s, mgr} }

// handler adapts the handler of a command to a row.
func handler(run func(Request) error) func(*command.Context) error {
	return func(c *command.Context) error { return run(c.Host.(Client).Replication()) }
}

// client returns the engine's side of the caller.
func (c Request) client() Client { return c.Host.(Client) }

// Manager is the replication state of one engine, which embeds it so that the dispatcher's checks are plain loads.
type Manager struct {
	host      Host
	shared    *command.Server
	store     *core.Store
	settings  *config.Settings
	log       hclog.Logger
	data      *persistence.Engine
	snapshots *snapshot.Manager
	alert     *atomic.Uint32
	started   time.Time

	Cluster   Cluster // nil outside of cluster mode; set before Start
	Changes   ChangeLog
	Replica   *Replica
	Origin    snapshot.Origin // of the data that was loaded
	Primary   Primary
	Group     Group
	Global    Global
	LocalKeys LocalKeys

	Conditions condition.Set // without the status in the group: see AllConditions

	// ShutdownDeadline is when a shutdown stops waiting for replicas, in Unix milliseconds; 0 if none is waiting.
	ShutdownDeadline atomic.Int64
}

// Init connects the manager to its engine and creates the change log, which data needs for its own initialization.
func (mgr *Manager) Init(host Host, s *command.Server, data *persistence.Engine, snapshots *snapshot.Manager, alert *atomic.Uint32, started time.Time) {
	mgr.host, mgr.data, mgr.snapshots, mgr.alert, mgr.started = host, data, snapshots, alert, started
	mgr.shared, mgr.store, mgr.settings, mgr.log = s, s.Store, s.Settings, s.Log
	mgr.Replica = newReplica(mgr)
	mgr.Changes.init(mgr)
	mgr.Global.init(mgr)
	mgr.watchConditions()
}

// Start applies the settings and subscribes to their changes.
func (mgr *Manager) Start() error {
	mgr.Primary.init(mgr)
	mgr.Global.followSettings()
	return mgr.Group.init(mgr)
}

func (mgr *Manager) clock() time.Duration { return time.Since(mgr.started) }
func (mgr *Manager) clustered() bool      { return mgr.Cluster != nil }
func (mgr *Manager) takingOver() bool     { return mgr.clustered() && mgr.Cluster.TakingOver() }

func (mgr *Manager) roleSettled() {
	if mgr.clustered() {
		mgr.Cluster.RoleSettled()
	}
}

// takeoverSource returns a link to the server in cluster-takes-over, nil if there is none to follow.
func (mgr *Manager) takeoverSource() *primaryLink {
	if !mgr.clustered() || !mgr.Cluster.ReplicatesFormer() {
		return nil
	}
	return mgr.configuredPrimary("cluster-takes-over")
}

// Dial connects to another server with the source address and TLS settings of replication links.
func (mgr *Manager) Dial(ctx context.Context, host string, port int) (net.Conn, error) {
	return (&primaryLink{mgr: mgr, host: host, port: port}).connect(ctx)
}
