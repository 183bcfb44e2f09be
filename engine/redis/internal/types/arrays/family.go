// The family: its commands, its data type and its error replies.

// Package arrays implements sparse arrays of strings and the AR commands.
//
// An array is a B+ tree in the arena, keyed by index (tree.go), whose leaves pack the elements (leaf.go). Time and
// memory depend on the number of elements, never on the size of the indexes. The shard lock of the key guards the tree.
package arrays

import (
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

const id core.Type = 13

const (
	errIndex          command.ReplyError = "ERR invalid array index"
	errIndexOverflow  command.ReplyError = "ERR array index overflow"
	errInsertOverflow command.ReplyError = "ERR insert index overflow"
	errLongRange      command.ReplyError = "ERR range exceeds maximum of 1000000 items"
	errLimit          command.ReplyError = "ERR LIMIT must be positive"
	errCount          command.ReplyError = "ERR invalid COUNT"
	errSize           command.ReplyError = "ERR invalid size"
	errSizeRange      command.ReplyError = "ERR size must be positive"
	errOperation      command.ReplyError = "ERR unknown operation"
	errMatchValue     command.ReplyError = "ERR MATCH requires a value argument"
	errPredicates     command.ReplyError = "ERR too many predicates, maximum is 250"
	errEmptyRegexp    command.ReplyError = "ERR regular expression is empty"
	errLongRegexp     command.ReplyError = "ERR regular expression is too long, maximum is 2048 bytes"
	errBackreference  command.ReplyError = "ERR regular expression backreferences are not supported"
	errSlowRegexps    command.ReplyError = "ERR regular expressions ran for more than 5 seconds; search a smaller range, or simplify them"
	errLargeRegexps   command.ReplyError = "ERR regular expressions are too complex; use fewer or smaller repetitions"
)

// Family returns the commands and the data type.
func Family() command.Family {
	const (
		write, read, fast = command.Write | command.DenyOOM, command.ReadOnly, command.Fast

		perElement = "O(log(N)) per element, N being the number of elements"
		inRange    = "O(log(N)+M), M being the number of elements in the range"
		perReply   = "O(log(N)+M), M being the length of the reply"
	)
	reads := command.OneKey(command.RO | command.Reads)
	updates, deletes := command.OneKey(command.RW|command.Updates), command.OneKey(command.RW|command.Deletes)
	rows := []*command.Row{
		{Name: "arset", Arity: -4, Flags: write | fast, Needs: command.FeatureArrays, Keys: updates, Run: cmdARSET,
			Syntax: "key:key0 index:int value...", Cost: perElement, Sum: "Sets consecutive elements of an array, starting at an index."},
		{Name: "armset", Arity: -4, Flags: write | fast, Needs: command.FeatureArrays, Keys: updates, Run: cmdARMSET,
			Syntax: "key:key0 data:{index:int value}...", Cost: perElement, Sum: "Sets the elements at several indexes."},
		{Name: "arinsert", Arity: -3, Flags: write | fast, Needs: command.FeatureArrays, Keys: updates, Run: cmdARINSERT,
			Syntax: "key:key0 value...", Cost: perElement, Sum: "Sets elements at the insert cursor, and advances it."},
		{Name: "arring", Arity: -4, Flags: write, Needs: command.FeatureArrays, Keys: updates, Run: cmdARRING,
			Syntax: "key:key0 size:int value...", Cost: perElement + "; O(N) if the size changes", Sum: "Inserts elements into an array that is used as a ring buffer."},
		{Name: "arseek", Arity: 3, Flags: command.Write | fast, Needs: command.FeatureArrays, Keys: updates, Run: cmdARSEEK,
			Syntax: "key:key0 index:int", Cost: "O(1)", Sum: "Moves the insert cursor."},
		{Name: "ardel", Arity: -3, Flags: command.Write | fast, Needs: command.FeatureArrays, Keys: deletes, Run: cmdARDEL,
			Syntax: "key:key0 index:int...", Cost: perElement, Sum: "Deletes the elements at indexes."},
		{Name: "ardelrange", Arity: -4, Flags: command.Write, Needs: command.FeatureArrays, Keys: deletes, Run: cmdARDELRANGE,
			Syntax: "key:key0 range:{start:int end:int}...", Cost: inRange, Sum: "Deletes the elements in ranges of indexes."},
		{Name: "arget", Arity: 3, Flags: read | fast, Keys: reads, Run: cmdARGET,
			Syntax: "key:key0 index:int", Cost: "O(log(N)), N being the number of elements", Sum: "Returns the element at an index."},
		{Name: "armget", Arity: -3, Flags: read | fast, Keys: reads, Run: cmdARMGET,
			Syntax: "key:key0 index:int...", Cost: perElement, Sum: "Returns the elements at several indexes."},
		{Name: "argetrange", Arity: 4, Flags: read, Keys: reads, Run: cmdARGETRANGE,
			Syntax: "key:key0 start:int end:int", Cost: perReply, Sum: "Returns a range of an array, with a null for each gap."},
		{Name: "arlastitems", Arity: -3, Flags: read, Keys: reads, Run: cmdARLASTITEMS,
			Syntax: "key:key0 count:int [REV]", Cost: perReply, Sum: "Returns the elements before the insert cursor."},
		{Name: "arscan", Arity: -4, Flags: read, Keys: reads, Run: cmdARSCAN,
			Syntax: `key:key0 start:int end:int ["LIMIT" limit:int]`, Cost: perReply, Sum: "Returns the elements in a range with their indexes, skipping gaps."},
		{Name: "argrep", Arity: -6, Flags: read, Keys: reads, Run: cmdARGREP,
			Syntax: `key:key0 start end predicate:<"EXACT" exact | "MATCH" substring | "GLOB" glob:pattern | "RE" regexp>... ` +
				`[combination:<AND | OR>] ["LIMIT" limit:int] [WITHVALUES] [NOCASE]`,
			Cost: inRange, Sum: "Returns the indexes of the elements in a range that match text predicates."},
		{Name: "arop", Arity: -5, Flags: read, Keys: reads, Run: cmdAROP,
			Syntax: `key:key0 start:int end:int operation:<SUM | MIN | MAX | AND | OR | XOR | "MATCH" value | USED>`,
			Cost:   inRange, Sum: "Aggregates the elements in a range."},
		{Name: "arcount", Arity: 2, Flags: read | fast, Keys: reads, Run: cmdARCOUNT,
			Syntax: "key:key0", Cost: "O(1)", Sum: "Returns the number of elements in an array."},
		{Name: "arlen", Arity: 2, Flags: read | fast, Keys: reads, Run: cmdARLEN,
			Syntax: "key:key0", Cost: "O(1)", Sum: "Returns the highest index of an array plus one."},
		{Name: "arnext", Arity: 2, Flags: read | fast, Keys: reads, Run: cmdARNEXT,
			Syntax: "key:key0", Cost: "O(1)", Sum: "Returns the insert cursor."},
		{Name: "arinfo", Arity: -2, Flags: read, Keys: reads, Run: cmdARINFO,
			Syntax: "key:key0 [FULL]", Cost: "O(1); O(N) with FULL, N being the number of elements", Sum: "Describes an array and its storage."},
	}
	for _, row := range rows {
		row.Group, row.Since = "array", "8.8.0"
	}
	return command.Family{Commands: rows, Category: "array", Types: []*command.Type{{
		ID: id, Name: "array", Encodings: [4]string{"sliced-array"}, Body: core.StructureOf(openTree),
		Kinds: []rdb.Kind{rdb.KindArray}, Check: check, Load: load, Save: save, Pieces: pieces,
	}}}
}
