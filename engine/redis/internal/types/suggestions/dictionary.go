// Dictionary: the entries of one key, in the arena.

package suggestions

import (
	"bytes"
	"encoding/binary"
	"math"
	"slices"
	"unicode"
	"unicode/utf8"

	"github.com/cachesrv/cachesrv/core/arena"
	"github.com/cachesrv/cachesrv/core/rank"
)

// entry is a member of the tree, which is ordered by these bytes:
//
//	tier | folded text | 0 | text, unless it equals the folded one | 0 | score (4 bytes) | payload
//
// A text is not empty and has no zero byte.
type entry []byte

func newEntry(text []byte, score float32, payload []byte) entry {
	e := appendIdentity([]byte{tierOf(score)}, text)
	return append(binary.LittleEndian.AppendUint32(e, math.Float32bits(score)), payload...)
}

// appendIdentity appends the part of an entry between its tier and its score.
func appendIdentity(dst, text []byte) []byte {
	start := len(dst)
	if dst = append(appendFolded(dst, text), 0); !bytes.Equal(dst[start:len(dst)-1], text) {
		dst = append(dst, text...)
	}
	return append(dst, 0)
}

// appendFolded removes the differences of case. It keeps bytes that are not UTF-8.
func appendFolded(dst, text []byte) []byte {
	for len(text) > 0 {
		r, n := utf8.DecodeRune(text)
		if r == utf8.RuneError {
			dst = append(dst, text[:n]...)
		} else {
			dst = utf8.AppendRune(dst, unicode.ToLower(unicode.ToUpper(r)))
		}
		text = text[n:]
	}
	return dst
}

func (e entry) folded() []byte { return e[1:][:bytes.IndexByte(e[1:], 0)] }

// split returns the text, and the score with the payload behind it.
func (e entry) split() (text, rest []byte) {
	folded := e.folded()
	if text, rest, _ = bytes.Cut(e[len(folded)+2:], []byte{0}); len(text) == 0 {
		text = folded
	}
	return text, rest
}

// parts returns slices of the entry.
func (e entry) parts() (text []byte, score float32, payload []byte) {
	text, rest := e.split()
	return text, math.Float32frombits(binary.LittleEndian.Uint32(rest)), rest[4:]
}

// Each tier has the scores of one power of two. The first also has all higher scores, and the last all lower ones.
const (
	topExponent = 64
	lastTier    = 128
)

func tierOf(score float32) byte {
	if score <= 0 {
		return lastTier
	}
	_, exponent := math.Frexp(min(float64(score), math.MaxFloat32))
	return byte(min(max(topExponent-exponent, 0), lastTier))
}

// ceiling is above all scores of a tier.
func ceiling(tier byte) float64 {
	if tier == 0 {
		return math.Inf(1)
	}
	return math.Ldexp(1, topExponent-int(tier))
}

// dictionary is a decoded root. Entries that it returns alias the arena until they are removed.
type dictionary struct {
	arena *arena.Arena
	tree  rank.Tree // all of its scores are 0
}

const rootBytes = 8 + rank.RootBytes

func empty(a *arena.Arena) dictionary { return dictionary{a, rank.Open(a, rank.Root{})} }

func open(a *arena.Arena, root []byte) dictionary {
	return dictionary{a, rank.Open(a, rank.Decode(root[8:]))}
}

// Encode writes the root.
func (d *dictionary) Encode(root []byte) {
	binary.LittleEndian.PutUint64(root, uint64(d.Bytes()))
	d.tree.Encode(root[8:])
}

// Bytes is the memory of all blocks.
func (d *dictionary) Bytes() int64 { return int64(d.tree.Bytes()) }

func (d *dictionary) entry(m arena.Ref) entry { return rank.Name(d.arena, m) }

// seek returns a cursor at the first entry that is not below key.
func (d *dictionary) seek(key []byte) rank.Cursor { return d.tree.Seek(d.tree.BelowName(key, false)) }

// next returns the entry at a cursor and advances it. It returns nil at the end.
func (d *dictionary) next(at *rank.Cursor) (arena.Ref, entry) {
	if m, _, ok := d.tree.Ascend(at); ok {
		return m, d.entry(m)
	}
	return 0, nil
}

func (d *dictionary) all(yield func(entry) bool) {
	at := d.tree.Seek(0)
	for _, e := d.next(&at); e != nil && yield(e); {
		_, e = d.next(&at)
	}
}

// find returns the member of a text, or 0. It looks into each tier that has entries.
func (d *dictionary) find(text []byte) arena.Ref {
	for key := appendIdentity([]byte{0}, text); ; {
		at := d.seek(key)
		switch m, e := d.next(&at); {
		case e == nil || bytes.HasPrefix(e, key):
			return m
		default:
			key[0] = max(key[0]+1, e[0])
		}
	}
}

// set stores an entry in place of the member old, which may be 0. It reports false, and changes nothing, if the arena
// is full.
func (d *dictionary) set(old arena.Ref, e entry) bool {
	if old != 0 {
		if stored := d.entry(old); len(stored) == len(e) && stored[0] == e[0] { // its position stays
			copy(stored, e)
			return true
		}
	}
	m := rank.NewMember(d.arena, 0, e)
	if m == 0 {
		return false
	}
	if !d.tree.Insert(m) {
		rank.FreeMember(d.arena, m)
		return false
	}
	if old != 0 {
		d.remove(old)
	}
	return true
}

func (d *dictionary) remove(m arena.Ref) {
	d.tree.Delete(m)
	rank.FreeMember(d.arena, m)
}

// Clone copies the dictionary. It reports false, and keeps nothing, if the arena is full.
func (d *dictionary) Clone() (dictionary, bool) {
	twin := empty(d.arena)
	for e := range d.all {
		if !twin.set(0, e) {
			twin.free()
			return dictionary{}, false
		}
	}
	return twin, true
}

// FreeStep frees about budget entries and reports whether nothing is left.
func (d *dictionary) FreeStep(budget int) bool { return d.tree.FreeStep(budget, nil) }

func (d *dictionary) free() { d.FreeStep(math.MaxInt32) }

// Compact moves blocks out of evacuated spans. The cursor is a rank.
func (d *dictionary) Compact(from uint64, budget int) (next uint64, moved int) {
	for at := int(from); at < d.tree.Len(); {
		to, n := d.tree.Compact(at, func(m arena.Ref) arena.Ref { return rank.MoveMember(d.arena, m) })
		if at, budget, moved = to, budget-(to-at), moved+n; budget <= 0 && at < d.tree.Len() {
			return uint64(at), moved
		}
	}
	return 0, moved
}

// after returns the lowest key above all that start with a prefix, whose first byte is a tier.
func after(prefix []byte) []byte {
	for prefix[len(prefix)-1] == math.MaxUint8 {
		prefix = prefix[:len(prefix)-1]
	}
	key := slices.Clone(prefix)
	key[len(key)-1]++
	return key
}
