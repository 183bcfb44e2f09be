// The memory budget of a running script.
//
// Scripts cannot be rolled back, so script-memory-limit applies only while stopping one changes nothing. Later the only
// limit is the memory that exists: an error is then the lesser evil, because the kernel would kill the whole server.

package redis

import (
	"fmt"
	"os"
	"runtime/debug"
	"time"

	"github.com/cachesrv/cachesrv/config/cgroup"
)

const (
	// budgetStep is how far, at most, a limit is extended at a time. Free memory changes while a script runs, not least by its writes.
	budgetStep = 64 << 20
	// budgetFloor is what any script gets without a check for free memory.
	budgetFloor = 8 << 20
	// mostReserve bounds the tenth of the machine's memory that scripts leave alone.
	mostReserve = 256 << 20
	// unknownSpare stands in for the free memory on systems that do not report it.
	unknownSpare = 4 << 30
)

// spareMemory is how much the Go heap can still grow.
func spareMemory() int64 {
	heap := readHeap()
	inUse := int64(heap.Sys - heap.HeapIdle)
	spare := unknownSpare - inUse
	if total := cgroup.Available(os.DirFS("/")); total > 0 {
		spare = total - min(total/10, mostReserve) - residentBytes()
	}
	// A limit that the program has set itself stands for a resource limit, at which allocation fails. GOMEMLIMIT is only a goal.
	if os.Getenv("GOMEMLIMIT") == "" {
		spare = min(spare, debug.SetMemoryLimit(-1)-inUse)
	}
	return spare
}

// initialLimit is what a script may hold before Extend is asked.
func (s *scripting) initialLimit() int64 {
	floor := min(budgetFloor, s.e.shared.Working.Size()/4)
	if limit := s.limit.Int(); limit > 0 {
		return min(limit, floor)
	}
	return floor
}

// scriptCopies is how often the reply of a script's command is in memory: as bytes, as Lua values, and in the script's reply.
const scriptCopies = 3

// reserve makes the script's share of the working memory at least total bytes. Waiting does not make it overdue.
func (r *runner) reserve(total int64) {
	c := r.c
	if total <= r.reserved || c.conn == nil || c.Tx.Replays() {
		return
	}
	r.reserved = total
	paused, since := r.timer != nil && r.timer.Stop(), time.Now()
	r.reserving.Add(1)
	c.reserveAtomic(total)
	r.reserving.Add(-1)
	if r.waited += time.Since(since); paused {
		r.timer.Reset(time.Duration(r.threshold.Int())*time.Millisecond + r.waited - time.Since(r.began))
	}
}

// awaitTurn postpones a script while another one waits for working memory. That one holds what it has allocated so far,
// so any number of them would add up.
func (r *runner) awaitTurn() error {
	if r.reserving.Load() > 0 {
		return r.c.AwaitWorkingTurn()
	}
	return r.c.AwaitTurn()
}

// Kept implements script.Host. Neither the script's pending journal records nor the buffers of clients are its own memory.
func (r *runner) Kept() int64 { return r.c.Tx.Grouped() + r.e.store.Foreign() }

// committed reports that stopping the script would leave a change half done: its own, its transaction's, or one that is
// being replayed.
func (r *runner) committed() bool {
	return r.written.Load() || r.c.multi != nil && r.c.multi.Running || r.c.Tx.Replays()
}

// Extend implements script.Budget.
func (r *runner) Extend(held, more int64) (int64, error) {
	r.extended = r.extended || held > 2*budgetStep || more > 2*budgetStep
	// Tables and buffers grow by doubling, so the next allocation can be a large part of what is held already.
	ceiling := int64(budgetFloor)
	if held+more > budgetFloor/2 {
		ceiling = max(ceiling, held/2+r.spare())
	}
	limit := r.limit.Int()
	if limit > 0 && limit <= ceiling && !r.committed() {
		if more > limit-held {
			return 0, fmt.Errorf("the script needs more than script-memory-limit (%s) and has changed nothing", human(limit))
		}
		ceiling = limit
	}
	switch {
	case more <= ceiling-held:
		limit := min(ceiling, held+more+min(held/2+more/2, budgetStep))
		r.reserve(limit)
		return limit, nil
	case r.written.Load():
		return 0, fmt.Errorf("the server has only %s available for the script; its writes so far remain", human(ceiling))
	}
	return 0, fmt.Errorf("the server has only %s available for the script, which has changed nothing", human(ceiling))
}

// charge counts the bytes of cached scripts and functions against maxmemory.
func (s *scripting) charge(n int64) {
	s.e.store.AddForeign(n)
	retainHeap(n)
}
