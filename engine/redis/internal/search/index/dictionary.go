// Dictionaries of words and tags, and the tree of numbers.

package index

import (
	"slices"
	"strings"

	"github.com/RoaringBitmap/roaring/v2"
	"github.com/google/btree"
)

// term is a word, stem or tag with the IDs of its documents. Most terms are rare, and a bitmap has a high fixed cost.
type term struct {
	text string
	id   uint32 // words and stems: the ID in tokens, which is reused once the term has no documents
	stem bool
	few  []uint32 // sorted
	many *roaring.Bitmap
}

const maxFew = 64

func (t *term) len() int {
	if t.many != nil {
		return int(t.many.GetCardinality())
	}
	return len(t.few)
}

func (t *term) empty() bool { return len(t.few) == 0 && (t.many == nil || t.many.IsEmpty()) }

func (t *term) add(id uint32) {
	if t.many == nil && len(t.few) == maxFew {
		t.many, t.few = roaring.BitmapOf(t.few...), nil
	}
	if t.many != nil {
		t.many.Add(id)
	} else if i, found := slices.BinarySearch(t.few, id); !found {
		t.few = slices.Insert(t.few, i, id)
	}
}

func (t *term) remove(id uint32) {
	if t.many != nil {
		t.many.Remove(id)
	} else if i, found := slices.BinarySearch(t.few, id); found {
		t.few = slices.Delete(t.few, i, i+1)
	}
}

func (t *term) addTo(set *roaring.Bitmap) {
	if t.many != nil {
		set.Or(t.many)
	} else {
		set.AddMany(t.few)
	}
}

// dictionary is an ordered set of terms.
type dictionary struct {
	tree  *btree.BTreeG[entry]
	bytes int64
}

// entry repeats the text, so that a lookup needs no term.
type entry struct {
	text string
	term *term
}

const treeDegree = 16

func newDictionary() *dictionary {
	return &dictionary{tree: btree.NewG(treeDegree, func(a, b entry) bool { return a.text < b.text })}
}

func (d *dictionary) find(text string) *term {
	e, _ := d.tree.Get(entry{text: text})
	return e.term
}

// intern returns the term of a text, and whether it is new.
func (d *dictionary) intern(text string) (t *term, created bool) {
	if t = d.find(text); t != nil {
		return t, false
	}
	t = &term{text: strings.Clone(text)}
	d.tree.ReplaceOrInsert(entry{t.text, t})
	d.bytes += termBytes + int64(len(text))
	return t, true
}

// prune removes a term if it has no documents, and reports whether it did.
func (d *dictionary) prune(t *term) bool {
	if t == nil || !t.empty() {
		return false
	}
	d.tree.Delete(entry{text: t.text})
	d.bytes -= termBytes + int64(len(t.text))
	return true
}

// number is an entry of a numeric or geographic field.
type number struct {
	value float64
	id    uint32
}

func newNumberTree() *btree.BTreeG[number] {
	return btree.NewG(2*treeDegree, func(a, b number) bool { return a.value < b.value || a.value == b.value && a.id < b.id })
}
