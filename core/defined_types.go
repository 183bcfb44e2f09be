// Defined types: data types that the store's user adds to the built-in ones.

package core

import (
	"fmt"
	"math/bits"
	"strconv"
	"sync/atomic"
)

// TypeLimit is how many types an item header can tell apart. The numbers from Types on are for DefineType.
const TypeLimit = 64

// MaxTypes is how many types fit into the low bits of the header, which is all that memory files before format 6 use.
//
// Deprecated: Use TypeLimit.
const MaxTypes = 16

// typeTable is what a store knows about types. Only used changes once the store is in use.
type typeTable struct {
	structures [TypeLimit]Structure
	defined    uint64        // bit n: DefineType was called for type n
	resident   uint64        // bit n: KeepResident was called for type n
	used       atomic.Uint64 // bit n: an item of defined type n has been stored, by this process or in the memory file
}

// DefineType adds a type before the store is used, and before Begin. bodies is the zero Structure if its items never
// own blocks. The number is stored in memory files, so it must mean the same in every version.
func (s *Store) DefineType(t Type, bodies Structure) {
	if int(t) < Types || t >= TypeLimit {
		panic("core: type number " + strconv.Itoa(int(t)) + " cannot be defined")
	}
	s.types.structures[t] = bodies
	s.types.defined |= 1 << t
}

// KeepResident exempts a type from data tiering, before the store is used.
func (s *Store) KeepResident(t Type) { s.types.resident |= 1 << t }

// CheckTypes reports a memory file that may hold items of a type that has not been defined. Such a store must not be
// used, because it cannot free or move them.
func (s *Store) CheckTypes() error {
	if unknown := s.types.used.Load() &^ s.types.defined; unknown != 0 {
		return fmt.Errorf("core: the memory file holds values of type number %d, which this version does not support", bits.TrailingZeros64(unknown))
	}
	return nil
}

func (tt *typeTable) use(t Type) {
	if bit := tt.defined & (1 << t); tt.used.Load()&bit != bit {
		tt.used.Or(bit)
	}
}
