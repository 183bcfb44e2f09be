// The list of a store's observers, and the shortcuts that spare most writes a call of them.

package core

import (
	"slices"

	"github.com/cachesrv/cachesrv/core/arena"
)

// PrefixObserver is an Observer that selects keys by their start. Writes to most other keys cost one bit test instead of a
// call of Observes.
type PrefixObserver interface {
	Observer

	// Prefixes returns a prefix of every key that Observes selects. Call Tx.RefreshObservers when they have changed.
	Prefixes() []string
}

// SizeObserver is an Observer that needs only the Bytes of each item, and not BeforeChange. Where the store knows the new
// size in advance, it may call Resized instead of the pair, and nothing at all if the size stays.
type SizeObserver interface {
	Observer

	// Resized reports the Bytes of a key's new item, under the rules of AfterChange. Observes is not asked first.
	Resized(db int, k Key, bytes int64)
}

// LimitObserver is a SizeObserver that limits the memory of some keys. The store gives a growing value less spare
// capacity as it comes near its limit.
type LimitObserver interface {
	SizeObserver

	// LimitOf returns the limit that applies to a key, under the rules of AfterChange.
	LimitOf(name []byte) Limit
}

// Limit is a memory limit in bytes and its use. The zero Limit is none.
type Limit struct {
	Max, Used int64
	Evicts    bool // exceeding it evicts keys instead of refusing writes
}

// observerList is the store's observers. It is immutable, and replaced while the store is held exclusively, or by
// JoinObserver.
type observerList struct {
	all   []Observer
	sizes []SizeObserver // those of all that are one
	view  *Tx            // Change.View; shared by all goroutines, so never written

	observed    prefixFilter // passes the keys of all observers
	beyondSizes prefixFilter // passes the keys of those that are no SizeObserver
}

// prefixFilter passes all names that have one of some prefixes, and few others. The first byte of a name selects a word,
// and the second a bit.
type prefixFilter [256]uint64

func (f *prefixFilter) passes(name []byte) bool {
	return len(name) < 2 || f[name[0]]>>(name[1]&63)&1 != 0
}

func (f *prefixFilter) add(prefix string) {
	switch len(prefix) {
	case 0:
		for i := range f {
			f[i] = ^uint64(0)
		}
	case 1:
		f[prefix[0]] = ^uint64(0)
	default:
		f[prefix[0]] |= 1 << (prefix[1] & 63)
	}
}

// extended returns a copy of a list, which may be nil, with one more observer.
func (s *Store) extended(old *observerList, o Observer) *observerList {
	list := new(observerList)
	if old != nil {
		*list = *old
	} else {
		list.view = &Tx{s: s, all: true}
	}
	list.all = append(slices.Clip(list.all), o)
	sizes, onlySizes := o.(SizeObserver)
	if onlySizes {
		list.sizes = append(slices.Clip(list.sizes), sizes)
	}
	prefixes := []string{""}
	if p, ok := o.(PrefixObserver); ok {
		prefixes = p.Prefixes()
	}
	for _, prefix := range prefixes {
		if list.observed.add(prefix); !onlySizes {
			list.beyondSizes.add(prefix)
		}
	}
	return list
}

// RefreshObservers reads the Prefixes of the observers again. Call it in the Exclusive in which they have changed.
func (t *Tx) RefreshObservers() { t.RemoveObserver(nil) }

// needsChange reports whether a Put of an item with the given flags has to open a change. Otherwise resized is enough.
func (l *observerList) needsChange(name []byte, old Item, flags byte) bool {
	if old.Ok() {
		flags |= old.b[1]
	}
	return flags&(ownsBlocks|isCold) != 0 || l.beyondSizes.passes(name)
}

// resized reports a Put that has opened no change.
func (t *Tx) resized(db int, k Key, sh shape) {
	for _, o := range t.s.observerList.Load().sizes {
		o.Resized(db, k, int64(arena.SizeOf(sh.bytes())))
	}
}

// beforePatch is beforeChange for a modification that keeps the item's size, unless it owns blocks.
func (t *Tx) beforePatch(db int, k Key, it Item, effect Effect) {
	if t.s.observerList.Load() != nil {
		t.openPatch(db, k, it, effect)
	}
}

func (t *Tx) openPatch(db int, k Key, it Item, effect Effect) {
	if it.Owns() || t.s.observerList.Load().beyondSizes.passes(k.Name) {
		t.openChange(db, k, it, effect)
	}
}
