// The hash commands: setting, reading and deleting fields.

package hashes

import (
	"strconv"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

func commands() []*command.Row {
	const set = command.Write | command.DenyOOM | command.Fast
	disorder := []string{"nondeterministic_output_order"}
	return append([]*command.Row{
		{Name: "hdel", Arity: -3, Flags: command.Write | command.Fast, Cats: command.CatHash, Keys: command.OneKey(command.RW | command.Deletes), Run: cmdHDEL,
			Group: "hash", Since: "2.0.0", Syntax: "key:key0 field...", Cost: "O(N), N being the number of fields named",
			Past: []command.Change{{Version: "2.4.0", What: "Several fields."}}, Sum: "Deletes fields of a hash, and the key if no fields remain."},
		{Name: "hexists", Arity: 3, Flags: command.ReadOnly | command.Fast, Cats: command.CatHash, Keys: command.OneKey(command.RO), Run: cmdHEXISTS,
			Group: "hash", Since: "2.0.0", Syntax: "key:key0 field", Cost: "O(1)", Sum: "Checks whether a hash has a field."},
		{Name: "hget", Arity: 3, Flags: command.ReadOnly | command.Fast, Cats: command.CatHash, Keys: command.OneKey(command.RO | command.Reads), Run: cmdHGET,
			Group: "hash", Since: "2.0.0", Syntax: "key:key0 field", Cost: "O(1)", Sum: "Reads a field of a hash."},
		{Name: "hgetall", Arity: 2, Flags: command.ReadOnly, Cats: command.CatHash, Keys: command.OneKey(command.RO | command.Reads), Run: cmdHGETALL, Tips: disorder,
			Group: "hash", Since: "2.0.0", Syntax: "key:key0", Cost: "O(N), N being the number of fields", Sum: "Reads all fields of a hash with their values."},
		{Name: "hkeys", Arity: 2, Flags: command.ReadOnly, Cats: command.CatHash, Keys: command.OneKey(command.RO | command.Reads), Run: cmdHKEYS, Tips: disorder,
			Group: "hash", Since: "2.0.0", Syntax: "key:key0", Cost: "O(N), N being the number of fields", Sum: "Lists the fields of a hash."},
		{Name: "hlen", Arity: 2, Flags: command.ReadOnly | command.Fast, Cats: command.CatHash, Keys: command.OneKey(command.RO), Run: cmdHLEN,
			Group: "hash", Since: "2.0.0", Syntax: "key:key0", Cost: "O(1)", Sum: "Returns the number of fields in a hash."},
		{Name: "hmget", Arity: -3, Flags: command.ReadOnly | command.Fast, Cats: command.CatHash, Keys: command.OneKey(command.RO | command.Reads), Run: cmdHMGET,
			Group: "hash", Since: "2.0.0", Syntax: "key:key0 field...", Cost: "O(N), N being the number of fields named", Sum: "Reads several fields of a hash."},
		{Name: "hmset", Arity: -4, Flags: set, Cats: command.CatHash, Keys: command.OneKey(command.RW | command.Updates), Run: cmdHMSET, Replaces: replacedFields,
			Group: "hash", Since: "2.0.0", Syntax: "key:key0 field_value:{field value}...", Cost: "O(N), N being the number of fields named",
			Gone: command.Deprecation{Since: "4.0.0", Instead: "`HSET` with multiple field-value pairs"}, Sum: "Sets several fields of a hash."},
		{Name: "hset", Arity: -4, Flags: set, Cats: command.CatHash, Keys: command.OneKey(command.RW | command.Updates), Run: cmdHSET, Replaces: replacedFields,
			Group: "hash", Since: "2.0.0", Syntax: "key:key0 field_value:{field value}...", Cost: "O(N), N being the number of fields named",
			Past: []command.Change{{Version: "4.0.0", What: "Several fields."}}, Sum: "Sets fields of a hash, creating it if needed."},
		{Name: "hsetnx", Arity: 4, Flags: set, Cats: command.CatHash, Keys: command.OneKey(command.RW | command.Inserts), Run: cmdHSETNX,
			Group: "hash", Since: "2.0.0", Syntax: "key:key0 field value", Cost: "O(1)", Sum: "Sets a field of a hash if it does not exist."},
		{Name: "hstrlen", Arity: 3, Flags: command.ReadOnly | command.Fast, Cats: command.CatHash, Keys: command.OneKey(command.RO), Run: cmdHSTRLEN,
			Group: "hash", Since: "3.2.0", Syntax: "key:key0 field", Cost: "O(1)", Sum: "Returns the length of a field's value."},
		{Name: "hvals", Arity: 2, Flags: command.ReadOnly, Cats: command.CatHash, Keys: command.OneKey(command.RO | command.Reads), Run: cmdHVALS, Tips: disorder,
			Group: "hash", Since: "2.0.0", Syntax: "key:key0", Cost: "O(N), N being the number of fields", Sum: "Lists the values of a hash."},
		hincrbyRow(), hincrbyfloatRow(), hrandfieldRow(), hscanRow(),
	}, hashExpireCommands()...)
}

// openHash opens the hash under the only key, or nothing if it does not exist. write: for a command that may change it.
func openHash(c *command.Context, h *value.Hash, write bool) error {
	p, err := c.Place(0, core.Hash, write)
	if err == nil {
		h.Open(p)
	}
	return err
}

// HGET key field
func cmdHGET(c *command.Context) error {
	var h value.Hash
	if err := openHash(c, &h, false); err != nil {
		return err
	}
	if v, ok := h.Get(c.Args[2]); ok {
		return c.OnlyElem(v)
	}
	c.Null()
	return nil
}

// replyField replies a field's value.
func replyField(c *command.Context, h *value.Hash, name []byte) (ok bool, err error) {
	v, ok := h.Get(name)
	if !ok {
		c.Null()
		return false, nil
	}
	if err := c.ReserveReply(int64(len(v.Text))); err != nil {
		return false, err
	}
	c.Elem(v)
	return true, nil
}

// HMGET key field [field …]
func cmdHMGET(c *command.Context) error {
	var h value.Hash
	if err := openHash(c, &h, false); err != nil {
		return err
	}
	h.Prefetch(c.Args[2:])
	r := command.Repeats{Start: len(c.W.Out)}
	c.Array(len(c.Args) - 2)
	for i, name := range c.Args[2:] {
		mark := len(c.W.Out)
		if _, err := replyField(c, &h, name); err != nil {
			return err
		}
		if r.Over(c, c.Args[2:], i, mark) {
			return command.ErrReplyTooLong
		}
	}
	return nil
}

// HEXISTS key field
func cmdHEXISTS(c *command.Context) error {
	var h value.Hash
	if err := openHash(c, &h, false); err != nil {
		return err
	}
	_, ok := h.Get(c.Args[2])
	c.Flag(ok)
	return nil
}

// HSTRLEN key field
func cmdHSTRLEN(c *command.Context) error {
	var h value.Hash
	if err := openHash(c, &h, false); err != nil {
		return err
	}
	n := 0
	if v, ok := h.Get(c.Args[2]); ok {
		n = v.Len()
	}
	c.Integer(int64(n))
	return nil
}

// HLEN key
func cmdHLEN(c *command.Context) error {
	var h value.Hash
	if err := openHash(c, &h, false); err != nil {
		return err
	}
	c.Integer(int64(h.Len()))
	return nil
}

// HGETALL key
func cmdHGETALL(c *command.Context) error {
	var h value.Hash
	if err := openHash(c, &h, false); err != nil {
		return err
	}
	if err := c.ReserveReply(h.ItemBytes()); err != nil {
		return err
	}
	c.Mapping(h.Live())
	if lp := h.Packed(); lp != nil {
		out := c.W.Out
		for p := lp.First(); p < lp.End(); p = lp.Next(p) {
			out = command.AppendElem(out, lp.Get(p))
		}
		c.W.Out = out
		return nil
	}
	return fields(c, &h, true, true)
}

// HKEYS key
func cmdHKEYS(c *command.Context) error { return listFields(c, true, false) }

// HVALS key
func cmdHVALS(c *command.Context) error { return listFields(c, false, true) }

func listFields(c *command.Context, names, values bool) error {
	var h value.Hash
	if err := openHash(c, &h, false); err != nil {
		return err
	}
	c.Array(h.Live())
	return fields(c, &h, names, values)
}

// fields replies the names or the values of a hash, or both.
func fields(c *command.Context, h *value.Hash, names, values bool) error {
	i := h.Iter()
	for f, ok := i.Next(); ok; f, ok = i.Next() {
		if names {
			c.Elem(f.Name)
		}
		if values {
			c.Elem(f.Value)
		}
		if err := c.ReserveReply(0); err != nil {
			return err
		}
	}
	return nil
}

// HSET key field value [field value …]
func cmdHSET(c *command.Context) error {
	created, err := setFields(c)
	if err == nil {
		c.Integer(int64(created))
	}
	return err
}

// HMSET key field value [field value …]
func cmdHMSET(c *command.Context) error {
	_, err := setFields(c)
	if err == nil {
		c.OK()
	}
	return err
}

func setFields(c *command.Context) (created int, err error) {
	if len(c.Args)%2 != 0 {
		return 0, command.ErrArity(c.Cmd)
	}
	var h value.Hash
	if err := openHash(c, &h, true); err != nil {
		return 0, err
	}
	return store(c, &h, c.Args[2:], false, "hset")
}

// store sets fields; event is how that is told. When memory ends in between, the journal gets what was stored.
func store(c *command.Context, h *value.Hash, pairs [][]byte, keep bool, event string) (created int, err error) {
	created, stored, err := h.Set(pairs, keep)
	if stored > 0 {
		c.Changed(stored)
		for i := 0; i < stored && c.Server.Events.Wants(command.SubkeyChannels); i++ {
			c.ChangedField(pairs[2*i])
		}
		c.Event(command.ClassHash, event, c.Keys[0])
	}
	if err != nil {
		if stored > 0 && c.Tx.Journalling() {
			c.Record(append(settingWords(c, stored, keep), pairs[:2*stored]...)...)
		}
		return created, command.StoreError(err)
	}
	return created, nil
}

// expireNamed removes those of the fields in pairs that have expired and were not removed yet. Commands for which it matters whether a field is there call it first: where the
// journal is replayed nothing expires by itself.
func expireNamed(c *command.Context, h *value.Hash, pairs [][]byte) {
	if !h.HasDue() {
		return
	}
	for i := 0; i < len(pairs); i += 2 {
		if !h.DeleteDue(pairs[i]) {
			continue
		}
		c.Server.ExpiredFields.Add(1)
		c.ChangedField(pairs[i])
		c.Shrunk(command.ClassHash, "hexpired", c.Keys[0])
		if c.Tx.Journalling() {
			c.Host.Journal([][]byte{[]byte("HDEL"), c.Args[1], pairs[i]})
		}
	}
}

// settingWords begin the record of so many fields that were set. keep: when they expire has not changed. Servers older than fields that expire know HSET alone, which
// says the same where nothing in the hash expires.
func settingWords(c *command.Context, n int, keep bool) [][]byte {
	if !keep || !c.Tx.Find(c.DB, c.Keys[0]).Timed() {
		return [][]byte{[]byte("HSET"), c.Args[1]}
	}
	return [][]byte{[]byte("HSETEX"), c.Args[1], []byte("KEEPTTL"), []byte("FIELDS"), strconv.AppendInt(nil, int64(n), 10)}
}

// HSETNX key field value
func cmdHSETNX(c *command.Context) error {
	var h value.Hash
	if err := openHash(c, &h, true); err != nil {
		return err
	}
	expireNamed(c, &h, c.Args[2:])
	if _, at, ok := h.Look(c.Args[2]); ok && (at == 0 || !c.Tx.Replays()) { // it was recorded since the field was not there: it had expired
		c.Flag(false)
		return nil
	}
	if _, err := store(c, &h, c.Args[2:], false, "hset"); err != nil {
		return err
	}
	c.Flag(true)
	return nil
}

// HDEL key field [field …]
func cmdHDEL(c *command.Context) error {
	var h value.Hash
	if err := openHash(c, &h, true); err != nil {
		return err
	}
	h.Prefetch(c.Args[2:])
	n := deleteFields(c, &h, c.Args[2:])
	if n > 0 {
		c.Changed(n)
		c.Shrunk(command.ClassHash, "hdel", c.Keys[0])
	}
	c.Integer(int64(n))
	return nil
}

// deleteFields removes fields and returns how many there were. Subkey events have to name exactly those.
func deleteFields(c *command.Context, h *value.Hash, fields [][]byte) (n int) {
	if !c.Server.Events.Wants(command.SubkeyChannels) {
		return h.Delete(fields...)
	}
	for _, field := range fields {
		if h.Delete(field) > 0 {
			c.ChangedField(field)
			n++
		}
	}
	return n
}
