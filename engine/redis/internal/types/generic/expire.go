// Expiry commands: setting, asking and removing the time at which a key goes.

package generic

import (
	"math"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

func expireCommands() []*command.Row {
	const cond = " [condition:<NX | XX | GT | LT>]^7.0.0"
	past := []command.Change{{Version: "7.0.0", What: "`NX`, `XX`, `GT` and `LT`."}}
	set := func(name, since, syntax, sum string, run func(*command.Context) error) *command.Row {
		return &command.Row{Name: name, Arity: -3, Flags: command.Write | command.Fast | command.HeaderOnly, Cats: command.CatKeyspace, Keys: command.OneKey(command.RW | command.Updates), Run: run,
			Group: "generic", Since: since, Syntax: "key:key0 " + syntax + cond, Cost: "O(1)", Past: past, Sum: sum}
	}
	get := func(name, since, sum string, run func(*command.Context) error) *command.Row {
		return &command.Row{Name: name, Arity: 2, Flags: command.ReadOnly | command.Fast | command.HeaderOnly, Cats: command.CatKeyspace, Keys: command.OneKey(command.RO | command.Reads), Run: run,
			Group: "generic", Since: since, Syntax: "key:key0", Cost: "O(1)", Sum: sum}
	}
	ttl := get("ttl", "1.0.0", "Returns a key's TTL in seconds.", cmdTTL)
	pttl := get("pttl", "2.6.0", "Returns a key's TTL in milliseconds.", cmdPTTL)
	for _, row := range []*command.Row{ttl, pttl} {
		row.Tips = []string{"nondeterministic_output"}
		row.Past = []command.Change{{Version: "2.8.0", What: "The reply -2."}}
	}
	return []*command.Row{
		set("expire", "1.0.0", "seconds:int", "Sets a key's TTL in seconds.", cmdEXPIRE),
		set("pexpire", "2.6.0", "milliseconds:int", "Sets a key's TTL in milliseconds.", cmdPEXPIRE),
		set("expireat", "1.2.0", "unix-time-seconds:time", "Makes a key expire at a Unix time.", cmdEXPIREAT),
		set("pexpireat", "2.6.0", "unix-time-milliseconds:time", "Makes a key expire at a Unix time in milliseconds.", cmdPEXPIREAT),
		ttl, pttl,
		get("expiretime", "7.0.0", "Returns the Unix time at which a key expires.", cmdEXPIRETIME),
		get("pexpiretime", "7.0.0", "Returns the Unix time in milliseconds at which a key expires.", cmdPEXPIRETIME),
		{Name: "persist", Arity: 2, Flags: command.Write | command.Fast | command.HeaderOnly, Cats: command.CatKeyspace, Keys: command.OneKey(command.RW | command.Updates), Run: cmdPERSIST,
			Group: "generic", Since: "2.2.0", Syntax: "key:key0", Cost: "O(1)", Sum: "Removes a key's TTL."},
	}
}

// EXPIRE key seconds [NX|XX|GT|LT]
func cmdEXPIRE(c *command.Context) error { return expire(c, true, false) }

// PEXPIRE key milliseconds [NX|XX|GT|LT]
func cmdPEXPIRE(c *command.Context) error { return expire(c, false, false) }

// EXPIREAT key time [NX|XX|GT|LT]
func cmdEXPIREAT(c *command.Context) error { return expire(c, true, true) }

// PEXPIREAT key time [NX|XX|GT|LT]
func cmdPEXPIREAT(c *command.Context) error { return expire(c, false, true) }

func expire(c *command.Context, seconds, absolute bool) error {
	var nx, xx, gt, lt bool
	s := command.Scanner{Args: c.Args[3:]}
	for s.More() {
		switch {
		case s.Word("nx"):
			nx = true
		case s.Word("xx"):
			xx = true
		case s.Word("gt"):
			gt = true
		case s.Word("lt"):
			lt = true
		default:
			s.Fail(command.Errorf("ERR Unsupported option %s", command.CString(s.Args[0], math.MaxInt)))
		}
	}
	switch {
	case s.Err != nil:
		return s.Err
	case nx && (xx || gt || lt):
		return errExpireNX
	case gt && lt:
		return errExpireGTLT
	}
	at, err := moment(c, c.Args[2], seconds, absolute)
	if err != nil {
		return err
	}
	it := c.Tx.Read(c.DB, c.Keys[0])
	if !it.Ok() {
		c.Flag(false)
		return nil
	}
	// No expiry counts as one that lies behind all others.
	old := it.ExpireAt()
	if nx && old != 0 || xx && old == 0 || gt && (old == 0 || at <= old) || lt && old != 0 && at >= old {
		c.Flag(false)
		return nil
	}
	if err := c.ExpireAt(at); err != nil {
		return err
	}
	c.Flag(true)
	return nil
}

// moment reads a time of the EXPIRE family in Unix ms. It may lie in the past, even before the epoch.
func moment(c *command.Context, b []byte, seconds, absolute bool) (int64, error) {
	n, err := command.Integer(b)
	if err != nil {
		return 0, err
	}
	if seconds {
		if n > math.MaxInt64/1000 || n < math.MinInt64/1000 {
			return 0, command.ErrExpire(c.Cmd)
		}
		n *= 1000
	}
	if !absolute {
		if n > math.MaxInt64-c.Tx.Now() {
			return 0, command.ErrExpire(c.Cmd)
		}
		n += c.Tx.Now()
	}
	return n, nil
}

// TTL key
func cmdTTL(c *command.Context) error { return timeLeft(c, true, false) }

// PTTL key
func cmdPTTL(c *command.Context) error { return timeLeft(c, false, false) }

// EXPIRETIME key
func cmdEXPIRETIME(c *command.Context) error { return timeLeft(c, true, true) }

// PEXPIRETIME key
func cmdPEXPIRETIME(c *command.Context) error { return timeLeft(c, false, true) }

func timeLeft(c *command.Context, seconds, absolute bool) error {
	it := c.Peek(0)
	if !it.Ok() {
		c.Integer(-2)
		return nil
	}
	at := it.ExpireAt()
	if at == 0 {
		c.Integer(-1)
		return nil
	}
	if !absolute {
		at = max(at-c.Tx.Now(), 0)
	}
	if seconds {
		at = int64((uint64(at) + 500) / 1000) // unsigned: the last half second of time must not overflow
	}
	c.Integer(at)
	return nil
}

// PERSIST key
func cmdPERSIST(c *command.Context) error {
	it := c.Tx.Read(c.DB, c.Keys[0])
	if !it.Ok() || it.ExpireAt() == 0 {
		c.Flag(false)
		return nil
	}
	if err := c.Persist(); err != nil {
		return err
	}
	c.Flag(true)
	return nil
}
