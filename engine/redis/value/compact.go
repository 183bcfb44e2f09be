// Which small collections are stored as compact listpacks.

package value

import (
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/pack"
)

// compactScores is the most members that a sorted set has in the compact form. Stepping back takes linear time there.
const compactScores = 16

// Compactable reports whether a packed value in the standard form should be stored in the compact form. Handles accept
// both forms, so values from older memory files need no conversion.
func Compactable(v *core.Value) bool {
	switch v.Type {
	case core.Hash:
		return v.Enc == hashPacked
	case core.Set:
		return v.Enc == SetPacked
	case core.SortedSet:
		return pack.Listpack(v.Bytes).Len() <= 2*compactScores
	}
	return false
}

// expand converts a compact sorted set to the standard form. On an error it is unchanged.
func (z *SortedSet) expand() error {
	err := z.tx.Repack(z.db, z.key, z.packed().AppendStandard(nil), packedScores)
	z.find()
	return err
}
