// Commands that the server runs for a family or for another shard, and the key rights of commands that name no keys.

package redis

import (
	"errors"

	"github.com/cachesrv/cachesrv/engine/redis/acl"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/replication"
)

var errCallPaused error = command.ReplyError("TRYAGAIN writes are paused")

// Call implements command.Engine.
func (e host) Call(user string, words [][]byte) (reply []byte, err error) {
	cmd, err := e.table.Recorded(words)
	if err != nil {
		return nil, err
	}
	if cmd.Flags&command.Callable == 0 {
		return nil, command.ErrUnknown(words)
	}
	c := e.internalClient()
	e.authorize(c)
	if user != "" {
		account := e.users.Find([]byte(user))
		if account == nil {
			return nil, command.Errorf("NOPERM another shard has no user %s", user)
		}
		c.public.user.Store(account)
	}
	c.Args, c.Cmd, c.Internal = words, cmd, true
	defer e.shared.Events.Deliver()
	c.Tx.Enter()
	defer c.Tx.Abandon()
	alert := e.alert.Load()
	if err := c.attend(cmd, alert); err != nil {
		return nil, err
	}
	if cmd.Flags&command.Write != 0 && (alert&command.AlertReplica != 0 || e.repl.Group.Unleased(alert)) {
		return nil, replication.ErrReadOnly
	}
	if err = c.perform(cmd); errors.Is(err, errHeld) {
		err = errCallPaused
	}
	return c.W.Out, err
}

// RetainHeap implements command.Engine.
func (host) RetainHeap(n int64) { retainHeap(n) }

// KeyRights implements ft.Client. The test is for one goroutine.
func (c *client) KeyRights(write bool) (user string, allowed func(key string) bool) {
	u, access := c.public.user.Load().User(), acl.Read
	if write {
		access = acl.Write
	}
	r := acl.Request{Command: c.Cmd.ID, Open: c.Internal, Args: [][]byte{c.Args[0], nil}}
	if r.Uses(0, 0); u.Free || u.CheckAnywhere(&r, access) {
		return "", nil
	}
	r.Keys = []acl.Key{{Arg: 1, Access: access}}
	return u.Name, func(key string) bool {
		r.Args[1] = append(r.Args[1][:0], key...)
		reason, _ := u.Check(&r)
		return reason == acl.Allowed
	}
}

// MayConfigure implements ft.Client.
func (c *client) MayConfigure() bool {
	config := c.e.table.Find([]byte("config"))
	if config == nil { // renamed or removed by rename-command
		return false
	}
	reason, _ := c.judge(c.public.user.Load().User(), config.Sub([]byte("set")))
	return reason == acl.Allowed
}
