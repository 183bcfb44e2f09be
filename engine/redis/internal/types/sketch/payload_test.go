// Tests of serialized values: other servers' formats, and damaged ones.

package sketch_test

import (
	"encoding/binary"
	"encoding/hex"
	"math"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/engine/redis/internal/types/typetest"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

func framed(value []byte) string { return string(rdb.Payload(rdb.KindModule2, value)) }

// module serializes a module value from integers, doubles and strings.
func module(name string, version int, fields ...any) string {
	var w rdb.Writer
	w.BeginModule(rdb.ModuleType{Name: name, Version: version})
	for _, field := range fields {
		switch field := field.(type) {
		case int:
			w.ModuleInt(int64(field))
		case float64:
			w.ModuleDouble(field)
		case string:
			w.ModuleText([]byte(field))
		}
	}
	w.EndModule()
	return framed(w.Out[1:])
}

// Redis 8.8 wrote these. It cuts an item at a zero byte, stores pointers, and omits a digest's only centroid.
func TestPayloadsOfRedis(t *testing.T) {
	c := typetest.New(t)
	for key, text := range map[string]string{
		"k": "814e8a4af9360f100002030204020104cdccccccccccec3f05c316200cb699b32405000000fbfc6963022007e0050001000005c32f4048010000e00d0004" +
			"b699b32405201a0778d35aad177f0000400b400004fbfc69630320080070a0170002200b2000000005010005066170706c65000502610000",
		"t": "814c3212f9360f100004000000000000594004000000000000044004000000000000044002426202000201020004000000000000000004000000000000f03f00",
	} {
		value, _ := hex.DecodeString(text)
		c.Want("+OK\r\n", "RESTORE", key, "0", framed(value))
	}
	c.Want("*4\r\n$5\r\napple\r\n:5\r\n$1\r\na\r\n:2\r\n", "TOPK.LIST", "k", "WITHCOUNT")
	c.Want("*1\r\n$3\r\n2.5\r\n", "TDIGEST.QUANTILE", "t", "0.5")
}

// valkeyBitmap has the items a, apple, 12345678 and a-rather-long-item-name. The Rust library that Valkey uses made it.
const valkeyBitmap = "\x01\x0c\x00\x00\x00\x00\x00\x00\x00\x07\x00\x00\x000123456789abcdefghijklmnopqrstuv" +
	"\x8a\x42\x80\x41\x0c\xb0\x80\x08\x21\x02\x66\x10"

func TestPayloadsOfValkey(t *testing.T) {
	c := typetest.New(t)
	current := module("bloomfltr", 1, 1, 2, 0.01, 0.5, 1, 10, 4, valkeyBitmap)
	c.Want("+OK\r\n", "RESTORE", "current", "0", current)
	c.Want("+OK\r\n", "RESTORE", "bitmap-first", "0", module("bloomfltr", 1, 1, 2, 0.01, 0.5, 1, valkeyBitmap, 10, 4))
	must(t, c, "CONFIG SET rdbcompression no", "BF.INSERT replicated CAPACITY 10 ERROR 0.01 TIGHTENING 0.5 "+
		"SEED 0123456789abcdefghijklmnopqrstuv EXPANSION 2 ITEMS a apple 12345678 a-rather-long-item-name")
	for _, key := range []string{"current", "bitmap-first", "replicated"} {
		c.Want("*2\r\n:1\r\n:0\r\n", "BF.MEXISTS", key, "apple", "pear")
		if got := unframed(c.Do("DUMP", key)); got != current[:len(current)-10] {
			t.Errorf("%s: DUMP returned %q", key, got)
		}
	}
}

func TestOldVersions(t *testing.T) {
	c, zeroes := typetest.New(t), strings.Repeat("\x00", 16)
	for key, payload := range map[string]string{
		"BF0": module("MBbloom--", 0, 0, 1, 10, 0.01, 7, 9.585, zeroes[:12], 0),
		"BF1": module("MBbloom--", 1, 0, 1, 13, 0.01, 7, 9.585, 128, 7, zeroes, 0),
		"BF3": module("MBbloom--", 3, 0, 1, 4, 13, 0.01, 7, 9.585, 128, 7, zeroes, 0),
		"CF3": module("MBbloomCF", 3, 1, 8, 0, zeroes),
	} {
		c.Want("+OK\r\n", "RESTORE", key, "0", payload)
		must(t, c, key[:2]+".INSERT "+key+" ITEMS item{40}")
		c.Want("*40\r\n"+strings.Repeat(":1\r\n", 40), words(key[:2]+".MEXISTS "+key+" item{40}")...)
	}
}

func TestInconsistentPayloadsAreRefused(t *testing.T) {
	c, zeroes := typetest.New(t), strings.Repeat("\x00", 24)
	for name, payload := range map[string]string{
		"bloom, newer version":    module("MBbloom--", 5, 0, 1, 5, 2, 6, 0.01, 7, 9.585, 64, 0, zeroes[:8], 0),
		"bloom, no layers":        module("MBbloom--", 4, 0, 0, 5, 2),
		"bloom, missing layers":   module("MBbloom--", 4, 0, 1<<60, 5, 2),
		"bloom, short bitmap":     module("MBbloom--", 4, 0, 1, 5, 2, 6, 0.01, 7, 9.585, 128, 0, zeroes[:8], 0),
		"bloom, large modulus":    module("MBbloom--", 4, 0, 1, 5, 2, 6, 0.01, 7, 9.585, 64, 7, zeroes[:8], 0),
		"bloom, endless hashes":   module("MBbloom--", 4, 0, 1, 5, 2, 6, 0.01, 693147181, 1e9, 64, 0, zeroes[:8], 0),
		"bloom, wrong total":      module("MBbloom--", 4, 3, 1, 5, 2, 6, 0.01, 7, 9.585, 64, 0, zeroes[:8], 0),
		"valkey, short bitmap":    module("bloomfltr", 1, 1, 2, 0.01, 0.5, 1, 10, 4, valkeyBitmap[:50]),
		"cuckoo, short table":     module("MBbloomCF", 4, 1, 8, 0, 0, 2, 20, 1, 8, zeroes[:15]),
		"cms, wrapping size":      module("CMSk-TYPE", 0, 1<<62, 4, 0, ""),
		"cms, no width":           module("CMSk-TYPE", 0, 0, 4, 0, ""),
		"topk, unterminated item": module("TopK-TYPE", 0, 1, 1, 1, 0.9, zeroes[:8], zeroes, "a"),
		"topk, short heap":        module("TopK-TYPE", 0, 2, 1, 1, 0.9, zeroes[:8], zeroes, "\x00", "\x00"),
		"tdigest, wrong capacity": module("TDIS-TYPE", 0, 1.0, 0.0, 0.0, 99, 0, 0, 0, 0.0, 0.0),
		"tdigest, wrong weight":   module("TDIS-TYPE", 0, 1.0, 0.0, 0.0, 16, 1, 0, 0, 5.0, 0.0, 0.0, 1.0),
	} {
		if reply := c.Do("RESTORE", "k", "0", payload, "REPLACE"); reply != "-ERR Bad data format\r\n" {
			t.Errorf("%s: %q", name, reply)
		}
	}
}

// FuzzValue offers bytes as a module value and as the first chunk of a filter. Whatever is accepted must work with
// every command, and survive DUMP and RESTORE afterwards.
func FuzzValue(f *testing.F) {
	current := &struct{ testing.TB }{f} // the engine outlives the test of each input
	c := typetest.New(current)
	must(f, c, "BF.INSERT 0 CAPACITY 2 ITEMS a b c", "BF.INSERT 1 CAPACITY 2 TIGHTENING 0.5 ITEMS a b c",
		"CF.INSERT 2 CAPACITY 4 ITEMS item{6}", "CMS.INITBYDIM 3 3 2", "TOPK.RESERVE 4 2 2 2 0.9", "TOPK.ADD 4 a bb",
		"TDIGEST.CREATE 5 COMPRESSION 2", "TDIGEST.ADD 5 #{20}")
	for _, key := range strings.Fields("0 1 2 3 4 5") {
		f.Add([]byte(unframed(c.Do("DUMP", key))[1:]))
	}
	for _, request := range []string{"BF.SCANDUMP 0 0", "CF.SCANDUMP 2 0"} {
		f.Add([]byte(strings.TrimSuffix(strings.SplitN(c.Do(words(request)...), "\r\n", 4)[3], "\r\n")))
	}
	c.Store.SetMaxMemory(c.Store.Memory().Used + 4<<20)
	uses := []string{
		"BF.MADD k item{9}", "BF.DEBUG k", "BF.INFO k MAXSCALEDCAPACITY", "BF.SCANDUMP k 1", "BF.LOADCHUNK k 3 ab",
		"CF.INSERT k ITEMS item{9}", "CF.DEL k item1", "CF.COMPACT k", "CF.SCANDUMP k 1", "CF.LOADCHUNK k 3 ab",
		"CMS.INCRBY k a 1", "CMS.MERGE k 2 k k", "TOPK.ADD k item{9}", "TOPK.LIST k", "TOPK.COUNT k a",
		"TDIGEST.QUANTILE k 0 0.5 1", "TDIGEST.RANK k 0 9", "TDIGEST.ADD k #{20}", "TDIGEST.MERGE k 1 k", "TDIGEST.TRIMMED_MEAN k 0 1",
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		current.TB = t
		for _, create := range [][]string{
			{"RESTORE", "k", "0", framed(data)}, {"BF.LOADCHUNK", "k", "1", string(data)}, {"CF.LOADCHUNK", "k", "1", string(data)},
		} {
			if c.Do("FLUSHALL"); c.Do(create...) != "+OK\r\n" {
				continue
			}
			for _, request := range uses {
				if c.Do(words(request)...) == "" {
					t.Fatalf("%s: no reply", request)
				}
			}
			value := []byte(unframed(c.Do("DUMP", "k"))[1:])
			if reply := c.Do("RESTORE", "k", "0", framed(value), "REPLACE"); reply != "+OK\r\n" && !strings.HasPrefix(reply, "-OOM") {
				t.Fatalf("restoring %q: %q", value, reply)
			}
		}
	})
}

func TestLoadFromValkeysAOF(t *testing.T) {
	c := typetest.New(t)
	data := binary.LittleEndian.AppendUint32([]byte{1}, 2)
	for _, x := range []float64{0.01, 0.5} {
		data = binary.LittleEndian.AppendUint64(data, math.Float64bits(x))
	}
	data = binary.LittleEndian.AppendUint64(append(data, 1), 1)
	data = append(binary.LittleEndian.AppendUint64(data, uint64(len(valkeyBitmap))), valkeyBitmap...)
	data = binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(data, 4), 10)
	must(t, c, "WATCH k")
	c.Want("+OK\r\n", "BF.LOAD", "k", string(data))
	c.Want("*2\r\n:1\r\n:0\r\n", "BF.MEXISTS", "k", "apple", "pear")
	c.Want(":4\r\n", "BF.CARD", "k")
	must(t, c, "MULTI")
	c.Want("*-1\r\n", "EXEC")
}
