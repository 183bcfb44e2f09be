// Package tags implements CACHESRV TAG, INVALIDATE and INVALIDATE-PREFIX. Deletions reach the journal as plain DELs;
// tags and unfinished prefixes reach it as private records.
package tags

import (
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/internal/invalidation"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// Subcommands returns the rows that belong to CACHESRV.
func Subcommands() []*command.Row {
	const keyless = command.Write | command.OwnLocks | command.NoScript | command.Callable | command.Idempotent
	return []*command.Row{
		{Name: "tag", Arity: -4, Flags: command.Write | command.DenyOOM | command.Fast | command.Accompanies, Cats: command.CatKeyspace, Keys: command.KeyAt(2, command.RW|command.Updates), Run: cmdTAG,
			Since: "7.2.0", Syntax: "key:key0 tag...", Cost: "O(1) for each tag", Sum: "Adds tags to a key."},
		{Name: "tags", Arity: 3, Flags: command.ReadOnly | command.Fast, Cats: command.CatKeyspace, Keys: command.KeyAt(2, command.RO|command.Reads), Run: cmdTAGS,
			Since: "7.2.0", Syntax: "key:key0", Cost: "O(N), N being the number of tags", Sum: "Lists the tags of a key."},
		{Name: "invalidate", Arity: -3, Flags: keyless, Runs: command.Coordinator, Merge: command.Sum, Cats: command.CatKeyspace, Run: cmdINVALIDATE,
			Since: "7.2.0", Syntax: "tag...", Cost: "O(N), N being the number of matching keys", Sum: "Deletes the keys that have one of the tags, on all shards."},
		{Name: "invalidate-prefix", Arity: -3, Flags: keyless, Runs: command.Coordinator, Cats: command.CatKeyspace | command.CatDangerous, Run: cmdINVALIDATEPREFIX,
			Since: "7.2.0", Syntax: "prefix", Cost: "O(1), and O(N) in the background, N being the number of keys in the database",
			Sum: "Deletes the keys with a prefix in the background, on all shards."},
		{Name: "tags-dropped", Arity: 4, Flags: command.Write | command.System, Keys: command.KeyAt(2, command.RW|command.Updates), Run: cmdTAGSDROPPED,
			Since: "7.2.0", Syntax: "key:key0 db:int", Cost: "O(1) for each tag", Sum: "Replicates that an overwritten key has lost its tags."},
		{Name: "prefix-done", Arity: 4, Flags: command.Write | command.System, Run: cmdPREFIXDONE,
			Since: "7.2.0", Syntax: "db:int prefix", Cost: "O(1)", Sum: "Replicates the end of an invalidation by prefix."},
	}
}

var (
	errPrefixDenied error = command.ReplyError("NOPERM No permissions to access all keys with this prefix")
	errEmptyPrefix  error = command.ReplyError("ERR the prefix is empty; use FLUSHDB to delete all keys")
)

var wordDEL = []byte("DEL")

// CACHESRV TAG key tag [tag …]
func cmdTAG(c *command.Context) error {
	k, tags := c.Keys[0], c.Args[3:]
	if !c.Tx.Peek(c.DB, k).Ok() {
		if !c.Tx.Replays() {
			return command.ErrNoKey
		}
		c.Integer(0) // a replica may have evicted it
		return nil
	}
	if err := c.Room(invalidation.Cost(k.Name, tags[:min(len(tags), invalidation.MaxTags)])); err != nil {
		return err
	}
	c.Server.Store.ExpectAttachments()
	added, err := c.Server.Tags.Add(c.DB, k, tags)
	if err != nil {
		return command.Errorf("ERR %v", err)
	}
	if c.Changed(added); c.Tx.Journalling() {
		c.Record(command.Private("tag", c.Args[2:]...)...)
	}
	c.Integer(int64(added))
	return nil
}

// CACHESRV TAGS key
func cmdTAGS(c *command.Context) error {
	var tags [][]byte
	if c.Tx.Peek(c.DB, c.Keys[0]).Ok() {
		tags = c.Server.Tags.View().Of(c.DB, c.Keys[0])
	}
	c.Array(len(tags))
	for _, tag := range tags {
		c.Bulk(tag)
	}
	return nil
}

// CACHESRV INVALIDATE tag [tag …]
func cmdINVALIDATE(c *command.Context) error {
	db, tags, err := c.Scoped()
	if err != nil {
		return err
	}
	call := command.ShardCall{Words: command.Scope("invalidate", db, tags...), BySlots: true}
	if w := c.Host.(command.KeyWriter); !w.MayWriteAll(nil) {
		call.User = w.UserName()
	}
	return c.Gather(call, func() ([]byte, error) {
		n, err := invalidate(c, db, tags)
		return resp.AppendInt(nil, n), err
	})
}

// invalidate deletes this node's matches that the user may write to.
func invalidate(c *command.Context, db int, tags [][]byte) (n int64, err error) {
	const perEntry = 1024 // keys between two chances for others to hold the store exclusively
	w, seen := c.Host.(command.KeyWriter), 0
	c.DB = db // differs only for the internal client of another shard's call
	err = c.Server.Tags.Invalidate(db, tags, func(k core.Key, still func() bool) error {
		if seen++; seen%perEntry == 0 {
			c.Tx.Outside(func() {})
		}
		if c.Server.Store.Hidden(k) || !w.MayWrite(k.Name) {
			return nil
		}
		return w.WriteKey(k, func() error {
			if still() && remove(c, k) {
				n++
			}
			return nil
		})
	})
	return n, err
}

// remove deletes a locked key as DEL does.
func remove(c *command.Context, k core.Key) bool {
	if !c.Tx.Delete(c.DB, k) {
		return false
	}
	c.Changed(1)
	c.Event(command.ClassGeneric, "del", k)
	if c.Tx.Journalling() {
		c.Tell(wordDEL, k.Name)
	}
	return true
}

// CACHESRV INVALIDATE-PREFIX prefix
func cmdINVALIDATEPREFIX(c *command.Context) error {
	db, args, err := c.Scoped()
	switch {
	case err != nil:
		return err
	case len(args) != 1:
		return command.ErrArity(c.Cmd)
	case len(args[0]) == 0:
		return errEmptyPrefix
	case !c.Host.(command.KeyWriter).MayWriteAll(args[0]):
		return errPrefixDenied
	case c.Server.Background.IsReplica() && !c.Tx.Replays():
		return command.ReplyError("READONLY You can't write against a read only replica.")
	}
	s, words := command.StateOf[*state](c.Server), command.Scope("invalidate-prefix", db, args[0])
	start := func() error {
		if err := s.start(db, args[0], !c.Tx.Replays(), func() { c.Tell(words...) }); err != nil {
			return command.Errorf("TRYAGAIN %v", err)
		}
		c.Changed(1)
		return nil
	}
	// MIGRATE can bring a key from a shard that has yet to start to one that has already finished. Once all have started,
	// it deletes such keys, so a second round finds the rest.
	others, err := c.Broadcast(command.ShardCall{Words: words}, start)
	if err == nil && len(others) > 0 {
		_, err = c.Broadcast(command.ShardCall{Words: words}, start)
	}
	if err == nil {
		c.OK()
	}
	return err
}

// CACHESRV TAGS-DROPPED key db
func cmdTAGSDROPPED(c *command.Context) error {
	if !c.Tx.Replays() {
		return command.ErrPrivate
	}
	db, err := c.Server.Database(c.Args[3])
	if err != nil {
		return err
	}
	c.Server.Tags.Drop(db, c.Keys[0])
	c.Changed(1)
	c.OK()
	return nil
}

// CACHESRV PREFIX-DONE db prefix
func cmdPREFIXDONE(c *command.Context) error {
	if !c.Tx.Replays() {
		return command.ErrPrivate
	}
	db, args, err := c.Scoped()
	if err != nil {
		return err
	}
	command.StateOf[*state](c.Server).prefixes.End(db, args[0])
	c.Changed(1)
	c.OK()
	return nil
}
