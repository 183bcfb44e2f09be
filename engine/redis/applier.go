// Applier: runs commands that were recorded elsewhere: in a log, by a primary, by the owner of a slot.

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

// Applier takes a stream of recorded commands, as bytes (Feed) or cut into commands (Run), and does to the data what they did where they were recorded. Others may be
// served meanwhile: for them a command is one step, and so is all between MULTI and EXEC. Nothing expires and nothing is evicted by itself for it, since
// the stream says what went. It belongs to one goroutine.
//
// Positions count the bytes of the stream.
type Applier struct {
	replay.Result

	// Unknown is told of commands that are not known here, which are then left out; nil: they end the stream.
	Unknown func(at int64, why error)

	// Wrong is told of commands that end with an error. It may be nil.
	Wrong func(at int64, name string, why error)

	// Strict makes any command that fails end the stream. Applied then stays before it, or before its transaction.
	Strict bool

	// Seen is told of the commands that are not about data, such as PING and REPLCONF GETACK, when all before them is done. It may be nil.
	Seen func(words [][]byte)

	// Idle is told of pieces of the stream that changed no data: those commands, and messages. It may be nil.
	Idle func(from, to int64)

	// Counts has the statistics, the slow log and monitors cover what is run, as a replica's do.
	Counts bool

	c    *client
	late bool // messages had their subscribers when they were recorded

	group  *transaction // what has come since MULTI, nil outside
	inside int          // commands since the store was entered

	parser resp.Parser // of feed
	window [replay.Window]replay.Command
}

// NewApplier makes one for a stream of which everything before a position has been done.
func (e *Engine) NewApplier(applied int64) *Applier {
	c := e.internalClient()
	e.authorize(c)
	c.Tx.Replay(true)
	return &Applier{c: c, Result: replay.Result{Applied: applied}}
}

// authorize makes an engine's own client one that may do everything.
func (e *Engine) authorize(c *client) {
	c.conn = &engine.Conn{}
	c.authed, c.settled, c.entered, c.DenyBlocking = true, true, true, true
	c.public.user.Store(acl.NewBook(e.users.Commands()).Default)
}

// From says who sends the stream, for those who are told of its commands. The connection that it gives counts them.
func (a *Applier) From(peer net.Addr) *engine.Conn {
	a.c.conn = engine.ConnOf(peer)
	return a.c.conn
}

// RecordedAt says when what comes next was recorded, in Unix ms: times that a command counts from the present are counted from there. 0: not known, the present is now.
func (a *Applier) RecordedAt(ms int64) { a.c.Tx.RecordedAt(ms) }

// Select has the stream go on in a database.
func (a *Applier) Select(db int) { a.c.selectDB(db) }

// Database is the one that the stream is in.
func (a *Applier) Database() int { return a.c.DB }

// Outcome is what became of the stream so far.
func (a *Applier) Outcome() replay.Result { return a.Result }

// mostInside is how many commands are run before others get a chance to hold the store.
const mostInside = 1000

// Run runs commands in their order, up to replay.Window of them. After an error, a *replay.Error or errClosing, the stream cannot go on.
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
		if err := a.one(&list[i]); err != nil {
			a.Rest()
			return err
		}
		a.c.ahead = a.c.ahead[min(1, len(a.c.ahead)):]
	}
	return nil
}

// begins accounts for what ran before a command, if that was another one.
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

// ends counts a command that has just been run, and shows it to monitors. Its request had so many bytes; nobody reads its reply.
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

// Rest leaves the store. Call it whenever the stream has no more for now.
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

// Feed runs the whole commands at the start of in, which continues the stream at the position of the last byte taken, and rests. What is not taken has to come again with more behind it.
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

// Forget drops the beginning of a transaction whose end does not come: the stream goes on at Applied.
func (a *Applier) Forget() {
	a.group = nil
	a.c.discard()
}

// one runs a command, or keeps it until the transaction that it is in is whole.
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
		c.Args, c.run.start = r.Words, began // EXEC's own time is that of all
		a.ends(cmd, size)
	case cmd.Flags&(command.Write|command.MayReplicate|command.Applied) == 0:
		if cmd.Full != "ping" && cmd.Full != "replconf" { // those are a part of any primary's stream
			a.Passed.Add(r.From, cmd.Full)
		}
		a.show(cmd)
		if a.Seen != nil && a.group == nil {
			a.Seen(r.Words)
			a.idle(r)
		}
	case a.late && cmd.Flags&command.PubSub != 0:
	case a.group != nil:
		for c.queue(cmd) != nil { // refused only while a script that is overdue holds the keys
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

// aboutSlots recognizes what the primary of a Valkey cluster tells its replicas about slots. It changes no data.
func aboutSlots(words [][]byte) bool {
	return len(words) > 1 && command.EqualFold(words[0], "cluster") && command.EqualFold(words[1], "setslot")
}

func (a *Applier) idle(r *replay.Command) {
	if a.Idle != nil {
		a.Idle(r.From, r.To)
	}
}

// command runs a command that stands alone.
func (a *Applier) command(cmd *command.Row, at int64) error {
	c := a.c
	c.Cmd = cmd
	for {
		c.W.Out = c.W.Out[:0]
		switch err := c.execute(cmd); {
		case errors.Is(err, errHeld):
			if err := a.await(); err != nil {
				return err
			}
		case err != nil && a.Strict:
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
	return &replay.Error{At: at, Why: fmt.Errorf("%s failed: %w", cmd.Full, err)}
}

func (a *Applier) fails(at int64, cmd *command.Row, err error) {
	a.Failed.Add(at, err)
	if a.Wrong != nil {
		a.Wrong(at, cmd.Full, err)
	}
}

// exec runs what has come since MULTI as one step.
func (a *Applier) exec(at int64) error {
	t := a.group
	if t == nil {
		return nil
	}
	a.group = nil
	defer a.c.discard()
	for {
		if t.roams {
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

// all runs the commands of a transaction. Everything that they need is locked.
func (a *Applier) all(t *transaction, at int64) (wrong error) {
	c, rest := a.c, t.Words
	t.Running = true
	c.Tx.BeginGroup()
	for _, q := range t.Requests {
		a.begins(q.Cmd)
		c.Args, c.Cmd, rest = rest[:q.Words:q.Words], q.Cmd, rest[q.Words:]
		c.findKeys(q.Cmd)
		c.W.Out = c.W.Out[:0]
		if err := c.perform(q.Cmd); err != nil {
			if a.Strict {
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

// await waits, outside of the store, until what a command needs is no longer held.
func (a *Applier) await() error {
	e, free := a.c.e, make(chan struct{})
	a.c.Tx.Leave()
	defer func() {
		a.c.Tx.Enter()
		if a.Counts {
			a.c.run.start = e.clock() // waiting is not the command's
		}
	}()
	e.store.OnFree(func() { close(free) })
	select {
	case <-free:
		return nil
	case <-e.data.Stopping():
		return errClosing
	}
}

// lookAhead has the store load what some commands name, as the dispatcher does for a pipeline: guesses, on which nothing depends.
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
