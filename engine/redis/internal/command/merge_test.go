package command

import (
	"slices"
	"strings"
	"testing"
)

func TestMergeRules(t *testing.T) {
	for _, c := range []struct {
		rule          Merge
		replies, want string // a space stands for CRLF, and a comma separates the shards
	}{
		{AllSucceeded, "+OK ,+OK ", "+OK "},
		{AllSucceeded, "+OK ,-ERR ", "-ERR "},
		{OneSucceeded, "-NOTBUSY ,+OK ,-NOTBUSY ", "+OK "},
		{OneSucceeded, "-NOTBUSY ,-UNKILLABLE ", "-UNKILLABLE "},
		{OneSucceeded, "-NOTBUSY ,-NOTBUSY ", "-NOTBUSY "},
		{Sum, ":1 ,:20 ,:300 ", ":321 "},
		{Sum, "*4 $1 7 :1 $1 b :0 ,*4 $1 7 :2 $1 b :5 ", "*4 $1 7 :3 $1 b :5 "},
		{Sum, "%1 $1 a :1 ,*2 $1 a :2 ", "%1 $1 a :3 "},
		{Sum, ":1 ,-LOADING ", "-LOADING "},
		{LogicalAnd, "*3 :1 :1 :0 ,*3 :1 :0 :1 ", "*3 :1 :0 :0 "},
		{Concatenate, "*1 $1 a ,*0 ,*2 *1 :1 $1 c ", "*3 $1 a *1 :1 $1 c "},
		{Concatenate, "%1 $1 a :1 ,%1 $1 b :2 ,*2 $1 c :3 ", "%3 $1 a :1 $1 b :2 $1 c :3 "},
		{AnyNonNull, "$-1 ,$1 k ,_ ", "$1 k "},
		{AnyNonNull, "_ ,_ ", "_ "},
	} {
		if got := merged(c.rule, c.replies); got != c.want {
			t.Errorf("rule %d of %q: %q, want %q", c.rule, c.replies, got, c.want)
		}
	}
	for replies, rule := range map[string]Merge{":1 ,+OK ": Sum, "*2 :1 :1 ,*1 :1 ": LogicalAnd, "*0 ,:1 ": Concatenate} {
		if got := merged(rule, replies); !strings.HasPrefix(got, "-ERR another shard") {
			t.Errorf("rule %d of %q: %q", rule, replies, got)
		}
	}
}

func merged(rule Merge, replies string) string {
	var list [][]byte
	for reply := range strings.SplitSeq(strings.ReplaceAll(replies, " ", "\r\n"), ",") {
		list = append(list, []byte(reply))
	}
	return strings.ReplaceAll(string(rule.Apply(list)), "\r\n", " ")
}

func TestTipsFollowFromThePlacement(t *testing.T) {
	row := Row{Runs: AllShards, Merge: Sum, Tips: []string{"nondeterministic_output"}}
	row.completePlacement()
	if want := []string{"request_policy:all_shards", "response_policy:agg_sum", "nondeterministic_output"}; !slices.Equal(row.Tips, want) {
		t.Errorf("got %q, want %q", row.Tips, want)
	}
}

func TestContradictoryPlacementPanics(t *testing.T) {
	for _, row := range []*Row{
		{Runs: AllShards},
		{Merge: Sum},
		{Runs: Coordinator, Merge: OneSucceeded},
		{Runs: AllShards, Merge: Sum, Tips: []string{"response_policy:agg_min"}},
		{Runs: AnyNode, Keys: OneKey(RO)},
	} {
		func() {
			defer func() {
				if recover() == nil {
					t.Errorf("%+v is accepted", *row)
				}
			}()
			row.completePlacement()
		}()
	}
}
