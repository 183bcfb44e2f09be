// Writes to keys that no request names, and journal records that observers attach to a command's changes.

package redis

import (
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/acl"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/replication"
)

var _ command.KeyWriter = (*client)(nil)

// anyWrite stands for a write to unknown keys, which every kind of pause holds back.
var anyWrite = &command.Row{Flags: command.Write}

func (e host) NewWriter() *command.Context {
	c := e.internalClient()
	e.authorize(c)
	return &c.Context
}

func (e host) RunWrites(ctx *command.Context, f func() error) error {
	c := clientOf(ctx)
	defer e.shared.Events.Deliver()
	c.Tx.Enter()
	defer c.Tx.Abandon()
	if err := c.attend(anyWrite, e.alert.Load()); err != nil {
		return err
	}
	if err := c.writable(); err != nil {
		return err
	}
	return f()
}

func (e host) IsReplica() bool {
	return e.alert.Load()&command.AlertReplica != 0 && e.repl.Replica.Following.Load()
}

func (e host) StableSlots() *core.Slots {
	if !e.cluster.On {
		return nil
	}
	return &e.cluster.Routes.Load().Plain
}

// writable checks the role and pauses. A change of either waits for the client to leave the store.
func (c *client) writable() error {
	alert := c.e.alert.Load()
	if alert&command.AlertReplica != 0 || c.e.repl.Group.Unleased(alert) {
		return replication.ErrReadOnly
	}
	if alert&command.AlertPause != 0 && c.pausedFor(anyWrite) {
		return errCallPaused
	}
	return nil
}

func (c *client) WriteKey(k core.Key, f func() error) error {
	if !c.Tx.Alone() { // a transaction was admitted as a whole, and serves blocked clients at its end
		if err := c.writable(); err != nil {
			return err
		}
		c.Tx.Lock1(k)
		defer c.Tx.Unlock()
	}
	c.writesKey = true
	err := f()
	c.Tx.EndChanges()
	c.endBundle()
	c.st.dirty.Add(int64(c.Dirty))
	c.writesKey, c.Dirty = false, 0
	if !c.Tx.Alone() && c.Tx.Ready() {
		c.serve()
	}
	return err
}

func (c *client) MayWrite(name []byte) bool { return c.mayAccess(name, acl.Write) }

func (c *client) MayWriteAll(prefix []byte) bool {
	u := c.public.user.Load().User()
	r := c.claim(u, c.Cmd, c.Args, nil, nil)
	return u.CheckPrefix(&r, prefix, acl.Write)
}

// bundles reports whether the command's records go into a transaction that endBundle closes, and opens it if an
// observer has attached a record or still may. The command's locks must be held until then.
func (c *client) bundles() bool {
	if c.bundled || !c.Tx.MayAttach() || c.script != nil || c.multi != nil && c.multi.Running {
		return c.bundled
	}
	if c.writesKey || len(c.Keys) > 0 && c.Cmd.Flags&command.OwnLocks == 0 {
		c.bundled = true
		c.Tx.BeginGroup()
		c.Tx.Record(c.DB, wordMULTI)
	}
	return c.bundled
}

// endBundle journals the attached records after those of the command.
func (c *client) endBundle() {
	for _, r := range c.Tx.TakeAttached() {
		c.Journal(r.Words)
	}
	if c.bundled {
		c.bundled = false
		c.Tx.Record(c.DB, wordEXEC)
		c.Tx.EndGroup()
	}
}
