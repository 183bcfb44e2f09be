// From the store to serialized values and back: what is the same for all types, and strings.

package redis

import (
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/pack"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

// placed is the place of an item that was found under its shard's lock.
func (c *client) placed(it core.Item) value.Place {
	return value.At(c.tx, c.e.limits, c.db, c.e.store.Key(it.Name()), it)
}

// writeValue writes an item's value, the kind in front. The item's shard is locked.
func (c *client) writeValue(w *rdb.Writer, it core.Item) { types[it.Type()].write(c, w, it) }

func (c *client) writeString(w *rdb.Writer, it core.Item) {
	w.Kind(rdb.KindString)
	w.Text(it.Value())
}

// storeValue puts the value that d has opened under the command's first key, in the place of what was there. On an error the key is as it was,
// or gone: then that was recorded. payload is the length of what it came in, for the room that is made for it; 0 while a file is loaded, which memory limits do not stop.
func (c *client) storeValue(d *rdb.Decoder, expireAt int64, payload int) error {
	k := c.keys[0]
	if d.Type() == rdb.String {
		return c.storeString(d, expireAt)
	}
	if v, ok := c.packedValue(d); ok {
		v.ExpireAt = expireAt
		c.renewing(c.db, k)
		err := c.tx.Put(c.db, k, v)
		if err == nil && d.HasTTL() {
			c.tx.PlanParts(c.db, k)
		}
		return storeError(err)
	}
	need := restoredEach * int64(d.Len())
	if d.Type() == rdb.Stream {
		need += 3 * int64(payload) // what is pending takes 41 bytes there
	}
	if payload > 0 {
		if err := c.room(need); err != nil {
			return err
		}
	}
	c.overwriting(c.db, k)
	c.tx.Delete(c.db, k)
	err := types[typeOf(d.Type())].build(c, d, value.At(c.tx, c.e.limits, c.db, k, core.Item{}))
	if err == nil && expireAt != 0 && !c.tx.SetExpire(c.db, k, expireAt) && c.tx.Find(c.db, k).Ok() {
		err = core.ErrNoMemory
	}
	if err != nil {
		c.deleteFirst() // what it has left
	}
	return storeError(err)
}

// packedValue is a collection that can be kept in the bytes in which it comes. As in Redis its elements are counted for that, but not measured.
func (c *client) packedValue(d *rdb.Decoder) (v core.Value, ok bool) {
	b, ok := d.Packed()
	if !ok || len(b) > core.MaxValue {
		return v, false
	}
	t := typeOf(d.Type())
	enc, ok := types[t].packed(c.e.limits, d, len(b))
	v = core.Value{Type: t, Enc: enc, Bytes: b}
	if ok && value.Compactable(&v) {
		v.Bytes = d.Compacted()
	}
	return v, ok
}

// mixElem mixes an element's text.
func (d *digest) mixElem(e pack.Elem) {
	if e.Text != nil {
		d.mix(e.Text)
		return
	}
	var buf [24]byte
	d.mix(e.Append(buf[:0]))
}
