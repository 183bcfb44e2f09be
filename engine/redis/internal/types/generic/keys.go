// The generic key commands: whole keys of any type.

package generic

import (
	"bytes"
	"errors"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/glob"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

func keyCommands() []*command.Row {
	many := []string{"request_policy:multi_shard", "response_policy:agg_sum"}
	return []*command.Row{
		{Name: "copy", Arity: -3, Flags: command.Write | command.DenyOOM, DBs: []command.DBSpec{{}, {At: 3, Keyword: "db"}}, Cats: command.CatKeyspace, Keys: command.FromTo(command.RO|command.Reads, command.OW|command.Updates), Run: cmdCOPY,
			Group: "generic", Since: "6.2.0", Syntax: `source:key0 destination:key1 ["DB" destination-db:int] [REPLACE]`,
			Cost: "O(N), N being the size of the value", Sum: "Copies a key's value to another key."},
		{Name: "del", Arity: -2, Flags: command.Write | command.HeaderOnly, Cats: command.CatKeyspace, Keys: command.AllKeys(command.RM | command.Deletes), Run: Delete, Tips: many,
			Group: "generic", Since: "1.0.0", Syntax: "key:key0...", Cost: "O(N), N being the number of keys, and of elements for collections",
			Sum: "Deletes keys."},
		{Name: "exists", Arity: -2, Flags: command.ReadOnly | command.Fast | command.HeaderOnly, Cats: command.CatKeyspace, Keys: command.AllKeys(command.RO), Run: cmdEXISTS, Tips: many,
			Group: "generic", Since: "1.0.0", Syntax: "key:key0...", Cost: "O(N), N being the number of keys",
			Past: []command.Change{{Version: "3.0.3", What: "Several keys."}}, Sum: "Counts how many of the keys exist; one named twice counts twice."},
		{Name: "keys", Arity: 2, Flags: command.ReadOnly | command.HeaderOnly, Runs: command.AllShards, Merge: command.Concatenate, Cats: command.CatKeyspace | command.CatDangerous, Run: cmdKEYS,
			Tips:  []string{"nondeterministic_output_order"},
			Group: "generic", Since: "1.0.0", Syntax: "pattern:pattern", Cost: "O(N), N being the number of keys in the database",
			Sum: "Lists the keys whose names match a pattern."},
		{Name: "move", Arity: 3, Flags: command.Write | command.HeaderOnly | command.Fast, DBs: []command.DBSpec{{At: 2}, {}}, Cats: command.CatKeyspace, Keys: command.OneKey(command.RW | command.Reads | command.Updates), Run: cmdMOVE,
			Group: "generic", Since: "1.0.0", Syntax: "key:key0 db:int", Cost: "O(1)", Sum: "Moves a key to another database."},
		{Name: "randomkey", Arity: 1, Flags: command.ReadOnly | command.HeaderOnly, Runs: command.AllShards, Merge: command.AnyNonNull, Cats: command.CatKeyspace, Run: cmdRANDOMKEY,
			Tips:  []string{"nondeterministic_output"},
			Group: "generic", Since: "1.0.0", Cost: "O(1)", Sum: "Returns a random key."},
		{Name: "rename", Arity: 3, Flags: command.Write | command.HeaderOnly | command.Linked, Cats: command.CatKeyspace, Keys: command.FromTo(command.RW|command.Reads|command.Deletes, command.OW|command.Updates), Run: cmdRENAME,
			Group: "generic", Since: "1.0.0", Syntax: "key:key0 newkey:key1", Cost: "O(1)", Sum: "Renames a key, overwriting the destination."},
		{Name: "renamenx", Arity: 3, Flags: command.Write | command.HeaderOnly | command.Linked | command.Fast, Cats: command.CatKeyspace, Keys: command.FromTo(command.RW|command.Reads|command.Deletes, command.OW|command.Inserts), Run: cmdRENAMENX,
			Group: "generic", Since: "1.0.0", Syntax: "key:key0 newkey:key1", Cost: "O(1)", Sum: "Renames a key if the destination does not exist.",
			Past: []command.Change{{Version: "3.2.0", What: "Renaming a key to its own name is not an error."}}},
		{Name: "scan", Arity: -2, Flags: command.ReadOnly | command.HeaderOnly, Cats: command.CatKeyspace, Run: cmdSCAN,
			Tips:  []string{"nondeterministic_output", "request_policy:special"},
			Group: "generic", Since: "2.8.0", Syntax: `cursor:int ["MATCH" pattern:pattern] ["COUNT" count:int] ["TYPE" type]^6.0.0`,
			Cost: "O(1) per call, O(N) for a full iteration over N keys", Past: []command.Change{{Version: "6.0.0", What: "`TYPE`."}},
			Sum: "Incrementally iterates over the keys of the database."},
		{Name: "touch", Arity: -2, Flags: command.ReadOnly | command.Fast | command.Touches | command.HeaderOnly, Cats: command.CatKeyspace, Keys: command.AllKeys(command.RO), Run: cmdTOUCH, Tips: many,
			Group: "generic", Since: "3.2.1", Syntax: "key:key0...", Cost: "O(N), N being the number of keys",
			Sum: "Updates the last access time of keys and returns how many exist."},
		{Name: "type", Arity: 2, Flags: command.ReadOnly | command.Fast | command.HeaderOnly, Cats: command.CatKeyspace, Keys: command.OneKey(command.RO), Run: cmdTYPE,
			Group: "generic", Since: "1.0.0", Syntax: "key:key0", Cost: "O(1)", Sum: "Returns the type of a value."},
		{Name: "unlink", Arity: -2, Flags: command.Write | command.Fast | command.HeaderOnly, Cats: command.CatKeyspace, Keys: command.AllKeys(command.RM | command.Deletes), Run: Delete, Tips: many,
			Group: "generic", Since: "4.0.0", Syntax: "key:key0...", Cost: "O(1) for every key; large values are freed in the background",
			Sum: "Deletes keys without waiting for their memory to be freed."},
	}
}

// DEL key [key …]
func Delete(c *command.Context) error {
	n := 0
	for _, k := range c.Keys {
		if c.Tx.Delete(c.DB, k) {
			c.Event(command.ClassGeneric, "del", k)
			n++
		}
	}
	c.Changed(n)
	c.Integer(int64(n))
	return nil
}

// EXISTS key [key …]
func cmdEXISTS(c *command.Context) error {
	n := 0
	for i := range c.Keys {
		if c.Peek(i).Ok() {
			n++
		}
	}
	c.Integer(int64(n))
	return nil
}

// TOUCH key [key …]
func cmdTOUCH(c *command.Context) error {
	n := 0
	for i := range c.Keys {
		if c.Read(i).Ok() {
			n++
		}
	}
	c.Integer(int64(n))
	return nil
}

// TYPE key
func cmdTYPE(c *command.Context) error {
	if it := c.Peek(0); it.Ok() {
		c.Status(c.Server.Types.Name(it))
	} else {
		c.Status("none")
	}
	return nil
}

// KEYS pattern
func cmdKEYS(c *command.Context) error {
	pattern := c.Args[1]
	all := string(pattern) == "*"
	var err error
	n, mark := 0, c.OpenArray()
	c.Tx.Each(c.DB, func(it core.Item) bool {
		if name := it.Name(); all || glob.Match(pattern, name) {
			n++
			err = c.Value(name)
		}
		return err == nil
	})
	c.CloseArray(mark, n)
	return err
}

// RANDOMKEY
func cmdRANDOMKEY(c *command.Context) error {
	name, ok := c.Tx.Random(c.DB, c.W.Scratch[:0])
	if ok {
		c.Bulk(name)
	} else {
		c.Null()
	}
	c.KeepScratch(name)
	return nil
}

// RENAME key newkey
func cmdRENAME(c *command.Context) error { return rename(c, false) }

// RENAMENX key newkey
func cmdRENAMENX(c *command.Context) error { return rename(c, true) }

func rename(c *command.Context, nx bool) error {
	if err := c.LockLinked(c.Keys, true); err != nil {
		return err
	}
	it := c.Tx.Read(c.DB, c.Keys[0])
	if !it.Ok() {
		return command.ErrNoKey
	}
	renamed := c.Server.Types.Of(it.Type()).Renamed
	same := bytes.Equal(c.Args[1], c.Args[2])
	if nx && (same || c.Tx.Peek(c.DB, c.Keys[1]).Ok()) {
		c.Flag(false)
		return nil
	}
	if !same {
		c.Renewing(c.DB, c.Keys[1])
		if _, err := c.Tx.Move(c.DB, c.Keys[0], c.DB, c.Keys[1]); err != nil {
			return command.StoreError(err)
		}
		if renamed != nil {
			renamed(c, c.Keys[0], c.Keys[1])
		}
		c.Changed(1)
		c.Event(command.ClassGeneric, "rename_from", c.Keys[0])
		c.Event(command.ClassGeneric, "rename_to", c.Keys[1])
	}
	if nx {
		c.Flag(true)
	} else {
		c.OK()
	}
	return nil
}

// MOVE key db
func cmdMOVE(c *command.Context) error {
	if c.Server.OneDatabase() {
		return errClusterMove
	}
	db, err := c.DbIndex(c.Args[2], command.ErrNotInt)
	if err != nil {
		return err
	}
	if db == c.DB {
		return errSameObject
	}
	if c.Tx.Peek(db, c.Keys[0]).Ok() {
		c.Flag(false)
		return nil
	}
	moved, err := c.Tx.Move(c.DB, c.Keys[0], db, c.Keys[0])
	if err != nil {
		return command.StoreError(err)
	}
	if moved {
		c.Changed(1)
		c.Event(command.ClassGeneric, "move_from", c.Keys[0])
		c.EventIn(db, command.ClassGeneric, "move_to", c.Keys[0])
		c.Host.WroteIn(db, c.Keys[0])
	}
	c.Flag(moved)
	return nil
}

// COPY source destination [DB destination-db] [REPLACE]
func cmdCOPY(c *command.Context) error {
	db, replace := c.DB, false
	s := command.Scanner{Args: c.Args[3:]}
	for s.More() {
		if s.Word("replace") {
			replace = true
		} else if v, ok := s.Option("db"); ok {
			n, err := c.DbIndex(v, command.ErrNotInt)
			if errors.Is(err, command.ErrDBRange) && c.Server.OneDatabase() {
				err = errClusterCopy
			}
			if err != nil {
				s.Fail(err)
			}
			db = n
		} else {
			s.Fail(command.ErrSyntax)
		}
	}
	if s.Err != nil {
		return s.Err
	}
	if db == c.DB && bytes.Equal(c.Args[1], c.Args[2]) {
		return errSameObject
	}
	it := c.Read(0)
	if !it.Ok() || !replace && c.Tx.Peek(db, c.Keys[1]).Ok() {
		c.Flag(false)
		return nil
	}
	if err := c.Room(it.Bytes() + int64(len(c.Args[2]))); err != nil {
		return err
	}
	c.Renewing(db, c.Keys[1])
	copied := c.Server.Types.Of(it.Type()).Copied
	if _, err := c.Tx.Copy(c.DB, c.Keys[0], db, c.Keys[1]); err != nil {
		return command.StoreError(err)
	}
	if copied != nil {
		copied(c, db, c.Keys[1])
	}
	c.Changed(1)
	c.EventIn(db, command.ClassGeneric, "copy_to", c.Keys[1])
	c.Host.WroteIn(db, c.Keys[1])
	c.Flag(true)
	return nil
}
