// SCRIPT: the cache of scripts, and ending one that runs.

package redis

import (
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/script"
)

func scriptCommands() []*command.Row {
	return []*command.Row{{Name: "script", Arity: -2, Group: "scripting", Since: "2.6.0", Cost: "Depends on the subcommand.", Sum: "Commands for scripts.", Subs: []*command.Row{
		{Name: "debug", Arity: 3, Flags: command.NoScript | command.Free, Cats: command.CatScripting, Run: server(cmdSCRIPTDEBUG),
			Since: "3.2.0", Syntax: "mode:<YES | SYNC | NO>", Cost: "O(1)", Sum: "Returns an error: this server has no Lua debugger."},
		{Name: "exists", Arity: -3, Flags: command.NoScript | command.Free, Cats: command.CatScripting, Run: server(cmdSCRIPTEXISTS),
			Runs: command.AllShards, Merge: command.LogicalAnd,
			Since: "2.6.0", Syntax: "sha1...", Cost: "O(N), N being the number of digests", Sum: "Checks which scripts are cached."},
		{Name: "flush", Arity: -2, Flags: command.NoScript | command.Free | command.Applied, Cats: command.CatScripting, Run: server(cmdSCRIPTFLUSH),
			Tips:  []string{"request_policy:all_nodes", "response_policy:all_succeeded"},
			Since: "2.6.0", Syntax: "[async:<ASYNC | SYNC>]^6.2.0", Cost: "O(N), N being the number of cached scripts",
			Past: []command.Change{{Version: "6.2.0", What: "`ASYNC` and `SYNC`."}}, Sum: "Removes all scripts from the cache."},
		{Name: "help", Arity: 2, Flags: command.Loading | command.Stale | command.Free, Cats: command.CatScripting, Run: server(cmdSCRIPTHELP), Since: "5.0.0", Cost: "O(1)", Sum: "Lists the subcommands."},
		{Name: "kill", Arity: 2, Flags: command.NoScript | command.AllowBusy | command.Free, Cats: command.CatScripting, Run: server(cmdSCRIPTKILL),
			Runs: command.AllShards, Merge: command.OneSucceeded,
			Since: "2.6.0", Cost: "O(1)", Sum: "Terminates a running script that has not written yet."},
		{Name: "load", Arity: 3, Flags: command.NoScript | command.Stale | command.Free | command.Applied, Cats: command.CatScripting, Run: server(cmdSCRIPTLOAD),
			Tips:  []string{"request_policy:all_nodes", "response_policy:all_succeeded"},
			Since: "2.6.0", Syntax: "script", Cost: "O(N), N being the length of the script", Sum: "Loads a script into the cache."},
		{Name: "show", Arity: 3, Flags: command.NoScript | command.Stale | command.Free, Runs: command.Coordinator, Cats: command.CatScripting, Run: server(cmdSCRIPTSHOW),
			Since: "8.0.0", Syntax: "sha1", Cost: "O(1)", Sum: "Shows a cached script; as in Valkey."},
	}}}
}

// SCRIPT LOAD script
func cmdSCRIPTLOAD(c *client) error {
	sc, err := c.e.scripts.cache.Text(c.Args[2], true)
	if err != nil {
		return err
	}
	c.BulkString(sc.SHA)
	return nil
}

// SCRIPT EXISTS sha1 [sha1 ...]
func cmdSCRIPTEXISTS(c *client) error {
	c.Array(len(c.Args) - 2)
	for _, sha := range c.Args[2:] {
		c.Flag(c.e.scripts.cache.Find(sha) != nil)
	}
	return nil
}

// SCRIPT SHOW sha1
func cmdSCRIPTSHOW(c *client) error {
	sc := c.e.scripts.cache.Find(c.Args[2])
	if sc == nil {
		return errNoSuchScript
	}
	c.BulkString(sc.Source)
	return nil
}

// syncOrAsync reads the option of the FLUSH subcommands, which makes no difference here.
func (c *client) syncOrAsync(wrong error) error {
	if len(c.Args) > 3 || len(c.Args) == 3 && !command.EqualFold(c.Args[2], "sync") && !command.EqualFold(c.Args[2], "async") {
		return wrong
	}
	return nil
}

// SCRIPT FLUSH [ASYNC|SYNC]
func cmdSCRIPTFLUSH(c *client) error {
	if err := c.syncOrAsync(errScriptFlush); err != nil {
		return err
	}
	c.e.scripts.cache.Flush()
	c.OK()
	return nil
}

// SCRIPT KILL
func cmdSCRIPTKILL(c *client) error {
	if err := c.e.scripts.kill(script.ForScripts); err != nil {
		return err
	}
	c.OK()
	return nil
}

// SCRIPT DEBUG YES|SYNC|NO
func cmdSCRIPTDEBUG(c *client) error {
	switch {
	case command.EqualFold(c.Args[2], "no"):
		c.OK()
		return nil
	case command.EqualFold(c.Args[2], "yes"), command.EqualFold(c.Args[2], "sync"):
		return errNoDebugger
	}
	return errScriptDebug
}

// SCRIPT HELP
func cmdSCRIPTHELP(c *client) error {
	c.Help("DEBUG (YES|SYNC|NO)",
		"    Set the debug mode for subsequent scripts executed.",
		"EXISTS <sha1> [<sha1> ...]",
		"    Return information about the existence of the scripts in the script cache.",
		"FLUSH [ASYNC|SYNC]",
		"    Remove all scripts from the script cache.",
		"KILL",
		"    Kill the currently executing Lua script.",
		"LOAD <script>",
		"    Load a script into the scripts cache without executing it.",
		"SHOW <sha1>",
		"    Return the source of a cached script.")
	return nil
}
