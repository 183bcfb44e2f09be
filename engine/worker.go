// Worker: what a thread lends to the session it is running.

package engine

import (
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/internal/budget"
)

const (
	outFlush = 64 << 10  // Out is written when it has grown to this
	outFirst = 80 << 10  // capacity of a fresh Out: a flush plus one ordinary reply
	outKeep  = 512 << 10 // a larger Out is given back after use
)

// sendAfter is how long a pipeline is worked on before its client gets the replies that are there: it can go on with them meanwhile. BullMQ, which adds 100 jobs at a
// time by scripts, does a quarter more of them in a second.
const sendAfter = 200 * time.Microsecond

// Worker is what a loop lends to the session it is running: the transaction, the reply buffer and scratch space.
// All of it belongs to the worker; a session keeps nothing of it between calls of Feed.
type Worker struct {
	Tx      *core.Tx
	Out     []byte        // replies of the connection being fed; append only
	Keys    []core.Key    // scratch for the keys of one command
	Args    [][]byte      // scratch for the arguments of one command
	Scratch []byte        // scratch for the bytes of one command
	Ahead   []core.Wanted // scratch for what the requests after the current one name
	Serial  int           // small number of the worker, for sharded counters

	// A reading of the clock costs a session as much as a look at a key. So it may leave here when its last request had ended, for the next one: Follows tells that this
	// one begins there, with hardly anything in between.
	Ended   time.Duration
	Follows bool

	loop bool // made by a server: its clients wait for what is in Out
	due  bool // Out is to be sent though it is short
	trim *trimmer
	area *area // where Out lies on a loop, so that a long reply grows in place; nil: on the heap

	reserved *budget.Reservation // for Out; see HoldUntilSent

	sent   int   // Out[:sent] has been sent by Conn.FinishReply, and its contents are undefined
	writes int64 // system calls of FinishReply that no loop has counted yet
}

// Full reports that Out should be written before the session goes on: it has grown to about 64 KB, or the session has worked for a while.
func (w *Worker) Full() bool { return len(w.Out) >= outFlush || w.due }

// Worked says how long the present Feed has worked by now, with more requests to come.
func (w *Worker) Worked(d time.Duration) { w.due = w.due || w.loop && d > sendAfter }

// Yield makes Full true, so that Feed returns after the current request.
func (w *Worker) Yield() { w.due = w.due || w.loop }

// newWorker makes a worker of its own; Tx is nil when the server has no store.
func (s *Server) newWorker() *Worker {
	w := &Worker{Out: make([]byte, 0, outFirst), Serial: int(s.workers.Add(1) - 1), trim: &s.trim, loop: true}
	if s.store != nil {
		w.Tx = s.store.NewTx()
	}
	return w
}

// makeOut gives the worker an empty reply buffer, in an area if that is wanted and there is one.
func (w *Worker) makeOut(inArea bool) {
	if inArea {
		if w.area = newArea(areaTide + areaStep); w.area != nil {
			w.area.markTide()
			w.Out = w.area.all[:0]
			return
		}
	}
	w.Out = make([]byte, 0, outFirst)
}

// reset empties the reply buffer for the next connection and gives back what one huge reply made of it.
func (w *Worker) reset() {
	w.due, w.sent = false, 0
	if w.reserved != nil {
		w.releaseReply()
	}
	if w.area != nil {
		w.area.ebb()
		w.Out = w.area.all[:0]
		return
	}
	if cap(w.Out) > outKeep {
		w.trim.dropped(int64(cap(w.Out)))
		w.Out = make([]byte, 0, outFirst)
		return
	}
	w.Out = w.Out[:0]
}

// forget lets go of a large request that the last commands' arguments still point into.
func (w *Worker) forget() {
	clear(w.Args[:cap(w.Args)])
	clear(w.Keys[:cap(w.Keys)])
	clear(w.Ahead[:cap(w.Ahead)])
}

// discard gives up what a panic left behind. The worker must not be used again.
func (w *Worker) discard() {
	w.reserved.Release()
	if w.Tx != nil {
		w.Tx.Abandon()
	}
	if w.area != nil { // the session may still look at it: the addresses stay
		discardBytes(w.area.all)
	}
}
