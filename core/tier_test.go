// Tests of data tiering.

package core

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cachesrv/cachesrv/core/internal/coldlog"
	"github.com/cachesrv/cachesrv/core/racing"
	"github.com/cachesrv/cachesrv/core/vfs"
	"github.com/cachesrv/cachesrv/core/vfs/faults"
)

// tiered is a store with a disk tier, and a Tx that is inside it only during each method.
type tiered struct {
	*Store
	t    *testing.T
	tx   *Tx
	dir  string
	disk *faults.FS
}

func openTiered(t *testing.T, policy string, memory, size int64) *tiered {
	s := &tiered{t: t, dir: t.TempDir(), disk: faults.New(vfs.OS)}
	s.Store = openStore(t, Options{Shards: 8, Databases: 2, MaxMemory: memory, Policy: policy, Later: true})
	if err := s.OpenTier(TierOptions{Dir: s.dir, Size: size, MinValue: 64, FS: s.disk}); err != nil {
		t.Fatal(err)
	}
	s.Begin()
	s.tx = s.NewTx()
	return s
}

// client returns a handle for another goroutine.
func (s tiered) client() *tiered {
	s.tx = s.NewTx()
	return &s
}

func (s *tiered) key(i int) Key { return s.Key(fmt.Appendf(nil, "key:%012d", i)) }

func numbered(i, version int) []byte {
	return bytes.Repeat(binary.LittleEndian.AppendUint64(nil, uint64(i)<<32|uint64(version)), 512)
}

// set writes as an event loop would.
func (s *tiered) set(i, version int) error {
	const need = 4200
	s.tx.Enter()
	defer s.tx.Leave()
	err := s.tx.TryMakeRoom(need)
	for ; errors.Is(err, ErrCongested); err = s.tx.TryMakeRoom(need) {
		room := make(chan struct{})
		s.OnRoom(need, func() { close(room) })
		s.tx.Outside(func() { <-room })
	}
	if err == nil {
		s.locked(i, func(k Key) { err = s.tx.Put(0, k, Value{Bytes: numbered(i, version)}) })
	}
	return err
}

func (s *tiered) fill(from, to int) {
	s.t.Helper()
	for i := from; i < to; i++ {
		if err := s.set(i, 0); err != nil {
			s.t.Fatalf("key %d: %v; %+v", i, err, s.TierStats())
		}
	}
}

func (s *tiered) locked(i int, f func(k Key)) {
	if !s.tx.in {
		s.tx.Enter()
		defer s.tx.Leave()
	}
	s.tx.Lock1(s.key(i))
	defer s.tx.Unlock()
	f(s.key(i))
}

// get reads as a read-only command does.
func (s *tiered) get(i int) (value []byte, err error) {
	defer s.tx.SetAccess(s.tx.SetAccess(Borrowed))
	s.locked(i, func(k Key) {
		if err = s.tx.Prepare(0, k); err != nil {
			return
		}
		if it := s.tx.Read(0, k); it.Ok() {
			value = bytes.Clone(it.Value())
		}
	})
	return value, err
}

func (s *tiered) want(i, version int) {
	s.t.Helper()
	if got, err := s.get(i); !bytes.Equal(got, numbered(i, version)) {
		s.t.Errorf("key %d: %d bytes %.8x, want version %d: %v", i, len(got), got, version, err)
	}
}

func (s *tiered) cold(i int) (cold bool) {
	s.locked(i, func(k Key) { cold = s.tx.IsCold(0, k) })
	return cold
}

func (s *tiered) demoteAll() int64 {
	s.tx.Enter()
	defer s.tx.Leave()
	return s.tx.DemoteAll()
}

func (s *tiered) until(what string, is func() bool) {
	s.t.Helper()
	for end := time.Now().Add(time.Minute); !is(); time.Sleep(time.Millisecond) {
		if time.Now().After(end) {
			s.t.Fatalf("timed out until %s: %+v", what, s.TierStats())
		}
	}
}

// TestRandomOperationsOnColdValues runs the store's model test while values keep moving to a disk that needs compaction.
func TestRandomOperationsOnColdValues(t *testing.T) {
	racing.Alone(t)
	for seed, o := range []Options{{Shards: 4, Databases: 3}, {Shards: 128, Slots: true, Databases: 2}} {
		o.Later = true
		w := openWorld(t, uint64(seed), o)
		if err := w.s.OpenTier(TierOptions{Dir: t.TempDir(), Size: 1 << 20, Encrypt: seed == 1}); err != nil {
			t.Fatal(err)
		}
		for i := range 6000 {
			if i%40 == 0 {
				w.tx.DemoteAll()
			}
			w.tx.SetAccess(ValueAccess(i % 2))
			w.step()
		}
		w.verify()
		w.tx.Exclusive(func() { w.tx.Flush(-1, true) })
		if st := w.s.TierStats(); st.Items != 0 || st.LiveBytes != 0 || st.Rewritten == 0 || st.Promoted == 0 || w.s.mem.Used() != 0 {
			t.Errorf("after flushing: %d bytes in the arena, %+v", w.s.mem.Used(), st)
		}
	}
}

func TestTenTimesMemoryIsKept(t *testing.T) {
	const limit, keys = 1 << 20, 2560
	s := openTiered(t, "allkeys-lru", limit, 13<<20)
	var writers sync.WaitGroup
	for first := range 2 {
		c := s.client()
		writers.Go(func() {
			r, versions := rand.New(rand.NewPCG(uint64(first), 1)), map[int]int{}
			for n := range keys {
				i := 2*n + first
				if i >= keys {
					i = 2*r.IntN(keys/2) + first
					c.want(i, versions[i])
				}
				if versions[i] = n; c.set(i, n) != nil {
					t.Errorf("key %d was refused", i)
				}
			}
			for i, version := range versions {
				c.want(i, version)
			}
		})
	}
	writers.Wait()
	if st := s.TierStats(); s.Items() != keys || st.Rewritten == 0 || st.FileBytes > st.Size || s.Memory().Used > limit+16<<10 {
		t.Errorf("%d keys in %d bytes; %+v", s.Items(), s.Memory().Used, st)
	}
}

func TestColdItemsAreSmallAndNeedNoReads(t *testing.T) {
	const keys = 1000
	s := openTiered(t, "noeviction", 64<<20, 16<<20)
	s.fill(0, keys)
	var resident int64
	s.locked(0, func(k Key) { resident = s.tx.Find(0, k).Bytes() })
	if n := s.demoteAll(); n != keys {
		t.Fatalf("%d values have moved", n)
	}
	if each := s.Memory().Items/keys + SlotBytes - int64(len(s.key(0).Name)); each > 40 {
		t.Errorf("a cold item takes %d bytes beyond its key", each)
	}
	s.locked(0, func(k Key) {
		s.tx.SetExpire(0, k, s.tx.Now()+1e6)
		s.tx.SetCAS(0, k, 7)
		it := s.tx.Peek(0, k)
		if !it.Cold() || it.ValueLen() != 4096 || it.Bytes() != resident || it.CAS() != 7 || !bytes.Equal(it.Name(), k.Name) {
			t.Errorf("the header: %d bytes of value, %d in all", it.ValueLen(), it.Bytes())
		}
		defer func() {
			if recover() == nil {
				t.Error("a stub was returned as a value")
			}
		}()
		it.Value()
	})
	s.locked(1, func(k Key) { s.tx.Delete(0, k) })
	s.fill(2, 3)
	if st := s.TierStats(); st.Reads != 0 || st.Items != keys-2 {
		t.Errorf("%+v", st)
	}
	if s.want(0, 0); !s.cold(0) {
		t.Error("one read has promoted the value")
	}
	if s.want(0, 0); s.cold(0) {
		t.Error("two reads have not promoted the value")
	}
}

func TestPolicyKeepsHotValuesInMemory(t *testing.T) {
	s := openTiered(t, "volatile-lfu", 2<<20, 16<<20)
	s.SetLFU(0, 0)
	const hot = 20
	s.fill(0, hot)
	for i := hot; i < 1500; i++ {
		s.fill(i, i+1)
		s.want(i%hot, 0)
	}
	if st := s.TierStats(); st.Reads > st.Demoted/100 || st.Demoted < 1000 {
		t.Errorf("%+v", st)
	}
}

func TestLowerLimitDemotes(t *testing.T) {
	s := openTiered(t, "allkeys-lru", 8<<20, 16<<20)
	s.fill(0, 600)
	s.SetMaxMemory(1 << 20)
	s.until("memory is within the limit", func() bool { return s.Memory().Used <= 1<<20 })
	if s.Items() != 600 {
		t.Errorf("%d keys are left", s.Items())
	}
}

func TestResizeTier(t *testing.T) {
	s := openTiered(t, "noeviction", 1<<20, 1<<20)
	s.SetTierSize(32 << 20)
	s.fill(0, 1200)
	for i := range 1200 {
		if i%3 != 0 {
			s.locked(i, func(k Key) { s.tx.Delete(0, k) })
		}
	}
	s.SetTierSize(3 << 20)
	s.fill(1200, 1400)
	s.demoteAll()
	if st := s.TierStats(); st.FileBytes > 3<<20 || st.Items != 600 {
		t.Errorf("%+v", st)
	}
	s.want(3, 0)
}

func TestFullTier(t *testing.T) {
	s := openTiered(t, "allkeys-lru", 1<<20, 2<<20)
	s.fill(0, 1500)
	if st := s.TierStats(); s.Items() < 500 || s.Items() > 700 || st.LiveBytes < st.Capacity*9/10 {
		t.Errorf("with eviction: %d keys, %+v", s.Items(), st)
	}

	s = openTiered(t, "noeviction", 1<<20, 2<<20)
	n := 0
	for s.set(n, 0) == nil {
		n++
	}
	if n < 600 || n > 700 || s.Items() != n {
		t.Errorf("without eviction: %d keys were accepted, %d are there", n, s.Items())
	}
	for i := range n / 2 {
		s.locked(2*i, func(k Key) { s.tx.Delete(0, k) })
	}
	s.fill(n, n+n/3)
	s.want(1, 0)
}

func TestMemoryFullOfSmallValuesEvicts(t *testing.T) {
	s := openTiered(t, "allkeys-lru", 256<<10, 4<<20)
	s.tx.Enter()
	for i := range 6000 {
		if err := s.tx.MakeRoom(100); err != nil {
			t.Fatal(err)
		}
		put(t, s.tx, strconv.Itoa(i), "too short to move to the disk", 0)
	}
	s.tx.Leave()
	if s.Stats().Evicted == 0 || s.TierStats().Demoted != 0 {
		t.Errorf("%+v, %+v", s.Stats(), s.TierStats())
	}
	if s.fill(0, 200); s.TierStats().Demoted == 0 {
		t.Error("large values are not moved after a search has found none")
	}
}

func TestMemoryFullOfImmovableValuesRefuses(t *testing.T) {
	s := openTiered(t, "noeviction", 512<<10, 4<<20)
	s.KeepResident(String)
	var err error
	for i := 0; err == nil; i++ {
		err = s.set(i, 0)
	}
	if !errors.Is(err, ErrFull) {
		t.Error(err)
	}
}

func TestStalledSnapshotDelaysWriters(t *testing.T) {
	const keys = 400
	s := openTiered(t, "allkeys-lru", 512<<10, 2300<<10)
	s.fill(0, keys)
	walk, err := s.Snapshot(nil, func(int, Item) error { return nil })
	if err != nil {
		t.Fatal(err)
	}
	var writer sync.WaitGroup
	c := s.client()
	writer.Go(func() {
		for i := range 2 * keys {
			if err := c.set(i%keys, 1); err != nil {
				t.Error(err)
			}
		}
	})
	s.until("the pinned segments fill the tier", func() bool {
		s.tier.work.Lock()
		defer s.tier.work.Unlock()
		return s.tier.log.RoomFor(4096) == coldlog.NeedCompaction
	})
	err = walk.Run(context.Background())
	if writer.Wait(); err != nil || s.Items() != keys || s.Stats().Evicted != 0 {
		t.Errorf("%d keys, %v; %+v", s.Items(), err, s.Stats())
	}
}

func TestFailingDiskDegradesToMemory(t *testing.T) {
	for _, policy := range []string{"allkeys-lru", "noeviction"} {
		s := openTiered(t, policy, 1<<20, 16<<20)
		s.fill(0, 300)
		s.demoteAll()
		full := faults.Full(5000)
		s.disk.Add(full)
		n := 300
		for n < 900 && s.set(n, 0) == nil {
			n++
		}
		if st := s.TierStats(); !st.Failing || (n == 900) != s.Evicts() || !s.Evicts() && s.Items() != n {
			t.Errorf("%s: %d keys accepted, %d there; %+v", policy, n, s.Items(), st)
		}
		kept := 0
		for i := range 300 {
			if s.cold(i) {
				kept++
			}
		}
		if kept < 250 {
			t.Errorf("%s: only %d of the values on disk are left", policy, kept)
		}
		s.disk.Drop(full)
		s.tier.maintain()
		s.fill(n, n+300)
		for i := range n + 300 {
			if got, err := s.get(i); err != nil || (got != nil || i >= n || !s.Evicts()) && !bytes.Equal(got, numbered(i, 0)) {
				t.Fatalf("%s: key %d has %d bytes: %v", policy, i, len(got), err)
			}
		}
	}
}

func TestHungDiskReleasesWriters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, responds := openTiered(t, "allkeys-lru", 1<<20, 16<<20), make(chan struct{})
		s.disk.Add(&faults.Rule{Op: faults.Write, Wait: func() { <-responds }})
		began := time.Now()
		if s.fill(0, 600); !s.TierStats().Failing || s.Stats().Evicted == 0 || time.Since(began) > 2*hungAfter {
			t.Errorf("after %v: %+v", time.Since(began), s.TierStats())
		}
		close(responds)
		synctest.Wait()
		evicted := s.Stats().Evicted
		if s.fill(600, 1200); s.TierStats().Failing || s.Stats().Evicted != evicted {
			t.Errorf("after the recovery: %+v", s.TierStats())
		}
	})
}

// damage changes a byte of the first value in the first segment.
func (s *tiered) damage() {
	f, err := os.OpenFile(filepath.Join(s.dir, "tier-00000001.seg"), os.O_WRONLY, 0)
	if err == nil {
		_, err = f.WriteAt([]byte("x"), 100)
		err = errors.Join(err, f.Close())
	}
	if err != nil {
		s.t.Fatal(err)
	}
}

func TestUnreadableValue(t *testing.T) {
	for _, c := range []struct {
		policy        string
		replica, miss bool
	}{{"allkeys-lru", false, true}, {"allkeys-lru", true, false}, {"volatile-lru", false, false}, {"noeviction", false, false}} {
		for _, fault := range []func(*tiered){(*tiered).damage, func(s *tiered) { s.disk.Add(&faults.Rule{Op: faults.Read, Err: syscall.EIO}) }} {
			s := openTiered(t, c.policy, 1<<20, 1<<20)
			s.HoldExpiry(c.replica)
			s.fill(0, 1)
			s.demoteAll()
			fault(s)
			got, err := s.get(0)
			if got != nil || c.miss != (err == nil) || c.miss != (s.Items() == 0) || !c.miss && !errors.As(err, new(*ColdError)) {
				t.Errorf("%+v: %d bytes, %d keys, %v", c, len(got), s.Items(), err)
			}
			if s.fill(0, 1); s.TierStats().Items != 0 {
				t.Errorf("%+v: the record is still live after an overwrite", c)
			}
		}
	}
}

func TestCompactionDoesNotHideDamage(t *testing.T) {
	s := openTiered(t, "noeviction", 8<<20, 1<<20)
	s.fill(0, 1)
	s.demoteAll()
	s.damage()
	for round := range 40 {
		s.fill(200, 210)
		if round >= 3 { // later segments keep more live records than the first, so compaction must pick that one
			s.fill(2*round, 2*round+2)
		}
		s.demoteAll()
	}
	if got, err := s.get(0); err == nil || s.TierStats().ChecksumErrors < 2 {
		t.Errorf("%d bytes, %v; %+v", len(got), err, s.TierStats())
	}
	s.want(6, 0)
}

func TestSnapshotOfColdValues(t *testing.T) {
	const keys = 400
	s := openTiered(t, "noeviction", 8<<20, 8<<20)
	s.fill(0, keys)
	s.demoteAll()
	seen := map[string][]byte{}
	walk, err := s.Snapshot(nil, func(_ int, it Item) error {
		seen[string(it.Name())] = bytes.Clone(it.Value())
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	for i := range keys / 2 {
		if err := s.set(i, 1); err != nil {
			t.Fatal(err)
		}
	}
	s.demoteAll()
	s.tx.Enter()
	s.tx.Exclusive(func() { s.tx.Flush(-1, true) })
	s.tx.Leave()
	if st := s.TierStats(); st.Reads != 0 {
		t.Errorf("writers have read the old values: %+v", st)
	}
	if err := walk.Run(context.Background()); err != nil {
		t.Fatal(err)
	}
	for i := range keys {
		if !bytes.Equal(seen[string(s.key(i).Name)], numbered(i, 0)) {
			t.Fatalf("key %d is not as it was", i)
		}
	}
	s.until("all segments but the active one are deleted", func() bool { s.tier.maintain(); return s.TierStats().Segments <= 1 })
	if st := s.TierStats(); st.SyncReads != 0 || st.Promoted != 0 {
		t.Errorf("%+v", st)
	}
}

func TestSnapshotOfUnreadableValue(t *testing.T) {
	for policy, omitted := range map[string]bool{"allkeys-lru": true, "noeviction": false} {
		s := openTiered(t, policy, 1<<20, 1<<20)
		s.fill(0, 1)
		s.demoteAll()
		s.damage()
		walk, err := s.Snapshot(nil, func(int, Item) error { return errors.New("the sink got the damaged value") })
		if err != nil {
			t.Fatal(err)
		}
		if err = walk.Run(context.Background()); omitted != (err == nil) || omitted != (s.Items() == 0) || !omitted && !errors.As(err, new(*ColdError)) {
			t.Errorf("%s: %d keys, %v", policy, s.Items(), err)
		}
	}
}

// oldValues records what BeforeChange gets: the length of the value, or -1 for a cold item.
type oldValues struct{ lengths []int }

func (*oldValues) Observes(int, []byte) bool { return true }
func (*oldValues) AfterChange(Change, Item)  {}
func (*oldValues) Flushed(int, *Slots)       {}
func (*oldValues) Swapped(int, int)          {}

func (o *oldValues) BeforeChange(_ Change, old Item) {
	if old.Cold() {
		o.lengths = append(o.lengths, -1)
	} else {
		o.lengths = append(o.lengths, len(old.Value()))
	}
}

type oldHeaders struct{ oldValues }

func (*oldHeaders) AcceptsColdItems() {}

func TestObserversOfColdValues(t *testing.T) {
	s := openTiered(t, "noeviction", 1<<20, 1<<20)
	s.fill(0, 2)
	values, headers := &oldValues{}, &oldHeaders{}
	s.AddObserver(values, FromNow)
	s.AddObserver(headers, FromNow)
	s.demoteAll()
	s.locked(0, func(k Key) { s.tx.Find(0, k) })
	s.locked(1, func(k Key) { s.tx.Delete(0, k) })
	if got := fmt.Sprint(values.lengths, headers.lengths); got != "[4096] [-1]" {
		t.Error(got)
	}
}

func TestFetchOfChangedKeyIsNotUsed(t *testing.T) {
	s := openTiered(t, "noeviction", 1<<20, 1<<20)
	s.fill(0, 2)
	s.demoteAll()
	f, done := NewFetch(), make(chan struct{})
	for i := range 2 {
		s.locked(i, func(k Key) { s.tx.Prefetch(f, 0, k) })
	}
	f.Start(func() { close(done) })
	<-done
	if err := s.set(1, 1); err != nil {
		t.Fatal(err)
	}
	s.demoteAll()
	s.tx.Attach(f)
	s.want(0, 0)
	s.want(1, 1)
	if st := s.TierStats(); st.Reads != 3 || st.SyncReads != 1 {
		t.Errorf("%+v", st)
	}
}
