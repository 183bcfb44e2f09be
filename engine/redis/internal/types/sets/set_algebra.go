// The commands on several sets: intersection, union and difference, replied, counted or stored.

package sets

import (
	"slices"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

func algebraCommands() []*command.Row {
	anyOrder := []string{"nondeterministic_output_order"}
	const all = "O(N), N being the number of members in all sets"
	const smallest = "O(N*M), N being the number of members of the smallest set, M the number of sets"
	return []*command.Row{
		{Name: "sdiff", Arity: -2, Flags: command.ReadOnly, Cats: command.CatSet, Keys: command.AllKeys(command.RO | command.Reads), Run: cmdSDIFF, Tips: anyOrder,
			Group: "set", Since: "1.0.0", Syntax: "key:key0...", Cost: all, Sum: "Returns the difference between the first set and the others."},
		{Name: "sdiffstore", Arity: -3, Flags: command.Write | command.DenyOOM, Cats: command.CatSet, Keys: command.ToAll(command.OW|command.Updates, command.RO|command.Reads), Run: cmdSDIFFSTORE,
			Group: "set", Since: "1.0.0", Syntax: "destination:key0 key:key1...", Cost: all,
			Sum: "Stores the difference between the first set and the others."},
		{Name: "sinter", Arity: -2, Flags: command.ReadOnly, Cats: command.CatSet, Keys: command.AllKeys(command.RO | command.Reads), Run: cmdSINTER, Tips: anyOrder,
			Group: "set", Since: "1.0.0", Syntax: "key:key0...", Cost: smallest, Sum: "Returns the intersection of sets."},
		{Name: "sintercard", Arity: -3, Flags: command.ReadOnly, Cats: command.CatSet, Keys: command.CountedAt(1, command.RO|command.Reads), Run: cmdSINTERCARD,
			Group: "set", Since: "7.0.0", Syntax: `numkeys:int key:key0... ["LIMIT" limit:int]`, Cost: smallest,
			Sum: "Counts the members of the intersection of sets, up to a limit."},
		{Name: "sinterstore", Arity: -3, Flags: command.Write | command.DenyOOM, Cats: command.CatSet, Keys: command.ToAll(command.RW|command.Updates, command.RO|command.Reads), Run: cmdSINTERSTORE, Replaces: command.WholeValue,
			Group: "set", Since: "1.0.0", Syntax: "destination:key0 key:key1...", Cost: smallest, Sum: "Stores the intersection of sets."},
		{Name: "sunion", Arity: -2, Flags: command.ReadOnly, Cats: command.CatSet, Keys: command.AllKeys(command.RO | command.Reads), Run: cmdSUNION, Tips: anyOrder,
			Group: "set", Since: "1.0.0", Syntax: "key:key0...", Cost: all, Sum: "Returns the union of sets."},
		{Name: "sunionstore", Arity: -3, Flags: command.Write | command.DenyOOM, Cats: command.CatSet, Keys: command.ToAll(command.OW|command.Updates, command.RO|command.Reads), Run: cmdSUNIONSTORE,
			Group: "set", Since: "1.0.0", Syntax: "destination:key0 key:key1...", Cost: all, Sum: "Stores the union of sets."},
	}
}

// openSets opens the sets at the keys from the n-th on; where there is none, it is an empty one.
func openSets(c *command.Context, n int) ([]value.Set, error) {
	sets := make([]value.Set, 0, len(c.Keys)-n)
	for ; n < len(c.Keys); n++ {
		s, err := openSet(c, n, false)
		if err != nil {
			return nil, err
		}
		sets = append(sets, s)
	}
	return sets, nil
}

// closeSet ends what OpenArray began as a set.
func closeSet(c *command.Context, mark, n int) {
	if c.CloseArray(mark, n); c.V3 {
		c.W.Out[mark] = '~'
	}
}

// bySize orders the sets by their number of members.
func bySize(sets []value.Set) []*value.Set {
	order := make([]*value.Set, len(sets))
	for i := range sets {
		order[i] = &sets[i]
	}
	slices.SortStableFunc(order, func(a, b *value.Set) int { return a.Len() - b.Len() })
	return order
}

// eachShared calls f for what is in all sets, until f says false. They are in ascending order of size.
func eachShared(sets []*value.Set, f func(i *value.SetIter) bool) {
	i := sets[0].Iter()
next:
	for i.Next() {
		for _, s := range sets[1:] {
			if s != sets[0] && !i.In(s) {
				continue next
			}
		}
		if !f(&i) {
			return
		}
	}
}

// SINTER key [key …]
func cmdSINTER(c *command.Context) error {
	sets, err := openSets(c, 0)
	if err != nil {
		return err
	}
	n, mark := 0, c.OpenArray()
	eachShared(bySize(sets), func(i *value.SetIter) bool {
		c.Elem(i.Elem)
		n++
		err = c.ReserveReply(0)
		return err == nil
	})
	closeSet(c, mark, n)
	return err
}

// SINTERCARD numkeys key [key …] [LIMIT limit]
func cmdSINTERCARD(c *command.Context) error {
	count, ok := resp.ParseInt(c.Args[1])
	if !ok || count < 1 {
		return command.ErrNumKeys
	}
	if count > int64(len(c.Args)-2) {
		return errManyKeys
	}
	limit := int64(0)
	s := command.Scanner{Args: c.Args[2+count:]}
	for s.More() {
		v, ok := s.Option("limit")
		if !ok {
			return command.ErrSyntax
		}
		if limit = s.Integer(v, command.ErrLimitNegative); limit < 0 {
			s.Fail(command.ErrLimitNegative)
		}
	}
	if s.Err != nil {
		return s.Err
	}
	sets, err := openSets(c, 0)
	if err != nil {
		return err
	}
	n := int64(0)
	eachShared(bySize(sets), func(*value.SetIter) bool {
		n++
		return n != limit
	})
	c.Integer(n)
	return nil
}

// SINTERSTORE destination key [key …]
func cmdSINTERSTORE(c *command.Context) error {
	sets, err := openSets(c, 1)
	if err != nil {
		return err
	}
	order := bySize(sets)
	if !order[0].Ok() {
		return storeSet(c, nil, nil)
	}
	if err := roomForSets(c, sets, command.Intersect); err != nil {
		return err
	}
	d := value.NewDraft(c.Tx, c.Server.Limits, min(order[0].Enc(), value.SetPacked))
	eachShared(order, func(i *value.SetIter) bool {
		err = d.Add(i, true)
		return err == nil
	})
	if err == nil {
		d.Settle()
	}
	return storeSet(c, &d, err)
}

// roomForSets asks for what the result of an operation on the sets at the keys behind the first can take.
func roomForSets(c *command.Context, sets []value.Set, op command.Operation) error {
	if !c.Limited() {
		return nil
	}
	need := int64(0)
	for i := range sets {
		n := setBound(c, 1+i, &sets[i])
		switch {
		case op == command.Unite:
			need += n
		case i == 0 || op == command.Intersect && n < need:
			need = n
		}
	}
	return c.Room(need)
}

// storeSet makes a draft the value of the first key and replies how many members that is; nil is an empty one. err is what went wrong before.
func storeSet(c *command.Context, d *value.Draft, err error) error {
	if d == nil || err == nil && d.Len() == 0 {
		if d != nil {
			d.Free()
		}
		c.StoreNothing()
		return nil
	}
	if err == nil {
		c.Overwriting(c.DB, c.Keys[0])
		at := value.At(c.Tx, c.Server.Limits, c.DB, c.Keys[0], core.Item{})
		err = d.Store(&at)
	}
	if err != nil {
		d.Free()
		return command.StoreError(err)
	}
	c.Changed(1)
	c.Event(command.ClassSet, c.Cmd.Name, c.Keys[0])
	c.Integer(int64(d.Len()))
	return nil
}

// SUNION key [key …]
func cmdSUNION(c *command.Context) error {
	sets, err := openSets(c, 0)
	if err != nil {
		return err
	}
	if len(sets) > fewSets {
		return unionOfMany(c, sets)
	}
	n, mark := 0, c.OpenArray()
	for j := range sets {
		i := sets[j].Iter()
	next:
		for i.Next() {
			for k := range j {
				if i.In(&sets[k]) {
					continue next
				}
			}
			c.Elem(i.Elem)
			n++
			if err := c.ReserveReply(0); err != nil {
				return err
			}
		}
	}
	closeSet(c, mark, n)
	return nil
}

// fewSets is up to how many sets looking a member up in all sets before costs less than gathering the union.
const fewSets = 4

func unionOfMany(c *command.Context, sets []value.Set) error {
	var size int64
	for i := range sets {
		size += setBound(c, i, &sets[i])
	}
	done, err := c.ReserveDraft(size)
	if err != nil {
		return err
	}
	defer done()
	if err := c.ReserveReply(size / 2); err != nil {
		return err
	}
	d := value.NewDraft(c.Tx, c.Server.Limits, value.SetInts)
	defer d.Free()
	if err := unionTo(&d, sets); err != nil {
		return command.StoreError(err)
	}
	c.Set(d.Len())
	for i := d.Iter(); i.Next(); {
		c.Elem(i.Elem)
	}
	return nil
}

// unionTo adds the members of all sets to a draft that is empty.
func unionTo(d *value.Draft, sets []value.Set) error {
	for j := range sets {
		for i := sets[j].Iter(); i.Next(); {
			if err := d.Add(&i, j == 0); err != nil {
				return err
			}
		}
	}
	return nil
}

// SUNIONSTORE destination key [key …]
func cmdSUNIONSTORE(c *command.Context) error {
	sets, err := openSets(c, 1)
	if err != nil {
		return err
	}
	if err := roomForSets(c, sets, command.Unite); err != nil {
		return err
	}
	d := value.NewDraft(c.Tx, c.Server.Limits, value.SetInts)
	return storeSet(c, &d, unionTo(&d, sets))
}

// eachLeft calls f for what is in the first set only, until f says false.
func eachLeft(sets []value.Set, f func(i *value.SetIter) bool) {
	for j := range sets[1:] {
		if sets[0].Same(&sets[1+j]) {
			return
		}
	}
	i := sets[0].Iter()
next:
	for i.Next() {
		for j := range sets[1:] {
			if i.In(&sets[1+j]) {
				continue next
			}
		}
		if !f(&i) {
			return
		}
	}
}

// SDIFF key [key …]
func cmdSDIFF(c *command.Context) error {
	sets, err := openSets(c, 0)
	if err != nil {
		return err
	}
	n, mark := 0, c.OpenArray()
	eachLeft(sets, func(i *value.SetIter) bool {
		c.Elem(i.Elem)
		n++
		err = c.ReserveReply(0)
		return err == nil
	})
	closeSet(c, mark, n)
	return err
}

// SDIFFSTORE destination key [key …]
func cmdSDIFFSTORE(c *command.Context) error {
	sets, err := openSets(c, 1)
	if err != nil {
		return err
	}
	if err := roomForSets(c, sets, command.Subtract); err != nil {
		return err
	}
	d := value.NewDraft(c.Tx, c.Server.Limits, value.SetInts)
	if copiesFirst(sets) {
		err = asIfCopied(&d, &sets[0])
	}
	if err == nil {
		eachLeft(sets, func(i *value.SetIter) bool {
			err = d.Add(i, true)
			return err == nil
		})
	}
	return storeSet(c, &d, err)
}

// copiesFirst tells that Redis would copy the first set and remove the others' members from the copy, instead of looking for each member in
// the others. We never do, but how the result is kept follows from it.
func copiesFirst(sets []value.Set) bool {
	look, remove := 0, 0
	for i := range sets {
		if i > 0 && sets[0].Same(&sets[i]) {
			return false
		}
		if sets[i].Ok() {
			look += sets[0].Len()
			remove += sets[i].Len()
		}
	}
	return look/2 > remove
}

// asIfCopied makes an empty draft be kept as a copy of the set would be.
func asIfCopied(d *value.Draft, s *value.Set) error {
	var copied = *d
	for i := s.Iter(); i.Next() && copied.Enc() != value.SetBig; {
		if err := copied.Add(&i, true); err != nil {
			copied.Free()
			return err
		}
	}
	copied.Free()
	return d.Become(copied.Enc())
}

// setEach is what one more member can take beside its name: its block's head and rounding, and its place in a table.
const setEach = 40

// setBound is at most what a set with the members of the n-th key's takes.
func setBound(c *command.Context, n int, s *value.Set) int64 {
	it := c.Tx.Find(c.DB, c.Keys[n])
	switch {
	case !it.Ok():
		return 0
	case it.Owns():
		return it.Bytes() + it.Owned()/8 // tables of equal length may be a little differently full
	}
	return it.Bytes() + setEach*int64(s.Len())
}
