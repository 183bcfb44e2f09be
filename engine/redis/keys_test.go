// Tests of key extraction: the keys that a row declares are the keys that its handler touches.

package redis

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/racing"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

// content is everything that can be seen of a store's items from outside, their access clocks included.
func (r *rig) content(tx *core.Tx) map[string]string {
	out := map[string]string{}
	tx.Enter()
	defer tx.Leave()
	for db := range r.store.Databases() {
		tx.Each(db, func(it core.Item) bool {
			out[fmt.Sprintf("%d/%s", db, it.Name())] = fmt.Sprint(it.Value(), it.ExpireAt(), it.Access(), it.Enc())
			return true
		})
	}
	return out
}

// peeks are commands that look at a key without it counting as an access, so that their touch leaves no trace. The
// build with arenadebug catches them: there the store panics when a key's shard is not locked.
var peeks = []string{"cachesrv|tag", "cachesrv|tags", "cachesrv|key-state", "cachesrv|tags-dropped", "cachesrv|event-added", "exists", "ttl", "pttl", "expiretime", "pexpiretime", "type", "object|encoding", "object|freq", "object|idletime", "object|refcount", "memory|usage", "watch"}

// typical are arguments of commands that random words seldom make sense for.
var typical = map[string]string{
	"zmpop": "1 key min", "zrevrange": "key 0 -1", "zrangebylex": "key - +", "zrevrangebylex": "key + -", "zlexcount": "key - +", "zremrangebylex": "key - +",
	"setbit": "key 7 1", "bf.reserve": "key 0.01 100",
	"vadd": "key values 1 1 abc", "vrange": "key - +",
	"ts.add": "key 1 1", "ts.madd": "key 1 1", "ts.incrby": "key 1", "ts.decrby": "key 1", "ts.del": "key 0 1", "ts.createrule": "key key aggregation sum 10",
	"hsetex": "key fields 1 abc 1",
	"ft.get": "abc key", "ft.mget": "abc key", "ft.del": "abc key",
	"argrep": "key - + match abc", "arop": "key 0 9 sum", "arlastitems": "key 1",
	"xread": "streams key 0", "xreadgroup": "group abc abc streams key >", "xtrim": "key maxlen 0", "xdelex": "key ids 1 1-1", "xackdel": "key abc ids 1 1-1",
	"bzmpop": "0 1 key min", "blmpop": "0 1 key left", "blmove": "key key left right 0",
	"linsert": "key before abc 1", "lmove": "key key left right", "lmpop": "2 key key right",
}

// makers make something of every type under a name, to be found by commands.
var makers = []func(c *fake, name string, rnd *rand.Rand){
	func(c *fake, name string, _ *rand.Rand) {},
	func(c *fake, name string, rnd *rand.Rand) {
		c.do("set", name, []string{"12", "text", "3.5"}[rnd.IntN(3)], "ex", "1000")
	},
	func(c *fake, name string, _ *rand.Rand) { c.do("zadd", name, "1", "12", "2", "abc") },
	func(c *fake, name string, _ *rand.Rand) { c.do("rpush", name, "0", "1", "abc", "text") },
	func(c *fake, name string, _ *rand.Rand) {
		c.do("xadd", name, "1-1", "abc", "text")
		c.do("xgroup", "create", name, "abc", "0")
	},
	func(c *fake, name string, _ *rand.Rand) { c.do("hset", name, "0", "1", "abc", "text") },
}

// wordPool is what random command lines are made of; dumped is a payload for RESTORE.
var (
	wordPool = []string{"and", "not", "0", "1", "2", "-1", "10", "100", "abc", "nx", "xx", "gt", "lt", "get", "replace", "db", "ex", "px", "exat", "pxat", "keepttl",
		"persist", "idx", "len", "withmatchlen", "9999999999999", "1.5", "samples"}
	dumped = string(rdb.AppendFoot([]byte("\x00\x05hello"), 0))
)

// randomLine makes a command line for a row, with keys from key0 to key7, and gives those.
func randomLine(row *command.Row, rnd *rand.Rand) (line, declared []string) {
	line = []string{row.Name}
	if row.Parent != nil {
		line = []string{row.Parent.Name, row.Name}
	}
	if args := typical[row.Full]; rnd.IntN(4) == 0 {
		line = append(line, strings.Fields(args)...)
	}
	for len(line) < max(row.Arity, -row.Arity) || row.Arity < 0 && rnd.IntN(2) == 0 {
		line = append(line, wordPool[rnd.IntN(len(wordPool))])
	}
	if row.Parent == nil && strings.HasPrefix(row.Name, "restore") && rnd.IntN(2) == 0 {
		line[2], line[3] = "0", dumped
	}
	for walk := row.WalkKeys(words(line)); walk.Next(); {
		line[walk.Arg] = "key" + strconv.Itoa(rnd.IntN(8))
		declared = append(declared, line[walk.Arg])
	}
	return line, declared
}

// TestKeysDeclaredAreKeysTouched runs random command lines of every row that has keys and compares what changed, access
// clocks included, with the keys that the row finds in the line.
func TestKeysDeclaredAreKeysTouched(t *testing.T) {
	racing.Alone(t)
	r := newRig(t, core.Options{Policy: "allkeys-lru", Databases: 3})
	c := r.client()
	tx := r.store.NewTx()
	touchedBy := map[string]map[int]bool{}
	for _, row := range r.e.table.Rows {
		if !row.HasKeys() || row.Flags&command.OwnLocks != 0 { // of scripts, TestScriptKeys shows it
			continue
		}
		rnd := rand.New(rand.NewPCG(1, uint64(command.NameHash([]byte(row.Full))))) // its own: a new row changes no other's lines
		c.do("flushall")
		if row.Group == "search" {
			c.do("ft.create", "abc", "schema", "abc", "tag")
		}
		seen := map[int]bool{}
		touchedBy[row.Full] = seen
		c.DenyBlocking = row.Flags&command.Blocking != 0 // nobody would come to wake it up
		for range 150 {
			for k := range 8 { // something to find
				if make := rnd.IntN(2 * len(makers)); make < len(makers) {
					name := "key" + strconv.Itoa(k)
					c.do("del", name)
					makers[make](c, name, rnd)
				}
			}
			line, declared := randomLine(row, rnd)
			r.now.Add(20_000)
			before := r.content(tx)
			c.do(line...)
			after := r.content(tx)
			for name := range maps.Keys(union(before, after)) {
				if before[name] == after[name] {
					continue
				}
				at := slices.Index(declared, name[2:])
				if at < 0 {
					t.Fatalf("%q touched %s, which it does not declare", line, name)
				}
				seen[at] = true
			}
		}
	}
	if racing.On {
		return // too few tries to be sure of what follows
	}
	for full, seen := range touchedBy {
		if len(seen) == 0 && !slices.Contains(peeks, full) {
			t.Errorf("%s never touched a key: the test proves nothing", full)
		}
		if len(seen) > 0 && slices.Contains(peeks, full) {
			t.Errorf("%s leaves traces after all", full)
		}
	}
	for _, full := range []string{"copy", "rename", "renamenx", "lcs", "mget", "mset", "msetnx", "del", "touch", "lmove", "rpoplpush", "lmpop"} {
		if seen := touchedBy[full]; !seen[0] || !seen[1] {
			t.Errorf("%s: first and second key touched: %v %v", full, seen[0], seen[1])
		}
	}
}

func union(a, b map[string]string) map[string]string {
	out := maps.Clone(a)
	maps.Copy(out, b)
	return out
}

// words is a line as a handler sees it.
func words(line []string) (args [][]byte) {
	for _, w := range line {
		args = append(args, []byte(w))
	}
	return args
}

func TestKeyWalk(t *testing.T) {
	second := []command.KeySpec{{Access: command.OW, Find: func(args [][]byte) (int, int, bool) { n := min(len(args)-1, 2); return n, n, false }}}
	keyword := []command.KeySpec{{Access: command.RO, First: 1, Last: -1, Step: 1, Keyword: "streams", Limit: 2}}
	for _, c := range []struct {
		specs []command.KeySpec
		line  string
		want  []int
		bad   bool
		old   command.Legacy
	}{
		{command.OneKey(command.RO), "x a b c d", []int{1}, false, command.Legacy{First: 1, Last: 1, Step: 1}},
		{command.KeyAt(2, command.RO), "x a b", []int{2}, false, command.Legacy{First: 2, Last: 2, Step: 1}},
		{command.KeyAt(2, command.RO), "x a", nil, false, command.Legacy{First: 2, Last: 2, Step: 1}},
		{command.KeySpan(2, command.RO), "x a b c d", []int{1, 2}, false, command.Legacy{First: 1, Last: 2, Step: 1}},
		{command.AllKeys(command.RO), "x a b c", []int{1, 2, 3}, false, command.Legacy{First: 1, Last: -1, Step: 1}},
		{command.AllKeys(command.RO), "x", nil, false, command.Legacy{First: 1, Last: -1, Step: 1}},
		{command.Pairs(command.OW), "x a b c d", []int{1, 3}, false, command.Legacy{First: 1, Last: -1, Step: 2}},
		{command.Pairs(command.OW), "x a b c d e", []int{1, 3, 5}, false, command.Legacy{First: 1, Last: -1, Step: 2}},
		{command.FromTo(command.RO, command.OW), "x a b c d e", []int{1, 2}, false, command.Legacy{First: 1, Last: 2, Step: 1}},
		{command.ToAll(command.OW, command.RO), "x a b c", []int{1, 2, 3}, false, command.Legacy{First: 1, Last: -1, Step: 1}},
		{command.CountedAt(1, command.RO), "x 2 a b c", []int{2, 3}, false, command.Legacy{}},
		{command.CountedAt(1, command.RO), "x 0 a", nil, true, command.Legacy{}},
		{command.CountedAt(1, command.RO), "x 3 a b", nil, true, command.Legacy{}},
		{command.CountedAt(1, command.RO), "x a b", nil, true, command.Legacy{}},
		{command.CountedAt(1, command.RO), "x 9223372036854775807 b", nil, true, command.Legacy{}},
		{command.CountedAt(1, command.RO), "x", nil, true, command.Legacy{}},
		{command.ToCounted(command.OW, command.RO), "x d 2 a b c", []int{1, 3, 4}, false, command.Legacy{First: 1, Last: 1, Step: 1}},
		{keyword, "x count 2 streams a b 0 0", []int{4, 5}, false, command.Legacy{}},
		{keyword, "x Streams a 0", []int{2}, false, command.Legacy{}},
		{keyword, "x a b c", nil, false, command.Legacy{}},
		{second, "x a b c", []int{2}, false, command.Legacy{}},
		{nil, "x a b", nil, false, command.Legacy{}},
	} {
		cmd := &command.Row{Keys: c.specs}
		var got []int
		walk := cmd.WalkKeys(words(strings.Fields(c.line)))
		for walk.Next() {
			got = append(got, walk.Arg)
		}
		if !slices.Equal(got, c.want) || walk.Bad != c.bad {
			t.Errorf("%+v of %q: %v bad=%v, want %v %v", c.specs, c.line, got, walk.Bad, c.want, c.bad)
		}
		if old := command.LegacyRange(c.specs); old != c.old {
			t.Errorf("%+v: legacy %v, want %v", c.specs, old, c.old)
		}
	}
}
