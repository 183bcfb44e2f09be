// Migrations: this node's view of the atomic slot migrations that it takes part in.

package clusternode

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
)

// migrationCommitter commits the outcome of a migration to the cluster state.
type migrationCommitter interface {
	// Handover assigns the slots of a migration to its target, in one log entry. An error means that the migration has
	// been aborted and the source keeps the slots.
	Handover(move string) error
	// Fail aborts a migration.
	Fail(move, reason string)
}

// Migrations runs this node's side of slot migrations. The cluster state determines which migrations exist and how each
// ends.
//
// The target connects to the source and receives a snapshot of the slots followed by their changes, like a replica, but
// as commands and for these slots only (migration_source.go, migration_target.go). Imported keys are hidden until the
// target owns the slots: see core.Store.SetAside. When little is left to send, the source pauses writes to the slots
// (Host.HoldSlots), the target receives the rest, and one Raft log entry assigns it all the slots atomically. Neither
// side acts on assumptions about the other: writes resume, on one side or the other, only once that entry or the one
// that aborts the migration has been applied.
type Migrations struct {
	node       *Node
	Committer  migrationCommitter    // set before the first migration
	Reached    func(j *MigrationJob) // test hook, called on every state change; may be nil
	Breakpoint breakpoint
	BatchBytes int64 // SlotBatchBytes, less in tests

	Mu       sync.Mutex      // guards the fields below; not taken with shards locked
	Jobs     []*MigrationJob // newest first, including finished jobs
	obsolete core.Slots      // slots whose keys are to be removed
	Removing bool            // RemoveObsolete is running
	Current  int             // the slot that RemoveObsolete is emptying; only that goroutine changes it
	awaited  int             // the slot to empty next, because Vacate waits for it; NoSlot: any
}

// Migration describes a migration as recorded in the cluster state.
type Migration struct {
	ID             string
	Slots          core.Slots
	Ranges         string // Slots as text
	Source, Target string // node ids
	Host           string // address of the source
	Port           int
}

// MigrationJob is this node's side of a migration. One goroutine owns it, and exits once the outcome is committed.
type MigrationJob struct {
	Migration
	Owner   *Migrations
	Exports bool // this node is the source

	Decided    chan struct{} // closed when the outcome is committed
	handedOver bool          // the target owns the slots; set before Decided is closed
	Ended      chan struct{} // closed when the goroutine has exited

	targetConns chan *engine.Conn           // source only: delivers the target's connection
	acked       chan struct{}               // source only: signals an acknowledgement from the target
	lastAck     atomic.Int64                // sequence number of the last acknowledged GETACK
	to          atomic.Pointer[engine.Conn] // source only: the target's connection
	Disconnect  atomic.Pointer[func()]      // closes the connection to the peer

	importing bool // the imported keys are hidden; guarded by Owner.Mu

	// For CLUSTER GETSLOTMIGRATIONS. Owner.Mu guards them, except lastAckTime.
	created, updated time.Time
	lastAckTime      atomic.Int64 // Unix seconds
	State            string
	Message          string
}

// The states of a job, named as in Valkey.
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

// maxJobHistory is how many migrations GETSLOTMIGRATIONS lists.
const maxJobHistory = 1000

func (m *Migrations) init(node *Node) {
	m.node, m.Committer, m.BatchBytes, m.Current, m.awaited = node, node, SlotBatchBytes, NoSlot, NoSlot
}

// Begin starts this node's job for a migration that the cluster has committed.
func (m *Migrations) Begin(move Migration, exports bool) {
	now := time.Now()
	j := &MigrationJob{Migration: move, Owner: m, Exports: exports, Decided: make(chan struct{}), Ended: make(chan struct{}), targetConns: make(chan *engine.Conn, 1), acked: make(chan struct{}, 1), created: now, updated: now, State: moveConnecting}
	j.lastAckTime.Store(now.Unix())
	m.Mu.Lock()
	defer m.Mu.Unlock()
	m.Jobs = slices.Insert(m.Jobs, 0, j)
	for i := len(m.Jobs) - 1; i > 0 && len(m.Jobs) > maxJobHistory; i-- {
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

// End records the committed outcome of a migration. From now on, requests for its keys are routed to their owner.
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
	if handed && j.Exports { // hides the keys before the job lets them expire again
		m.Drop(&j.Slots)
	}
	j.handedOver = handed
	close(j.Decided)
	if disconnect := j.Disconnect.Load(); disconnect != nil {
		(*disconnect)()
	}
}

// CancelledByUser is the failure reason of a migration that CANCELSLOTMIGRATIONS has aborted.
const CancelledByUser = "cancelled by a user"

// Find returns the job of a migration, or nil if this node is not involved in it.
func (m *Migrations) Find(id string) *MigrationJob {
	m.Mu.Lock()
	defer m.Mu.Unlock()
	if i := slices.IndexFunc(m.Jobs, func(j *MigrationJob) bool { return j.ID == id }); i >= 0 {
		return m.Jobs[i]
	}
	return nil
}

// open returns the ids of the migrations that have no outcome yet.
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

// over reports whether the outcome has been committed.
func (j *MigrationJob) over() bool {
	select {
	case <-j.Decided:
		return true
	default:
		return false
	}
}

// proposalRetry is the interval between proposals of an outcome, which cannot be committed without a quorum.
const proposalRetry = time.Second

// awaitOutcome calls ask, which proposes an outcome, until one is committed. It returns false if the server stops
// first.
func (j *MigrationJob) awaitOutcome(ask func()) bool {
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

// onEnd registers the function that closes the connection to the peer once the outcome is committed.
func (j *MigrationJob) onEnd(disconnect func()) {
	j.Disconnect.Store(&disconnect)
	if j.over() {
		disconnect()
	}
}

// pending returns the number of bytes queued for the target.
func (j *MigrationJob) pending() int64 {
	if to := j.to.Load(); to != nil && !j.over() {
		return int64(to.Stats().OutPending)
	}
	return 0
}

// enter records a state change.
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
