// Digests of data, equal to those of Redis for equal data: DEBUG DIGEST and DEBUG DIGEST-VALUE.

package command

import (
	"crypto/sha1"
	"encoding/binary"

	"github.com/cachesrv/cachesrv/core"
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
	t.Digest(c, d, it)
	if it.ExpireAt() != 0 {
		d.Add([]byte("!!expire!!"))
	}
}
