// From the store to serialized values and back: what is the same for all types, and strings.

package command

import (
	"sync"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/pack"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

// Placed is the place of an item that was found under its shard's lock.
func (c *Context) Placed(it core.Item) value.Place {
	return value.At(c.Tx, c.Server.Limits, c.DB, c.Server.Store.Key(it.Name()), it)
}

// Vacant is the place of a locked key that does not exist.
func (c *Context) Vacant(k core.Key) value.Place {
	return value.At(c.Tx, c.Server.Limits, c.DB, k, core.Item{})
}

// WriteValue writes an item's value, the kind in front. The item's shard is locked.
func (c *Context) WriteValue(w *rdb.Writer, it core.Item) {
	c.Server.Types.Of(it.Type()).Save(c, w, it)
}

// StoreValue puts the value that d has opened under the command's first key, in the place of what was there. On an error the key is as it was,
// or gone: then that was recorded. payload is the length of what it came in, for the room that is made for it; 0 while a file is loaded, which memory limits do not stop.
func (c *Context) StoreValue(d *rdb.Decoder, expireAt int64, payload int) error {
	k := c.Keys[0]
	if d.Type() == rdb.String {
		return c.storeString(d, expireAt)
	}
	if v, ok := c.PackedValue(d); ok {
		v.ExpireAt = expireAt
		c.Renewing(c.DB, k)
		err := c.Tx.Put(c.DB, k, v)
		if err == nil && d.HasTTL() {
			c.Tx.PlanParts(c.DB, k)
		}
		return StoreError(err)
	}
	need := restoredEach*int64(d.Len()) + d.Size()
	if d.Type() == rdb.Stream {
		need += 3 * int64(payload) // what is pending takes 41 bytes there
	}
	if payload > 0 {
		if err := c.Room(need); err != nil {
			return err
		}
	}
	c.Overwriting(c.DB, k)
	c.Tx.Delete(c.DB, k)
	err := c.Server.Types.Reading(d).Load(c, d, k)
	if err == nil && expireAt != 0 && !c.Tx.SetExpire(c.DB, k, expireAt) && c.Tx.Find(c.DB, k).Ok() {
		err = core.ErrNoMemory
	}
	if err != nil {
		c.DeleteFirst() // what it has left
	}
	return StoreError(err)
}

// PackedValue is a collection that can be kept in the bytes in which it comes. As in Redis its elements are counted for that, but not measured.
func (c *Context) PackedValue(d *rdb.Decoder) (v core.Value, ok bool) {
	b, ok := d.Packed()
	if !ok || len(b) > core.MaxValue {
		return v, false
	}
	t := c.Server.Types.Reading(d)
	if t.Packed == nil {
		return v, false
	}
	enc, ok := t.Packed(c.Server.Limits, d, len(b))
	v = core.Value{Type: t.ID, Enc: enc, Bytes: b}
	if ok && value.Compactable(&v) {
		v.Bytes = d.Compacted()
	}
	return v, ok
}

// MixElem mixes an element's text.
func (d *Digest) MixElem(e pack.Elem) {
	if e.Text != nil {
		d.Mix(e.Text)
		return
	}
	var buf [24]byte
	d.Mix(e.Append(buf[:0]))
}

// RecordedBulk bounds words: whoever recorded them had a limit of his own.
const RecordedBulk = 1 << 40

// Writers hold scratch space that is worth keeping, and much of it.
var Writers = sync.Pool{New: func() any { return new(rdb.Writer) }}

// WritePayload writes what RESTORE takes of an item into an empty writer.
func (c *Context) WritePayload(w *rdb.Writer, it core.Item) {
	c.WritePayloadFor(w, it, (it.Timed() || it.Type() == core.Stream) && c.Server.DumpsForValkey())
}

// DumpsForValkey reports whether payloads are written in the format of Valkey 9.
func (s *Server) DumpsForValkey() bool { return s.Settings.Int("rdb-version") == rdb.Valkey }

// WritePayloadFor is WritePayload in the format of Valkey 9 or in that of Redis.
func (c *Context) WritePayloadFor(w *rdb.Writer, it core.Item, valkey bool) {
	w.Compress, w.Valkey = c.Server.Compress.Bool(), valkey
	c.WriteValue(w, it)
	w.Foot()
}

// RecordValue gives the journal the value that a key has now, for a command that not everybody knows.
func (c *Context) RecordValue(k core.Key) {
	it := c.Tx.Find(c.DB, k)
	if !it.Ok() {
		c.Record([]byte("DEL"), k.Name)
		return
	}
	c.Record([]byte("RESTORE"), k.Name, []byte("0"), c.PayloadOf(it), []byte("REPLACE"))
}

// PayloadOf is what RESTORE takes of an item, for the journal.
func (c *Context) PayloadOf(it core.Item) []byte {
	w := Writers.Get().(*rdb.Writer)
	defer Writers.Put(w)
	w.Out = nil
	c.WritePayload(w, it)
	payload := w.Out
	w.Out = nil
	return payload
}

// storeString puts the string that d has under the first key. Where it is compressed it is unpacked into the store's memory.
func (c *Context) storeString(d *rdb.Decoder, expireAt int64) error {
	k, v, text := c.Keys[0], core.Value{ExpireAt: expireAt}, d.Text()
	n := text.Len()
	if n > core.MaxValue {
		return ErrTooLong
	}
	c.Renewing(c.DB, k)
	if b, ok := text.Plain(); ok {
		v.Bytes = b
		return StoreError(c.Tx.Put(c.DB, k, v))
	}
	if err := c.Tx.Put(c.DB, k, v); err != nil {
		return StoreError(err)
	}
	b, err := c.Tx.Resize(c.DB, k, n, core.EncPlain)
	if err != nil {
		c.DeleteFirst() // what it has left
		return StoreError(err)
	}
	text.Fill(b)
	return nil
}

// restoredEach is what an element of a payload can take in the store, beyond its bytes in the payload.
const restoredEach = 64
