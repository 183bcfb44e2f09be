// Tests of BITFIELD: its arithmetic against big integers, its errors, and that refused operations leave the rest in place.

package redis

import (
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/core"
)

func TestBitfield(t *testing.T) {
	c := newRig(t, core.Options{}).client()
	for _, w := range []struct{ reply, line string }{
		{"*0\r\n", "bitfield k"},
		{"*0\r\n", "bitfield k overflow sat"},
		{"*2\r\n:0\r\n:0\r\n", "bitfield k get u8 0 get i64 #7"},
		{":0\r\n", "exists k"},
		{"*3\r\n:0\r\n:5\r\n:4\r\n", "bitfield k set u8 0 5 GET u8 0 IncrBy i5 #0 4"},
		{bulk("%"), "get k"},
		{"*1\r\n:37\r\n", "bitfield_ro k get u8 0"},
		{"*4\r\n:0\r\n:-56\r\n:127\r\n$-1\r\n", "bitfield k set i8 8 100 incrby i8 8 100 overflow sat incrby i8 8 500 overflow fail incrby i8 8 1"},
		{bulk("%\x7f"), "get k"},
		{"*1\r\n:0\r\n", "bitfield k set u63 #1 -1"},
		{":16\r\n", "strlen k"},
		{"*1\r\n:-1\r\n", "bitfield k get i63 #1"},
		{"*1\r\n:-9223372036854775808\r\n", "bitfield j incrby i64 0 -9223372036854775808"},
		{"*1\r\n:9223372036854775807\r\n", "bitfield j incrby i64 0 -1"},
	} {
		c.want(w.reply, strings.Fields(w.line)...)
	}
	c.do("hello", "3")
	c.want("*1\r\n_\r\n", "bitfield", "j", "overflow", "fail", "incrby", "u1", "0", "2")
}

// TestBitfieldDirty: what was written counts, refused and equal values do not; growing does, so that copies of the value stay alike.
func TestBitfieldDirty(t *testing.T) {
	c := newRig(t, core.Options{}).client()
	for _, step := range []struct {
		line  string
		dirty int
	}{
		{"bitfield k set u8 0 7 incrby u8 0 1", 2}, {"bitfield k set u8 0 8", 0}, {"bitfield k get u8 0", 0},
		{"bitfield k overflow fail incrby u8 0 255", 0}, {"bitfield k overflow fail incrby u8 #9 256", 1}, {"bitfield k set u8 #9 0", 0},
	} {
		c.do(strings.Fields(step.line)...)
		if c.Dirty != step.dirty {
			t.Errorf("%s: %d changes, want %d", step.line, c.Dirty, step.dirty)
		}
	}
	c.want(":10\r\n", "strlen", "k")
}

// TestR17Bitfield: nothing is written before all arguments make sense.
func TestR17Bitfield(t *testing.T) {
	c := newRig(t, core.Options{}).client()
	const noType = "-ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.\r\n"
	const noPlace = "-ERR bit offset is not an integer or out of range\r\n"
	const noInt, syntax = "-ERR value is not an integer or out of range\r\n", "-ERR syntax error\r\n"
	for _, w := range []struct{ reply, line string }{
		{noType, "get u64 0"}, {noType, "get i65 0"}, {noType, "get u0 0"}, {noType, "get u-1 0"}, {noType, "get U8 0"}, {noType, "get u 0"},
		{noType, "get 8 0"}, {noType, "get i9223372036854775808 0"}, {noType, "get u08 0"},
		{noPlace, "get u8 -1"}, {noPlace, "get u8 4294967296"}, {noPlace, "get u8 #536870912"}, {noPlace, "get u8 #2305843009213693952"},
		{noPlace, "get u8 #9223372036854775807"}, {noPlace, "get u8 #"}, {noPlace, "get u8 ##1"}, {noPlace, "get u8 nan"},
		{noInt, "set u8 0 9223372036854775808"}, {noInt, "incrby u8 0 1.5"}, {noInt, "set u8 0 inf"},
		{syntax, "get u8"}, {syntax, "set u8 0"}, {syntax, "overflow"}, {syntax, "nosuch u8 0"}, {syntax, "get u8 0 get"},
		{"-ERR Invalid OVERFLOW type specified\r\n", "overflow up incrby u8 0 1"},
	} {
		c.want(w.reply, append([]string{"bitfield", "k", "set", "u8", "0", "1"}, strings.Fields(w.line)...)...)
		c.want(":0\r\n", "exists", "k")
	}
	c.want("-ERR BITFIELD_RO only supports the GET subcommand\r\n", "bitfield_ro", "k", "get", "u8", "0", "set", "u8", "0", "1")
	c.want(syntax, "bitfield_ro", "k", "set", "u8", "0", "1", "x")
	c.want(":0\r\n", "exists", "k")
}
