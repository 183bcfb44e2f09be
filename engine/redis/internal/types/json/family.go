// The JSON family: its commands and its type.

// Package json implements the JSON.* commands, with the behavior of Redis 8.8 where Redis and Valkey differ.
//
// Documents are stored and edited by package jsondoc, and paths are evaluated by package jsonpath. A path that starts
// with $ gets one result per match. A legacy path gets a single result: that of the first match for reads, and that of
// the last match for writes, which still apply to every match.
package json

import (
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/jsondoc"
)

// Type is the type of items that hold a document; jsondoc.Read opens them. It is part of the memory file's format.
const Type core.Type = 6

// Family returns the JSON commands and type.
func Family() command.Family {
	return command.Family{
		Commands: rows(),
		Category: "json",
		Needs:    command.FeatureJSON,
		Module:   command.Module{Name: "ReJSON", Version: 80800},
		Types: []*command.Type{{
			ID: Type, Name: module.Name, Encodings: [4]string{"raw"}, Modules: []string{module.Name},
			Body: core.StructureOf(jsondoc.OpenBody), Check: check, Load: load, Save: save,
		}},
	}
}

func rows() []*command.Row {
	const (
		read    = command.ReadOnly
		write   = command.Write
		grow    = command.Write | command.DenyOOM
		perPath = "O(1) for each match, plus the evaluation of the path"
		perSize = "O(N), N being the size of the values, plus the evaluation of the path"
	)
	reads := command.OneKey(command.RO | command.Reads)
	updates := command.OneKey(command.RW | command.Reads | command.Updates)
	deletes := command.OneKey(command.RW | command.Deletes)
	list := []*command.Row{
		{Name: "json.get", Arity: -2, Flags: read, Keys: reads, Run: handler(cmdGET), Cost: perSize, Sum: "Returns values as JSON text.",
			Syntax: `key:key0 ["INDENT" indent] ["NEWLINE" newline] ["SPACE" space] ["FORMAT" format:<STRING | EXPAND1 | EXPAND>] [path...]`},
		{Name: "json.mget", Arity: -3, Flags: read, Keys: []command.KeySpec{{Access: command.RO | command.Reads, First: 1, Last: -2, Step: 1}},
			Run: handler(cmdMGET), Syntax: "key:key0... path", Cost: perSize, Sum: "Returns the values at a path in several documents."},
		{Name: "json.resp", Arity: -2, Flags: read, Keys: reads, Run: handler(cmdRESP),
			Syntax: "key:key0 [path]", Cost: perSize, Sum: "Returns values as nested replies."},
		{Name: "json.type", Arity: -2, Flags: read, Keys: reads, Run: handler(cmdTYPE),
			Syntax: "key:key0 [path]", Cost: perPath, Sum: "Returns the JSON types of values."},
		{Name: "json.objkeys", Arity: -2, Flags: read, Keys: reads, Run: handler(cmdOBJKEYS),
			Syntax: "key:key0 [path]", Cost: perSize, Sum: "Returns the member names of objects."},
		{Name: "json.objlen", Arity: -2, Flags: read, Keys: reads, Run: handler(cmdOBJLEN),
			Syntax: "key:key0 [path]", Cost: perPath, Sum: "Returns the number of members of objects."},
		{Name: "json.debug", Arity: -2, Cost: "Depends on the subcommand.", Sum: "Commands for inspecting documents.", Subs: []*command.Row{
			{Name: "help", Arity: 2, Flags: command.Loading | command.Stale | command.Free, Run: cmdDEBUGHELP,
				Since: "1.0.0", Cost: "O(1)", Sum: "Lists the subcommands."},
			{Name: "memory", Arity: -3, Flags: read, Keys: command.KeyAt(2, command.RO), Run: handler(cmdDEBUGMEMORY),
				Since: "1.0.0", Syntax: "key:key0 [path]", Cost: perSize, Sum: "Returns the memory that values take."},
		}},

		{Name: "json.set", Arity: -4, Flags: grow, Keys: command.OneKey(command.RW | command.Updates), Run: handler(cmdSET), Replaces: replacedMatches, Cost: perSize,
			Syntax: `key:key0 path value [condition:<NX | XX>] ["FPHA" width:<BF16 | FP16 | FP32 | FP64>]`,
			Sum:    "Creates a document, replaces values or adds a member."},
		{Name: "json.mset", Arity: -4, Flags: grow, Keys: []command.KeySpec{{Access: command.RW | command.Updates, First: 1, Last: -1, Step: 3}},
			Run: handler(cmdMSET), Replaces: replacedMatches, Since: "2.6.0", Syntax: "triplet:{key:key0 path value}...", Cost: perSize, Sum: "Sets values in several documents atomically."},
		{Name: "json.merge", Arity: -4, Flags: grow, Keys: command.OneKey(command.RW | command.Updates), Run: handler(cmdMERGE),
			Since: "2.6.0", Syntax: "key:key0 path value", Cost: perSize, Sum: "Applies a JSON merge patch to values."},
		{Name: "json.del", Arity: -2, Flags: write, Keys: deletes, Run: handler(cmdDEL),
			Syntax: "key:key0 [path]", Cost: perSize, Sum: "Deletes values."},
		{Name: "json.forget", Arity: -2, Flags: write, Keys: deletes, Run: handler(cmdDEL),
			Syntax: "key:key0 [path]", Cost: perSize, Sum: "Deletes values, like JSON.DEL."},
		{Name: "json.clear", Arity: -2, Flags: write, Keys: deletes, Run: handler(cmdCLEAR),
			Since: "2.0.0", Syntax: "key:key0 [path]", Cost: perSize, Sum: "Empties containers and sets numbers to zero."},

		{Name: "json.numincrby", Arity: 4, Flags: write, Keys: updates, Run: handler(cmdNUMINCRBY),
			Syntax: "key:key0 path value:double", Cost: perPath, Sum: "Adds to numbers."},
		{Name: "json.nummultby", Arity: 4, Flags: write, Keys: updates, Run: handler(cmdNUMMULTBY),
			Syntax: "key:key0 path value:double", Cost: perPath, Sum: "Multiplies numbers."},
		{Name: "json.numpowby", Arity: 4, Flags: write, Keys: updates, Run: handler(cmdNUMPOWBY),
			Syntax: "key:key0 path value:double", Cost: perPath, Sum: "Raises numbers to a power."},
		{Name: "json.toggle", Arity: 3, Flags: write, Keys: updates, Run: handler(cmdTOGGLE),
			Since: "2.0.0", Syntax: "key:key0 path", Cost: perPath, Sum: "Negates booleans."},
		{Name: "json.strappend", Arity: -3, Flags: grow, Keys: updates, Run: handler(cmdSTRAPPEND),
			Syntax: "key:key0 [path] value", Cost: perSize, Sum: "Appends to strings."},
		{Name: "json.strlen", Arity: -2, Flags: read, Keys: reads, Run: handler(cmdSTRLEN),
			Syntax: "key:key0 [path]", Cost: perPath, Sum: "Returns the lengths of strings in bytes."},

		{Name: "json.arrappend", Arity: -4, Flags: grow, Keys: updates, Run: handler(cmdARRAPPEND),
			Syntax: "key:key0 path value...", Cost: perSize, Sum: "Appends elements to arrays."},
		{Name: "json.arrinsert", Arity: -5, Flags: grow, Keys: updates, Run: handler(cmdARRINSERT),
			Syntax: "key:key0 path index:int value...", Cost: perSize, Sum: "Inserts elements into arrays."},
		{Name: "json.arrindex", Arity: -4, Flags: read, Keys: reads, Run: handler(cmdARRINDEX),
			Syntax: "key:key0 path value [range:{start:int [stop:int]}]", Cost: perSize, Sum: "Returns the first index of a value in arrays."},
		{Name: "json.arrlen", Arity: -2, Flags: read, Keys: reads, Run: handler(cmdARRLEN),
			Syntax: "key:key0 [path]", Cost: perPath, Sum: "Returns the lengths of arrays."},
		{Name: "json.arrpop", Arity: -2, Flags: write, Keys: updates, Run: handler(cmdARRPOP), Cost: perSize,
			Syntax: `key:key0 ["FORMAT" format:<STRINGS | EXPAND1 | EXPAND>] [target:{path [index:int]}]`,
			Sum:    "Removes and returns an element of arrays."},
		{Name: "json.arrtrim", Arity: 5, Flags: write, Keys: updates, Run: handler(cmdARRTRIM),
			Syntax: "key:key0 path start:int stop:int", Cost: perSize, Sum: "Trims arrays to a range of indexes."},
	}
	for _, row := range list {
		if row.Group = "json"; row.Since == "" {
			row.Since = "1.0.0"
		}
	}
	return list
}
