// The options of the commands that create series and read ranges.

package timeseries

import (
	"bytes"
	"math"
	"slices"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/timeseries/series"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

const (
	defaultChunk = 4096
	minChunk     = 48
	maxChunk     = 1 << 20
	maxTimes     = 128 // of FILTER_BY_TS
	maxKinds     = 16
)

// Names by series.Policy and series.Kind.
var (
	policyNames = []string{"", "block", "last", "first", "min", "max", "sum"}
	kindNames   = []string{"", "min", "max", "sum", "avg", "count", "first", "last", "range", "std.p", "std.s", "var.p", "var.s", "twa", "countnan", "countall"}
)

// numberOf returns the position of a name, and 0 if it is unknown.
func numberOf(names []string, word []byte) int {
	return max(slices.IndexFunc(names, func(name string) bool { return command.EqualFold(word, name) }), 0)
}

// options are the arguments after the fixed ones. As in Redis, each option is searched for on its own, wherever it
// stands, and unknown words are ignored.
type options [][]byte

// index is the position of the first such word, or -1.
func (o options) index(word string) int {
	return slices.IndexFunc(o, func(arg []byte) bool { return command.EqualFold(arg, word) })
}

func (o options) has(word string) bool { return o.index(word) >= 0 }

// after returns the arguments that follow a word.
func (o options) after(word string) (options, bool) {
	if at := o.index(word); at >= 0 {
		return o[at+1:], true
	}
	return nil, false
}

func (o options) word(i int) []byte {
	if i >= len(o) {
		return nil
	}
	return o[i]
}

func (o options) integer(i int) (int64, bool) { return resp.ParseInt(o.word(i)) }

func (o options) time(i int) (int64, bool) {
	t, ok := o.integer(i)
	return t, ok && t >= 0
}

func (o options) float(i int) (float64, bool) { return resp.ParseFloat(o.word(i)) }

func (o options) policy(word string, p series.Policy) (series.Policy, error) {
	rest, ok := o.after(word)
	if !ok {
		return p, nil
	}
	if len(rest) == 0 {
		return 0, refusal("Couldn't parse DUPLICATE_POLICY")
	}
	if p = series.Policy(numberOf(policyNames, rest[0])); p == series.NoPolicy {
		return 0, refusal("Unknown DUPLICATE_POLICY")
	}
	return p, nil
}

func (o options) labels() (l series.Labels, err error) {
	for rest, _ := o.after("labels"); len(rest) >= 2; rest = rest[2:] {
		if len(rest[0]) == 0 || len(rest[1]) == 0 || bytes.ContainsAny(rest[1], "(),") {
			return nil, refusal("Couldn't parse LABELS")
		}
		l = l.With(rest[0], rest[1])
	}
	return l, nil
}

// settings applies the options to set.
func (o options) settings(c *command.Context, set *series.Settings) (err error) {
	if rest, ok := o.after("retention"); ok {
		if set.Retention, ok = rest.integer(0); !ok {
			return refusal("Couldn't parse RETENTION")
		}
		if set.Retention < 0 {
			return command.ReplyError("TSDB: Couldn't parse RETENTION")
		}
	}
	if rest, ok := o.after("chunk_size"); ok {
		size, ok := rest.integer(0)
		if !ok {
			return refusal("Couldn't parse CHUNK_SIZE")
		}
		if size < minChunk || size > maxChunk || size%8 != 0 {
			return refusal("CHUNK_SIZE value must be a multiple of 8 in the range [48 .. 1048576]")
		}
		set.ChunkSize = int(size)
	}
	switch rest, ok := o.after("encoding"); {
	case !ok:
		set.Raw = o.has("uncompressed")
	case len(rest) == 0:
		return command.ErrArity(c.Cmd)
	default:
		if set.Raw = command.EqualFold(rest[0], "uncompressed"); !set.Raw && !command.EqualFold(rest[0], "compressed") {
			return refusal("unknown ENCODING parameter")
		}
	}
	if set.Policy, err = o.policy("duplicate_policy", set.Policy); err != nil {
		return err
	}
	if rest, ok := o.after("ignore"); ok {
		var ok2 bool
		set.IgnoreTime, ok = rest.integer(0)
		if set.IgnoreValue, ok2 = rest.float(1); !ok || !ok2 {
			return refusal("Couldn't parse IGNORE")
		}
		if set.IgnoreTime < 0 || set.IgnoreValue < 0 {
			return refusal("IGNORE arguments cannot be negative")
		}
	}
	return nil
}

// aggregation reads the two arguments after AGGREGATION.
func (o options) aggregation() (kinds []series.Kind, duration int64, err error) {
	duration, ok := o.integer(1)
	if !ok {
		return nil, 0, refusal("Couldn't parse AGGREGATION")
	}
	for name := range bytes.SplitSeq(o[0], []byte(",")) {
		switch k := series.Kind(numberOf(kindNames, name)); {
		case len(name) == 0 && len(o[0]) > 0:
			return nil, 0, refusal("Empty aggregation type in list")
		case len(kinds) == maxKinds:
			return nil, 0, refusal("Too many aggregation types")
		case k == 0:
			return nil, 0, refusal("Unknown aggregation type")
		default:
			kinds = append(kinds, k)
		}
	}
	if duration <= 0 {
		return nil, 0, refusal("bucketDuration must be greater than zero")
	}
	return kinds, duration, nil
}

// request is a range query.
type request struct {
	series.Query
	count  int64
	latest bool
}

// parse reads the two times and the options after them.
func (r *request) parse(c *command.Context, args options) error {
	var ok bool
	r.To, r.count = math.MaxInt64, math.MaxInt64
	if string(args[0]) != "-" {
		if r.From, ok = args.time(0); !ok {
			return refusal("wrong fromTimestamp")
		}
	}
	if string(args[1]) != "+" {
		if r.To, ok = args.time(1); !ok {
			return refusal("wrong toTimestamp")
		}
	}
	o := args[2:]
	if len(o) == 0 {
		return nil
	}
	r.latest = o.has("latest")
	if err := r.parseCount(o); err != nil {
		return err
	}
	if err := r.parseAggregation(c, o); err != nil {
		return err
	}
	if err := r.parseAlign(c, args); err != nil {
		return err
	}
	return r.parseFilters(o)
}

func (r *request) parseCount(o options) error {
	for i, arg := range o {
		if !command.EqualFold(arg, "count") || i > 0 && (command.EqualFold(o[i-1], "aggregation") || command.EqualFold(o[i-1], "reduce")) {
			continue
		}
		var ok bool
		switch r.count, ok = o.integer(i + 1); {
		case i+1 == len(o):
			return refusal("COUNT argument is missing")
		case !ok:
			return refusal("Couldn't parse COUNT")
		case r.count < 1:
			return refusal("Invalid COUNT value")
		}
		break
	}
	return nil
}

func (r *request) parseAggregation(c *command.Context, o options) (err error) {
	at := o.index("aggregation")
	if at < 0 {
		return nil
	}
	if r.Kinds, r.Duration, err = o[at+1:].aggregation(); err != nil {
		return err
	}
	if i := o.index("empty"); i >= 0 {
		if r.Empty = true; i != at+3 && i != at+5 {
			return refusal("EMPTY flag should be the 3rd or 5th flag after AGGREGATION flag")
		}
	}
	i := o.index("buckettimestamp")
	switch word := o.word(i + 1); {
	case i < 0:
	case i != at+3 && i != at+4:
		return refusal("BUCKETTIMESTAMP flag should be the 3rd or 4th flag after AGGREGATION flag")
	case i+1 == len(o):
		return command.ErrArity(c.Cmd)
	case either(word, "mid", "~"):
		r.Shift = r.Duration / 2
	case either(word, "end", "+"):
		r.Shift = r.Duration
	case !either(word, "start", "-"):
		return refusal("unknown BUCKETTIMESTAMP parameter")
	}
	return nil
}

func either(word []byte, name, sign string) bool {
	return command.EqualFold(word, name) || string(word) == sign
}

func (r *request) parseAlign(c *command.Context, args options) error {
	rest, ok := args.after("align")
	if !ok {
		return nil
	}
	if len(rest) == 0 {
		return command.ErrArity(c.Cmd)
	}
	start, end := either(rest[0], "start", "-"), either(rest[0], "end", "+")
	switch r.Align, ok = rest.time(0); {
	case !ok && !start && !end:
		return refusal("unknown ALIGN parameter")
	case len(r.Kinds) == 0:
		return refusal("ALIGN parameter can only be used with AGGREGATION")
	case start && string(args[0]) == "-":
		return refusal("start alignment can only be used with explicit start timestamp")
	case end && string(args[1]) == "+":
		return refusal("end alignment can only be used with explicit end timestamp")
	case start:
		r.Align = r.From
	case end:
		r.Align = r.To
	}
	return nil
}

func (r *request) parseFilters(o options) error {
	if rest, ok := o.after("filter_by_value"); ok {
		if len(rest) < 2 {
			return refusal("FILTER_BY_VALUE one or more arguments are missing")
		}
		if r.Min, ok = rest.float(0); !ok {
			return refusal("Couldn't parse MIN")
		}
		if r.Max, r.ByValue = rest.float(1); !r.ByValue {
			return refusal("Couldn't parse MAX")
		}
	}
	if rest, ok := o.after("filter_by_ts"); ok {
		for t, ok := rest.time(0); ok && len(r.Times) < maxTimes; t, ok = rest.time(len(r.Times)) {
			r.Times = append(r.Times, t)
		}
		if slices.Sort(r.Times); len(r.Times) == 0 {
			return refusal("FILTER_BY_TS one or more arguments are missing")
		}
	}
	return nil
}
