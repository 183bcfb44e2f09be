// Cold items: the stubs of values on the disk tier, and what lookups, scans and observers get in their place.

package core

import (
	"encoding/binary"
	"errors"
	"fmt"
	"strconv"

	"github.com/cachesrv/cachesrv/core/arena"
	"github.com/cachesrv/cachesrv/core/internal/coldlog"
	"github.com/cachesrv/cachesrv/core/table"
)

// A stub is an item with isCold whose value is a stubValue. It never leaves this package as it is. A caller gets one of
// three things, and the third only by asking for it:
//
//   - the resident item, after the value has been promoted back into the arena;
//   - a copy: a complete item on the Go heap, marked isCopy, with the stub's ref (see bodyCopies for its blocks);
//   - the stub's header (Item.header), on which Value panics.
//
// Promotion and demotion change no data, so they are not reported to the journal, observers or snapshots.

// ValueAccess is what a Tx gets for a key whose value is on disk. Values that have not been prefetched are read
// synchronously, under the shard's lock. If such a read fails and the key may be evicted, it is evicted and the lookup
// is a miss; otherwise the lookup panics with a *ColdError. So it does if the disk has not answered for five seconds,
// except in a replay, which waits. Prepare returns that error instead.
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

// stubValue is the value of a stub: the address, and then the optional fields, which its length tells apart.
type stubValue struct {
	addr    coldlog.Addr
	owned   uint32 // Item.Owned of a body, before it was flattened; otherwise 0 and absent
	renamed bool   // hash is present
	hash    uint64 // with which the record was written
}

const (
	stubOwnedBytes = 4
	stubHashBytes  = 8
)

func (v stubValue) encode(b []byte) []byte {
	b = append(b, make([]byte, coldlog.AddrBytes)...)
	v.addr.Encode(b[len(b)-coldlog.AddrBytes:])
	if v.owned != 0 {
		b = binary.LittleEndian.AppendUint32(b, v.owned)
	}
	if v.renamed {
		b = binary.LittleEndian.AppendUint64(b, v.hash)
	}
	return b
}

// stubBytes is the value of a stub or of its header.
func (it Item) stubBytes() []byte {
	at, n := it.nameAt()
	return it.b[at+n : cap(it.b)]
}

func (it Item) addr() coldlog.Addr { return coldlog.DecodeAddr(it.stubBytes()) }

// coldOwned is stubValue.owned.
func (it Item) coldOwned() uint32 {
	if rest := it.stubBytes()[coldlog.AddrBytes:]; len(rest)&stubOwnedBytes != 0 {
		return binary.LittleEndian.Uint32(rest)
	}
	return 0
}

// hashBytes is the encoding of stubValue.hash, or nil.
func (it Item) hashBytes() []byte {
	if rest := it.stubBytes()[coldlog.AddrBytes:]; len(rest) >= stubHashBytes {
		return rest[len(rest)-stubHashBytes:]
	}
	return nil
}

// recordHash returns the hash in the record of a stub whose key has the given one.
func (it Item) recordHash(key uint64) uint64 {
	if b := it.hashBytes(); b != nil {
		return binary.LittleEndian.Uint64(b)
	}
	return key
}

// relocated points a stub at a record that was written with the hash of its key.
func (it Item) relocated(a coldlog.Addr, key uint64) {
	a.Encode(it.stubBytes())
	if b := it.hashBytes(); b != nil {
		binary.LittleEndian.PutUint64(b, key)
	}
}

// reshaped returns the metadata of an item, and its shape with a value of n bytes.
func (it Item) reshaped(n int) (Value, shape) {
	v := Value{ExpireAt: it.ExpireAt(), Flags: it.Flags(), CAS: it.CAS(), Type: it.Type(), Enc: it.Enc()}
	return v, shapeOf(len(it.Name()), &v, n).padded()
}

// residentSize is the Bytes that a cold item has in memory.
func (it Item) residentSize() int {
	owned, n := int(it.coldOwned()), it.ValueLen()
	if owned != 0 {
		n = rootBytes(it.Type())
	}
	_, sh := it.reshaped(n)
	return arena.SizeOf(sh.bytes()) + owned
}

// readHeadroom is the room before a stub's value that it takes to build the item around it.
func readHeadroom(stub Item) int {
	return headBytes + int(optBytes[len(optBytes)-1]) + gapFor(stub.ValueLen()) + len(stub.Name())
}

func (ti *tier) newRead(stub Item) *coldlog.Read {
	return ti.log.NewRead(stub.addr(), readHeadroom(stub))
}

// Whether a synchronous read waits for the disk without a limit.
const (
	patient   = true
	impatient = false
)

// readValue returns a buffer that ends with the record of a stub whose key has that hash.
func (ti *tier) readValue(r *coldlog.Read, stub Item, hash uint64, waits bool) ([]byte, *ColdError) {
	if r.Pending() {
		if ti.counts.syncReads.Add(1); !waits {
			r.Await(hungAfter)
		}
	}
	buf, err := r.Value(stub.recordHash(hash))
	if err != nil {
		return nil, ti.readFailed(stub, err)
	}
	return buf, nil
}

// damaged reports whether the value is at fault, not a slow disk or a lack of memory.
func (e *ColdError) damaged() bool {
	return !errors.Is(e.Err, coldlog.ErrHung) && !errors.Is(e.Err, ErrNoMemory)
}

// copyFrom returns the copy of a stub. It lives in the buffer of its read, or is a body that freeCopy has to free.
func (ti *tier) copyFrom(r *coldlog.Read, stub Item, hash uint64, waits bool) (Item, *ColdError) {
	buf, err := ti.readValue(r, stub, hash, waits)
	if err != nil {
		return Item{}, err
	}
	if stub.coldOwned() != 0 {
		root := ti.s.inflate(stub.Type(), buf[len(buf)-stub.ValueLen():])
		if root == nil {
			return Item{}, coldError(stub, ErrNoMemory)
		}
		return copyWithRoot(stub, root), nil
	}
	v, sh := stub.reshaped(stub.ValueLen())
	if len(buf) < sh.bytes() { // the key has got a longer name since the read began
		buf = append(make([]byte, sh.valueAt(), sh.bytes()), buf[len(buf)-sh.value:]...)
	}
	it := Item{b: buf[len(buf)-sh.bytes():], ref: stub.ref}
	sh.flags |= isCopy
	sh.writeHead(it.b, &v)
	copy(it.b[sh.nameAt():], stub.Name())
	it.setAccess(stub.Access())
	return it, nil
}

// ReadCold returns a complete copy of a Cold item, and any other item as it is. It waits for the disk. The item's shard
// is locked; scan callbacks and observers may call it. The copy is valid until the next call for that shard.
func (s *Store) ReadCold(it Item) (Item, error) {
	if !it.Ok() || !it.Cold() {
		return it, nil
	}
	it, err := s.visit(nil, it, patient)
	if err != nil {
		return Item{}, err
	}
	return it, nil
}

// ReadCold is Store.ReadCold for the item of a change. It uses a value that the command has prefetched, and fails if
// the disk does not respond.
func (c Change) ReadCold(it Item) (Item, error) {
	if !it.Ok() || !it.Cold() {
		return it, nil
	}
	var r *coldlog.Read
	if c.tx != nil {
		r = c.tx.readOf(it.addr())
	}
	it, err := c.View.s.visit(r, it, impatient)
	if err != nil {
		return Item{}, err
	}
	return it, nil
}

// visit returns the copy of a stub for one callback. r may be nil.
func (s *Store) visit(r *coldlog.Read, stub Item, waits bool) (Item, *ColdError) {
	if r == nil {
		r = s.tier.newRead(stub)
	}
	hash := s.hash(stub.Name())
	it, err := s.tier.copyFrom(r, stub, hash, waits)
	if err == nil {
		s.tier.keepVisited(hash, it)
	}
	return it, err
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
func (t *Tx) load(db int, k Key, p *table.Probe, stub Item, promote bool) (it Item, err *ColdError) {
	s, a := t.s, stub.addr()
	if known, ok := s.tier.copiesOf(k.Hash).found[a]; ok && !promote {
		return copyWithRoot(stub, known.Value()), nil
	}
	r := t.readOf(a)
	if r == nil {
		if r = s.tier.newRead(stub); promote || stub.coldOwned() != 0 {
			defer r.Release()
		}
	}
	if promote {
		var buf []byte
		if buf, err = s.tier.readValue(r, stub, k.Hash, t.replays); err == nil {
			it, err = s.promote(s.space(db, k), p, stub, buf[len(buf)-int(a.Len):])
		}
	} else if it, err = s.tier.copyFrom(r, stub, k.Hash, t.replays); err == nil && it.Owns() {
		t.keepFound(k, a, it)
	}
	if err != nil && err.damaged() && !t.replays && s.mayEvict(stub, k.Hash) {
		t.closeChangeOf(db, k)
		s.evictUnreadable(db, k, p, stub)
		return Item{}, nil
	}
	return it, err
}

// promote replaces the stub at p by the resident item, given its record.
func (s *Store) promote(ks *keyspace, p *table.Probe, stub Item, record []byte) (Item, *ColdError) {
	v, _ := stub.reshaped(0)
	if v.Bytes, v.Owns = record, stub.coldOwned() != 0; v.Owns {
		if v.Bytes = s.inflate(v.Type, record); v.Bytes == nil {
			return Item{}, coldError(stub, ErrNoMemory)
		}
	}
	sh, a := shapeOf(len(stub.Name()), &v, len(v.Bytes)).padded(), stub.addr()
	ref := s.mem.Alloc(sh.bytes(), arena.Movable)
	if ref == 0 {
		if v.Owns {
			s.freeRoot(v.Type, v.Bytes)
		}
		return Item{}, coldError(stub, ErrNoMemory)
	}
	it := Item{b: s.mem.Bytes(ref, sh.bytes()), ref: ref}
	sh.writeHead(it.b, &v)
	sh.fill(it.b, stub.Name(), v.Bytes)
	it.setAccess(stub.Access())
	s.exchange(ks, p, stub, it)
	s.tier.log.Release(a)
	s.tier.promoted(it.Bytes())
	return it, nil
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
	return s.evictable(it) && !s.holdsExpiry() && !s.exemptAt(s.placeOf(hash)) && (!it.Cold() || !s.tier.keepsUnreadable())
}

// evictable reports whether the policy covers an item.
func (s *Store) evictable(it Item) bool {
	p := s.evictor.current()
	return p.Samples() > 0 && (!p.Volatile() || it.ExpireAt() != 0)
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
	whole, err := t.s.visit(nil, it, t.replays)
	if err != nil && (!err.damaged() || !t.s.mayEvict(it, t.s.hash(it.Name()))) {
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

// RemovalReader is a ColdObserver that reads the values of some keys when a command deletes them.
type RemovalReader interface {
	ColdObserver
	ReadsRemoved(db int, it Item) bool
}

// RemovalReads reports whether deleting a key makes an observer read its value from disk, so that it is worth
// prefetching. The key's shard is locked, or the Tx has no lock.
func (t *Tx) RemovalReads(db int, k Key) (reads bool) {
	list := t.s.observerList.Load()
	if list == nil || !list.observed.passes(k.Name) {
		return false
	}
	t.withStub(db, k, func(stub Item) {
		for _, o := range list.all {
			if r, ok := o.(RemovalReader); ok && r.ReadsRemoved(db, stub.header()) {
				reads = true
			}
		}
	})
	return reads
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
