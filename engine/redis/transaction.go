// transaction: the requests that a client collects between MULTI and EXEC, and how they are run.

package redis

import (
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// transaction is what MULTI began. It belongs to its client. The words of the requests are copies in chunks; a chunk never moves.
type transaction struct {
	command.Transaction
	chunk    []byte // the newest chunk: its length is used, its capacity not
	broken   bool   // a request was refused: EXEC will be as well
	busy     bool   // that was because of an overdue script
	recorded bool   // the journal has got MULTI
	db       int    // the one in which the next request will be run
	held     int    // bytes the client is charged with
	retained int    // of them, those declared with retainHeap
	roams    bool   // it needs the store to itself: some request looks beyond its keys, or there are manyRequests
	linked   bool   // a request uses the keys that a value links to
	imports  bool   // a request can bring values into reach whose links are unknown when the keys are locked
	saves    bool   // a BGSAVE has been scheduled, which starts before the reply to EXEC
	keys     []core.Key
}

// Chunks grow with what has come; small transactions keep theirs for the next.
const (
	firstChunk = 1 << 10
	mostChunk  = 64 << 10
	keepChunk  = 4 << 10
	keepQueue  = 64
)

// manyRequests is the size from which a transaction would lock nearly every shard, so that listing its keys only costs memory.
const manyRequests = 1 << 15

// queue copies a request for EXEC. If an overdue script holds its keys it is refused, as outside of a transaction.
func (c *client) queue(cmd *command.Row) error {
	t := c.multi
	if c.route.Open.Active() && c.Tx.TryLock(c.Keys) {
		err := c.Routing().CheckKeys(c.Keys)
		c.Tx.Unlock()
		if err != nil {
			return err
		}
	}
	if c.e.scripts.busy.Load() > 0 && c.keptWaiting(cmd) {
		t.busy = true
		return c.e.scripts.busyError()
	}
	t.Words, t.Requests = growQueue(t.Words, len(c.Args)), growQueue(t.Requests, 1)
	for _, a := range c.Args {
		if cap(t.chunk)-len(t.chunk) < len(a) {
			t.chunk = make([]byte, 0, max(min(2*cap(t.chunk), mostChunk), firstChunk, len(a)))
			t.hold(c, cap(t.chunk))
		}
		at := len(t.chunk)
		t.chunk = append(t.chunk, a...)
		t.Words = append(t.Words, t.chunk[at:len(t.chunk):len(t.chunk)])
	}
	t.Requests = append(t.Requests, command.Queued{Cmd: cmd, Words: len(c.Args)})
	t.hold(c, len(c.Args)*wordBytes+queuedBytes)
	if needsWholeStore(cmd, c.Args) || len(t.Requests) > manyRequests && !c.e.cluster.On { // a slot migration needs the keys
		t.roams = true
	}
	t.linked = t.linked || cmd.Flags&command.Linked != 0
	t.imports = t.imports || cmd.Flags&(command.Selects|command.Restores) != 0
	if t.linked && t.imports && !c.e.cluster.On { // in a cluster, links stay within a slot
		t.roams = true
	}
	if cmd.Flags&command.Selects != 0 {
		if db, err := c.DbIndex(c.Args[1], command.ErrNotInt); err == nil {
			t.db = db
		}
	}
	c.public.queued.Add(1)
	c.Status("QUEUED")
	return nil
}

// growQueue makes room for n more elements. Past a few hundred, append grows by a quarter and leaves four times the
// final size behind as garbage; this leaves a third of it, and the unused capacity is not resident until it is written.
func growQueue[E any](list []E, n int) []E {
	const mostAdded = 4 << 20
	if cap(list)-len(list) >= n || len(list) < 4*keepQueue {
		return list
	}
	added := max(min(3*len(list), mostAdded), len(list)/4, n)
	return append(make([]E, 0, len(list)+added), list...)
}

// keptWaiting tells whether the current request would have to wait: for its keys, or, if it needs more than these, for anything that is locked for long.
func (c *client) keptWaiting(cmd *command.Row) bool {
	if needsWholeStore(cmd, c.Args) {
		return true
	}
	c.findKeys(cmd)
	return slices.ContainsFunc(c.Keys, c.e.store.HeldLong)
}

// What a word and a request cost beside their bytes.
const (
	wordBytes   = 24
	queuedBytes = 16
)

// hold charges the client with bytes that are kept until its transaction ends.
func (t *transaction) hold(c *client, n int) {
	t.held += n
	c.hold(n)
	if t.held-t.retained >= retainStep {
		retainHeap(int64(t.held - t.retained))
		t.retained = t.held
	}
}

const (
	retainStep  = 1 << 20  // smaller transactions do not touch the process-wide counter
	releaseFrom = 16 << 20 // a transaction this large is worth a garbage collection at its end
)

// needsWholeStore tells that a request may look at keys that it does not name, so that locking its keys is not enough.
func needsWholeStore(cmd *command.Row, args [][]byte) bool {
	return !cmd.HasKeys() && cmd.Flags&command.Free == 0 || cmd.Flags&command.OwnLocks != 0 || cmd.Roams != nil && cmd.Roams(args)
}

// refused remembers that a request will be missing, and gives EXEC's own refusal its form.
func (c *client) refused(cmd *command.Row, err error) error {
	if _, is := err.(command.Redirection); is && cmd == c.e.table.Exec { //nolint:errorlint // it is never wrapped
		c.discard()
		return err
	}
	if cmd == c.e.table.Exec {
		c.discard()
		return command.Errorf("EXECABORT Transaction discarded because of: %s", strings.TrimPrefix(err.Error(), "ERR "))
	}
	if c.multi != nil {
		c.multi.broken = true
	}
	return err
}

// discard ends the transaction and its watch.
func (c *client) discard() {
	c.unwatch()
	if t := c.multi; t != nil {
		c.multi = nil
		c.public.queued.Store(0)
		c.hold(-t.held)
		if t.retained > 0 {
			retainHeap(-int64(t.retained))
		}
		if t.held >= releaseFrom {
			t.Requests, t.Words, t.keys = nil, nil, nil // the caller may still refer to t
			c.e.releaseHeap()
			return
		}
		t.held, t.retained = 0, 0
		if cap(t.Requests) <= keepQueue && cap(t.Words) <= 4*keepQueue && cap(t.chunk) <= keepChunk {
			clear(t.Words)
			clear(t.keys)
			*t = transaction{Transaction: command.Transaction{Requests: t.Requests[:0], Words: t.Words[:0]}, chunk: t.chunk[:0], keys: t.keys[:0]}
			c.e.transactions.Put(t)
		}
	}
}

// unwatch forgets the watched keys.
func (c *client) unwatch() {
	if c.watch != nil {
		c.e.watching.Add(-1)
		c.e.watchedKeys.Add(int64(-c.watch.Keys()))
		c.hold(-c.watch.Bytes())
		c.e.store.Unwatch(c.watch)
		c.watch = nil
		c.public.watch.Store(nil)
		c.public.watched.Store(0)
	}
}

// execute is EXEC: it runs the requests, unless one was refused or a watched key has changed.
func (t *transaction) execute(c *client) error {
	switch {
	case t.busy && c.e.scripts.busy.Load() > 0:
		return errHeld
	case t.broken:
		return errExecAbort
	case c.watch != nil && c.watch.Broken():
		c.NullArray()
		return nil
	}
	if err := t.makeRoom(c); err != nil {
		return c.refused(c.Cmd, err)
	}
	return t.run(c)
}

// makeRoom evicts what the writes need, before anything is locked.
func (t *transaction) makeRoom(c *client) error {
	if err := t.admitQuotas(c); err != nil {
		return err
	}
	if c.e.store.MaxMemory() <= 0 {
		return nil
	}
	outer, need, denied := c.Args, 0, false
	rest := t.Words
	for _, q := range t.Requests {
		if c.Args, rest = rest[:q.Words], rest[q.Words:]; q.Cmd.Flags&command.Write != 0 {
			need += c.estimate(q.Cmd)
			denied = denied || q.Cmd.Flags&command.DenyOOM != 0
		}
	}
	c.Args = outer
	if need > 0 && !c.fit(int64(need)) && denied {
		return command.ErrOOM
	}
	return nil
}

// run executes the requests, all or (when a watched key has changed) none, as one step for everybody else: under the locks of
// all their keys and the watched ones, or with the store to itself where a request looks further.
func (t *transaction) run(c *client) error {
	if t.roams {
		return c.alone(func() { t.runLocked(c) })
	}
	if err := t.lock(c); err != nil {
		return err
	}
	if c.route.Open.Active() {
		if err := c.Routing().CheckKeys(t.keys); err != nil {
			c.Tx.Unlock()
			return c.refused(c.e.table.Exec, err)
		}
	}
	t.runLocked(c)
	c.Tx.Unlock()
	return nil
}

// lock locks all keys of the requests and the watched ones; errHeld: nothing is locked.
func (t *transaction) lock(c *client) error {
	t.keys = slices.Grow(t.keys[:0], len(t.Requests)) // most requests have one key
	t.addKeys(c, command.Write)
	changed := len(t.keys)
	t.addKeys(c, 0)
	if c.watch != nil {
		t.keys = c.watch.Append(t.keys)
	}
	if len(t.keys) > 0 && (!c.Tx.TryLock(t.keys) || c.Tx.StepBack(c.DB, t.keys[:changed])) {
		return errHeld
	}
	if t.linked {
		return c.LockLinked(t.keys, changed > 0)
	}
	return nil
}

// addKeys adds the keys of the requests that write, or of those that do not, to keys.
func (t *transaction) addKeys(c *client, writes command.Flags) {
	rest := t.Words
	for _, q := range t.Requests {
		if q.Cmd.Flags&command.Write == writes {
			for walk := q.Cmd.WalkKeys(rest[:q.Words]); walk.Next(); {
				t.keys = append(t.keys, c.e.store.Key(rest[walk.Arg]))
			}
		}
		rest = rest[q.Words:]
	}
}

// runLocked is run with everything locked.
func (t *transaction) runLocked(c *client) {
	if c.watch != nil && !c.Tx.Kept(c.watch) {
		c.NullArray()
		return
	}
	c.W.Out = slices.Grow(c.W.Out, 8*len(t.Requests)) // a short reply each
	c.Array(len(t.Requests))
	outer, exec, began := c.Args, c.Cmd, c.run.start
	c.run.start = c.e.clock() // waiting for the locks is EXEC's
	c.DenyBlocking, t.Running = true, true
	c.Tx.BeginGroup()
	rest := t.Words
	for _, q := range t.Requests {
		if c.run.n > 0 && c.run.cmd != q.Cmd {
			c.endRun(c.run.n == 1)
		}
		c.Args, c.Cmd = slices.Clip(rest[:q.Words]), q.Cmd
		rest = rest[q.Words:]
		mark := len(c.W.Out)
		err := c.permit(q.Cmd)
		if err == nil {
			err = c.checkOverdraft(q.Cmd)
		}
		if err == nil {
			c.findKeys(q.Cmd)
			if err = c.perform(q.Cmd); err != nil {
				c.W.Out = c.W.Out[:mark]
				c.st.row(q.Cmd.ID).failed.Add(1)
			}
			if c.e.alert.Load()&command.AlertMonitor != 0 {
				c.show(q.Cmd, "", err != nil)
			}
			c.timed(q.Cmd, 0, len(c.W.Out)-mark)
		}
		if err != nil {
			c.fail(err)
		}
	}
	if c.run.n > 0 {
		c.endRun(c.run.n == 1)
	}
	if t.recorded {
		c.Tx.Record(c.DB, wordEXEC)
	}
	c.Tx.EndGroup()
	c.DenyBlocking, t.Running = false, false
	if c.Tx.Ready() {
		c.serve()
	}
	c.Args, c.Cmd, c.Dirty = outer, exec, 0
	c.run.start = began // EXEC's own time is that of all
}

// The journal's words around a transaction.
var (
	wordMULTI = [][]byte{[]byte("MULTI")}
	wordEXEC  = [][]byte{[]byte("EXEC")}
)
