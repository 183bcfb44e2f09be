//go:build linux

package actions

import (
	"fmt"
	"slices"
	"testing"

	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
)

func TestReleasedAddressesAreUsedLast(t *testing.T) {
	s := statetest.New(t)
	var err error
	if s.Pool, err = state.NewPool("127.98.0.0/28"); err != nil { // 14 addresses: four groups of three, and two more
		t.Fatal(err)
	}
	create := func(id string) []string {
		t.Helper()
		c := &records.Cache{ID: id, Group: true, CacheSpec: records.CacheSpec{Engine: records.EngineRedis, Port: 6379}}
		if err := addShards(s, c, &layout{shards: 1, replicas: []int{0}, zones: make([][]string, 1)}); err != nil {
			t.Fatal(err)
		}
		if err := s.ReclaimAddresses(c); err != nil {
			t.Fatal(err)
		}
		if clear(s.Pool.Offered); s.Groups().Put(id, c) != nil {
			t.Fatal("the record cannot be written")
		}
		return c.Addresses()[:3]
	}
	remove := func(id string) {
		t.Helper()
		if err := s.RemoveCache(s.Groups().Rows[id]); err != nil {
			t.Fatal(err)
		}
	}
	shared := func(a, b []string) []string {
		return slices.DeleteFunc(slices.Clone(a), func(address string) bool { return !slices.Contains(b, address) })
	}
	first := create("first")
	for i := range 3 {
		remove("first")
		if other := create(fmt.Sprint("other", i)); len(shared(other, first)) > 0 {
			t.Fatalf("%v of %v went to another name", other, first)
		}
		if again := create("first"); !slices.Equal(again, first) {
			t.Fatalf("%v, then %v", first, again)
		}
	}
	remove("first")
	last := create("last")
	if len(shared(last, first)) != 1 {
		t.Fatalf("two addresses were free, and %v of %v are used again", last, first)
	}
	if left := s.Released().Rows["replication-group-first"].Roles; len(left) != 2 {
		t.Errorf("still reserved for the first name: %v", left)
	}
}
