// Dictionaries of terms.

package index

import (
	"strings"

	"github.com/google/btree"
)

// term is a word, stem or tag with its postings. Once it has none it leaves its dictionary, and never gets others.
type term struct {
	text       string
	blocks     []block
	documents  uint32
	id         uint32 // in Index.terms
	dictionary *dictionary
}

const termBytes = 128 // with its entries in the dictionary and in Index.terms

// dictionary is a set of terms.
type dictionary struct {
	byText map[string]*term
	sorted *btree.BTreeG[*term] // nil if patterns do not search the dictionary
	bytes  int64
}

func newSortedDictionary() *dictionary {
	return &dictionary{sorted: btree.NewG(32, func(a, b *term) bool { return a.text < b.text })}
}

// intern returns the term of a text, which it adds if it is new.
func (x *Index) intern(d *dictionary, text string) *term {
	if t := d.byText[text]; t != nil {
		return t
	}
	t := &term{text: strings.Clone(text), id: x.terms.take(), dictionary: d}
	if d.byText == nil {
		d.byText = map[string]*term{}
	}
	if d.byText[t.text], x.terms.items[t.id] = t, t; d.sorted != nil {
		d.sorted.ReplaceOrInsert(t)
	}
	d.bytes += termBytes + int64(len(text))
	return t
}

// prune removes a term that has no documents.
func (x *Index) prune(t *term) {
	d := t.dictionary
	if t.documents > 0 || d.byText[t.text] != t {
		return
	}
	if delete(d.byText, t.text); len(d.byText) == 0 {
		d.byText = nil // a map does not shrink otherwise
	}
	if d.sorted != nil {
		d.sorted.Delete(t)
	}
	x.terms.release(t.id)
	d.bytes -= termBytes + int64(len(t.text))
}

// table gives out small numbers, each with an item.
type table[T any] struct {
	items []T
	free  []uint32
}

func (t *table[T]) take() uint32 {
	if n := len(t.free) - 1; n >= 0 {
		id := t.free[n]
		t.free = t.free[:n]
		return id
	}
	var zero T
	t.items = append(t.items, zero)
	return uint32(len(t.items) - 1)
}

func (t *table[T]) release(id uint32) {
	var zero T
	if t.items[id], t.free = zero, append(t.free, id); len(t.free) == len(t.items) {
		*t = table[T]{}
	}
}
