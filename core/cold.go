// Cold items: the stubs of values on the disk tier, and what lookups, scans and observers get in their place.

package core

import (
	"fmt"
	"strconv"

	"github.com/cachesrv/cachesrv/core/arena"
	"github.com/cachesrv/cachesrv/core/internal/coldlog"
	"github.com/cachesrv/cachesrv/core/table"
)

// A stub is an item with isCold whose value is a coldlog.Addr. It never leaves this package as it is. A caller gets one
// of three things, and the third only by asking for it:
//
//   - the resident item, after the value has been promoted back into the arena;
//   - a copy: a complete item on the Go heap, marked isCopy, with the stub's ref;
//   - the stub's header (Item.header), on which Value panics.
//
// Promotion and demotion change no data, so they are not reported to the journal, observers or snapshots.

// ValueAccess is what a Tx gets for a key whose value is on disk. Values that have not been prefetched are read
// synchronously, under the shard's lock. If such a read fails and the key may be evicted, it is evicted and the lookup
// is a miss; otherwise the lookup panics with a *ColdError. Prepare returns that error instead.
type ValueAccess uint8

const (
	// Resident promotes the value. Scans get a copy.
	Resident ValueAccess = iota

	// Borrowed returns a copy, and leaves the value on disk. Changes to the key do not show in the copy.
	Borrowed

	// Headers reads nothing. The item is Cold, and has everything but Value.
	Headers
)

// SetAccess sets the access mode and returns the previous one.
func (t *Tx) SetAccess(a ValueAccess) (previous ValueAccess) {
	previous, t.access, t.prepared = t.access, a, nil
	return previous
}

// ColdError reports a value that cannot be read from the disk tier.
type ColdError struct {
	Key string // truncated
	Err error
}

func (e *ColdError) Error() string {
	return fmt.Sprintf("cannot read the value of key %s from the disk tier: %v", strconv.QuoteToASCII(e.Key), e.Err)
}

func (e *ColdError) Unwrap() error { return e.Err }

func coldError(stub Item, err error) *ColdError {
	const shown = 128
	name := stub.Name()
	return &ColdError{Key: string(name[:min(len(name), shown)]), Err: err}
}

// Cold reports whether the value is on disk and has not been read, so that Value must not be called.
func (it Item) Cold() bool { return it.b[1]&isCold != 0 }

// ValueLen is the length of the value, even of a cold item.
func (it Item) ValueLen() int {
	if it.Cold() {
		return int(it.addr().Len)
	}
	return len(it.Value())
}

// header cuts a stub's length, but not its capacity, at the start of the name, which is never empty. Name still works,
// and Value fails its bounds check: resident items pay no branch for that guard.
func (it Item) header() Item {
	at, _ := it.nameAt()
	return Item{b: it.b[:at], ref: it.ref}
}

// addrBytes is the value of a stub or of its header.
func (it Item) addrBytes() []byte { return it.b[cap(it.b)-coldlog.AddrBytes : cap(it.b)] }

func (it Item) addr() coldlog.Addr { return coldlog.DecodeAddr(it.addrBytes()) }

// reshaped returns the metadata of an item, and its shape with a value of n bytes.
func (it Item) reshaped(n int) (Value, shape) {
	v := Value{ExpireAt: it.ExpireAt(), Flags: it.Flags(), CAS: it.CAS(), Type: it.Type(), Enc: it.Enc()}
	return v, shapeOf(len(it.Name()), &v, n)
}

// residentSize is the Size that a cold item has after promotion.
func (it Item) residentSize() int {
	_, sh := it.reshaped(it.ValueLen())
	return arena.SizeOf(sh.bytes())
}

// newRead prepares the read of a stub's value, with room to build the item around it.
func (ti *tier) newRead(stub Item) *coldlog.Read {
	return ti.log.NewRead(stub.addr(), headBytes+int(optBytes[len(optBytes)-1])+len(stub.Name()))
}

// copyFrom returns the copy of a stub, which lives in the buffer of its read.
func (ti *tier) copyFrom(r *coldlog.Read, stub Item, hash uint64) (Item, *ColdError) {
	if r.Pending() {
		ti.counts.syncReads.Add(1)
	}
	buf, err := r.Value(hash)
	if err != nil {
		return Item{}, ti.readFailed(stub, err)
	}
	v, sh := stub.reshaped(stub.ValueLen())
	it := Item{b: buf[len(buf)-sh.bytes():], ref: stub.ref}
	sh.flags |= isCopy
	sh.writeHead(it.b, &v)
	copy(it.b[sh.nameAt():], stub.Name())
	it.setAccess(stub.Access())
	return it, nil
}

// ReadCold returns a complete copy of a Cold item, and any other item as it is. It waits for the disk. The item's shard
// is locked; scan callbacks and observers may call it.
func (s *Store) ReadCold(it Item) (Item, error) {
	if !it.Ok() || !it.Cold() {
		return it, nil
	}
	it, err := s.tier.copyFrom(s.tier.newRead(it), it, s.hash(it.Name()))
	if err != nil {
		return Item{}, err
	}
	return it, nil
}

// Peek is Find in the mode Headers.
func (t *Tx) Peek(db int, k Key) Item {
	access := t.access
	t.access = Headers
	it := t.Find(db, k)
	t.access = access
	return it
}

// SetType is Item.SetType for an item that may be a copy.
func (t *Tx) SetType(it Item, typ Type) {
	it.SetType(typ)
	t.s.stored(it).SetType(typ)
}

// stored is the header in the arena of an item that may be a copy.
func (s *Store) stored(it Item) Item { return Item{b: s.mem.Bytes(it.ref, headBytes)} }

// Prepare reads the value of a key if it is cold, so that lookups in the current mode neither wait nor panic until the
// next SetAccess. In the mode Borrowed it promotes a value that was read recently too. The key's shard is locked. The
// error is a *ColdError, or ErrFull if promotions have taken the store far over its limit.
func (t *Tx) Prepare(db int, k Key) error {
	var p table.Probe
	stub := t.meet(db, k, &p)
	if !stub.Ok() || !stub.Cold() || t.access == Headers || t.isDue(&p, stub) {
		return nil
	}
	ti, promote := t.s.tier, t.access == Resident
	if promote && !t.replays && ti.overflows() {
		return ErrFull
	}
	promote = promote || ti.readRecently(k.Hash) && t.Fits(stub.Bytes())
	if a := stub.addr(); !promote && t.readOf(a) == nil {
		if t.prepared == nil {
			t.prepared = map[coldlog.Addr]*coldlog.Read{}
		}
		t.prepared[a] = ti.newRead(stub)
	}
	if _, err := t.load(db, k, &p, stub, promote); err != nil {
		return err
	}
	return nil
}

// readOf returns the read of an address by Prefetch or Prepare, or nil.
func (t *Tx) readOf(a coldlog.Addr) *coldlog.Read {
	if r := t.fetch.find(a); r != nil {
		return r
	}
	return t.prepared[a]
}

// dueOrCold is the slow path of Find and Read.
func (t *Tx) dueOrCold(db int, k Key, p *table.Probe, it Item) Item {
	switch {
	case t.isDue(p, it):
		t.dueForReader(db, k, p, it)
		return Item{}
	case t.access == Headers:
		return it.header()
	}
	it, err := t.load(db, k, p, it, t.access == Resident)
	if err != nil {
		panic(err)
	}
	return it
}

// findResident is findAt for methods that use the old value, whatever the access mode.
func (t *Tx) findResident(db int, k Key, p *table.Probe) Item {
	it := t.findAt(db, k, p)
	if !it.Ok() || !it.Cold() {
		return it
	}
	it, err := t.load(db, k, p, it, true)
	if err != nil {
		panic(err)
	}
	return it
}

// load returns the copy or the promoted item for the stub at p, or the zero Item if an unreadable key was evicted.
func (t *Tx) load(db int, k Key, p *table.Probe, stub Item, promote bool) (Item, *ColdError) {
	s, a := t.s, stub.addr()
	r := t.readOf(a)
	if r == nil {
		if r = s.tier.newRead(stub); promote {
			defer r.Release()
		}
	}
	it, err := s.tier.copyFrom(r, stub, k.Hash)
	switch {
	case err != nil && !t.replays && s.mayEvict(stub, k.Hash):
		t.closeChangeOf(db, k)
		s.evictUnreadable(db, k, p, stub)
		return Item{}, nil
	case err != nil || !promote:
		return it, err
	}
	ref := s.mem.Alloc(len(it.b), arena.Movable)
	if ref == 0 {
		return Item{}, coldError(stub, ErrNoMemory)
	}
	resident := Item{b: s.mem.Bytes(ref, len(it.b)), ref: ref}
	copy(resident.b, it.b)
	resident.b[1] &^= isCopy
	s.exchange(s.space(db, k), p, stub, resident)
	s.tier.log.Release(a)
	s.tier.promoted(len(it.b))
	return resident, nil
}

// exchange replaces the item at p with another form of it, and frees the old block.
func (s *Store) exchange(ks *keyspace, p *table.Probe, old, now Item) {
	ks.leaves(old)
	ks.comes(now)
	p.Set(now.ref, p.Marked())
	s.mem.Free(old.ref, len(old.b))
}

// mayEvict reports whether the policy allows the eviction of an item now. A replica must not evict: its primary's next
// change to the key would be applied to an empty value.
//
// A cold item is asked about only when it is unreadable; see KeepUnreadable.
func (s *Store) mayEvict(it Item, hash uint64) bool {
	p := s.evictor.current()
	return p.Samples() > 0 && (!p.Volatile() || it.ExpireAt() != 0) && !s.holdsExpiry() && !s.exemptAt(s.placeOf(hash)) &&
		(!it.Cold() || !s.tier.keepsUnreadable())
}

func (s *Store) evictUnreadable(db int, k Key, p *table.Probe, stub Item) {
	s.gone(s.space(db, k), db, p, stub, Evicted)
	s.counts.evicted.Add(1)
	s.tier.counts.lost.Add(1)
}

// scanned returns what a scan passes to its callback for an item, or the zero Item to skip it.
func (t *Tx) scanned(it Item) Item {
	switch {
	case t.expired(it):
		return Item{}
	case !it.Cold():
		return it
	case t.access == Headers:
		return it.header()
	}
	whole, err := t.s.ReadCold(it)
	if err != nil && !t.s.mayEvict(it, t.s.hash(it.Name())) {
		panic(err)
	}
	return whole
}

// ColdObserver is an Observer that accepts Cold items. For any other observer the store reads the value from disk, under
// the shard's lock, and passes the zero Item if that fails.
type ColdObserver interface {
	Observer
	AcceptsColdItems()
}

// observedBy returns what an observer gets for an item.
func (s *Store) observedBy(o Observer, it Item) Item {
	if !it.Ok() || !it.Cold() {
		return it
	}
	if _, accepts := o.(ColdObserver); accepts {
		return it.header()
	}
	it, _ = s.ReadCold(it) // the tier has reported the error
	return it
}
