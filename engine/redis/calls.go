// Commands that the server runs for a family or for another shard, and the key rights of commands that name no keys.

package redis

import (
	"errors"
	"slices"

	"github.com/cachesrv/cachesrv/engine/redis/acl"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/replication"
)

var (
	errCallPaused error = command.ReplyError("TRYAGAIN writes are paused")
	errNoOrigin   error = command.ReplyError("NOPERM another shard does not know the command")
)

// callOrigin is the command that a client has sent to another shard, as far as ACL rules depend on it.
type callOrigin struct {
	cmd   *command.Row
	first []byte // its first argument
}

// originOf finds a command by its name before any renaming. It returns nil if there is none.
func (e host) originOf(name, first []byte) *callOrigin {
	for _, cmd := range e.table.All {
		if cmd.Full == string(name) {
			return &callOrigin{cmd, first}
		}
	}
	return nil
}

// Call implements command.Engine.
func (e host) Call(user string, origin, words [][]byte) (reply []byte, err error) {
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
	if len(origin) == 2 {
		if c.calledFor = e.originOf(origin[0], origin[1]); c.calledFor == nil {
			return nil, errNoOrigin
		}
	}
	c.Args, c.Cmd, c.Internal = words, cmd, true
	defer e.shared.Events.Deliver()
	err = c.repeatForWorkingMemory(c.performCall)
	return c.W.Out, err
}

// performCall enters the store, and runs the command of a Call.
func (c *client) performCall() error {
	e, cmd := c.e, c.Cmd
	c.Tx.Enter()
	defer c.Tx.Abandon()
	alert := e.alert.Load()
	if err := c.attend(cmd, alert); err != nil {
		return err
	}
	if cmd.Flags&command.Write != 0 && (alert&command.AlertReplica != 0 || e.repl.Group.Unleased(alert)) {
		return replication.ErrReadOnly
	}
	err := c.perform(cmd)
	if errors.Is(err, errHeld) {
		return errCallPaused
	}
	return err
}

// RetainHeap implements command.Engine.
func (host) RetainHeap(n int64) { retainHeap(n) }

// KeyRights implements ft.Client. The test is for one goroutine.
func (c *client) KeyRights(write bool) (user string, allowed func(key string) bool) {
	u, access := c.public.user.Load().User(), acl.Read
	if write {
		access = acl.Write
	}
	r := acl.Request{Command: c.Cmd.ID, Args: [][]byte{c.Args[0], c.Args[min(1, len(c.Args)-1)], nil}}
	if c.calledFor != nil {
		r.Command, r.Args[1] = c.calledFor.cmd.ID, c.calledFor.first
	}
	if r.Uses(0, 0); u.Free || u.CheckAnywhere(&r, access) {
		return "", nil
	}
	r.Keys = []acl.Key{{Arg: 2, Access: access}}
	return u.Name, func(key string) bool {
		r.Args[2] = append(r.Args[2][:0], key...)
		reason, _ := u.Check(&r)
		return reason == acl.Allowed
	}
}

// MayDropDocuments implements ft.Client.
func (c *client) MayDropDocuments(prefixes []string) bool {
	u, drop := c.public.user.Load().User(), host{c.e}.originOf([]byte("ft.dropindex"), nil)
	if u.Free || drop == nil {
		return u.Free
	}
	r := acl.Request{Command: drop.cmd.ID, Args: c.Args[:2]}
	r.Uses(0, 0)
	return !slices.ContainsFunc(prefixes, func(prefix string) bool { return !u.CheckPrefix(&r, []byte(prefix), acl.Write) })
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
