// SET and its kin with an expiry: SET, SETEX, PSETEX, GETEX.

package strs

import (
	"math"
	"strconv"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

func setRow() *command.Row {
	return &command.Row{Name: "set", Arity: -3, Flags: command.Write | command.DenyOOM | command.Brief, Values: setValues, Cats: command.CatString, Run: cmdSET, Replaces: command.WholeValue,
		Keys: []command.KeySpec{{Notes: "reads only with `GET`", Access: command.RW | command.Reads | command.Updates | command.Variable, First: 1, Step: 1, Exactly: setAccess}},
		Past: []command.Change{{Version: "2.6.12", What: "`EX`, `PX`, `NX` and `XX`."}, {Version: "6.0.0", What: "`KEEPTTL`."}, {Version: "6.2.0", What: "`GET`, `EXAT` and `PXAT`."},
			{Version: "7.0.0", What: "`NX` together with `GET`."}, {Version: "8.1.0", What: "`IFEQ`, as in Valkey."}, {Version: "8.4.0", What: "`IFNE`, `IFDEQ` and `IFDNE`."}},
		Group: "string", Since: "1.0.0", Cost: "O(1)", Sum: "Sets a value.",
		Syntax: `key:key0 value [condition:<NX^2.6.12 | XX^2.6.12 | "IFEQ" comparison-value^8.1.0 | "IFNE" ifne-value^8.4.0 | "IFDEQ" ifdeq-digest:int^8.4.0 | "IFDNE" ifdne-digest:int^8.4.0>] [GET]^6.2.0 [expiration:<"EX" seconds:int^2.6.12 | "PX" milliseconds:int^2.6.12 | ` +
			`"EXAT" unix-time-seconds:time^6.2.0 | "PXAT" unix-time-milliseconds:time^6.2.0 | KEEPTTL^6.0.0>]`}
}

func msetexRow() *command.Row {
	return &command.Row{Name: "msetex", Arity: -4, Flags: command.Write | command.DenyOOM | command.HeaderOnly, Needs: command.FeatureRedis8, Cats: command.CatString, Run: cmdMSETEX,
		Keys:  []command.KeySpec{{Access: command.OW | command.Updates, First: 1, Step: 2, Counted: true}},
		Tips:  []string{"request_policy:multi_shard", "response_policy:all_succeeded"},
		Group: "string", Since: "9.1.0", Cost: "O(N), N being the number of keys", Sum: "Atomically sets the values of several keys, optionally with an expiry; as in Valkey.",
		Syntax: "numkeys:int data:{key:key0 value}... [condition:<NX | XX>] [expiration:<" + command.ExOptions + "KEEPTTL>]"}
}

// setAccess tells a SET that only writes from one that also reads.
func setAccess(args [][]byte) command.Access {
	for _, a := range args[min(3, len(args)):] {
		if command.EqualFold(a, "get") {
			return command.RW | command.Reads | command.Updates
		}
	}
	return command.OW | command.Updates
}

// setValues looks for GET and the conditions IFEQ, IFNE, IFDEQ and IFDNE, which need the old value.
func setValues(args [][]byte) core.ValueAccess {
	for _, word := range args[min(3, len(args)):] {
		if command.EqualFold(word, "get") || len(word) > 2 && command.EqualFold(word[:2], "if") {
			return core.Borrowed
		}
	}
	return core.Headers
}

func getexRow() *command.Row {
	return &command.Row{Name: "getex", Arity: -2, Flags: command.Write | command.Fast, Cats: command.CatString, Run: cmdGETEX,
		Keys:  []command.KeySpec{{Notes: "changes the expiry only", Access: command.RW | command.Reads | command.Updates, First: 1, Step: 1}},
		Group: "string", Since: "6.2.0", Cost: "O(1)", Sum: "Reads a value and changes or removes its expiry.",
		Syntax: `key:key0 [expiration:<"EX" seconds:int | "PX" milliseconds:int | "EXAT" unix-time-seconds:time | ` +
			`"PXAT" unix-time-milliseconds:time | PERSIST>]`}
}

// expiry is an expiry as a command's options give it.
type expiry struct {
	value    []byte // nil: none given
	seconds  bool
	absolute bool
}

// option takes EX, PX, EXAT or PXAT with its value. Two different ones exclude each other; of the same the last counts.
func (x *expiry) option(s *command.Scanner) bool {
	var seconds, absolute bool
	switch {
	case len(s.Args) < 2:
		return false
	case command.EqualFold(s.Args[0], "ex"):
		seconds = true
	case command.EqualFold(s.Args[0], "px"):
	case command.EqualFold(s.Args[0], "exat"):
		seconds, absolute = true, true
	case command.EqualFold(s.Args[0], "pxat"):
		absolute = true
	default:
		return false
	}
	if x.value != nil && (x.seconds != seconds || x.absolute != absolute) {
		return false
	}
	*x = expiry{s.Args[1], seconds, absolute}
	s.Args = s.Args[2:]
	return true
}

// at gives the moment in Unix ms, which must lie behind the epoch; 0 if no expiry was given.
func (x *expiry) at(c *command.Context) (int64, error) {
	if x.value == nil {
		return 0, nil
	}
	n, err := command.Integer(x.value)
	if err != nil {
		return 0, err
	}
	if n <= 0 || x.seconds && n > math.MaxInt64/1000 {
		return 0, command.ErrExpire(c.Cmd)
	}
	if x.seconds {
		n *= 1000
	}
	if !x.absolute {
		if n > math.MaxInt64-c.Tx.Now() {
			return 0, command.ErrExpire(c.Cmd)
		}
		n += c.Tx.Now()
	}
	return n, nil
}

// SET key value [NX|XX|IFEQ value|IFNE value|IFDEQ digest|IFDNE digest] [GET] [EX seconds|PX milliseconds|EXAT time|PXAT time|KEEPTTL]
func cmdSET(c *command.Context) error {
	var nx, xx, get, keep bool
	var x expiry
	var cond valueCondition
	if len(c.Args) > 3 {
		s := command.Scanner{Args: c.Args[3:]}
		for s.More() {
			switch {
			case !xx && !cond.given && s.Word("nx"):
				nx = true
			case !nx && !cond.given && s.Word("xx"):
				xx = true
			case s.Word("get"):
				get = true
			case x.value == nil && s.Word("keepttl"):
				keep = true
			case !keep && x.option(&s):
			case nx || xx || cond.given || !cond.option(&s):
				s.Fail(command.ErrSyntax)
			}
		}
		if s.Err != nil {
			return s.Err
		}
	}
	at, err := x.at(c)
	if err != nil {
		return err
	}
	var old core.Item
	if get || nx || xx || cond.given || keep {
		switch {
		case get:
			if old, err = ReadString(c, 0); err != nil {
				return err
			}
			if !old.Ok() {
				c.Null()
			} else if err := c.Value(old.Value()); err != nil {
				return err
			}
		case cond.given:
			if old, err = FindString(c, 0); err != nil {
				return err
			}
		default:
			old = c.Tx.Read(c.DB, c.Keys[0])
		}
		if nx && old.Ok() || xx && !old.Ok() || cond.given && !cond.met(old) {
			if !get {
				c.Null()
			}
			return nil
		}
		if keep && old.Ok() {
			at = old.ExpireAt()
		}
	}
	c.Overwriting(c.DB, c.Keys[0])
	if err := c.Tx.Put(c.DB, c.Keys[0], core.Value{Bytes: c.Args[2], ExpireAt: at}); err != nil {
		return command.StoreError(err)
	}
	c.Changed(1)
	c.Event(command.ClassString, "set", c.Keys[0])
	if x.value != nil {
		c.Notice(command.ClassGeneric, "expire", c.Keys[0])
	}
	if len(c.Args) > 3 && c.Tx.Journalling() {
		c.Record(setWords(c, c.Args[1], c.Args[2], at)...)
	}
	if !get {
		c.OK()
	}
	return nil
}

// setWords is what the journal gets for a value with an expiry, 0 for none: a SET without conditions. A value that has expired by now is a deletion: a transaction may
// go on to use the key, and the journal gets what the store removes before it gets the transaction.
func setWords(c *command.Context, key, value []byte, at int64) [][]byte {
	if at != 0 && c.Tx.Due(at) {
		return [][]byte{[]byte("DEL"), key}
	}
	words := append(make([][]byte, 0, 5), []byte("SET"), key, value)
	if at != 0 {
		words = append(words, []byte("PXAT"), strconv.AppendInt(nil, at, 10))
	}
	return words
}

// MSETEX numkeys key value [key value …] [NX|XX] [EX seconds|PX milliseconds|EXAT time|PXAT time|KEEPTTL]
func cmdMSETEX(c *command.Context) error {
	n, ok := resp.ParseInt(c.Args[1])
	if !ok || n < 1 || n > math.MaxInt32 {
		return errNumKeysValue
	}
	if n > int64(len(c.Args)-2)/2 {
		return command.ErrSyntax
	}
	var nx, xx, keep bool
	var x expiry
	for s := (command.Scanner{Args: c.Args[2+2*n:]}); s.More(); {
		switch {
		case !xx && s.Word("nx"):
			nx = true
		case !nx && s.Word("xx"):
			xx = true
		case x.value == nil && s.Word("keepttl"):
			keep = true
		case !keep && x.option(&s):
		default:
			return command.ErrSyntax
		}
	}
	at, err := x.at(c)
	if err != nil {
		return err
	}
	for _, k := range c.Keys {
		if there := c.Tx.Read(c.DB, k).Ok(); nx && there || xx && !there {
			c.Flag(false)
			return nil
		}
	}
	var done [][][]byte
	for i, k := range c.Keys {
		v := core.Value{Bytes: c.Args[3+2*i], ExpireAt: at}
		if old := c.Tx.Read(c.DB, k); keep && old.Ok() {
			v.ExpireAt = old.ExpireAt()
		}
		c.Overwriting(c.DB, k)
		if err = c.Tx.Put(c.DB, k, v); err != nil { // the journal gets what was done
			break
		}
		c.Changed(1)
		c.Event(command.ClassString, "set", k)
		if x.value != nil {
			c.Notice(command.ClassGeneric, "expire", k)
		}
		if c.Tx.Journalling() {
			done = append(done, setWords(c, c.Args[2+2*i], v.Bytes, v.ExpireAt))
		}
	}
	c.Host.TellAtOnce(done)
	if err != nil {
		return command.StoreError(err)
	}
	c.Flag(true)
	return nil
}

// SETEX key seconds value
func cmdSETEX(c *command.Context) error { return setExpiring(c, true) }

// PSETEX key milliseconds value
func cmdPSETEX(c *command.Context) error { return setExpiring(c, false) }

func setExpiring(c *command.Context, seconds bool) error {
	x := expiry{value: c.Args[2], seconds: seconds}
	at, err := x.at(c)
	if err != nil {
		return err
	}
	c.Overwriting(c.DB, c.Keys[0])
	if err := c.Tx.Put(c.DB, c.Keys[0], core.Value{Bytes: c.Args[3], ExpireAt: at}); err != nil {
		return command.StoreError(err)
	}
	c.Changed(1)
	c.Event(command.ClassString, "set", c.Keys[0])
	c.Notice(command.ClassGeneric, "expire", c.Keys[0])
	if c.Tx.Journalling() {
		c.Record(setWords(c, c.Args[1], c.Args[3], at)...)
	}
	c.OK()
	return nil
}

// GETEX key [EX seconds|PX milliseconds|EXAT time|PXAT time|PERSIST]
func cmdGETEX(c *command.Context) error {
	var x expiry
	persist := false
	for s := (command.Scanner{Args: c.Args[2:]}); len(s.Args) > 0; {
		switch {
		case x.value == nil && s.Word("persist"):
			persist = true
		case !persist && x.option(&s):
		default:
			return command.ErrSyntax
		}
	}
	it, err := ReadString(c, 0)
	if err != nil {
		return err
	}
	if !it.Ok() {
		c.Null()
		return nil
	}
	at, err := x.at(c)
	if err != nil {
		return err
	}
	if err := c.Value(it.Value()); err != nil {
		return err
	}
	switch {
	case x.value != nil:
		return c.ExpireAt(at)
	case persist && it.ExpireAt() != 0:
		if err := c.Persist(); err != nil {
			return err
		}
		if c.Tx.Journalling() {
			c.Record([]byte("PERSIST"), c.Args[1])
		}
	}
	return nil
}
