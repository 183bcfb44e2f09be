// XGROUP: making, changing and dropping groups and consumers.

package streams

import (
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/stream"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

func streamGroupRow() *command.Row {
	sub := func(name string, arity int, f command.Flags, a command.Access, since, syntax, sum string, run func(*command.Context) error) *command.Row {
		return &command.Row{Name: name, Arity: arity, Flags: command.Write | f, Cats: command.CatStream, Keys: command.KeyAt(2, a), Since: since, Syntax: "key:key0 groupname" + syntax,
			Cost: "O(1)", Sum: sum, Run: run}
	}
	const idSyntax = ` id:<id | new_id="$">`
	create := sub("create", -5, command.DenyOOM, command.RW|command.Inserts, "5.0.0", idSyntax+` [MKSTREAM] ["ENTRIESREAD" entries_read:int]`, "Creates a consumer group.", cmdXGROUPCREATE)
	create.Past = []command.Change{{Version: "7.0.0", What: "`ENTRIESREAD`."}}
	setid := sub("setid", -5, 0, command.RW|command.Updates, "5.0.0", idSyntax+` ["ENTRIESREAD" entries_read:int]`, "Sets the last delivered ID of a consumer group.", cmdXGROUPSETID)
	setid.Past = []command.Change{{Version: "7.0.0", What: "`ENTRIESREAD`."}}
	destroy := sub("destroy", 4, 0, command.RW|command.Deletes, "5.0.0", "", "Deletes a consumer group.", cmdXGROUPDESTROY)
	destroy.Cost = "O(N), N being the number of its pending entries"
	return &command.Row{Name: "xgroup", Arity: -2, Group: "stream", Since: "5.0.0", Cost: "Depends on the subcommand.", Sum: "Commands for consumer groups.", Subs: []*command.Row{
		create,
		sub("createconsumer", 5, command.DenyOOM, command.RW|command.Inserts, "6.2.0", " consumername", "Creates a consumer.", cmdXGROUPCREATECONSUMER),
		sub("delconsumer", 5, 0, command.RW|command.Deletes, "5.0.0", " consumername", "Deletes a consumer with its pending entries, and returns their number.", cmdXGROUPDELCONSUMER),
		destroy, setid,
		{Name: "help", Arity: 2, Flags: command.Loading | command.Stale | command.Free, Cats: command.CatStream, Since: "5.0.0", Cost: "O(1)", Sum: "Lists the subcommands.", Run: cmdXGROUPHELP},
	}}
}

// groupArgs are the options of CREATE and SETID.
type groupArgs struct {
	create bool
	read   int64
}

func (a *groupArgs) parse(c *command.Context, create bool) (err error) {
	a.read = stream.UnknownRead
	for sc := (command.Scanner{Args: c.Args[5:]}); len(sc.Args) > 0; {
		if create && sc.Word("mkstream") {
			a.create = true
		} else if v, ok := sc.Option("entriesread"); ok {
			if a.read, err = command.Integer(v); err != nil {
				return err
			}
			if a.read < 0 && a.read != stream.UnknownRead {
				return errGroupCount
			}
		} else {
			return command.ErrSubcommand(c)
		}
	}
	return nil
}

// groupStream opens the stream of an XGROUP, which must exist.
func groupStream(c *command.Context) (value.Stream, error) {
	s, err := findStream(c, 0)
	if err == nil && !s.Ok() {
		err = errGroupKey
	}
	return s, err
}

// namedGroup opens the stream of an XGROUP and finds the group in it; both must exist.
func namedGroup(c *command.Context) (s value.Stream, g stream.Group, err error) {
	if s, err = groupStream(c); err != nil {
		return s, g, err
	}
	g, ok := s.Group(c.Args[3])
	if !ok {
		err = errNoGroupOf(c.Args[2], c.Args[3])
	}
	return s, g, err
}

// XGROUP CREATE key group id|$ [MKSTREAM] [ENTRIESREAD count]
func cmdXGROUPCREATE(c *command.Context) error {
	var a groupArgs
	if err := a.parse(c, true); err != nil {
		return err
	}
	s, err := findStream(c, 0)
	if err != nil {
		return err
	}
	if !s.Ok() && !a.create {
		return errGroupKey
	}
	if len(c.Args) > 8 {
		return command.ErrSubcommand(c)
	}
	id := s.Last
	if string(cut(c.Args[4])) != "$" {
		if id, err = parseID(c.Args[4], 0); err != nil {
			return err
		}
	}
	if _, ok := s.Group(c.Args[3]); ok {
		return errGroupBusy
	}
	made := !s.Ok()
	s.Edit()
	if _, ok := s.AddGroup(c.Args[3], id, a.read); !ok {
		err = core.ErrNoMemory
	}
	if err := s.Done(err); err != nil {
		return command.StoreError(err)
	}
	c.Changed(1)
	if c.Notice(command.ClassStream, "xgroup-create", c.Keys[0]); made {
		c.Tx.Announce(c.DB, c.Keys[0])
	}
	if c.Tx.Journalling() && string(cut(c.Args[4])) == "$" {
		words := append([][]byte(nil), c.Args...)
		words[4] = idWord(id)
		c.Record(words...)
	}
	c.OK()
	return nil
}

// XGROUP SETID key group id|$ [ENTRIESREAD count]
func cmdXGROUPSETID(c *command.Context) error {
	var a groupArgs
	if err := a.parse(c, false); err != nil {
		return err
	}
	s, g, err := namedGroup(c)
	if err != nil {
		return err
	}
	if len(c.Args) != 5 && len(c.Args) != 7 {
		return command.ErrSubcommand(c)
	}
	id := s.Last
	if string(cut(c.Args[4])) != "$" {
		if id, err = parseBound(c.Args[4], 0); err != nil {
			return err
		}
	}
	s.Edit()
	g.SetLast(id)
	g.SetRead(a.read)
	if err := s.Done(nil); err != nil {
		return command.StoreError(err)
	}
	c.Changed(1)
	c.Notice(command.ClassStream, "xgroup-setid", c.Keys[0])
	c.OK()
	return nil
}

// XGROUP DESTROY key group
func cmdXGROUPDESTROY(c *command.Context) error {
	s, err := groupStream(c)
	if err != nil {
		return err
	}
	g, ok := s.Group(c.Args[3])
	if ok {
		s.Edit()
		s.DropGroup(g)
		if err := s.Done(nil); err != nil {
			return command.StoreError(err)
		}
		c.Changed(1)
		c.Notice(command.ClassStream, "xgroup-destroy", c.Keys[0])
		c.Tx.Reconsider(c.DB, c.Keys[0])
	}
	c.Flag(ok)
	return nil
}

// XGROUP CREATECONSUMER key group consumer
func cmdXGROUPCREATECONSUMER(c *command.Context) error {
	s, g, err := namedGroup(c)
	if err != nil {
		return err
	}
	if _, ok := g.Consumer(c.Args[4]); ok {
		c.Flag(false)
		return nil
	}
	s.Edit()
	if _, ok := g.AddConsumer(c.Args[4], c.Tx.Now()); !ok {
		err = core.ErrNoMemory
	}
	if err := s.Done(err); err != nil {
		return command.StoreError(err)
	}
	c.Changed(1)
	c.Notice(command.ClassStream, "xgroup-createconsumer", c.Keys[0])
	c.Flag(true)
	return nil
}

// XGROUP DELCONSUMER key group consumer
func cmdXGROUPDELCONSUMER(c *command.Context) error {
	s, g, err := namedGroup(c)
	if err != nil {
		return err
	}
	who, ok := g.Consumer(c.Args[4])
	if !ok {
		c.Integer(0)
		return nil
	}
	p := who.Pending()
	s.Edit()
	g.DropConsumer(who)
	if err := s.Done(nil); err != nil {
		return command.StoreError(err)
	}
	c.Changed(1)
	c.Notice(command.ClassStream, "xgroup-delconsumer", c.Keys[0])
	c.Integer(int64(p.Len()))
	return nil
}

// XGROUP HELP
func cmdXGROUPHELP(c *command.Context) error {
	c.Help(
		"CREATE <key> <groupname> <id|$> [option]",
		"    Creates a consumer group that reads the entries after the ID. Options are:",
		"    * MKSTREAM",
		"      Creates an empty stream if the key does not exist.",
		"    * ENTRIESREAD entries_read",
		"      Sets how many entries the group has read.",
		"CREATECONSUMER <key> <groupname> <consumer>",
		"    Creates a consumer.",
		"DELCONSUMER <key> <groupname> <consumer>",
		"    Deletes a consumer and its pending entries.",
		"DESTROY <key> <groupname>",
		"    Deletes a consumer group.",
		"SETID <key> <groupname> <id|$> [ENTRIESREAD entries_read]",
		"    Sets the last delivered ID of the group.",
	)
	return nil
}
