// slotMoves: slots on their way from one node of a cluster to another, as this node knows them.

package redis

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
)

// What the cluster's decision offers to those who move slots.
type slotDecision interface {
	// Handover gives the slots of a move to its target, in one entry of the log. An error says that the move has been called off: the source keeps them.
	Handover(move string) error
	// Fail calls a move off.
	Fail(move, reason string)
}

// slotMoves belongs to the engine. The cluster decides which moves there are and how each ends; here is what a node does for them.
//
// The target connects to the source and gets a snapshot of the slots and then their changes, like a replica, but as commands and of these slots alone (slotmove_source.go,
// slotmove_target.go). What it has of them is aside until they are its own: see core.SetAside. When little is left, requests that write to the slots wait on the source
// (slotmove_hold.go), the target gets the rest, and one entry of the cluster's log gives it all slots of the move at once. Neither side goes by what it believes about the other: writes go on,
// here or there, when that entry, or the one that calls the move off, is known.
type slotMoves struct {
	e        *Engine
	decision slotDecision     // set before the first move
	reached  func(j *slotJob) // told of every new state: tests; nil
	stop     moveStop
	atOnce   int64 // slotsAtOnce, less in tests

	mu       sync.Mutex // guards what follows; not taken with shards locked
	jobs     []*slotJob // newest first, those that have ended included
	doomed   core.Slots // what lies there is to be removed
	removing bool       // somebody is at it
	at       int        // the slot that he empties; only he changes it
	awaited  int        // the one that comes next, since somebody waits for that; noSlot: any
}

// slotMove is a move as the cluster has it.
type slotMove struct {
	id             string
	slots          core.Slots
	ranges         string // the same as text
	source, target string // ids of nodes
	host           string // where the source is
	port           int
}

// slotJob is this node's part in a move: it belongs to one goroutine, which ends when the cluster has decided.
type slotJob struct {
	slotMove
	m       *slotMoves
	exports bool // this is the source

	decided chan struct{} // closed when the move has ended
	handed  bool          // with its slots at the target; set before that
	ended   chan struct{} // closed when the goroutine has

	visitors chan *engine.Conn           // the source's: the target has come
	news     chan struct{}               // the source's: the target has answered
	answered atomic.Int64                // the last question that it has
	to       atomic.Pointer[engine.Conn] // the source's: the target's connection
	cut      atomic.Pointer[func()]      // ends the connection to the other side

	arriving bool // what has come is aside; the moves' mu guards it

	// For CLUSTER GETSLOTMIGRATIONS. The moves' mu guards them, but for heard.
	created, updated time.Time
	heard            atomic.Int64 // Unix seconds
	state            string
	message          string
}

// The states of a job, in the words of valkey.
const (
	moveConnecting = "connecting"
	moveWaits      = "waiting-to-snapshot"
	moveSnapshot   = "snapshotting"
	moveStreams    = "replicating"
	movePaused     = "failover-paused"
	moveGranted    = "failover-granted"
	moveReceives   = "receiving-snapshot"
	moveFollows    = "waiting-for-paused"
	moveRequested  = "failover-requested"
	moveDone       = "success"
	moveCancelled  = "cancelled"
	moveFailed     = "failed"
)

// keptJobs is how many moves GETSLOTMIGRATIONS shows.
const keptJobs = 1000

func (m *slotMoves) init(e *Engine) {
	m.e, m.decision, m.atOnce, m.at, m.awaited = e, &e.cluster, slotsAtOnce, noSlot, noSlot
}

// begin takes this node's part in a move that the cluster has begun.
func (m *slotMoves) begin(move slotMove, exports bool) {
	now := time.Now()
	j := &slotJob{slotMove: move, m: m, exports: exports, decided: make(chan struct{}), ended: make(chan struct{}), visitors: make(chan *engine.Conn, 1), news: make(chan struct{}, 1), created: now, updated: now, state: moveConnecting}
	j.heard.Store(now.Unix())
	m.mu.Lock()
	defer m.mu.Unlock()
	m.jobs = slices.Insert(m.jobs, 0, j)
	for i := len(m.jobs) - 1; i > 0 && len(m.jobs) > keptJobs; i-- {
		if m.jobs[i].over() {
			m.jobs = slices.Delete(m.jobs, i, i+1)
		}
	}
	run := j.receive
	if exports {
		run = j.send
	}
	if !m.e.data.Start("slot migration", func() {
		defer close(j.ended)
		m.stop.halt(moveConnecting, m.e.data.Stopping())
		run()
	}) {
		close(j.decided)
		close(j.ended)
	}
}

// end tells how a move has ended. Whoever asks for a key of it is sent to its owner from now on.
func (m *slotMoves) end(id string, handed bool, reason string) {
	j := m.find(id)
	if j == nil || j.over() {
		return
	}
	switch {
	case handed:
		j.enter(moveDone, "")
	case reason == cancelledByUser:
		j.enter(moveCancelled, "")
	default:
		j.enter(moveFailed, reason)
	}
	j.handed = handed
	close(j.decided)
	if cut := j.cut.Load(); cut != nil {
		(*cut)()
	}
}

// cancelledByUser is the reason of a move that CANCELSLOTMIGRATIONS has ended.
const cancelledByUser = "cancelled by a user"

// find gives the job of a move, nil if this node has no part in it.
func (m *slotMoves) find(id string) *slotJob {
	m.mu.Lock()
	defer m.mu.Unlock()
	if i := slices.IndexFunc(m.jobs, func(j *slotJob) bool { return j.id == id }); i >= 0 {
		return m.jobs[i]
	}
	return nil
}

// open are the moves that have not been decided.
func (m *slotMoves) open() (ids []string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, j := range m.jobs {
		if !j.over() {
			ids = append(ids, j.id)
		}
	}
	return ids
}

// over tells that the move has been decided.
func (j *slotJob) over() bool {
	select {
	case <-j.decided:
		return true
	default:
		return false
	}
}

// askAgain is how often the cluster is asked for a decision: while it has no majority there is none.
const askAgain = time.Second

// conclude asks for the decision until it is there; false: the server stops.
func (j *slotJob) conclude(ask func()) bool {
	for stopping := j.m.e.data.Stopping(); ; {
		if !j.over() && !j.m.e.data.Closing() {
			ask()
		}
		select {
		case <-j.decided:
			return true
		case <-stopping:
			return false
		case <-time.After(askAgain):
		}
	}
}

// hangUpWith says how to end the connection to the other side when the move is decided.
func (j *slotJob) hangUpWith(cut func()) {
	j.cut.Store(&cut)
	if j.over() {
		cut()
	}
}

// pending is how many bytes are on their way to the target.
func (j *slotJob) pending() int64 {
	if to := j.to.Load(); to != nil && !j.over() {
		return int64(to.Stats().OutPending)
	}
	return 0
}

// enter takes note of a state.
func (j *slotJob) enter(state, message string) {
	j.m.mu.Lock()
	j.state, j.message, j.updated = state, message, time.Now()
	j.m.mu.Unlock()
	if j.m.reached != nil {
		j.m.reached(j)
	}
	j.m.e.log.Info("Slot migration", "move", j.id, "slots", j.ranges, "from", j.source, "to", j.target, "state", state, "message", message)
	j.m.stop.halt(state, j.m.e.data.Stopping())
}
