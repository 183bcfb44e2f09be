// What the comparison with Redis does not cover: limits, memory and the storage fields of ARINFO.

package arrays_test

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/engine/redis/internal/types/typetest"
)

func TestPredicateLimits(t *testing.T) {
	c := typetest.New(t)
	grep := func(n int, predicate ...string) []string {
		return append([]string{"ARGREP", "k", "-", "+"}, slices.Repeat(predicate, n)...)
	}
	c.Want("*0\r\n", grep(250, "RE", "a+")...)
	c.Want("-ERR too many predicates, maximum is 250\r\n", grep(251, "MATCH", "a")...)
	c.Want("-ERR regular expression is too long, maximum is 2048 bytes\r\n", grep(1, "RE", strings.Repeat("a", 2049))...)
	c.Want("-ERR regular expressions are too complex; use fewer or smaller repetitions\r\n", grep(1, "RE", strings.Repeat("(a{250}){4}", 140))...)
}

func TestMemoryLimit(t *testing.T) {
	c := typetest.New(t)
	c.Want(":99\r\n", append([]string{"ARINSERT", "k"}, slices.Repeat([]string{strings.Repeat("x", 10_000)}, 100)...)...)
	if usage, _ := strconv.Atoi(strings.Trim(c.Do("MEMORY", "USAGE", "k"), ":\r\n")); usage < 1_000_000 || usage > 1_130_000 {
		t.Errorf("MEMORY USAGE is %d for a million bytes", usage)
	}
	c.Want("+OK\r\n", "CONFIG", "SET", "maxmemory-policy", "noeviction")
	c.Store.SetMaxMemory(c.Store.Memory().Used + 200_000)
	for _, words := range [][]string{{"ARRING", "k", "90", "x"}, {"ARSET", "k", "500", strings.Repeat("x", 500_000)}} {
		if reply := c.Do(words...); !strings.HasPrefix(reply, "-OOM") {
			t.Errorf("%s: %q", words[0], reply)
		}
	}
	c.Want(":100\r\n", "ARLEN", "k")
	c.Want(":0\r\n", "ARRING", "k", "2", "x")
	c.Want(":2\r\n", "ARCOUNT", "k")
}

func TestInfoDescribesTheLeaves(t *testing.T) {
	c, value := typetest.New(t), strings.Repeat("x", 120)
	c.Do("ARSET", "k", "0", value, value, value, value)
	c.Do("ARMSET", "k", "10", value, "20", value)
	info := strings.Join(strings.Fields(c.Do("ARINFO", "k", "FULL")), " ")
	for _, want := range []string{" slices :2 ", " dense-slices :1 ", " sparse-slices :1 ", " avg-dense-size $1 4 ", " avg-sparse-size $1 2"} {
		if !strings.Contains(info, want) {
			t.Errorf("no %q in %s", want, info)
		}
	}
}
