//go:build campaign

// A serverless Memcached cache that is sharded while a client writes.

package service

import (
	"bytes"
	"strconv"
	"testing"
	"time"

	"github.com/bradfitz/gomemcache/memcache"
)

func TestServerlessMemcachedSharding(t *testing.T) {
	s := newService(t)
	s.kill()
	s.args = []string{"--serverless-shard-size=100mb"}
	s.start()
	c := s.serverlessMemcached("pages")
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	check(c.Set(&memcache.Item{Key: "count", Value: []byte("0")}))
	count := uint64(0)
	increment := func() {
		n, err := c.Increment("count", 1)
		if count++; err != nil || n != count {
			t.Fatalf("increment %d: %d, %v", count, n, err)
		}
	}
	keys, value := make([]string, 300), make([]byte, 500<<10)
	for i := range keys {
		keys[i] = "key:" + strconv.Itoa(i)
		check(c.Set(&memcache.Item{Key: keys[i], Value: value, Flags: uint32(i)}))
		increment()
	}
	for r := s.serverlessRecord("pages"); r.Status != "available" || len(r.Shards) < 2; r = s.serverlessRecord("pages") {
		increment()
		time.Sleep(5 * time.Millisecond)
	}
	items, err := c.GetMulti(keys)
	check(err)
	for i, key := range keys {
		if it := items[key]; it == nil || it.Flags != uint32(i) || !bytes.Equal(it.Value, value) {
			t.Fatalf("%s is missing or wrong", key)
		}
		check(c.Touch(key, 3600)) // the script is on every shard
	}
	check(c.FlushAll())
	if items, err = c.GetMulti(keys); err != nil || len(items) > 0 {
		t.Errorf("after flush_all: %d items, %v", len(items), err)
	}
}
