// Functions: FUNCTION and its subcommands, FCALL.

package redis

import (
	"github.com/cachesrv/cachesrv/engine/redis/glob"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/scriptstore"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
	"github.com/cachesrv/cachesrv/engine/redis/script"
)

func functionCommands() []*command.Row {
	const plain = command.NoScript | command.Stale | command.SkipMonitor | command.SomeKeys | command.OwnLocks
	all := []string{"request_policy:all_shards", "response_policy:all_succeeded"}
	fcall := func(name, sum string, fl command.Flags, a command.Access) *command.Row {
		return &command.Row{Name: name, Arity: -3, Flags: plain | fl, Cats: command.CatScripting, Keys: anyKeys(a, true), Run: server(cmdFCALL), Declares: functionFlags, Replaces: replacedByScript,
			Group: "scripting", Since: "7.0.0", Syntax: "function numkeys:int [key:key0...] [arg...]", Cost: "Depends on the function.", Sum: sum}
	}
	sub := func(name string, arity int, fl command.Flags, syntax, cost, sum string, tips []string, run func(*client) error) *command.Row {
		return &command.Row{Name: name, Arity: arity, Flags: command.NoScript | fl, Cats: command.CatScripting, Run: server(run), Tips: tips, Since: "7.0.0", Syntax: syntax, Cost: cost, Sum: sum}
	}
	kill := sub("kill", 2, command.AllowBusy|command.Free, "", "O(1)", "Terminates a running function that has not written yet.", nil, cmdFUNCTIONKILL)
	kill.Runs, kill.Merge = command.AllShards, command.OneSucceeded
	return []*command.Row{
		fcall("fcall", "Calls a function.", command.MayReplicate|command.Applied, command.RW|command.Reads|command.Updates),
		fcall("fcall_ro", "Calls a read-only function.", command.ReadOnly, command.RO|command.Reads),
		{Name: "function", Arity: -2, Group: "scripting", Since: "7.0.0", Cost: "Depends on the subcommand.", Sum: "Commands for functions.", Subs: []*command.Row{
			sub("delete", 3, command.Write, "library-name", "O(1)", "Deletes a library.", all, cmdFUNCTIONDELETE),
			sub("dump", 2, command.Free, "", "O(N), N being the number of functions", "Serializes all libraries.", nil, cmdFUNCTIONDUMP).RunsOn(command.Coordinator),
			sub("flush", -2, command.Write, "[async:<ASYNC | SYNC>]", "O(N), N being the number of functions", "Deletes all libraries.", all, cmdFUNCTIONFLUSH),
			{Name: "help", Arity: 2, Flags: command.Loading | command.Stale | command.Free, Cats: command.CatScripting, Run: server(cmdFUNCTIONHELP), Since: "7.0.0", Cost: "O(1)", Sum: "Lists the subcommands."},
			kill,
			sub("list", -2, command.Free, `["LIBRARYNAME" library-name-pattern] [WITHCODE]`, "O(N), N being the number of functions", "Lists libraries and their functions.",
				[]string{"nondeterministic_output_order"}, cmdFUNCTIONLIST).RunsOn(command.Coordinator),
			sub("load", -3, command.Write|command.DenyOOM, "[REPLACE] function-code", "O(1), excluding compilation", "Loads a library from source code.", all, cmdFUNCTIONLOAD),
			sub("restore", -3, command.Write|command.DenyOOM, "serialized-value [policy:<FLUSH | APPEND | REPLACE>]", "O(N), N being the number of functions", "Loads serialized libraries.", all, cmdFUNCTIONRESTORE),
			sub("stats", 2, command.AllowBusy|command.Free, "", "O(1)", "Returns the running function and the number of functions.",
				[]string{"nondeterministic_output", "request_policy:all_shards", "response_policy:special"}, cmdFUNCTIONSTATS),
		}},
	}
}

func functionFlags(c *command.Context, args [][]byte) (script.Flags, bool) {
	f := clientOf(c).e.scripts.functions.Function(args[1])
	if f == nil {
		return 0, false
	}
	return f.Flags, true
}

// FCALL function numkeys [key [key ...]] [arg [arg ...]]
func cmdFCALL(c *client) error {
	set := c.e.scripts.functions.Load()
	f := set.Function(c.Args[1])
	if f == nil {
		return errNoFunction
	}
	keys, args, err := c.scriptWords(errFunctionKeys)
	if err != nil {
		return err
	}
	oom, err := c.mayRun(f.Flags, true)
	if err != nil {
		return err
	}
	r := c.e.scripts.runner(script.ForFunctions, c.W.Serial)
	r.begin(c, f.Name)
	defer r.end()
	r.function = f
	r.readOnly = c.Cmd.Flags&command.ReadOnly != 0 || f.Flags&script.NoWrites != 0
	r.keepTo(c.Keys, f.Flags&script.AllowCrossSlot == 0)
	r.oom, r.allowOOM = oom, f.Flags&script.AllowOOM != 0
	r.call.Keys, r.call.Args = keys, args
	r.forget(set)
	return r.run(f.Library.Safe)
}

// changeFunctions replaces the libraries and counts the change.
func (c *client) changeFunctions(f func(*scriptstore.LibrarySet) (*scriptstore.LibrarySet, error)) error {
	err := c.e.scripts.functions.Change(func(old *scriptstore.LibrarySet) (*scriptstore.LibrarySet, error) {
		set, err := f(old)
		if err == nil && c.Server.Cluster {
			for _, lib := range old.Libs {
				if set.Library(lib.Name) == nil {
					c.Server.NoteDropped(c.Tx, functionsState, 0, lib.Name)
				}
			}
		}
		return set, err
	})
	if err == nil {
		c.Changed(1)
	}
	return err
}

// FUNCTION LOAD [REPLACE] function-code
func cmdFUNCTIONLOAD(c *client) error {
	replace := false
	for _, a := range c.Args[2 : len(c.Args)-1] {
		if !command.EqualFold(a, "replace") {
			return command.Errorf("ERR Unknown option given: %s", command.CString(a, 128))
		}
		replace = true
	}
	lib, err := c.e.scripts.compile(string(c.Args[len(c.Args)-1]))
	if err != nil {
		return err
	}
	if err := c.changeFunctions(func(l *scriptstore.LibrarySet) (*scriptstore.LibrarySet, error) { return l.With(lib, replace) }); err != nil {
		return err
	}
	c.BulkString(lib.Name)
	return nil
}

// FUNCTION DELETE library-name
func cmdFUNCTIONDELETE(c *client) error {
	err := c.changeFunctions(func(l *scriptstore.LibrarySet) (*scriptstore.LibrarySet, error) {
		lib := l.Library(string(c.Args[2]))
		if lib == nil {
			return nil, errNoLibrary
		}
		return l.Without(lib), nil
	})
	if err == nil {
		c.OK()
	}
	return err
}

// FUNCTION FLUSH [ASYNC|SYNC]
func cmdFUNCTIONFLUSH(c *client) error {
	if len(c.Args) > 3 {
		return errSubSyntax(c)
	}
	if err := c.syncOrAsync(errFunctionFlush); err != nil {
		return err
	}
	c.OK()
	return c.changeFunctions(func(*scriptstore.LibrarySet) (*scriptstore.LibrarySet, error) { return scriptstore.NoLibraries, nil })
}

// FUNCTION LIST [LIBRARYNAME library-name-pattern] [WITHCODE]
func cmdFUNCTIONLIST(c *client) error {
	var pattern []byte
	code := false
	for i := 2; i < len(c.Args); i++ {
		switch a := c.Args[i]; {
		case !code && command.EqualFold(a, "withcode"):
			code = true
		case pattern == nil && command.EqualFold(a, "libraryname"):
			if i++; i >= len(c.Args) {
				return errLibraryName
			}
			pattern = c.Args[i]
		default:
			return command.Errorf("ERR Unknown argument %s", command.CString(a, 128))
		}
	}
	mark, n := c.OpenArray(), 0
	for _, lib := range c.e.scripts.functions.Load().Libs {
		if pattern == nil || glob.MatchFold(pattern, []byte(lib.Name)) {
			c.listLibrary(lib, code)
			n++
		}
	}
	c.CloseArray(mark, n)
	return nil
}

func (c *client) listLibrary(lib *script.Library, code bool) {
	n := 3
	if code {
		n++
	}
	c.Mapping(n)
	c.BulkString("library_name")
	c.BulkString(lib.Name)
	c.BulkString("engine")
	c.BulkString("LUA")
	c.BulkString("functions")
	c.Array(len(lib.Functions))
	for _, f := range lib.Functions {
		c.Mapping(3)
		c.BulkString("name")
		c.BulkString(f.Name)
		c.BulkString("description")
		if f.HasDescription {
			c.BulkString(f.Description)
		} else {
			c.Null()
		}
		c.BulkString("flags")
		names := f.Flags.Names()
		c.Set(len(names))
		for _, name := range names {
			c.Status(name)
		}
	}
	if code {
		c.BulkString("library_code")
		c.BulkString(lib.Source)
	}
}

// FUNCTION STATS
func cmdFUNCTIONSTATS(c *client) error {
	c.Mapping(2)
	c.BulkString("running_script")
	if name, words, ran := c.e.scripts.current(); name == "" {
		c.Null()
	} else {
		c.Mapping(3)
		c.BulkString("name")
		c.BulkString(name)
		c.BulkString("command")
		c.Array(len(words))
		for _, w := range words {
			c.Bulk(w)
		}
		c.BulkString("duration_ms")
		c.Integer(ran.Milliseconds())
	}
	set := c.e.scripts.functions.Load()
	c.BulkString("engines")
	c.Mapping(1)
	c.BulkString("LUA")
	c.Mapping(2)
	c.BulkString("libraries_count")
	c.Integer(int64(len(set.Libs)))
	c.BulkString("functions_count")
	c.Integer(int64(set.Functions()))
	return nil
}

// FUNCTION KILL
func cmdFUNCTIONKILL(c *client) error {
	if err := c.e.scripts.kill(script.ForFunctions); err != nil {
		return err
	}
	c.OK()
	return nil
}

// FUNCTION DUMP
func cmdFUNCTIONDUMP(c *client) error {
	c.Bulk(dumpLibraries(c.e.scripts.functions.Load().Libs, c.e.shared.Compress.Bool()))
	return nil
}

// dumpLibraries makes the payload that FUNCTION RESTORE takes.
func dumpLibraries(libs []*script.Library, compress bool) []byte {
	w := command.Writers.Get().(*rdb.Writer)
	defer command.Writers.Put(w)
	w.Out, w.Compress = nil, compress
	for _, lib := range libs {
		w.Library(lib.Source)
	}
	w.LibrariesFoot()
	out := w.Out
	w.Out = nil
	return out
}

// FUNCTION RESTORE serialized-value [FLUSH|APPEND|REPLACE]
func cmdFUNCTIONRESTORE(c *client) error {
	policy := "append"
	switch {
	case len(c.Args) > 4:
		return errSubSyntax(c)
	case len(c.Args) < 4 || command.EqualFold(c.Args[3], "append"):
	case command.EqualFold(c.Args[3], "flush"):
		policy = "flush"
	case command.EqualFold(c.Args[3], "replace"):
		policy = "replace"
	default:
		return errPolicy
	}
	sources, ok, err := rdb.Libraries(c.Args[2])
	if err != nil {
		return command.ErrPayload
	}
	if !ok {
		return errRestoreData
	}
	libs := make([]*script.Library, len(sources))
	for i, s := range sources {
		if libs[i], err = c.e.scripts.compile(s); err != nil {
			return err
		}
	}
	if err := c.changeFunctions(func(l *scriptstore.LibrarySet) (*scriptstore.LibrarySet, error) { return l.Restore(libs, policy) }); err != nil {
		return err
	}
	if rdb.VersionOf(c.Args[2]) > rdb.Version && c.Tx.Journalling() { // whoever replays the journal may not read that payload
		words := append([][]byte(nil), c.Args...)
		words[2] = dumpLibraries(libs, false)
		c.Record(words...)
	}
	c.OK()
	return nil
}

// FUNCTION HELP
func cmdFUNCTIONHELP(c *client) error {
	c.Help("LOAD [REPLACE] <FUNCTION CODE>",
		"    Create a new library with the given library name and code.",
		"DELETE <LIBRARY NAME>",
		"    Delete the given library.",
		"LIST [LIBRARYNAME PATTERN] [WITHCODE]",
		"    Return libraries with their functions, and their code if WITHCODE is given.",
		"STATS",
		"    Return the running function, with its command and duration, and the number of libraries and functions.",
		"KILL",
		"    Kill the current running function.",
		"FLUSH [ASYNC|SYNC]",
		"    Delete all the libraries.",
		"DUMP",
		"    Return all libraries in the form that FUNCTION RESTORE reads.",
		"RESTORE <PAYLOAD> [FLUSH|APPEND|REPLACE]",
		"    Load the libraries of a payload: replace all existing ones, append to them (the default), or replace those with the same name.")
	return nil
}
