// The HyperLogLog commands: PFADD, PFCOUNT, PFMERGE, and what Redis has for testing them.

package hyperloglog

import (
	"math"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/hll"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/strs"
)

func commands() []*command.Row {
	const group, since = "hyperloglog", "2.8.9"
	return []*command.Row{
		{Name: "pfadd", Arity: -2, Flags: command.Write | command.DenyOOM | command.Fast, Cats: command.CatHyperLogLog, Keys: command.OneKey(command.RW | command.Inserts), Run: cmdPFADD, Grows: hllGrowth,
			Group: group, Since: since, Syntax: "key:key0 [element...]", Cost: "O(1) for each element", Sum: "Adds elements to a HyperLogLog, creating it if needed."},
		{Name: "pfcount", Arity: -2, Flags: command.ReadOnly | command.MayReplicate, Cats: command.CatHyperLogLog, Run: cmdPFCOUNT,
			Keys:  []command.KeySpec{{Notes: "caches the count in the value until the value changes", Access: command.RW | command.Reads, First: 1, Last: -1, Step: 1}},
			Group: group, Since: since, Syntax: "key:key0...", Cost: "O(1) for one key, usually from the cached count; O(N) for N keys",
			Sum: "Estimates how many distinct elements were added."},
		{Name: "pfmerge", Arity: -2, Flags: command.Write | command.DenyOOM, Cats: command.CatHyperLogLog, Run: cmdPFMERGE, Grows: hllGrowth,
			Keys:  []command.KeySpec{{Access: command.RW | command.Reads | command.Inserts, First: 1, Step: 1}, {Access: command.RO | command.Reads, First: 2, Last: -1, Step: 1}},
			Group: group, Since: since, Syntax: "destkey:key0 [sourcekey:key1...]", Cost: "O(N), N being the number of keys", Sum: "Merges HyperLogLogs into one."},
		{Name: "pfdebug", Arity: 3, Flags: command.Write | command.DenyOOM | command.Admin | command.OwnSubs, Cats: command.CatHyperLogLog, Keys: command.KeyAt(2, command.RW|command.Reads), Run: cmdPFDEBUG, Grows: hllGrowth,
			Group: group, Since: since, Syntax: "subcommand key:key0", Cost: "O(1)", Sum: "Shows the internals of a HyperLogLog."},
		{Name: "pfselftest", Arity: 1, Flags: command.Admin | command.OwnSubs, Cats: command.CatHyperLogLog, Run: cmdPFSELFTEST,
			Group: group, Since: since, Cost: "O(1)", Sum: "Checks the estimates of HyperLogLogs."},
	}
}

// hllGrowth is what becomes of a sparse one at most.
func hllGrowth([][]byte) int { return hll.DenseBytes }

// hllSparse is the length up to which one is kept sparse.
func hllSparse(c *command.Context) int { return int(min(c.Server.HLLLimit.Int(), math.MaxInt)) }

// sketch is a HyperLogLog that is being changed. A dense one is the value itself, which keeps its length; of a sparse or a new one it is a copy in the
// worker's scratch, which storeHLL has to store.
type sketch struct {
	b       []byte
	found   bool // the key was there
	inPlace bool
}

// editHLL opens the first key's value.
func editHLL(c *command.Context) (sketch, error) {
	it, err := strs.FindString(c, 0)
	if err != nil {
		return sketch{}, err
	}
	if !it.Ok() {
		return sketch{b: hll.AppendNew(c.W.Scratch[:0])}, nil
	}
	b, err := rawHLL(c, it)
	if err != nil {
		return sketch{}, err
	}
	if hll.Dense(b) {
		return sketch{b: b, found: true, inPlace: true}, nil
	}
	if len(b) > hll.MaxBytes { // forged: no copy of it
		return sketch{}, errCorruptHLL
	}
	return sketch{b: append(c.W.Scratch[:0], b...), found: true}, nil
}

// rawHLL gives the bytes of the first key's item for writing; from then on it is a raw string, however it came to be.
func rawHLL(c *command.Context, it core.Item) ([]byte, error) {
	if !hll.Valid(it.Value()) {
		return nil, errNotHLL
	}
	return strs.Stretch(c, it, len(it.Value()))
}

// storeHLL stores what was changed.
func storeHLL(c *command.Context, s *sketch) error {
	if s.inPlace {
		c.Changed(1)
		return nil
	}
	c.W.Scratch = s.b[:0]
	var err error
	if !s.found {
		err = c.Tx.Put(c.DB, c.Keys[0], core.Value{Bytes: s.b, Enc: core.EncRaw})
	} else {
		var to []byte
		to, err = c.Tx.Resize(c.DB, c.Keys[0], len(s.b), core.EncRaw)
		copy(to, s.b)
	}
	if err == nil {
		c.Changed(1)
	}
	return command.StoreError(err)
}

// PFADD key [element …]
func cmdPFADD(c *command.Context) error {
	s, err := editHLL(c)
	if err != nil {
		return err
	}
	updated, limit := !s.found, hllSparse(c)
	for _, element := range c.Args[2:] {
		var changed bool
		if s.b, changed, err = hll.Add(s.b, element, limit); err != nil {
			return errCorruptHLL
		}
		updated = updated || changed
	}
	if updated {
		hll.Forget(s.b)
		if err := storeHLL(c, &s); err != nil {
			return err
		}
		c.Event(command.ClassString, "pfadd", c.Keys[0])
	}
	c.Flag(updated)
	return nil
}

// PFCOUNT key [key …]
func cmdPFCOUNT(c *command.Context) error {
	if len(c.Keys) > 1 {
		var u hll.Union
		if _, err := unite(c, &u); err != nil {
			return err
		}
		c.Integer(int64(u.Count()))
		return nil
	}
	it, err := strs.ReadString(c, 0)
	if err != nil {
		return err
	}
	if !it.Ok() {
		c.Integer(0)
		return nil
	}
	if it.Enc() == core.EncRaw && hll.Valid(it.Value()) { // nothing to write
		if n, ok := hll.Cached(it.Value()); ok {
			c.Integer(int64(n))
			return nil
		}
	}
	b, err := rawHLL(c, it)
	if err != nil {
		return err
	}
	n, ok := hll.Cached(b)
	if !ok {
		if n, err = hll.Count(b); err != nil {
			return errCorruptHLL
		}
		hll.Remember(b, n)
		c.Changed(1)
		c.Tx.Announce(c.DB, c.Keys[0])
	}
	c.Integer(int64(n))
	return nil
}

// unite merges the values of all keys; dense tells whether one of them is.
func unite(c *command.Context, u *hll.Union) (dense bool, err error) {
	for i := range c.Keys {
		it, err := strs.ReadString(c, i)
		if err != nil {
			return false, err
		}
		if !it.Ok() {
			continue
		}
		v := it.Value()
		if !hll.Valid(v) {
			return false, errNotHLL
		}
		dense = dense || hll.Dense(v)
		if u.Merge(v) != nil {
			return false, errCorruptHLL
		}
	}
	return dense, nil
}

// PFMERGE destkey [sourcekey …]
func cmdPFMERGE(c *command.Context) error {
	var u hll.Union
	dense, err := unite(c, &u)
	if err != nil {
		return err
	}
	s, err := editHLL(c)
	if err != nil {
		return err
	}
	if dense && !s.inPlace {
		if s.b, err = hll.ToDense(s.b); err != nil {
			return errCorruptHLL
		}
	}
	if s.b, err = u.Into(s.b, hllSparse(c)); err != nil {
		return errCorruptHLL
	}
	if err := storeHLL(c, &s); err != nil {
		return err
	}
	c.Event(command.ClassString, "pfadd", c.Keys[0])
	c.OK()
	return nil
}

// PFDEBUG subcommand key
func cmdPFDEBUG(c *command.Context) error {
	it, err := strs.FindString(c, 0)
	if err != nil {
		return err
	}
	if !it.Ok() {
		return command.ReplyError("ERR The specified key does not exist")
	}
	s, err := editHLL(c)
	if err != nil {
		return err
	}
	word := c.Args[1]
	switch {
	case command.EqualFold(word, "encoding"):
		if s.inPlace {
			c.Status("dense")
		} else {
			c.Status("sparse")
		}
	case command.EqualFold(word, "decode"):
		if s.inPlace {
			return command.ReplyError("ERR HLL encoding is not sparse")
		}
		c.Bulk(hll.AppendText(nil, s.b))
	case command.EqualFold(word, "todense"):
		c.Flag(!s.inPlace)
		return makeDense(c, &s)
	case command.EqualFold(word, "getreg"):
		if err := makeDense(c, &s); err != nil {
			return err
		}
		c.Array(hll.Registers)
		for i := range hll.Registers {
			c.Integer(int64(hll.Register(s.b, i)))
		}
	default:
		return command.Errorf("ERR Unknown PFDEBUG subcommand '%s'", command.CString(word, 128))
	}
	return nil
}

// makeDense stores a sparse value in the dense form.
func makeDense(c *command.Context, s *sketch) (err error) {
	if s.inPlace {
		return nil
	}
	if s.b, err = hll.ToDense(s.b); err != nil {
		return errCorruptHLL
	}
	return storeHLL(c, s)
}

// PFSELFTEST
func cmdPFSELFTEST(c *command.Context) error {
	if err := hll.SelfTest(); err != nil {
		return command.Errorf("ERR %v", err)
	}
	c.OK()
	return nil
}
