// The family: its commands, its data type and its error replies.

// Package cms implements the Count-Min Sketch (Cormode and Muthukrishnan, 2005) and the CMS commands.
package cms

import (
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/sketch"
)

const id core.Type = 9

const (
	errMissing       command.ReplyError = "CMS: key does not exist"
	errExists        command.ReplyError = "CMS: key already exists"
	errWidth         command.ReplyError = "CMS: invalid width"
	errDepth         command.ReplyError = "CMS: invalid depth"
	errOverestimate  command.ReplyError = "CMS: invalid overestimation value"
	errProbability   command.ReplyError = "CMS: invalid prob value"
	errDimensions    command.ReplyError = "CMS: invalid init arguments"
	errTooLarge      command.ReplyError = "CMS: Insufficient memory to create the key"
	errIncrement     command.ReplyError = "CMS: Cannot parse number"
	errNegative      command.ReplyError = "CMS: Number cannot be negative"
	errSaturated     command.ReplyError = "CMS: INCRBY overflow"
	errNumKeys       command.ReplyError = "CMS: invalid numkeys"
	errNoSources     command.ReplyError = "CMS: Number of keys must be positive"
	errSourceCount   command.ReplyError = "CMS: wrong number of keys"
	errWeightCount   command.ReplyError = "CMS: wrong number of keys/weights"
	errWeight        command.ReplyError = "CMS: invalid weight value"
	errMismatch      command.ReplyError = "CMS: width/depth is not equal"
	errMergeOverflow command.ReplyError = "CMS: MERGE overflow"
)

// Family returns the commands and the data type.
func Family() command.Family {
	const (
		write   = command.Write | command.DenyOOM
		whole   = "O(N), N being the number of counters"
		perItem = "O(D) per item, D being the depth"
	)
	inserts, reads := command.OneKey(command.RW|command.Inserts), command.OneKey(command.RO|command.Reads)
	rows := []*command.Row{
		{Name: "cms.initbydim", Arity: 4, Flags: write, Keys: inserts, Run: cmdINITBYDIM,
			Syntax: "key:key0 width:int depth:int", Cost: whole, Sum: "Creates a Count-Min Sketch with the given dimensions."},
		{Name: "cms.initbyprob", Arity: 4, Flags: write, Keys: inserts, Run: cmdINITBYPROB,
			Syntax: "key:key0 error:double probability:double", Cost: whole, Sum: "Creates a Count-Min Sketch with the given accuracy."},
		{Name: "cms.incrby", Arity: -4, Flags: write, Keys: command.OneKey(command.RW | command.Reads | command.Updates), Run: cmdINCRBY,
			Syntax: "key:key0 items:{item increment:int}...", Cost: perItem, Sum: "Increases the counts of items in a Count-Min Sketch."},
		{Name: "cms.query", Arity: -3, Flags: command.ReadOnly, Keys: reads, Run: cmdQUERY,
			Syntax: "key:key0 item...", Cost: perItem, Sum: "Estimates the counts of items in a Count-Min Sketch."},
		{Name: "cms.merge", Arity: -4, Flags: write, Keys: command.ToCounted(command.RW|command.Updates, command.RO|command.Reads), Run: cmdMERGE,
			Syntax: `destination:key0 numkeys:int source:key1... ["WEIGHTS" weight:int...]`,
			Cost:   "O(N) per source, N being the number of counters", Sum: "Replaces a Count-Min Sketch with the weighted sum of others."},
		{Name: "cms.info", Arity: 2, Flags: command.ReadOnly | command.Fast, Keys: reads, Run: cmdINFO,
			Syntax: "key:key0", Cost: "O(1)", Sum: "Returns the dimensions and the total count of a Count-Min Sketch."},
	}
	for _, row := range rows {
		row.Group, row.Since = "cms", "8.0.0"
	}
	return command.Family{Commands: rows, Category: "cms", Module: sketch.Module, Needs: command.FeatureSketches, Types: []*command.Type{{
		ID: id, Name: moduleType.Name, Encodings: [4]string{"raw"},
		Modules: []string{moduleType.Name}, Check: check, Load: load, Save: save,
	}}}
}
