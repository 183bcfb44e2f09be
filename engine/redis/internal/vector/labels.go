// The table from labels to slots. Unlike a Go map, it shrinks and its size is known.

package vector

import "unsafe"

// labelTable uses linear probing. Its length is 0 or a power of two.
type labelTable struct {
	entries []labelEntry
	n       int
}

type labelEntry struct {
	label uint64
	slot  uint32
	used  bool
}

func (t *labelTable) bytes() int64 { return int64(len(t.entries)) * int64(unsafe.Sizeof(labelEntry{})) }

func (t *labelTable) home(label uint64) int { return int(mix(label) & uint64(len(t.entries)-1)) }

// find returns the position of a label, or the free one where it belongs.
func (t *labelTable) find(label uint64) int {
	i := t.home(label)
	for t.entries[i].used && t.entries[i].label != label {
		i = (i + 1) & (len(t.entries) - 1)
	}
	return i
}

func (t *labelTable) get(label uint64) (slot uint32, ok bool) {
	if t.n == 0 {
		return 0, false
	}
	e := t.entries[t.find(label)]
	return e.slot, e.used
}

func (t *labelTable) set(label uint64, slot uint32) {
	if _, ok := t.get(label); !ok {
		if t.n++; 4*t.n > 3*len(t.entries) {
			t.resize(max(8, 2*len(t.entries)))
		}
	}
	t.entries[t.find(label)] = labelEntry{label, slot, true}
}

// remove deletes a label that is present, and moves later entries of its run into the hole.
func (t *labelTable) remove(label uint64) {
	mask, hole := len(t.entries)-1, t.find(label)
	for i := (hole + 1) & mask; t.entries[i].used; i = (i + 1) & mask {
		if (i-t.home(t.entries[i].label))&mask >= (i-hole)&mask {
			t.entries[hole], hole = t.entries[i], i
		}
	}
	t.entries[hole] = labelEntry{}
	if t.n--; t.n == 0 {
		t.entries = nil
	} else if 8*t.n < len(t.entries) {
		t.resize(len(t.entries) / 2)
	}
}

func (t *labelTable) resize(size int) {
	old := t.entries
	t.entries = make([]labelEntry, size)
	for _, e := range old {
		if e.used {
			t.entries[t.find(e.label)] = e
		}
	}
}
