// Metrics of command families: how many calls there were, and how long they took on average.

package metrics

import (
	"slices"
	"strings"
)

// Families are the commands of each ACL category, as ACL CAT reports them.
type Families map[string][]string

// Categories are those that metrics are made of.
var Categories = []string{"read", "write", "bitmap", "geo", "hash", "hyperloglog", "keyspace", "list", "pubsub", "scripting", "set", "sortedset", "stream", "string"}

// family selects commands by the name that they have in INFO commandstats.
type family struct {
	category string                             // "": any
	only     func(s *span, command string) bool // nil: all of the category
}

func isEval(_ *span, command string) bool { return strings.HasPrefix(command, "eval") }

func isCluster(_ *span, command string) bool { return strings.HasPrefix(command, "cluster|") }

// hasKey reports whether a command acts on keys that it names.
func hasKey(s *span, command string) bool {
	if slices.Contains([]string{"dbsize", "flushall", "flushdb", "swapdb", "keys", "scan", "randomkey", "lolwut"}, command) || strings.HasPrefix(command, "function|") {
		return false
	}
	return isEval(s, command) || strings.HasPrefix(command, "fcall") || command == "watch" ||
		slices.Contains(s.families["read"], command) || slices.Contains(s.families["write"], command)
}

func hasNoKey(s *span, command string) bool { return !hasKey(s, command) }

// usage is what the commands of a family did in a span.
type usage struct {
	calls, micros              float64
	succeeded, succeededMicros float64 // the server has one total time per command, which is divided evenly among its calls
}

func (f family) usage(s *span) (u usage) {
	if s.before == nil || s.families == nil || f.category != "" && s.families[f.category] == nil {
		return usage{none, none, none, none}
	}
	for _, command := range s.commands() {
		if f.category != "" && !slices.Contains(s.families[f.category], command) || f.only != nil && !f.only(s, command) {
			continue
		}
		name := "cmdstat_" + command
		calls, micros, failed := s.grown(name+".calls"), s.grown(name+".usec"), 0.0
		if s.now[name+".failed_calls"] > 0 {
			failed = min(s.grown(name+".failed_calls"), calls)
		}
		if calls > 0 {
			u.calls, u.micros = u.calls+calls, u.micros+micros
			u.succeeded, u.succeededMicros = u.succeeded+calls-failed, u.succeededMicros+micros*(calls-failed)/calls
		}
	}
	return u
}

// commands are those that the server has statistics of.
func (s *span) commands() []string {
	if s.called == nil {
		s.called = []string{}
		for name := range s.now {
			if rest, is := strings.CutPrefix(name, "cmdstat_"); is && strings.HasSuffix(rest, ".calls") {
				s.called = append(s.called, strings.TrimSuffix(rest, ".calls"))
			}
		}
	}
	return s.called
}

func familyRows() (rows []metric) {
	read, write := family{category: "read"}, family{category: "write"}
	for _, f := range []struct {
		name string
		family
	}{
		{"GetTypeCmds", read}, {"SetTypeCmds", write}, {"BitmapBasedCmds", family{"bitmap", nil}}, {"GeoSpatialBasedCmds", family{"geo", nil}},
		{"HashBasedCmds", family{"hash", nil}}, {"HyperLogLogBasedCmds", family{"hyperloglog", nil}}, {"KeyBasedCmds", family{"keyspace", hasKey}},
		{"ListBasedCmds", family{"list", nil}}, {"PubSubBasedCmds", family{"pubsub", nil}}, {"EvalBasedCmds", family{"scripting", isEval}},
		{"SetBasedCmds", family{"set", nil}}, {"SortedSetBasedCmds", family{"sortedset", nil}}, {"StreamBasedCmds", family{"stream", nil}},
		{"StringBasedCmds", family{"string", nil}}, {"ClusterBasedCmds", family{"", isCluster}}, {"NonKeyTypeCmds", family{"", hasNoKey}},
	} {
		rows = append(rows,
			metric{f.name, unitCount, func(s *span) float64 { return f.usage(s).calls }},
			metric{f.name + "Latency", unitMicros, func(s *span) float64 { u := f.usage(s); return mean(u.micros, u.calls) }})
	}
	successful := func(name string, f family) metric {
		return metric{name, unitMicros, func(s *span) float64 { u := f.usage(s); return mean(u.succeededMicros, u.succeeded) }}
	}
	return append(rows, successful("SuccessfulReadRequestLatency", read), successful("SuccessfulWriteRequestLatency", write))
}

func mean(total, count float64) float64 {
	if !(count > 0) {
		return none
	}
	return total / count
}
