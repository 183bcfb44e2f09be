// The family: its commands, its data type and its error replies.

// Package cuckoo implements Cuckoo filters (Fan et al., 2014) and the CF commands.
package cuckoo

import (
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/sketch"
)

const id core.Type = 8

const (
	errBadCapacity    command.ReplyError = "Bad capacity"
	errCapacityRange  command.ReplyError = "Capacity must be in the range [2 * BUCKETSIZE, 1073741824]"
	errInsertCapacity command.ReplyError = "Capacity must be in the range [cf-bucket-size * 2, 1073741824]"
	errCannotCreate   command.ReplyError = "ERR Could not create filter"
	errMaxExpansions  command.ReplyError = "Maximum expansions reached"
	errFull           command.ReplyError = "Filter is full"
	errCannotGrow     command.ReplyError = "ERR Insufficient memory"
	errDeleteMissing  command.ReplyError = "Not found"
	errCompactMissing command.ReplyError = "Cuckoo filter was not found"
	errPosition       command.ReplyError = "Invalid position"
	errHeaderLength   command.ReplyError = "Invalid header"
	errBadHeader      command.ReplyError = "Couldn't create filter!"
	errBadChunk       command.ReplyError = "Couldn't load chunk!"
)

// Family returns the commands and the data type.
func Family() command.Family {
	const (
		write, read = command.Write | command.DenyOOM, command.ReadOnly | command.Fast
		lookup      = "O(1) per item and sub-filter"
		insertion   = "O(F+I) per item, F being the number of sub-filters and I the iteration limit"
		insert      = `key:key0 ["CAPACITY" capacity:int] [NOCREATE] "ITEMS" item...`
	)
	inserts, reads := command.OneKey(command.RW|command.Inserts), command.OneKey(command.RO|command.Reads)
	updates := command.OneKey(command.RW | command.Updates)
	rows := []*command.Row{
		{Name: "cf.reserve", Arity: -3, Flags: write, Keys: inserts, Run: cmdRESERVE,
			Syntax: `key:key0 capacity:int ["BUCKETSIZE" bucketsize:int] ["MAXITERATIONS" maxiterations:int] ["EXPANSION" expansion:int]`,
			Cost:   "O(N), N being the capacity", Sum: "Creates an empty Cuckoo filter."},
		{Name: "cf.add", Arity: 3, Flags: write, Keys: inserts, Run: cmdADD,
			Syntax: "key:key0 item", Cost: insertion, Sum: "Adds an item to a Cuckoo filter, creating the filter if necessary."},
		{Name: "cf.addnx", Arity: 3, Flags: write, Keys: inserts, Run: cmdADDNX,
			Syntax: "key:key0 item", Cost: insertion, Sum: "Adds an item to a Cuckoo filter unless the filter may contain it."},
		{Name: "cf.insert", Arity: -4, Flags: write, Keys: inserts, Run: cmdINSERT,
			Syntax: insert, Cost: insertion, Sum: "Adds items to a Cuckoo filter, creating it with the given capacity if necessary."},
		{Name: "cf.insertnx", Arity: -4, Flags: write, Keys: inserts, Run: cmdINSERTNX,
			Syntax: insert, Cost: insertion, Sum: "Adds those items to a Cuckoo filter that it does not contain."},
		{Name: "cf.exists", Arity: 3, Flags: read, Keys: reads, Run: cmdEXISTS,
			Syntax: "key:key0 item", Cost: lookup, Sum: "Checks whether a Cuckoo filter may contain an item."},
		{Name: "cf.mexists", Arity: -3, Flags: read, Keys: reads, Run: cmdMEXISTS,
			Syntax: "key:key0 item...", Cost: lookup, Sum: "Checks whether a Cuckoo filter may contain each of the items."},
		{Name: "cf.count", Arity: 3, Flags: read, Keys: reads, Run: cmdCOUNT,
			Syntax: "key:key0 item", Cost: lookup, Sum: "Estimates how often an item is in a Cuckoo filter."},
		{Name: "cf.del", Arity: 3, Flags: command.Write | command.Fast, Keys: command.OneKey(command.RW | command.Deletes), Run: cmdDEL,
			Syntax: "key:key0 item", Cost: "O(1) per sub-filter, or that of CF.COMPACT after many deletions", Sum: "Deletes one occurrence of an item from a Cuckoo filter."},
		{Name: "cf.compact", Arity: 2, Flags: command.Write, Keys: updates, Run: cmdCOMPACT,
			Syntax: "key:key0", Cost: "O(N*F), N being the size of the filter and F the number of sub-filters", Sum: "Moves items to older sub-filters and frees the empty ones."},
		{Name: "cf.info", Arity: 2, Flags: read, Keys: reads, Run: cmdINFO,
			Syntax: "key:key0", Cost: "O(1)", Sum: "Returns the properties of a Cuckoo filter."},
		{Name: "cf.debug", Arity: 2, Flags: read, Keys: reads, Run: cmdDEBUG,
			Syntax: "key:key0", Cost: "O(1)", Sum: "Describes a Cuckoo filter in one line."},
		{Name: "cf.scandump", Arity: 3, Flags: command.ReadOnly, Keys: reads, Run: cmdSCANDUMP,
			Syntax: "key:key0 iterator:int", Cost: "O(N), N being the size of the chunk", Sum: "Returns a Cuckoo filter in chunks."},
		{Name: "cf.loadchunk", Arity: 4, Flags: write, Keys: updates, Run: cmdLOADCHUNK,
			Syntax: "key:key0 iterator:int data", Cost: "O(N), N being the size of the filter", Sum: "Restores a chunk that CF.SCANDUMP returned."},
	}
	for _, row := range rows {
		row.Group, row.Since = "cf", "8.0.0"
	}
	return command.Family{Commands: rows, Category: "cuckoo", Module: sketch.Module, Needs: command.FeatureSketches, Types: []*command.Type{{
		ID: id, Name: moduleType.Name, Encodings: [4]string{"raw"},
		Modules: []string{moduleType.Name}, Check: check, Load: load, Save: save,
	}}}
}
