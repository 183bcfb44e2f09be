// The family: its commands, its data type and its error replies.

// Package vsets implements vector sets and the V commands. A set is an HNSW graph of package vector, plus a tree of
// its elements' names.
package vsets

import (
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

const id core.Type = 14

const (
	errVector       command.ReplyError = "ERR invalid vector specification"
	errNotFinite    command.ReplyError = "ERR invalid vector specification: the vector or its length is not finite"
	errAddOption    command.ReplyError = "ERR invalid option after element"
	errOption       command.ReplyError = "ERR invalid option"
	errEF           command.ReplyError = "ERR invalid EF"
	errM            command.ReplyError = "ERR invalid M"
	errOtherM       command.ReplyError = "ERR asked M value mismatch with existing vector set"
	errOtherType    command.ReplyError = "ERR asked quantization mismatch with existing vector set"
	errNoProjection command.ReplyError = "ERR cannot add projection to existing set without projection"
	errProjection   command.ReplyError = "ERR the projection is too large: input times output dimensions must not exceed 16777216"
	errNoElement    command.ReplyError = "ERR element not found in set"
	errNoKey        command.ReplyError = "ERR key does not exist"
	errSimSyntax    command.ReplyError = "ERR syntax error in VSIM command"
	errCount        command.ReplyError = "ERR invalid COUNT"
	errEpsilon      command.ReplyError = "ERR invalid EPSILON"
	errFilterEF     command.ReplyError = "ERR invalid FILTER-EF"
	errMoved        command.ReplyError = "TRYAGAIN the vector set was deleted or migrated during the search"
	errRandomCount  command.ReplyError = "ERR COUNT value is not an integer"
	errRangeCount   command.ReplyError = "ERR invalid COUNT value"
	errRangeStart   command.ReplyError = "ERR invalid start range format"
	errRangeEnd     command.ReplyError = "ERR invalid end range format"
	errRangeOrder   command.ReplyError = "ERR '-' can only be used as first argument, '+' only as second"
)

func errDimension(got, want int) error {
	return command.Errorf("ERR Vector dimension mismatch - got %d but set has %d", got, want)
}

func errInputDimension(got, want int) error {
	return command.Errorf("ERR Input dimension mismatch for projection - got %d but projection expects %d", got, want)
}

// Family returns the commands and the data type.
func Family() command.Family {
	const (
		fast   = command.ReadOnly | command.Fast
		lookup = "O(log(N))"
		values = `"FP32" blob | values:{"VALUES" count:int value:double...}`
	)
	reads, inspects := command.OneKey(command.RO|command.Reads), command.OneKey(command.RO)
	updates := command.OneKey(command.RW | command.Updates)
	rows := []*command.Row{
		{Name: "vadd", Arity: -5, Flags: command.Write | command.DenyOOM, Needs: command.FeatureVectorSets, Keys: updates, Run: cmdVADD,
			Syntax: `key:key0 ["REDUCE" dim:int] vector:<` + values + `> element [CAS] [quantization:<NOQUANT | Q8 | BIN>] ["EF" candidates:int] ["SETATTR" attributes] ["M" links:int]`,
			Cost:   "O(EF*log(N))", Sum: "Adds an element to a vector set, or replaces its vector."},
		{Name: "vsim", Arity: -4, Flags: command.ReadOnly, Keys: reads, Run: cmdVSIM,
			Syntax: `key:key0 query:<"ELE" element | ` + values + `> [WITHSCORES] [WITHATTRIBS] ["COUNT" results:int] ["EPSILON" distance:double] ["EF" candidates:int] ["FILTER" expression] ["FILTER-EF" effort:int] [TRUTH] [NOTHREAD]`,
			Cost:   "O(EF*log(N)), and O(N) with TRUTH", Sum: "Returns the elements of a vector set that are most similar to a vector or an element."},
		{Name: "vrem", Arity: 3, Flags: command.Write, Needs: command.FeatureVectorSets, Keys: command.OneKey(command.RW | command.Deletes), Run: cmdVREM,
			Syntax: "key:key0 element", Cost: "O(M^2+log(N))", Sum: "Removes an element from a vector set. Deletes the set with its last element."},
		{Name: "vsetattr", Arity: 4, Flags: command.Write | command.Fast, Needs: command.FeatureVectorSets, Keys: updates, Run: cmdVSETATTR,
			Syntax: "key:key0 element attributes", Cost: lookup, Sum: "Sets or removes the attributes of an element of a vector set."},
		{Name: "vgetattr", Arity: 3, Flags: fast, Keys: reads, Run: cmdVGETATTR,
			Syntax: "key:key0 element", Cost: lookup, Sum: "Returns the attributes of an element of a vector set."},
		{Name: "vemb", Arity: -3, Flags: fast, Keys: reads, Run: cmdVEMB,
			Syntax: "key:key0 element [RAW]", Cost: lookup, Sum: "Returns the vector of an element of a vector set."},
		{Name: "vlinks", Arity: -3, Flags: fast, Keys: reads, Run: cmdVLINKS,
			Syntax: "key:key0 element [WITHSCORES]", Cost: "O(M+log(N))", Sum: "Returns the neighbors of an element in each layer of a vector set's graph."},
		{Name: "vismember", Arity: 3, Flags: command.ReadOnly, Keys: inspects, Run: cmdVISMEMBER, Since: "8.2.0",
			Syntax: "key:key0 element", Cost: lookup, Sum: "Checks whether a vector set has an element."},
		{Name: "vcard", Arity: 2, Flags: fast, Keys: inspects, Run: cmdVCARD,
			Syntax: "key:key0", Cost: "O(1)", Sum: "Returns the number of elements in a vector set."},
		{Name: "vdim", Arity: 2, Flags: fast, Keys: inspects, Run: cmdVDIM,
			Syntax: "key:key0", Cost: "O(1)", Sum: "Returns the dimensions of the vectors in a vector set."},
		{Name: "vinfo", Arity: 2, Flags: fast, Keys: inspects, Run: cmdVINFO,
			Syntax: "key:key0", Cost: "O(1)", Sum: "Returns the parameters and size of a vector set."},
		{Name: "vrandmember", Arity: -2, Flags: command.ReadOnly, Keys: reads, Run: cmdVRANDMEMBER, Tips: []string{"nondeterministic_output"},
			Syntax: "key:key0 [count:int]", Cost: "O(C), C being the count", Sum: "Returns random elements of a vector set."},
		{Name: "vrange", Arity: -4, Flags: command.ReadOnly, Keys: reads, Run: cmdVRANGE, Since: "8.4.0",
			Syntax: "key:key0 start end [count:int]", Cost: "O(log(N)+C), C being the number of results", Sum: "Returns the elements of a vector set in a lexicographical range."},
	}
	for _, row := range rows {
		if row.Group = "vectorset"; row.Since == "" {
			row.Since = "8.0.0"
		}
	}
	return command.Family{Commands: rows, Category: "vectorset", Module: command.Module{Name: "vectorset", Version: 1}, Types: []*command.Type{{
		ID: id, Name: moduleType.Name, Encodings: [4]string{"raw"}, Body: core.StructureOf(open),
		Modules: []string{moduleType.Name}, Check: check, Load: load, Save: save,
	}}}
}
