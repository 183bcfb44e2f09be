// Renaming a cold item: only its stub moves.

package core

import "github.com/cachesrv/cachesrv/core/internal/coldlog"

// moveCold is Move for a source that is cold and has not expired. It does not read the disk.
func (t *Tx) moveCold(db int, k Key, toDB int, to Key) error {
	s := t.s
	_, stub := s.lookup(db, k)
	a, access := stub.addr(), stub.Access()
	v, _ := stub.reshaped(0)
	v.Bytes = stubValue{addr: a, owned: stub.coldOwned(), renamed: true, hash: stub.recordHash(k.Hash)}.encode(nil)

	// The target is a plain item until its flag is set. Observers of sizes must not be left with that size.
	_, _, old := t.find(toDB, to)
	t.beforeChange(toDB, to, old, Replaced)
	if err := t.Put(toDB, to, v); err != nil {
		return err
	}
	_, target := s.lookup(toDB, to)
	target.b[1] |= isCold
	target.setAccess(access)
	s.tier.log.Reassign(a, coldlog.Owner{Hash: to.Hash, Space: uint32(s.dbs[toDB].Load().at + s.placeOf(to.Hash)&int(s.slots))})

	p, stub := s.lookup(db, k)
	t.beforeMove(db, k, stub, toDB, to)
	t.deleted(k.Hash)
	s.removeWith(s.space(db, k), &p, stub, func(Item) {}) // the record is the target's
	return nil
}
