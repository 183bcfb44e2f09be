// runner: one run of a script: its interpreter, its agent, and what it may do.

package redis

import (
	"bytes"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/acl"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/relay"
	"github.com/cachesrv/cachesrv/engine/redis/internal/replication"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
	"github.com/cachesrv/cachesrv/engine/redis/script"
)

// runner is the script.Host of its interpreter. It is used by one thread at a time, again and again; what others read of it is guarded by
// scripting.mu, or atomic.
type runner struct {
	*scripting
	kind   script.Kind
	state  *script.State
	agent  *agent // runs its commands
	serial int    // of the worker that has it, or had it last

	c        *client // whose script it is
	name     string
	text     *script.Script   // what is to run,
	function *script.Function // or this
	began    time.Time
	call     script.Call
	readOnly bool // a writing command is refused
	oom      bool // no room was left when the script began
	allowOOM bool
	oneSlot  bool // in a cluster: all its keys have to be in one slot,
	slot     int  // this one, or -1 before the first
	locked   bool // only the declared keys' shards are locked; commands that need none may run too
	mute     bool // redis.set_repl: changes are not recorded
	records  int
	first    [][]byte // copy of the first record, until there is a second
	firstDB  int
	written  atomic.Bool
	extended bool          // it has used so much memory that its end is worth a garbage collection
	reserved int64         // of the working memory; see reserve
	waited   time.Duration // for that
	counted  string        // the latest error of its commands, which is in the statistics already

	// For the list of running scripts, under mu.
	listed, busy bool
	words        [][]byte // of the request, a copy
	timer        *time.Timer
}

// begin prepares for one run on behalf of c.
func (r *runner) begin(c *client, name string) {
	r.c, r.name = c, name
	r.agent.begin(c, c)
	r.agent.V3 = false
	r.agent.script, r.agent.scripted = r, true
	r.mute, r.records, r.oom, r.counted = false, 0, false, ""
	r.reserved, r.waited = 0, 0
	if r.written.Load() {
		r.written.Store(false)
	}
	r.call.Limits.Memory = r.initialLimit()
	r.call.V3, r.call.Began = c.V3, c.run.start
	if c.run.start == 0 { // nobody times what an applier runs
		r.call.Began = r.e.clock()
	}
}

// end gives everything back.
func (r *runner) end() {
	if r.listed {
		r.scripting.ended(r)
	}
	r.agent.end()
	if r.extended {
		r.extended = false
		r.e.releaseHeap()
	}
	if r.c.counts && r.oneSlot {
		r.c.ranIn = r.slot
	}
	r.call.Keys, r.call.Args, r.text, r.function = nil, nil, nil, nil
	r.scripting.giveBack(r)
}

// Late is called once, when the script has run for a while.
func (r *runner) Late() {
	r.began = time.Now()
	r.mu.Lock()
	r.words = nil
	for _, a := range r.c.Args[:min(len(r.c.Args), 32)] {
		r.words = append(r.words, bytes.Clone(a[:min(len(a), 1024)]))
	}
	r.mu.Unlock()
	if r.locked {
		r.c.Tx.HoldLong()
	}
	r.scripting.slow(r)
}

// Clock implements script.Host.
func (r *runner) Clock() time.Duration { return r.e.clock() }

// Call runs a command of the script.
func (r *runner) Call(args [][]byte) (reply []byte, now time.Duration) {
	a := r.agent
	a.worker.Out = a.worker.Out[:0]
	a.Args, a.Cmd = args, r.find(args)
	err := r.admit(a.Cmd)
	if err == nil {
		now, err = r.perform(a.Cmd)
	} else if a.Cmd != nil {
		a.st.row(a.Cmd.ID).rejected.Add(1)
	}
	if err != nil {
		r.counted = err.Error()
		a.e.countError(r.counted)
		a.worker.Out = resp.AppendError(a.worker.Out[:0], r.counted)
		now = r.e.clock()
	}
	return a.worker.Out, now
}

// find finds the row, nil for an unknown command.
func (r *runner) find(args [][]byte) *command.Row {
	cmd := r.e.table.Find(args[0])
	if cmd != nil && len(cmd.Subs) > 0 && len(args) > 1 {
		sub := cmd.Sub(args[1])
		if sub != nil {
			cmd = sub
		} else if cmd.Flags&command.OwnSubs == 0 {
			cmd = nil
		}
	}
	return cmd
}

// admit applies what scripts are refused. What a pause of writes holds back is refused to read-only scripts, since it does not hold those back.
func (r *runner) admit(cmd *command.Row) error {
	a := r.agent
	switch {
	case cmd == nil:
		return errScriptUnknown
	case !cmd.ArityOK(len(a.Args)):
		return errScriptArity
	case cmd.Flags&command.NoScript != 0:
		return errNotInScript
	}
	if err := a.permit(cmd); err != nil {
		return err
	}
	if r.c.gateway.On {
		if err := relay.CheckScript(cmd, a.Args, r.c.Keys); err != nil {
			return err
		}
	}
	if r.readOnly && cmd.Flags&(command.Write|command.MayReplicate) != 0 {
		return errWriteInRO
	}
	if cmd.Flags&command.Stale == 0 && r.e.alert.Load()&command.AlertReplica != 0 && r.e.repl.Replica.Stale() {
		return errScriptStale
	}
	if cmd.Flags&command.Write != 0 && !r.written.Load() {
		switch alert := r.e.alert.Load(); {
		case alert&command.AlertReplica != 0 && r.e.repl.Replica.RefusesWrites():
			return replication.ErrReadOnly
		case alert&command.AlertUnlogged != 0:
			return r.e.unlogged()
		case alert&command.AlertUnsaved != 0:
			return errUnsaved
		case r.e.repl.Primary.TooFew(alert):
			return replication.ErrFewReplicas
		case r.e.repl.Group.Unleased(alert):
			return r.e.repl.Group.NotPrimary()
		case cmd.Flags&command.DenyOOM != 0 && r.oom && !r.allowOOM:
			return command.ErrOOM
		}
	}
	if cmd.Flags&command.Write != 0 {
		if err := r.checkQuotas(cmd); err != nil {
			return err
		}
	}
	if cmd.Flags&command.Write != 0 && a.Tx.Alone() {
		if err := a.makeRoom(cmd); err != nil && !r.allowOOM && !r.written.Load() {
			return err
		}
	}
	return nil
}

// findKeys hashes the keys of a command, unless it is the first one that the script has declared.
func (r *runner) findKeys(cmd *command.Row) {
	a, declared := r.agent, r.c.Keys
	if cmd.Single == 0 || len(declared) == 0 || string(declared[0].Name) != string(a.Args[cmd.Single]) {
		a.findKeys(cmd)
		return
	}
	k := core.Key{Name: a.Args[cmd.Single], Hash: declared[0].Hash}
	a.Tx.Used(a.DB, k, cmd.Flags&command.Write != 0)
	a.Keys = append(a.worker.Keys[:0], k)
	a.worker.Keys = a.Keys[:0]
}

// perform runs a command that is admitted, and tells the time behind it.
func (r *runner) perform(cmd *command.Row) (now time.Duration, err error) {
	a := r.agent
	r.findKeys(cmd)
	if r.locked {
		r.reach(a.Keys)
	}
	if r.e.cluster.On && len(a.Keys) > 0 {
		if err := r.served(cmd); err != nil {
			return 0, err
		}
	}
	if cmd.Flags&command.Write != 0 && !r.written.Load() {
		r.written.Store(true)
	}
	began := a.e.clock()
	a.run.start = began
	err = a.act(cmd)
	if a.e.alert.Load()&command.AlertMonitor != 0 {
		a.show(cmd, "lua", false)
	}
	if err != nil {
		a.st.row(cmd.ID).failed.Add(1)
	}
	now = a.e.clock()
	a.account(cmd, latencyEventOf(cmd), now-began, 1, true)
	return now, err
}

// reach makes sure that the shards of a command's keys are locked. They always are, as only key-safe scripts run with locks of their own. Should a text have
// passed for one that is not, the script goes on all the same, with whatever is missing locked as well. Where that cannot be had without waiting, others
// get in between two of its commands, once.
func (r *runner) reach(keys []core.Key) {
	tx := r.c.Tx
	if !slices.ContainsFunc(keys, func(k core.Key) bool { return !tx.Holds(k) }) || tx.Also(keys) {
		return
	}
	r.e.log.Error("A script was wrongly classified as using only its declared keys. Please report this bug", "script", r.name)
	tx.Unlock()
	tx.LockAll()
	if r.listed {
		tx.HoldLong()
	}
}

// Proto chooses the protocol of replies.
func (r *runner) Proto(v3 bool) { r.agent.V3 = v3 }

// Log writes to the server's log.
func (r *runner) Log(level int, text string) {
	text = strings.Map(func(c rune) rune {
		if c < ' ' {
			return ' '
		}
		return c
	}, text)
	switch level {
	case 0:
		r.e.log.Trace("script", "says", text)
	case 1:
		r.e.log.Debug("script", "says", text)
	case 2:
		r.e.log.Info("script", "says", text)
	default:
		r.e.log.Warn("script", "says", text)
	}
}

// Allowed asks for the rights of the script's user.
func (r *runner) Allowed(args [][]byte) (allowed, known bool) {
	cmd := r.e.table.Find(args[0])
	if cmd != nil && len(cmd.Subs) > 0 && len(args) > 1 {
		if sub := cmd.Sub(args[1]); sub != nil {
			cmd = sub
		}
	}
	if cmd == nil {
		return false, false
	}
	a := r.agent
	a.Args, a.Cmd = args, cmd
	u := a.public.user.Load().User()
	if u.Free {
		return true, true
	}
	reason, _ := a.judge(u, cmd) // asking is no attempt: nothing is logged
	return reason == acl.Allowed, true
}

// Propagate is redis.set_repl. Replicas and the append-only file read the same log, so there is only all or nothing.
func (r *runner) Propagate(mask int) { r.mute = mask == 0 }

// record takes what the script's commands hand to the journal. More than one record stand between MULTI and EXEC there.
func (r *runner) record(db int, words [][]byte) {
	if r.mute {
		return
	}
	if m := r.c.multi; m != nil && m.Running {
		r.c.Journal(words) // EXEC makes one transaction of everything
		return
	}
	switch r.records++; r.records {
	case 1:
		r.firstDB, r.first = db, make([][]byte, len(words))
		for i, w := range words {
			r.first[i] = slices.Clone(w)
		}
		return
	case 2:
		r.c.Tx.BeginGroup()
		r.c.Tx.Record(r.firstDB, wordMULTI)
		r.c.Tx.Record(r.firstDB, r.first)
		r.first = nil
	}
	r.c.Tx.Record(db, words)
}

// finish ends the journal's transaction and serves those who waited for what the script has changed. Inside EXEC that comes at EXEC's end.
func (r *runner) finish() {
	r.seal()
	if c := r.c; c.Tx.Ready() && (c.multi == nil || !c.multi.Running) {
		c.serve()
	}
}

// seal ends what record began. The locks are still held.
func (r *runner) seal() {
	switch {
	case r.records == 1:
		r.c.Tx.Record(r.firstDB, r.first)
	case r.records > 1:
		r.c.Tx.Record(r.firstDB, wordEXEC)
		r.c.Tx.EndGroup()
	}
	r.first, r.records = nil, 0
}

// run runs what is to run: under the locks of the declared keys if it is safe, proven to use no others, else with the store to itself.
func (r *runner) run(safe bool) error {
	if err := r.awaitTurn(); err != nil {
		return err
	}
	if !safe {
		var missing error
		err := r.c.alone(func() {
			if missing = r.c.Routing().CheckKeys(r.c.Keys); missing == nil {
				r.invoke()
				r.finish()
			}
		})
		if err == nil {
			err = missing
		}
		return err
	}
	if !r.lock() {
		return errHeld
	}
	if err := r.c.Routing().CheckKeys(r.c.Keys); err != nil {
		r.unlock()
		return err
	}
	r.invoke()
	r.unlock()
	return nil
}

// invoke appends the reply to the client's output.
func (r *runner) invoke() {
	c, w := r.c, r.c.W
	if c.e.alert.Load()&command.AlertMonitor != 0 {
		c.showBefore()
	}
	mark := len(w.Out)
	if r.function != nil {
		w.Out = r.state.RunFunction(r.function, &r.call, w.Out)
	} else {
		w.Out = r.state.Run(r.text, &r.call, w.Out)
	}
	if reply := w.Out[mark:]; len(reply) > 0 && reply[0] == '-' {
		c.st.row(c.Cmd.ID).failed.Add(1)
		if text := string(reply[1 : len(reply)-2]); r.counted == "" || !strings.HasPrefix(text, r.counted) {
			c.e.countError(text)
		}
	}
}

// lock locks the declared keys' shards; inside EXEC everything is locked already. false: they are held for long.
func (r *runner) lock() bool {
	c := r.c
	r.locked = false
	if c.Tx.Alone() {
		return true
	}
	if len(c.Keys) > 0 && (!c.Tx.TryLock(c.Keys) || !r.readOnly && c.Tx.StepBack(c.DB, c.Keys)) {
		return false
	}
	r.locked = true
	return true
}

// unlock ends what lock began.
func (r *runner) unlock() {
	r.finish()
	if r.locked {
		r.c.Tx.Unlock()
	}
	r.locked = false
}
