// Control over the pauses of a search, for the external tests.

package vsets

import (
	"testing"
	"time"
)

// PauseAlways makes searches pause at every opportunity, and call during instead of sleeping, until the test ends.
func PauseAlways(t *testing.T, during func()) {
	slice, pause := searchSlice, searchPause
	t.Cleanup(func() { searchSlice, searchPause = slice, pause })
	searchSlice, searchPause = -time.Hour, during
}
