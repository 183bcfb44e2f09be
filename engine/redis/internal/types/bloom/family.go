// The family: its commands, its data type and its settings.

// Package bloom implements scalable Bloom filters and the BF commands.
//
// Redis and Valkey hash items and size their filters differently. A filter keeps the scheme that it was created with,
// and is serialized in the format of that scheme's server. Replies are those of Redis for both.
package bloom

import (
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/sketch"
)

const id core.Type = 7

// Family returns the commands and the data type.
func Family() command.Family {
	const (
		write, read = command.Write | command.DenyOOM, command.ReadOnly | command.Fast
		perItem     = "O(K) per item and sub-filter, K being the number of hash functions"
	)
	inserts, reads := command.OneKey(command.RW|command.Inserts), command.OneKey(command.RO|command.Reads)
	rows := []*command.Row{
		{Name: "bf.reserve", Arity: -4, Flags: write, Needs: command.FeatureRedisBloom, Keys: inserts, Run: cmdRESERVE,
			Syntax: `key:key0 error-rate:double capacity:int ["EXPANSION" expansion:int] [NONSCALING]`, Cost: "O(N), N being the capacity", Sum: "Creates an empty Bloom filter."},
		{Name: "bf.add", Arity: 3, Flags: write | command.Brief, Keys: inserts, Run: cmdADD,
			Syntax: "key:key0 item", Cost: perItem, Sum: "Adds an item to a Bloom filter, creating the filter if necessary."},
		{Name: "bf.madd", Arity: -3, Flags: write, Keys: inserts, Run: cmdMADD,
			Syntax: "key:key0 item...", Cost: perItem, Sum: "Adds items to a Bloom filter, creating the filter if necessary."},
		{Name: "bf.insert", Arity: -4, Flags: write, MayNeed: command.FeatureRedisBloom | command.FeatureValkeyBloom, Keys: inserts, Run: cmdINSERT,
			Syntax: `key:key0 ["CAPACITY" capacity:int] ["ERROR" error-rate:double] ["EXPANSION" expansion:int] [NOCREATE] [NONSCALING] ` +
				`["TIGHTENING" ratio:double] ["SEED" seed] ["VALIDATESCALETO" target:int] ["ITEMS" item...]`,
			Cost: perItem, Sum: "Adds items to a Bloom filter, creating it with the given options if necessary."},
		{Name: "bf.exists", Arity: 3, Flags: read, Keys: reads, Run: cmdEXISTS,
			Syntax: "key:key0 item", Cost: perItem, Sum: "Checks whether a Bloom filter may contain an item."},
		{Name: "bf.mexists", Arity: -3, Flags: read, Keys: reads, Run: cmdMEXISTS,
			Syntax: "key:key0 item...", Cost: perItem, Sum: "Checks whether a Bloom filter may contain each of the items."},
		{Name: "bf.card", Arity: 2, Flags: read, Keys: reads, Run: cmdCARD,
			Syntax: "key:key0", Cost: "O(1) per sub-filter", Sum: "Returns the number of items added to a Bloom filter."},
		{Name: "bf.info", Arity: -2, Flags: read, Keys: reads, Run: cmdINFO,
			Syntax: "key:key0 [field:<CAPACITY | SIZE | FILTERS | ITEMS | EXPANSION | ERROR | TIGHTENING | MAXSCALEDCAPACITY>]",
			Cost:   "O(1) per sub-filter", Sum: "Returns the properties of a Bloom filter."},
		{Name: "bf.debug", Arity: 2, Flags: read, Keys: reads, Run: cmdDEBUG,
			Syntax: "key:key0", Cost: "O(1) per sub-filter", Sum: "Describes the sub-filters of a Bloom filter."},
		{Name: "bf.scandump", Arity: 3, Flags: command.ReadOnly, Keys: reads, Run: cmdSCANDUMP,
			Syntax: "key:key0 iterator:int", Cost: "O(N), N being the size of the chunk", Sum: "Returns a Bloom filter in chunks."},
		{Name: "bf.loadchunk", Arity: 4, Flags: write, Needs: command.FeatureRedisBloom, Keys: command.OneKey(command.RW | command.Updates), Run: cmdLOADCHUNK,
			Syntax: "key:key0 iterator:int data", Cost: "O(N), N being the size of the filter", Sum: "Restores a chunk that BF.SCANDUMP returned."},
		{Name: "bf.load", Arity: 3, Flags: write, Needs: command.FeatureValkeyBloom, Keys: inserts, Run: cmdLOAD,
			Syntax: "key:key0 data", Cost: "O(N), N being the size of the filter", Sum: "Restores a Bloom filter from Valkey's append-only file."},
	}
	for _, row := range rows {
		row.Group, row.Since = "bf", "8.0.0"
	}
	return command.Family{Commands: rows, Category: "bloom", Module: sketch.Module, Needs: command.FeatureBloom, Types: []*command.Type{{
		ID: id, Name: redisType.Name, NameOf: nameOf, Encodings: [4]string{"raw"},
		Modules: []string{redisType.Name, valkeyType.Name}, Check: check, Load: load, Save: save,
	}}}
}

func nameOf(it core.Item) string {
	if filter(it.Value()).has(valkeyScheme) {
		return valkeyType.Name
	}
	return redisType.Name
}
