//go:build linux

// The shards with which a restored cache starts.

package sizing

import (
	"fmt"
	"testing"
)

func TestInitialShards(t *testing.T) {
	for name, c := range map[string]struct {
		hosts                    []int64 // in megabytes, like the others
		data, shardSize, maximum int64
		want                     string
	}{
		"one shard":           {[]int64{8000}, 1000, 4000, 0, "1 of 1562"},
		"up to the maximum":   {[]int64{8000}, 1000, 4000, 1024, "1 of 1024"},
		"above a shard size":  {[]int64{8000}, 1000, 400, 0, "3 of 525"},
		"larger than a host":  {[]int64{1200, 1200, 1200, 1200}, 1000, 4000, 0, "2 of 788"},
		"without headroom":    {[]int64{3000}, 1000, 4000, 0, "1 of 1050"},
		"no room":             {[]int64{2000}, 1000, 4000, 0, ""},
		"no room for replica": {[]int64{8000, 100}, 1000, 4000, 0, ""},
	} {
		in := Cache{ShardSize: c.shardSize << 20, Max: c.maximum << 20, Free: map[string]int64{}}
		for i, free := range c.hosts {
			in.Free[fmt.Sprint(i)], in.FreeTotal = free<<20, in.FreeTotal+free<<20
		}
		got := ""
		if list := Initial(in, c.data<<20); list != nil {
			got = fmt.Sprintf("%d of %d", len(list), list[0].Limit>>20)
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
