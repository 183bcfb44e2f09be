// Admission: the checks between finding a request's row and locking its keys.

package redis

import "github.com/cachesrv/cachesrv/engine/redis/internal/command"

// admit returns nil if a request may run, errSuspended if it has to wait, or else the reply. Each step is called only
// if it may have something to do, so that a plain GET calls none. Their order matters:
//
//  1. checkAccess is first: a client without rights learns nothing about the server, and uses up no limit.
//  2. attend refuses what the server cannot do (it is loading, its disk fails) before the user is charged for it.
//  3. applyLimits precedes all work on the store. It charges a request once, however often later steps suspend it.
//  4. enter precedes the steps that read the server's role and routes. CLIENT PAUSE, REPLICAOF and a change of routes
//     wait until all clients have left the store, so a request that has not seen them ends before they take effect.
//  5. checkRole precedes routing: the end of a pause may change the owner of a slot.
//  6. findSlot precedes the memory steps, so that a redirected write neither waits nor evicts.
//  7. awaitRoom and makeRoom precede the locks, because eviction locks shards itself.
//  8. The restriction of subscribers is last, which gives the errors the same precedence as in Redis.
func (c *client) admit(cmd *command.Row) error {
	if !c.authed || !c.settled || cmd.Flags&(command.Guarded|command.NoMulti) != 0 || !c.public.user.Load().User().Free {
		if err := c.checkAccess(cmd); err != nil {
			return err
		}
	}
	if alert := c.e.alert.Load(); alert != 0 {
		if err := c.attend(cmd, alert); err != nil {
			return err
		}
	}
	if c.e.limits.On() {
		if err := c.applyLimits(cmd); err != nil {
			return err
		}
	}
	if !c.entered || c.needsLease() {
		if err := c.enter(cmd); err != nil {
			return err
		}
	}
	if alert := c.e.alert.Load(); alert&(command.AlertPause|command.AlertReplica|command.AlertImport) != 0 {
		if err := c.checkRole(cmd, alert); err != nil {
			return err
		}
	}
	if c.e.cluster.On {
		if err := c.findSlot(cmd); err != nil {
			return err
		}
	}
	if c.e.shared.RoomWait.On() {
		if err := c.awaitRoom(cmd); err != nil {
			return err
		}
	}
	if cmd.Flags&command.Write != 0 {
		if err := c.makeRoom(cmd); err != nil {
			return c.retryIfFull(cmd, err)
		}
	}
	if !c.V3 && cmd.Flags&command.Listener == 0 && c.listens() {
		return errListening(cmd)
	}
	return nil
}

// checkAccess checks that the command is enabled, and that this client may send it now.
func (c *client) checkAccess(cmd *command.Row) error {
	if cmd.Flags&command.Guarded != 0 {
		if err := c.guard(cmd); err != nil {
			return err
		}
	}
	if !c.needsAuth() {
		c.settle()
	} else if cmd.Flags&command.NoAuth == 0 {
		return errNoAuth
	}
	if err := c.permit(cmd); err != nil {
		return err
	}
	if c.multi != nil && cmd.Flags&command.NoMulti != 0 {
		return errInMulti
	}
	return nil
}

// enter enters the store and checks the lease. A primary without a lease refuses a request rather than let it wait for
// the store.
func (c *client) enter(cmd *command.Row) error {
	if !c.entered {
		if c.entered = c.Tx.TryEnter(); !c.entered {
			c.Tx.Tick()
		}
	}
	if c.needsLease() {
		if err := c.checkLease(cmd); err != nil {
			return err
		}
	}
	if !c.entered && cmd.Flags&command.Free == 0 {
		return c.awaitStore()
	}
	return nil
}

// checkRole applies import mode, pauses, and the restrictions of a replica outside a cluster.
func (c *client) checkRole(cmd *command.Row, alert uint32) error {
	if alert&command.AlertImport != 0 && c.hasBit(bitImporting) {
		c.Tx.SeeDue()
	}
	if alert&command.AlertPause != 0 {
		if err := c.checkPause(cmd); err != nil {
			return err
		}
	}
	if alert&command.AlertReplica != 0 && !c.e.cluster.On {
		return c.refuseOnReplica(cmd)
	}
	return nil
}
