//go:build linux

package records

import (
	"reflect"
	"testing"
)

// TestCopyAs: a copy inherits no operation in progress, such as a migration that would overwrite its data.
func TestCopyAs(t *testing.T) {
	c := &Cache{ID: "shop", CacheSpec: CacheSpec{Engine: EngineRedis, Port: 6379}, CacheStatus: CacheStatus{Status: StatusModifying, Fresh: true, StagedData: "/old", StagedOn: "host"}, Operations: Operations{Migration: &MigrationSource{Host: "10.0.0.1"}, Reboot: []string{"shop-001"}, FailoverTest: "shop-001", Switchover: &Switchover{}, Enabling: true, FromSnapshot: "monday"}}
	if got, want := c.CopyAs("copy"), (&Cache{ID: "copy", CacheSpec: CacheSpec{Engine: EngineRedis, Port: 6379}, CacheStatus: CacheStatus{Status: StatusCreating}}); !reflect.DeepEqual(got, want) {
		t.Errorf("%+v", got)
	}
}
