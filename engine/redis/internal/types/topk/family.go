// The family: its commands, its data type and its error replies.

// Package topk implements Top-K, which tracks the most frequent items of a stream, and the TOPK commands.
package topk

import (
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/sketch"
)

const id core.Type = 10

const (
	errMissing   command.ReplyError = "TopK: key does not exist"
	errExists    command.ReplyError = "TopK: key already exists"
	errK         command.ReplyError = "TopK: invalid k"
	errWidth     command.ReplyError = "TopK: invalid width"
	errDepth     command.ReplyError = "TopK: invalid depth"
	errDecay     command.ReplyError = "TopK: invalid decay value. must be '<= 1' & '> 0'"
	errTooLarge  command.ReplyError = "ERR Insufficient memory to create topk data structure"
	errNames     command.ReplyError = "ERR the Top-K and its items would exceed the limit of 512 MB"
	errWithCount command.ReplyError = "WITHCOUNT keyword expected"
	errIncrement command.ReplyError = "TopK: increment must be an integer greater or equal to 0" +
		"                            and smaller or equal to 100,000"
)

// Family returns the commands and the data type.
func Family() command.Family {
	const (
		write   = command.Write | command.DenyOOM
		perItem = "O(K+D) per item, D being the depth"
	)
	updates, reads := command.OneKey(command.RW|command.Reads|command.Updates), command.OneKey(command.RO|command.Reads)
	rows := []*command.Row{
		{Name: "topk.reserve", Arity: -3, Flags: write, Keys: command.OneKey(command.RW | command.Inserts), Run: cmdRESERVE,
			Syntax: "key:key0 topk:int [params:{width:int depth:int decay:double}]", Cost: "O(K+N), N being the number of counters", Sum: "Creates an empty Top-K."},
		{Name: "topk.add", Arity: -3, Flags: write, Keys: updates, Run: cmdADD,
			Syntax: "key:key0 item...", Cost: perItem, Sum: "Counts items in a Top-K and returns those that they expel."},
		{Name: "topk.incrby", Arity: -4, Flags: write, Keys: updates, Run: cmdINCRBY,
			Syntax: "key:key0 items:{item increment:int}...", Cost: "O(K+D*I) per item, D being the depth and I the increment", Sum: "Increases the counts of items in a Top-K and returns those that they expel."},
		{Name: "topk.query", Arity: -3, Flags: command.ReadOnly, Keys: reads, Run: cmdQUERY,
			Syntax: "key:key0 item...", Cost: "O(K) per item", Sum: "Checks whether items are among the most frequent in a Top-K."},
		{Name: "topk.count", Arity: -3, Flags: command.ReadOnly, Keys: reads, Run: cmdCOUNT,
			Syntax: "key:key0 item...", Cost: perItem, Sum: "Estimates the counts of items in a Top-K."},
		{Name: "topk.list", Arity: -2, Flags: command.ReadOnly, Keys: reads, Run: cmdLIST,
			Syntax: "key:key0 [WITHCOUNT]", Cost: "O(K*log(K))", Sum: "Returns the most frequent items of a Top-K."},
		{Name: "topk.info", Arity: 2, Flags: command.ReadOnly | command.Fast, Keys: reads, Run: cmdINFO,
			Syntax: "key:key0", Cost: "O(1)", Sum: "Returns the parameters of a Top-K."},
	}
	for _, row := range rows {
		row.Group, row.Since = "topk", "8.0.0"
	}
	return command.Family{Commands: rows, Category: "topk", Module: sketch.Module, Needs: command.FeatureSketches, Types: []*command.Type{{
		ID: id, Name: moduleType.Name, Encodings: [4]string{"raw"},
		Modules: []string{moduleType.Name}, Check: check, Load: load, Save: save,
	}}}
}
