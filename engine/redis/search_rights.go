// The rights of a user on the prefixes of a search index.

package redis

import (
	"slices"

	"github.com/cachesrv/cachesrv/engine/redis/acl"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/ft"
)

// MayAccess implements ft.Client.
func (c *client) MayAccess(prefixes []string, need ft.Access) bool {
	u := c.public.user.Load().User()
	if u.Free {
		return true
	}
	r := acl.Request{Command: c.Cmd.ID, Args: [][]byte{c.Args[0], c.Args[min(1, len(c.Args)-1)]}}
	if c.calledFor != nil {
		r.Command, r.Args[1] = c.calledFor.cmd.ID, c.calledFor.first
	}
	r.Uses(0, 0)
	if need == ft.SomeKeys {
		return slices.ContainsFunc(prefixes, func(prefix string) bool { return u.CheckUnder(&r, []byte(prefix), 0) })
	}
	return !slices.ContainsFunc(prefixes, func(prefix string) bool {
		return !u.CheckPrefix(&r, []byte(prefix), acl.Read) || need == ft.ChangeAll && !u.CheckPrefix(&r, []byte(prefix), acl.Write)
	})
}
