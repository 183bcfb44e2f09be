// Removing entries from containers.

package jsondoc

import (
	"bytes"
	"slices"
)

// Remove removes entries from the container at a location. Their positions must be distinct and ascending.
//
// Members are removed in the order of their names, and each is replaced by the object's last member. That leaves the
// same order as in Redis, and renumbers only one member. After ErrNoMemory, some members may have been removed.
func (d *Doc) Remove(loc Location, positions ...uint32) error {
	container := d.Top().At(loc)
	if container.Kind() == Array {
		return d.removeElements(loc, int(positions[0]), int(positions[len(positions)-1])+1, func(i int) bool {
			selected := len(positions) > 0 && int(positions[0]) == i
			if selected {
				positions = positions[1:]
			}
			return selected
		})
	}
	names := make([][]byte, len(positions))
	for i, pos := range positions {
		name, _ := container.Entry(int(pos))
		names[i] = bytes.Clone(name)
	}
	slices.SortFunc(names, bytes.Compare)
	for _, name := range names {
		_, pos := d.Top().At(loc).Member(name)
		if err := d.removeMember(loc, pos); err != nil {
			return err
		}
	}
	return nil
}

// RemoveRange removes the elements from index from up to, but not including, index to of the array at a location.
func (d *Doc) RemoveRange(loc Location, from, to int) error {
	if from >= to {
		return nil
	}
	return d.removeElements(loc, from, to, func(i int) bool { return i >= from && i < to })
}

// removeElements removes the selected elements, which lie in the range [from, to). It calls selected in ascending order.
func (d *Doc) removeElements(loc Location, from, to int, selected func(i int) bool) error {
	s := d.locate(loc)
	if !isRef(s.value) {
		d.container = beginContainer(d.container[:0], tagArray)
		for it := (Value{b: s.value}).Iter(); it.Next(); {
			if !selected(it.Pos()) {
				d.container = append(d.container, it.value...)
			}
		}
		endContainer(d.container)
		return d.replace(&s, d.container)
	}
	array := Value{s.value, d.heap}
	dir, it := array.directory(), array.Iter()
	first, last := dir.find(from), dir.find(to-1)+1
	d.container = d.container[:0] // the references among the removed elements
	for it.SkipTo(dir.start(first)); it.pos < dir.start(last) && it.Next(); {
		if !selected(it.Pos()) {
			d.entries = append(d.entries, it.value...)
		} else if isRef(it.value) {
			d.container = append(d.container, it.value...)
		}
	}
	if err := d.outcome(d.rewrite(s.value, first, last, d.entries)); err != nil {
		return err
	}
	for removed := range slices.Chunk(d.container, refBytes) {
		d.freeAll(removed)
	}
	return nil
}

// entryBounds returns where the n-th of some members starts and ends.
func entryBounds(members []byte, n int) (start, end int) {
	rest := skipEntries(members, n, true)
	return len(members) - len(rest), len(members) - len(skipEntries(rest, 1, true))
}

// appendWithout appends count members, with the last one in place of the n-th.
func appendWithout(dst, members []byte, n, count int) []byte {
	start, end := entryBounds(members, n)
	if dst = append(dst, members[:start]...); n == count-1 {
		return dst
	}
	last, _ := entryBounds(members, count-1)
	return append(append(dst, members[last:]...), members[end:last]...)
}

// removeMember removes a member of the object at a location, and moves the last member to its position.
func (d *Doc) removeMember(loc Location, pos int) error {
	s := d.locate(loc)
	object := Value{s.value, d.heap}
	last := object.Len() - 1
	if !isRef(s.value) {
		d.container = appendWithout(beginContainer(d.container[:0], tagObject), s.value[headerBytes:], pos, last+1)
		endContainer(d.container)
		return d.replace(&s, d.container)
	}
	name, value := object.Entry(pos)
	lastName, _ := object.Entry(last)
	removed, moved := slotFor(d.heap, name, pos), slotFor(d.heap, lastName, last)
	var owned [refBytes]byte
	if isRef(value.b) {
		owned = [refBytes]byte(value.b)
	}
	if err := d.outcome(d.removePagedMember(s.value, pos)); err != nil {
		return err
	}
	if isRef(owned[:]) {
		d.freeAll(owned[:])
	}
	if dir := object.directory(); dir.indexRef() != 0 {
		x := dir.index(d.arena)
		if x.remove(removed); pos != last {
			x.remove(moved)
			x.insert(moved - uint64(last-pos))
		}
		d.shrinkIndex(dir)
	}
	return nil
}

// removePagedMember rewrites the pages for removeMember. It returns false if the arena is full.
func (d *Doc) removePagedMember(ref []byte, pos int) bool {
	dir := directoryAt(d.arena, refOf(ref))
	page, tail := dir.find(pos), dir.get(dirPages)-1
	members, tailMembers := dir.page(d.arena, page), dir.page(d.arena, tail)
	n, tailCount := pos-dir.start(page), dir.count()-dir.start(tail)
	if page == tail {
		d.entries = appendWithout(d.entries, members, n, tailCount)
		return d.rewrite(ref, page, page+1, d.entries)
	}

	// The shorter last page is allocated first, so that nothing can fail between the changes of the two pages.
	last, _ := entryBounds(tailMembers, tailCount-1)
	var shorter []newPage
	if last > 0 {
		r, b := d.alloc(last)
		if r == 0 {
			return false
		}
		copy(b, tailMembers)
		shorter = []newPage{{block{r, last}, tailCount - 1}}
	}
	start, end := entryBounds(members, n)
	d.entries = append(append(append(d.entries, members[:start]...), tailMembers[last:]...), members[end:]...)
	if !d.rewrite(ref, page, page+1, d.entries) {
		return false
	}
	dir = directoryAt(d.arena, refOf(ref))
	tail = dir.get(dirPages) - 1
	d.free(dir.pageRef(tail), dir.pageSize(tail))
	dir.setPages(tail, shorter)
	dir.set(dirPages, tail+len(shorter))
	return true
}
