// Replaying an append-only file after keys were evicted to fit the container.
//
// A record that builds on an evicted key would leave a value that never existed, such as a hash with only its latest
// fields. It is skipped, and its other keys are evicted too. So every key has its true value, or is absent.

package redis

import (
	"slices"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// lockAndSkip is skipsEvicted for a command outside a transaction. No client is served while the file is loaded.
func (a *Applier) lockAndSkip(cmd *command.Row) (bool, error) {
	c := a.c
	if c.findKeys(cmd); len(c.Keys) > 0 {
		c.Tx.Lock(c.Keys)
		defer c.Tx.Unlock()
	}
	return a.skipsEvicted(cmd)
}

// skipsEvicted reports whether the command depends on an evicted key, and then evicts its keys, which are locked.
func (a *Applier) skipsEvicted(cmd *command.Row) (bool, error) {
	c, fit := a.c, a.fit
	if cmd.Declares != nil { // Redis 6 and earlier record scripts, which may use any key
		return false, fit.Oversize("the append-only file has scripts that may use evicted keys. Raise the limit")
	}
	lost := func(k core.Key) bool { return fit.Lost(c.Tx, c.DB, k) }
	if ignoresValues(cmd, c.Args) || !slices.ContainsFunc(c.Keys, lost) && (cmd.Roams == nil || !cmd.Roams(c.Args)) {
		return false, nil
	}
	if !fit.MayDrop() { // the result may be a key without a TTL
		return false, fit.Oversize("the append-only file has later changes of keys that " + c.e.store.Policy() +
			" would evict. Raise the limit, or choose a policy that may evict any key")
	}
	from, to := c.DB, c.DB+1
	if len(cmd.DBs) > 0 { // the destination of COPY may be in any database
		from, to = 0, c.e.store.Databases()
	}
	for db := from; db < to; db++ {
		for _, k := range c.Keys {
			fit.Drop(c.Tx, db, k)
		}
	}
	c.Tx.EndChanges()
	return true, nil
}

// ignoresValues reports that a record replaces or deletes its keys, whatever they hold.
func ignoresValues(cmd *command.Row, args [][]byte) bool {
	for i := range cmd.Keys {
		access := cmd.Keys[i].Access
		if exactly := cmd.Keys[i].Exactly; exactly != nil {
			access = exactly(args)
		}
		if access&(command.OW|command.RM) == 0 {
			return false
		}
	}
	return !slices.ContainsFunc(args[min(3, len(args)):], func(word []byte) bool {
		return slices.ContainsFunc(dependentOptions, func(option string) bool { return command.EqualFold(word, option) })
	})
}

// dependentOptions make an overwrite depend on the previous value. Mistaking a value for one only evicts more.
var dependentOptions = []string{"keepttl", "xx", "ifeq", "ifne", "ifdeq", "ifdne"}
