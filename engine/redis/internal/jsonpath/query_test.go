// Tests of parsing and evaluating paths.

package jsonpath

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/core/arena"
	"github.com/cachesrv/cachesrv/core/racing"
	"github.com/cachesrv/cachesrv/engine/redis/internal/jsondoc"
)

const sample = `{"n":[0,1,2,3,4],"limit":20,"$ref":1,"a b":2,"it's":3,"é":4,"deep":{"n":{"n":5}},"parts":[
	{"id":"bolt","price":5,"stock":true,"tags":["m4","steel"]},
	{"id":"nut","price":20.0,"stock":false,"tags":[],"size":{"w":1,"h":2}},
	{"id":"Gear","price":32.5,"note":null,"size":{"h":2.0,"w":1}}]}`

var selections = map[string]string{
	"$.limit": "20", "limit": "20", ".limit": "20", `["limit"]`: "20", "$.['limit']": "20", "$ref": "1", "$.$ref": "1",
	"$['a b']": "2", `$['it\'s']`: "3", `$["it's"]`: "3", "$.é": "4", `$["\u00e9"]`: "4", "$.missing": "", "$.limit.x": "",
	"$['limit','$ref','limit']": "20 1 20", "$.deep.*": `{"n":5}`, "$.n[*]": "0 1 2 3 4", "$.n.0": "", "$.deep[0]": "",

	"$.n[1]": "1", "$.n[-1]": "4", "$.n[5]": "", "$.n[-9]": "0", "$.n[ 3 , 0 ]": "3 0", "$.n[99999999999999999999]": "",
	"$.n[1:3]": "1 2", "$.n[:2]": "0 1", "$.n[-2:]": "3 4", "$.n[::2]": "0 2 4", "$.n[3:1]": "", "$.n[:]": "0 1 2 3 4",
	"$.n[-99:99:3]": "0 3", "$.n[::-2]": "4 2 0", "$.n[3:0:-1]": "3 2 1", "$.n[1::99999999999999999999]": "1",

	"$..n": `[0,1,2,3,4] {"n":5} 5`, "..w": "1 1", "$.deep..*": `{"n":5} 5`, "$..tags[0]": `"m4"`, "$.parts..[1]..h": "2",

	"$.n[?(@>2)]": "3 4", "$.n[?@<=1]": "0 1", "$.n[?(2==@)]": "2", "$.n[?(@>=1e0 && @<2.5)]": "1 2", "$.n[?(@>'1')]": "",
	"$.n[?(@==0 || @>1 && @<3)]": "0 2", "$.n[?((@==0 || @>1) && @>2)]": "3 4", "$.deep.n[?(@==5)]": "5",
	"$.parts[?(@.price==$.limit)].id": `"nut"`, "$.parts[?(@.stock)].id": `"bolt" "nut"`,
	"$.parts[?(@.stock==true)].id": `"bolt"`, "$.parts[?(@.stock!=true)].id": `"nut" "Gear"`, "$.parts[?(@.stock<true)].id": `"nut"`,
	"$.parts[?(@.note==null)].id": `"Gear"`, "$.parts[?(@.id<'c')].id": `"bolt" "Gear"`, `$.parts[?(@.tags[*]=="steel")].id`: `"bolt"`,
	"$.parts[?(@.size==$.parts[1].size)].id": `"nut" "Gear"`, "$.parts[?(@.tags[?(@=='m4')])].id": `"bolt"`,
	`$.parts[?(@.id=~"(?i)^g")].id`: `"Gear"`, `$.parts[?(@.id=~"(")].id`: "", `$.parts[?(@.tags.*=~"\\d")].id`: `"bolt"`,
}

// extendedSelections use syntax that Redis 8.8 lacks.
var extendedSelections = map[string]string{
	"$.n[::0]": "", "$.n[3:1:0,2]": "2",

	"$.parts[?!@.stock].id": `"Gear"`, "$.n[?!(@<1 || @>2)]": "1 2", "$.n[?!(@<1) && !(@>1)]": "1", "$.n[?!!(@==1)]": "1", "$.n[?! @>0]": "0",

	"$.parts[?@.price\t==5].id": `"bolt"`, "$.parts[?(@.note\n)].id": `"Gear"`, "$.parts[?@.size\r\n\t&& @.stock\n].id": `"nut"`,
	".parts[?@.price\n>30].id": `"Gear"`, "$.n[?@\t>\n3]": "4", "$.n[?@==$\n.n\n[1]]": "1", "$\n  .deep\n  .n\t['n']": "5",
	"$.n[\n1\t:\r4\n:\n2\n,\t0\n]": "1 3 0",
}

func parseDocument(t testing.TB, text string) jsondoc.Value {
	t.Helper()
	v, err := new(jsondoc.Parser).Parse([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// evaluate returns the matches as text, after checking that their locations lead to them.
func evaluate(t *testing.T, top jsondoc.Value, path string) (string, error) {
	t.Helper()
	var p Path
	if err := p.Parse([]byte(path)); err != nil {
		return "", err
	}
	values, locs, err := new(Query).Locate(&p, top)
	texts := make([]string, len(values))
	for i, v := range values {
		texts[i] = string(jsondoc.AppendText(nil, v))
		static := To(top, locs[i])
		again, err := new(Query).Select(&static, top)
		if err != nil || len(again) != 1 || !jsondoc.Equal(again[0], v, true) || !jsondoc.Equal(top.At(locs[i]), v, true) {
			t.Fatalf("%s: the location %v does not lead to %s", path, locs[i], texts[i])
		}
	}
	return strings.Join(texts, " "), err
}

func TestSelect(t *testing.T) {
	top := parseDocument(t, sample)
	var p Path
	for i, table := range []map[string]string{functionSelections, extendedSelections, selections} {
		for path, want := range table {
			if got, err := evaluate(t, top, path); err != nil || got != want {
				t.Errorf("%q selects %s (%v), want %s", path, got, err, want)
			}
			if extended := i < 2; p.Parse([]byte(path)) == nil && p.Extended() != extended {
				t.Errorf("%q: Extended() = %t", path, !extended)
			}
		}
	}
}

func TestBlanksThatBelongToAName(t *testing.T) {
	top := parseDocument(t, `{"a\tb":1,"\ta":2,"a\n":{"b":3},"$":{"a":4},"$\n":5,"a":{"b":6}}`)
	for path, want := range map[string]string{"$.a\tb": "1", "$.\ta": "2", "\ta": "2", "$.a\n": `{"b":3}`, "a\n.b": "3", "$ .a": "4",
		"$\n": "5", "$['a\n'].b": "3", "$.a\n.b": "6"} {
		if got, err := evaluate(t, top, path); err != nil || got != want {
			t.Errorf("%q selects %s (%v), want %s", path, got, err, want)
		}
	}
}

type testHeap struct{ a *arena.Arena }

func (h testHeap) Arena() *arena.Arena   { return h.a }
func (testHeap) Hash(name []byte) uint64 { return uint64(name[len(name)-1]) << 24 }

func TestPagedContainersMatchPackedOnes(t *testing.T) {
	a, err := arena.New(64 << 20)
	if err != nil {
		t.Fatal(err)
	}
	defer a.Close()
	var elements, members string
	for i := range 400 {
		elements += fmt.Sprintf("%d,", 1000+i)
		members += fmt.Sprintf(`"k%d":%d,`, i, i)
	}
	packed := parseDocument(t, `{`+members+`"a":[`+elements+`0]}`)
	var doc jsondoc.Doc
	if err := doc.Create(testHeap{a}, packed); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{"$.k399", "$.k400", "$.a[63,64,-1,401]", "$.a[60:200:3]", "$.a[::128]", "$.a[300:10:-70]", "$..[?(@>397 && @<1002)]"} {
		want, _ := evaluate(t, packed, path)
		if got, err := evaluate(t, doc.Top(), path); err != nil || got != want {
			t.Errorf("%s selects %s (%v), want %s", path, got, err, want)
		}
	}
}

func TestSyntaxErrors(t *testing.T) {
	for path, offset := range map[string]int{"": 0, "$.": 2, "$..": 3, "a.": 2, "$...a": 3, "$[": 2, "$[]": 2, "$[1": 3, "$[1,]": 4,
		"$['a": 4, `$['a\`: 5, `$['\q']`: 3, "$[-]": 3, "$[?!]": 4, "$.a]": 3, "$.a b": 4, "$[?(@.a==)]": 9, "$[?(@.a]": 7, "$[?(@=1)]": 5} {
		var syntax *SyntaxError
		if err := new(Path).Parse([]byte(path)); !errors.As(err, &syntax) || syntax.Offset != offset {
			t.Errorf("%s: got %v, want an error at %d", path, err, offset)
		}
	}
}

func TestLimits(t *testing.T) {
	deep := parseDocument(t, strings.Repeat("[", 100)+strings.Repeat("]", 100))
	for path, want := range map[string]error{
		"$." + strings.Repeat("a", MaxLength):       ErrTooLong,
		"$[?" + strings.Repeat("(", 1000):           ErrTooDeep,
		"$" + strings.Repeat("[?@", 1000):           ErrTooDeep,
		"$[?" + strings.Repeat("length(", 1000):     ErrTooDeep,
		"$[?" + strings.Repeat("!(", 1000):          ErrTooDeep,
		"$[?" + strings.Repeat("!", 100_000) + "@]": nil,
		"$..[?count(@..*..*..*..*..*..*)>0]":        ErrTooExpensive,
		"$..[?(@..*..*..*..*..*..*)]":               ErrTooExpensive,
	} {
		if _, err := evaluate(t, deep, path); !errors.Is(err, want) {
			t.Errorf("%.30s: got %v, want %v", path, err, want)
		}
	}
}

func TestWorkOnStringsIsLimited(t *testing.T) {
	racing.Alone(t)
	long := `"` + strings.Repeat("a", 120_000) + `"`
	top := parseDocument(t, `{"s":[`+long+`],"c":[`+long+`],"o":[`+strings.Repeat("{},", 60_000)+`{}]}`)
	for path, want := range map[string]error{
		`$.s[?(@ =~ "^[a-c]{3,20}$")]`:  nil,
		`$.o[?($.s[0] == "short")]`:     nil,
		`$.s[?(@ =~ "[ab]{999}c")]`:     ErrTooExpensive,
		`$.o[?($.s[0] != $.c[0])]`:      ErrTooExpensive,
		`$.o[?($.s[0] < $.c[0])]`:       ErrTooExpensive,
		`$.s[?length(@)>0]`:             nil,
		`$.o[?length($.s[0])>0]`:        ErrTooExpensive,
		`$.o[?value($.s) <= $.c]`:       ErrTooExpensive,
		`$.s[?match(@,"[ab]{999}c")]`:   ErrTooExpensive,
		`$.s[?!search(@,"[ab]{999}c")]`: ErrTooExpensive,
		`$.o[?($.s != $.c)]`:            ErrTooExpensive,
		`$.o[*][` + long + `]`:          ErrTooExpensive,
	} {
		if _, err := evaluate(t, top, path); !errors.Is(err, want) {
			t.Errorf("%.30s: got %v, want %v", path, err, want)
		}
	}
}

func FuzzPath(f *testing.F) {
	for _, table := range []map[string]string{selections, extendedSelections, functionSelections} {
		for path := range table {
			f.Add(path)
		}
	}
	top := parseDocument(f, sample)
	f.Fuzz(func(t *testing.T, path string) {
		var syntax *SyntaxError
		if _, err := evaluate(t, top, path); errors.As(err, &syntax) && syntax.Offset > len(path) {
			t.Fatalf("%v, beyond the end", err)
		}
	})
}
