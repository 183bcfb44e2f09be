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
	for taken < len(in) && !c.stopped {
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
		if c.parked {
			if c.tier.Waits() {
				c.suspendForTier(in[taken+n:])
			}
			if c.waits {
				c.waits = false
				c.limit.Done(0)
				taken += n
				c.skip, c.skipNext = c.skipNext, false
			}
			break
		}
		taken += n
		c.limit.Done(len(w.Out) - mark)
		if len(c.ahead) > 0 {
			c.ahead = c.ahead[1:]
		}
		if (c.replyOff || c.skip) && (cmd == nil || cmd.Flags&(command.PubSub|command.Listener) != command.PubSub|command.Listener) {
			w.Out = w.Out[:mark]
		}
		c.skip, c.skipNext = c.skipNext, false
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

// finish leaves the store and lets go of everything that belongs to the worker.
func (c *client) finish() {
	if c.run.n > 0 {
		c.endRun(c.run.n == 1)
	}
	c.W.Ended = c.run.start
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
	c.parked = false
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
	if c.stopped || c.parked {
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
			if c.suspendForRoom(c.short) {
				return nil
			}
			err = command.ErrOOM
		}
	}
	if err == errHeld {
		c.route.Asked = false // when it comes again, ASKING counts for it once more
		if err = c.awaitStore(); !c.parked {
			c.reject(cmd, err)
		}
		return nil
	}
	if err != nil {
		c.W.Out = c.W.Out[:mark]
		if c.awaitTransit(cmd, err) {
			return nil
		}
		if c.gateway.On && relay.Redirected(cmd, err) {
			c.reject(cmd, err)
			return nil
		}
		c.fail(err)
		c.st.row(cmd.ID).failed.Add(1)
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

// admit applies the checks that follow from the row's flags, cheapest first.
func (c *client) admit(cmd *command.Row) error {
	if cmd.Flags&command.Guarded != 0 {
		if err := c.guard(cmd); err != nil {
			return err
		}
	}
	if !c.authed && cmd.Flags&command.NoAuth == 0 && c.needsAuth() {
		return errNoAuth
	}
	if !c.settled && !c.needsAuth() {
		c.settle()
	}
	if err := c.permit(cmd); err != nil {
		return err
	}
	if c.multi != nil && cmd.Flags&command.NoMulti != 0 {
		return errInMulti
	}
	if alert := c.e.alert.Load(); alert != 0 {
		if err := c.attend(cmd, alert); err != nil {
			return err
		}
	}
	if c.e.limits.On() {
		if err := c.applyLimits(cmd); err != nil || c.parked {
			return err
		}
	}
	held := false
	if !c.entered {
		if c.entered = c.Tx.TryEnter(); !c.entered {
			c.Tx.Tick()
			held = cmd.Flags&command.Free == 0
		}
	}
	if !c.run.leased && c.e.repl.Group.Leases.Load() {
		if err := c.checkLease(cmd); err != nil || c.parked {
			return err
		}
	}
	if held {
		return c.awaitStore()
	}
	// CLIENT PAUSE and REPLICAOF first set their alert, then wait until everybody has left the store. So the alert is read after entering it:
	// a request that does not see it yet is finished before the pause, or the new role, begins.
	if alert := c.e.alert.Load(); alert&(command.AlertPause|command.AlertReplica|command.AlertImport) != 0 {
		if alert&command.AlertImport != 0 && c.imports {
			c.Tx.SeeDue()
		}
		if alert&command.AlertPause != 0 && c.gateway.On && c.e.stopping.begun() {
			return relay.ErrStopping
		}
		if alert&command.AlertPause != 0 && !c.monitor && c.repl.Link == nil && c.holdBack(cmd) {
			c.parked = true
			return nil
		}
		if alert&command.AlertReplica != 0 && !c.e.cluster.On {
			if err := c.refuseOnReplica(cmd); err != nil {
				return err
			}
		}
	}
	if c.e.cluster.On { // routes change only while nobody is in the store
		if err := c.findSlot(cmd); err != nil || c.parked {
			return err
		}
	}
	if c.e.shared.RoomWait.On() && c.awaitsRoom(cmd) {
		return nil
	}
	if cmd.Flags&command.Write != 0 {
		if err := c.makeRoom(cmd); err != nil && (!errors.Is(err, command.ErrOOM) || !c.suspendForRoom(int64(c.estimate(cmd)))) {
			return err
		}
	}
	if !c.V3 && cmd.Flags&command.Listener == 0 && c.listens() {
		return errListening(cmd)
	}
	return nil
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

// errHeld is for the dispatcher alone: what the request needs is held for long, so it comes again when that is free.
var errHeld error = command.ReplyError("BUSY the keys are locked by a script")

// awaitStore suspends the connection until the store, or what is held for long of it, is free; the request then comes again. While a script is
// overdue there is an error instead.
func (c *client) awaitStore() error {
	if c.tier.Waits() { // Feed suspends it, knowing the requests that follow
		c.parked = true
		return nil
	}
	if c.e.scripts.busy.Load() > 0 {
		return c.e.scripts.busyError()
	}
	c.parked = true
	c.conn.AwaitStore()
	if c.e.scripts.busy.Load() > 0 {
		c.e.store.Nudge() // it has become overdue since we looked: nobody else would wake us for that
	}
	return nil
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
	err := cmd.Run(&c.Context)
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
	c.stopped = true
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
