// Package estimate predicts the memory, node type and hosts that a cache will need.
//
// This file measures the size of keys by inserting a sample into a real store.
package estimate

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

// Data is what the cache will hold.
type Data struct {
	Engine    config.Engines
	Type      string // of the values: one of Kinds
	KeySize   int
	ValueSize [2]int // minimum and maximum, per element in a collection; hash fields and sorted set members have nameSize
	Elements  int    // of a collection
	Expire    bool   // the keys have an expiry
}

// nameSize is the length of a hash's fields.
const nameSize = 10

// Kinds returns the value types that can be measured.
func Kinds() []string { return []string{"string", "hash", "list", "set", "zset"} }

// The size of the sample, which takes about 0.1 s to insert.
const (
	sampleBytes    = 32 << 20
	sampleKeys     = 50_000
	sampleElements = 30_000
	sampleLeast    = 16 // keys
)

// Weigh returns the mean bytes of maxmemory that a key uses, including its share of the tables.
func (d Data) Weigh() (float64, error) {
	if err := d.check(); err != nil {
		return 0, err
	}
	store, err := core.Open(core.Options{Shards: 1, Databases: 1, NoActiveSweep: true, Seed: [2]uint64{1, 2}})
	if err != nil {
		return 0, err
	}
	defer store.Close()
	store.SetCompaction(false)
	w := weigher{d, store, store.NewTx(), value.NewLimits(config.Defaults(config.Redis)), rand.New(rand.NewPCG(1, 2))}
	w.tx.Enter()
	defer w.tx.Leave()
	elements := 1
	if d.Type != "string" {
		elements = d.Elements
	}
	n := min(sampleKeys, sampleBytes/((d.ValueSize[1]+nameSize)*elements+d.KeySize))
	if elements > 1 {
		n = min(n, sampleElements/elements)
	}
	n = max(n, sampleLeast)
	var half int64
	for i := range 2 * n {
		if i == n { // excludes the overhead of an empty store
			half = store.Memory().Used
		}
		if err := w.add(i); err != nil {
			return 0, err
		}
	}
	return float64(store.Memory().Used-half) / float64(n), nil
}

func (d *Data) check() error {
	switch {
	case !slices.Contains(Kinds(), d.Type):
		return fmt.Errorf("unknown type %q: want one of %s", d.Type, strings.Join(Kinds(), ", "))
	case d.Engine == config.Memcached && d.Type != "string":
		return fmt.Errorf("memcached supports only strings, not %s", d.Type)
	case d.KeySize < 1 || d.KeySize > 64<<10:
		return errors.New("the key size must be from 1 byte to 64 KB")
	case d.ValueSize[0] < 0 || d.ValueSize[1] < d.ValueSize[0] || d.ValueSize[1] > 512<<20:
		return errors.New("the value size must be from 0 bytes to 512 MB")
	case d.Type != "string" && (d.Elements < 1 || int64(d.Elements)*int64(d.ValueSize[1]+nameSize) > 1<<30):
		return errors.New("a collection must have at least one element and be at most 1 GB")
	}
	return nil
}

// weigher fills the store.
type weigher struct {
	Data
	store  *core.Store
	tx     *core.Tx
	limits *value.Limits
	rand   *rand.Rand
}

// add stores key number i.
func (w *weigher) add(i int) (err error) {
	k := w.store.Key(w.name(i, w.KeySize))
	w.tx.Lock1(k)
	defer w.tx.Unlock()
	expireAt := int64(0)
	if w.Expire {
		expireAt = w.tx.Now() + 3_600_000 + w.rand.Int64N(3_600_000)
	}
	if w.Type == "string" {
		return w.tx.Put(0, k, core.Value{Bytes: w.text(), ExpireAt: expireAt})
	}
	p := value.At(w.tx, w.limits, 0, k, core.Item{})
	switch w.Type {
	case "hash":
		h := value.OpenHash(p)
		for e := 0; e < w.Elements && err == nil; e++ {
			_, _, err = h.Set([][]byte{w.name(e, nameSize), w.text()}, false)
		}
	case "list":
		var l value.List
		var buf []byte
		l.Open(p, &buf)
		for e := 0; e < w.Elements && err == nil; e++ {
			_, err = l.Push(false, [][]byte{w.text()})
		}
	case "set":
		s := value.OpenSet(p)
		for e := 0; e < w.Elements && err == nil; e++ {
			_, err = s.Add(w.member(e))
		}
		s.Done()
	case "zset":
		z := value.OpenSortedSet(p)
		for e := 0; e < w.Elements && err == nil; e++ {
			_, _, err = z.Put(w.member(e), w.rand.Float64(), 0)
		}
		z.Finish()
	}
	if w.Expire && err == nil {
		w.tx.SetExpire(0, k, expireAt)
	}
	return err
}

// text returns a value of random length.
func (w *weigher) text() []byte {
	b := make([]byte, w.ValueSize[0]+w.rand.IntN(w.ValueSize[1]-w.ValueSize[0]+1))
	for i := range b {
		b[i] = 'a' + byte(i%26)
	}
	return b
}

// member returns a unique element.
func (w *weigher) member(e int) []byte { return w.name(e, max(len(w.text()), 1)) }

// name returns the number i, padded with letters or truncated to size bytes.
func (w *weigher) name(i, size int) []byte {
	b := fmt.Appendf(nil, "%x", i)
	for len(b) < size {
		b = append(b, 'k')
	}
	return b
}
