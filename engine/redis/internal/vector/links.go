// Choosing links: for a new node, and for the neighbours of a deleted one.

package vector

import "slices"

func (w *worker) link(a, b uint32, layer int) {
	w.list(a, layer).add(b)
	w.list(b, layer).add(a)
}

func (w *worker) unlink(a, b uint32, layer int) {
	w.list(a, layer).remove(b)
	w.list(b, layer).remove(a)
}

// connect links a node that has no links in a layer to up to M of the candidates, which are sorted and not empty. It
// prefers those that are nearer to it than to any that it has chosen, so that its links lead in different directions.
func (w *worker) connect(slot uint32, layer int, candidates []candidate) {
	own, m := w.list(slot, layer), w.options.M
	for _, c := range candidates {
		if len(own.links()) == m {
			return
		}
		if !w.covered(c, own.links()) && w.makeRoom(c, layer, slot) {
			w.link(slot, c.slot(), layer)
		}
	}
	for _, c := range candidates {
		if len(own.links()) == m {
			return
		}
		if !slices.Contains(own.links(), c.slot()) && w.makeRoom(c, layer, slot) {
			w.link(slot, c.slot(), layer)
		}
	}
	if len(own.links()) == 0 {
		w.splice(slot, candidates[0].slot(), layer)
	}
}

// covered reports whether c is nearer to one of the chosen nodes than its distance, or the same vector as one.
func (w *worker) covered(c candidate, chosen []uint32) bool {
	v, limit := w.Vector(c.slot()), c.distance()
	for group := range slices.Chunk(chosen, 4) { // most candidates are covered by one of the first
		for _, d := range w.measure(v, group) {
			if d < limit || d == 0 && w.options.Metric != InnerProduct {
				return true
			}
		}
	}
	return false
}

// rank returns a node's neighbours, nearest first. The result is valid until the next call.
func (w *worker) rank(slot uint32, layer int) []candidate {
	links := w.Links(slot, layer)
	w.ranked = w.ranked[:0]
	for i, d := range w.measure(w.Vector(slot), links) {
		w.ranked = append(w.ranked, candidateOf(d, links[i]))
	}
	slices.Sort(w.ranked)
	return w.ranked
}

// makeRoom reports whether node c can take a link to a newcomer. If its list is full, it gives up its longest link that
// is longer than the new one and is one side of a triangle. Removing such a link cannot disconnect the layer.
func (w *worker) makeRoom(c candidate, layer int, newcomer uint32) bool {
	own := w.list(c.slot(), layer)
	if !own.full() {
		return true
	}
	w.clearMarks()
	w.visit(own.links())
	w.marks[newcomer] = w.epoch // the new link completes a triangle with the newcomer's other neighbours
	for _, far := range slices.Backward(w.rank(c.slot(), layer)) {
		if far.distance() < c.distance() {
			break
		}
		for _, third := range w.Links(far.slot(), layer) {
			if w.marks[third] == w.epoch {
				w.unlink(c.slot(), far.slot(), layer)
				return true
			}
		}
	}
	return false
}

// splice links an isolated node to another. If that is full, the node is put in the middle of its longest link.
func (w *worker) splice(slot, to uint32, layer int) {
	if w.list(to, layer).full() {
		ranked := w.rank(to, layer)
		far := ranked[len(ranked)-1].slot()
		w.unlink(to, far, layer)
		w.link(slot, far, layer)
	}
	w.link(slot, to, layer)
}

// repairGroup bounds the quadratic cost of a repair, and lets a set of orphans be one word.
const repairGroup = 64

// repair links the former neighbours of a node to each other. It first adds the shortest links that keep them
// connected, so that paths through the node survive. It then pairs up those that have got no new link.
func (w *worker) repair(orphans []uint32, layer int) {
	for ; len(orphans) > repairGroup; orphans = orphans[repairGroup-1:] { // groups overlap, to stay connected
		w.join(orphans[:repairGroup], layer)
	}
	w.join(orphans, layer)
}

func (w *worker) join(orphans []uint32, layer int) {
	var component [repairGroup]uint64 // for each orphan, the set that it is connected to
	for i := range orphans {
		component[i] = 1 << i
	}
	merge := func(i, j int) {
		both := component[i] | component[j]
		for k := range orphans {
			if both>>k&1 != 0 {
				component[k] = both
			}
		}
	}
	pairs := w.pairs[:0] // unlinked orphans: their distance as in a candidate, and both indexes
	for i, a := range orphans {
		w.clearMarks()
		w.visit(w.Links(a, layer))
		for j, d := range w.measure(w.Vector(a), orphans[:i]) {
			if w.marks[orphans[j]] != w.epoch {
				pairs = append(pairs, uint64(candidateOf(d, 0))|uint64(i<<8|j))
			} else if component[i] != component[j] {
				merge(i, j)
			}
		}
	}
	slices.Sort(pairs)
	w.pairs = pairs

	var repaired uint64
	for _, connecting := range []bool{true, false} {
		for _, pair := range pairs {
			i, j := int(pair>>8&0xff), int(pair&0xff)
			both := uint64(1)<<i | 1<<j
			if connecting && component[i] == component[j] || !connecting && repaired&both != 0 {
				continue
			}
			a, b := w.list(orphans[i], layer), w.list(orphans[j], layer)
			if a.full() || b.full() {
				continue
			}
			w.link(orphans[i], orphans[j], layer)
			merge(i, j)
			repaired |= both
		}
	}
	for i, orphan := range orphans {
		if len(orphans) > 1 && len(w.Links(orphan, layer)) == 0 { // the others are full
			w.splice(orphan, orphans[(i+1)%len(orphans)], layer)
		}
	}
}

// rescue links a node that is left without a link in layer 0, where no search could find it. That is rare, so it scans.
func (w *worker) rescue(slot, except uint32) {
	if len(w.Links(slot, 0)) > 0 {
		return
	}
	others := func(s uint32) bool { return s != slot && s != except }
	if candidates := w.scanSlots(w.Vector(slot), w.maxLinks(), anyDistance, others); len(candidates) > 0 {
		w.connect(slot, 0, candidates)
	}
}
