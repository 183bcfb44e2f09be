// The cost of a plan, with made-up round prices.

package estimate

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/cachesrv/cachesrv/service/nodetype"
)

func TestCost(t *testing.T) {
	path := filepath.Join(t.TempDir(), "prices.csv")
	if err := os.WriteFile(path, []byte("item,price,engine,term,upfront\ncache.a,2\ncache.a,1,redis,3,360\nbackup,10,redis\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	prices, err := nodetype.ReadPrices(path)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		nodeType, engine string
		snapshots        int
		want             string
	}{
		{"cache.a", "redis", 3, "&{ 2935 2920 15 [{3 Partial Upfront 1495}]} <nil>"},
		{"cache.a", "memcached", 0, "&{ 2920 2920 0 []} <nil>"},
		{"cache.a", "valkey", 1, "<nil> no price for the item backup"},
		{"cache.b", "redis", 0, "<nil> no price for cache.b with redis, which this cache needs"},
	} {
		if got := fmt.Sprint(Plan{Data: 1 << 29, Nodes: 2, Type: NodeType{Name: c.nodeType}}.Cost(prices, c.engine, c.snapshots)); got != c.want {
			t.Errorf("%+v: %s", c, got)
		}
	}
}
