// Tests of the rights that commands need on an index.

package ft_test

import (
	"testing"

	"github.com/cachesrv/cachesrv/engine/redis/internal/types/ft"
)

// usesOfAnIndex has, for each command, the arguments that aim it at the index theirs, its alias or its prefix b:.
// A command that uses no index has none.
var usesOfAnIndex = map[string][]string{
	"ft.create":        {"new PREFIX 1 b: FILTER @n>1 SCHEMA t TAG", "new PREFIX 2 a: b: SCHEMA t TAG", "new SCHEMA t TAG"},
	"ft._createifnx":   {"new PREFIX 1 b: SCHEMA t TAG"},
	"ft.alter":         {"theirs SCHEMA ADD u NUMERIC", "alias SCHEMA ADD u NUMERIC"},
	"ft._alterifnx":    {"theirs SCHEMA ADD u NUMERIC"},
	"ft.dropindex":     {"theirs", "alias DD"},
	"ft.drop":          {"theirs KEEPDOCS"},
	"ft._dropindexifx": {"theirs"},
	"ft._dropifx":      {"theirs"},
	"ft.aliasadd":      {"new theirs"},
	"ft._aliasaddifnx": {"new theirs"},
	"ft.aliasupdate":   {"new theirs", "alias mine"},
	"ft.aliasdel":      {"alias"},
	"ft._aliasdelifx":  {"alias"},
	"ft.aliaslist":     {"theirs"},
	"ft.info":          {"theirs", "alias"},
	"ft.search":        {"theirs *"},
	"ft.aggregate":     {"theirs *"},
	"ft.profile":       {"theirs SEARCH QUERY *"},
	"ft.explain":       {"theirs *"},
	"ft.explaincli":    {"theirs *"},
	"ft.cursor":        {"READ theirs 1", "DEL theirs 1"},
	"ft.hybrid":        {"theirs SEARCH * VSIM @v x"},
	"ft.spellcheck":    {"theirs x", "mine x TERMS INCLUDE b:words"},
	"ft.synupdate":     {"theirs g x y"},
	"ft._syndel":       {"theirs g"},
	"ft.syndump":       {"theirs"},
	"ft.dictadd":       {"b:words x"},
	"ft.dictdel":       {"b:words x"},
	"ft.dictdump":      {"b:words"},
	"ft.tagvals":       {"theirs t"},
	"ft.debug":         {"TTL theirs"},
	"ft.get":           {"theirs a:1"},
	"ft.mget":          {"theirs a:1"},
	"ft.del":           {"theirs a:1"},

	"ft._list": nil, "ft._aliaslist": nil, "ft.config": nil,
}

func newTenants(t *testing.T, rules string) client {
	return newClient(t, "CONFIG SET search-timeout 0", "FT.CREATE mine PREFIX 1 a: SCHEMA t TAG", "FT.ALIASADD own mine",
		"FT.CREATE theirs PREFIX 1 b: SCHEMA t TAG", "FT.ALIASADD alias theirs", "HSET b:1 t x", "HSET b:2 t y",
		"ACL SETUSER u on nopass +@all "+rules, "AUTH u any")
}

func TestEveryCommandRefusesAForeignIndex(t *testing.T) {
	c := newTenants(t, "~a:*")
	for _, row := range append(ft.Family().Commands, ft.DictionaryFamily().Commands...) {
		uses, listed := usesOfAnIndex[row.Name]
		if !listed {
			t.Errorf("%s is missing from usesOfAnIndex", row.Name)
		}
		for _, arguments := range uses {
			c.script(row.Name + " " + arguments + " => -NOPERM …")
		}
	}
	c.script(`
		FT._LIST => [mine]
		FT._ALIASLIST => [own mine]
		FT.CREATE new PREFIX 1 a:x SCHEMA t TAG => OK
		FT.ALTER new SCHEMA ADD n NUMERIC => OK
		FT.ALIASUPDATE own new => OK
		FT.INFO own => [index_name new …
		FT.DROPINDEX new DD => OK`)
}

func TestSomeKeysOfAnIndexAllowOnlyQueries(t *testing.T) {
	newTenants(t, "~b:1*").script(`
		FT._LIST => [theirs]
		FT.SEARCH theirs * NOCONTENT => [1 b:1]
		FT.TAGVALS theirs t => [x]
		FT.INFO theirs => -NOPERM …
		FT.EXPLAIN theirs * => -NOPERM …
		FT.DROPINDEX theirs => -NOPERM …`)
}

func TestReadersCannotChangeAnIndex(t *testing.T) {
	newTenants(t, "%R~b:* %W~a:*").script(`
		FT.INFO theirs => …num_docs 2 …
		FT.ALTER theirs SCHEMA ADD n NUMERIC => -NOPERM …
		FT.ALIASDEL alias => -NOPERM …
		FT.CREATE new PREFIX 1 a: FILTER @n>1 SCHEMA t TAG => -NOPERM …`)
}
