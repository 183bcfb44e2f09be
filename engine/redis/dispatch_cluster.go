// Admission in cluster mode: the slot check of requests and of the commands of scripts.

package redis

import (
	"errors"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/internal/suspension"
	"github.com/cachesrv/cachesrv/engine/redis/internal/clusternode"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// awaitRoutes suspends a request that this node cannot route because it has no cluster state yet or currently belongs
// to no cluster. It returns the routing error if waiting would not help.
func (c *client) awaitRoutes(err error, r *clusternode.Routes) error {
	if (r.Stale || r.Shard == nil) && (errors.Is(err, command.ErrUnserved) || errors.Is(err, command.ErrClusterDown)) && c.holdReader(suspension.ClusterState) {
		return errSuspended
	}
	return err
}

// awaitMark suspends c until the migration marks of a slot are committed. The request is then retried.
func (c *client) awaitMark(slot int) {
	e, p := c.e, &c.e.pause
	p.mu.Lock()
	defer p.mu.Unlock()
	p.add(c, suspension.Migration)
	if p.marks.Has(slot) {
		return
	}
	p.marks.Add(slot, slot)
	engine.Go("opening a slot", e.log, func() {
		defer func() { // also after a panic: clients wait for it
			p.mu.Lock()
			defer p.mu.Unlock()
			p.marks.Remove(slot)
			p.resume()
		}()
		e.cluster.CommitMarks(slot)
	})
}

// awaitTransit suspends a request that has got ErrKeyInTransit, and returns false for any other error.
func (c *client) awaitTransit(cmd *command.Row, err error) bool {
	if !c.route.Open.Active() || cmd == c.e.table.Exec || !errors.Is(err, clusternode.ErrKeyInTransit) {
		return false
	}
	p := &c.e.pause
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.add(c, suspension.Migration); !c.Routing().InTransit() {
		p.resume()
	}
	return true
}

// ResumeClients implements clusternode.Host.
func (e host) ResumeClients() {
	e.pause.mu.Lock()
	defer e.pause.mu.Unlock()
	e.pause.resume()
}

// findSlot returns nil if this node serves the request.
func (c *client) findSlot(cmd *command.Row) error {
	if c.route.Open.Active() {
		c.route.Open = clusternode.OpenSlot{}
	}
	c.found, c.route.Asked = false, c.route.Asking
	if len(cmd.Keys) > 0 || cmd == c.e.table.Exec {
		c.findKeys(cmd)
		c.found = true
		r := c.e.cluster.Routes.Load()
		if cmd.Single == 0 || !r.Plain.Has(c.Keys[0].Slot()) {
			if len(r.Marks) > 0 {
				if slot := c.Routing().NeedsMark(cmd, r); slot != clusternode.NoSlot {
					c.awaitMark(slot)
					return errSuspended
				}
			}
			c.route.Admitted = r
			if err := c.Routing().Route(cmd, r); err != nil {
				return c.awaitRoutes(err, r)
			}
		}
	}
	if c.e.alert.Load()&command.AlertReplica != 0 {
		return c.refuseOnClusterReplica(cmd)
	}
	return nil
}

// refuseOnClusterReplica is refuseOnReplica in cluster mode. A node that has been elected primary but is not promoted
// yet makes its clients retry.
func (c *client) refuseOnClusterReplica(cmd *command.Row) error {
	r := c.e.cluster.Routes.Load()
	if r.IsPrimary && c.has(cmd, command.Write) && !c.e.repl.Global.ReadOnly() {
		return command.ErrClusterDown
	}
	return c.refuseOnReplica(cmd)
}

// Errors that scripts get instead of a redirection.
var (
	errScriptKey      error = command.ReplyError("ERR Script attempted to access a non local key in a cluster node")
	errScriptSlots    error = command.ReplyError("ERR Script attempted to access keys that do not hash to the same slot")
	errScriptUnserved error = command.ReplyError("ERR Script attempted to access a slot not served")
	errScriptNoNodes  error = command.ReplyError("ERR Script attempted to execute a command while the cluster is down")
	errNoClusterFlag  error = command.ReplyError("ERR Can not run script on cluster, 'no-cluster' flag is set.")
	errScriptNoWrites error = command.ReplyError("ERR Script attempted to execute a write command while the cluster is down and readonly")
)

// keepTo sets whether a script called with keys is restricted to one slot.
func (r *runner) keepTo(keys []core.Key, one bool) {
	r.oneSlot, r.slot = one && r.e.cluster.On, -1
	if r.oneSlot && len(keys) > 0 {
		r.slot = keys[0].Slot()
	}
}

// served checks that this node serves the keys of a script's command. The keys are locked.
func (r *runner) served(cmd *command.Row) error {
	a, now := r.agent, r.e.cluster.Routes.Load()
	if cmd.Single > 0 && now.Plain.Has(a.Keys[0].Slot()) {
		return r.sameSlot()
	}
	a.route.Admitted, a.route.Open, a.route.Asking, a.route.ReadOnly = now, clusternode.OpenSlot{}, r.c.route.Asking, r.c.route.ReadOnly
	err := a.Routing().Route(cmd, now)
	if err == nil {
		err = a.Routing().CheckKeys(a.Keys)
	}
	switch {
	case err == nil:
		return r.sameSlot()
	case errors.Is(err, command.ErrUnserved):
		return errScriptUnserved
	case errors.Is(err, command.ErrClusterDown):
		return errScriptNoNodes
	case errors.Is(err, command.ErrReadsOnly):
		return errScriptNoWrites
	}
	return errScriptKey
}

// sameSlot checks that a script restricted to one slot uses keys of the same slot as before.
func (r *runner) sameSlot() error {
	if !r.oneSlot {
		return nil
	}
	for _, k := range r.agent.Keys {
		if r.slot < 0 {
			r.slot = k.Slot()
		}
		if k.Slot() != r.slot {
			return errScriptSlots
		}
	}
	return nil
}
