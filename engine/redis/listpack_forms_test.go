// Small collections in the compact form, and in the standard form that memory files up to format 4 hold.

package redis

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/pack"
)

// withListpack calls f with the listpack of a key, and stores what f returns unless that is nil.
func (r *rig) withListpack(key string, f func(pack.Listpack) []byte) {
	tx, k := r.store.NewTx(), r.store.Key([]byte(key))
	tx.Enter()
	defer tx.Leave()
	tx.Lock1(k)
	defer tx.Unlock()
	it := tx.Find(0, k)
	if b := f(pack.OpenListpack(it.Value())); b != nil {
		if err := tx.Repack(0, k, b, it.Enc()); err != nil {
			r.t.Fatal(err)
		}
	}
}

func (r *rig) isCompact(key string) (compact bool) {
	r.withListpack(key, func(lp pack.Listpack) []byte {
		compact = lp.Compact()
		return nil
	})
	return compact
}

func TestBothListpackFormsBehaveAlike(t *testing.T) {
	grow := "ZADD %s"
	for i := range 20 {
		grow += fmt.Sprintf(" %d m%d", i%7, i)
	}
	for _, steps := range [][]string{
		{"HSET %s a 1 b two c 3", "HSET %s b " + strings.Repeat("x", 64), "HSET %s d 4", "HSET %s a one e 5", "HINCRBY %s c 1000", "HDEL %s b",
			"HGETALL %s", "HEXPIRE %s 100 FIELDS 1 c", "HSET %s f 6", "HGETALL %s"},
		{"SADD %s a b 3", "SADD %s c", "SREM %s a", "SISMEMBER %s 3", "SMEMBERS %s"},
		{"ZADD %s 1 a 2.5 b 3 c", "ZADD %s 0 d", "ZINCRBY %s 1000 a", "ZADD %s 2 b", "ZREVRANGE %s 0 -1 WITHSCORES", "ZREVRANGEBYLEX %s + -", "ZPOPMAX %s",
			grow, "ZREVRANGE %s 0 -1 WITHSCORES"},
	} {
		r := newRig(t, core.Options{})
		f := r.client()
		do := func(step, key string) string { return f.do(strings.Fields(fmt.Sprintf(step, key))...) }
		do(steps[0], "new")
		do(steps[0], "old")
		r.withListpack("old", func(lp pack.Listpack) []byte { return lp.AppendStandard(nil) })
		if !r.isCompact("new") || r.isCompact("old") {
			t.Fatalf("%s: the keys do not have different forms", steps[0])
		}
		for _, step := range steps[1:] {
			if got, want := do(step, "new"), do(step, "old"); got != want || got[0] == '-' {
				t.Fatalf("%s: %q in the compact form, %q in the standard form", step, got, want)
			}
			if f.dumped("new") != f.dumped("old") {
				t.Fatalf("%s: DUMP differs", step)
			}
			f.want("+OK\r\n", "RESTORE", "restored", "0", f.dumped("old"), "REPLACE")
			if f.dumped("restored") != f.dumped("old") || r.isCompact("restored") != r.isCompact("new") {
				t.Fatalf("%s: RESTORE gives another value or form", step)
			}
		}
	}
}
