// Digests of data, equal to those of Redis for equal data: DEBUG DIGEST and DEBUG DIGEST-VALUE.

package command

import (
	"crypto/sha1"
	"encoding/binary"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

// Digest is a sum of SHA-1 hashes. What is added is without order, what is mixed in is with.
type Digest [sha1.Size]byte

// Add takes b in so that the order of calls does not matter.
func (d *Digest) Add(b []byte) {
	sum := sha1.Sum(b)
	for i, x := range sum {
		d[i] ^= x
	}
}

// Mix takes b in so that the order does.
func (d *Digest) Mix(b []byte) {
	d.Add(b)
	*d = sha1.Sum(d[:])
}

// MixNumber mixes 32 bits.
func (d *Digest) MixNumber(n uint32) {
	var b [4]byte
	binary.BigEndian.PutUint32(b[:], n)
	d.Mix(b[:])
}

// MixItem mixes the value of an item and that it has an expiry, but not which.
func (c *Context) MixItem(d *Digest, it core.Item) {
	t := c.Server.Types.Of(it.Type())
	d.MixNumber(t.Number)
	if t.Digest != nil {
		t.Digest(c, d, it)
	} else {
		c.mixSaved(d, it)
	}
	if it.ExpireAt() != 0 {
		d.Add([]byte("!!expire!!"))
	}
}

// mixSaved mixes the serialized value, without holding all of it in memory.
func (c *Context) mixSaved(d *Digest, it core.Item) {
	sum := sha1.New()
	w := rdb.Writer{FullAt: 64 << 10, Full: func(b []byte) []byte {
		sum.Write(b)
		return b[:0]
	}}
	c.WriteValue(&w, it)
	w.Full(w.Out)
	d.Mix(sum.Sum(nil))
}
