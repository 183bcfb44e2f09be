//go:build linux

// NodeGroupIds: callers may choose the numbers of new shards.

package actions

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

const lastShardNumber = 9999

// newShardIDs returns the IDs of count new shards. requested has the caller's choices for the first ones, with "" for
// any. The others get the numbers after the highest existing one.
func newShardIDs(existing []*records.Shard, count int, requested []string) ([]string, error) {
	taken, last := map[int]bool{}, 0
	for _, sh := range existing {
		n, _ := strconv.Atoi(sh.ID) // stored IDs are numeric
		taken[n], last = true, max(last, n)
	}
	ids := make([]string, count)
	for i, text := range requested {
		if text == "" {
			continue
		}
		n, err := strconv.ParseUint(text, 10, 16)
		if err != nil || len(text) > 4 {
			return nil, api.InvalidParameterValueException.New("A NodeGroupId must have 1 to 4 digits, not %q", text)
		}
		if taken[int(n)] {
			return nil, api.InvalidParameterValueException.New("Two node groups would have the NodeGroupId %04d", n)
		}
		taken[int(n)], ids[i] = true, fmt.Sprintf("%04d", n)
	}
	for i := slices.Index(ids, ""); i >= 0; i = slices.Index(ids, "") {
		if last = last%lastShardNumber + 1; !taken[last] {
			taken[last], ids[i] = true, fmt.Sprintf("%04d", last)
		}
	}
	return ids, nil
}

// nameShards assigns the shard IDs of a new group. Without cluster mode, the only shard is 0001.
func (l *layout) nameShards(in *api.CreateReplicationGroupInput) (err error) {
	var requested []string
	for _, g := range in.NodeGroupConfiguration {
		if l.cluster || in.SnapshotName == "" { // the shard of a snapshot may have had another number
			requested = append(requested, g.NodeGroupId)
		}
	}
	if l.ids, err = newShardIDs(nil, l.shards, requested); err == nil && !l.cluster && l.ids[0] != "0001" {
		return api.InvalidParameterValueException.New("Without cluster mode the NodeGroupId must be 0001, not %s", l.ids[0])
	}
	return err
}

func (l *layout) shardID(i int) string {
	if l.ids == nil {
		return fmt.Sprintf("%04d", i+1)
	}
	return l.ids[i]
}
