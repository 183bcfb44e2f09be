//go:build linux

// Slot ranges, layouts and the progress of resharding.

package actions

import (
	"testing"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
)

func TestSlotsOfNodeGroups(t *testing.T) {
	for name, test := range map[string]struct {
		groups []string
		right  bool
	}{
		"shares":        {[]string{"0-8191", "8192-16383"}, true},
		"pieces":        {[]string{"0-99,16383", "100-16382"}, true},
		"one missing":   {[]string{"0-99", "101-16383"}, false},
		"one twice":     {[]string{"0-100", "100-16383"}, false},
		"beyond":        {[]string{"0-16384"}, false},
		"backwards":     {[]string{"16383-0"}, false},
		"no number":     {[]string{"0-16383,x"}, false},
		"none":          {[]string{""}, false},
		"below nothing": {[]string{"-5-16383"}, false},
	} {
		if err := eachSlotOnce(test.groups); (err == nil) != test.right {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestLayouts(t *testing.T) {
	two := []api.NodeGroupConfiguration{{Slots: "0-99", ReplicaCount: new(2)}, {Slots: "100-16383"}}
	l, err := layoutOf(&api.CreateReplicationGroupInput{NodeGroupConfiguration: two, ReplicasPerNodeGroup: new(1)}, false)
	if err != nil || l.slots[1] != "100-16383" || l.replicas[0] != 2 || l.replicas[1] != 1 || l.fewest() != 1 {
		t.Errorf("%+v, %v", l, err)
	}
	two[1].Slots = "99-16383"
	if _, err := layoutOf(&api.CreateReplicationGroupInput{NodeGroupConfiguration: two}, false); err == nil {
		t.Error("a slot is in two node groups")
	}
}

func TestResharding(t *testing.T) {
	c := statetest.Sharded(0, 0, 0)
	c.Unbalanced, c.Shards[0].Slots, c.Shards[1].Slots = true, "0-8191", "8192-16383"
	if c.Misplaced = c.MisplacedSlots(); c.Misplaced != 5460 || renderResharding(c).SlotMigration.ProgressPercentage != 0 {
		t.Errorf("%d, %+v", c.Misplaced, renderResharding(c).SlotMigration)
	}
	c.Shards[0].Slots, c.Shards[2].Slots = "2730-8191", "0-2729"
	if got := renderResharding(c).SlotMigration.ProgressPercentage; got != 50 {
		t.Errorf("half of them have moved: %v", got)
	}
	c.Unbalanced = false
	if renderResharding(c) != nil {
		t.Error("nothing moves")
	}
}
