package core

import (
	"fmt"
	"sync"
	"testing"
)

// The weights of the samples add up to all uses at any request rate, and few samples are kept.
func TestUsesAreWeighed(t *testing.T) {
	s := tapped(t)
	tx := s.NewTx()
	k := s.Key([]byte("name"))
	drain := func() (drawn int, sum int64) {
		s.Drain(func(uses []Use, _ []Access) {
			for _, u := range uses {
				if string(u.Name) != "name" || u.DB != 3 || !u.Write || u.Hash != k.Hash {
					t.Fatalf("%+v", u)
				}
				sum += u.Weight
			}
			drawn += len(uses)
		})
		return drawn, sum
	}
	for range 100 {
		tx.Used(3, k, true)
	}
	if drawn, sum := drain(); drawn != 100 || sum != 100 {
		t.Errorf("of 100 uses %d are drawn for %d", drawn, sum)
	}
	const many = 200_000
	for round := range 8 {
		for range many {
			tx.Used(3, k, true)
		}
		drawn, sum := drain()
		if drawn > tapUses {
			t.Errorf("%d are kept", drawn)
		}
		if round > 3 && (sum < many*8/10 || sum > many*12/10) {
			t.Errorf("%d uses count as %d", many, sum)
		}
	}
}

// Every access to a followed key is reported, also from concurrent workers.
func TestFollow(t *testing.T) {
	s := tapped(t)
	s.Follow(2)
	const workers, keys = 4, 400
	var wg sync.WaitGroup
	want := map[AccessKind]int{}
	for i := range workers * keys {
		if s.Key(fmt.Appendf(nil, "%d", i)).Hash&3 == 0 {
			for _, kind := range []AccessKind{Hit, Missed, Written, Deleted} {
				want[kind]++
			}
		}
	}
	for w := range workers {
		wg.Go(func() {
			tx := s.NewTx()
			tx.Enter()
			defer tx.Leave()
			for i := range keys {
				k := s.Key(fmt.Appendf(nil, "%d", w*keys+i))
				tx.Lock1(k)
				tx.Looked(k, tx.Read(0, k))
				if err := tx.Put(0, k, Value{Bytes: []byte("v")}); err != nil {
					t.Error(err)
				}
				tx.Looked(k, tx.Read(0, k))
				tx.Looked(k, tx.Read(0, k)) // a repeated hit is not reported
				tx.Delete(0, k)
				tx.Unlock()
			}
		})
	}
	wg.Wait()
	got := map[AccessKind]int{}
	s.Drain(func(_ []Use, accesses []Access) {
		for _, a := range accesses {
			got[a.Kind]++
			if (a.Kind == Hit || a.Kind == Written) != (a.Size > 0) {
				t.Errorf("%+v", a)
			}
		}
	})
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("told %v, want %v", got, want)
	}
	s.Follow(-1)
	tx := s.NewTx()
	tx.Looked(Key{Hash: 4}, Item{})
	s.Drain(func([]Use, []Access) { t.Error("still followed") })
}

// BenchmarkTap measures the cost of sampling for a GET.
func BenchmarkTap(b *testing.B) {
	s := tapped(b)
	s.Follow(8)
	tx := s.NewTx()
	keys := make([]Key, 1024)
	for i := range keys {
		keys[i] = s.Key(fmt.Appendf(nil, "key:%d", i))
	}
	for i := 0; b.Loop(); i++ {
		k := keys[i&1023]
		tx.Used(0, k, false)
		tx.Looked(k, Item{})
		if i%1_000_000 == 0 { // some 100 ms
			s.Drain(func([]Use, []Access) {})
		}
	}
}

func tapped(t testing.TB) *Store {
	s, err := Open(Options{Shards: 16, NoActiveSweep: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	s.Tap()
	return s
}
