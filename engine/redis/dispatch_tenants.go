// The dispatcher's steps for memory quotas and for the limits of users.

package redis

import (
	"errors"

	"github.com/cachesrv/cachesrv/engine/internal/quota"
	"github.com/cachesrv/cachesrv/engine/internal/suspension"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/tenants"
)

// applyLimits refuses a request, or suspends the connection for a delay, after which the request comes again.
func (c *client) applyLimits(cmd *command.Row) error {
	if c.repl.Link != nil || c.MigratesKey(cmd, c.Args) {
		return nil
	}
	r := tenants.Request{User: c.public.user.Load().User().Name, Cmd: cmd, Args: c.Args, InMulti: c.multi != nil}
	delay, err := c.limit.Admit(c.e.limits, r, c.e.clock)
	if errors.Is(err, tenants.ErrConnections) {
		c.reject(cmd, err)
		c.close("the user has too many connections")
	}
	if delay > 0 {
		return c.suspendFor(suspension.RateLimit, delay)
	}
	return err
}

// admitQuotas evicts for a write within its quotas, or refuses it. It precedes the eviction for maxmemory, so that a
// tenant at its quota does not displace other keys. Nothing may be locked.
func (c *client) admitQuotas(cmd *command.Row) error {
	if c.multi != nil && !c.multi.Running || c.Tx.Replays() { // EXEC admits a transaction as a whole
		return nil
	}
	if err := c.CheckAccrual(cmd); err != nil {
		return err
	}
	var room [4]quota.Demand
	return c.admitDemands(c.writing(cmd).Demands(room[:]))
}

func (c *client) admitDemands(list []quota.Demand) error {
	q := c.e.shared.Quotas.Admit(c.Tx, list)
	if q == nil && !c.DenyBlocking {
		q = c.Quota.Hold(list)
	}
	return command.ErrQuota(q)
}

// evictInQuotas is the eviction of admitQuotas for a command that has found c.short bytes missing in the store. A
// refusal comes when the command runs again.
func (c *client) evictInQuotas(cmd *command.Row) {
	if c.e.shared.Quotas.On() {
		w := c.writing(cmd)
		w.Bound = c.short + w.Freed()
		c.e.shared.Quotas.Admit(c.Tx, w.Demands(nil))
	}
}

// admitQuotas is client.admitQuotas for all requests of a transaction.
func (t *transaction) admitQuotas(c *client) error {
	if !c.e.shared.Quotas.On() || c.Tx.Replays() || !c.writes(c.e.table.Exec) {
		return nil
	}
	list := t.demands(c, false)
	if !quota.Fit(list) {
		list = t.demands(c, true)
	}
	return c.admitDemands(list)
}

func (t *transaction) demands(c *client, exact bool) (list []quota.Demand) {
	outer, rest := c.Args, t.Words
	for _, q := range t.Requests {
		c.Args, rest = rest[:q.Words], rest[q.Words:]
		list = c.writing(q.Cmd).AddDemands(list, exact)
	}
	c.Args = outer
	return list
}

// checkOverdraft bounds a command of a running transaction or script, whose size admission could not know. Its refusal
// is an error at run time, as WRONGTYPE is: the writes before it remain.
func (c *client) checkOverdraft(cmd *command.Row) error {
	if !c.e.shared.Quotas.On() || cmd.Flags&command.Write == 0 || c.Tx.Replays() {
		return nil
	}
	if err := c.CheckAccrual(cmd); err != nil {
		return err
	}
	var room [4]quota.Demand
	return command.ErrQuota(quota.CheckOverdraft(c.writing(cmd).Demands(room[:])))
}

// checkQuotas refuses a script's first write if a quota does, or if it may need memory and the quota of a declared key is
// exceeded. Later writes may use the overdraft, so that the script is not cut short; the next write outside of it evicts
// the excess. The flag allow-oom, which any user can set, does not exempt from this.
func (r *runner) checkQuotas(cmd *command.Row) error {
	a := r.agent
	if !r.e.shared.Quotas.On() || a.Tx.Replays() {
		return nil
	}
	if a.Quota.FirstWrite = !r.written.Load(); !a.Quota.FirstWrite {
		return a.checkOverdraft(cmd)
	}
	if err := a.CheckAccrual(cmd); err != nil {
		return err
	}
	var room [4]quota.Demand
	list := a.writing(cmd).Demands(room[:])
	q := quota.Check(list)
	if q == nil && cmd.Flags&command.DenyOOM != 0 {
		q = r.e.shared.Quotas.Exceeded(r.c.Keys)
	}
	if q == nil && !r.c.DenyBlocking { // a transaction keeps its own reservation
		q = r.c.Quota.Hold(list)
	}
	return command.ErrQuota(q)
}
