// SORT and SORT_RO: a list, set or sorted set in another order, its elements replaced by what other keys say about them.

package generic

import (
	"bytes"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

func sortCommands() []*command.Row {
	const cost = "O(N+M*log(M)), N being the number of elements, M that of those returned; O(N) where nothing is sorted"
	const syntax = `key:key0 ["BY" by-pattern:pattern] [limit:{"LIMIT" offset:int count:int}] ["GET" get-pattern:pattern+...] [order:<ASC | DESC>] [sorting=ALPHA]`
	of := command.CatSet | command.CatSortedSet | command.CatList | command.CatDangerous
	keys := []command.KeySpec{{Access: command.RO | command.Reads, First: 1, Step: 1},
		{Notes: "the keys that `BY` and `GET` read depend on the elements", Access: command.RO | command.Reads, Find: func([][]byte) (int, int, bool) { return 0, 0, false }}}
	store := command.KeySpec{Notes: "follows `STORE`, which may appear anywhere", Access: command.OW | command.Updates, Find: storeAt}
	return []*command.Row{
		{Name: "sort", Arity: -2, Flags: command.Write | command.DenyOOM | command.Patterns, Values: sortValues, Cats: of, Keys: append(keys[:2:2], store), Roams: sortRoams, Run: cmdSORT,
			Group: "generic", Since: "1.0.0", Syntax: syntax + ` ["STORE" destination:key2]`, Cost: cost,
			Sum: "Sorts the elements of a list, set or sorted set, and returns or stores them."},
		{Name: "sort_ro", Arity: -2, Flags: command.ReadOnly | command.Patterns, Cats: of, Keys: keys, Roams: sortRoams, Run: cmdSORT,
			Group: "generic", Since: "7.0.0", Syntax: syntax, Cost: cost, Sum: "Sorts the elements of a list, set or sorted set; read-only."},
	}
}

// sortValues leaves cold values on disk: promoting all keys of BY could exhaust memory.
func sortValues([][]byte) core.ValueAccess { return core.Borrowed }

// sortWords gives the option that a request's argument is, and how many arguments go with it.
func sortWords(word []byte) (name string, more int) {
	switch {
	case command.EqualFold(word, "limit"):
		return "limit", 2
	case command.EqualFold(word, "get"):
		return "get", 1
	case command.EqualFold(word, "by"):
		return "by", 1
	case command.EqualFold(word, "store"):
		return "store", 1
	}
	return "", 0
}

// storeAt is where the destination stands.
func storeAt(args [][]byte) (at, same int, bad bool) {
	for i := 2; i < len(args); i++ {
		name, more := sortWords(args[i])
		if name == "store" && i+1 < len(args) {
			at = i + 1
		}
		i += more
	}
	return at, at, false
}

// sortRoams tells that elements lead to other keys.
func sortRoams(args [][]byte) bool {
	for i := 2; i < len(args); i++ {
		name, more := sortWords(args[i])
		if (name == "by" || name == "get") && i+1 < len(args) && bytes.IndexByte(args[i+1], '*') >= 0 {
			return true
		}
		i += more
	}
	return false
}

// sorting is a SORT at work.
type sorting struct {
	c           *command.Context
	desc, alpha bool
	asIs        bool // nothing is sorted
	skip, count int64
	by          sortPattern
	byValue     bool
	gets        []sortPattern
	store       bool
	odd         bool // it stores, and went by numbers that Valkey refuses

	from, to int // what is wanted of the vector
	vector   []sortable
	text     []byte // where elements are copied to that have no bytes of their own
	name     []byte // of the key that is looked up
}

// SORT key [BY pattern] [LIMIT offset count] [GET pattern …] [ASC|DESC] [ALPHA] [STORE destination]
func cmdSORT(c *command.Context) error {
	s := sorting{c: c, count: -1}
	if err := s.options(); err != nil {
		return err
	}
	it := c.Read(0)
	if it.Ok() && it.Type() != core.Set && it.Type() != core.List && it.Type() != core.SortedSet {
		return command.ErrWrongType
	}
	if s.asIs && s.store && it.Ok() && it.Type() == core.Set {
		s.asIs, s.alpha, s.byValue = false, true, false // or the order would be another on every server
	}
	if err := s.load(it); err != nil {
		return err
	}
	if !s.asIs {
		if !s.weigh() {
			return errSortScore
		}
		s.sort()
	}
	if s.store {
		return s.storeAll()
	}
	return s.reply()
}

func (s *sorting) options() error {
	sc := command.Scanner{Args: s.c.Args[2:]}
	free := s.c.Host.ReadsAnything() // elements lead BY and GET to keys that nobody can check one by one
	for sc.More() {
		if sc.Word("asc") {
			s.desc = false
		} else if sc.Word("desc") {
			s.desc = true
		} else if sc.Word("alpha") {
			s.alpha = true
		} else if len(sc.Args) > 2 && command.EqualFold(sc.Args[0], "limit") {
			s.skip = sc.Integer(sc.Args[1], command.ErrNotInt)
			s.count = sc.Integer(sc.Args[2], command.ErrNotInt)
			sc.Args = sc.Args[3:]
		} else if _, ok := s.storing(&sc); ok {
			s.store = true
		} else if v, ok := sc.Option("by"); ok {
			s.by, s.byValue = newSortPattern(v), true
			s.asIs = s.asIs || !s.by.leads
			if s.by.leads && elsewhere(s.c, v) {
				sc.Fail(errSortBySlot)
			} else if s.by.leads && !free {
				sc.Fail(errSortBy)
			}
		} else if v, ok := sc.Option("get"); ok {
			s.gets = append(s.gets, newSortPattern(v))
			if elsewhere(s.c, v) {
				sc.Fail(errSortGetSlot)
			} else if !free {
				sc.Fail(errSortGet)
			}
		} else {
			sc.Fail(command.ErrSyntax)
		}
	}
	return sc.Err
}

// elsewhere tells whether the keys of a pattern may belong to other nodes of the cluster than the one that is sorted: a hash tag like its own keeps them here.
func elsewhere(c *command.Context, pattern []byte) bool {
	if !c.Server.Cluster || string(pattern) == "#" {
		return false
	}
	_, rest, _ := bytes.Cut(pattern, []byte("{"))
	tag, _, closed := bytes.Cut(rest, []byte("}"))
	return !closed || len(tag) == 0 || bytes.IndexByte(tag, '*') >= 0 || core.Slot(pattern) != c.Keys[0].Slot()
}

// storing takes STORE, which the command that only reads does not know.
func (s *sorting) storing(sc *command.Scanner) ([]byte, bool) {
	if s.c.Cmd.Flags&command.ReadOnly != 0 {
		return nil, false
	}
	return sc.Option("store")
}

// window sets which of n elements are wanted.
func (s *sorting) window(n int) {
	size := int64(n)
	from := min(max(s.skip, 0), size)
	to := size
	if s.count >= 0 {
		to = min(from+min(s.count, size), size)
	}
	s.from, s.to = int(from), int(to)
}

// reply writes what is wanted. What GET multiplies is bounded: a number of patterns is soon sent.
func (s *sorting) reply() error {
	c := s.c
	if len(s.gets) > c.Server.MaxReply/command.LeastReply/max(s.to-s.from, 1) {
		return command.ErrOutOfRange
	}
	c.Array((s.to - s.from) * max(len(s.gets), 1))
	for i := s.from; i < s.to; i++ {
		e := &s.vector[i]
		if len(s.gets) == 0 {
			c.Bulk(e.text)
		}
		for g := range s.gets {
			if v, ok := s.look(&s.gets[g], e.text); ok {
				c.Bulk(v)
			} else {
				c.Null()
			}
		}
		if len(s.gets) > 0 && len(c.W.Out) > c.Server.MaxReply {
			return command.ErrOutOfRange
		}
		if err := c.ReserveReply(0); err != nil {
			return err
		}
	}
	return nil
}

// storeAll makes what is wanted a list.
func (s *sorting) storeAll() error {
	const each = 24 // bytes that a value takes here besides its own
	c, size := s.c, 0
	if len(s.gets) > c.Server.MaxReply/each/max(s.to-s.from, 1) {
		return command.ErrOutOfRange
	}
	if err := c.Reserve(int64(each * (s.to - s.from) * max(len(s.gets), 1))); err != nil {
		return err
	}
	values := make([][]byte, 0, (s.to-s.from)*max(len(s.gets), 1))
	for i := s.from; i < s.to; i++ {
		e := &s.vector[i]
		if len(s.gets) == 0 {
			values = append(values, e.text)
		}
		for g := range s.gets {
			v, _ := s.look(&s.gets[g], e.text)
			values = append(values, v)
			if size += len(v); size > c.Server.MaxReply {
				return command.ErrOutOfRange
			}
		}
	}
	k := c.Keys[1]
	if len(s.gets) == 0 {
		for _, v := range values {
			size += len(v)
		}
	}
	if err := c.Room(int64(size + size/8 + listEach*len(values))); err != nil {
		return err
	}
	if len(values) > 0 {
		var outcome [][]byte // as the journal gets it, where others could not sort
		if s.odd && c.Tx.Journalling() {
			outcome = append(outcome, []byte("RPUSH"), k.Name)
			for _, v := range values { // some may lie in the list that is replaced
				outcome = append(outcome, bytes.Clone(v))
			}
		}
		c.Overwriting(c.DB, k)
		if err := storeList(c, k, values); err != nil {
			return command.StoreError(err)
		}
		if outcome != nil {
			c.Host.TellAtOnce([][][]byte{{[]byte("DEL"), k.Name}, outcome})
		}
		c.Changed(len(values))
		c.Event(command.ClassList, "sortstore", k)
	} else if c.Tx.Delete(c.DB, k) {
		c.Changed(1)
		c.Event(command.ClassGeneric, "del", k)
		if s.odd && c.Tx.Journalling() {
			c.Record([]byte("DEL"), k.Name)
		}
	}
	c.Integer(int64(len(values)))
	return nil
}

// sortPattern is what BY or GET say.
type sortPattern struct {
	self          bool // "#": the element itself
	leads         bool // it has a star, in whose place the element is put
	before, after []byte
	field         []byte // of the hash at that key; empty: the key is a string
}

// newSortPattern reads one, up to the first NUL as the original does.
func newSortPattern(b []byte) (p sortPattern) {
	if string(b) == "#" {
		return sortPattern{self: true}
	}
	plain := b
	if i := bytes.IndexByte(b, 0); i >= 0 {
		plain = b[:i]
	}
	star := bytes.IndexByte(plain, '*')
	if star < 0 {
		return p
	}
	p.leads, p.before, p.after = true, b[:star], b[star+1:]
	if arrow := bytes.Index(plain[star+1:], []byte("->")); arrow >= 0 && star+1+arrow+2 < len(plain) {
		p.after, p.field = b[star+1:star+1+arrow], b[star+1+arrow+2:]
	}
	return p
}

// look finds what a pattern means for an element; the bytes are valid until the store changes.
func (s *sorting) look(p *sortPattern, element []byte) ([]byte, bool) {
	if p.self {
		return element, true
	}
	if !p.leads {
		return nil, false
	}
	c := s.c
	s.name = append(append(append(s.name[:0], p.before...), element...), p.after...)
	k := c.Server.Store.Key(s.name)
	it := c.Tx.Read(c.DB, k)
	c.CountRead(it, k)
	switch {
	case !it.Ok():
		return nil, false
	case len(p.field) > 0 && it.Type() == core.Hash:
		return s.fieldOf(k, it, p.field)
	case len(p.field) > 0 || it.Type() != core.String:
		return nil, false
	}
	return it.Value(), true
}

// listEach is what an element of a list can take beyond its text.
const listEach = 12
