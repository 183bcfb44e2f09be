// The dispatcher: from bytes to a handler's call, obeying the row's flags.

package redis

import (
	"errors"
	"time"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/relay"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// Scratch that grew beyond this for one request is not kept for the next.
const keepArgs = 4096

// Feed runs the complete requests at the start of in. The store is entered at the first request that needs it and
// left at the end.
func (c *client) Feed(w *engine.Worker, in []byte) (taken int) {
	c.attach(w, c.e.counters(w.Serial))
	lim := resp.Limits{MaxBulk: c.e.shared.MaxBulk.Int(), Unauthent: c.needsAuth()}
	c.Tx.By = c.conn.ID
	began := w.Ended
	if !w.Follows {
		began = c.e.clock()
	}
	c.run = run{start: began}
	if c.track != nil {
		c.track.attend()
	}
	uses := c.e.cluster.Stats.On.Load()
	looks := c.Tx.WorthWhile() && !lim.Unauthent
	for taken < len(in) && c.state == stateServing {
		args, n, err := c.parser.Next(in[taken:], w.Args, &lim)
		w.Args = args[:0]
		if err != nil {
			c.protocolError(err)
			break
		}
		if n == 0 {
			break
		}
		if len(args) == 0 {
			taken += n
			continue
		}
		if looks && len(c.ahead) == 0 && taken+n < len(in) { // for a single request the loop has done it
			c.lookAhead(in[taken:])
			looks = len(c.ahead) > 0
		}
		c.Args = args
		mark := len(w.Out)
		var cmd *command.Row
		if uses == nil {
			cmd = c.request()
		} else {
			cmd = c.requestCounted(uses, n)
		}
		if c.e.shared.Events.Waiting.Load() {
			c.e.shared.Events.Deliver()
		}
		if c.state == stateRetry {
			if c.tier.Waits() {
				c.suspendForTier(in[taken+n:])
			}
			break
		}
		taken += n
		c.limit.Done(len(w.Out) - mark)
		if c.replies != 0 || c.route.Asked {
			c.endRequest(cmd, mark)
		}
		if c.state == stateBlocked {
			break
		}
		if len(c.ahead) > 0 {
			c.ahead = c.ahead[1:]
		}
		if c.track != nil {
			c.attended(cmd)
		}
		if cmd != nil {
			if c.timed(cmd, n, len(w.Out)-mark); taken < len(in) {
				w.Worked(c.run.start - began)
			}
			if cmd.Flags&command.NoAuth != 0 {
				lim.Unauthent = c.needsAuth()
			}
		}
		if c.listens() { // what it has been sent meanwhile, maybe by itself
			c.conn.Collect(w)
		}
		if w.Full() {
			break
		}
	}
	c.rest = len(in) - taken
	c.boundClients(max(c.rest, len(w.Out), int(c.public.held.Load())), taken)
	c.finish()
	return taken
}

// endRequest applies CLIENT REPLY to the reply from mark on, and consumes the modifiers that last for one request.
// ASKING lasts for a whole transaction.
func (c *client) endRequest(cmd *command.Row, mark int) {
	const confirms = command.PubSub | command.Listener
	if c.muted() && (cmd == nil || cmd.Flags&confirms != confirms) {
		c.W.Out = c.W.Out[:mark]
	}
	if c.replies &^= replySkip; c.replies&replySkipNext != 0 {
		c.replies ^= replySkipNext | replySkip
	}
	if c.route.Asked && c.multi == nil {
		c.route.Asking, c.route.Asked = false, false
	}
}

// finish leaves the store and lets go of everything that belongs to the worker.
func (c *client) finish() {
	if c.run.n > 0 {
		c.endRun(c.run.n == 1)
	}
	c.W.Ended = c.run.start
	c.Quota.Release()
	if c.entered {
		c.entered = false
		c.Tx.Leave()
	}
	if c.Tx.Recorded() {
		c.holdReplies()
	} else if c.e.repl.Group.On {
		c.holdReads()
	}
	c.leasedRead = false
	if c.e.trackers.casts.waiting.Load() {
		c.e.trackers.casts.tell()
	}
	if c.track != nil {
		c.track.leave()
	}
	if c.Cmd != nil && c.public.last.Load() != c.Cmd {
		c.public.last.Store(c.Cmd)
	}
	if cap(c.W.Args) > keepArgs {
		c.W.Args = nil
	}
	if cap(c.W.Keys) > keepArgs {
		c.W.Keys = nil
	}
	if c.Working != (command.Working{}) {
		c.endWorking()
	}
	if c.suspended() {
		c.state = stateServing
	}
	c.e.sample(c.Tx)
	c.Args, c.Keys, c.Replaced, c.ahead = nil, nil, nil, nil
	c.detach()
}

// protocolError answers a request that makes no sense; what follows it cannot be understood either.
func (c *client) protocolError(err error) {
	c.W.Out = resp.AppendError(c.W.Out, "ERR Protocol error: "+err.Error())
	c.e.countError("ERR")
	c.e.protocolErrors.Add(1)
	c.close(err.Error())
}

// request looks the row up, checks what the row asks for and runs the command.
// It returns the row if there is one and the command was run.
func (c *client) request() *command.Row {
	if c.gateway.On && c.halted() {
		return nil
	}
	cmd, err := c.lookup()
	if cmd != nil {
		c.Cmd = cmd
		if err == nil {
			err = c.admit(cmd)
		}
	}
	if c.state != stateServing {
		return nil
	}
	if err != nil {
		c.reject(cmd, err)
		return nil
	}
	if c.multi != nil && cmd.Flags&command.Immediate == 0 {
		if err := c.queue(cmd); err != nil {
			c.reject(cmd, err)
		}
		return nil
	}
	if c.run.n > 0 && c.run.cmd != cmd {
		c.endRun(false)
	}
	mark := len(c.W.Out)
	err = c.execute(cmd)
	if err == errRoom {
		c.W.Out = c.W.Out[:mark]
		if err = c.withRoom(cmd); errors.Is(err, errRoom) { // unlike after an ErrOOM of the command, nothing has changed
			err = c.retryForRoom(c.short)
		}
	}
	if err != nil {
		if c.W.Out = c.W.Out[:mark]; !c.answerError(cmd, err) {
			return nil
		}
	}
	if c.e.alert.Load()&command.AlertMonitor != 0 {
		c.show(cmd, "", err != nil)
	}
	if c.overdrawn {
		c.repay()
	}
	if c.flushed {
		c.flushed = false
		c.outside(c.e.data.SaveFlushed)
	}
	return cmd
}

// answerError handles the error of a handler. It reports whether the command counts as run, rather than as suspended or
// rejected.
func (c *client) answerError(cmd *command.Row, err error) (ran bool) {
	switch {
	case errors.Is(err, errSuspended):
	case errors.Is(err, errHeld):
		if err = c.awaitStore(); !errors.Is(err, errSuspended) {
			c.reject(cmd, err)
		}
	case errors.Is(err, command.ErrNoWorkingMemory):
		if err = c.awaitWorkingMemory(); !errors.Is(err, errSuspended) {
			c.reject(cmd, err)
		}
	case c.awaitTransit(cmd, err):
	case c.gateway.On && relay.Redirected(cmd, err):
		c.reject(cmd, err)
	default:
		c.fail(err)
		c.st.row(cmd.ID).failed.Add(1)
		return true
	}
	return false
}

// lookup finds the row and checks the number of words.
func (c *client) lookup() (*command.Row, error) {
	cmd := c.e.table.Find(c.Args[0])
	if cmd == nil {
		if command.EqualFold(c.Args[0], "post") || command.EqualFold(c.Args[0], "host:") {
			c.crossProtocol()
			return nil, nil
		}
		return nil, command.ErrUnknown(c.Args)
	}
	if len(cmd.Subs) > 0 && len(c.Args) > 1 {
		sub := cmd.Sub(c.Args[1])
		if sub == nil && cmd.Flags&command.OwnSubs == 0 {
			return nil, command.ErrUnknownSub(cmd, c.Args[1])
		}
		if sub != nil {
			cmd = sub
		}
	}
	if !cmd.ArityOK(len(c.Args)) {
		return cmd, command.ErrArity(cmd)
	}
	return cmd, nil
}

// execute locks the command's keys and runs it.
func (c *client) execute(cmd *command.Row) error {
	free := true
	if !c.found {
		c.findKeys(cmd)
	}
	c.found = false
	switch {
	case cmd.Single > 0:
		free = c.Tx.TryLock1(c.Keys[0])
	case cmd.Flags&command.OwnLocks != 0:
		return c.perform(cmd)
	case cmd.Roams != nil && cmd.Roams(c.Args):
		free = c.Tx.TryLockAll()
	case len(c.Keys) > 0:
		c.Tx.PrefetchKeys(c.DB, c.Keys)
		free = c.Tx.TryLock(c.Keys)
	}
	if !free {
		return errHeld
	}
	if cmd.Flags&command.Write != 0 && c.Tx.StepBack(c.DB, c.Keys) {
		return errHeld
	}
	if c.route.Open.Active() {
		if err := c.Routing().CheckKeys(c.Keys); err != nil {
			c.Tx.Unlock()
			return err
		}
	}
	err := c.perform(cmd)
	if c.Tx.Ready() {
		c.serve()
	}
	c.Tx.Unlock()
	return err
}

// alone runs f while nobody else is in the store. The client leaves the store to wait for that. If a pause has begun meanwhile, or a script is
// overdue, it returns errHeld and does not run f. What a log or a primary says is done all the same.
func (c *client) alone(f func()) (err error) {
	if c.Tx.Alone() {
		f()
		return nil
	}
	if c.e.scripts.busy.Load() > 0 {
		return errHeld
	}
	c.Tx.Exclusive(func() {
		if c.e.alert.Load()&command.AlertPause != 0 && !c.Tx.Replays() && c.pausedFor(c.Cmd) {
			err = errHeld
			return
		}
		f()
		c.Working.Reserved.Yield() // entering the store again may have to wait for another exclusive request
	})
	return err
}

// findKeys hashes the keys of the request.
func (c *client) findKeys(cmd *command.Row) {
	switch c.Keys = c.W.Keys[:0]; {
	case cmd.Single > 0:
		k := c.key(c.Args[cmd.Single])
		c.Tx.Used(c.DB, k, cmd.Flags&command.Write != 0)
		c.Keys = append(c.Keys, k)
	case len(cmd.Keys) > 0:
		for walk := cmd.WalkKeys(c.Args); walk.Next(); {
			k := c.e.store.Key(c.Args[walk.Arg])
			c.Tx.Used(c.DB, k, cmd.Flags&command.Write != 0)
			c.Keys = append(c.Keys, k)
		}
	}
	c.W.Keys = c.Keys[:0]
}

// perform runs a command whose keys are locked, and hands what it changed to the journal.
func (c *client) perform(cmd *command.Row) error {
	c.Dirty = 0
	c.Tx.NoTouch = c.noTouch && cmd.Flags&command.Touches == 0
	c.Tx.Overwriting = false
	var err error
	if c.e.store.Tiered() && usesData(cmd) {
		err = c.runTiered(cmd, cmd.ValueAccess(c.Args), cmd.Run)
	} else {
		err = cmd.Run(&c.Context)
	}
	c.Tx.EndChanges()
	c.DropPending()
	if c.track != nil && cmd.Flags&command.ReadOnly != 0 && cmd.Cats&command.CatScripting == 0 { // a script's own commands have read, not the script
		c.remember()
	}
	if c.Dirty > 0 {
		c.st.dirty.Add(int64(c.Dirty))
		switch {
		case !c.Tx.Journalling():
			if c.e.alert.Load()&command.AlertReplica != 0 && !c.Tx.Replays() {
				c.e.repl.LocalKeys.Wrote(&c.e.repl, c.DB, c.Keys)
			}
		case !c.Told:
			if c.Replaced == nil {
				c.Replaced = c.Args
			}
			c.Journal(c.Replaced)
		}
	}
	if c.bundled || c.Tx.HasAttached() {
		c.endBundle()
	}
	c.Replaced, c.Told = nil, false
	return err
}

// Journal hands a record to the journal. What a transaction does stands between MULTI and EXEC there.
func (c *client) Journal(words [][]byte) {
	words = c.byOwnName(words)
	if c.counts {
		c.spread += len(c.e.repl.Primary.Online()) * wireBytes(words...)
	}
	if c.script != nil {
		c.script.record(c.DB, words)
		return
	}
	if c.multi != nil && c.multi.Running && !c.multi.recorded {
		c.multi.recorded = true
		c.Tx.Record(c.DB, wordMULTI)
	}
	if c.Tx.MayAttach() {
		c.bundles()
	}
	c.Tx.Record(c.DB, words)
}

// reject answers a command that was not run.
func (c *client) reject(cmd *command.Row, err error) {
	if reply := c.refused(cmd, err); c.gateway.On && relay.Halts(cmd, err) {
		c.W.Out = c.gateway.Refuse(c.W.Out, err.Error())
	} else {
		c.fail(reply)
	}
	c.closeOnReplicaWrite(err)
	if cmd != nil {
		c.st.row(cmd.ID).rejected.Add(1)
	}
}

// fail writes an error reply and counts it by its code.
func (c *client) fail(err error) {
	s := err.Error()
	c.W.Out = resp.AppendError(c.W.Out, s)
	c.e.countError(s)
}

// crossProtocol ends a connection whose peer speaks HTTP: a browser that somebody turned against this server.
func (c *client) crossProtocol() {
	c.state = stateClosing
	c.conn.Kill("HTTP request")
	if c.e.attacks.due(time.Minute) {
		c.e.log.Warn("Possible SECURITY ATTACK detected. A client sent POST or Host: commands, most likely a cross-protocol attack through a web browser. The connection was closed", "client", command.Addr(c.conn.Remote()))
	}
}

// byOwnName puts the original name into the words of a renamed command: replicas and the next start may have other names for it.
func (c *client) byOwnName(words [][]byte) [][]byte {
	row := c.Cmd
	if row != nil && row.Parent != nil {
		row = row.Parent
	}
	if row == nil || row.Called == row.Name || !command.EqualFold(words[0], row.Called) {
		return words
	}
	return append([][]byte{[]byte(row.Name)}, words[1:]...)
}
