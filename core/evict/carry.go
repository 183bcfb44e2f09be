// Carry: what one policy knew of an item, in the words of another.
package evict

// Since is the time since an item's last access in seconds, as exactly as the policy keeps it. Idle is what Redis's clients are told, and LFU policies have no
// answer for them; but they know the minute.
func Since(p Policy, access uint32) int64 {
	if l, ok := p.(*lfu); ok {
		return int64((l.minutes()-access>>8)&0xffff) * 60
	}
	seconds, _ := p.Idle(access)
	return seconds
}

// Follow has a new policy go on where the one before it was. It tells whether the words that the other gave the items mean the same to both; if not, each has to
// be replaced by what Carry makes of it. Nobody else may use the new one yet.
func Follow(p, before Policy) (same bool) {
	if d, ok := p.(density); ok {
		p = d.adaptive
	}
	if d, ok := before.(density); ok {
		before = d.adaptive
	}
	switch p := p.(type) {
	case *adaptive:
		if b, ok := before.(*adaptive); ok {
			p.clock.Store(b.clock.Load())
			p.past.goOn(&b.past)
			p.memory.Store(b.memory.Load())
			return true
		}
	case *segmented:
		if b, ok := before.(*segmented); ok {
			p.goOn(b)
			return true
		}
	}
	type seconds interface{ clock() uint32 } // lru, and those that only keep its clock
	_, x := p.(seconds)
	_, y := before.(seconds)
	return x && y || p.Kind() == LFU && before.Kind() == LFU
}

// Carry gives the word of an item in a store that has changed its policy from one to another so many seconds ago: the time of its last use is kept. A word that
// the new policy has given meanwhile stays.
func Carry(from, to Policy, changed int64, access uint32) uint32 {
	if Since(to, access) <= changed {
		return access
	}
	idle := Since(from, access)
	if l, ok := to.(*lfu); ok {
		return (l.minutes()-uint32(idle/60))&0xffff<<8 | lfuInit
	}
	word, _ := to.WithIdle(idle)
	return word
}
