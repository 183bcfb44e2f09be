// Tests of the commands, as transcripts.

package json_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/engine/redis/internal/types/typetest"
)

// compact drops the lengths of bulk strings from a reply, and joins its lines with spaces.
func compact(reply string) string {
	var lines []string
	for line := range strings.SplitSeq(strings.TrimSuffix(reply, "\r\n"), "\r\n") {
		if n, err := strconv.Atoi(strings.TrimPrefix(line, "$")); err != nil || line[0] != '$' {
			lines = append(lines, line)
		} else if n < 0 {
			lines = append(lines, "nil")
		}
	}
	return strings.Join(lines, " ")
}

// play runs a transcript. Each line is a command without spaces in its words, an arrow, and the compact reply.
func play(t *testing.T, c *typetest.Client, transcript string) {
	t.Helper()
	for line := range strings.Lines(strings.TrimSpace(transcript)) {
		request, want, _ := strings.Cut(strings.TrimSpace(line), " -> ")
		if got := compact(c.Do(strings.Fields(request)...)); got != want {
			t.Errorf("%s\n got %s\nwant %s", request, got, want)
		}
	}
}

func TestSetAndGet(t *testing.T) {
	play(t, typetest.New(t), `
		JSON.GET k -> nil
		JSON.SET k $.a 1 -> -ERR new objects must be created at the root
		JSON.SET k $ 1 XX -> nil
		JSON.SET k . {"a":1,"o":{"a":[2]}} NX -> +OK
		JSON.SET k $ 1 NX -> nil
		JSON.SET k $ 1 NX XX -> -ERR syntax error
		JSON.SET k $ {"a" -> -ERR unexpected end of input at line 1 column 5
		JSON.SET k $[ 1 -> -ERR Error occurred at position 2 of the path, expected one of the following: an index, a slice, a quoted name, '*' or a filter
		JSON.SET k $.a 5 NX -> nil
		JSON.SET k $.b 5 XX -> nil
		JSON.SET k $.b.c 5 -> nil
		JSON.SET k $.a.c 5 -> nil
		JSON.SET k $..b 5 -> -ERR wrong static path
		JSON.SET k $.o.a[1] 5 -> -ERR array index out of range
		JSON.SET k o["b"] "x" -> +OK
		JSON.GET k -> {"a":1,"o":{"a":[2],"b":"x"}}
		JSON.GET k $..a -> [1,[2]]
		JSON.GET k ..a -> 1
		JSON.GET k $.none -> []
		JSON.GET k .none -> -ERR Path does not exist
		JSON.GET k a o.b a -> {"a":1,"o.b":"x"}
		JSON.GET k a $.o.b none -> {"a":[1],"$.o.b":["x"],"none":[]}
		JSON.GET k INDENT _ NOESCAPE $.o.a NEWLINE / -> [/_[/__2/_]/]
		JSON.GET k SPACE -> -ERR wrong number of arguments for 'json.get' command
		JSON.GET k FORMAT EXPAND -> -ERR FORMAT argument is not supported on RESP2
		JSON.RESP k -> *5 +{ a :1 o *5 +{ a *2 +[ :2 b x
		JSON.TYPE k $.o.* -> *2 array string
		JSON.TYPE k .none -> nil
		JSON.OBJKEYS k $.* -> *2 nil *2 a b
		JSON.OBJLEN k -> :2
		JSON.OBJLEN k a -> -WRONGTYPE wrong type of path value - expected object
		JSON.OBJLEN none -> nil
		JSON.OBJKEYS none $ -> -ERR could not perform this operation on a key that doesn't exist
		JSON.SET k $..* 0 -> +OK
		JSON.GET k -> {"a":0,"o":0}
		TYPE k -> +ReJSON-RL
		SET s text -> +OK
		JSON.SET s $ 1 -> -WRONGTYPE Existing key has wrong Redis type
		JSON.MGET k s none $.a -> *3 [0] nil nil
		JSON.MGET k k .none -> *2 nil nil
		EXPIRE k 100 -> :1
		JSON.SET k $ [] -> +OK
		TTL k -> :100`)
}

func TestMSetAndMerge(t *testing.T) {
	play(t, typetest.New(t), `
		JSON.MSET a $ {} b $ -> -ERR wrong number of arguments for 'json.mset' command
		JSON.MSET a $ {} b $.x 1 -> -ERR new objects must be created at the root
		JSON.MSET a $ {} b $ nul -> -ERR expected value at line 1 column 1
		EXISTS a b -> :0
		JSON.MSET a $ {} b $ [1] -> +OK
		JSON.MSET a $.x 1 b $ {} b $[0] 2 a $.y {"y":{"z":1}} -> +OK
		JSON.MGET a b . -> *2 {"x":1,"y":{"y":{"z":1}}} {}
		JSON.MERGE a $ {"x":null,"n":{"m":null}} -> +OK
		JSON.MERGE a $..y {"z":null,"w":2} -> +OK
		JSON.MERGE a $.new {"kept":null} -> +OK
		JSON.MERGE a $.none.none 1 -> nil
		JSON.GET a -> {"y":{"y":{"w":2},"w":2},"n":{},"new":{"kept":null}}
		JSON.MERGE a $ 7 -> +OK
		JSON.MERGE a $ {"p":null,"q":1} -> +OK
		JSON.GET a -> {"q":1}`)
}

func TestDelAndClear(t *testing.T) {
	play(t, typetest.New(t), `
		JSON.DEL k -> :0
		JSON.SET k $ {"a":{"a":1},"l":[0,1,2,3,{"a":4}],"n":1.5,"s":"x","b":true} -> +OK
		JSON.DEL k $..a -> :2
		JSON.FORGET k $.l[3,1,1] -> :2
		JSON.DEL k $.none -> :0
		JSON.GET k -> {"b":true,"l":[0,2,{}],"n":1.5,"s":"x"}
		JSON.CLEAR k $..* -> :2
		JSON.CLEAR k $.* -> :0
		JSON.GET k -> {"b":true,"l":[],"n":0,"s":"x"}
		JSON.DEL k $.* -> :4
		EXISTS k -> :0
		JSON.SET k $ [1] -> +OK
		JSON.CLEAR k -> :1
		JSON.GET k -> []
		JSON.DEL k -> :1`)
}

func TestScalars(t *testing.T) {
	play(t, typetest.New(t), `
		JSON.SET k $ [9007199254740992,1.5,"é",true] -> +OK
		JSON.NUMINCRBY k $[*] 1 -> [9007199254740993,2.5,null,null]
		JSON.NUMMULTBY k $[1,0] 1024 -> -ERR numeric overflow
		JSON.NUMMULTBY k $[1] 1e308 -> -ERR result is not a number
		JSON.NUMINCRBY k $[0] 9223372036854775807 -> -ERR numeric overflow
		JSON.NUMINCRBY k $[0] "1" -> -ERR bad input number
		JSON.NUMINCRBY k [2] 1 -> -ERR Path does not exist or does not contains a number
		JSON.NUMMULTBY k [*] 2 -> 5.0
		JSON.SET k $[0] -2 -> +OK
		JSON.NUMPOWBY k $[0] 64 -> -ERR numeric overflow
		JSON.NUMPOWBY k $[0] 63 -> [-9223372036854775808]
		JSON.NUMMULTBY k $[0] -1 -> -ERR numeric overflow
		JSON.NUMINCRBY k $[0] -1 -> -ERR numeric overflow
		JSON.TOGGLE k $[2:] -> *2 nil :0
		JSON.TOGGLE k [3] -> true
		JSON.STRAPPEND k $[1:3] "\t" -> *2 nil :3
		JSON.STRAPPEND k $[2] 1 -> -WRONGTYPE wrong type of path value - expected string
		JSON.STRAPPEND k "x" -> -ERR Path does not exist or not a string
		JSON.STRLEN k [2] -> :3
		JSON.GET k -> [-9223372036854775808,5.0,"é\t",true]
		JSON.SET k $ 18446744073709551614 -> +OK
		JSON.NUMINCRBY k . 1 -> 18446744073709551615
		JSON.NUMINCRBY k . 1 -> -ERR numeric overflow
		JSON.SET k $ [0.1,3.14159,2049,"x",3.14159] FPHA fp16 -> +OK
		JSON.GET k -> [0.1,3.14,2048.0,"x",3.14159]
		JSON.SET k $ [0.123456789012] FPHA FP32 -> +OK
		JSON.GET k -> [0.12345679]
		JSON.SET k $ [65520] FPHA FP16 -> -ERR value out of range at line 1 column 6
		JSON.SET k $ [1] FPHA FP8 -> -ERR invalid FPHA type`)
}

func TestArrays(t *testing.T) {
	play(t, typetest.New(t), `
		JSON.SET k $ {"a":[],"o":{"a":[[1],3.0,3]},"n":0} -> +OK
		JSON.ARRAPPEND k $.* 1 2 -> *3 :2 nil nil
		JSON.ARRINSERT k $..a 3 0 -> -ERR index out of bounds
		JSON.ARRINSERT k ..a -1 {"x":1,"y":2} -> :4
		JSON.GET k $..a -> [[1,{"x":1,"y":2},2],[[1],3.0,{"x":1,"y":2},3]]
		JSON.ARRINDEX k $..a {"y":2,"x":1} -> *2 :1 :2
		JSON.ARRINDEX k o.a 3 -> :3
		JSON.ARRINDEX k o.a 3 0 -1 -> :-1
		JSON.ARRINDEX k o.a 3 99 -> :3
		JSON.ARRINDEX k n 3 -> -WRONGTYPE wrong type of path value - expected array
		JSON.ARRPOP k $.o..* 0 -> *8 [] 1 nil nil nil nil nil nil
		JSON.ARRPOP k a -99 -> 1
		JSON.ARRPOP k a x -> -ERR value is not an integer or out of range
		JSON.ARRTRIM k $..a -2 -1 -> *2 :2 :2
		JSON.ARRTRIM k a 5 9 -> :0
		JSON.ARRPOP k a -> nil
		JSON.ARRLEN k $.* -> *3 :0 nil nil
		JSON.ARRLEN k n -> -ERR Path does not exist or not an array
		JSON.GET k o.a -> [{"x":1,"y":2},3]`)
}

func TestRESP3(t *testing.T) {
	c := typetest.New(t)
	c.Do("HELLO", "3")
	play(t, c, `
		JSON.TYPE k -> *1 _
		JSON.SET k $ {"i":1,"f":1.5,"l":[true,"s",null]} -> +OK
		JSON.GET k l -> [true,"s",null]
		JSON.TYPE k $.* -> *1 *3 integer number array
		JSON.NUMINCRBY k $.* 1 -> *3 :2 ,2.5 _
		JSON.NUMINCRBY k i 1 -> *1 :3
		JSON.GET k FORMAT EXPAND $ -> *1 *1 %3 i :3 f ,2.5 l *3 #t s _
		JSON.GET k FORMAT EXPAND1 $.* f -> *2 *3 :3 ,2.5 [true,"s",null] *1 ,2.5
		JSON.GET k FORMAT STRINGS -> -ERR wrong reply format
		JSON.ARRPOP k FORMAT EXPAND $.l 0 -> *1 #t
		JSON.ARRPOP k FORMAT EXPAND l -> -ERR Legacy paths are supported only with FORMAT STRINGS
		JSON.RESP k $.f -> *1 ,2.5`)
}

func TestLimits(t *testing.T) {
	c, deep := typetest.New(t), strings.Repeat("[", 128)+strings.Repeat("]", 128)
	const tooDeep = "-ERR recursion limit exceeded: a document can be nested at most 128 levels deep\r\n"
	c.Want("+OK\r\n", "JSON.SET", "k", "$", deep)
	c.Want(tooDeep, "JSON.SET", "k", "$", "["+deep+"]")
	c.Want(tooDeep, "JSON.ARRAPPEND", "k", "$..*", "[]")
	c.Want(tooDeep, "JSON.MSET", "other", "$", "1", "k", "$[0]", deep)
	c.Want(tooDeep, "JSON.MERGE", "k", "$..*", "[[]]")
	c.Want("-ERR path is longer than 131072 bytes\r\n", "JSON.GET", "k", strings.Repeat("a", 200_000))
	c.Want("-ERR document would exceed the maximum size of 512 MB\r\n",
		"JSON.ARRAPPEND", "k", "$["+strings.Repeat("0,", 9999)+"0]", `"`+strings.Repeat("x", 60_000)+`"`)
	c.Want("$256\r\n"+deep+"\r\n", "JSON.GET", "k")
	c.Want(":0\r\n", "EXISTS", "other")
}

func TestLargeDocumentIsAccountedAndFreed(t *testing.T) {
	c := typetest.New(t)
	usage := func() int {
		n, err := strconv.Atoi(strings.Trim(c.Do("MEMORY", "USAGE", "k"), ":\r\n"))
		if err != nil {
			t.Fatal(err)
		}
		return n
	}
	c.Want("+OK\r\n", "JSON.SET", "k", "$", "{}")
	c.Want(":1\r\n", "EXPIRE", "k", "100")
	small, before := usage(), c.Store.Memory().Used
	for i := range 300 {
		c.Want("+OK\r\n", "JSON.SET", "k", fmt.Sprint("$.member", i), `"`+strings.Repeat("x", 100)+`"`)
	}
	if n, grown := usage(), c.Store.Memory().Used-before; n < 300*110 || n > 300*160 || int64(n-small) != grown {
		t.Errorf("MEMORY USAGE is %d, the store has grown by %d", n, grown)
	}
	play(t, c, `
		JSON.STRLEN k member299 -> :100
		JSON.CLEAR k -> :1
		TTL k -> :100`)
	if usage() != small || c.Store.Memory().Used != before {
		t.Errorf("%d bytes are left", c.Store.Memory().Used-before)
	}
}

func TestModuleAndCategory(t *testing.T) {
	c := typetest.New(t)
	for request, want := range map[string]string{"MODULE LIST": "name ReJSON ver :80800", "INFO modules": "module:name=ReJSON,ver=80800",
		"ACL CAT json": "json.numincrby"} {
		if got := compact(c.Do(strings.Fields(request)...)); !strings.Contains(got, want) {
			t.Errorf("%s: %s", request, got)
		}
	}
}
