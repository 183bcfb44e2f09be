// What a handler needs to use keys that its request does not name.

package redis

import (
	"slices"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/acl"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

const (
	// maxAdded is the most keys that Reach tries to add to the locks that it holds. More are cheaper to lock afresh.
	maxAdded = 32

	// How often, and at what interval, Reach tries to add locks if it must not release any.
	reachTries = 500
	reachPause = 100 * time.Microsecond
)

var errLinkBusy = command.ReplyError("TRYAGAIN a key that is linked to this one is in use")

// Reach implements command.Host.
func (c *client) Reach(keys []core.Key, writes bool) (kept bool, err error) {
	if !slices.ContainsFunc(keys, func(k core.Key) bool { return !c.Tx.Holds(k) }) {
		return true, nil
	}
	if c.script != nil || c.multi != nil && c.multi.Running {
		// A script renames a linked key. It must stay atomic, and the holder of the other end may be waiting for the
		// script's locks, so this wait is bounded.
		for range reachTries {
			if c.Tx.Also(keys) {
				return true, nil
			}
			time.Sleep(reachPause)
		}
		return false, errLinkBusy
	}
	if kept = len(keys) <= maxAdded && c.Tx.Also(keys); !kept {
		if c.Tx.Unlock(); !c.Tx.TryLock(keys) {
			return false, errHeld
		}
	}
	if writes && c.Tx.StepBack(c.DB, keys) {
		return false, errHeld
	}
	return kept, nil
}

// RunAlone implements command.Host.
func (c *client) RunAlone(f func()) error { return c.alone(f) }

// MayRead implements command.Host.
func (c *client) MayRead(name []byte) bool { return c.mayAccess(name, acl.Read) }

func (c *client) mayAccess(name []byte, access acl.Access) bool {
	u := c.public.user.Load().User()
	if u.Free {
		return true
	}
	r := c.claim(u, c.Cmd, c.Args, nil, nil)
	r.Args = append(slices.Clip(c.Args), name)
	r.Keys = append(r.Keys, acl.Key{Arg: len(c.Args), Access: access})
	reason, _ := u.Check(&r)
	return reason == acl.Allowed
}
