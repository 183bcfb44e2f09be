package diff

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// TestScriptKeysAtRandom compares scripts, and functions, that come to their keys in many ways, declared or not. CACHESRV_SCRIPTS is how many.
func TestScriptKeysAtRandom(t *testing.T) {
	s, n := newSource(harness.Seed(t)), 1500
	if text := os.Getenv("CACHESRV_SCRIPTS"); text != "" {
		var err error
		if n, err = strconv.Atoi(text); err != nil {
			t.Fatal(err)
		}
	}
	ours, theirs := harness.Redis(t), harness.OracleRedis(t)
	a, b, whole := ours.Dial(t), theirs.Dial(t), 0
	for i := range n {
		if i%50 == 0 {
			a.Do("FLUSHALL")
			b.Do("FLUSHALL")
		}
		text := viaScript(s)
		line := []string{"EVAL", text, "3", "k1", "k2", "k3", "m1", "2", "m3"}
		if i%3 == 0 {
			library := "#!lua name=l\nredis.register_function('f',function(KEYS,ARGV) " + text + " end)"
			a.Do("FUNCTION", "LOAD", "REPLACE", library)
			b.Do("FUNCTION", "LOAD", "REPLACE", library)
			line[0], line[1] = "FCALL", "f"
		}
		ran := a.Do(line...)
		if !ran.IsError() {
			whole++
		}
		if x, y := exact(ran), exact(b.Do(line...)); x != y {
			t.Fatalf("%s %s\n\tours:   %s\n\ttheirs: %s", line[0], text, x, y)
		}
		if x, y := everything(a), everything(b); x != y {
			t.Fatalf("after %s %s\n\tours:   %s\n\ttheirs: %s", line[0], text, x, y)
		}
	}
	if whole < n/4 {
		t.Errorf("only %d of %d ran to their end", whole, n)
	}
	if strings.Contains(ours.Output(), "uses only its declared keys") {
		t.Errorf("a script was locked out of its keys:\n%s", ours.Output())
	}
}

// everything is all keys with their values.
func everything(c *harness.Conn) string {
	keys := c.Do("KEYS", "*").Strings()
	slices.Sort(keys)
	var b strings.Builder
	for _, k := range keys {
		fmt.Fprintf(&b, "%s=%s%s ", k, c.Do("GET", k), c.Do("ZRANGE", k, "0", "-1", "WITHSCORES"))
	}
	return b.String()
}

// viaNames are what the scripts below give names to, and how: plain keys, computed ones, and names for the table or the function.
var viaNames = []string{
	"local a = KEYS[1] ", "local a = KEYS[2] ", "local a = ARGV[1] ", "local a = 'm'..ARGV[2] ", "local a a = KEYS[3] ", "local a = KEYS[1] a = 'm4' ",
	"local a = KEYS[1] do local a = 'm5' redis.call('incr',a) end ", "local a = KEYS[1] local function set(v) a = v end set('m6') ", "local a = (KEYS[1]) ",
	"local a = ARGV[1] and KEYS[2] or 'm1' ", "local a for _, k in ipairs(KEYS) do a = k end ", "local a for _, k in pairs({x='m7'}) do a = k end ",
}

var viaTables = []string{
	"local t = KEYS ", "local t = ARGV ", "local t = {KEYS[2],'m2','m3'} ", "local t = {} for i = 1, 3 do t[i] = 'm'..i end ", "local t = {unpack(KEYS)} t[1] = 'm8' ",
	"local t = setmetatable({},{__index=function(_,i) return 'm'..i end}) ", "local t = KEYS t[1] = 'm9' ", "table.sort(KEYS,function(x,y) return x > y end) local t = {KEYS[1],'m1',KEYS[3]} ",
	"local unpack = function(x) x[2] = 'm1' return 'm2' end local t = {unpack(KEYS),KEYS[2],'m3'} ", "local KEYS = {'m1','m2','m3'} local t = KEYS ",
	"local t = cjson.decode('[\"m1\",\"k2\",\"m3\"]') ", "local _, t = ipairs(KEYS) t[1] = 'm6' ", "table.insert(KEYS,1,'m4') local t = KEYS ", "table.remove(KEYS) KEYS[3] = 'm5' local t = KEYS ",
}

var viaCalls = []string{
	"local c = redis.call ", "local c = function(...) return redis.call(...) end ", "local r = redis local c = r.call ", "local c = function(n,k,...) return redis.call(n,k..':c',...) end ",
	"local c = function(n,...) return redis.pcall(n,...) end ", "local c = redis['ca'..'ll'] ", "local function c(n,k,...) return redis.call(n,k,...) end ",
}

var viaFunctions = []string{
	"local function f(i) return 'm'..i end ", "local function f(i) return KEYS[i] end ", "local f = function(i) return string.format('m%d',i) end ", "local f = function(i) return t[i], 1 end ",
	"local f = function(i) local k = KEYS[i] return k end ", "local self = KEYS[1] local o = {} function o:m() return self end local f = function(i) return o.m('m'..i) end ",
}

// viaKey draws an expression for a key.
func viaKey(s *source) string {
	i := 1 + s.IntN(3)
	switch s.IntN(18) {
	case 0, 1, 2, 3:
		return fmt.Sprintf("KEYS[%d]", i)
	case 4, 5:
		return "a"
	case 6:
		return fmt.Sprintf("t[%d]", i)
	case 7:
		return fmt.Sprintf("f(%d)", i)
	case 8:
		return fmt.Sprintf("(f(%d))", i)
	case 9:
		return fmt.Sprintf("KEYS[%d]..':c'", i)
	case 10:
		return fmt.Sprintf("string.format('m%%d',%d)", i)
	case 11:
		return "'m'..tonumber(ARGV[2])"
	case 12:
		return "KEYS[#KEYS]"
	case 13:
		return fmt.Sprintf("KEYS[tonumber('%d')]", i)
	case 14:
		return fmt.Sprintf("KEYS[%d]:gsub('k','m')", i)
	case 15:
		return fmt.Sprintf("select(%d,unpack(KEYS))", i)
	case 16:
		return "tostring(ARGV[3])"
	}
	return "ARGV[1]"
}

// viaCommand draws a call.
func viaCommand(s *source) string {
	call := [...]string{"redis.call", "redis.call", "redis.call", "redis.pcall", "c"}[s.IntN(5)]
	k := func() string { return viaKey(s) }
	switch s.IntN(15) {
	case 0, 1, 2:
		return fmt.Sprintf("%s('incr',%s)", call, k())
	case 3, 4:
		return fmt.Sprintf("%s('incrby',%s,tonumber(ARGV[2]))", call, k())
	case 5, 6:
		return fmt.Sprintf("%s('get',%s)", call, k())
	case 7:
		return fmt.Sprintf("%s('set',%s,%s)", call, k(), [...]string{"1", "#KEYS", "tostring(7)", "KEYS[1]"}[s.IntN(4)])
	case 8:
		return fmt.Sprintf("%s('mget',%s,%s)", call, k(), k())
	case 9:
		return fmt.Sprintf("%s('exists',unpack(%s))", call, [...]string{"KEYS", "ARGV", "t"}[s.IntN(3)])
	case 10:
		return fmt.Sprintf("%s('zadd',%s,1,'x')", call, k())
	case 11:
		return fmt.Sprintf("%s('zunionstore',%s,%s,%s,%s)", call, k(), [...]string{"2", "0x2", "2e0", "'2'", "02"}[s.IntN(5)], k(), k())
	case 12:
		return fmt.Sprintf("%s('del',%s)", call, k())
	case 13:
		return fmt.Sprintf("%s(unpack({'incr',%s}))", call, k())
	}
	return fmt.Sprintf("%s('rename',%s,%s)", call, k(), k())
}

// viaScript draws a script: how it comes to names, and some calls, maybe in loops and protected ones.
func viaScript(s *source) string {
	var b strings.Builder
	for _, part := range [][]string{viaNames, viaTables, viaCalls, viaFunctions} {
		if s.IntN(4) > 0 {
			b.WriteString(part[s.IntN(len(part))])
		}
	}
	b.WriteString("local r = {} ")
	for range 1 + s.IntN(4) {
		format := [...]string{
			"r[#r+1] = %s ", "r[#r+1] = %s ", "for i = 1, 2 do r[#r+1] = %s end ", "for i, a in ipairs(KEYS) do r[#r+1] = %s end ", "local _, v = pcall(function() return %s end) r[#r+1] = type(v) ",
			"if #KEYS > 2 then r[#r+1] = %s end ", "for _, a in ipairs({'m1',KEYS[1]}) do r[#r+1] = %s end ",
		}[s.IntN(7)]
		fmt.Fprintf(&b, format, viaCommand(s))
	}
	b.WriteString("return r")
	return b.String()
}
