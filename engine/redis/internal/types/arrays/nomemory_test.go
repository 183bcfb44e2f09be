//go:build arenadebug

// Tests of what is left when the arena is full.

package arrays

import "testing"

func TestFullArenaChangesNothing(t *testing.T) {
	m, failures := newModel(t), 0
	for i := range 3000 {
		m.arena.RefuseAfter(m.rng.Int64N(4))
		if !m.setRandom() {
			failures++
		}
		if i%50 == 0 {
			m.removeRandom(20)
		}
	}
	if m.verify(); failures < 100 {
		t.Fatalf("only %d writes failed", failures)
	}
	for blocks := range int64(100) {
		m.arena.RefuseAfter(blocks)
		if _, ok := m.Clone(); ok || m.arena.Used() != m.bytes {
			t.Fatalf("after %d blocks: cloned %v, %d bytes leaked", blocks, ok, m.arena.Used()-m.bytes)
		}
	}
}
