package estimate

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/racing"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/memcached"
	"github.com/cachesrv/cachesrv/engine/redis"
)

// TestWeighsLikeAServer fills an engine by its own commands, with more keys in other shards, and compares.
func TestWeighsLikeAServer(t *testing.T) {
	racing.Alone(t)
	for _, test := range []struct {
		Data
		keys int
		add  func(name string) string // the request
	}{
		{Data{Engine: config.Redis, Type: "string", KeySize: 20, ValueSize: [2]int{100, 100}}, 150_000,
			func(name string) string { return words("SET", name, text(100)) }},
		{Data{Engine: config.Redis, Type: "string", KeySize: 16, ValueSize: [2]int{10, 10}, Expire: true}, 100_000,
			func(name string) string { return words("SET", name, text(10), "EX", "5000") }},
		{Data{Engine: config.Redis, Type: "hash", KeySize: 16, ValueSize: [2]int{20, 20}, Elements: 10}, 20_000, func(name string) string {
			list := []string{"HSET", name}
			for e := range 10 {
				list = append(list, fmt.Sprintf("%dfield0000", e), text(20))
			}
			return words(list...)
		}},
		{Data{Engine: config.Redis, Type: "zset", KeySize: 16, ValueSize: [2]int{16, 16}, Elements: 300}, 300, func(name string) string {
			list := []string{"ZADD", name}
			for e := range 300 {
				list = append(list, fmt.Sprintf("0.%d", 100_000+e*7919%900_000), fmt.Sprintf("member%010d", e))
			}
			return words(list...)
		}},
		{Data{Engine: config.Memcached, Type: "string", KeySize: 20, ValueSize: [2]int{300, 300}}, 50_000,
			func(name string) string { return "set " + name + " 0 0 300\r\n" + text(300) + "\r\n" }},
	} {
		estimated, err := test.Weigh()
		if err != nil {
			t.Fatal(err)
		}
		measured := measure(t, test.Engine, test.keys, func(i int) string {
			return test.add(fmt.Sprintf("%x", i) + strings.Repeat("k", test.KeySize-len(fmt.Sprintf("%x", i))))
		})
		if off := math.Abs(estimated/measured - 1); off > 0.03 {
			t.Errorf("%+v: estimated %.1f bytes a key, the server takes %.1f", test.Data, estimated, measured)
		}
	}
}

func text(n int) string { return strings.Repeat("abcdefghijklmnopqrstuvwxyz", n/26+1)[:n] }

func words(list ...string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "*%d\r\n", len(list))
	for _, w := range list {
		fmt.Fprintf(&b, "$%d\r\n%s\r\n", len(w), w)
	}
	return b.String()
}

// measure is the memory that so many requests add to a server of the usual shape, by key.
func measure(t *testing.T, of config.Engines, keys int, request func(i int) string) float64 {
	t.Helper()
	set := config.Defaults(of)
	set.Note("dir", t.TempDir())
	store, err := core.Open(core.Options{Shards: 16, NoActiveSweep: true})
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	var e engine.Engine
	if of == config.Redis {
		e, err = redis.New(store, set, hclog.NewNullLogger())
	} else {
		e, err = memcached.New(store, set, hclog.NewNullLogger())
	}
	if err != nil {
		t.Fatal(err)
	}
	defer e.Close()
	session := e.Open(&engine.Conn{ID: 1})
	w := &engine.Worker{Tx: store.NewTx()}
	before := store.Memory().Used
	for i := range keys {
		in := request(i)
		if n := session.Feed(w, []byte(in)); n != len(in) || len(w.Out) == 0 || w.Out[0] == '-' || w.Out[0] == 'E' {
			t.Fatalf("%q: took %d, answered %q", in[:min(len(in), 80)], n, w.Out)
		}
		w.Out = w.Out[:0]
	}
	return float64(store.Memory().Used-before) / float64(keys)
}

func TestPlans(t *testing.T) {
	for _, test := range []struct {
		load          Load
		shards, hosts int
		node          string
	}{
		{Load{Keys: 1e6, KeyBytes: 150, Spare: 0.2}, 1, 1, "cache.t4g.micro"},
		{Load{Keys: 20e6, KeyBytes: 600, Spare: 0.2, Replicas: 1}, 1, 2, "cache.r7g.xlarge"},
		{Load{Keys: 1e6, KeyBytes: 150, Requests: 400_000, Bytes: 200}, 1, 1, "cache.m7g.2xlarge"},
		{Load{Keys: 50e6, KeyBytes: 1100, Host: 16 << 30}, 5, 5, "cache.r7g.xlarge"},
		{Load{Keys: 1e9, KeyBytes: 500, Replicas: 2, Host: 256 << 30}, 6, 9, "cache.r7g.4xlarge"},
	} {
		p, err := test.load.Make()
		if err != nil {
			t.Fatal(err)
		}
		if p.Shards != test.shards || p.Hosts != test.hosts || p.Type.Name != test.node {
			t.Errorf("%+v: %+v", test.load, p)
		}
	}
	for _, bad := range []Load{{Keys: 1, KeyBytes: 1, Spare: 1}, {Keys: 1, KeyBytes: 1, Replicas: 9}, {Keys: 1e9, KeyBytes: 1000, Host: 1 << 30}, {Keys: 1e13, KeyBytes: 1000}} {
		if p, err := bad.Make(); err == nil {
			t.Errorf("%+v: no error but %+v", bad, p)
		}
	}
}
