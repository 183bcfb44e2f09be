// What requests demand of memory quotas.

package command

import (
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/internal/quota"
)

// keyOverhead is about what the store adds to a key and its value.
const keyOverhead = 32

// MigratesKey reports whether a request brings a key of a slot that this shard is importing, or its tags. Any client
// can send RESTORE-ASKING, so the command alone does not show a migration.
func (c *Context) MigratesKey(cmd *Row, args [][]byte) bool {
	s := c.Server
	return s.Shards != nil && cmd.Flags&(Asking|Accompanies) != 0 &&
		s.Shards.Imports(s.Store.Key(args[cmd.Single]).Slot())
}

// QuotaState is the standing of a client's request with the quotas.
type QuotaState struct {
	quota.Reservation      // only of a client's own request: nothing would release that of a script's command
	FirstWrite        bool // the command is the first write of a script, which can still be refused as a whole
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

// Demands returns what a request may store, in the capacity of room. Small overwrites are looked up only if the request
// does not fit otherwise.
func (w Writing) Demands(room []quota.Demand) []quota.Demand {
	list := w.AddDemands(room[:0], false)
	if !quota.Fit(list) {
		list = w.AddDemands(list[:0], true)
	}
	return list
}

// AddDemands adds what a request may store to list. Each key that it writes is charged with the arguments up to the next
// key, or with all of them if it is the only one, less what they replace. Unless exact is set, small writes count as new
// data. A migration is never refused.
func (w Writing) AddDemands(list []quota.Demand, exact bool) []quota.Demand {
	c, quotas := w.Context, &w.Context.Server.Quotas
	if w.Cmd.Flags&DenyOOM == 0 && w.Bound == 0 { // what adds nothing to the store may still add to a quota
		if w.Cmd.movesData() {
			return w.addMove(list)
		}
		return list
	}
	if c.MigratesKey(w.Cmd, c.Args) {
		return list
	}
	db, growth := w.database(), w.Growth()
	for key := range w.written {
		name := c.Args[key.at]
		if quotas.Find(name) == nil {
			continue
		}
		n := growth + keyOverhead
		for _, a := range c.Args[key.at:key.end] {
			n += int64(len(a))
		}
		if n = max(n, w.Bound); w.Cmd.Flags&DenyOOM == 0 { // its handler asks for exactly its growth
			n = w.Bound
		}
		var replaced int64
		if exact || n >= quota.LargeWrite {
			if replaced, _ = w.replaced(db, key); replaced > 0 { // the key has its real overhead already
				replaced += keyOverhead
			}
		}
		list = quotas.Add(list, db, name, n, replaced)
	}
	return list
}

// addMove is AddDemands for a command that movesData.
func (w Writing) addMove(list []quota.Demand) []quota.Demand {
	c, quotas := w.Context, &w.Context.Server.Quotas
	from, to := c.Args[1], c.Args[2]
	renames := w.Cmd.Keys[1].Access&OW != 0
	switch q := quotas.Find(to); {
	case q == nil:
		return list
	case q == quotas.Find(from):
		if growth := int64(len(to) - len(from)); growth >= LargeOverwrite {
			return quotas.Add(list, c.DB, to, growth, 0)
		}
		return list
	case renames:
		n := w.measure(c.DB, from, core.Item.Bytes) + int64(len(to))
		return quotas.Add(list, c.DB, to, n, w.measure(c.DB, to, core.Item.Bytes))
	}
	return quotas.Add(list, c.DB, to, int64(keyOverhead+len(to)+len(c.Args[len(c.Args)-1])), 0)
}

// QuotaRoom is the part of Room that quotas decide. It refuses nothing once the command has changed something. Inside a
// transaction, or after a script's first write, it refuses only what is beyond the overdraft.
func (c *Context) QuotaRoom(n int64) error {
	if !c.Server.Quotas.On() || n <= 0 || c.Dirty > 0 || c.Cmd.Flags&Write == 0 || c.Tx.Replays() {
		return nil
	}
	list := Writing{Context: c, Cmd: c.Cmd, Bound: min(n, 1<<40), Locked: true}.Demands(nil)
	if c.DenyBlocking && !c.Quota.FirstWrite {
		return ErrQuota(quota.CheckOverdraft(list))
	}
	q := quota.Check(list)
	if q == nil && !c.DenyBlocking {
		q = c.Quota.Hold(list)
	}
	return ErrQuota(q)
}

// CheckAccrual refuses a command with the flag Accrues if the quota of one of its keys is overrun.
func (c *Context) CheckAccrual(cmd *Row) error {
	if cmd.Flags&Accrues == 0 || c.Tx.Replays() {
		return nil
	}
	for walk := cmd.WalkKeys(c.Args); walk.Next(); {
		if q := c.Server.Quotas.Overrun(c.Args[walk.Arg]); q != nil {
			return ErrQuota(q)
		}
	}
	return nil
}

// ErrQuota is the refusal by a quota, or nil for none.
func ErrQuota(q *quota.Quota) error {
	if q == nil {
		return nil
	}
	return Errorf("OOM command not allowed: quota '%s' is exceeded", q.Name)
}
