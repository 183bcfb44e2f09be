// DEBUG DIGEST and DEBUG DIGEST-VALUE.

package redis

import (
	"encoding/hex"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// debugDIGEST holds all shards: a digest of data in motion would mean nothing.
func debugDIGEST(c *client) error {
	var all command.Digest
	c.Tx.LockAll()
	defer c.Tx.Unlock()
	for db := range c.e.store.Databases() {
		if c.e.store.Len(db) == 0 {
			continue
		}
		all.MixNumber(uint32(db))
		c.Tx.Each(db, func(it core.Item) bool {
			var one command.Digest
			one.Mix(it.Name())
			c.MixItem(&one, it)
			all.Add(one[:])
			return true
		})
	}
	c.Status(hex.EncodeToString(all[:]))
	return nil
}

func debugDIGESTVALUE(c *client) error {
	c.Array(len(c.Args) - 2)
	for _, name := range c.Args[2:] {
		var one command.Digest
		k := c.e.store.Key(name)
		c.Tx.Lock1(k)
		if it := c.Tx.Find(c.DB, k); it.Ok() {
			c.MixItem(&one, it)
		}
		c.Tx.Unlock()
		c.Status(hex.EncodeToString(one[:]))
	}
	return nil
}
