// keyBatch: short values on their way from a chunk of a snapshot into the store, some at a time, so that the memory they need is loaded in advance.

package snapshot

import (
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

// keyBatch collects strings, and collections that are kept in the bytes in which they come. Its values were checked in full. Texts alias the chunk; names
// are copies, and so are packs, since the Decoder's scratch may hold them.
type keyBatch struct {
	n     int
	recs  [core.Window]rdb.Record
	texts [core.Window]rdb.Text   // of strings
	packs [core.Window]core.Value // of collections: their type is not String
	timed [core.Window]bool       // parts of the collection expire
	want  [core.Window]core.Wanted
	bytes []byte // names and packs; should it move, those before keep theirs
	text  []byte // scratch for a text that is packed
}

const (
	// longestHeld is the longest string that is unpacked on its way; longer ones are unpacked into the store.
	longestHeld = 64 << 10
	// longestPack is the longest collection that is held back: to copy a longer one costs more than it gains.
	longestPack = 4 << 10
)

// takes holds the value back if that is worth it; false: it is to be stored by itself.
func (b *keyBatch) takes(c *command.Context, d *rdb.Decoder, rec *rdb.Record) bool {
	if d.Type() == rdb.String {
		if d.Text().Len() > longestHeld {
			return false
		}
		b.texts[b.n], b.packs[b.n] = d.Text(), core.Value{}
		b.add(c.Server.Store, rec)
		return true
	}
	v, ok := c.PackedValue(d)
	if !ok || len(v.Bytes) > longestPack {
		return false
	}
	v.Bytes = b.copy(v.Bytes)
	b.packs[b.n], b.timed[b.n] = v, d.HasTTL()
	b.add(c.Server.Store, rec)
	return true
}

func (b *keyBatch) add(store *core.Store, rec *rdb.Record) {
	b.recs[b.n] = *rec
	b.want[b.n] = core.Wanted{Key: store.Key(b.copy(rec.Key))}
	b.n++
}

func (b *keyBatch) copy(s []byte) []byte {
	at := len(b.bytes)
	b.bytes = append(b.bytes, s...)
	return b.bytes[at:len(b.bytes):len(b.bytes)]
}

func (b *keyBatch) full() bool { return b.n == len(b.recs) }

// storeBatch puts all into the store, and gives how many that were, or which one failed.
func (l *Loader) storeBatch(c *command.Context, b *keyBatch) (n int, err error) {
	for from := 0; from < b.n; {
		to := from + 1
		for to < b.n && b.recs[to].DB == b.recs[from].DB {
			to++
		}
		c.Tx.LookAhead(b.recs[from].DB, b.want[from:to])
		from = to
	}
	for i := range b.n {
		if err := l.putHeld(c, b, i); err != nil {
			return i, &rdb.Damage{At: b.recs[i].At, What: err.Error(), Key: string(b.want[i].Key.Name)}
		}
	}
	n, b.n, b.bytes = b.n, 0, b.bytes[:0]
	return n, nil
}

func (l *Loader) putHeld(c *command.Context, b *keyBatch, i int) error {
	rec, k, v := &b.recs[i], b.want[i].Key, b.packs[i]
	if v.Type == core.String {
		v.Bytes = b.plain(i)
	}
	v.ExpireAt = rec.ExpireAt
	c.Tx.Lock1(k)
	defer c.Tx.Unlock()
	err := error(nil)
	if l.Merge {
		c.Renewing(rec.DB, k)
		err = c.Tx.Put(rec.DB, k, v)
	} else {
		err = c.Tx.Add(rec.DB, k, v)
	}
	switch {
	case err == core.ErrExists:
		return rdb.ErrTwice
	case err != nil:
		return command.StoreError(err)
	}
	if v.Type != core.String && b.timed[i] {
		c.Tx.PlanParts(rec.DB, k)
	}
	setUse(c, rec, k)
	return nil
}

// plain is the text of a string, in the chunk or in scratch.
func (b *keyBatch) plain(i int) []byte {
	if text, ok := b.texts[i].Plain(); ok {
		return text
	}
	n := b.texts[i].Len()
	if cap(b.text) < n {
		b.text = make([]byte, max(n, 4<<10))
	}
	b.texts[i].Fill(b.text[:n])
	return b.text[:n]
}

// setUse makes a key look as used as the file says.
func setUse(c *command.Context, rec *rdb.Record, k core.Key) {
	switch {
	case rec.Idle >= 0:
		c.Tx.SetIdle(rec.DB, k, rec.Idle)
	case rec.Freq >= 0:
		c.Tx.SetFrequency(rec.DB, k, int(rec.Freq))
	}
}
