// The hash slot of a key, as Redis Cluster computes it, and sets of slots.

package core

import (
	"bytes"
	"encoding/binary"
)

// Slot returns a key's hash slot: CRC-16/XMODEM of its hash tag, the non-empty text between the first { and the next },
// or else of the whole name.
func Slot(name []byte) int {
	if hasCRC && len(name) >= 8 {
		if crc, braces := crcFast(name); !braces {
			return int(crc) & (SlotCount - 1)
		}
	}
	if open := bytes.IndexByte(name, '{'); open >= 0 {
		if n := bytes.IndexByte(name[open+1:], '}'); n > 0 {
			name = name[open+1:][:n]
		}
	}
	return int(crc16(name)) & (SlotCount - 1)
}

// crcTables[i] holds the CRC of a byte followed by i zero bytes, for slicing-by-8.
var crcTables = func() (t [8][256]uint16) {
	for b := range 256 {
		crc := uint16(b) << 8
		for i := range t {
			for range 8 {
				crc = crc<<1 ^ crc>>15*0x1021
			}
			t[i][b] = crc
		}
	}
	return t
}()

func crc16(p []byte) (crc uint16) {
	t := &crcTables
	for ; len(p) >= 8; p = p[8:] {
		w := binary.BigEndian.Uint64(p) ^ uint64(crc)<<48
		crc = t[7][w>>56] ^ t[6][w>>48&255] ^ t[5][w>>40&255] ^ t[4][w>>32&255] ^ t[3][w>>24&255] ^ t[2][w>>16&255] ^ t[1][w>>8&255] ^ t[0][w&255]
	}
	if len(p) >= 4 {
		w := binary.BigEndian.Uint32(p) ^ uint32(crc)<<16
		crc = t[3][w>>24] ^ t[2][w>>16&255] ^ t[1][w>>8&255] ^ t[0][w&255]
		p = p[4:]
	}
	for _, b := range p {
		crc = crc<<8 ^ t[0][byte(crc>>8)^b]
	}
	return crc
}

// Slots is a set of hash slots.
type Slots [SlotCount / 64]uint64

// Add adds the slots from first to last.
func (s *Slots) Add(first, last int) {
	for i := first; i <= last; i++ {
		s[i/64] |= 1 << (i % 64)
	}
}

// Remove removes one slot.
func (s *Slots) Remove(slot int) { s[slot/64] &^= 1 << (slot % 64) }

// Join adds all slots of another set.
func (s *Slots) Join(o *Slots) {
	for i := range s {
		s[i] |= o[i]
	}
}

// Leave removes all slots of another set.
func (s *Slots) Leave(o *Slots) {
	for i := range s {
		s[i] &^= o[i]
	}
}

// Meets reports whether the sets intersect.
func (s *Slots) Meets(o *Slots) bool {
	for i := range s {
		if s[i]&o[i] != 0 {
			return true
		}
	}
	return false
}

// Has reports whether a slot is in the set.
func (s *Slots) Has(slot int) bool { return s[slot/64]&(1<<(slot%64)) != 0 }

// some reports whether the set contains any of the n slots starting at first.
func (s *Slots) some(first, n int) bool {
	for slot := first; slot < first+n; slot++ {
		if s.Has(slot) {
			return true
		}
	}
	return false
}

// SlotShare returns the slot range of the i-th of n primaries under an even split.
func SlotShare(i, n int) (first, last int) { return i * SlotCount / n, (i+1)*SlotCount/n - 1 }
