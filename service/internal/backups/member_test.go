//go:build linux

package backups

import (
	"testing"

	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

func TestMemberIsNotSavedDuringAMigration(t *testing.T) {
	recorded := &records.Shard{ID: "0001", Slots: "0-99,100-100"}
	for info, ok := range map[string]bool{
		"global_slots:0-100\r\nglobal_foreign_keys:0": true,
		"global_slots:0-100\r\nglobal_foreign_keys:1": false,
		"global_slots:0-49\r\nglobal_foreign_keys:0":  false,
	} {
		if err := checkSlots(machine.ParseInfo("global_role:secondary\r\n"+info).Global, recorded); (err == nil) != ok {
			t.Errorf("%q: %v", info, err)
		}
	}
}
