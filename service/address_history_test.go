//go:build linux

package service

import (
	"fmt"
	"slices"
	"testing"
)

func TestReleasedAddressesAreUsedLast(t *testing.T) {
	s := newPaper(t)
	var err error
	if s.pool, err = newPool("127.98.0.0/28"); err != nil { // 14 addresses: four groups of three, and two more
		t.Fatal(err)
	}
	create := func(id string) []string {
		t.Helper()
		c := &cache{ID: id, Group: true, Engine: engineRedis, Port: 6379}
		if err := s.addShards(c, &layout{shards: 1, replicas: []int{0}, zones: make([][]string, 1)}); err != nil {
			t.Fatal(err)
		}
		if err := s.reclaimAddresses(c); err != nil {
			t.Fatal(err)
		}
		if clear(s.pool.offered); s.groups.put(id, c) != nil {
			t.Fatal("the record cannot be written")
		}
		return c.addresses()[:3]
	}
	remove := func(id string) {
		t.Helper()
		if err := s.drop(s.groups.rows[id]); err != nil {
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
	if left := s.released.rows["replication-group-first"].Roles; len(left) != 2 {
		t.Errorf("still reserved for the first name: %v", left)
	}
}
