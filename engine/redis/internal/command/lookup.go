// Access to the keys of a request: lookups that count as hits or misses, deletion and expiry.

package command

import (
	"errors"
	"strconv"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

// StoreNothing ends a command whose result is empty by deleting its destination, the first key. The command is
// journaled.
func (c *Context) StoreNothing() {
	if c.Tx.Delete(c.DB, c.Keys[0]) {
		c.Changed(1)
		c.Event(ClassGeneric, "del", c.Keys[0])
	}
	c.Integer(0)
}

// DeleteFirst deletes the first key, which exists. The deletion is journaled instead of the command.
func (c *Context) DeleteFirst() {
	c.Tx.Delete(c.DB, c.Keys[0])
	c.Changed(1)
	c.Event(ClassGeneric, "del", c.Keys[0])
	if c.Tx.Journalling() {
		c.Record([]byte("DEL"), c.Args[1])
	}
}

// OneDatabase reports whether this is a cluster node with only database 0, the default. Commands that refer to other
// databases are then rejected outright.
func (s *Server) OneDatabase() bool { return s.Store.Slotted() && s.Store.Databases() == 1 }

// DbIndex reads a database number.
func (c *Context) DbIndex(b []byte, bad error) (int, error) {
	n, ok := resp.ParseInt(b)
	if !ok || n != int64(int32(n)) {
		if ok && errors.Is(bad, ErrNotInt) {
			return 0, errRange
		}
		return 0, bad
	}
	if n < 0 || int(n) >= c.Server.Store.Databases() {
		return 0, ErrDBRange
	}
	return int(n), nil
}

// ExpireAt sets the expiry of the first key, which exists; a moment in the past deletes it now.
func (c *Context) ExpireAt(at int64) error {
	if c.Tx.Due(at) {
		c.DeleteFirst()
		return nil
	}
	if !c.Tx.SetExpire(c.DB, c.Keys[0], at) {
		return ErrNoMemory
	}
	c.Changed(1)
	c.Event(ClassGeneric, "expire", c.Keys[0])
	if c.Tx.Journalling() {
		c.Record([]byte("PEXPIREAT"), c.Args[1], strconv.AppendInt(nil, at, 10))
	}
	return nil
}

// Persist takes the expiry of the first key, which has one, away.
func (c *Context) Persist() error {
	if !c.Tx.SetExpire(c.DB, c.Keys[0], 0) {
		return ErrNoMemory
	}
	c.Changed(1)
	c.Event(ClassGeneric, "persist", c.Keys[0])
	return nil
}

// Read looks the n-th key up for a reading command: it counts as an access and as a hit or miss.
func (c *Context) Read(n int) core.Item {
	it := c.Tx.Read(c.DB, c.Keys[n])
	c.CountRead(it, c.Keys[n])
	return it
}

// CountRead counts a hit or a miss of a key.
func (c *Context) CountRead(it core.Item, k core.Key) {
	if c.countHit(it, k); !it.Ok() {
		c.Notice(classMiss, "keymiss", k)
	}
}

// countHit is CountRead without the event.
func (c *Context) countHit(it core.Item, k core.Key) {
	c.Tx.Looked(k, it)
	c.Server.Quotas.Looked(k.Name, it.Ok())
	if it.Ok() {
		c.Lookups.Hits.Add(1)
	} else {
		c.Lookups.Misses.Add(1)
	}
}

// Peek is read without counting as an access for eviction.
func (c *Context) Peek(n int) core.Item {
	it := c.Tx.Find(c.DB, c.Keys[n])
	c.CountRead(it, c.Keys[n])
	return it
}

// Inspect is peek for commands that look at how a key is kept: a miss is no event.
func (c *Context) Inspect(n int) core.Item {
	it := c.Tx.Find(c.DB, c.Keys[n])
	c.countHit(it, c.Keys[n])
	return it
}

// Place looks the n-th key up for a command on a collection of a type; write: for one that may change it, which is no
// hit or miss.
func (c *Context) Place(n int, typ core.Type, write bool) (value.Place, error) {
	it := c.Tx.Read(c.DB, c.Keys[n])
	if !write {
		c.CountRead(it, c.Keys[n])
	}
	if it.Ok() && it.Type() != typ {
		return value.Place{}, ErrWrongType
	}
	return value.At(c.Tx, c.Server.Limits, c.DB, c.Keys[n], it), nil
}

// ReadType looks up the n-th key for a command that reads a value of one type. It counts a hit or a miss. The item is
// not Ok if the key does not exist.
func (c *Context) ReadType(n int, typ core.Type) (core.Item, error) {
	it := c.Read(n)
	if it.Ok() && it.Type() != typ {
		return it, ErrWrongType
	}
	return it, nil
}

// FindType is ReadType for a command that writes: it counts as an access, but not as a hit or a miss.
func (c *Context) FindType(n int, typ core.Type) (core.Item, error) {
	it := c.Tx.Read(c.DB, c.Keys[n])
	if it.Ok() && it.Type() != typ {
		return it, ErrWrongType
	}
	return it, nil
}
