// Walking over a hash: all fields, some from a cursor on, and fields by chance.

package value

import (
	"math/rand/v2"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/arena"
	"github.com/cachesrv/cachesrv/core/dict"
	"github.com/cachesrv/cachesrv/core/pack"
)

// Field is a field of a hash. ExpireAt is in Unix ms, 0 never.
type Field struct {
	Name, Value pack.Elem
	ExpireAt    int64
}

// HashIter walks over the fields that are not due. The hash must not change meanwhile.
// It holds what it needs of the Hash, not the Hash: a pointer to it would move every walked handle to the heap.
type HashIter struct {
	dict dict.Iter // if it is big
	lp   pack.Listpack
	p    int // in the listpack
	enc  core.Enc
	due  int64 // what expires up to then is left out
}

// Iter begins a walk.
func (h *Hash) Iter() HashIter {
	i := HashIter{lp: h.lp, enc: h.enc, due: h.tx.DueBy()}
	switch {
	case h.enc == hashBig:
		i.dict = h.d.Iter()
	case h.lp != nil:
		i.p = h.lp.First()
	}
	return i
}

// Next gives the next field, false after the last.
func (i *HashIter) Next() (f Field, ok bool) {
	if i.enc == hashBig {
		return i.nextBig()
	}
	lp := i.lp
	for lp != nil && i.p < lp.End() {
		f.Name = lp.Get(i.p)
		i.p = lp.Next(i.p)
		f.Value = lp.Get(i.p)
		i.p = lp.Next(i.p)
		if i.enc == HashTimed {
			f.ExpireAt = lp.Get(i.p).Num
			i.p = lp.Next(i.p)
		}
		if f.ExpireAt == 0 || f.ExpireAt > i.due {
			return f, true
		}
	}
	return Field{}, false
}

func (i *HashIter) nextBig() (f Field, ok bool) {
	for {
		e, ok := i.dict.Next()
		if !ok {
			return Field{}, false
		}
		if at := e.ExpireAt(); at == 0 || at > i.due {
			return Field{pack.Elem{Text: e.Name()}, pack.Elem{Text: e.Value()}, at}, true
		}
	}
}

// Packed is the listpack of a hash that has one and no expiries; nil otherwise. It may be compact. It is for those who go over it by themselves: HGETALL of 20
// fields takes 630 ns with it, 830 ns with Iter (BenchmarkFeedHGETALL).
func (h *Hash) Packed() pack.Listpack {
	if h.enc != hashPacked {
		return nil
	}
	return h.lp
}

// Scan visits about count fields from a cursor on and returns the next cursor; 0 starts and ends. What is there from start to end is visited,
// however the hash changes between the calls. A packed hash is visited as a whole. f must not change the hash.
func (h *Hash) Scan(cursor uint64, count int, f func(field, value pack.Elem)) uint64 {
	if h.enc != hashBig {
		i := h.Iter()
		for field, ok := i.Next(); ok; field, ok = i.Next() {
			f(field.Name, field.Value)
		}
		return 0
	}
	seen := 0
	for steps := 0; ; steps++ {
		cursor = h.d.Scan(cursor, func(e *dict.Entry) {
			seen++
			if !h.gone(e.ExpireAt()) {
				f(pack.Elem{Text: e.Name()}, pack.Elem{Text: e.Value()})
			}
		})
		if cursor == 0 || seen >= count || steps/10 >= count {
			return cursor
		}
	}
}

// Dice draws fields by chance, every one that is not due with the same. The hash must not change meanwhile.
type Dice struct {
	h    *Hash
	live int
	dead int // fields that are due
	few  []namedText
}

// namedText is a field of a big hash.
type namedText struct{ name, value []byte }

// mostMisses is how many fields that are due are drawn in vain before those that are not are gathered. Where half of the fields are due that never
// happens, and otherwise those gathered are few beside the hash.
const mostMisses = 64

// Dice begins to draw; there must be a field that is not due.
func (h *Hash) Dice() Dice {
	dead := h.due()
	return Dice{h: h, live: h.Len() - dead, dead: dead}
}

// Roll draws a field.
func (d *Dice) Roll() (field, value pack.Elem) {
	h := d.h
	if h.enc != hashBig {
		w := h.width()
		p := h.lp.Seek((d.dead + rand.IntN(d.live)) * w) // the fields that are due are the first
		return h.lp.Get(p), h.lp.Get(h.lp.Next(p))
	}
	if d.few == nil {
		for range mostMisses {
			if e := h.d.Random(); !h.gone(e.ExpireAt()) {
				return pack.Elem{Text: e.Name()}, pack.Elem{Text: e.Value()}
			}
		}
		d.gather()
	}
	one := &d.few[rand.IntN(len(d.few))]
	return pack.Elem{Text: one.name}, pack.Elem{Text: one.value}
}

// gather walks over all fields, once for all that is still to be drawn.
func (d *Dice) gather() {
	i := d.h.Iter()
	for f, ok := i.Next(); ok; f, ok = i.Next() {
		d.few = append(d.few, namedText{f.Name.Text, f.Value.Text})
	}
}

// fewPer is in how many fields there must be one to be drawn, for drawing and looking whether it was drawn already to be faster than a walk.
const fewPer = 3

// Sample gives n different fields to f, in no order; all of them if there are not more. It costs a walk, or for few of many what it gives.
func (h *Hash) Sample(n int, f func(field, value pack.Elem)) {
	live := h.Live()
	n = min(n, live)
	if h.enc == hashBig && n*fewPer < live && live == h.Len() {
		h.pick(n, f)
		return
	}
	i := h.Iter()
	for left := live; n > 0; left-- {
		field, _ := i.Next()
		if rand.IntN(left) < n {
			f(field.Name, field.Value)
			n--
		}
	}
}

// pick is Sample for a few of many fields, none of which is due.
func (h *Hash) pick(n int, f func(field, value pack.Elem)) {
	taken := make(map[arena.Ref]bool, n)
	for len(taken) < n {
		e := h.d.Random()
		if taken[e.Ref()] {
			continue
		}
		taken[e.Ref()] = true
		f(pack.Elem{Text: e.Name()}, pack.Elem{Text: e.Value()})
	}
}
