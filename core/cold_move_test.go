// Tests of renaming cold keys.

package core

import (
	"bytes"
	"testing"
)

func (s *tiered) move(db int, from Key, toDB int, to Key) {
	s.tx.Enter()
	defer s.tx.Leave()
	s.tx.Lock([]Key{from, to})
	defer s.tx.Unlock()
	if moved, err := s.tx.Move(db, from, toDB, to); !moved || err != nil {
		s.t.Fatal(moved, err)
	}
}

func TestRenamedColdValuesSurviveCompaction(t *testing.T) {
	const keys, renamed = 150, 1000
	s := openTiered(t, "noeviction", 8<<20, 1<<20)
	s.fill(0, keys)
	s.demoteAll()
	for i := 0; i < keys; i += 3 {
		s.move(0, s.key(i), 1, s.key(i))
		s.move(1, s.key(i), 0, s.key(renamed+i))
	}
	if st := s.TierStats(); st.Reads != 0 || st.Items != keys || s.Memory().Derived == 0 {
		t.Errorf("%+v", st)
	}
	for i := range 20 * keys {
		if i%3 != 0 {
			s.fill(i%keys, i%keys+1)
		}
		if i%100 == 0 {
			s.demoteAll()
		}
	}
	if s.TierStats().Rewritten == 0 || s.Memory().Derived >= keys/3*64 {
		t.Errorf("no renamed record has been rewritten: %+v", s.TierStats())
	}
	for i := 0; i < keys; i += 3 {
		if got, err := s.get(renamed + i); !bytes.Equal(got, numbered(i, 0)) {
			t.Errorf("key %d: %d bytes, %v", i, len(got), err)
		}
	}
}

func TestFetchedValueServesLongerName(t *testing.T) {
	s := openTiered(t, "noeviction", 1<<20, 1<<20)
	s.fill(0, 1)
	s.demoteAll()
	f, done, long := NewFetch(), make(chan struct{}), s.Key(bytes.Repeat([]byte("k"), 9000))
	s.locked(0, func(k Key) { s.tx.Prefetch(f, 0, k) })
	f.Start(func() { close(done) })
	<-done
	s.move(0, s.key(0), 0, long)
	s.tx.Attach(f)
	s.tx.SetAccess(Borrowed)
	s.tx.Enter()
	defer s.tx.Leave()
	s.tx.Lock1(long)
	defer s.tx.Unlock()
	if it := s.tx.Find(0, long); !bytes.Equal(it.Value(), numbered(0, 0)) || !bytes.Equal(it.Name(), long.Name) || s.TierStats().Reads != 1 {
		t.Errorf("%+v", s.TierStats())
	}
}
