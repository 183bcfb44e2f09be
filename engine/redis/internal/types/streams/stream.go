// The stream commands: their rows, and those about single entries and ids.

package streams

import (
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/stream"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

const trimSyntax = `{strategy:<MAXLEN | MINID^6.2.0> [operator:<equal== | approximately=~>] threshold ["LIMIT" count:int]^6.2.0}`

const producerSyntax = `[idmp:<"IDMPAUTO" pid | "IDMP" idmp:{pid iid}>]^8.6.0`

func commands() []*command.Row {
	const since = "5.0.0"
	chance := []string{"nondeterministic_output"}
	ranges := func(name, syntax, sum string, run func(*command.Context) error) *command.Row {
		return &command.Row{Name: name, Arity: -4, Flags: command.ReadOnly, Cats: command.CatStream, Keys: command.OneKey(command.RO | command.Reads), Run: run,
			Group: "stream", Since: since, Syntax: syntax, Sum: sum, Past: []command.Change{{Version: "6.2.0", What: "Exclusive ranges."}},
			Cost: "O(N), N being the number of entries returned; finding the first of them costs the logarithm of the number of nodes"}
	}
	return []*command.Row{
		{Name: "xadd", Arity: -5, Flags: command.Write | command.DenyOOM | command.Fast, MayNeed: command.FeatureRedis8 | command.FeatureProducers, Cats: command.CatStream, Run: cmdXADD, Tips: chance,
			Keys:  []command.KeySpec{{Notes: "updates, as it may also trim", Access: command.RW | command.Updates, First: 1, Step: 1}},
			Past:  []command.Change{{Version: "6.2.0", What: "`NOMKSTREAM`, `MINID` and `LIMIT`."}, {Version: "7.0.0", What: "IDs of the form `<ms>-*`."}, {Version: "8.2.0", What: "`KEEPREF`, `DELREF` and `ACKED`."}, {Version: "8.6.0", What: "`IDMP` and `IDMPAUTO`."}},
			Group: "stream", Since: since, Cost: "O(1), plus O(N) for N trimmed entries", Sum: "Adds an entry at the end of a stream, creating it if needed.",
			Syntax: "key:key0 [NOMKSTREAM]^6.2.0 [condition:<KEEPREF | DELREF | ACKED>]^8.2.0 " + producerSyntax + " [trim:" + trimSyntax + `] id_or_auto:<auto_id=* | id> field_value:{field value}...`},
		{Name: "xtrim", Arity: -4, Flags: command.Write, MayNeed: command.FeatureRedis8 | command.FeatureProducers, Cats: command.CatStream, Keys: command.OneKey(command.RW | command.Deletes), Run: cmdXTRIM, Tips: chance,
			Past: []command.Change{{Version: "6.2.0", What: "`MINID` and `LIMIT`."}, {Version: "8.2.0", What: "`KEEPREF`, `DELREF` and `ACKED`."}}, Group: "stream", Since: since,
			Syntax: "key:key0 trim:" + trimSyntax + " [condition:<KEEPREF | DELREF | ACKED>]^8.2.0",
			Cost:   "O(N), N being the number of entries removed; whole nodes are removed at once", Sum: "Trims a stream to a maximum length or a minimum ID."},
		{Name: "xlen", Arity: 2, Flags: command.ReadOnly | command.Fast, Cats: command.CatStream, Keys: command.OneKey(command.RO), Run: cmdXLEN,
			Group: "stream", Since: since, Syntax: "key:key0", Cost: "O(1)", Sum: "Returns the number of entries in a stream."},
		ranges("xrange", `key:key0 start end ["COUNT" count:int]`, "Reads the entries of a range of IDs.", cmdXRANGE),
		ranges("xrevrange", `key:key0 end start ["COUNT" count:int]`, "Reads the entries of a range of IDs in reverse order.", cmdXREVRANGE),
		{Name: "xdel", Arity: -3, Flags: command.Write | command.Fast, Cats: command.CatStream, Keys: command.OneKey(command.RW | command.Deletes), Run: cmdXDEL,
			Group: "stream", Since: since, Syntax: "key:key0 id...", Cost: "O(1) for every entry", Sum: "Deletes entries."},
		{Name: "xdelex", Arity: -5, Flags: command.Write | command.Fast, Needs: command.FeatureRedis8, Cats: command.CatStream, Keys: command.OneKey(command.RW | command.Deletes), Run: cmdXDELEX,
			Group: "stream", Since: "8.2.0", Syntax: "key:key0" + referencesSyntax + ` ids:{"IDS" numids:int id...}`, Cost: "O(1) for every entry and group", Sum: "Deletes entries, optionally with their pending references, or only those that all groups have acknowledged."},
		{Name: "xackdel", Arity: -6, Flags: command.Write | command.Fast, Needs: command.FeatureRedis8, Cats: command.CatStream, Keys: command.OneKey(command.RW | command.Deletes), Run: cmdXACKDEL,
			Group: "stream", Since: "8.2.0", Syntax: "key:key0 group" + referencesSyntax + ` ids:{"IDS" numids:int id...}`, Cost: "O(1) for every entry and group", Sum: "Acknowledges and deletes entries."},
		{Name: "xread", Arity: -4, Flags: command.ReadOnly | command.Blocking, Cats: command.CatStream, Run: cmdXREAD, Ready: hasEntries,
			Keys:  []command.KeySpec{{Access: command.RO | command.Reads, Keyword: "streams", First: 1, Last: -1, Step: 1, Limit: 2}},
			Group: "stream", Since: since, Syntax: `["COUNT" count:int] ["BLOCK" milliseconds:int] "STREAMS" streams:{key:key0... id...}`,
			Cost: "O(N) for every stream, N being the number of entries returned", Sum: "Reads the entries after the given IDs from one or more streams."},
		{Name: "xreadgroup", Arity: -7, Flags: command.Write | command.Accrues | command.Blocking | command.Keyless, Cats: command.CatStream, Run: cmdXREADGROUP, Ready: hasNews,
			Keys:  []command.KeySpec{{Access: command.RO | command.Reads, Keyword: "streams", First: 4, Last: -1, Step: 1, Limit: 2}},
			Group: "stream", Since: since, Syntax: `"GROUP" group_consumer:{group consumer} ["COUNT" count:int] ["BLOCK" milliseconds:int] ["CLAIM" min-idle-time:int]^8.4.0 [NOACK] "STREAMS" streams:{key:key0... id...}`,
			Past: []command.Change{{Version: "8.4.0", What: "`CLAIM`."}}, Cost: "O(N) for every stream, N being the number of entries returned", Sum: "Reads new entries for a consumer group, or a consumer's pending entries."},
		streamGroupRow(),
		{Name: "xack", Arity: -4, Flags: command.Write | command.Fast, Cats: command.CatStream, Keys: command.OneKey(command.RW | command.Updates), Run: cmdXACK,
			Group: "stream", Since: since, Syntax: "key:key0 group id...", Cost: "O(log N) for every id, N being the number of pending entries", Sum: "Acknowledges entries and returns how many were pending."},
		{Name: "xnack", Arity: -7, Flags: command.Write | command.Fast, Needs: command.FeatureNack, Cats: command.CatStream, Keys: command.OneKey(command.RW | command.Updates), Run: cmdXNACK,
			Group: "stream", Since: "8.8.0", Syntax: `key:key0 group mode:<SILENT | FAIL | FATAL> "IDS" ids:{numids:int id...} ["RETRYCOUNT" count:int] [FORCE]`,
			Cost: "O(log N) for every id, N being the number of pending entries", Sum: "Releases pending entries to the group, so that other consumers can claim them immediately."},
		{Name: "xpending", Arity: -3, Flags: command.ReadOnly, Cats: command.CatStream, Keys: command.OneKey(command.RO | command.Reads), Run: cmdXPENDING, Tips: chance,
			Past: []command.Change{{Version: "6.2.0", What: "`IDLE` and exclusive ranges."}}, Group: "stream", Since: since,
			Syntax: `key:key0 group [filters:{["IDLE" min-idle-time:int]^6.2.0 start end count:int [consumer]}]`,
			Cost:   "O(N), N being the number of pending entries scanned, or of consumers without a range", Sum: "Returns the pending entries of a consumer group."},
		{Name: "xclaim", Arity: -6, Flags: command.Write | command.Accrues | command.Fast, Cats: command.CatStream, Keys: command.OneKey(command.RW | command.Updates), Run: cmdXCLAIM, Tips: chance,
			Group: "stream", Since: since, Cost: "O(log N) for every id, N being the number of pending entries", Sum: "Transfers pending entries to another consumer.",
			Syntax: `key:key0 group consumer min-idle-time id... ["IDLE" ms:int] ["TIME" unix-time-milliseconds:time] ["RETRYCOUNT" count:int] [force=FORCE] [justid=JUSTID] ["LASTID" id]`},
		{Name: "xautoclaim", Arity: -6, Flags: command.Write | command.Accrues | command.Fast, Cats: command.CatStream, Keys: command.OneKey(command.RW | command.Deletes), Run: cmdXAUTOCLAIM, Tips: chance,
			Past: []command.Change{{Version: "7.0.0", What: "The reply lists pending entries that were deleted."}}, Group: "stream", Since: "6.2.0",
			Syntax: `key:key0 group consumer min-idle-time start ["COUNT" count:int] [justid=JUSTID]`,
			Cost:   "O(1) for a small COUNT", Sum: "Transfers a range of pending entries to another consumer."},
		streamInfoRow(),
		{Name: "xcfgset", Arity: -2, Flags: command.Write | command.Fast, Needs: command.FeatureProducers, Cats: command.CatStream, Keys: command.OneKey(command.RW | command.Updates), Run: cmdXCFGSET,
			Group: "stream", Since: "8.6.0", Syntax: `key:key0 ["IDMP-DURATION" idmp-duration:int] ["IDMP-MAXSIZE" idmp-maxsize:int]`,
			Cost: "O(N), N being the number of tracked idempotency IDs", Sum: "Sets how long a stream tracks idempotency IDs and how many per producer. Clears the tracked IDs."},
		{Name: "xidmprecord", Arity: 5, Flags: command.Write | command.DenyOOM | command.Fast, Needs: command.FeatureProducers, Cats: command.CatStream, Keys: command.OneKey(command.RW | command.Updates), Run: cmdXIDMPRECORD,
			Group: "stream", Since: "8.6.2", Syntax: "key:key0 pid iid stream-id", Cost: "O(1)", Sum: "Records a producer's idempotency ID for an entry; used in persistence files."},
		{Name: "xsetid", Arity: -3, Flags: command.Write | command.DenyOOM | command.Fast, Cats: command.CatStream, Keys: command.OneKey(command.RW | command.Updates), Run: cmdXSETID,
			Past: []command.Change{{Version: "7.0.0", What: "`ENTRIESADDED` and `MAXDELETEDID`."}}, Group: "stream", Since: since,
			Syntax: `key:key0 last-id ["ENTRIESADDED" entries_added:int]^7.0.0 ["MAXDELETEDID" max_deleted_entry_id]^7.0.0`,
			Cost:   "O(1)", Sum: "Sets a stream's last ID and counters; used by replication and persistence."},
	}
}

// readStream opens the stream of the n-th key for reading, findStream for a command that may change it.
func readStream(c *command.Context, n int) (value.Stream, error) { return openStream(c, n, false) }
func findStream(c *command.Context, n int) (value.Stream, error) { return openStream(c, n, true) }

func openStream(c *command.Context, n int, write bool) (s value.Stream, err error) {
	err = openStreamAt(c, &s, n, write)
	return s, err
}

// openStreamAt is openStream into a zero s, for what is called most: the copy of a stream at work is 4 % of XADD's CPU time.
func openStreamAt(c *command.Context, s *value.Stream, n int, write bool) error {
	p, err := c.Place(n, core.Stream, write)
	if err == nil {
		s.Open(p)
	}
	return err
}

// someIDs is for how many ids of one command there is room on the stack.
const someIDs = 16

// parseIDs reads ids into ids, or into more room if that is not enough.
func parseIDs(ids []stream.ID, args [][]byte) ([]stream.ID, error) {
	for _, a := range args {
		id, err := parseID(a, 0)
		if err != nil {
			return nil, err
		}
		ids = append(ids, id)
	}
	return ids, nil
}

// XLEN key
func cmdXLEN(c *command.Context) error {
	s, err := readStream(c, 0)
	if err != nil {
		return err
	}
	c.Integer(int64(s.Length))
	return nil
}

// XDEL key id [id …]
func cmdXDEL(c *command.Context) error {
	s, err := findStream(c, 0)
	if err != nil {
		return err
	}
	if !s.Ok() {
		c.Integer(0)
		return nil
	}
	var room [someIDs]stream.ID
	ids, err := parseIDs(room[:0], c.Args[2:])
	if err != nil {
		return err
	}
	s.Edit()
	n, first := 0, false
	for _, id := range ids {
		if !s.Delete(id) {
			continue
		}
		n++
		first = first || id == s.First
		if s.MaxDeleted.Less(id) {
			s.MaxDeleted = id
		}
	}
	if first || s.Length == 0 {
		s.Settle()
	}
	if err := s.Done(nil); err != nil {
		return command.StoreError(err)
	}
	if n > 0 {
		c.Changed(n)
		c.Event(command.ClassStream, "xdel", c.Keys[0])
	}
	c.Integer(int64(n))
	return nil
}

// XSETID key last-id [ENTRIESADDED entries-added] [MAXDELETEDID max-deleted-id]
func cmdXSETID(c *command.Context) error {
	id, err := parseID(c.Args[2], 0)
	if err != nil {
		return err
	}
	added, deleted := int64(-1), stream.ID{}
	for sc := (command.Scanner{Args: c.Args[3:]}); len(sc.Args) > 0; {
		if v, ok := sc.Option("entriesadded"); ok {
			if added, err = command.Integer(v); err == nil && added < 0 {
				err = errSetIDNegative
			}
		} else if v, ok := sc.Option("maxdeletedid"); ok {
			if deleted, err = parseID(v, 0); err == nil && id.Less(deleted) {
				err = errSetIDDeleted
			}
		} else {
			err = command.ErrSyntax
		}
		if err != nil {
			return err
		}
	}
	s, err := findStream(c, 0)
	if err != nil {
		return err
	}
	switch {
	case !s.Ok():
		return command.ErrNoKey
	case id.Less(s.MaxDeleted):
		return errSetIDNow
	case s.Length > 0 && id.Less(s.Edge(true)):
		return errSetIDTop
	case s.Length > 0 && added != -1 && s.Length > uint64(added):
		return errSetIDAdded
	}
	s.Edit()
	s.Last = id
	if added != -1 {
		s.Added = uint64(added)
	}
	if !deleted.Zero() {
		s.MaxDeleted = deleted
	}
	if err := s.Done(nil); err != nil {
		return command.StoreError(err)
	}
	c.Changed(1)
	c.Notice(command.ClassStream, "xsetid", c.Keys[0])
	c.OK()
	return nil
}
