// The names of earlier releases still work.

package core

import "testing"

func TestDeprecatedTimeless(t *testing.T) {
	s, tx, now := clocked(t, Options{})
	put(t, tx, "k", "v", now.Load()+10)
	now.Add(20)
	for _, on := range []bool{true, false} {
		tx.Timeless(on)
		k := s.Key([]byte("k"))
		tx.Lock1(k)
		found := tx.Find(0, k).Ok()
		tx.Unlock()
		if found != on {
			t.Errorf("Timeless(%v): the expired key is found: %v", on, found)
		}
	}
}
