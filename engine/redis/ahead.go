// Looking ahead: while a pipeline is run, the memory that its next requests need is on its way.

package redis

import (
	"bytes"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// lookAhead reads the first requests of in, up to a window, without running them, and has the store load what they name. Guesses may be
// wrong: the first argument is taken for a key, and nothing depends on it.
func (c *client) lookAhead(in []byte) {
	want := c.W.Ahead[:0]
	for at := 0; len(want) < core.Window; {
		first, second, last, n := resp.Glance(in[at:])
		if n == 0 {
			break
		}
		at += n
		want = append(want, core.Wanted{}) // filled in place: to copy it would take longer
		w, k := &want[len(want)-1], len(want)-2
		w.Second, w.Last, w.Key.Name = second, last, first
		if k >= 0 && bytes.Equal(want[k].Key.Name, first) {
			w.Key.Hash = want[k].Key.Hash
		} else {
			w.Key.Hash = c.e.store.Key(first).Hash
		}
	}
	c.W.Ahead, c.ahead = want, want
	if len(want) > 1 && c.settled && (c.entered || c.Tx.TryEnter()) {
		c.entered = true
		c.Tx.LookAhead(c.DB, want)
	}
}

// NextKey is lookAhead for a single request, whose memory is loaded together with what other connections need.
func (c *client) NextKey(in []byte) (db int, key core.Key, ok bool) {
	first, _, _, n := resp.Glance(in)
	if n == 0 || len(first) == 0 || !c.settled {
		return c.DB, key, false
	}
	return c.DB, c.e.store.Key(first), true
}

// key hashes an argument, unless that was done when looking ahead.
func (c *client) key(arg []byte) core.Key {
	if len(c.ahead) > 0 && len(arg) > 0 {
		if k := c.ahead[0].Key; len(k.Name) == len(arg) && &k.Name[0] == &arg[0] {
			return k
		}
	}
	return c.e.store.Key(arg)
}
