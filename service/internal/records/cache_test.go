//go:build linux

package records

import (
	"reflect"
	"testing"
)

// TestAlike: a group that is made of another one's data keeps that, even if the other one is following a server elsewhere.
func TestAlike(t *testing.T) {
	c := &Cache{ID: "shop", CacheSpec: CacheSpec{Engine: EngineRedis, Port: 6379}, CacheStatus: CacheStatus{Status: StatusModifying, Fresh: true, StagedData: "/old", StagedOn: "host"}, Operations: Operations{Migration: &MigrationSource{Host: "10.0.0.1"}, Reboot: []string{"shop-001"}, FailoverTest: "shop-001", Switchover: &Switchover{}, Enabling: true, FromSnapshot: "monday"}}
	if got, want := c.CopyAs("copy"), (&Cache{ID: "copy", CacheSpec: CacheSpec{Engine: EngineRedis, Port: 6379}, CacheStatus: CacheStatus{Status: StatusCreating}}); !reflect.DeepEqual(got, want) {
		t.Errorf("%+v", got)
	}
}
