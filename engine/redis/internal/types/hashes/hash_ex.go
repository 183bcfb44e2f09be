// Fields read or set together with their expiry: HGETDEL, HGETEX, HSETEX, as in Redis 8.0.

package hashes

import (
	"math"
	"strconv"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

const fieldNames = `fields:{"FIELDS" numfields:int field...}`

func hgetdelRow() *command.Row {
	return &command.Row{Name: "hgetdel", Arity: -5, Flags: command.Write | command.Fast, Needs: command.FeatureHashEx, Cats: command.CatHash, Keys: command.OneKey(command.RW | command.Reads | command.Deletes), Run: cmdHGETDEL,
		Group: "hash", Since: "8.0.0", Syntax: "key:key0 " + fieldNames, Cost: "O(N), N being the number of fields named",
		Sum: "Reads fields of a hash and deletes them."}
}

func hgetexRow() *command.Row {
	return &command.Row{Name: "hgetex", Arity: -5, Flags: command.Write | command.Fast, Needs: command.FeatureHashEx, Cats: command.CatHash, Run: cmdHGETEX,
		Keys:  []command.KeySpec{{Notes: "changes expiries only", Access: command.RW | command.Reads | command.Updates, First: 1, Step: 1}},
		Group: "hash", Since: "8.0.0", Syntax: "key:key0 [expiration:<" + command.ExOptions + "PERSIST>] " + fieldNames,
		Cost: "O(N), N being the number of fields named", Sum: "Reads fields of a hash and changes or removes their expiry."}
}

func hsetexRow() *command.Row {
	return &command.Row{Name: "hsetex", Arity: -6, Flags: command.Write | command.DenyOOM | command.Fast, Needs: command.FeatureHashEx, Cats: command.CatHash, Keys: command.OneKey(command.RW | command.Updates), Run: cmdHSETEX, Replaces: replacedAfterFIELDS,
		Group: "hash", Since: "8.0.0", Cost: "O(N), N being the number of fields named", Sum: "Sets fields of a hash, optionally with an expiry.",
		Past:   []command.Change{{Version: "9.1.0", What: "`NX` and `XX`, as in Valkey."}},
		Syntax: "key:key0 [key-condition:<NX | XX>]^9.1.0 [condition:<FNX | FXX>] [expiration:<" + command.ExOptions + `KEEPTTL>] fields:{"FIELDS" numfields:int data:{field value}...}`}
}

// HGETDEL key FIELDS numfields field [field …]
func cmdHGETDEL(c *command.Context) error {
	var h value.Hash
	if err := openHash(c, &h, true); err != nil {
		return err
	}
	fields, err := fieldList(c.Args[2:], errFieldsCount)
	if err != nil {
		return err
	}
	c.Array(len(fields))
	for _, field := range fields {
		found, err := replyField(c, &h, field)
		if err != nil { // only before the first change
			return err
		}
		if found {
			c.Changed(h.Delete(field))
			c.ChangedField(field)
		}
	}
	if c.Dirty > 0 {
		c.Shrunk(command.ClassHash, "hdel", c.Keys[0])
	}
	if c.Dirty > 0 && c.Tx.Journalling() {
		c.Record(append([][]byte{[]byte("HDEL"), c.Args[1]}, fields...)...)
	}
	return nil
}

// timeWord tells whether a word is EX, PX, EXAT or PXAT, and what it means.
func timeWord(b []byte) (seconds, absolute, ok bool) {
	switch {
	case command.EqualFold(b, "ex"):
		return true, false, true
	case command.EqualFold(b, "px"):
		return false, false, true
	case command.EqualFold(b, "exat"):
		return true, true, true
	case command.EqualFold(b, "pxat"):
		return false, true, true
	}
	return false, false, false
}

// HGETEX key [EX seconds|PX milliseconds|EXAT time|PXAT time|PERSIST] FIELDS numfields field [field …]
func cmdHGETEX(c *command.Context) error {
	var h value.Hash
	if err := openHash(c, &h, true); err != nil {
		return err
	}
	var err error
	rest, at, change, persist := c.Args[2:], int64(0), false, false
	if seconds, absolute, ok := timeWord(rest[0]); ok {
		if at, err = fieldMoment(c, rest[1], seconds, absolute); err != nil {
			return err
		}
		rest, change = rest[2:], true
	} else if command.EqualFold(rest[0], "persist") {
		rest, change, persist = rest[1:], true, true
	}
	fields, err := fieldList(rest, errFieldsCount)
	if err != nil {
		return err
	}
	c.Array(len(fields))
	var done [][]byte
	for _, field := range fields {
		var found bool
		if found, err = replyField(c, &h, field); err != nil { // only before the first change
			return err
		}
		if !found || !change {
			continue
		}
		if _, old, _ := h.Look(field); persist && old == 0 {
			continue
		}
		if persist {
			err = persistField(c, &h, field)
		} else {
			_, err = expireField(c, &h, field, at)
		}
		if err != nil { // the journal gets what was done
			break
		}
		if c.Tx.Journalling() {
			done = append(done, field)
		}
	}
	if persist {
		fieldsPersist(c, done)
		return err
	}
	if c.Dirty > 0 {
		fieldsExpire(c, at)
	}
	recordFields(c, at, done)
	return err
}

// setex is what HSETEX was asked for.
type setex struct {
	nx, xx bool // FNX and FXX
	keyNX  bool
	keyXX  bool
	keep   bool
	timed  bool
	at     int64 // if timed
	pairs  [][]byte
}

// parse reads the words behind the key.
func (x *setex) parse(c *command.Context) error {
	for i := 2; i < len(c.Args); i++ {
		word := c.Args[i]
		seconds, absolute, isTime := timeWord(word)
		keep := !isTime && command.EqualFold(word, "keepttl")
		switch {
		case command.EqualFold(word, "fields"):
			return x.parseFields(c, c.Args[i+1:])
		case (isTime || keep) && (x.timed || x.keep):
			return errExpireOne
		case isTime && i == len(c.Args)-1:
			return errExpireMissing
		case isTime:
			i++
			var err error
			if x.at, err = fieldMoment(c, c.Args[i], seconds, absolute); err != nil {
				return err
			}
			x.timed = true
		case keep:
			x.keep = true
		case command.EqualFold(word, "fxx"), command.EqualFold(word, "fnx"):
			if x.nx || x.xx {
				return errFieldCond
			}
			x.xx = command.EqualFold(word, "fxx")
			x.nx = !x.xx
		case command.EqualFold(word, "nx"), command.EqualFold(word, "xx"):
			if x.keyNX || x.keyXX {
				return command.ErrSyntax
			}
			x.keyXX = command.EqualFold(word, "xx")
			x.keyNX = !x.keyXX
		default:
			return errUnknownArgument(word)
		}
	}
	return errNoFields
}

func (x *setex) parseFields(c *command.Context, args [][]byte) error {
	if len(args) < 3 {
		return command.ErrArity(c.Cmd)
	}
	n, err := command.Integer(args[0])
	if err != nil || n < 1 || n > math.MaxInt32 {
		return errFieldsNumber
	}
	x.pairs = args[1:]
	if len(x.pairs)%2 != 0 || n != int64(len(x.pairs)/2) {
		return command.ErrArity(c.Cmd)
	}
	return nil
}

// met tells whether the fields are there, or not, as FXX or FNX wants it.
func (x *setex) met(h *value.Hash) bool {
	for i := 0; i < len(x.pairs) && (x.nx || x.xx); i += 2 {
		if _, ok := h.Get(x.pairs[i]); ok == x.nx {
			return false
		}
	}
	return true
}

// HSETEX key [NX|XX] [FNX|FXX] [EX seconds|PX milliseconds|EXAT time|PXAT time|KEEPTTL] FIELDS numfields field value [field value …]
func cmdHSETEX(c *command.Context) error {
	var x setex
	if err := x.parse(c); err != nil {
		return err
	}
	var h value.Hash
	if err := openHash(c, &h, true); err != nil {
		return err
	}
	expireNamed(c, &h, x.pairs)
	if there := c.Tx.Find(c.DB, c.Keys[0]).Ok(); x.keyNX && there || x.keyXX && !there || !x.met(&h) {
		c.Flag(false)
		return nil
	}
	if _, err := store(c, &h, x.pairs, x.keep, "hset"); err != nil {
		return err
	}
	var done [][]byte
	for i := 0; x.timed && i < len(x.pairs); i += 2 {
		field := x.pairs[i]
		if _, ok := h.Get(field); !ok {
			continue // named twice, and deleted already
		}
		if c.Tx.Due(x.at) {
			h.Delete(field)
		} else if err := h.ExpireAt(field, x.at); err != nil {
			if c.Tx.Journalling() { // all were set, some expire
				c.Tell(append([][]byte{[]byte("HSET"), c.Args[1]}, x.pairs...)...)
				if len(done) > 0 {
					c.Tell(fieldsAt(c.Args[1], x.at, done)...)
				}
			}
			return command.StoreError(err)
		}
		c.ChangedField(field)
		if c.Tx.Journalling() {
			done = append(done, field)
		}
	}
	if x.timed {
		fieldsExpire(c, x.at)
	}
	if c.Tx.Journalling() {
		recordSetex(c, &x, done)
	}
	c.Flag(true)
	return nil
}

// recordSetex gives the journal what was set, without conditions and with an absolute expiry, or the deletion of what was to expire in the past.
func recordSetex(c *command.Context, x *setex, fields [][]byte) {
	n := len(x.pairs) / 2
	words := settingWords(c, n, x.keep)
	switch {
	case x.timed && c.Tx.Due(x.at):
		recordFields(c, x.at, fields)
		return
	case x.timed:
		words = [][]byte{[]byte("HSETEX"), c.Args[1], []byte("PXAT"), strconv.AppendInt(nil, x.at, 10), []byte("FIELDS"), strconv.AppendInt(nil, int64(n), 10)}
	}
	c.Record(append(words, x.pairs...)...)
}
