// Stalls of the store's locks, in virtual time, and the count of unreadable values.

package core

import (
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cachesrv/cachesrv/core/vfs"
	"github.com/cachesrv/cachesrv/core/vfs/faults"
)

// TestBlocked also shows that time passes while readers and writers wait for the store.
func TestBlocked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, err := Open(Options{Shards: 4, NoActiveSweep: true})
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		want := func(d time.Duration) {
			t.Helper()
			if synctest.Wait(); s.Blocked() != d {
				t.Errorf("blocked for %v, want %v", s.Blocked(), d)
			}
		}
		hold := func(d time.Duration) {
			tx := s.NewTx()
			tx.Enter()
			defer tx.Leave()
			tx.Exclusive(func() { time.Sleep(d) })
		}
		go hold(time.Minute)
		synctest.Wait()
		go hold(time.Minute)
		time.Sleep(40 * time.Second)
		want(40 * time.Second)
		time.Sleep(30 * time.Second)
		want(10 * time.Second) // of the second holder
		time.Sleep(time.Minute)
		want(0)

		time.Sleep(probePeriod)
		tx := s.NewTx()
		tx.Enter()
		defer tx.Leave()
		tx.Lock1(s.Key([]byte("k")))
		want(0)
		synctest.Wait()
		time.Sleep(probePeriod)
		want(probePeriod)
		tx.Unlock()
		time.Sleep(probePeriod)
		want(0)
	})
}

func TestUnreadableValuesAreCountedUntilTheyAreReadOrGone(t *testing.T) {
	disk := faults.New(vfs.OS)
	s, err := Open(Options{Shards: 4, MaxMemory: 8 << 20, Policy: "allkeys-lru", Later: true})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	if err := s.OpenTier(TierOptions{Dir: t.TempDir(), Size: 1 << 20, FS: disk}); err != nil {
		t.Fatal(err)
	}
	keep := true
	s.KeepUnreadable(func() bool { return keep })
	tx, a, b := s.NewTx(), s.Key([]byte("a")), s.Key([]byte("b"))
	tx.Enter()
	defer tx.Leave()
	tx.Exclusive(func() {
		for _, k := range []Key{a, b} {
			if err := tx.Put(0, k, Value{Bytes: []byte("value")}); err != nil {
				t.Fatal(err)
			}
		}
	})
	tx.DemoteAll()
	read := func(k Key, fails bool, unreadable, keys int) {
		t.Helper()
		tx.Lock1(k)
		err := tx.Prepare(0, k)
		tx.Unlock()
		if h := s.TierHealth(); (err != nil) != fails || h.Unreadable != unreadable || !h.Failing || s.Len(0) != keys {
			t.Errorf("%s: %v, %+v, %d keys", k.Name, err, h, s.Len(0))
		}
	}
	broken := &faults.Rule{Op: faults.Read, Err: syscall.EIO}
	disk.Add(broken)
	read(a, true, 1, 2)
	read(b, true, 2, 2)
	keep = false
	read(a, false, 1, 1)
	disk.Drop(broken)
	read(b, false, 0, 1)
}
