// The search family: its commands and hooks.

// Package ft implements the FT.* commands: secondary indexes on the hashes and JSON documents of database 0.
//
// The catalog (catalog.go) lists the indexes, and changes only while the store is held exclusively. A store observer
// (observer.go) indexes each write before its command ends, and a background scan (scan.go) indexes the keys that exist
// already. A query (request.go) leaves the store while package index evaluates it, and then locks the keys of its
// results one at a time. In a cluster, the node that receives a query sends it to every other shard and merges the
// answers (cluster.go).
package ft

import (
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

var module = command.Module{Name: "search", Version: 80800}

// Family returns the search commands.
func Family() command.Family {
	return command.Family{
		Commands: rows(),
		Category: "search",
		Module:   module,
		Needs:    command.FeatureSearch,
		Start:    start,
		Flushed:  flushed,
		Aux:      states(),
	}
}

const (
	querySyntax = `index query [option...]`
	queryCost   = "O(N), N being the number of documents that the query's clauses select"
	scanCost    = "O(1); the existing keys are indexed in the background"
)

func rows() []*command.Row {
	const (
		read   = command.ReadOnly
		change = command.Write
		grow   = command.Write | command.DenyOOM
	)
	list := []*command.Row{
		{Name: "ft.create", Arity: -5, Flags: grow | command.Callable, Run: handler(cmdCREATE), Syntax: `index [option...] "SCHEMA" field...`,
			Cost: scanCost, Sum: "Creates an index on hashes or JSON documents."},
		{Name: "ft.alter", Arity: -6, Flags: grow, Run: handler(cmdALTER), Syntax: `index [SKIPINITIALSCAN] SCHEMA "ADD" field...`,
			Cost: scanCost, Sum: "Adds fields to an index."},
		{Name: "ft.dropindex", Arity: -2, Flags: change, Cats: command.CatDangerous, Run: handler(cmdDROPINDEX), Syntax: "index [DD]",
			Cost: "O(1), or O(N) to delete N documents", Sum: "Drops an index, and with DD deletes its documents."},
		{Name: "ft.drop", Arity: -2, Flags: change, Cats: command.CatDangerous, Run: handler(cmdDROP), Syntax: "index [KEEPDOCS]",
			Cost: "O(N) to delete N documents", Sum: "Drops an index, and without KEEPDOCS deletes its documents.",
			Gone: command.Deprecation{Since: "2.0.0", Instead: "`FT.DROPINDEX`"}},
		{Name: "ft.aliasadd", Arity: 3, Flags: grow, Run: handler(cmdALIASADD), Syntax: "alias index",
			Cost: "O(1)", Sum: "Adds an alias to an index."},
		{Name: "ft.aliasupdate", Arity: 3, Flags: grow | command.Callable, Run: handler(cmdALIASUPDATE), Syntax: "alias index",
			Cost: "O(1)", Sum: "Adds an alias to an index, or moves it there."},
		{Name: "ft.aliasdel", Arity: 2, Flags: change, Run: handler(cmdALIASDEL), Syntax: "alias",
			Cost: "O(1)", Sum: "Removes an alias."},
		{Name: "ft.aliaslist", Arity: 2, Flags: read, Run: handler(cmdALIASLIST), Syntax: "index",
			Cost: "O(N), N being the number of aliases", Sum: "Returns the aliases of an index."},
		{Name: "ft._aliaslist", Arity: 1, Flags: read | command.ChecksKeys, Run: handler(cmdALLALIASES),
			Cost: "O(N), N being the number of aliases", Sum: "Returns all aliases with their indexes."},
		{Name: "ft._list", Arity: 1, Flags: read | command.Callable | command.ChecksKeys, Cats: command.CatAdmin, Run: handler(cmdLIST),
			Cost: "O(N), N being the number of indexes", Sum: "Returns the names of the indexes."},
		{Name: "ft.info", Arity: 2, Flags: read | command.Callable, Run: handler(cmdINFO), Syntax: "index",
			Cost: "O(N), N being the number of fields", Sum: "Returns the definition and statistics of an index."},
		{Name: "ft.search", Arity: -3, Flags: read | command.Callable | command.ChecksKeys, Run: handler(cmdSEARCH), Syntax: querySyntax,
			Cost: queryCost, Sum: "Returns the documents that match a query."},
		{Name: "ft.aggregate", Arity: -3, Flags: read | command.Callable | command.ChecksKeys, Run: handler(cmdAGGREGATE), Syntax: querySyntax,
			Cost: queryCost, Sum: "Transforms, groups and sorts the documents that match a query."},
		{Name: "ft.hybrid", Arity: -7, Flags: read | command.ChecksKeys, Run: handler(cmdHYBRID),
			Syntax: `index "SEARCH" query [search-option...] "VSIM" field vector [option...]`,
			Cost:   queryCost, Sum: "Combines the results of a text query and a vector query."},
		{Name: "ft.spellcheck", Arity: -3, Flags: read | command.Callable, Run: handler(cmdSPELLCHECK), Syntax: querySyntax,
			Cost: "O(N) for each unknown word, N being the number of words", Sum: "Suggests corrections for the words of a query that no document has."},
		{Name: "ft.synupdate", Arity: -4, Flags: grow | command.Callable, Needs: command.FeatureWordLists, Run: handler(cmdSYNUPDATE),
			Syntax: "index group [SKIPINITIALSCAN] word...", Cost: scanCost, Sum: "Adds words to a group of synonyms."},
		{Name: "ft.syndump", Arity: 2, Flags: read | command.Callable, Run: handler(cmdSYNDUMP), Syntax: "index",
			Cost: "O(N), N being the number of synonyms", Sum: "Returns the synonyms of an index with their groups."},
		{Name: "ft.profile", Arity: -5, Flags: read | command.Profiles, Run: handler(cmdPROFILE),
			Syntax: `index kind:<SEARCH | AGGREGATE> [LIMITED] "QUERY" query [option...]`,
			Cost:   queryCost, Sum: "Runs a query and reports what its clauses cost."},
		{Name: "ft.explain", Arity: -3, Flags: read, Run: handler(cmdEXPLAIN), Syntax: querySyntax,
			Cost: "O(N), N being the length of the query", Sum: "Returns the plan of a query."},
		{Name: "ft.explaincli", Arity: -3, Flags: read, Run: handler(cmdEXPLAINCLI), Syntax: querySyntax,
			Cost: "O(N), N being the length of the query", Sum: "Returns the plan of a query as an array of lines."},
		{Name: "ft.cursor", Arity: -4, Flags: read | command.ChecksKeys, Run: handler(cmdCURSOR),
			Syntax: `action:<READ | DEL> index cursor:int ["COUNT" count:int]`,
			Cost:   "O(N), N being the number of rows", Sum: "Reads more rows of an aggregation, or deletes its cursor."},
		{Name: "ft.tagvals", Arity: 3, Flags: read | command.Callable | command.ChecksKeys, Cats: command.CatDangerous, Run: handler(cmdTAGVALS), Syntax: "index field",
			Cost: "O(N), N being the number of documents", Sum: "Returns the distinct values of a tag field."},
		{Name: "ft.config", Arity: -3, Flags: command.Admin | command.NoScript | command.Managed, Runs: command.ThisServer, Run: handler(cmdCONFIG),
			Syntax: `action:<GET | SET> option [value]`, Cost: "O(1)", Sum: "Reads or changes a search setting.",
			Gone: command.Deprecation{Since: "8.0.0", Instead: "`CONFIG GET` and `CONFIG SET`"}},
		{Name: "ft.debug", Arity: 3, Flags: read, Runs: command.ThisServer, Run: handler(cmdDEBUG), Syntax: `"TTL" index`,
			Cost: "O(1)", Sum: "Returns the seconds until a temporary index is dropped."},
		{Name: "ft.get", Arity: 3, Flags: read | command.ChecksKeys, Keys: command.KeyAt(2, command.RO|command.Reads), Run: handler(cmdGET),
			Syntax: "index key:key0", Cost: "O(N), N being the size of the document", Sum: "Returns an indexed document.",
			Gone: command.Deprecation{Since: "2.0.0", Instead: "`HGETALL`"}},
		{Name: "ft.mget", Arity: -3, Flags: read | command.ChecksKeys, Keys: keysFromSecond(), Run: handler(cmdMGET),
			Syntax: "index key:key0...", Cost: "O(N), N being the size of the documents", Sum: "Returns indexed documents.",
			Gone: command.Deprecation{Since: "2.0.0", Instead: "`HGETALL`"}},
		{Name: "ft.del", Arity: -3, Flags: change | command.ChecksKeys, Keys: command.KeyAt(2, command.RM|command.Deletes), Run: handler(cmdDEL),
			Syntax: "index key:key0 [DD]", Cost: "O(N), N being the size of the document", Sum: "Deletes an indexed document.",
			Gone: command.Deprecation{Since: "2.0.0", Instead: "`DEL`"}},

		// The forms in which changes are replicated.
		{Name: "ft._createifnx", Arity: -5, Flags: grow | command.System | command.Callable, Run: handler(cmdCREATEIFNX),
			Syntax: `index [option...] "SCHEMA" field...`, Cost: scanCost, Sum: "Creates an index unless it exists."},
		{Name: "ft._alterifnx", Arity: -6, Flags: grow | command.System | command.Callable, Run: handler(cmdALTERIFNX),
			Syntax: `index [SKIPINITIALSCAN] SCHEMA "ADD" field...`, Cost: scanCost, Sum: "Adds the fields that an index lacks."},
		{Name: "ft._dropindexifx", Arity: -2, Flags: change | command.System | command.Callable, Cats: command.CatDangerous, Run: handler(cmdDROPINDEXIFX),
			Syntax: "index [DD]", Cost: "O(1), or O(N) to delete N documents", Sum: "Drops an index if it exists."},
		{Name: "ft._dropifx", Arity: -2, Flags: change | command.System, Cats: command.CatDangerous, Run: handler(cmdDROPIFX),
			Syntax: "index [KEEPDOCS]", Cost: "O(N) to delete N documents", Sum: "Drops an index and its documents if it exists."},
		{Name: "ft._aliasaddifnx", Arity: 3, Flags: grow | command.System | command.Callable, Run: handler(cmdALIASADDIFNX), Syntax: "alias index",
			Cost: "O(1)", Sum: "Adds an alias unless it exists."},
		{Name: "ft._aliasdelifx", Arity: 2, Flags: change | command.System | command.Callable, Run: handler(cmdALIASDELIFX), Syntax: "alias",
			Cost: "O(1)", Sum: "Removes an alias if it exists."},
		{Name: "ft._syndel", Arity: 3, Flags: change | command.System | command.Callable, Needs: command.FeatureWordLists, Run: handler(cmdSYNDEL),
			Syntax: "index group", Cost: scanCost, Sum: "Removes a group of synonyms."},
	}
	for _, row := range list {
		row.Group, row.Since = "search", "2.0.0"
		if row.Runs == 0 && !row.HasKeys() {
			row.Runs = command.Coordinator
		}
	}
	return list
}

func keysFromSecond() []command.KeySpec {
	specs := command.AllKeys(command.RO | command.Reads)
	specs[0].First = 2
	return specs
}
