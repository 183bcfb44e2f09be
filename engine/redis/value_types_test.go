// Tests of the type descriptors: each is complete, and no two conflict.

package redis

import (
	"testing"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

func TestTypeDescriptorsAreComplete(t *testing.T) {
	names, stored := map[string]bool{}, map[rdb.Type]bool{}
	types := command.NewTable(families()).Types
	for i := range core.Types {
		row := types.Of(core.Type(i))
		if row.Name == "" || names[row.Name] || row.Stored == rdb.None || stored[row.Stored] {
			t.Errorf("type %d: %q, stored as %d, says nothing or what another says", i, row.Name, row.Stored)
		}
		names[row.Name], stored[row.Stored] = true, true
		if row.Save == nil || row.Digest == nil || core.Type(i) != core.String && (row.Load == nil || row.Encodings == [4]string{}) {
			t.Errorf("%s: a part of the row is missing", row.Name)
		}
		if got := row.ID; got != core.Type(i) {
			t.Errorf("%s: read as type %d", row.Name, got)
		}
	}
}
