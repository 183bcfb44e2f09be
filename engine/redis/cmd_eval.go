// Running scripts: EVAL, EVALSHA and their read-only forms.

package redis

import (
	"errors"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/replication"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
	"github.com/cachesrv/cachesrv/engine/redis/script"
)

// anyKeys are the keys of a script or function: nobody knows what it does with them.
func anyKeys(a command.Access, notes bool) []command.KeySpec {
	k := command.KeySpec{Access: a, First: 2, Step: 1, Counted: true}
	if notes {
		k.Notes = "We cannot tell how the keys will be used so we assume the worst, RW and UPDATE"
		if a&command.RO != 0 {
			k.Notes = "We cannot tell how the keys will be used so we assume the worst, RO and ACCESS"
		}
	}
	return []command.KeySpec{k}
}

func evalCommands() []*command.Row {
	const plain = command.NoScript | command.Stale | command.SkipMonitor | command.SomeKeys | command.OwnLocks
	row := func(name, since, what, sum string, fl command.Flags, a command.Access, notes bool, run func(*client) error, says command.Declaration) *command.Row {
		return &command.Row{Name: name, Arity: -3, Flags: plain | fl, Cats: command.CatScripting, Keys: anyKeys(a, notes), Run: server(run), Declares: says, Replaces: replacedByScript,
			Group: "scripting", Since: since, Syntax: what + " numkeys:int [key:key0...] [arg...]", Cost: "Depends on the script.", Sum: sum}
	}
	return []*command.Row{
		row("eval", "2.6.0", "script", "Runs a Lua script.", command.MayReplicate|command.Applied, command.RW|command.Reads|command.Updates, true, cmdEVAL, textFlags),
		row("eval_ro", "7.0.0", "script", "Runs a read-only Lua script.", command.ReadOnly, command.RO|command.Reads, true, cmdEVAL, textFlags),
		row("evalsha", "2.6.0", "sha1", "Runs a cached Lua script.", command.MayReplicate|command.Applied, command.RW|command.Reads|command.Updates, false, cmdEVALSHA, cachedFlags),
		row("evalsha_ro", "7.0.0", "sha1", "Runs a cached read-only Lua script.", command.ReadOnly, command.RO|command.Reads, false, cmdEVALSHA, cachedFlags),
	}
}

func textFlags(_ *command.Context, args [][]byte) (script.Flags, bool) {
	return script.DeclaredFlags(string(args[1]))
}

func cachedFlags(c *command.Context, args [][]byte) (script.Flags, bool) {
	sc := clientOf(c).e.scripts.cache.Find(args[1])
	if sc == nil {
		return 0, false
	}
	return sc.Flags, sc.Flags.Declared()
}

// scriptWords splits what follows the script: keys and arguments.
func (c *client) scriptWords(bad error) (keys, args [][]byte, err error) {
	n, ok := resp.ParseInt(c.Args[2])
	switch {
	case !ok:
		return nil, nil, bad
	case n > int64(len(c.Args)-3):
		return nil, nil, errTooManyKeys
	case n < 0:
		return nil, nil, errNegativeKeys
	}
	return c.Args[3 : 3+n], c.Args[3+n:], nil
}

// EVAL script numkeys [key [key ...]] [arg [arg ...]]
func cmdEVAL(c *client) error {
	keys, args, err := c.scriptWords(command.ErrNotInt)
	if err != nil {
		return err
	}
	sc, err := c.e.scripts.cache.Text(c.Args[1], false)
	if err != nil {
		return err
	}
	return c.eval(sc, keys, args)
}

// EVALSHA sha1 numkeys [key [key ...]] [arg [arg ...]]
func cmdEVALSHA(c *client) error {
	sc := c.e.scripts.cache.Find(c.Args[1])
	if sc == nil && len(c.Args[1]) != 40 {
		return errNoScript
	}
	keys, args, err := c.scriptWords(command.ErrNotInt)
	if err != nil {
		return err
	}
	if sc == nil {
		return errNoScript
	}
	code, err := c.e.scripts.cache.Compiled(sc)
	if err != nil {
		return err
	}
	return c.eval(code, keys, args)
}

// eval runs a script.
func (c *client) eval(sc *script.Script, keys, args [][]byte) error {
	flags, declared := sc.Flags, sc.Flags.Declared()
	readOnly := c.Cmd.Flags&command.ReadOnly != 0
	oom, err := c.mayRun(flags, declared)
	if err != nil {
		return err
	}
	r := c.e.scripts.runner(script.ForScripts, c.W.Serial)
	r.begin(c, sc.SHA)
	defer r.end()
	r.text = sc
	r.readOnly = readOnly || flags&script.NoWrites != 0
	r.keepTo(c.Keys, declared && flags&script.AllowCrossSlot == 0)
	r.oom, r.allowOOM = oom, flags&script.AllowOOM != 0
	r.call.Keys, r.call.Args = keys, args
	return r.run(sc.Safe)
}

// replacedByScript is the command.Replacer of scripts. A large argument is taken to be the new value of a declared string;
// if it is not, the next write evicts for it, as in Redis.
func replacedByScript(_ *command.Context, it core.Item, _ [][]byte) int64 {
	if it.Type() != core.String {
		return 0
	}
	return it.Bytes()
}

// mayRun applies what a script's flags say before it begins. oom: nothing can be evicted for what it may write.
func (c *client) mayRun(flags script.Flags, declared bool) (oom bool, err error) {
	writes := flags&script.NoWrites == 0
	if c.e.cluster.On && flags&script.NoCluster != 0 {
		return false, errNoClusterFlag
	}
	if alert := c.e.alert.Load(); alert&command.AlertReplica != 0 {
		err := c.e.repl.Replica.RefuseScript(flags, writes && declared)
		if errors.Is(err, replication.ErrReadOnly) && c.e.cluster.On && len(c.Keys) > 0 && !c.e.repl.Replica.IsHead() { // a head would redirect to itself
			slot := c.Keys[0].Slot()
			if to := c.e.cluster.Routes.Load().ShardOf(slot); to != nil {
				err = c.Routing().Redirect("MOVED", slot, to)
			}
		}
		if err != nil {
			return false, err
		}
	}
	if writes && declared && c.e.alert.Load()&command.AlertUnsaved != 0 {
		return false, errUnsaved
	}
	if writes && declared && c.e.repl.Primary.TooFew(c.e.alert.Load()) {
		return false, replication.ErrFewReplicas
	}
	if writes && declared && c.e.repl.Group.Unleased(c.e.alert.Load()) {
		return false, c.e.repl.Group.NotPrimary()
	}
	if writes && c.e.shared.Quotas.On() {
		c.e.shared.Quotas.Admit(c.Tx, nil) // evicts what earlier scripts have written in excess
		if declared && flags&script.AllowOOM == 0 && !c.Tx.Replays() {
			if q := c.e.shared.Quotas.Exceeded(c.Keys); q != nil {
				return false, command.ErrQuota(q)
			}
		}
	}
	if writes && c.e.store.MaxMemory() > 0 {
		oom = c.Tx.MakeRoom(c.estimate(c.Cmd)) != nil
		if oom && declared && flags&script.AllowOOM == 0 {
			return true, command.ErrOOM
		}
	}
	if writes && declared && c.Cmd.Flags&command.ReadOnly != 0 {
		return false, errWritingRO
	}
	return oom, nil
}
