// The stream commands: their rows, and those about single entries and ids.

package redis

import (
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/stream"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

const trimSyntax = `{strategy:<MAXLEN | MINID^6.2.0> [operator:<equal== | approximately=~>] threshold ["LIMIT" count:int]^6.2.0}`

const producerSyntax = `[idmp:<"IDMPAUTO" pid | "IDMP" idmp:{pid iid}>]^8.6.0`

func streamCommands() []*command {
	const since = "5.0.0"
	chance := []string{"nondeterministic_output"}
	ranges := func(name, syntax, sum string, run func(*client) error) *command {
		return &command{name: name, arity: -4, flags: readonly, cats: catStream, keys: oneKey(ro | reads), run: run,
			group: "stream", since: since, syntax: syntax, sum: sum, past: []change{{"6.2.0", "Exclusive ranges."}},
			cost: "O(N), N being the number of entries returned; finding the first of them costs the logarithm of the number of nodes"}
	}
	return []*command{
		{name: "xadd", arity: -5, flags: write | denyoom | fast, cats: catStream, run: cmdXADD, tips: chance,
			keys:  []keySpec{{notes: "updates, as it may also trim", access: rw | updates, first: 1, step: 1}},
			past:  []change{{"6.2.0", "`NOMKSTREAM`, `MINID` and `LIMIT`."}, {"7.0.0", "IDs of the form `<ms>-*`."}, {"8.2.0", "`KEEPREF`, `DELREF` and `ACKED`."}, {"8.6.0", "`IDMP` and `IDMPAUTO`."}},
			group: "stream", since: since, cost: "O(1), plus O(N) for N trimmed entries", sum: "Adds an entry at the end of a stream, creating it if needed.",
			syntax: "key:key0 [NOMKSTREAM]^6.2.0 [condition:<KEEPREF | DELREF | ACKED>]^8.2.0 " + producerSyntax + " [trim:" + trimSyntax + `] id_or_auto:<auto_id=* | id> field_value:{field value}...`},
		{name: "xtrim", arity: -4, flags: write, cats: catStream, keys: oneKey(rw | deletes), run: cmdXTRIM, tips: chance,
			past: []change{{"6.2.0", "`MINID` and `LIMIT`."}, {"8.2.0", "`KEEPREF`, `DELREF` and `ACKED`."}}, group: "stream", since: since,
			syntax: "key:key0 trim:" + trimSyntax + " [condition:<KEEPREF | DELREF | ACKED>]^8.2.0",
			cost:   "O(N), N being the number of entries removed; whole nodes are removed at once", sum: "Trims a stream to a maximum length or a minimum ID."},
		{name: "xlen", arity: 2, flags: readonly | fast, cats: catStream, keys: oneKey(ro), run: cmdXLEN,
			group: "stream", since: since, syntax: "key:key0", cost: "O(1)", sum: "Returns the number of entries in a stream."},
		ranges("xrange", `key:key0 start end ["COUNT" count:int]`, "Reads the entries of a range of IDs.", cmdXRANGE),
		ranges("xrevrange", `key:key0 end start ["COUNT" count:int]`, "Reads the entries of a range of IDs in reverse order.", cmdXREVRANGE),
		{name: "xdel", arity: -3, flags: write | fast, cats: catStream, keys: oneKey(rw | deletes), run: cmdXDEL,
			group: "stream", since: since, syntax: "key:key0 id...", cost: "O(1) for every entry", sum: "Deletes entries."},
		{name: "xdelex", arity: -5, flags: write | fast, cats: catStream, keys: oneKey(rw | deletes), run: cmdXDELEX,
			group: "stream", since: "8.2.0", syntax: "key:key0" + referencesSyntax + ` ids:{"IDS" numids:int id...}`, cost: "O(1) for every entry and group", sum: "Deletes entries, optionally with their pending references, or only those that all groups have acknowledged."},
		{name: "xackdel", arity: -6, flags: write | fast, cats: catStream, keys: oneKey(rw | deletes), run: cmdXACKDEL,
			group: "stream", since: "8.2.0", syntax: "key:key0 group" + referencesSyntax + ` ids:{"IDS" numids:int id...}`, cost: "O(1) for every entry and group", sum: "Acknowledges and deletes entries."},
		{name: "xread", arity: -4, flags: readonly | blocking, cats: catStream, run: cmdXREAD, ready: hasEntries,
			keys:  []keySpec{{access: ro | reads, keyword: "streams", first: 1, last: -1, step: 1, limit: 2}},
			group: "stream", since: since, syntax: `["COUNT" count:int] ["BLOCK" milliseconds:int] "STREAMS" streams:{key:key0... id...}`,
			cost: "O(N) for every stream, N being the number of entries returned", sum: "Reads the entries after the given IDs from one or more streams."},
		{name: "xreadgroup", arity: -7, flags: write | blocking | keyless, cats: catStream, run: cmdXREADGROUP, ready: hasNews,
			keys:  []keySpec{{access: ro | reads, keyword: "streams", first: 4, last: -1, step: 1, limit: 2}},
			group: "stream", since: since, syntax: `"GROUP" group_consumer:{group consumer} ["COUNT" count:int] ["BLOCK" milliseconds:int] ["CLAIM" min-idle-time:int]^8.4.0 [NOACK] "STREAMS" streams:{key:key0... id...}`,
			past: []change{{"8.4.0", "`CLAIM`."}}, cost: "O(N) for every stream, N being the number of entries returned", sum: "Reads new entries for a consumer group, or a consumer's pending entries."},
		streamGroupRow(),
		{name: "xack", arity: -4, flags: write | fast, cats: catStream, keys: oneKey(rw | updates), run: cmdXACK,
			group: "stream", since: since, syntax: "key:key0 group id...", cost: "O(log N) for every id, N being the number of pending entries", sum: "Acknowledges entries and returns how many were pending."},
		{name: "xnack", arity: -7, flags: write | fast, cats: catStream, keys: oneKey(rw | updates), run: cmdXNACK,
			group: "stream", since: "8.8.0", syntax: `key:key0 group mode:<SILENT | FAIL | FATAL> "IDS" ids:{numids:int id...} ["RETRYCOUNT" count:int] [FORCE]`,
			cost: "O(log N) for every id, N being the number of pending entries", sum: "Releases pending entries to the group, so that other consumers can claim them immediately."},
		{name: "xpending", arity: -3, flags: readonly, cats: catStream, keys: oneKey(ro | reads), run: cmdXPENDING, tips: chance,
			past: []change{{"6.2.0", "`IDLE` and exclusive ranges."}}, group: "stream", since: since,
			syntax: `key:key0 group [filters:{["IDLE" min-idle-time:int]^6.2.0 start end count:int [consumer]}]`,
			cost:   "O(N), N being the number of pending entries scanned, or of consumers without a range", sum: "Returns the pending entries of a consumer group."},
		{name: "xclaim", arity: -6, flags: write | fast, cats: catStream, keys: oneKey(rw | updates), run: cmdXCLAIM, tips: chance,
			group: "stream", since: since, cost: "O(log N) for every id, N being the number of pending entries", sum: "Transfers pending entries to another consumer.",
			syntax: `key:key0 group consumer min-idle-time id... ["IDLE" ms:int] ["TIME" unix-time-milliseconds:time] ["RETRYCOUNT" count:int] [force=FORCE] [justid=JUSTID] ["LASTID" id]`},
		{name: "xautoclaim", arity: -6, flags: write | fast, cats: catStream, keys: oneKey(rw | deletes), run: cmdXAUTOCLAIM, tips: chance,
			past: []change{{"7.0.0", "The reply lists pending entries that were deleted."}}, group: "stream", since: "6.2.0",
			syntax: `key:key0 group consumer min-idle-time start ["COUNT" count:int] [justid=JUSTID]`,
			cost:   "O(1) for a small COUNT", sum: "Transfers a range of pending entries to another consumer."},
		streamInfoRow(),
		{name: "xcfgset", arity: -2, flags: write | fast, cats: catStream, keys: oneKey(rw | updates), run: cmdXCFGSET,
			group: "stream", since: "8.6.0", syntax: `key:key0 ["IDMP-DURATION" idmp-duration:int] ["IDMP-MAXSIZE" idmp-maxsize:int]`,
			cost: "O(N), N being the number of tracked idempotency IDs", sum: "Sets how long a stream tracks idempotency IDs and how many per producer. Clears the tracked IDs."},
		{name: "xidmprecord", arity: 5, flags: write | denyoom | fast, cats: catStream, keys: oneKey(rw | updates), run: cmdXIDMPRECORD,
			group: "stream", since: "8.6.2", syntax: "key:key0 pid iid stream-id", cost: "O(1)", sum: "Records a producer's idempotency ID for an entry; used in persistence files."},
		{name: "xsetid", arity: -3, flags: write | denyoom | fast, cats: catStream, keys: oneKey(rw | updates), run: cmdXSETID,
			past: []change{{"7.0.0", "`ENTRIESADDED` and `MAXDELETEDID`."}}, group: "stream", since: since,
			syntax: `key:key0 last-id ["ENTRIESADDED" entries_added:int]^7.0.0 ["MAXDELETEDID" max_deleted_entry_id]^7.0.0`,
			cost:   "O(1)", sum: "Sets a stream's last ID and counters; used by replication and persistence."},
	}
}

// readStream opens the stream of the n-th key for reading, findStream for a command that may change it.
func (c *client) readStream(n int) (value.Stream, error) { return c.openStream(n, false) }
func (c *client) findStream(n int) (value.Stream, error) { return c.openStream(n, true) }

func (c *client) openStream(n int, write bool) (s value.Stream, err error) {
	err = c.openStreamAt(&s, n, write)
	return s, err
}

// openStreamAt is openStream into a zero s, for what is called most: the copy of a stream at work is 4 % of XADD's CPU time.
func (c *client) openStreamAt(s *value.Stream, n int, write bool) error {
	p, err := c.place(n, core.Stream, write)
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
func cmdXLEN(c *client) error {
	s, err := c.readStream(0)
	if err != nil {
		return err
	}
	c.integer(int64(s.Length))
	return nil
}

// XDEL key id [id …]
func cmdXDEL(c *client) error {
	s, err := c.findStream(0)
	if err != nil {
		return err
	}
	if !s.Ok() {
		c.integer(0)
		return nil
	}
	var room [someIDs]stream.ID
	ids, err := parseIDs(room[:0], c.args[2:])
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
		return storeError(err)
	}
	if n > 0 {
		c.changed(n)
		c.event(classStream, "xdel", c.keys[0])
	}
	c.integer(int64(n))
	return nil
}

// XSETID key last-id [ENTRIESADDED entries-added] [MAXDELETEDID max-deleted-id]
func cmdXSETID(c *client) error {
	id, err := parseID(c.args[2], 0)
	if err != nil {
		return err
	}
	added, deleted := int64(-1), stream.ID{}
	for sc := (scanner{args: c.args[3:]}); len(sc.args) > 0; {
		if v, ok := sc.option("entriesadded"); ok {
			if added, err = integer(v); err == nil && added < 0 {
				err = errSetIDNegative
			}
		} else if v, ok := sc.option("maxdeletedid"); ok {
			if deleted, err = parseID(v, 0); err == nil && id.Less(deleted) {
				err = errSetIDDeleted
			}
		} else {
			err = errSyntax
		}
		if err != nil {
			return err
		}
	}
	s, err := c.findStream(0)
	if err != nil {
		return err
	}
	switch {
	case !s.Ok():
		return errNoKey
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
		return storeError(err)
	}
	c.changed(1)
	c.notice(classStream, "xsetid", c.keys[0])
	c.ok()
	return nil
}
