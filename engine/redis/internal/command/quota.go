// What requests demand of memory quotas.

package command

import "github.com/cachesrv/cachesrv/engine/internal/quota"

// keyOverhead is about what the store adds to a key and its value.
const keyOverhead = 32

// MigratesKey reports whether a request brings a key of a slot that this shard is importing, or its tags. Any client
// can send RESTORE-ASKING, so the command alone does not show a migration.
func (c *Context) MigratesKey(cmd *Row, args [][]byte) bool {
	s := c.Server
	return s.Shards != nil && cmd.Flags&(Asking|Accompanies) != 0 &&
		s.Shards.Imports(s.Store.Key(args[cmd.Single]).Slot())
}

// FitsQuota reports whether the current request writes one key, and has room without a closer look at its Demands.
func (c *Context) FitsQuota(cmd *Row) bool {
	if cmd.Single == 0 || cmd.Grows != nil {
		return false
	}
	q, n := c.Server.Quotas.Find(c.Args[cmd.Single]), keyOverhead
	if q != nil {
		for _, a := range c.Args[cmd.Single:] {
			n += len(a)
		}
	}
	return c.Server.Quotas.HasRoom(q, int64(n))
}

// movesData reports whether a command takes data from its first key to its second, as RENAME and SMOVE do.
func (r *Row) movesData() bool {
	return len(r.Keys) == 2 && r.Keys[0].First == 1 && r.Keys[0].Access&Deletes != 0 &&
		r.Keys[1].First == 2 && r.Keys[1].Access&(Inserts|Updates) != 0
}

// Demands adds what a request may store to list. Each key that it writes is charged with the arguments up to the next
// key, or with all of them if it is the only one, and with extra bytes. A migration is never refused.
func (c *Context) Demands(list []quota.Demand, db int, cmd *Row, args [][]byte, extra int64) []quota.Demand {
	if cmd.Flags&DenyOOM == 0 { // what adds nothing to the store may still add to a quota
		if q := &c.Server.Quotas; cmd.movesData() && q.Find(args[1]) != q.Find(args[2]) {
			return q.Add(list, db, args[2], int64(keyOverhead+len(args[2])))
		}
		return list
	}
	if c.MigratesKey(cmd, args) {
		return list
	}
	add := func(key, end int) {
		n := extra + keyOverhead
		for _, a := range args[key:max(end, key+1)] {
			n += int64(len(a))
		}
		list = c.Server.Quotas.Add(list, db, args[key], n)
	}
	written := cmd.Single
	if written == 0 {
		for walk := cmd.WalkKeys(args); walk.Next(); {
			if written > 0 {
				add(written, walk.Arg)
			}
			if written = 0; walk.Access(args)&(Inserts|Updates) != 0 {
				written = walk.Arg
			}
		}
	}
	if written > 0 {
		add(written, len(args))
	}
	return list
}

// QuotaRoom is the part of Room that quotas decide. It refuses nothing once the command has changed something, or
// inside a transaction or script, which must not be cut short.
func (c *Context) QuotaRoom(n int64) error {
	if !c.Server.Quotas.On() || n <= 0 || c.Dirty > 0 || c.DenyBlocking || c.Tx.Replays() {
		return nil
	}
	return ErrQuota(quota.Check(c.Demands(nil, c.DB, c.Cmd, c.Args, min(n, 1<<40))))
}

// ErrQuota is the refusal by a quota, or nil for none.
func ErrQuota(q *quota.Quota) error {
	if q == nil {
		return nil
	}
	return Errorf("OOM command not allowed: quota '%s' is exceeded", q.Name)
}
