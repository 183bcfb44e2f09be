// Tests of the commands: replies, a model, filters, limits and memory.

package vsets_test

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/engine/redis/internal/types/typetest"
)

// words splits a request at spaces, except within a Go string that is a whole word.
func words(request string) (list []string) {
	for request != "" {
		word, rest, _ := strings.Cut(request, " ")
		if quoted, err := strconv.QuotedPrefix(request); err == nil {
			word, _ = strconv.Unquote(quoted)
			rest = strings.TrimPrefix(request[len(quoted):], " ")
		}
		list, request = append(list, word), rest
	}
	return list
}

// must runs a request that must not fail.
func must(t testing.TB, c *typetest.Client, format string, args ...any) string {
	t.Helper()
	reply := c.Do(words(fmt.Sprintf(format, args...))...)
	if reply[0] == '-' {
		t.Fatalf("%.100s: %s", fmt.Sprintf(format, args...), reply)
	}
	return reply
}

func wantPrefix(t *testing.T, c *typetest.Client, prefix string, request ...string) {
	t.Helper()
	if got := c.Do(request...); !strings.HasPrefix(got, prefix) {
		t.Errorf("%.100q: got %.200q, want %q", request, got, prefix)
	}
}

// scalars lists the strings and numbers of a reply.
func scalars(reply string) []string {
	return slices.DeleteFunc(strings.Fields(reply), func(line string) bool { return line[0] == '*' || line[0] == '$' })
}

func TestRepliesMatchRedis(t *testing.T) {
	transcript, err := os.ReadFile("testdata/replies.txt")
	if err != nil {
		t.Fatal(err)
	}
	c := typetest.New(t)
	for line := range strings.Lines(string(transcript)) {
		if line[0] == '#' {
			continue
		}
		request, want, compare := strings.Cut(strings.TrimSpace(line), " => ")
		if got := c.Do(words(request)...); compare && got != words(want)[0] {
			t.Errorf("%s: got %q, want %s", request, got, want)
		}
	}
}

func TestRandomOperations(t *testing.T) {
	type element struct {
		axis       int
		attributes string
	}
	axes := []string{"1 0 0", "0 1 0", "0 0 1"}
	c, r, model := typetest.New(t), rand.New(rand.NewPCG(1, 2)), map[string]element{}
	for step := range 1500 {
		name := "e" + strconv.Itoa(r.IntN(100))
		e, had := model[name]
		var reply string
		switch op := r.IntN(4); {
		case op == 0 || op == 1 && step > 1000:
			reply = must(t, c, "VREM k %s", name)
			delete(model, name)
		case op == 2:
			e.attributes = strings.Repeat("x", r.IntN(3)*r.IntN(200))
			if reply = must(t, c, "VSETATTR k %s %q", name, e.attributes); had {
				model[name] = e
			}
		default:
			e.axis = r.IntN(len(axes))
			reply, model[name], had = must(t, c, "VADD k VALUES 3 %s %s M 4 EF 8", axes[e.axis], name), e, !had
		}
		if (reply == ":1\r\n") != had {
			t.Fatalf("step %d: %q for %s", step, reply, name)
		}
		if step%250 != 249 {
			continue
		}
		must(t, c, "RESTORE k 0 %q REPLACE", dump(t, c, "k")) // validates the links
		if got, want := scalars(must(t, c, "VRANGE k - +")), slices.Sorted(maps.Keys(model)); !slices.Equal(got, want) {
			t.Fatalf("got %q, want %q", got, want)
		}
		attributed := 0
		for name, e := range model {
			if got := strings.Join(scalars(must(t, c, "VEMB k %s", name)), " "); got != axes[e.axis] {
				t.Errorf("%s has the vector %s, want %s", name, got, axes[e.axis])
			}
			if got := strings.Join(scalars(must(t, c, "VGETATTR k %s", name)), ""); got != e.attributes {
				t.Errorf("%s has the attributes %q, want %q", name, got, e.attributes)
			}
			attributed += min(len(e.attributes), 1)
		}
		if info := must(t, c, "VINFO k"); !strings.Contains(info, fmt.Sprintf("+attributes-count\r\n:%d\r\n", attributed)) {
			t.Errorf("%q, want %d elements with attributes", info, attributed)
		}
	}
}

func TestFilteredSearch(t *testing.T) {
	c := typetest.New(t)
	for i := range 200 { // on an arc, so that the distance from element 0 grows with the number
		must(t, c, `VADD k VALUES 2 %g %g %d NOQUANT M 4 EF 8 SETATTR {"n":%d}`, math.Cos(float64(i)/70), math.Sin(float64(i)/70), i, i)
	}
	for options, want := range map[string]string{
		`EF 5`:                            "0 1 2",
		`EF 5 FILTER ".n % 7 == 3"`:       "3 10 17",
		`FILTER ".n > 197"`:               "198 199",
		`FILTER ".n > 197" FILTER-EF 5`:   "",
		`FILTER .n>197 FILTER-EF 5 TRUTH`: "198 199",
	} {
		if got := strings.Join(scalars(must(t, c, "VSIM k ELE 0 COUNT 3 %s", options)), " "); got != want {
			t.Errorf("%s: got %q, want %q", options, got, want)
		}
	}
}

func TestProjection(t *testing.T) {
	c := typetest.New(t)
	must(t, c, "VADD k REDUCE 3 VALUES 4 1 2 4 8 a NOQUANT")
	for i, text := range scalars(must(t, c, "VEMB k a")) {
		if got, _ := strconv.ParseFloat(text, 64); math.Abs(got-[]float64{7.5, -2.5, -4.5}[i]) > 1e-5 {
			t.Errorf("element %d is %s", i, text)
		}
	}
	// A query is projected even if that keeps its dimensions.
	must(t, c, "VADD same REDUCE 2 VALUES 2 1 0 x")
	must(t, c, "VADD same REDUCE 2 VALUES 2 1 1 y")
	c.Want("*1\r\n$1\r\nx\r\n", words("VSIM same VALUES 2 1 0 COUNT 1")...)
	wantPrefix(t, c, "-ERR Input dimension mismatch", words("VSIM k VALUES 2 1 0")...)
}

func TestRandomMembers(t *testing.T) {
	c := typetest.New(t)
	for i := range 5 {
		must(t, c, "VADD k VALUES 1 1 %d", i)
	}
	for count, want := range map[string]int{"": 1, "3": 3, "5": 5, "9": 5, "-9": 9} {
		seen := map[string]bool{}
		for range 200 {
			got := scalars(must(t, c, "VRANDMEMBER k %s", count))
			if slices.Sort(got); len(got) != want || count != "-9" && len(slices.Compact(slices.Clone(got))) != want {
				t.Fatalf("count %s: %q", count, got)
			}
			for _, name := range got {
				seen[name] = true
			}
		}
		if len(seen) != 5 {
			t.Errorf("count %s: only %v were drawn", count, seen)
		}
	}
}

func TestLimits(t *testing.T) {
	c, one := typetest.New(t), "\x00\x00\x80\x3f"
	must(t, c, "VADD k VALUES 1 1 a")
	wantPrefix(t, c, "-ERR invalid vector", "VADD", "new", "FP32", strings.Repeat(one, 65537), "a")
	wantPrefix(t, c, "-ERR the projection is too large", "VADD", "new", "REDUCE", "257", "FP32", strings.Repeat(one, 65536), "a")
	wantPrefix(t, c, "-ERR invalid vector", words("VADD new REDUCE 1 VALUES 2 1 inf a")...)
	wantPrefix(t, c, "-ERR invalid vector", "VADD", "k", "FP32", "\x00\x00\xc0\x7f", "nan")
	wantPrefix(t, c, "-ERR value is out of range", words("VRANDMEMBER k -9223372036854775808")...)
	wantPrefix(t, c, "-ERR FILTER expression is longer", "VSIM", "k", "ELE", "a", "FILTER", strings.Repeat("(", 2000))
	wantPrefix(t, c, "*1\r\n", words("VSIM k ELE a COUNT 9223372036854775807 FILTER-EF 9223372036854775807 EF 1000000")...)
	c.Want(":1\r\n", "DBSIZE")
	c.Want(":1\r\n", "VCARD", "k")
}

func TestMemoryLimit(t *testing.T) {
	c := typetest.New(t)
	vector := strings.Repeat("\x00\x00\x80\x3f", 4096)
	must(t, c, "VADD small VALUES 1 1 a SETATTR attributes")
	limit := c.Store.Memory().Used + 1<<20
	c.Store.SetMaxMemory(limit)
	wantPrefix(t, c, "-OOM", "VADD", "reduced", "REDUCE", "1024", "FP32", vector, "a")
	wantPrefix(t, c, "-OOM", "VSETATTR", "small", "a", strings.Repeat("x", 2<<20))
	added := 0
	for ; added < 100 && c.Do("VADD", "k", "FP32", vector, strconv.Itoa(added), "NOQUANT", "EF", "1", "M", "4") == ":1\r\n"; added++ {
	}
	usage, _ := strconv.Atoi(strings.Trim(must(t, c, "MEMORY USAGE k"), ":\r\n"))
	if added < 40 || added > 64 || usage < added*len(vector) || usage > 1<<20+64<<10 {
		t.Errorf("%d vectors of 16 KB fit into 1 MB, and take %d bytes", added, usage)
	}
	c.Store.SetMaxMemory(1)
	c.Want(":1\r\n", "VSETATTR", "small", "a", "")
	c.Want(":1\r\n", "VREM", "k", "0")
}
