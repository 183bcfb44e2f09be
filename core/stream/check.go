// CheckNode: validation of a stream node from an untrusted source.

package stream

import "github.com/cachesrv/cachesrv/core/pack"

// A node starts with the number of live entries, the number of deleted entries, the number of master fields, those
// fields, and a zero. Each entry then has flags, its ID as two differences from the node's, fields and values (only
// values with flagSame), and finally the number of its preceding elements.

// NodeCheck is the result of CheckNode.
type NodeCheck struct {
	Live        int
	Deleted     int64
	First, Last ID // the first live entry, and the last entry, live or not

	lp  pack.Listpack
	at  int
	bad bool // an element was missing, or was not the expected number
}

// Miscounted is the defect of a node with valid entries but wrong counts. Counted repairs it.
const Miscounted = "a stream node that miscounts its entries"

// CheckNode checks a node whose listpack is valid, in one pass, and returns its defect or "". after is the last ID
// before the node.
func CheckNode(lp pack.Listpack, id, after ID) (n NodeCheck, wrong string) {
	n.lp, n.Last = lp, after
	return n, n.run(id)
}

func (n *NodeCheck) run(id ID) string {
	if !n.Last.Less(id) {
		return "stream nodes out of order"
	}
	n.at = n.lp.First()
	live, deleted, fields := n.num(), n.num(), n.num()
	if n.bad || fields < 0 {
		return "stream node without an entry count"
	}
	n.skip(fields)
	if n.num() != 0 || n.bad {
		return "stream node with an unterminated field list"
	}
	for n.at < n.lp.End() {
		if wrong := n.entry(id, fields); wrong != "" {
			return wrong
		}
	}
	switch {
	case n.Live < 1:
		return "stream node without an entry count"
	case int64(n.Live) != live || n.Deleted != deleted:
		return Miscounted
	}
	return ""
}

func (n *NodeCheck) entry(node ID, fields int64) string {
	flags, ms, seq := n.num(), n.num(), n.num()
	if n.bad || flags&^(flagDeleted|flagSame) != 0 {
		return "stream entry without flags and ID"
	}
	// IDs are unsigned, so a large difference looks negative and wraps around to the right value.
	id := ID{node.Ms + uint64(ms), node.Seq + uint64(seq)}
	if id.Less(node) || !n.Last.Less(id) {
		return "stream entries out of order"
	}
	if n.Last = id; flags&flagDeleted != 0 {
		n.Deleted++
	} else if n.Live++; n.Live == 1 {
		n.First = id
	}
	elements := fields + 3
	if flags&flagSame == 0 {
		own := n.num()
		if own < 0 || own > int64(len(n.lp)) {
			return "stream entry with an invalid field count"
		}
		fields, elements = 2*own, 2*own+4
	}
	n.skip(fields)
	if n.num() != elements || n.bad {
		return "stream entry with an invalid element count"
	}
	return ""
}

// Counted returns a copy of the node with corrected counts.
func (n *NodeCheck) Counted() pack.Listpack {
	live, deleted := pack.Number(int64(n.Live)), pack.Number(n.Deleted)
	lp := pack.Listpack(append(make([]byte, 0, len(n.lp)+2*pack.Size(deleted, live)), n.lp...))
	from := lp.First()
	return lp.Splice(from, lp.Skip(from, 2), live, deleted)
}

// num consumes an element that must be a number.
func (n *NodeCheck) num() int64 {
	if n.at >= n.lp.End() {
		n.bad = true
		return 0
	}
	e := n.lp.Get(n.at)
	if !e.IsNum() {
		n.bad = true
		return 0
	}
	n.at = n.lp.Next(n.at)
	return e.Num
}

// skip consumes n elements.
func (n *NodeCheck) skip(count int64) {
	for ; count > 0 && !n.bad; count-- {
		if n.at >= n.lp.End() {
			n.bad = true
			return
		}
		n.at = n.lp.Next(n.at)
	}
}
