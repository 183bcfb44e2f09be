// Dumps of the store's keys: lru_crawler metadump and stats cachedump.

package memcached

import (
	"math/bits"

	"github.com/cachesrv/cachesrv/core"
)

// classLimit is above the highest number of a class: clients that list all items ask for 1 to 63, as many as the original has.
const classLimit = 64

// classID is the number of the class of an item whose block has size bytes, as all reports give it: one class for every 8 bytes up to 128, four for every
// doubling up to 32 KB, and one for every doubling above. The store has more classes than that. The number depends on the size alone, so that it stays for ever.
func classID(size int) int {
	switch {
	case size <= 128:
		return max(0, size-16+7)/8 + 1
	case size <= 32<<10:
		top := bits.Len(uint(size-1)) - 1
		return 16 + 4*(top-7) + (size-1)>>(top-2)&3
	}
	return min(48+bits.Len(uint(size-1))-16, classLimit-1)
}

// classSize is the longest block of a class.
func classSize(id int) int {
	switch {
	case id <= 15:
		return 16 + 8*(id-1)
	case id < 48:
		return (4 + (id-16)%4 + 1) << (5 + (id-16)/4)
	}
	return 64 << 10 << (id - 48)
}

// dump is a metadump that is being sent.
type dump struct {
	cursor   uint64
	classes  *classSet // nil: all
	commands bool      // mgdump: the lines are commands
}

// classSet is a set of class numbers, a bit each.
type classSet uint64

func (s classSet) has(id int) bool { return s>>id&1 != 0 }

// read adds the classes of a list with commas, and returns the error reply, "" for none. As in the original, nothing between two commas is no class.
func (s *classSet) read(word []byte) string {
	reply := replyNoClasses
	for start, i := 0, 0; i <= len(word); i++ {
		if i < len(word) && word[i] != ',' {
			continue
		}
		if i > start {
			id, ok := parseU32(word[start:i])
			if !ok || id < 1 || id >= classLimit {
				return replyBadClasses
			}
			*s |= 1 << id
			reply = ""
		}
		start = i + 1
	}
	return reply
}

// dumpChunk is how many items are looked at between two looks at the output.
const dumpChunk = 100

// moreDump goes on with a metadump until the output must be sent. The newline of the command is still in the input:
// taking it ends the dump, and until then it makes the loop come back. An item that is moved meanwhile may be sent
// twice; one that is there from start to end is sent.
func (x *call) moreDump() int {
	if !x.entered {
		x.s.awaitStore()
		return 0
	}
	defer x.tx.SetAccess(x.tx.SetAccess(core.Headers))
	d := &x.s.dump
	for !x.w.Full() {
		d.cursor = x.tx.Scan(0, d.cursor, dumpChunk, func(it core.Item) {
			class := classID(it.Size())
			switch {
			case d.classes != nil && !d.classes.has(class):
			case d.commands:
				x.appendCommand(it)
			default:
				x.appendMeta(it, class)
			}
		})
		if d.cursor == 0 {
			x.s.state = atLine
			if d.commands {
				x.write(codeMiss)
			} else {
				x.write(replyEnd)
			}
			return 1
		}
	}
	return 0
}

// appendCommand appends the mg that reads an item.
func (x *call) appendCommand(it core.Item) {
	out := appendKey(append(x.w.Out, "mg "...), it.Name(), it.Type()&markBinary != 0 || !isPlain(it.Name()))
	x.w.Out = append(out, '\r', '\n')
}

// appendMeta appends a line of metadump.
func (x *call) appendMeta(it core.Item, class int) {
	out := appendEscaped(append(x.w.Out, "key="...), it.Name())
	if at := it.ExpireAt(); at == 0 {
		out = append(out, " exp=-1"...)
	} else {
		out = appendUint(append(out, " exp="...), uint64(at/1000))
	}
	out = appendUint(append(out, " la="...), uint64(x.tx.Now()/1000-x.e.store.SinceUse(it)))
	out = appendUint(append(out, " cas="...), it.CAS())
	if it.Type()&markRead != 0 {
		out = append(out, " fetch=yes cls="...)
	} else {
		out = append(out, " fetch=no cls="...)
	}
	out = appendUint(out, uint64(class))
	out = appendUint(append(out, " size="...), uint64(it.Size()))
	out = appendUint(append(out, " flags="...), uint64(it.Flags()))
	x.w.Out = append(out, " \n"...) // the blank is the original's
}

// appendEscaped appends a key with everything but letters, digits and -._~ as %XX.
func appendEscaped(dst, key []byte) []byte {
	const hex = "0123456789ABCDEF"
	for _, c := range key {
		switch {
		case c >= 'a' && c <= 'z', c >= 'A' && c <= 'Z', c >= '0' && c <= '9', c == '-', c == '.', c == '_', c == '~':
			dst = append(dst, c)
		default:
			dst = append(dst, '%', hex[c>>4], hex[c&15])
		}
	}
	return dst
}

// maxCachedump bounds the reply of stats cachedump, as in the original.
const maxCachedump = 2 << 20

// appendCachedump appends up to limit items of a class, 0 for no limit. It costs a walk over the store up to the last
// item it shows; clients ask for every class there may be, so it costs next to nothing where the class has none.
func (x *call) appendCachedump(class int, limit uint32) {
	if x.e.classes(x.tx)[class].items == 0 {
		return
	}
	shown, start := uint32(0), len(x.w.Out)
	defer x.tx.SetAccess(x.tx.SetAccess(core.Headers))
	x.tx.Each(0, func(it core.Item) bool {
		if classID(it.Size()) != class {
			return true
		}
		out := append(x.w.Out, "ITEM "...)
		if isPlain(it.Name()) {
			out = append(out, it.Name()...)
		} else {
			out = appendEscaped(out, it.Name()) // it must not look like lines of the reply
		}
		out = appendUint(append(out, " ["...), uint64(it.ValueLen()))
		out = appendUint(append(out, " b; "...), uint64(it.ExpireAt()/1000))
		x.w.Out = append(out, " s]\r\n"...)
		shown++
		return shown != limit && len(x.w.Out)-start < maxCachedump
	})
}
