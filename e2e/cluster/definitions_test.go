// A shard has the cluster's definitions before it serves its first slot.

package cluster

import (
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// growing is a cluster whose first node has all slots and some definitions, and to which a test adds shards.
type growing struct {
	t     *testing.T
	first *harness.Server
	used  int // hash tags
}

var growingArgs = []string{"--cluster-allow-replica-migration=no", "--appendonly=yes", "--enable-debug-command=yes"}

func library(name string, result int) string {
	return fmt.Sprintf("#!lua name=%s\nredis.register_function('%s', function() return %d end)", name, name, result)
}

func say(t *testing.T, n *harness.Server, line string) string {
	t.Helper()
	var words []any
	for _, word := range strings.Fields(line) {
		words = append(words, word)
	}
	return tell(t, n, words...)
}

func newGrowing(t *testing.T, first *harness.Server) *growing {
	first.AwaitReady(t)
	say(t, first, "CLUSTER ADDSLOTSRANGE 0 16383")
	first.AwaitInfo(t, "group_takes_writes", "1")
	tell(t, first, "FUNCTION", "LOAD", library("lib", 1))
	tell(t, first, "EVAL", "return 2", 0)
	for _, line := range []string{"FT.CREATE docs SCHEMA title TEXT", "FT.ALIASADD latest docs", "CACHESRV QUOTA SET q PREFIX q: MAXMEMORY 1mb",
		"CACHESRV LIMIT SET app COMMANDS 5", "CACHESRV EVENTS SET log PREFIX s: ON expired"} {
		say(t, first, line)
	}
	return &growing{t: t, first: first}
}

// join adds a node as a shard without slots, or as a replica of primary.
func (g *growing) join(n, primary *harness.Server) *harness.Server {
	t := g.t
	n.AwaitReady(t)
	n.AwaitInfo(t, "group_takes_writes", "1")
	tell(t, n, "CLUSTER", "MEET", "127.0.0.1", g.first.Port)
	id := say(t, n, "CLUSTER MYID")
	harness.Eventually(t, harness.Patience, "the node has joined", func() (bool, string) {
		nodes := say(t, g.first, "CLUSTER NODES")
		return strings.Contains(nodes, id) && n.Info("group_takes_writes") == "1", nodes
	})
	if primary != nil {
		inSync, _ := strconv.Atoi(primary.Info("group_heirs"))
		say(t, n, "CLUSTER REPLICATE "+say(t, primary, "CLUSTER MYID"))
		primary.AwaitInfo(t, "group_heirs", strconv.Itoa(inSync+1))
	}
	return n
}

func (g *growing) add(primary *harness.Server) *harness.Server {
	return g.join(start(g.t, harness.FreeNodePort(g.t), growingArgs...), primary)
}

// newKey writes a document in a slot that no earlier call has used.
func (g *growing) newKey() (key string) {
	key = movingTags()[g.used]
	g.used++
	say(g.t, g.first, "HSET "+key+" title hello")
	return key
}

// begin starts the atomic migration of a key's slot.
func (g *growing) begin(key string, from, to *harness.Server) {
	tell(g.t, from, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot(key), slot(key), "NODE", say(g.t, to, "CLUSTER MYID"))
}

// outcome waits until the latest migration of a node has ended on both sides, and returns its state and message.
func (g *growing) outcome(from, to *harness.Server) (text string) {
	harness.Eventually(g.t, harness.Patience, "the migration ends", func() (bool, string) {
		out, in := moves(from), moves(to)
		if len(out) == 0 || len(in) == 0 || out[0]["name"] != in[0]["name"] {
			return false, fmt.Sprint(out, in)
		}
		text = strings.TrimSpace(out[0]["state"] + " " + out[0]["message"])
		return over(out[0]) && over(in[0]), text
	})
	return text
}

func (g *growing) migrate(key string, from, to *harness.Server) {
	g.t.Helper()
	g.begin(key, from, to)
	if got := g.outcome(from, to); got != "success" {
		g.t.Fatal(got)
	}
}

func (g *growing) open(key string, to *harness.Server) {
	tell(g.t, to, "CLUSTER", "SETSLOT", slot(key), "IMPORTING", say(g.t, g.first, "CLUSTER MYID"))
	tell(g.t, g.first, "CLUSTER", "SETSLOT", slot(key), "MIGRATING", say(g.t, to, "CLUSTER MYID"))
}

// assign sends SETSLOT NODE to one node.
func (g *growing) assign(key string, at, to *harness.Server) {
	tell(g.t, at, "CLUSTER", "SETSLOT", slot(key), "NODE", say(g.t, to, "CLUSTER MYID"))
}

// definitions lists a node's own entries of the states that all shards have.
func definitions(t *testing.T, n *harness.Server, withScripts bool) (list []string) {
	t.Helper()
	c := n.Dial(t)
	for _, row := range c.Do("CACHESRV", "STATE", "LIST").Elems {
		if state := row.Elems[1].Str; row.Elems[3].Str == "cluster" && (withScripts || state != "scripts") {
			for _, e := range c.Do("CACHESRV", "STATE", "EXPORT", state, "0").Elems[1].Elems {
				list = append(list, state+" "+e.Elems[1].Str+" "+e.Elems[2].Str)
			}
		}
	}
	slices.Sort(list)
	return list
}

func (g *growing) wantDefinitions(n *harness.Server, withScripts bool) {
	g.t.Helper()
	if got, want := definitions(g.t, n, withScripts), definitions(g.t, g.first, withScripts); !slices.Equal(got, want) || len(want) < 6 {
		g.t.Fatalf("%s has %q, want %q", n.Addr, got, want)
	}
}

func TestNewShardAdoptsDefinitions(t *testing.T) {
	for name, route := range map[string]func(g *growing, key string, to *harness.Server){
		"atomic": func(g *growing, key string, to *harness.Server) { g.migrate(key, g.first, to) },
		"key by key": func(g *growing, key string, to *harness.Server) {
			g.open(key, to)
			g.wantDefinitions(to, true)
			tell(g.t, g.first, "FUNCTION", "LOAD", "REPLACE", library("lib", 3))
			tell(g.t, g.first, "MIGRATE", "127.0.0.1", to.Port, key, 0, 60000)
			g.assign(key, to, to)
		},
		"SETSLOT NODE on the source": func(g *growing, key string, to *harness.Server) {
			say(g.t, g.first, "DEL "+key)
			g.assign(key, g.first, to)
		},
		"ADDSLOTS": func(g *growing, key string, to *harness.Server) {
			tell(g.t, g.first, "CLUSTER", "DELSLOTS", slot(key))
			tell(g.t, to, "CLUSTER", "ADDSLOTS", slot(key))
		},
	} {
		t.Run(name, func(t *testing.T) {
			g := newGrowing(t, start(t, harness.FreeNodePort(t), growingArgs...))
			to := g.add(nil)
			replica := g.add(to)
			route(g, g.newKey(), to)
			g.wantDefinitions(to, true)
			harness.Eventually(t, harness.Patience, "the replica has the definitions", func() (bool, string) {
				got := definitions(t, replica, false)
				return slices.Equal(got, definitions(t, to, false)), fmt.Sprint(got)
			})
			say(t, to, "DEBUG LOADAOF")
			g.wantDefinitions(to, false)
		})
	}
}

func TestNodeThatJoinsWithSlotsAdoptsDefinitions(t *testing.T) {
	g, n := newGrowing(t, start(t, harness.FreeNodePort(t), growingArgs...)), start(t, harness.FreeNodePort(t), growingArgs...)
	say(t, g.first, "CLUSTER DELSLOTS 7")
	n.AwaitReady(t)
	say(t, n, "CLUSTER ADDSLOTS 7")
	g.join(n, nil)
	harness.Eventually(t, harness.Patience, "the node has the definitions", func() (bool, string) {
		got := definitions(t, n, true)
		return slices.Equal(got, definitions(t, g.first, true)), fmt.Sprint(got)
	})
}

func TestDefinitionsThatDiffer(t *testing.T) {
	g := newGrowing(t, start(t, harness.FreeNodePort(t), growingArgs...))
	stale := start(t, harness.FreeNodePort(t), growingArgs...)
	stale.AwaitReady(t)
	stale.AwaitInfo(t, "group_takes_writes", "1")
	tell(t, stale, "FUNCTION", "LOAD", library("lib", 9))
	tell(t, stale, "FUNCTION", "LOAD", library("gone", 9))
	say(t, stale, "FT.CREATE docs SCHEMA other TAG")
	say(t, stale, "FT.ALIASADD latest docs")
	to := g.join(stale, nil)

	// A shard without slots takes the cluster's, and saves its own. It follows the changes during the migration.
	tell(t, g.first, "FUNCTION", "LOAD", library("brief", 1))
	say(t, g.first, "DEBUG SLOTMOVE-STOP replicating")
	key := g.newKey()
	g.begin(key, g.first, to)
	harness.Eventually(t, harness.Patience, "the snapshot has been sent", func() (bool, string) {
		list := moves(g.first)
		return len(list) > 0 && list[0]["state"] == "replicating", fmt.Sprint(list)
	})
	g.wantDefinitions(to, true)
	tell(t, g.first, "FUNCTION", "LOAD", "REPLACE", library("lib", 2))
	tell(t, g.first, "FUNCTION", "LOAD", library("late", 1))
	say(t, g.first, "FUNCTION DELETE brief")
	say(t, g.first, "FT.ALTER docs SCHEMA ADD n NUMERIC")
	tell(t, g.first, "DEBUG", "SLOTMOVE-STOP", "")
	if got := g.outcome(g.first, to); got != "success" {
		t.Fatal(got)
	}
	g.wantDefinitions(to, true)
	if got := say(t, to, "FT.SEARCH latest hello NOCONTENT"); got != "[1 "+key+"]" {
		t.Errorf("the search returns %s", got)
	}
	if copies, _ := filepath.Glob(filepath.Join(to.Dir, "discarded-*.rdb")); len(copies) != 1 || !strings.Contains(to.Output(), "gone") {
		t.Errorf("the discarded definitions are in %q; log:\n%s", copies, to.Output())
	}

	// A shard with slots keeps its own, and the migration fails.
	tell(t, to, "FUNCTION", "LOAD", "REPLACE", library("lib", 5))
	key = g.newKey()
	g.begin(key, g.first, to)
	if got := g.outcome(g.first, to); !strings.Contains(got, `failed the source and the target have different definitions of functions "lib"`) {
		t.Errorf("the migration has ended with %q", got)
	}
	if _, err := ask(to, "CLUSTER", "SETSLOT", slot(key), "IMPORTING", say(t, g.first, "CLUSTER MYID")); err == nil || !strings.Contains(err.Error(), `"lib"`) {
		t.Errorf("SETSLOT IMPORTING returns %v", err)
	}

	// It gains what it has never had, but not what was removed from it.
	say(t, to, "FUNCTION DELETE lib")
	tell(t, g.first, "FUNCTION", "LOAD", library("fresh", 1))
	g.migrate(key, g.first, to)
	if got := say(t, to, "FUNCTION LIST"); !strings.Contains(got, "library_name fresh") || strings.Contains(got, "library_name lib") {
		t.Errorf("the target has %s", got)
	}
}
