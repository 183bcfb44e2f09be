package clusternode

import (
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// definitionsOf reads words such as a1: a name and a version.
func definitionsOf(text string) (list []definition) {
	for _, word := range strings.Fields(text) {
		list = append(list, definition{Entry: command.Entry{Name: word[:1]}, State: "functions", Digest: word[1:]})
	}
	return list
}

func (p adoptionPlan) text() string {
	var parts []string
	for i, list := range [][]definition{p.create, p.remove, p.replace, p.conflicts, p.skipped} {
		for _, d := range list {
			parts = append(parts, []string{"create", "remove", "replace", "conflict", "skip"}[i]+" "+d.Name+d.Digest)
		}
	}
	return strings.Join(parts, ", ")
}

func TestAdoptionPlan(t *testing.T) {
	const none = "-"
	for _, c := range []struct {
		name                       string
		idle                       bool
		own, theirs, base, dropped string
		want                       string
	}{
		{"a new shard", true, "", "a1 b1", none, "", "create a1, create b1"},
		{"a stale shard", true, "a1 b1 c1", "a1 b2", none, "", "create b2, remove c1, replace b1"},
		{"an idle shard forgets its removals", true, "", "a1", none, "a", "create a1"},
		{"a serving shard only gains", false, "a1 c1", "a1 b1", none, "", "create b1"},
		{"a serving shard keeps its version", false, "a1", "a2", none, "", "conflict a2"},
		{"a stale source", false, "", "a1", none, "a", "skip a1"},
		{"changes on the source", false, "a1 b1", "a2 c1", "a1 b1", "c", "create a2, create c1, remove b1, replace a1"},
		{"changes that reach the target first", false, "a2 c1", "a1 b1", "a1 b1", "b", "conflict a1, skip b1"},
		{"what another source has brought", false, "a1 c1", "a1", "a1", "", ""},
	} {
		a := adoption{own: definitionsOf(c.own), theirs: definitionsOf(c.theirs), idle: c.idle,
			dropped: func(d *definition) bool { return d.Name == c.dropped }}
		if c.base != none {
			a.base = digestsOf(definitionsOf(c.base))
		}
		if got := a.plan().text(); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
