// The server commands: whole databases, time, the end.

package redis

import (
	"errors"
	"time"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

func serverCommands() []*command.Row {
	flush := func(name string, more command.Flags, cost, sum string, run func(*client) error) *command.Row {
		return &command.Row{Name: name, Arity: -1, Flags: command.Write | command.WholeDB | more, Cats: command.CatKeyspace | command.CatDangerous, Run: server(run),
			Runs: command.AllShards, Merge: command.AllSucceeded,
			Group: "server", Since: "1.0.0", Syntax: "[async:<ASYNC^4.0.0 | SYNC^6.2.0>]", Cost: cost, Sum: sum,
			Past: []command.Change{{Version: "4.0.0", What: "`ASYNC`."}, {Version: "6.2.0", What: "`SYNC`."}}}
	}
	return []*command.Row{
		{Name: "dbsize", Arity: 1, Flags: command.ReadOnly | command.Fast, Cats: command.CatKeyspace, Run: server(cmdDBSIZE),
			Runs: command.AllShards, Merge: command.Sum,
			Group: "server", Since: "1.0.0", Cost: "O(1)", Sum: "Counts the keys of the database."},
		flush("flushall", command.AllDBs, "O(N), N being the number of keys in all databases", "Empties all databases.", cmdFLUSHALL),
		flush("flushdb", 0, "O(N), N being the number of keys in the database", "Empties the database.", cmdFLUSHDB),
		{Name: "info", Arity: -1, Flags: command.Loading | command.Stale | command.Free | command.Unlimited, Cats: command.CatDangerous, Run: server(cmdINFO),
			Tips:  []string{"nondeterministic_output", "request_policy:all_shards", "response_policy:special"},
			Group: "server", Since: "1.0.0", Syntax: "[section...]", Cost: "O(1)", Past: []command.Change{{Version: "7.0.0", What: "Several sections."}},
			Sum: "Returns server information and statistics."},
		{Name: "lolwut", Arity: -1, Flags: command.ReadOnly | command.Fast, Runs: command.AnyNode, Run: server(cmdLOLWUT),
			Group: "server", Since: "5.0.0", Syntax: `["VERSION" version:int]`, Sum: "Returns the version."},
		{Name: "shutdown", Arity: -1, Flags: command.Admin | command.NoScript | command.Loading | command.Stale | command.NoMulti | command.AllowBusy | command.Free, Run: server(cmdSHUTDOWN),
			Group: "server", Since: "1.0.0", Syntax: "[nosave_save:<NOSAVE | SAVE>] [NOW]^7.0.0 [FORCE]^7.0.0 [SAFE]^9.0.0 [FAILOVER]^9.0.0 [ABORT]^7.0.0",
			Cost: "O(1)", Past: []command.Change{{Version: "7.0.0", What: "`NOW`, `FORCE` and `ABORT`."}, {Version: "9.0.0", What: "`SAFE` and `FAILOVER`, as in Valkey."}}, Sum: "Shuts down the server."},
		{Name: "swapdb", Arity: 3, Flags: command.Write | command.Fast | command.WholeDB, DBs: []command.DBSpec{{At: 1}, {At: 2}}, Cats: command.CatKeyspace | command.CatDangerous, Run: server(cmdSWAPDB),
			Group: "server", Since: "4.0.0", Syntax: "index1:int index2:int", Cost: "O(1)", Sum: "Swaps two databases."},
		{Name: "time", Arity: 1, Flags: command.Loading | command.Stale | command.Fast | command.Free, Runs: command.AnyNode, Run: server(cmdTIME), Tips: []string{"nondeterministic_output"},
			Group: "server", Since: "2.6.0", Cost: "O(1)", Sum: "Returns the server's time."},
	}
}

// DBSIZE
func cmdDBSIZE(c *client) error {
	c.Integer(int64(c.e.store.Len(c.DB)))
	return nil
}

// FLUSHALL [ASYNC|SYNC]
func cmdFLUSHALL(c *client) error { return flush(c, -1) }

// FLUSHDB [ASYNC|SYNC]
func cmdFLUSHDB(c *client) error { return flush(c, c.DB) }

func flush(c *client, db int) error {
	sync, err := c.FlushMode(c.Args[1:])
	if err != nil {
		return err
	}
	err = c.alone(func() {
		n := c.Tx.Flush(db, sync)
		for _, f := range c.e.table.Families {
			if f.Flushed != nil {
				f.Flushed(c.Server, c.Tx, db)
			}
		}
		c.whole(max(n, 1))
		if db < 0 {
			c.flushedAll()
		}
	})
	if err == nil {
		c.OK()
	}
	return err
}

// whole counts changes made and journals the command while the store is still held exclusively.
func (c *client) whole(n int) {
	c.st.dirty.Add(int64(n))
	if c.Tx.Journalling() {
		c.Journal(c.Args)
	}
}

// SWAPDB index1 index2
func cmdSWAPDB(c *client) error {
	if c.e.store.Slotted() && !c.Tx.Replays() { // the other nodes would not do it; a server that this node is to replace may
		return errClusterSwap
	}
	a, err := c.DbIndex(c.Args[1], errDBFirst)
	if err != nil && !errors.Is(err, command.ErrDBRange) {
		return err
	}
	b, err2 := c.DbIndex(c.Args[2], errDBSecond)
	if err2 != nil {
		return err2
	}
	if err != nil {
		return err
	}
	if a != b {
		err = c.alone(func() {
			c.Tx.Swap(a, b)
			c.whole(1)
		})
	}
	if err == nil {
		c.OK()
	}
	return err
}

// TIME
func cmdTIME(c *client) error {
	now := time.Now()
	c.Array(2)
	c.BulkInt(now.Unix())
	c.BulkInt(int64(now.Nanosecond() / 1000))
	return nil
}

// LOLWUT [VERSION version] [number …]
func cmdLOLWUT(c *client) error {
	args, numbers := c.Args[1:], 0
	if len(args) > 1 && command.EqualFold(args[0], "version") {
		version, ok := resp.ParseInt(args[1])
		switch {
		case !ok:
			return command.ErrNotInt
		case version == 5:
			numbers = 3 // columns, squares a row, squares a column
		case version == 6:
			numbers = 2 // columns, rows
		}
		args = args[2:]
	}
	for _, a := range args[:min(numbers, len(args))] {
		if _, err := command.Integer(a); err != nil {
			return err
		}
	}
	c.Verbatim("Redis ver. " + Version + "\n")
	return nil
}

// SHUTDOWN [NOSAVE|SAVE] [NOW] [FORCE] [SAFE] [FAILOVER] [ABORT]
func cmdSHUTDOWN(c *client) error {
	var w stopWish
	abort := false
	s := command.Scanner{Args: c.Args[1:]}
	for s.More() {
		switch {
		case s.Word("nosave"):
			w.nosave = true
		case s.Word("save"):
			w.save = true
		case s.Word("now"):
			w.now = true
		case s.Word("force"):
			w.force = true
		case s.Word("safe"):
			w.safe = true
		case s.Word("failover"):
			w.failover = true
		case s.Word("abort"):
			abort = true
		default:
			s.Fail(command.ErrSyntax)
		}
	}
	switch {
	case s.Err != nil:
		return s.Err
	case abort && w != stopWish{}, w.save && w.nosave:
		return command.ErrSyntax
	case abort && c.e.abortStop():
		c.OK()
		return nil
	case abort:
		return command.ReplyError("ERR No shutdown in progress.")
	}
	if !w.nosave && c.e.scripts.busy.Load() > 0 {
		return c.e.scripts.busyError()
	}
	c.e.log.Warn("User requested shutdown...", "client", command.Addr(c.conn.Remote()))
	c.awaitStop(w)
	return nil
}
