// Tests of the query parser.

package query

import (
	"fmt"
	"strings"
	"testing"
)

// show prints a tree with prefix operators.
func show(n *Node) string {
	if n == nil {
		return "nil"
	}
	var parts []string
	for _, child := range n.Children {
		parts = append(parts, show(child))
	}
	children := "(" + strings.Join(parts, " ") + ")"
	s := map[Kind]string{All: "*", And: "and" + children, Or: "or" + children, Not: "not" + children, Optional: "opt" + children,
		InFields: "@" + strings.Join(n.Fields, "|") + children, Word: n.Text, Phrase: `"` + n.Text + `"`, Prefix: n.Text + "*",
		Suffix: "*" + n.Text, Infix: "*" + n.Text + "*", Wildcard: "w:" + n.Text, Fuzzy: fmt.Sprint(n.Text, "~", n.Distance),
		Tags: "tags@" + n.Field + children, Range: fmt.Sprint("@", n.Field, []float64{n.Min, n.Max}),
		Radius: fmt.Sprint("@", n.Field, n.Circle), Missing: "missing@" + n.Field,
		VectorRange: fmt.Sprint("range@", n.Field, " ", n.Max, n.Vector), Nearest: fmt.Sprint("knn@", n.Field, n.Vector, children)}[n.Kind]
	if n.Weight != 1 || n.Slop >= 0 {
		s += fmt.Sprintf("{%v %v %v}", n.Weight, n.Slop, n.InOrder)
	}
	return s
}

var params = map[string]string{"w": "a-b", "n": "5", "v": "blob"}

// parseCases have the tree or the start of the error in dialects 1 and 2. "=" repeats dialect 1.
var parseCases = [][3]string{
	{" ", "nil", "="},
	{"a b | c d", "or(and(a b) and(c d))", "="},
	{`a b | "c" d`, `and(or(and(a b) "c") d)`, `or(and(a b) and("c" d))`},
	{"-a b", "not(and(a b))", "and(not(a) b)"},
	{"@t:a b", "@t(and(a b))", "and(@t(a) b)"},
	{"@t|u:a|b ~c", "and(@t|u(or(a b)) opt(c))", "or(@t|u(a) and(b opt(c)))"},
	{`a,b it's gpt-4 x\-y`, "and(a b it s gpt 4 x-y)", "="},
	{"ab* *cd *ef* %%gh%%", "and(ab* *cd *ef* gh~2)", "="},
	{`@g:{ a b | c\|d | e-f* | *g | "h}" }`, "tags@g(a b c|d e-f* *g h})", "="},
	{`@g:{a\*}`, "tags@g(a*)", "="},
	{"@g:{$w | w'a?'}", "tags@g($w w'a?')", "tags@g(a-b w:a?)"},
	{"@n:[-inf (0]", "@n[-Inf -5e-324]", "="},
	{"@n:[-$n $n]", "Syntax error", "@n[-5 5]"},
	{"@n!=5 @n>=1.5", "Syntax error", "and(not(@n[5 5]) @n[1.5 +Inf])"},
	{"@p:[1 2 3 km]", "@p{1 2 3000}", "="},
	{"-ismissing(@f)", "Syntax error", "not(missing@f)"},
	{"(a b)=>{$weight: 2; $slop: 1; $inorder: true;}", "and(a b){2 1 true}", "="},
	{"(@g:{a})=>[KNN $n @e $v EF_RUNTIME 20 AS d]", "Syntax error", "knn@e&{blob 5 20 0 false d}(tags@g(a))"},
	{"(*=>[KNN 1 @e $v])", "Syntax error", "knn@e&{blob 1 0 0 false __e_score}(*)"},
	{"(@e:[VECTOR_RANGE 0.5 $v]=>{$YIELD_DISTANCE_AS: d} a)", "Syntax error", "and(range@e 0.5 &{blob 0 0 0 false d} a)"},
	{"(*)", "Syntax error at offset 2", "*"},
	{"@t:(@n:[0 1])", "@t(@n[0 1])", "Syntax error at offset 0"},
	{"a (*=>[KNN 1 @e $v])", "Syntax error", "Syntax error"},
	{"$absent", "Syntax error", "No such parameter `absent`"},
	{"a:b", "Syntax error at offset 1 near :b", "="},
	{`"a`, "Syntax error", "="},
	{"@g:{}", "Syntax error", "="},
	{"@n:[nan 1]", "Syntax error", "="},
	{"@s:[WITHIN v]", "Syntax error", "="},
}

func TestParse(t *testing.T) {
	for _, c := range parseCases {
		for dialect := 1; dialect <= 2; dialect++ {
			want := c[dialect]
			if want == "=" {
				want = c[1]
			}
			n, err := Parse(c[0], dialect, params)
			if err != nil && !strings.HasPrefix(err.Error(), want) || err == nil && show(n) != want {
				t.Errorf("%s in dialect %d: got %s, %v; want %s", c[0], dialect, show(n), err, want)
			}
		}
	}
}

func TestLimits(t *testing.T) {
	for text, want := range map[string]error{
		strings.Repeat("(", 100_000):                  errTooDeep,
		strings.Repeat("-", 100_000):                  errTooDeep,
		strings.Repeat("@t:", 1000) + "a":             errTooDeep,
		strings.Repeat("a ", MaxNodes+1):              errTooLarge,
		"%" + strings.Repeat("a", MaxPattern+1) + "%": errPattern,
	} {
		if _, err := Parse(text, 2, nil); err != want { //nolint:errorlint // they are not wrapped
			t.Errorf("%.20s: got %v, want %v", text, err, want)
		}
	}
}

func TestAnyClauseCanExceedTheLimit(t *testing.T) {
	texts := []string{"@f:x", "*", "*a*", "@f:{*a}", "%a%", "w'a'", "$p"}
	for _, c := range parseCases {
		texts = append(texts, c[0])
	}
	for _, text := range texts {
		for room := range 8 {
			p := &parser{s: text, dialect: 2, params: params, nodes: MaxNodes - room}
			if p.expression(); p.at > len(text) || p.nodes > MaxNodes && p.err == nil {
				t.Errorf("%s with room for %d clauses: offset %d, error %v", text, room, p.at, p.err)
			}
		}
	}
}

func TestRepeatedParameters(t *testing.T) {
	large := map[string]string{"p": strings.Repeat("A", MaxRepeated/16)}
	for text, want := range map[string]error{
		strings.Repeat("$p ", 17):                 nil,
		strings.Repeat("$p ", 18):                 errRepeated,
		"@t:{" + strings.Repeat("$p|", 18) + "a}": errRepeated,
	} {
		if _, err := Parse(text, 2, large); err != want { //nolint:errorlint // they are not wrapped
			t.Errorf("%s: got %v, want %v", text, err, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, c := range parseCases {
		f.Add(c[0])
	}
	f.Fuzz(func(t *testing.T, s string) {
		for dialect := 1; dialect <= 2; dialect++ {
			if n, err := Parse(s, dialect, params); err != nil && n != nil {
				t.Errorf("a tree beside the error %v", err)
			}
		}
	})
}
