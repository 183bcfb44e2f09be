//go:build linux

package records

import "testing"

func TestHasReached(t *testing.T) {
	final := MemberState{Role: MemberFenced, Applied: true, Shards: map[string]ShardState{"0001": {ReplID: "a", Offset: 100, Slots: "0-9"}}}
	for has, want := range map[ShardState]bool{
		{ReplID: "a", Offset: 100, Slots: "0-4,5-9"}:                            true,
		{ReplID: "a", Offset: 99, Slots: "0-9"}:                                 false,
		{ReplID: "a", Offset: 100, Slots: "0-4"}:                                false,
		{ReplID: "b", Offset: 200, Slots: "0-9"}:                                false,
		{ReplID: "b", Offset: 200, FormerID: "a", FormerEnd: 100, Slots: "0-9"}: true,
		{ReplID: "b", Offset: 200, FormerID: "a", FormerEnd: 99, Slots: "0-9"}:  false,
	} {
		secondary := MemberState{Role: MemberSecondary, Applied: true, Shards: map[string]ShardState{"0001": has}}
		if got := secondary.HasReached(final); got != want {
			t.Errorf("%+v: %t", has, got)
		}
		if writable := (MemberState{Role: MemberPrimary, Applied: true, Shards: final.Shards}); secondary.HasReached(writable) {
			t.Errorf("%+v has reached the end of a member that accepts writes", has)
		}
	}
}
