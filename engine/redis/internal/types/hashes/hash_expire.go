// The expiry of single fields: HEXPIRE and its kin, as in Redis 7.4.

package hashes

import (
	"strconv"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

func hashExpireCommands() []*command.Row {
	const cond, fields = " [condition:<NX | XX | GT | LT>]", ` fields:{"FIELDS" numfields:int field...}`
	const cost = "O(N), N being the number of fields named"
	set := func(name, syntax, sum string, run func(*command.Context) error) *command.Row {
		return &command.Row{Name: name, Arity: -6, Flags: command.Write | command.DenyOOM | command.Fast, Needs: command.FeatureFieldExpiry, Cats: command.CatHash, Keys: command.OneKey(command.RW | command.Updates), Run: run,
			Group: "hash", Since: "7.4.0", Syntax: "key:key0 " + syntax + cond + fields, Cost: cost, Sum: sum}
	}
	get := func(name, sum string, run func(*command.Context) error) *command.Row {
		return &command.Row{Name: name, Arity: -5, Flags: command.ReadOnly | command.Fast, Cats: command.CatHash, Keys: command.OneKey(command.RO | command.Reads), Run: run,
			Group: "hash", Since: "7.4.0", Syntax: "key:key0" + fields, Cost: cost, Sum: sum}
	}
	httl := get("httl", "Returns the TTL of hash fields in seconds.", cmdHTTL)
	hpttl := get("hpttl", "Returns the TTL of hash fields in milliseconds.", cmdHPTTL)
	for _, row := range []*command.Row{httl, hpttl} {
		row.Tips = []string{"nondeterministic_output"}
	}
	return []*command.Row{
		set("hexpire", "seconds:int", "Sets the TTL of hash fields in seconds.", cmdHEXPIRE),
		set("hpexpire", "milliseconds:int", "Sets the TTL of hash fields in milliseconds.", cmdHPEXPIRE),
		set("hexpireat", "unix-time-seconds:time", "Makes fields of a hash expire at a Unix time.", cmdHEXPIREAT),
		set("hpexpireat", "unix-time-milliseconds:time", "Makes fields of a hash expire at a Unix time in milliseconds.", cmdHPEXPIREAT),
		httl, hpttl,
		get("hexpiretime", "Returns the Unix times at which fields of a hash expire.", cmdHEXPIRETIME),
		get("hpexpiretime", "Returns the Unix times in milliseconds at which fields of a hash expire.", cmdHPEXPIRETIME),
		{Name: "hpersist", Arity: -5, Flags: command.Write | command.Fast, Needs: command.FeatureFieldExpiry, Cats: command.CatHash, Keys: command.OneKey(command.RW | command.Updates), Run: cmdHPERSIST,
			Group: "hash", Since: "7.4.0", Syntax: "key:key0" + fields, Cost: cost, Sum: "Removes the TTL of hash fields."},
		hgetdelRow(), hgetexRow(), hsetexRow(),
	}
}

// What a command on the expiry of a field replies for it.
const (
	fieldMissing = -2
	fieldStays   = -1 // it has no expiry
	fieldUnmet   = 0  // the condition is not met
	fieldSet     = 1
	fieldDeleted = 2 // the moment lay in the past
)

// fieldList reads FIELDS numfields field…, which must be all of args; bad is the error for the number.
func fieldList(args [][]byte, bad error) ([][]byte, error) {
	if len(args) == 0 || !command.EqualFold(args[0], "fields") {
		return nil, errNoFields
	}
	if len(args) == 1 {
		return nil, bad
	}
	n, err := command.Integer(args[1])
	if err != nil || n < 1 {
		return nil, bad
	}
	if n != int64(len(args)-2) {
		return nil, errFieldsMatch
	}
	return args[2:], nil
}

// fieldMoment reads when fields shall expire, in Unix ms. It may lie in the past, but not before the epoch.
func fieldMoment(c *command.Context, b []byte, seconds, absolute bool) (int64, error) {
	n, err := command.Integer(b)
	if err != nil {
		return 0, err
	}
	if n < 0 {
		return 0, errExpireSign
	}
	if seconds {
		if n > value.MaxFieldExpire/1000 {
			return 0, command.ErrExpire(c.Cmd)
		}
		n *= 1000
	}
	base := int64(0)
	if !absolute {
		base = c.Tx.Now()
	}
	if n > value.MaxFieldExpire-base {
		return 0, command.ErrExpire(c.Cmd)
	}
	return n + base, nil
}

// HEXPIRE key seconds [NX|XX|GT|LT] FIELDS numfields field [field …]
func cmdHEXPIRE(c *command.Context) error { return hexpire(c, true, false) }

// HPEXPIRE key milliseconds [NX|XX|GT|LT] FIELDS numfields field [field …]
func cmdHPEXPIRE(c *command.Context) error { return hexpire(c, false, false) }

// HEXPIREAT key time [NX|XX|GT|LT] FIELDS numfields field [field …]
func cmdHEXPIREAT(c *command.Context) error { return hexpire(c, true, true) }

// HPEXPIREAT key time [NX|XX|GT|LT] FIELDS numfields field [field …]
func cmdHPEXPIREAT(c *command.Context) error { return hexpire(c, false, true) }

func hexpire(c *command.Context, seconds, absolute bool) error {
	var h value.Hash
	if err := openHash(c, &h, true); err != nil {
		return err
	}
	at, err := fieldMoment(c, c.Args[2], seconds, absolute)
	if err != nil {
		return err
	}
	s := command.Scanner{Args: c.Args[3:]}
	nx := s.Word("nx")
	xx := !nx && s.Word("xx")
	gt := !nx && !xx && s.Word("gt")
	lt := !nx && !xx && !gt && s.Word("lt")
	fields, err := fieldList(s.Args, errFieldsGreater)
	if err != nil {
		return err
	}
	c.Array(len(fields))
	var done [][]byte
	for _, field := range fields {
		_, old, ok := h.Look(field)
		switch {
		case !ok:
			c.Integer(fieldMissing)
			continue
		case nx && old != 0, xx && old == 0, gt && (old == 0 || at <= old), lt && old != 0 && at >= old:
			c.Integer(fieldUnmet)
			continue
		}
		code, err := expireField(c, &h, field, at)
		if err != nil {
			if c.Dirty > 0 {
				fieldsExpire(c, at)
			}
			recordFields(c, at, done) // nothing of the others
			return err
		}
		c.Integer(code)
		if c.Tx.Journalling() {
			done = append(done, field)
		}
	}
	if c.Dirty > 0 {
		fieldsExpire(c, at)
	}
	recordFields(c, at, done)
	return nil
}

// expireField makes a field that is there expire; a moment in the past deletes it now.
func expireField(c *command.Context, h *value.Hash, field []byte, at int64) (code int64, err error) {
	if c.Tx.Due(at) {
		c.Changed(h.Delete(field))
		c.ChangedField(field)
		return fieldDeleted, nil
	}
	if err := h.ExpireAt(field, at); err != nil {
		return 0, command.StoreError(err)
	}
	c.Changed(1)
	c.ChangedField(field)
	return fieldSet, nil
}

// fieldsExpire tells what expireField did with some fields.
func fieldsExpire(c *command.Context, at int64) {
	if c.Tx.Due(at) {
		c.Shrunk(command.ClassHash, "hdel", c.Keys[0])
	} else {
		c.Event(command.ClassHash, "hexpire", c.Keys[0])
	}
}

// recordFields gives the journal what expireField did with some fields.
func recordFields(c *command.Context, at int64, fields [][]byte) {
	if len(fields) == 0 {
		return
	}
	if c.Tx.Due(at) {
		c.Record(append([][]byte{[]byte("HDEL"), c.Args[1]}, fields...)...)
		return
	}
	c.Record(fieldsAt(c.Args[1], at, fields)...)
}

// fieldsAt is the command that makes fields of a hash expire at a Unix ms.
func fieldsAt(key []byte, at int64, fields [][]byte) [][]byte {
	return append([][]byte{[]byte("HPEXPIREAT"), key, strconv.AppendInt(nil, at, 10), []byte("FIELDS"),
		strconv.AppendInt(nil, int64(len(fields)), 10)}, fields...)
}

// persistField takes the expiry of a field, which has one, away.
func persistField(c *command.Context, h *value.Hash, field []byte) error {
	if err := h.ExpireAt(field, 0); err != nil {
		return command.StoreError(err)
	}
	c.Changed(1)
	c.ChangedField(field)
	return nil
}

// fieldsPersist tells what persistField did, and gives the journal those fields.
func fieldsPersist(c *command.Context, fields [][]byte) {
	if c.Dirty > 0 {
		c.Event(command.ClassHash, "hpersist", c.Keys[0])
	}
	if len(fields) > 0 {
		c.Record(append([][]byte{[]byte("HPERSIST"), c.Args[1], []byte("FIELDS"), strconv.AppendInt(nil, int64(len(fields)), 10)}, fields...)...)
	}
}

// HTTL key FIELDS numfields field [field …]
func cmdHTTL(c *command.Context) error { return fieldsLeft(c, true, false) }

// HPTTL key FIELDS numfields field [field …]
func cmdHPTTL(c *command.Context) error { return fieldsLeft(c, false, false) }

// HEXPIRETIME key FIELDS numfields field [field …]
func cmdHEXPIRETIME(c *command.Context) error { return fieldsLeft(c, true, true) }

// HPEXPIRETIME key FIELDS numfields field [field …]
func cmdHPEXPIRETIME(c *command.Context) error { return fieldsLeft(c, false, true) }

func fieldsLeft(c *command.Context, seconds, absolute bool) error {
	var h value.Hash
	if err := openHash(c, &h, false); err != nil {
		return err
	}
	fields, err := fieldList(c.Args[2:], errFieldsCount)
	if err != nil {
		return err
	}
	c.Array(len(fields))
	for _, field := range fields {
		_, at, ok := h.Look(field)
		switch {
		case !ok:
			at = fieldMissing
		case at == 0:
			at = fieldStays
		default:
			if !absolute {
				at -= c.Tx.Now()
			}
			if seconds {
				at = (at + 999) / 1000
			}
		}
		c.Integer(at)
	}
	return nil
}

// HPERSIST key FIELDS numfields field [field …]
func cmdHPERSIST(c *command.Context) error {
	var h value.Hash
	if err := openHash(c, &h, true); err != nil {
		return err
	}
	fields, err := fieldList(c.Args[2:], errFieldsCount)
	if err != nil {
		return err
	}
	c.Array(len(fields))
	var done [][]byte
	for _, field := range fields {
		_, at, ok := h.Look(field)
		switch {
		case !ok:
			c.Integer(fieldMissing)
			continue
		case at == 0:
			c.Integer(fieldStays)
			continue
		}
		if err = persistField(c, &h, field); err != nil { // the journal gets what was done
			break
		}
		c.Integer(fieldSet)
		if c.Tx.Journalling() {
			done = append(done, field)
		}
	}
	fieldsPersist(c, done)
	return err
}
