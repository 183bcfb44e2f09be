// Checks of compact listpacks for the model tests.

package value

import (
	"bytes"

	"github.com/cachesrv/cachesrv/core/pack"
)

// validPack is a deep Valid for both forms: a compact listpack must be exactly the conversion of a valid standard one.
func validPack(lp pack.Listpack) bool {
	if !lp.Compact() {
		return lp.Valid(true)
	}
	standard := pack.Listpack(lp.AppendStandard(nil))
	return standard.Valid(true) && bytes.Equal(standard.AppendCompact(nil), lp)
}
