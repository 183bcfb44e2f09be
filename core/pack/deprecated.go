// Names that earlier releases exported, kept for the programs that use them.

package pack

// SpliceTo is like Splice, but leaves lp unchanged and writes the result to the start of dst, which must be large
// enough and must not overlap lp.
//
// Deprecated: Copy the listpack and use Splice.
func (lp Listpack) SpliceTo(dst []byte, at, end int, elems ...Elem) Listpack {
	n := Size(elems...)
	out := Listpack(dst[:len(lp)-(end-at)+n])
	copy(out, lp[:at])
	put(out[at:], elems)
	copy(out[at+n:], lp[end:])
	out.setTotal()
	out.addCount(lp.countWithout(at, end), len(elems))
	return out
}

// MergeFront inserts the elements of another listpack at the start.
//
// Deprecated: Use Merge on the other listpack, or SpliceRun.
func (lp Listpack) MergeFront(other Listpack) Listpack {
	return lp.SpliceRun(headerSize, headerSize, other.body(), other.countOrUnknown())
}
