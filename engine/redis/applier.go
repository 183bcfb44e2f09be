// Applier: executes recorded commands from an append-only file, a primary, or the source of a slot migration.

package redis

import (
	"errors"
	"fmt"
	"net"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/redis/acl"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/replay"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// Applier replays a stream of recorded commands, given as bytes (Feed) or already parsed (Run), with the same effect on
// the data as where they were recorded. Clients may be served concurrently: each command is atomic for them, and so is
// everything between MULTI and EXEC. It triggers neither expiry nor eviction, because the stream contains those
// deletions. It belongs to one goroutine.
//
// Positions are byte offsets in the stream.
type Applier struct {
	replay.Result

	// Unknown is called for unknown commands, which are then skipped. If it is nil, they end the stream.
	Unknown func(at int64, why error)

	// Wrong is called for commands that return an error. It may be nil.
	Wrong func(at int64, name string, why error)

	// Strict makes any command that fails end the stream. Applied then stays before it, or before its transaction.
	Strict bool

	// Seen is called for non-data commands, such as PING and REPLCONF GETACK, once everything before them has been
	// applied. It may be nil.
	Seen func(words [][]byte)

	// Idle is called for ranges of the stream that changed no data: non-data commands and Pub/Sub messages. It may be
	// nil.
	Idle func(from, to int64)

	// Counts includes the applied commands in the statistics, the slow log and MONITOR, as on a replica.
	Counts bool

	c    *client
	late bool // skip Pub/Sub messages: they were delivered when they were recorded

	fit *core.Fitter // of an append-only file at startup, else nil: see applier_evicted.go

	group  *transaction     // the commands queued since MULTI; nil outside a transaction
	later  []replay.Command // those of the window after the current one
	inside int              // commands since the store was entered

	parser resp.Parser // used by Feed
	window [replay.Window]replay.Command
}

// NewApplier returns an Applier for a stream that has been applied up to the given offset.
func (e *Engine) NewApplier(applied int64) *Applier {
	c := e.internalClient()
	e.authorize(c)
	c.awaitsTier()
	c.Tx.Replay(true)
	return &Applier{c: c, Result: replay.Result{Applied: applied}}
}

// authorize grants an internal client all permissions.
func (e *Engine) authorize(c *client) {
	c.conn = &engine.Conn{}
	c.authed, c.settled, c.entered, c.DenyBlocking = true, true, true, true
	c.public.user.Store(acl.NewBook(e.users.Commands()).Default)
}

// From sets the sender of the stream, as MONITOR and the slow log show it. The returned connection counts the commands.
func (a *Applier) From(peer net.Addr) *engine.Conn {
	a.c.conn = engine.ConnOf(peer)
	return a.c.conn
}

// RecordedAt sets when the following commands were recorded, in Unix ms. Their relative times count from then. 0 means
// unknown: they count from now.
func (a *Applier) RecordedAt(ms int64) { a.c.Tx.RecordedAt(ms) }

// Select sets the database in which the stream continues.
func (a *Applier) Select(db int) { a.c.selectDB(db) }

// Database returns the stream's selected database.
func (a *Applier) Database() int { return a.c.DB }

// Outcome returns the result of the replay so far.
func (a *Applier) Outcome() replay.Result { return a.Result }

// mostInside is how many commands run before other goroutines get a chance to lock the whole store.
const mostInside = 1000

// Run executes up to replay.Window commands in order. After an error, a *replay.Error or errClosing, the stream cannot
// continue.
func (a *Applier) Run(list []replay.Command) error {
	err := engine.Catch("applier", a.c.e.log, func() error { return a.run(list) })
	if errors.Is(err, engine.ErrPanic) {
		a.c.Tx.Abandon()
		a.inside = 0
		return &replay.Error{At: a.Applied, Why: err}
	}
	return err
}

func (a *Applier) run(list []replay.Command) error {
	a.lookAhead(list)
	if a.Counts {
		a.c.run.start = a.c.e.clock()
		defer a.accountForRest()
	}
	for i := range list {
		if a.inside > mostInside {
			a.Rest()
		}
		if a.inside++; a.inside == 1 {
			a.c.Tx.Enter()
		}
		a.later = list[i+1:]
		if err := a.one(&list[i]); err != nil {
			a.Rest()
			return err
		}
		a.c.ahead = a.c.ahead[min(1, len(a.c.ahead)):]
	}
	if a.inside > 0 {
		a.c.Tx.Spill()
		return a.fit.Fit(a.c.Tx)
	}
	return nil
}

// begins accounts for the preceding run of commands if cmd is a different command.
func (a *Applier) begins(cmd *command.Row) {
	if a.c.run.cmd != cmd {
		a.accountForRest()
	}
}

// accountForRest accounts for what ran since the clock was read.
func (a *Applier) accountForRest() {
	if a.c.run.n > 0 {
		a.c.endRun(a.c.run.n == 1)
	}
}

// ends counts a command that has just run and feeds it to monitors. request is its size in bytes; its reply is
// discarded.
func (a *Applier) ends(cmd *command.Row, request int) {
	if a.Counts {
		a.show(cmd)
		a.countSlot(cmd, request)
		a.c.timed(cmd, request, 0)
	}
}

func (a *Applier) show(cmd *command.Row) {
	if a.Counts && a.c.e.alert.Load()&command.AlertMonitor != 0 {
		a.c.show(cmd, "", false)
	}
}

// Rest leaves the store. Call it whenever no more input is available.
func (a *Applier) Rest() {
	if a.inside == 0 {
		return
	}
	a.c.Tx.Leave()
	a.inside = 0
	if e := a.c.e; a.c.flushed && !e.data.Progress.On() {
		a.c.flushed = false
		e.data.SaveFlushed()
	}
	if a.c.e.shared.Events.Waiting.Load() {
		a.c.e.shared.Events.Deliver()
	}
}

// Feed executes the complete commands at the start of in, then calls Rest. in continues the stream after the last
// consumed byte. The caller must pass the unconsumed bytes again, followed by more input.
func (a *Applier) Feed(in []byte, at int64) (taken int, err error) {
	defer a.Rest()
	lim := resp.Limits{MaxBulk: command.RecordedBulk}
	for err == nil {
		n := 0
		for n < len(a.window) {
			r := &a.window[n]
			words, used, wrong := a.parser.Next(in[taken:], r.Words, &lim)
			if wrong != nil {
				err = &replay.Error{At: at + int64(taken), Why: wrong}
			}
			if used == 0 || wrong != nil {
				break
			}
			r.Words, r.From, r.To = words, at+int64(taken), at+int64(taken+used)
			if taken += used; len(words) == 0 && n > 0 && len(a.window[n-1].Words) == 0 { // a run of empty lines
				a.window[n-1].To = r.To
			} else {
				n++
			}
		}
		if n == 0 {
			break
		}
		if wrong := a.Run(a.window[:n]); wrong != nil {
			err = wrong
		}
		for i := range a.window[:n] {
			clear(a.window[i].Words) // in belongs to the caller
		}
	}
	return taken, err
}

// Forget discards an incomplete transaction. The stream resumes at Applied.
func (a *Applier) Forget() {
	a.group = nil
	a.c.discard()
}

// one executes a command, or queues it until its transaction is complete.
func (a *Applier) one(r *replay.Command) error {
	c, t := a.c, a.c.e.table
	var cmd *command.Row
	var err error
	if len(r.Words) > 0 {
		cmd, err = t.Recorded(r.Words)
	}
	// Empty lines stand for the gaps in a primary's append-only file, and must become gaps in this server's too.
	if len(r.Words) == 0 || err != nil && a.Strict && aboutSlots(r.Words) {
		if a.group == nil {
			a.idle(r)
			a.Applied = r.To
		}
		return nil
	}
	if err != nil {
		if a.Unknown == nil {
			return &replay.Error{At: r.From, Why: err}
		}
		if a.Unknown(r.From, err); a.group == nil {
			a.Applied = r.To
		}
		return nil
	}
	a.begins(cmd)
	c.Args = r.Words
	size := int(r.To - r.From)
	switch {
	case cmd == t.Multi:
		a.group = c.e.transactions.Get().(*transaction)
		c.multi = a.group
		a.ends(cmd, size)
		return nil
	case cmd == t.Exec:
		began := c.run.start
		err = a.exec(r.From)
		c.Args, c.run.start = r.Words, began // the duration of EXEC covers the whole transaction
		a.ends(cmd, size)
	case cmd.Flags&(command.Write|command.MayReplicate|command.Applied) == 0:
		if cmd.Flags&command.Heartbeat == 0 {
			a.Passed.Add(r.From, cmd.Full)
		}
		a.show(cmd)
		if a.Seen != nil && a.group == nil {
			a.Seen(r.Words)
			a.idle(r)
		}
	case a.late && cmd.Flags&command.PubSub != 0:
	case a.group != nil:
		for c.queue(cmd) != nil { // refused only while a busy script holds the keys
			if err := a.await(); err != nil {
				return err
			}
		}
		return nil
	default:
		err = a.command(cmd, r.From)
		if a.ends(cmd, size); cmd.Flags&command.PubSub != 0 {
			a.idle(r)
		}
	}
	if err == nil && a.group == nil {
		a.Applied = r.To
	}
	return err
}

// aboutSlots recognizes the CLUSTER SETSLOT that a Valkey primary replicates. It changes no data.
func aboutSlots(words [][]byte) bool {
	return len(words) > 1 && command.EqualFold(words[0], "cluster") && command.EqualFold(words[1], "setslot")
}

func (a *Applier) idle(r *replay.Command) {
	if a.Idle != nil {
		a.Idle(r.From, r.To)
	}
}

// command executes a command outside a transaction.
func (a *Applier) command(cmd *command.Row, at int64) error {
	c := a.c
	c.Cmd = cmd
	if a.fit.Evicted() > 0 {
		if skip, err := a.lockAndSkip(cmd); skip || err != nil {
			return err
		}
	}
	for {
		c.W.Out = c.W.Out[:0]
		switch err := c.execute(cmd); {
		case errors.Is(err, errHeld):
			if err := a.await(); err != nil {
				return err
			}
		case err != nil && (a.Strict || isUnreadable(err)): // skipping it would leave other data than the source has
			return failedAt(at, cmd, err)
		case err != nil && cmd.Flags&command.MustApply != 0:
			return &replay.Error{At: at, Why: err}
		default:
			if err != nil {
				a.fails(at, cmd, err)
			}
			return nil
		}
	}
}

func failedAt(at int64, cmd *command.Row, err error) error {
	if cold := new(core.ColdError); errors.As(err, &cold) {
		err = cold.Err // without the key, because health probes show the reason
	}
	return &replay.Error{At: at, Why: fmt.Errorf("%s failed: %w", cmd.Full, err)}
}

func (a *Applier) fails(at int64, cmd *command.Row, err error) {
	a.Failed.Add(at, err)
	if a.Wrong != nil {
		a.Wrong(at, cmd.Full, err)
	}
}

// exec atomically executes the commands queued since MULTI.
func (a *Applier) exec(at int64) error {
	t := a.group
	if t == nil {
		return nil
	}
	a.group = nil
	defer a.c.discard()
	for {
		if t.roams || a.c.replaySpills(t) {
			var err error
			a.c.Tx.Exclusive(func() { err = a.all(t, at) })
			return err
		}
		if t.lock(a.c) == nil {
			defer a.c.Tx.Unlock()
			return a.all(t, at)
		}
		if err := a.await(); err != nil {
			return err
		}
	}
}

// all executes the commands of a transaction. The caller holds all locks that they need.
func (a *Applier) all(t *transaction, at int64) (wrong error) {
	c, rest := a.c, t.Words
	t.Running = true
	c.Tx.BeginGroup()
	for _, q := range t.Requests {
		a.begins(q.Cmd)
		c.Args, c.Cmd, rest = rest[:q.Words:q.Words], q.Cmd, rest[q.Words:]
		c.findKeys(q.Cmd)
		if a.fit.Evicted() > 0 {
			var skip bool
			if skip, wrong = a.skipsEvicted(q.Cmd); wrong != nil {
				break
			} else if skip {
				continue
			}
		}
		c.W.Out = c.W.Out[:0]
		if err := c.perform(q.Cmd); err != nil {
			if a.Strict || isUnreadable(err) {
				wrong = failedAt(at, q.Cmd, err)
				break
			}
			if a.fails(at, q.Cmd, err); q.Cmd.Flags&command.MustApply != 0 {
				wrong = &replay.Error{At: at, Why: err}
				break
			}
		}
		a.ends(q.Cmd, 0)
	}
	a.accountForRest()
	if t.recorded {
		c.Tx.Record(c.DB, wordEXEC)
	}
	c.Tx.EndGroup()
	t.Running = false
	if c.Tx.Ready() {
		c.serve()
	}
	return wrong
}

// await leaves the store and waits until the keys that a command needs are released, or read from disk.
func (a *Applier) await() error {
	e, free := a.c.e, make(chan struct{})
	if w := a.c.tier; w.Waits() {
		ahead := lookahead{db: a.c.DB}
		for i := 0; i < len(a.later) && a.c.prefetchLater(a.later[i].Words, &ahead); i++ {
		}
		w.Suspend(e.store, func() { close(free) })
	} else {
		e.store.OnFree(func() { close(free) })
	}
	a.c.Tx.Leave()
	defer func() {
		a.c.Tx.Enter()
		if a.Counts {
			a.c.run.start = e.clock() // the wait does not count as command time
		}
	}()
	select {
	case <-free:
		return nil
	case <-e.data.Stopping():
		return errClosing
	}
}

// lookAhead prefetches the likely keys of the commands, as the dispatcher does for a pipeline. Correctness does not
// depend on its guesses.
func (a *Applier) lookAhead(list []replay.Command) {
	c := a.c
	c.ahead = nil
	if len(list) < 2 || a.group != nil || !c.Tx.WorthWhile() {
		return
	}
	want := c.W.Ahead[:0]
	for i := range list {
		var w core.Wanted
		words := list[i].Words
		if len(words) > 1 {
			w.Key = c.e.store.Key(words[1])
		}
		if len(words) > 2 {
			w.Second, w.Last = words[2], words[len(words)-1]
		}
		want = append(want, w)
	}
	c.W.Ahead, c.ahead = want, want
	if a.inside == 0 {
		c.Tx.Enter()
		a.inside = 1
	}
	c.Tx.LookAhead(c.DB, want)
}
