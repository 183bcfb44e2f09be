// The family: its commands, its data type and its error replies.

// Package tdigest implements the t-digest, which estimates quantiles of a stream of numbers, and the TDIGEST commands.
package tdigest

import (
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/sketch"
)

const id core.Type = 11

const (
	errMissing          command.ReplyError = "ERR T-Digest: key does not exist"
	errExists           command.ReplyError = "ERR T-Digest: key already exists"
	errKeyword          command.ReplyError = "ERR T-Digest: wrong keyword"
	errCompression      command.ReplyError = "ERR T-Digest: error parsing compression parameter"
	errCompressionRange command.ReplyError = "ERR T-Digest: compression parameter needs to be a positive integer"
	errTooLarge         command.ReplyError = "ERR T-Digest: allocation failed"
	errMergeTooLarge    command.ReplyError = "ERR T-Digest: allocation of destination digest failed"
	errObservation      command.ReplyError = "ERR T-Digest: error parsing val parameter"
	errInfinite         command.ReplyError = "ERR T-Digest: val parameter needs to be a finite number"
	errOverflow         command.ReplyError = "ERR T-Digest: overflow detected"
	errNumKeys          command.ReplyError = "ERR T-Digest: error parsing numkeys"
	errNoSources        command.ReplyError = "ERR T-Digest: numkeys needs to be a positive integer"
	errValue            command.ReplyError = "ERR T-Digest: error parsing value"
	errRank             command.ReplyError = "ERR T-Digest: error parsing rank"
	errRankRange        command.ReplyError = "ERR T-Digest: rank needs to be non negative"
	errQuantile         command.ReplyError = "ERR T-Digest: error parsing quantile"
	errQuantileRange    command.ReplyError = "ERR T-Digest: quantile should be in [0,1]"
	errCDF              command.ReplyError = "ERR T-Digest: error parsing cdf"
	errLowCut           command.ReplyError = "ERR T-Digest: error parsing low_cut_percentile"
	errHighCut          command.ReplyError = "ERR T-Digest: error parsing high_cut_percentile"
	errCutRange         command.ReplyError = "ERR T-Digest: low_cut_percentile and high_cut_percentile should be in [0,1]"
	errCutOrder         command.ReplyError = "ERR T-Digest: low_cut_percentile should be lower than high_cut_percentile"
)

// Family returns the commands and the data type.
func Family() command.Family {
	const (
		write, read = command.Write | command.DenyOOM, command.ReadOnly
		query       = "O(C*log(C)) plus O(C) per argument, C being the compression"
	)
	updates, reads := command.OneKey(command.RW|command.Updates), command.OneKey(command.RO|command.Reads)
	rows := []*command.Row{
		{Name: "tdigest.create", Arity: -2, Flags: write, Keys: command.OneKey(command.RW | command.Inserts), Run: cmdCREATE,
			Syntax: `key:key0 ["COMPRESSION" compression:int]`, Cost: "O(C), C being the compression", Sum: "Creates an empty t-digest."},
		{Name: "tdigest.add", Arity: -3, Flags: write, Keys: updates, Run: cmdADD,
			Syntax: "key:key0 value:double...", Cost: "O(log(C)) per value, amortized, C being the compression", Sum: "Adds observations to a t-digest."},
		{Name: "tdigest.reset", Arity: 2, Flags: write | command.Fast, Keys: updates, Run: cmdRESET,
			Syntax: "key:key0", Cost: "O(1)", Sum: "Removes all observations from a t-digest."},
		{Name: "tdigest.merge", Arity: -4, Flags: write, Keys: command.ToCounted(command.RW|command.Updates, command.RO|command.Reads), Run: cmdMERGE,
			Syntax: `destination:key0 numkeys:int source:key1... ["COMPRESSION" compression:int] [OVERRIDE]`,
			Cost:   "O(C*log(C)) per source, C being the compression", Sum: "Merges t-digests into one."},
		{Name: "tdigest.min", Arity: 2, Flags: read | command.Fast, Keys: reads, Run: cmdMIN,
			Syntax: "key:key0", Cost: "O(1)", Sum: "Returns the smallest observation of a t-digest."},
		{Name: "tdigest.max", Arity: 2, Flags: read | command.Fast, Keys: reads, Run: cmdMAX,
			Syntax: "key:key0", Cost: "O(1)", Sum: "Returns the largest observation of a t-digest."},
		{Name: "tdigest.quantile", Arity: -3, Flags: read, Keys: reads, Run: cmdQUANTILE,
			Syntax: "key:key0 quantile:double...", Cost: query, Sum: "Estimates the values at quantiles."},
		{Name: "tdigest.cdf", Arity: -3, Flags: read | command.Applied, Keys: reads, Run: cmdCDF,
			Syntax: "key:key0 value:double...", Cost: query, Sum: "Estimates the fraction of the observations below values."},
		{Name: "tdigest.rank", Arity: -3, Flags: read, Keys: reads, Run: cmdRANK,
			Syntax: "key:key0 value:double...", Cost: query, Sum: "Estimates the number of observations below values."},
		{Name: "tdigest.revrank", Arity: -3, Flags: read, Keys: reads, Run: cmdREVRANK,
			Syntax: "key:key0 value:double...", Cost: query, Sum: "Estimates the number of observations above values."},
		{Name: "tdigest.byrank", Arity: -3, Flags: read, Keys: reads, Run: cmdBYRANK,
			Syntax: "key:key0 rank:int...", Cost: query, Sum: "Estimates the values at ranks, counted from the smallest."},
		{Name: "tdigest.byrevrank", Arity: -3, Flags: read, Keys: reads, Run: cmdBYREVRANK,
			Syntax: "key:key0 rank:int...", Cost: query, Sum: "Estimates the values at ranks, counted from the largest."},
		{Name: "tdigest.trimmed_mean", Arity: 4, Flags: read, Keys: reads, Run: cmdTRIMMEDMEAN,
			Syntax: "key:key0 low-quantile:double high-quantile:double", Cost: "O(C*log(C)), C being the compression", Sum: "Estimates the mean of the observations between two quantiles."},
		{Name: "tdigest.info", Arity: 2, Flags: read, Keys: reads, Run: cmdINFO,
			Syntax: "key:key0", Cost: "O(C*log(C)), C being the compression", Sum: "Returns the properties of a t-digest."},
	}
	for _, row := range rows {
		row.Group, row.Since = "tdigest", "8.0.0"
	}
	return command.Family{Commands: rows, Category: "tdigest", Module: sketch.Module, Needs: command.FeatureSketches, Types: []*command.Type{{
		ID: id, Name: moduleType.Name, Encodings: [4]string{"raw"},
		Resident: true, // see digest.observe
		Modules:  []string{moduleType.Name}, Check: check, Load: load, Save: save, Copied: copied,
		Pending: pending, SetPending: setPending,
	}}}
}
