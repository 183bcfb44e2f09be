// XINFO: what streams, groups and consumers are like.

package streams

import (
	"github.com/cachesrv/cachesrv/core/stream"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

func streamInfoRow() *command.Row {
	sub := func(name string, arity int, syntax, sum string, run func(*command.Context) error) *command.Row {
		return &command.Row{Name: name, Arity: arity, Flags: command.ReadOnly, Cats: command.CatStream, Keys: command.KeyAt(2, command.RO|command.Reads), Since: "5.0.0", Syntax: "key:key0" + syntax,
			Cost: "O(1)", Sum: sum, Run: run}
	}
	consumers := sub("consumers", 4, " groupname", "Lists the consumers of a group.", cmdXINFOCONSUMERS)
	consumers.Tips, consumers.Past = []string{"nondeterministic_output"}, []command.Change{{Version: "7.2.0", What: "The field `inactive`, and `idle` counts attempts that got nothing."}}
	consumers.Cost = "O(N), N being the number of consumers"
	groups := sub("groups", 3, "", "Lists the groups of a stream.", cmdXINFOGROUPS)
	groups.Past = []command.Change{{Version: "7.0.0", What: "The fields `entries-read` and `lag`."}}
	groups.Cost = "O(N), N being the number of groups"
	info := sub("stream", -3, ` ["FULL" full:{["COUNT" count:int]}]`, "Describes a stream.", cmdXINFOSTREAM)
	info.Past = []command.Change{{Version: "6.0.0", What: "`FULL`."}, {Version: "7.0.0", What: "The fields `max-deleted-entry-id`, `entries-added`, `recorded-first-entry-id`, `entries-read` and `lag`."},
		{Version: "7.2.0", What: "The fields `active-time` and `seen-time`."}, {Version: "8.6.0", What: "The fields that begin with `idmp`, `pids` and `iids`."}, {Version: "8.8.0", What: "The field `nacked-count`."}}
	return &command.Row{Name: "xinfo", Arity: -2, Group: "stream", Since: "5.0.0", Cost: "Depends on the subcommand.", Sum: "Commands that describe streams.", Subs: []*command.Row{
		consumers, groups, info,
		{Name: "help", Arity: 2, Flags: command.Loading | command.Stale | command.Free, Cats: command.CatStream, Since: "5.0.0", Cost: "O(1)", Sum: "Lists the subcommands.", Run: cmdXINFOHELP},
	}}
}

// infoStream opens the stream of an XINFO, which must exist.
func infoStream(c *command.Context) (value.Stream, error) {
	s, err := readStream(c, 0)
	if err == nil && !s.Ok() {
		err = command.ErrNoKey
	}
	return s, err
}

// infoNumber, infoID and infoName are fields of a description.
func infoNumber(c *command.Context, field string, n int64) {
	c.BulkString(field)
	c.Integer(n)
}

func infoID(c *command.Context, field string, id stream.ID) {
	c.BulkString(field)
	streamID(c, id)
}

func infoName(c *command.Context, name []byte) {
	c.BulkString("name")
	c.Bulk(name)
}

// infoProgress are the fields that tell how far a group has read.
func infoProgress(c *command.Context, g stream.Group) {
	infoID(c, "last-delivered-id", g.Last())
	c.BulkString("entries-read")
	if n := g.Read(); n != stream.UnknownRead {
		c.Integer(n)
	} else {
		c.Null()
	}
	c.BulkString("lag")
	if n, ok := g.Lag(); ok {
		c.Integer(n)
	} else {
		c.Null()
	}
}

// XINFO CONSUMERS key group
func cmdXINFOCONSUMERS(c *command.Context) error {
	s, err := infoStream(c)
	if err != nil {
		return err
	}
	g, ok := s.Group(c.Args[3])
	if !ok {
		return errNoGroupOf(c.Args[2], c.Args[3])
	}
	now := c.Tx.Now()
	c.Array(g.Consumers())
	for i := range g.Consumers() {
		who := g.ConsumerAt(i)
		p := who.Pending()
		inactive := who.Active()
		if inactive != stream.NeverActive {
			inactive = now - inactive
		}
		c.Mapping(4)
		infoName(c, who.Name())
		infoNumber(c, "pending", int64(p.Len()))
		infoNumber(c, "idle", max(now-who.Seen(), 0))
		infoNumber(c, "inactive", inactive)
	}
	return nil
}

// XINFO GROUPS key
func cmdXINFOGROUPS(c *command.Context) error {
	s, err := infoStream(c)
	if err != nil {
		return err
	}
	c.Array(s.Groups())
	for i := range s.Groups() {
		g := s.GroupAt(i)
		p := g.Pending()
		c.Mapping(6)
		infoName(c, g.Name())
		infoNumber(c, "consumers", int64(g.Consumers()))
		infoNumber(c, "pending", int64(p.Len()))
		infoProgress(c, g)
	}
	return nil
}

// infoCount is how many entries and pending ones a full description shows, where COUNT does not say.
const infoCount = 10

// XINFO STREAM key [FULL [COUNT count]]
func cmdXINFOSTREAM(c *command.Context) error {
	s, err := infoStream(c)
	if err != nil {
		return err
	}
	full, count := len(c.Args) > 3, int64(infoCount)
	if full {
		args := c.Args[3:]
		if len(args) != 1 && len(args) != 3 || !command.EqualFold(args[0], "full") || len(args) == 3 && !command.EqualFold(args[1], "count") {
			return command.ErrSubcommand(c)
		}
		if len(args) == 3 {
			if count, err = command.Integer(args[2]); err != nil {
				return err
			}
			if count < 0 {
				count = infoCount
			}
		}
	}
	fields := 10
	if full {
		fields = 9
	}
	if s.HasWindow() {
		fields += 6
	}
	c.Mapping(fields)
	infoNumber(c, "length", int64(s.Length))
	infoNumber(c, "radix-tree-keys", int64(s.Nodes()))
	infoNumber(c, "radix-tree-nodes", int64(s.Nodes())+1)
	infoID(c, "last-generated-id", s.Last)
	infoID(c, "max-deleted-entry-id", s.MaxDeleted)
	infoNumber(c, "entries-added", int64(s.Added))
	infoID(c, "recorded-first-entry-id", s.First)
	if s.HasWindow() { // who does without producers may have a client that does not know these fields, and takes them for an error
		infoProducers(c, &s)
	}
	if full {
		return infoFull(c, &s, count)
	}
	infoNumber(c, "groups", int64(s.Groups()))
	infoEdge(c, &s, "first-entry", false)
	infoEdge(c, &s, "last-entry", true)
	return nil
}

// infoProducers are the fields about what producers have sent.
func infoProducers(c *command.Context, s *value.Stream) {
	w, producers, messages := window(c, s), 0, 0
	for i := range s.Producers() {
		if n := s.ProducerAt(i).Len(c.Tx.Now(), w); n > 0 {
			producers++
			messages += n
		}
	}
	added, again := s.Sent()
	infoNumber(c, "idmp-duration", int64(w.Seconds))
	infoNumber(c, "idmp-maxsize", int64(w.Messages))
	infoNumber(c, "pids-tracked", int64(producers))
	infoNumber(c, "iids-tracked", int64(messages))
	infoNumber(c, "iids-added", int64(added))
	infoNumber(c, "iids-duplicates", int64(again))
}

// infoEdge is a field with the entry at one end of a stream.
func infoEdge(c *command.Context, s *value.Stream, field string, last bool) {
	c.BulkString(field)
	if w := s.Walk(stream.ID{}, stream.MaxID, last); w.Next() {
		streamEntry(c, &w)
	} else {
		c.Null()
	}
}

// infoFull are the fields of a full description, with up to count of everything.
func infoFull(c *command.Context, s *value.Stream, count int64) error {
	c.BulkString("entries")
	if err := streamRange(c, s, stream.ID{}, stream.MaxID, count, false); err != nil {
		return err
	}
	c.BulkString("groups")
	c.Array(s.Groups())
	for i := range s.Groups() {
		g := s.GroupAt(i)
		p := g.Pending()
		released := g.CountReleased()
		c.Mapping(7 + min(released, 1))
		infoName(c, g.Name())
		infoProgress(c, g)
		infoNumber(c, "pel-count", int64(p.Len()))
		if released > 0 { // likewise
			infoNumber(c, "nacked-count", int64(released))
		}
		infoPending(c, &p, count, true)
		c.BulkString("consumers")
		c.Array(g.Consumers())
		for i := range g.Consumers() {
			who := g.ConsumerAt(i)
			p := who.Pending()
			c.Mapping(5)
			infoName(c, who.Name())
			infoNumber(c, "seen-time", who.Seen())
			infoNumber(c, "active-time", who.Active())
			infoNumber(c, "pel-count", int64(p.Len()))
			infoPending(c, &p, count, false)
		}
		if err := c.ReserveReply(0); err != nil {
			return err
		}
	}
	return nil
}

// infoPending is the field of the pending entries, with their consumers if owners.
func infoPending(c *command.Context, p *stream.Pending, count int64, owners bool) {
	c.BulkString("pending")
	n := int64(p.Len())
	if count > 0 {
		n = min(n, count)
	}
	c.Array(int(n))
	at := p.Seek(stream.ID{})
	for range n {
		k := p.Next(&at)
		if owners {
			c.Array(4)
		} else {
			c.Array(3)
		}
		streamID(c, k.ID())
		if owners {
			c.Bulk(k.Owner())
		}
		c.Integer(k.Time())
		c.Integer(k.Count())
	}
}

// XINFO HELP
func cmdXINFOHELP(c *command.Context) error {
	c.Help(
		"CONSUMERS <key> <groupname>",
		"    Lists the consumers of a group.",
		"GROUPS <key>",
		"    Lists the groups of a stream.",
		"STREAM <key> [FULL [COUNT <count>]",
		"    Describes a stream.",
	)
	return nil
}
