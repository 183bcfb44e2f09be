//go:build linux

// The workloads: their format, and the tests that they are complete and valid.

package costs

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

func TestMain(m *testing.M) { harness.Main(m) }

// A workload file has lines of these kinds:
//
//	value NAME [DIVISOR]  begins a section, about the key k; its N is divided by DIVISOR
//	once STEP             builds the value
//	each STEP             builds it too, with {i} from 1 to N
//	STEP                  is measured; before the first section, for every value
//	linear STEP           likewise, but it has to read or write the whole value
//	skip COMMAND...       have no step; a comment says why
//
// A step is requests separated by "; " that can be repeated and leave the value's size about as it was. In it, {i} is a
// new number above N, {m} a number from 1 to N, {n} is N, {bytes} is 100 N, {big} a text that long, {4k} a text of 4,096
// bytes, and {dump} the reply of DUMP k.
type workload struct {
	values  []*value
	skipped []string
}

type value struct {
	name         string
	divisor      int
	build, steps []step
}

type step struct {
	text         string
	each, linear bool
}

func readWorkload(t testing.TB, engine string) (w workload) {
	text, err := os.ReadFile(filepath.Join("testdata", engine+".txt"))
	if err != nil {
		t.Fatal(err)
	}
	common := &value{}
	v := common
	for line := range strings.Lines(string(text)) {
		line = strings.TrimSpace(line)
		switch kind, rest, _ := strings.Cut(line, " "); kind {
		case "", "#":
		case "skip":
			w.skipped = append(w.skipped, strings.Fields(rest)...)
		case "value":
			name, divisor, _ := strings.Cut(rest, " ")
			v = &value{name: name, steps: slices.Clone(common.steps)}
			v.divisor, _ = strconv.Atoi(divisor)
			w.values = append(w.values, v)
		case "once", "each":
			v.build = append(v.build, step{text: rest, each: kind == "each"})
		case "linear":
			v.steps = append(v.steps, step{text: rest, linear: true})
		default:
			v.steps = append(v.steps, step{text: line})
		}
	}
	return w
}

// covers reports whether a command, named as in COMMAND, has a step or is skipped.
func (w workload) covers(name string) bool {
	words := strings.ToLower(strings.ReplaceAll(name, "|", " ")) + " "
	for _, v := range w.values {
		for _, s := range v.steps {
			if strings.Contains(strings.ToLower("; "+s.text+" "), "; "+words) {
				return true
			}
		}
	}
	return slices.ContainsFunc(w.skipped, func(s string) bool { return strings.EqualFold(s, name) })
}

// writeCommands returns the names of the rows that write, from a reply of COMMAND.
func writeCommands(rows []harness.Reply) (names []string) {
	for _, row := range rows {
		if slices.Contains(row.Elems[2].Strings(), "write") {
			names = append(names, row.Elems[0].Str)
		}
		names = append(names, writeCommands(row.Elems[9].Elems)...)
	}
	return names
}

// memcachedCommands returns the names of all rows, from the page that is generated from them.
func memcachedCommands(t testing.TB) (names []string) {
	page, err := os.ReadFile(filepath.Join(harness.Root(), "docs", "commands-memcached.md"))
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range regexp.MustCompile("(?m)^\\| `([a-z_]+) <(key|expiry)>").FindAllSubmatch(page, -1) {
		names = append(names, string(m[1]))
	}
	return names
}

func TestEveryWriteCommandHasAWorkload(t *testing.T) {
	for engine, names := range map[string][]string{
		"redis":     writeCommands(harness.Redis(t).Dial(t).Do("COMMAND").Elems),
		"memcached": memcachedCommands(t),
	} {
		if !slices.Contains(names, "append") {
			t.Errorf("%s: append is not among the commands %q", engine, names)
		}
		w := readWorkload(t, engine)
		for _, name := range names {
			if !w.covers(name) {
				t.Errorf("%s has no line in testdata/%s.txt", name, engine)
			}
		}
	}
}

func TestWorkloadsRun(t *testing.T) {
	for _, engine := range engines {
		c := connect(t, startOurs(t, engine))
		for _, v := range readWorkload(t, engine).values {
			if err := c.build(v, 1000); err != nil {
				t.Fatalf("%s: %v", v.name, err)
			}
			for _, s := range v.steps {
				if _, err := c.run(s, 3); err != nil {
					t.Errorf("%s: %s: %v", v.name, s.text, err)
				}
			}
		}
	}
}
