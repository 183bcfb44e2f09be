// The family: its commands, its data type and its error replies.

// Package suggestions implements the auto-complete dictionaries of the FT.SUG commands.
//
// A dictionary is an ordered tree in the arena (dictionary.go), guarded by the shard lock of its key. Its entries are
// grouped by the magnitude of their scores, so a search (complete.go) skips the completions in groups that are too light.
package suggestions

import (
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

const id core.Type = 15

const (
	errScore      command.ReplyError = "ERR invalid score"
	errLongText   command.ReplyError = "ERR a suggestion is limited to 255 characters and 512 bytes"
	errLongPrefix command.ReplyError = "Invalid query length"
	errPayload    command.ReplyError = "ERR PAYLOAD needs a value"
	errMax        command.ReplyError = "ERR MAX needs a positive integer"
)

// Family returns the commands and the data type.
func Family() command.Family {
	reads := command.OneKey(command.RO | command.Reads)
	rows := []*command.Row{
		{Name: "ft.sugadd", Arity: -4, Flags: command.Write | command.DenyOOM, Needs: command.FeatureSuggestions,
			Keys: command.OneKey(command.RW | command.Updates), Run: cmdSUGADD,
			Syntax: `key:key0 string score:double [INCR] ["PAYLOAD" payload]`, Cost: "O(log(N))",
			Sum: "Adds a string to an auto-complete dictionary, or changes its score."},
		{Name: "ft.sugdel", Arity: 3, Flags: command.Write, Needs: command.FeatureSuggestions,
			Keys: command.OneKey(command.RW | command.Deletes), Run: cmdSUGDEL,
			Syntax: "key:key0 string", Cost: "O(log(N))", Sum: "Removes a string from an auto-complete dictionary."},
		{Name: "ft.sugget", Arity: -3, Flags: command.ReadOnly, Keys: reads, Run: cmdSUGGET,
			Syntax: `key:key0 prefix [FUZZY] [WITHSCORES] [WITHPAYLOADS] [TRIM] ["MAX" max:int]`,
			Cost:   "O(log(N)+M), M being the number of completions whose scores are close to the best", Sum: "Returns the best completions of a prefix."},
		{Name: "ft.suglen", Arity: 2, Flags: command.ReadOnly, Keys: reads, Run: cmdSUGLEN,
			Syntax: "key:key0", Cost: "O(1)", Sum: "Returns the number of strings in an auto-complete dictionary."},
	}
	for _, row := range rows {
		row.Group, row.Since = "search", "1.0.0"
	}
	return command.Family{Commands: rows, Category: "search", Module: command.Module{Name: "search", Version: 80800}, Types: []*command.Type{{
		ID: id, Name: module.Name, Encodings: [4]string{"raw"}, Body: core.StructureOf(open),
		Modules: []string{module.Name}, Check: check, Load: load, Save: save, Pieces: pieces,
	}}}
}
