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

// demands adds what the current request may store to list. Nothing may be locked.
func (c *client) demands(list []quota.Demand, cmd *command.Row) []quota.Demand {
	extra := 0
	if cmd.Grows != nil {
		extra = c.growth(c.Args[max(cmd.Single, 1)], cmd.Grows(c.Args))
	}
	return c.Demands(list, c.DB, cmd, c.Args, int64(extra))
}

// admitQuotas evicts for a write within its quotas, or refuses it. It precedes the eviction for maxmemory, so that a
// tenant at its quota does not displace other keys. Nothing may be locked.
func (c *client) admitQuotas(cmd *command.Row) error {
	if c.multi != nil && !c.multi.Running || c.Tx.Replays() { // EXEC admits a transaction as a whole
		return nil
	}
	var room [4]quota.Demand
	return command.ErrQuota(c.e.shared.Quotas.Admit(c.Tx, c.demands(room[:0], cmd)))
}

// admitQuotas is client.admitQuotas for all requests of a transaction.
func (t *transaction) admitQuotas(c *client) error {
	if !c.e.shared.Quotas.On() || c.Tx.Replays() || !c.writes(c.e.table.Exec) {
		return nil
	}
	var list []quota.Demand
	outer, rest := c.Args, t.Words
	for _, q := range t.Requests {
		c.Args, rest = rest[:q.Words], rest[q.Words:]
		list = c.demands(list, q.Cmd)
	}
	c.Args = outer
	return command.ErrQuota(c.e.shared.Quotas.Admit(c.Tx, list))
}

// checkQuotas refuses a script's first write if a quota does, or if it may need memory and the quota of a declared key is
// exceeded. Later writes always run, so that the script is not cut short; the next write outside of it evicts the excess.
// The flag allow-oom, which any user can set, does not exempt from this.
func (r *runner) checkQuotas(cmd *command.Row) error {
	a := r.agent
	if !r.e.shared.Quotas.On() || a.Tx.Replays() {
		return nil
	}
	q := quota.Check(a.Demands(nil, a.DB, cmd, a.Args, 0))
	if q == nil && cmd.Flags&command.DenyOOM != 0 {
		q = r.e.shared.Quotas.Exceeded(r.c.Keys)
	}
	return command.ErrQuota(q)
}
