// Tests of damaged payloads.

package vsets_test

import (
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/engine/redis/internal/types/typetest"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

func dump(t testing.TB, c *typetest.Client, key string) string {
	_, payload, _ := strings.Cut(must(t, c, "DUMP %s", key), "\n")
	return strings.TrimSuffix(payload, "\r\n")
}

// value serializes a module value whose fields are given as strings and integers.
func value(fields ...any) []byte {
	var w rdb.Writer
	w.BeginModule(rdb.ModuleType{Name: "vectorset"})
	for _, f := range fields {
		if text, ok := f.(string); ok {
			w.ModuleText([]byte(text))
		} else {
			w.ModuleUint(uint64(f.(int)))
		}
	}
	w.EndModule()
	return w.Out[1:]
}

func restore(c *typetest.Client, value []byte) string {
	return c.Do("RESTORE", "k", "0", string(rdb.Payload(rdb.KindModule2, value)), "REPLACE")
}

// pair has two linked elements with IDs of their own, the second in the node version that Redis writes.
func pair() []any {
	const one = 0x3f800000
	return []any{
		1, 2, 1 | 16<<8, 0, // 0 to 3
		"a", "\x7f", 6, 70, 0, 1, 32, 50, one, // 4 to 12
		"b", "\x81", 7, 50, 1 << 24, 1, 32, 70, 0, one, // 13 to 22
	}
}

func TestDamagedPayloadsAreRefused(t *testing.T) {
	c := typetest.New(t)
	if reply := restore(c, value(pair()...)); reply != "+OK\r\n" {
		t.Fatal(reply)
	}
	for what, change := range map[string]struct {
		at int
		to any
	}{
		"no dimensions": {0, 0}, "other dimensions": {0, 2}, "no elements": {1, 0}, "too many elements": {1, 1 << 30},
		"unknown type": {2, 3 | 16<<8}, "M too large": {2, 1 | 5000<<8}, "missing projection": {3, 1}, "unknown flag": {3, 4},
		"element out of range": {5, "\x80"}, "too many integers": {6, 1 << 30}, "repeated ID": {7, 50}, "missing layer": {8, 1},
		"too many links": {9, -1}, "link to itself": {11, 70}, "link to no element": {11, 51}, "repeated name": {13, "a"},
		"unknown node version": {17, 2 << 24},
	} {
		fields := pair()
		fields[change.at] = change.to
		if reply := restore(c, value(fields...)); reply != "-ERR Bad data format\r\n" {
			t.Errorf("%s: %q", what, reply)
		}
	}
	oneWay := append(pair()[:13], "b", "\x81", 5, 50, 0, 0, 32, 0)
	if reply := restore(c, value(oneWay...)); reply != "-ERR Bad data format\r\n" {
		t.Errorf("a link without its reverse: %q", reply)
	}
	c.Want("*1\r\n*1\r\n$1\r\nb\r\n", "VLINKS", "k", "a")
}

// Whatever loads can be searched, changed and saved.
func FuzzPayload(f *testing.F) {
	c := typetest.New(f)
	c.Store.SetMaxMemory(64 << 20)
	must(f, c, "CONFIG SET rdbcompression no")
	for i := range 12 {
		must(f, c, "VADD seed REDUCE 2 VALUES 3 %d 5 -1 e%d M 4 SETATTR {}", i, i)
	}
	_, seed, err := rdb.Unframe([]byte(dump(f, c, "seed")))
	if err != nil {
		f.Fatal(err)
	}
	f.Add(seed)
	f.Add(value(pair()...))
	f.Fuzz(func(t *testing.T, value []byte) {
		c := c.Second(t)
		if restore(c, value) != "+OK\r\n" {
			return
		}
		for _, request := range []string{"VSIM k ELE e1 EF 1 COUNT 1", "VADD k REDUCE 2 VALUES 3 1 2 3 e2 M 4", "VREM k e3", "VADD k VALUES 1 1 c"} {
			c.Do(words(request)...)
		}
		if c.Do("EXISTS", "k") == ":1\r\n" {
			must(t, c, "RESTORE k 0 %q REPLACE", dump(t, c, "k"))
		}
	})
}
