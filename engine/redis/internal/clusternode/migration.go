// slotMoves: slots on their way from one node of a cluster to another, as this node knows them.

package clusternode

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
)

// What the cluster's decision offers to those who move slots.
type migrationCommitter interface {
	// Handover gives the slots of a move to its target, in one entry of the log. An error says that the move has been called off: the source keeps them.
	Handover(move string) error
	// Fail calls a move off.
	Fail(move, reason string)
}

// Migrations belongs to the engine. The cluster decides which moves there are and how each ends; here is what a node does for them.
//
// The target connects to the source and gets a snapshot of the slots and then their changes, like a replica, but as commands and of these slots alone (slotmove_source.go,
// slotmove_target.go). What it has of them is aside until they are its own: see core.SetAside. When little is left, requests that write to the slots wait on the source
// (slotmove_hold.go), the target gets the rest, and one entry of the cluster's log gives it all slots of the move at once. Neither side goes by what it believes about the other: writes go on,
// here or there, when that entry, or the one that calls the move off, is known.
type Migrations struct {
	node       *Node
	Committer  migrationCommitter    // set before the first move
	Reached    func(j *MigrationJob) // told of every new state: tests; nil
	Breakpoint breakpoint
	BatchBytes int64 // slotsAtOnce, less in tests

	Mu       sync.Mutex      // guards what follows; not taken with shards locked
	Jobs     []*MigrationJob // newest first, those that have ended included
	obsolete core.Slots      // what lies there is to be removed
	Removing bool            // somebody is at it
	Current  int             // the slot that he empties; only he changes it
	awaited  int             // the one that comes next, since somebody waits for that; noSlot: any
}

// Migration is a move as the cluster has it.
type Migration struct {
	ID             string
	Slots          core.Slots
	Ranges         string // the same as text
	Source, Target string // ids of nodes
	Host           string // where the source is
	Port           int
}

// MigrationJob is this node's part in a move: it belongs to one goroutine, which ends when the cluster has decided.
type MigrationJob struct {
	Migration
	Owner   *Migrations
	Exports bool // this is the source

	Decided    chan struct{} // closed when the move has ended
	handedOver bool          // with its slots at the target; set before that
	Ended      chan struct{} // closed when the goroutine has

	targetConns chan *engine.Conn           // the source's: the target has come
	acked       chan struct{}               // the source's: the target has answered
	lastAck     atomic.Int64                // the last question that it has
	to          atomic.Pointer[engine.Conn] // the source's: the target's connection
	Disconnect  atomic.Pointer[func()]      // ends the connection to the other side

	importing bool // what has come is aside; the moves' mu guards it

	// For CLUSTER GETSLOTMIGRATIONS. The moves' mu guards them, but for heard.
	created, updated time.Time
	lastAckTime      atomic.Int64 // Unix seconds
	State            string
	Message          string
}

// The states of a job, in the words of valkey.
const (
	moveConnecting = "connecting"
	MoveWaits      = "waiting-to-snapshot"
	MoveSnapshot   = "snapshotting"
	MoveStreams    = "replicating"
	MovePaused     = "failover-paused"
	MoveGranted    = "failover-granted"
	MoveReceives   = "receiving-snapshot"
	MoveFollows    = "waiting-for-paused"
	MoveRequested  = "failover-requested"
	moveDone       = "success"
	moveCancelled  = "cancelled"
	moveFailed     = "failed"
)

// keptJobs is how many moves GETSLOTMIGRATIONS shows.
const keptJobs = 1000

func (m *Migrations) init(node *Node) {
	m.node, m.Committer, m.BatchBytes, m.Current, m.awaited = node, node, SlotBatchBytes, NoSlot, NoSlot
}

// Begin takes this node's part in a move that the cluster has begun.
func (m *Migrations) Begin(move Migration, exports bool) {
	now := time.Now()
	j := &MigrationJob{Migration: move, Owner: m, Exports: exports, Decided: make(chan struct{}), Ended: make(chan struct{}), targetConns: make(chan *engine.Conn, 1), acked: make(chan struct{}, 1), created: now, updated: now, State: moveConnecting}
	j.lastAckTime.Store(now.Unix())
	m.Mu.Lock()
	defer m.Mu.Unlock()
	m.Jobs = slices.Insert(m.Jobs, 0, j)
	for i := len(m.Jobs) - 1; i > 0 && len(m.Jobs) > keptJobs; i-- {
		if m.Jobs[i].over() {
			m.Jobs = slices.Delete(m.Jobs, i, i+1)
		}
	}
	run := j.receive
	if exports {
		run = j.send
	}
	if !m.node.data.Start("slot migration", func() {
		defer close(j.Ended)
		m.Breakpoint.halt(moveConnecting, m.node.data.Stopping())
		run()
	}) {
		close(j.Decided)
		close(j.Ended)
	}
}

// End tells how a move has ended. Whoever asks for a key of it is sent to its owner from now on.
func (m *Migrations) End(id string, handed bool, reason string) {
	j := m.Find(id)
	if j == nil || j.over() {
		return
	}
	switch {
	case handed:
		j.enter(moveDone, "")
	case reason == CancelledByUser:
		j.enter(moveCancelled, "")
	default:
		j.enter(moveFailed, reason)
	}
	j.handedOver = handed
	close(j.Decided)
	if cut := j.Disconnect.Load(); cut != nil {
		(*cut)()
	}
}

// CancelledByUser is the reason of a move that CANCELSLOTMIGRATIONS has ended.
const CancelledByUser = "cancelled by a user"

// Find gives the job of a move, nil if this node has no part in it.
func (m *Migrations) Find(id string) *MigrationJob {
	m.Mu.Lock()
	defer m.Mu.Unlock()
	if i := slices.IndexFunc(m.Jobs, func(j *MigrationJob) bool { return j.ID == id }); i >= 0 {
		return m.Jobs[i]
	}
	return nil
}

// open are the moves that have not been decided.
func (m *Migrations) open() (ids []string) {
	m.Mu.Lock()
	defer m.Mu.Unlock()
	for _, j := range m.Jobs {
		if !j.over() {
			ids = append(ids, j.ID)
		}
	}
	return ids
}

// over tells that the move has been decided.
func (j *MigrationJob) over() bool {
	select {
	case <-j.Decided:
		return true
	default:
		return false
	}
}

// proposalRetry is how often the cluster is asked for a decision: while it has no majority there is none.
const proposalRetry = time.Second

// conclude asks for the decision until it is there; false: the server stops.
func (j *MigrationJob) conclude(ask func()) bool {
	for stopping := j.Owner.node.data.Stopping(); ; {
		if !j.over() && !j.Owner.node.data.Closing() {
			ask()
		}
		select {
		case <-j.Decided:
			return true
		case <-stopping:
			return false
		case <-time.After(proposalRetry):
		}
	}
}

// onEnd says how to end the connection to the other side when the move is decided.
func (j *MigrationJob) onEnd(cut func()) {
	j.Disconnect.Store(&cut)
	if j.over() {
		cut()
	}
}

// pending is how many bytes are on their way to the target.
func (j *MigrationJob) pending() int64 {
	if to := j.to.Load(); to != nil && !j.over() {
		return int64(to.Stats().OutPending)
	}
	return 0
}

// enter takes note of a state.
func (j *MigrationJob) enter(state, message string) {
	j.Owner.Mu.Lock()
	j.State, j.Message, j.updated = state, message, time.Now()
	j.Owner.Mu.Unlock()
	if j.Owner.Reached != nil {
		j.Owner.Reached(j)
	}
	j.Owner.node.log.Info("Slot migration", "move", j.ID, "slots", j.Ranges, "from", j.Source, "to", j.Target, "state", state, "message", message)
	j.Owner.Breakpoint.halt(state, j.Owner.node.data.Stopping())
}
