// Tests of cluster mode: slots against a model, also under concurrent writes.

package core

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"runtime"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/core/racing"
)

// plainCRC computes CRC-16/XMODEM bit by bit, from its definition.
func plainCRC(p []byte) (crc uint16) {
	for _, b := range p {
		crc ^= uint16(b) << 8
		for range 8 {
			if carry := crc >> 15; carry != 0 {
				crc = crc<<1 ^ 0x1021
			} else {
				crc <<= 1
			}
		}
	}
	return crc
}

func TestSlot(t *testing.T) {
	if got := crc16([]byte("123456789")); got != 0x31c3 {
		t.Errorf("the CRC's check value is %#x, want 0x31c3", got)
	}
	r := rand.New(rand.NewPCG(1, 2))
	for n := range 100 {
		p := make([]byte, n)
		for i := range p {
			p[i] = byte(r.Uint32())
		}
		if !hasCRC || len(p) < 8 {
		} else if got, braces := crcFast(p); got != plainCRC(p) || braces != bytes.ContainsRune(p, '{') {
			t.Errorf("%q: CRC %x instead of %x, braces: %v", p, got, plainCRC(p), braces)
		}
		if got, want := crc16(p), plainCRC(p); got != want {
			t.Errorf("%d bytes: %#x, want %#x", n, got, want)
		}
	}
	for name, tag := range map[string]string{
		"{user1000}.following": "user1000", "foo{}{bar}": "foo{}{bar}", "foo{{bar}}zap": "{bar", "foo{bar}{zap}": "bar",
		"": "", "{": "{", "a{b": "a{b", "}a{b}": "b", "{}": "{}", "{a}": "a",
	} {
		if got, want := Slot([]byte(name)), int(plainCRC([]byte(tag)))%SlotCount; got != want {
			t.Errorf("%q is in slot %d, want %d, that of %q", name, got, want, tag)
		}
	}
}

// bySlot fills a store and returns the names by slot. One slot in a thousand has many keys.
func bySlot(t *testing.T, tx *Tx, n int, expireAt int64) map[int][]string {
	names := map[int][]string{}
	for i := range n {
		name := fmt.Sprint("k", i)
		if i%3 == 0 {
			name = fmt.Sprintf("{big%d}%d", i%17, i)
		}
		put(t, tx, name, "value", expireAt)
		slot := Slot([]byte(name))
		names[slot] = append(names[slot], name)
	}
	return names
}

func scanSlot(tx *Tx, slot, count int) map[string]int {
	seen := map[string]int{}
	for cursor := uint64(0); ; {
		if cursor = tx.ScanSlot(0, slot, cursor, count, func(it Item) { seen[string(it.Name())]++ }); cursor == 0 {
			return seen
		}
	}
}

func TestSlotCountsAndContents(t *testing.T) {
	racing.Alone(t)
	s, tx, _ := clocked(t, Options{Slots: true})
	names := bySlot(t, tx, 20_000, 0)
	all := 0
	for slot := range SlotCount {
		if got, want := s.CountSlot(0, slot), len(names[slot]); got != want {
			t.Fatalf("slot %d holds %d keys, want %d", slot, got, want)
		}
		seen := scanSlot(tx, slot, 10)
		tx.EachInSlot(0, slot, func(it Item) bool {
			seen[string(it.Name())]++
			return true
		})
		for _, name := range names[slot] {
			if seen[name] != 2 {
				t.Fatalf("slot %d: %s was seen %d times in both ways", slot, name, seen[name])
			}
		}
		all += len(seen)
	}
	if all != 20_000 || s.Len(0) != all {
		t.Errorf("%d keys in all slots, %d in the database", all, s.Len(0))
	}
}

// A scan of a slot that grows and shrinks returns every key that exists throughout.
func TestScanSlotUnderConcurrentWrites(t *testing.T) {
	_, tx, _ := clocked(t, Options{Slots: true})
	for i := range 2_000 {
		put(t, tx, fmt.Sprint("{t}stays", i), "v", 0)
	}
	slot, seen, step := Slot([]byte("t")), map[string]bool{}, 0
	for cursor := uint64(0); ; step++ {
		if cursor = tx.ScanSlot(0, slot, cursor, 20, func(it Item) { seen[string(it.Name())] = true }); cursor == 0 {
			break
		}
		for i := range 200 {
			if name := fmt.Sprint("{t}more", i, step/20); step%20 < 10 {
				put(t, tx, name, "v", 0)
			} else {
				del(tx, name)
			}
		}
	}
	for i := range 2_000 {
		if name := fmt.Sprint("{t}stays", i); !seen[name] {
			t.Fatalf("%s was missed", name)
		}
	}
}

func TestDropSlots(t *testing.T) {
	s, tx, now := clocked(t, Options{Slots: true, Shards: 256})
	due := now.Load() + 100_000
	names := bySlot(t, tx, 20_000, due)
	var slots Slots
	slots.Add(100, 9_000)
	slots.Add(16_000, SlotCount-1)
	watches, dropped := map[string]*Watch{}, 0
	for slot, list := range names {
		k, w := s.Key([]byte(list[0])), new(Watch)
		tx.Lock1(k)
		tx.Watch(w, 0, k)
		tx.Unlock()
		watches[list[0]] = w
		if slots.Has(slot) {
			dropped += len(list)
		}
	}
	tx.Exclusive(func() {
		if n := tx.DropSlots(&slots, false); n != dropped {
			t.Errorf("%d keys were dropped, want %d", n, dropped)
		}
	})
	for slot, list := range names {
		want := len(list)
		if slots.Has(slot) {
			want = 0
		}
		if n := len(scanSlot(tx, slot, 100)); n != want || s.CountSlot(0, slot) != want {
			t.Fatalf("slot %d has %d keys, counts %d, want %d", slot, n, s.CountSlot(0, slot), want)
		}
		if watches[list[0]].Broken() != slots.Has(slot) {
			t.Fatalf("slot %d, dropped %v: its watch is broken or not", slot, slots.Has(slot))
		}
		s.Unwatch(watches[list[0]])
	}
	tx.Leave()
	rest(s)
	audit(t, s)
	tx.Enter()
	put(t, tx, "later", "v", due)
	now.Store(due + 2*wheelUnit)
	if n := s.sweepAll(now.Load()); n != 20_001-dropped || s.Len(0) != 0 {
		t.Errorf("%d keys expired, want %d; %d are left", n, 20_001-dropped, s.Len(0))
	}
}

// rest waits for all background workers but the sweeper and the compactor.
func rest(s *Store) {
	s.running.Add(-2)
	s.running.Wait()
	s.running.Add(2)
}

// A snapshot of some slots shows them as of its start, despite writes, expiry and drops, and includes no other slot.
func TestSnapshotSlots(t *testing.T) {
	s, tx, _ := clocked(t, Options{Slots: true})
	names := bySlot(t, tx, 10_000, 0)
	var slots, gone Slots
	slots.Add(2_000, 9_999)
	gone.Add(5_000, 12_000)
	want := 0
	for slot, list := range names {
		if slots.Has(slot) {
			want += len(list)
		}
	}
	seen := map[string]string{}
	tx.Leave()
	n, err := s.SnapshotSlots(&slots, Apart{}, nil, func(_ int, it Item) error {
		seen[string(it.Name())] = string(it.Value())
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	tx.Enter()
	for slot, list := range names {
		for i, name := range list {
			if i%2 == slot%2 {
				put(t, tx, name, "changed", 0)
			} else {
				del(tx, name)
			}
		}
		put(t, tx, "{"+list[0]+"}new", "new", 0)
	}
	tx.Exclusive(func() { tx.DropSlots(&gone, true) })
	tx.Leave()
	defer tx.Enter()
	if err := n.Run(context.Background()); err != nil {
		t.Fatal(err)
	}
	for name, value := range seen {
		if value != "value" || !slots.Has(Slot([]byte(name))) {
			t.Fatalf("%s = %s, slot %d", name, value, Slot([]byte(name)))
		}
	}
	if len(seen) != want {
		t.Errorf("%d keys were walked, want %d", len(seen), want)
	}
	rest(s)
	audit(t, s)
}

// Deleted keys leave entries in a shard's shared wheel, but these never greatly outnumber the keys.
func TestRenewalOfSharedTimers(t *testing.T) {
	racing.Alone(t)
	s, tx, now := clocked(t, Options{Slots: true})
	r := rand.New(rand.NewPCG(3, 4))
	const items = 40_000
	for range 10 * items {
		name := fmt.Sprint("k", r.IntN(items))
		del(tx, name)
		put(t, tx, name, "v", now.Load()+3_600_000+r.Int64N(86_400_000))
	}
	entries := 0
	for i := range s.shards {
		shared(s.shards[i].spaces).eachWheel(func(w *wheel) { entries += w.entries })
	}
	if entries > 4*items+len(s.shards)*1024 {
		t.Errorf("%d entries for %d keys", entries, items)
	}
	live := s.Len(0)
	now.Add(100_000_000)
	if n := s.sweepAll(now.Load()); n != live || s.Len(0) != 0 {
		t.Errorf("%d of %d keys expired, %d are left", n, live, s.Len(0))
	}
}

// Victims are sampled in proportion to slot size, so recently used keys survive in slots of any size.
func TestEvictionFromSlotsOfAnySize(t *testing.T) {
	racing.Alone(t)
	s, tx, now := clocked(t, Options{Slots: true, MaxMemory: 16 << 20, Policy: "allkeys-lru"})
	const all = 60_000
	for i := range all {
		now.Add(100)
		tx.Tick()
		name := fmt.Sprint("k", i)
		if i%4 != 0 {
			name = fmt.Sprint("{big}", i)
		}
		if err := tx.MakeRoom(600); err != nil {
			t.Fatal(err)
		}
		put(t, tx, name, strings.Repeat("x", 500), 0)
	}
	big, n := s.CountSlot(0, Slot([]byte("big"))), s.Len(0)
	if n < 15_000 || n > 40_000 {
		t.Fatalf("%d keys are there", n)
	}
	if share := float64(big) / float64(n); share < 0.65 || share > 0.85 {
		t.Errorf("three in four keys came into one slot, and %.2f of those that stayed are there", share)
	}
	old := 0
	for i := range all / 4 {
		for _, name := range []string{fmt.Sprint("k", i), fmt.Sprint("{big}", i)} {
			k := s.Key([]byte(name))
			tx.Lock1(k)
			if tx.Find(0, k).Ok() {
				old++
			}
			tx.Unlock()
		}
	}
	if old > n/20 {
		t.Errorf("%d of %d keys that stayed are of the oldest quarter", old, n)
	}
}

func TestRandomKeyOfSlots(t *testing.T) {
	racing.Alone(t)
	_, tx, _ := clocked(t, Options{Slots: true})
	for i := range 1_000 {
		put(t, tx, fmt.Sprint("{big}", i), "v", 0)
		if i%10 == 0 {
			put(t, tx, fmt.Sprint("k", i), "v", 0)
		}
	}
	big := 0
	for range 1_000 {
		name, ok := tx.Random(0, nil)
		if !ok {
			t.Fatal("no key is found")
		}
		if strings.HasPrefix(string(name), "{big}") {
			big++
		}
	}
	if big < 800 || big > 980 {
		t.Errorf("%d of 1,000 random keys are of the slot that has ten in eleven", big)
	}
}

func TestSlotsWantRoom(t *testing.T) {
	for _, o := range []Options{{Slots: true, Databases: MostSlotted + 1}, {Slots: true, Shards: 64}, {Slots: true, Shards: SlotCount}} {
		if s, err := Open(o); err == nil {
			s.Close()
			t.Errorf("%+v is accepted", o)
		}
	}
	s := openStore(t, Options{Slots: true})
	if s.Shards() < max(slotShards, runtime.GOMAXPROCS(0)) || s.Databases() != 1 || !s.Slotted() {
		t.Errorf("%d shards, %d databases, slots %v", s.Shards(), s.Databases(), s.Slotted())
	}
}

// Staged keys replace the old data, and expire in their new database.
func TestTakeOverBySlot(t *testing.T) {
	s, tx, now := clocked(t, Options{Slots: true})
	due := now.Load() + 100_000
	bySlot(t, tx, 5_000, due)
	beside, _ := s.Beside(0)
	for i := range 8_000 {
		k := s.Key(fmt.Append(nil, "new", i))
		tx.Lock1(k)
		if err := tx.Put(beside, k, Value{Bytes: []byte("v"), ExpireAt: due}); err != nil {
			t.Fatal(err)
		}
		tx.Unlock()
	}
	tx.Exclusive(func() {
		if gone := tx.TakeOver(); gone != 5_000 || s.Len(0) != 8_000 || s.Expiring(0) != 8_000 {
			t.Errorf("%d keys went, %d are there, %d expire", gone, s.Len(0), s.Expiring(0))
		}
	})
	tx.Leave()
	rest(s)
	audit(t, s)
	tx.Enter()
	put(t, tx, "later", "v", due)
	now.Store(due + 2*wheelUnit)
	if n := s.sweepAll(now.Load()); n != 8_001 || s.Len(0) != 0 {
		t.Errorf("%d of 8,001 keys expired, %d are left", n, s.Len(0))
	}
}

// Counting, scanning, snapshots, drops and expiry work by slot with several databases too.
func TestSlotsOfDatabases(t *testing.T) {
	s, tx, now := clocked(t, Options{Slots: true, Databases: 5, Shards: 128})
	due := now.Load() + 100_000
	putIn := func(db int, name string, expireAt int64) {
		k := s.Key([]byte(name))
		tx.Lock1(k)
		defer tx.Unlock()
		if err := tx.Put(db, k, Value{Bytes: []byte("v"), ExpireAt: expireAt}); err != nil {
			t.Fatal(err)
		}
	}
	for db := range 4 {
		for i := range 1000 * db {
			putIn(db, fmt.Sprint("k", i), due)
			if i < 10*db {
				putIn(db, fmt.Sprint("{t}", i), 0)
			}
		}
	}
	slot := Slot([]byte("t"))
	if n, all := s.CountSlot(2, slot), s.InSlot(slot); n < 20 || all < 60 || all > 80 {
		t.Errorf("the slot has %d keys in database 2, %d in all", n, all)
	}
	tx.ScanSlot(0, slot, 0, 100, func(it Item) { t.Errorf("%s is in database 0", it.Name()) })
	var one Slots
	one.Add(slot, slot)
	tx.Leave()
	seen := make([]int, 5)
	n, err := s.SnapshotSlots(&one, Apart{}, nil, func(db int, it Item) error {
		seen[db]++
		return nil
	})
	if err == nil {
		err = n.Run(context.Background())
	}
	tx.Enter()
	for db := range seen {
		if want := s.CountSlot(db, slot); err != nil || seen[db] != want {
			t.Errorf("the snapshot has %d keys of database %d, want %d; %v", seen[db], db, want, err)
		}
	}
	tx.Exclusive(func() {
		want := s.InSlot(slot)
		if n := tx.DropSlots(&one, true); n != want || s.InSlot(slot) != 0 {
			t.Errorf("%d keys were dropped of %d, %d are left", n, want, s.InSlot(slot))
		}
		tx.Swap(0, 3)
	})
	putIn(4, "alone", due) // in a shard of which the databases before it have many slots
	left := s.Len(0) + s.Len(1) + s.Len(2) + s.Len(3) + s.Len(4)
	if s.Len(0) < 2900 || s.Len(3) != 0 {
		t.Errorf("after an exchange databases 0 and 3 have %d and %d keys", s.Len(0), s.Len(3))
	}
	now.Store(due + 2*wheelUnit)
	if n := s.sweepAll(now.Load()); n != left || s.items() != 0 {
		t.Errorf("%d keys of %d have expired, %d are left", n, left, s.items())
	}
}

// Victims come from all databases, in proportion to their keys.
func TestEvictionFromDatabasesBySlot(t *testing.T) {
	racing.Alone(t)
	s, tx, _ := clocked(t, Options{Slots: true, Databases: 3, MaxMemory: 16 << 20, Policy: "allkeys-random"})
	for i := range 60_000 {
		k := s.Key(fmt.Append(nil, "k", i))
		if err := tx.MakeRoom(600); err != nil {
			t.Fatal(err)
		}
		tx.Lock1(k)
		if err := tx.Put(1+i%2, k, Value{Bytes: make([]byte, 500)}); err != nil {
			t.Fatal(err)
		}
		tx.Unlock()
	}
	if a, b := s.Len(1), s.Len(2); a < 5_000 || b < 5_000 || max(a, b) > min(a, b)*5/4 {
		t.Errorf("%d and %d keys are left of as many", a, b)
	}
}
