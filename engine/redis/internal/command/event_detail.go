// The keyspace events of Redis 8 that carry more than a key and a name: overwritten, type_changed, and hash fields.

package command

import (
	"bytes"
	"strconv"

	"github.com/cachesrv/cachesrv/core"
)

// pendingEvent is what a handler has noted for its next event. It stays empty while these classes are off.
type pendingEvent struct {
	active   bool
	replaced []byte    // name of a key that existed and gets a new value; aliases the request
	existed  bool      // replaced is set: a name may be empty
	was      core.Type // of its old value
	fields   [][]byte  // the changed hash fields; they alias the request
}

// Overwriting is called before a key's whole value is replaced. The key's next event then comes with "overwritten",
// and the key loses its tags.
func (c *Context) Overwriting(db int, k core.Key) {
	c.Tx.Overwriting = true
	if c.Server.Events.Wants(classOverwritten | classTypeChanged) {
		c.noteOldValue(db, k)
	}
}

func (c *Context) noteOldValue(db int, k core.Key) {
	c.pending = pendingEvent{}
	if it := c.Tx.Peek(db, k); it.Ok() {
		c.pending = pendingEvent{active: true, existed: true, replaced: k.Name, was: it.Type()}
	}
}

// ChangedField adds a field to the next event of a hash.
func (c *Context) ChangedField(field []byte) {
	if c.Server.Events.Wants(SubkeyChannels) {
		c.pending.active, c.pending.fields = true, append(c.pending.fields, field)
	}
}

// noticePending is noticeIn with what was noted for the event.
func (c *Context) noticePending(db int, of Class, name string, k core.Key) {
	p := c.pending
	if p.existed && !bytes.Equal(p.replaced, k.Name) { // RENAME reports its source first
		c.noticeIn(db, of, name, k)
		return
	}
	c.pending = pendingEvent{}
	// As in Redis, RENAME, COPY and RESTORE publish their own event first, all other commands last.
	if of == ClassGeneric {
		c.noticeIn(db, of, name, k)
	}
	if p.existed {
		c.noticeOverwritten(db, of, k, p.was)
	}
	if of != ClassGeneric {
		c.noticeIn(db, of, name, k)
	}
	if of == ClassHash && c.Server.Events.Wants(ClassHash) && !c.Unheard {
		c.Server.Events.AddFields(db, name, k.Name, p.fields)
	}
}

func (c *Context) noticeOverwritten(db int, of Class, k core.Key, was core.Type) {
	now := core.String
	if of != ClassString { // a lookup would delete a string that was set to expire in the past, ahead of its journal record
		it := c.Tx.Peek(db, k)
		if !it.Ok() { // an empty result has deleted the key
			return
		}
		now = it.Type()
	}
	c.noticeIn(db, classOverwritten, "overwritten", k)
	if now != was {
		c.noticeIn(db, classTypeChanged, "type_changed", k)
	}
}

// AddFields queues the subkey messages of an event. The shard of the key is locked.
func (ev *Events) AddFields(db int, name string, key []byte, fields [][]byte) {
	if len(fields) == 0 {
		return
	}
	var list []byte
	for i, f := range fields {
		if i > 0 {
			list = append(list, ',')
		}
		list = appendCounted(list, f)
	}
	channel := func(kind string) []byte { return []byte("__" + kind + "@" + strconv.Itoa(db) + "__:") }
	if ev.Wants(classSubkeyspace) {
		ev.AddMessage(append(channel("subkeyspace"), key...), append([]byte(name+"|"), list...), false)
	}
	if ev.Wants(classSubkeyevent) {
		ev.AddMessage(append(channel("subkeyevent"), name...), append(append(appendCounted(nil, key), '|'), list...), false)
	}
	if ev.Wants(classSubkeyspaceItem) && bytes.IndexByte(key, '\n') < 0 { // the newline separates key and field
		prefix := append(append(channel("subkeyspaceitem"), key...), '\n')
		for _, f := range fields {
			ev.AddMessage(append(prefix, f...), []byte(name), false)
		}
	}
	if ev.Wants(classSubkeyspaceEvent) {
		ev.AddMessage(append(append(channel("subkeyspaceevent"), name+"|"...), key...), list, false)
	}
}

// appendCounted appends a name as length:bytes.
func appendCounted(to, name []byte) []byte {
	return append(append(strconv.AppendInt(to, int64(len(name)), 10), ':'), name...)
}
