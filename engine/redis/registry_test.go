// Tests of the registry of state that is not a key's value, and of CACHESRV STATE.

package redis

import (
	"bufio"
	"fmt"
	"maps"
	"net"
	"strconv"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	reply "github.com/cachesrv/cachesrv/internal/replies"
)

func TestIncompleteStatePanics(t *testing.T) {
	for way, omit := range map[string]func(*command.Aux){
		"saved":      func(a *command.Aux) { a.Record = nil },
		"replicated": func(a *command.Aux) { a.Journal = nil },
		"new-shard":  func(a *command.Aux) { a.NewShard = 0 },
		"copied":     func(a *command.Aux) { a.Copy = "" },
		"compared":   func(a *command.Aux) { a.Digest = nil },
		"recorded":   func(a *command.Aux) { a.Journal = []string{"get"} },
		"Scope":      func(a *command.Aux) { a.NewShard = command.WithKeys },
	} {
		t.Run(way, func(t *testing.T) {
			defer func() {
				if text := fmt.Sprint(recover()); !strings.Contains(text, `state "functions"`) || !strings.Contains(text, way) {
					t.Errorf("the table panics with %q", text)
				}
			}()
			list := families()
			omit(list[0].Aux[0])
			command.NewTable(list)
		})
	}
}

func TestSecondStateOfKeysPanics(t *testing.T) {
	labels := *command.NewTable(families()).AuxNamed("tags")
	labels.Name, labels.Field = "labels", "labels"
	defer func() {
		if text := fmt.Sprint(recover()); !strings.Contains(text, `state "labels"`) || !strings.Contains(text, "MIGRATE") {
			t.Errorf("the table panics with %q", text)
		}
	}()
	command.NewTable(append(families(), command.Family{Aux: []*command.Aux{&labels}}))
}

func (f *fake) parsed(words ...string) reply.Value {
	f.rig.t.Helper()
	text := f.must(words...)
	v, err := (&reply.Reader{In: bufio.NewReader(strings.NewReader(text)), Budget: 1 << 20, MaxDepth: 8}).Next()
	if err != nil {
		f.rig.t.Fatalf("%q: %v", text, err)
	}
	return v
}

func textsOf(v reply.Value) (list []string) {
	for _, e := range v.List {
		list = append(list, e.Text)
	}
	return list
}

// eachExported visits the entries of all states in two databases, in pages of one.
func (f *fake) eachExported(visit func(state string, entry []reply.Value)) {
	for _, row := range f.parsed("CACHESRV", "STATE", "LIST").List {
		state, databases := row.List[1].Text, 1+command.FlagOf(row.List[3].Text == string(command.PerKey))
		for db := range databases {
			f.must("SELECT", strconv.Itoa(db))
			for cursor, first := "0", true; first || cursor != "0"; first = false {
				page := f.parsed("CACHESRV", "STATE", "EXPORT", state, cursor, "COUNT", "1")
				cursor = page.List[0].Text
				for _, entry := range page.List[1].List {
					visit(state, entry.List)
				}
			}
		}
	}
}

func (f *fake) stateDigests() map[string]string {
	all := map[string]string{}
	f.eachExported(func(state string, e []reply.Value) { all[state+" "+e[0].Text+" "+e[1].Text] = e[2].Text })
	return all
}

func TestExportRecreatesState(t *testing.T) {
	from, to := newRig(t, core.Options{Databases: 2}).client(), newRig(t, core.Options{Databases: 2}).client()
	from.must("FUNCTION", "LOAD", "#!lua name=lib\nredis.register_function('f', function() return 7 end)")
	from.must("SCRIPT", "LOAD", "return 1")
	for _, line := range []string{
		"FT.CREATE one PREFIX 1 doc: SCHEMA title TEXT", "FT.CREATE two SCHEMA n NUMERIC", "FT.ALTER two SCHEMA ADD t TAG", "FT.ALIASADD latest two",
		"CACHESRV QUOTA SET a PREFIX a: MAXMEMORY 1mb", "CACHESRV QUOTA SET b PREFIX b: MAXMEMORY 2mb", "CACHESRV LIMIT SET app COMMANDS 5",
		"SET k v", "CACHESRV TAG k red green", "SELECT 1", "SET k v", "CACHESRV TAG k blue", "CACHESRV EVENTS SET log PREFIX s: ON expired",
	} {
		from.must(strings.Fields(line)...)
	}
	for _, line := range []string{"SET k v", "CACHESRV TAG k green", "SELECT 1", "SET k v"} {
		to.must(strings.Fields(line)...)
	}
	want := from.stateDigests()
	if len(want) != 11 || want["tags 0 k"] == to.stateDigests()["tags 0 k"] {
		t.Fatalf("the source exports %v", want)
	}
	for range 2 { // the commands are idempotent
		from.eachExported(func(_ string, e []reply.Value) {
			to.must("SELECT", e[0].Text)
			to.must(textsOf(e[3])...)
		})
		if got := to.stateDigests(); !maps.Equal(got, want) {
			t.Fatalf("the target has %v, want %v", got, want)
		}
	}
	to.must("SELECT", "1")
	if got := to.parsed("CACHESRV", "KEY-STATE", "k").List; len(got) != 1 || got[0].List[1].Text != want["tags 1 k"] {
		t.Errorf("KEY-STATE returns %v", got)
	}
	from.eachExported(func(_ string, e []reply.Value) {
		if remove := textsOf(e[4]); remove != nil {
			to.must("SELECT", e[0].Text)
			to.must(remove...)
		}
	})
	if left := to.stateDigests(); len(left) != 3 {
		t.Errorf("more than the script and the tags are left: %v", left)
	}
}

func TestExportNeedsAllKeys(t *testing.T) {
	f := newRig(t, core.Options{}).client()
	f.must("ACL", "SETUSER", "narrow", "on", "nopass", "+@all", "~mine:*")
	f.must("ACL", "SETUSER", "plain", "on", "nopass", "+@all", "-@admin", "~*")
	for _, user := range []string{"narrow", "plain"} {
		f.must("AUTH", user, "x")
		if got := f.do("CACHESRV", "STATE", "EXPORT", "tags", "0"); !strings.HasPrefix(got, "-NOPERM") {
			t.Errorf("user %s gets %q", user, got)
		}
	}
}

func TestMigrateLeavesNoInvalidatedKey(t *testing.T) {
	from, to := newRig(t, core.Options{Slots: true, Shards: 128}), newRig(t, core.Options{})
	host, port, _ := net.SplitHostPort(to.listen())
	var hidden core.Slots
	hidden.Add(0, 0)
	from.store.SetAside(&hidden) // the scan for prefixes waits meanwhile
	f := from.client()
	f.must("MSET", "stale:{a}", "1", "fresh:{a}", "2")
	f.must("CACHESRV", "INVALIDATE-PREFIX", "stale:")
	journal := &recordedWords{}
	from.store.SetJournal(journal)
	f.must("MIGRATE", host, port, "", "0", "60000", "KEYS", "stale:{a}", "fresh:{a}")
	f.want(":0\r\n", "EXISTS", "stale:{a}", "fresh:{a}")
	to.client().want("*1\r\n"+bulk("fresh:{a}"), "KEYS", "*")
	if got := journal.stream; got != "DEL stale:{a}\nDEL fresh:{a}\n" {
		t.Errorf("the journal has %s", got)
	}
}
