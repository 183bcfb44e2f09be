//go:build linux

// The link of a secondary is as bad as that of its worst shard.

package global

import (
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/records"
)

func TestLinkOfTheWorstShard(t *testing.T) {
	observed := records.MemberState{Role: records.MemberSecondary}
	if status, lag := linkIn(observed); status != "" || lag != nil {
		t.Errorf("without shards: %q, %v", status, lag)
	}
	observed.Shards = map[string]records.ShardState{"0001": {LinkUp: true, Lag: time.Second / 4}}
	if status, lag := linkIn(observed); status != "up" || *lag != 0.25 {
		t.Errorf("with one shard: %q, %v", status, *lag)
	}
	observed.Shards["0002"] = records.ShardState{Lag: time.Minute}
	if status, lag := linkIn(observed); status != "down" || *lag != 60 {
		t.Errorf("with a disconnected shard: %q, %v", status, *lag)
	}
}
