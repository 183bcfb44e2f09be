// Tests of data tiering on a disk that is full, deleted or frozen.

package core

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cachesrv/cachesrv/core/vfs"
	"github.com/cachesrv/cachesrv/core/vfs/faults"
)

// smallDisk is a file system of one directory, with a capacity that can change.
type smallDisk struct {
	vfs.FS
	dir      string
	capacity atomic.Int64
	hidden   bool // the limit is a quota, which the free space does not show
}

func (d *smallDisk) used() (n int64) {
	entries, _ := os.ReadDir(d.dir)
	for _, e := range entries {
		if info, err := e.Info(); err == nil {
			n += info.Size()
		}
	}
	return n
}

func (d *smallDisk) FreeSpace(string) (int64, error) {
	if d.hidden {
		return 1 << 40, nil
	}
	return max(d.capacity.Load()-d.used(), 0), nil
}

func (d *smallDisk) Open(name string, flags int, perm fs.FileMode) (vfs.File, error) {
	f, err := d.FS.Open(name, flags, perm)
	return smallFile{f, d}, err
}

type smallFile struct {
	vfs.File
	disk *smallDisk
}

func (f smallFile) Write(b []byte) (int, error) {
	if f.disk.used()+int64(len(b)) > f.disk.capacity.Load() {
		return 0, syscall.ENOSPC
	}
	return f.File.Write(b)
}

func openOnSmallDisk(t *testing.T, size, capacity int64, hidden bool) (*tiered, *smallDisk) {
	s := &tiered{t: t, dir: t.TempDir()}
	disk := &smallDisk{FS: vfs.OS, dir: s.dir, hidden: hidden}
	disk.capacity.Store(capacity)
	s.Store = openStore(t, Options{Shards: 8, Databases: 2, MaxMemory: 1 << 20, Later: true})
	if err := s.OpenTier(TierOptions{Dir: s.dir, Size: size, MinValue: 64, FS: disk}); err != nil {
		t.Fatal(err)
	}
	s.Begin()
	s.tx = s.NewTx()
	return s, disk
}

func TestTierLargerThanItsFileSystem(t *testing.T) {
	const keys = 600
	s, disk := openOnSmallDisk(t, 1<<30, 3<<20, false)
	for i := range 4 * keys {
		if err := s.set(i*7%keys, i/keys); err != nil {
			t.Fatalf("write %d: %v; %+v", i, err, s.TierStats())
		}
	}
	if st := s.TierStats(); !s.TierHealth().Undersized || st.WriteErrors != 0 || st.Size > 3<<20 {
		t.Errorf("%+v, %+v", s.TierHealth(), st)
	}
	s.want(1, 3)
	disk.capacity.Store(2 << 30)
	if s.tier.maintain(); s.TierHealth().Undersized || s.TierStats().Size != 1<<30 {
		t.Errorf("on a larger disk: %+v", s.TierStats())
	}
}

func TestTierRecoversFromFullFileSystem(t *testing.T) {
	for _, quota := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			s, disk := openOnSmallDisk(t, 8<<20, 16<<20, quota)
			s.fill(0, 900)
			synctest.Wait()
			disk.capacity.Store(disk.used()) // another process has taken the rest
			n := 900
			for s.set(n, 0) == nil {
				n++
			}
			if s.TierHealth().Unwritable == 0 {
				t.Errorf("quota %v: %+v", quota, s.TierHealth())
			}
			for i := range n {
				if i%3 != 0 { // no segment becomes empty
					s.locked(i, func(k Key) { s.tx.Delete(0, k) })
				}
			}
			time.Sleep(2 * tierTick)
			if s.TierHealth().Unwritable != 0 {
				t.Errorf("quota %v: after the deletions %+v", quota, s.TierStats())
			}
			s.fill(n, n+300)
			for i := 0; i < n+300; i += 3 {
				s.want(i, 0)
			}
		})
	}
}

func TestDeletedTierDirectoryIsRecreated(t *testing.T) {
	s := openTiered(t, "noeviction", 1<<20, 8<<20)
	s.fill(0, 400)
	s.tier.work.Lock()
	err := os.RemoveAll(s.dir)
	if s.tier.work.Unlock(); err != nil {
		t.Fatal(err)
	}
	s.fill(400, 800)
	for i := range 800 {
		s.want(i, 0)
	}
	if st := s.TierStats(); st.WriteErrors != 0 {
		t.Errorf("%+v", st)
	}
}

func TestFrozenDiskFailsSynchronousReads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, responds := openTiered(t, "allkeys-lru", 1<<20, 1<<20), make(chan struct{})
		s.fill(0, 10)
		s.demoteAll()
		s.disk.Add(&faults.Rule{Op: faults.Read, Wait: func() { <-responds }})
		began := time.Now()
		for i := range 10 {
			if _, err := s.get(i); !errors.As(err, new(*ColdError)) {
				t.Errorf("key %d: %v", i, err)
			}
		}
		if time.Since(began) != hungAfter || s.Items() != 10 || s.TierHealth().Unreadable != 0 {
			t.Errorf("after %v: %d keys, %+v", time.Since(began), s.Items(), s.TierHealth())
		}
		close(responds)
		synctest.Wait()
		s.want(0, 0)
		s.want(9, 0)
	})
}

// A script that holds the store cannot rely on the worker, and writes to the disk itself.
func TestFrozenDiskReleasesExclusiveWriter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, responds := &tiered{t: t, disk: faults.New(vfs.OS)}, make(chan struct{})
		defer close(responds)
		s.Store = openStore(t, Options{Shards: 8, Databases: 1, MaxMemory: 1 << 20, Later: true}) // waiting workers would stop virtual time
		if err := s.OpenTier(TierOptions{Dir: t.TempDir(), Size: 16 << 20, FS: s.disk}); err != nil {
			t.Fatal(err)
		}
		s.tx = s.NewTx()
		s.disk.Add(&faults.Rule{Op: faults.Write, Wait: func() { <-responds }})
		s.tx.Enter()
		defer s.tx.Leave()
		var err error
		began := time.Now()
		s.tx.Exclusive(func() {
			for i := 0; err == nil; i++ {
				if err = s.tx.MakeRoom(4200); err == nil {
					err = s.tx.Put(0, s.key(i), Value{Bytes: numbered(i, 0)})
				}
			}
		})
		if !errors.Is(err, ErrFull) || time.Since(began) > 2*hungAfter {
			t.Errorf("after %v: %v", time.Since(began), err)
		}
	})
}

func TestSnapshotNamesOrOmitsUnreadableValues(t *testing.T) {
	for _, c := range []struct {
		policy   string
		omission Omission
		fails    bool
	}{{"allkeys-lru", OmitEvicted, true}, {"allkeys-lru", OmitEvictable, false}, {"volatile-lru", OmitEvictable, true}, {"noeviction", OmitAll, false}} {
		s := openTiered(t, c.policy, 1<<20, 1<<20)
		s.fill(0, 100)
		s.demoteAll()
		s.disk.Add(&faults.Rule{Op: faults.Read, Err: syscall.EIO})
		s.HoldExpiry(true)
		s.OmitUnreadable(c.omission)
		walk, err := s.Snapshot(nil, func(int, Item) error { return errors.New("the sink got a value") })
		if err != nil {
			t.Fatal(err)
		}
		err = walk.Run(context.Background())
		if s.Items() != 100 || c.fails != (err != nil) || c.fails && strings.Count(err.Error(), `"key:`) != 100 {
			t.Errorf("%+v: %d keys, %v", c, s.Items(), err)
		}
	}
}
