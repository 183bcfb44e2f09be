// The commands that select series by their labels.

package timeseries

import (
	"bytes"
	"maps"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/timeseries/series"
)

const maxSelected = 50 // labels after SELECTED_LABELS

var errForbidden = command.ReplyError("NOPERM TSDB: current user doesn't have read permission to one or more keys that match the specified filter")

// filter is a condition on one label.
type filter struct {
	name     string
	values   []string // sorted
	anyValue bool
	negated  bool
}

func (f filter) selects() bool { return !f.negated && !f.anyValue }

func (f filter) matches(l series.Labels) bool {
	for name, value := range l.All() {
		if string(name) != f.name {
			continue
		}
		if _, listed := slices.BinarySearch(f.values, string(value)); listed || f.anyValue {
			return !f.negated
		}
	}
	return f.negated
}

// parseFilter reads name=value or name=(value,...), with != for the opposite. An empty value means no such label.
func parseFilter(text string) (f filter, ok bool) {
	for _, op := range [...]string{"!=(", "!=", "=(", "="} {
		if !strings.Contains(text, op) {
			continue
		}
		// As in Redis, any character of the operator ends the name and the value.
		parts := append(strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(op, r) }), "", "")
		f = filter{name: parts[0], negated: op[0] == '!'}
		switch list, closed := strings.CutSuffix(parts[1], ")"); {
		case strings.HasSuffix(op, "("):
			if list != "" {
				f.values = slices.Compact(slices.Sorted(strings.SplitSeq(list, ",")))
			}
			return f, closed && !slices.Contains(f.values, "")
		case parts[1] == "":
			f.anyValue, f.negated = true, !f.negated
		default:
			f.values = parts[1:2]
		}
		return f, f.name != ""
	}
	return f, false
}

func parseFilters(args [][]byte) (filters []filter, err error) {
	for _, arg := range args {
		f, ok := parseFilter(string(arg))
		if !ok {
			return nil, refusal("failed parsing labels")
		}
		filters = append(filters, f)
	}
	if !slices.ContainsFunc(filters, filter.selects) {
		return nil, refusal("please provide at least one matcher")
	}
	return filters, nil
}

// match locks and opens the series of this node that pass the filters, in the order of their names. It leaves out
// those that the user may not read, and reports whether there were any.
func match(c *command.Context, filters []filter) (found []handle, forbidden bool, err error) {
	x := command.StateOf[*index](c.Server)
	if err := x.start(c); err != nil {
		return nil, false, err
	}
	var keys []core.Key
	for _, name := range x.candidates(c.DB, filters) {
		if k := c.Server.Store.Key([]byte(name)); !c.Server.Store.Hidden(k) {
			keys = append(keys, k)
		}
	}
	if err := c.LockLinked(keys, false); err != nil {
		return nil, false, err
	}
	for _, k := range keys {
		var h handle
		switch {
		case !h.find(c, k) || slices.ContainsFunc(filters, func(f filter) bool { return !f.matches(h.Labels()) }):
		case c.Host.MayRead(k.Name):
			c.Tx.Touch(c.DB, k)
			found = append(found, h)
		default:
			forbidden = true
		}
	}
	return found, forbidden, nil
}

// matchAll is match for the commands that return samples: a partial result could pass for the whole.
func matchAll(c *command.Context, filters []filter) ([]handle, error) {
	found, forbidden, err := match(c, filters)
	if forbidden {
		return nil, errForbidden
	}
	return found, err
}

// TS.QUERYINDEX filter [filter ...]
func cmdQUERYINDEX(c *command.Context) error {
	filters, err := parseFilters(c.Args[1:])
	if err != nil {
		return err
	}
	found, _, err := match(c, filters)
	c.Set(len(found))
	for i := range found {
		c.Bulk(found[i].key.Name)
	}
	return err
}

// shown says which labels a reply has.
type shown struct {
	all      bool
	selected [][]byte
}

// listEnds are the words that end the list after SELECTED_LABELS.
var listEnds = []string{"", "withlabels", "aggregation", "limit", "groupby", "reduce", "filter", "filter_by_value", "filter_by_ts", "count"}

func parseShown(o options) (s shown, err error) {
	s.all = o.has("withlabels")
	rest, ok := o.after("selected_labels")
	if end := slices.IndexFunc(rest, func(word []byte) bool { return numberOf(listEnds, word) > 0 }); end >= 0 {
		rest = rest[:end]
	}
	switch s.selected = rest; {
	case ok && s.all:
		err = refusal("cannot accept WITHLABELS and SELECT_LABELS together")
	case len(rest) > maxSelected:
		err = refusal("reached max size for SELECT_LABELS")
	case ok && len(rest) == 0:
		err = refusal("SELECT_LABELS should have at least 1 parameter")
	}
	return s, err
}

// labelOf returns the first label whose name is the same as want. Its value is nil if there is none.
func labelOf(l series.Labels, want []byte, same func(a, b []byte) bool) (name, value []byte) {
	for name, value := range l.All() {
		if same(name, want) {
			return name, value
		}
	}
	return want, nil
}

func (s shown) reply(c *command.Context, l series.Labels) {
	if s.all {
		replyLabels(c, l)
		return
	}
	openPairs(c, len(s.selected))
	for _, want := range s.selected {
		name, value := labelOf(l, want, bytes.EqualFold)
		if openEntry(c, name, 1); value == nil {
			c.Null()
		} else {
			c.Bulk(value)
		}
	}
}

// TS.MGET [LATEST] [WITHLABELS | SELECTED_LABELS label ...] FILTER filter ...
func cmdMGET(c *command.Context) error {
	o := options(c.Args[1:])
	rest, ok := o.after("filter")
	if !ok {
		return command.ErrArity(c.Cmd)
	}
	labels, err := parseShown(o)
	if err != nil {
		return err
	}
	filters, err := parseFilters(rest)
	if err != nil {
		return err
	}
	found, err := matchAll(c, filters)
	latest := o.has("latest")
	openPairs(c, len(found))
	for i := range found {
		openEntry(c, found[i].key.Name, 2)
		labels.reply(c, found[i].Labels())
		found[i].replyLast(c, latest)
		if err := c.ReserveReply(0); err != nil {
			return err
		}
	}
	return err
}

// multiRequest is a range query over several series.
type multiRequest struct {
	request
	labels  shown
	filters []filter
	groupBy []byte
	reducer series.Kind // 0 without GROUPBY
}

func (r *multiRequest) parse(c *command.Context) (err error) {
	if err := r.request.parse(c, c.Args[1:]); err != nil {
		return err
	}
	o := options(c.Args[3:])
	at, end := o.index("filter"), o.index("groupby")
	if at < 0 {
		return refusal("missing FILTER argument")
	}
	if r.labels, err = parseShown(o); err != nil {
		return err
	}
	if end < 0 {
		end = len(o)
	}
	if end < at {
		return refusal("GROUPBY should always come after filter")
	}
	if end == at+1 {
		return refusal("missing labels for filter argument")
	}
	if r.filters, err = parseFilters(o[at+1 : end]); err != nil || end == len(o) {
		return err
	}
	reducer, ok := o.after("reduce")
	if !ok || len(o)-end != 4 {
		return command.ErrArity(c.Cmd)
	}
	r.groupBy, r.reducer = o[end+1], series.Kind(numberOf(kindNames, reducer.word(0)))
	if slices.Contains([]series.Kind{0, series.First, series.Last, series.TWA}, r.reducer) {
		return refusal("Invalid reducer type")
	}
	if len(r.Kinds) > 1 {
		return refusal("GROUPBY is not allowed when multiple aggregators are specified")
	}
	return nil
}

// TS.MRANGE from to [options] FILTER filter ... [GROUPBY label REDUCE reducer]
func cmdMRANGE(c *command.Context) error { return readRanges(c, false) }

// TS.MREVRANGE from to [options] FILTER filter ... [GROUPBY label REDUCE reducer]
func cmdMREVRANGE(c *command.Context) error { return readRanges(c, true) }

func readRanges(c *command.Context, reverse bool) error {
	var r multiRequest
	if err := r.parse(c); err != nil {
		return err
	}
	found, err := matchAll(c, r.filters)
	if err != nil {
		return err
	}
	if r.reducer != 0 {
		return r.replyGroups(c, found, reverse)
	}
	var aggregators [][]byte
	for _, k := range r.Kinds {
		aggregators = append(aggregators, []byte(kindNames[k]))
	}
	r.Reverse = reverse
	if err := r.checkEmpty(c, found); err != nil {
		return err
	}
	openPairs(c, len(found))
	for i := range found {
		openEntry(c, found[i].key.Name, 2+command.FlagOf(c.V3))
		r.labels.reply(c, found[i].Labels())
		replyNote(c, "aggregators", aggregators...)
		if err := found[i].replyRange(c, &r.request); err != nil {
			return err
		}
	}
	return nil
}

// replyNote adds a map of one list, in RESP3 only.
func replyNote(c *command.Context, name string, list ...[]byte) {
	if c.V3 {
		c.Mapping(1)
		c.BulkString(name)
		c.Array(len(list))
		for _, word := range list {
			c.Bulk(word)
		}
	}
}

func (r *multiRequest) replyGroups(c *command.Context, found []handle, reverse bool) error {
	groups := map[string][]*handle{}
	for i := range found {
		if _, value := labelOf(found[i].Labels(), r.groupBy, bytes.Equal); value != nil {
			groups[string(value)] = append(groups[string(value)], &found[i])
		}
	}
	if err := r.reserveGroups(c, groups); err != nil {
		return err
	}
	reducer := []byte(kindNames[r.reducer])
	openPairs(c, len(groups))
	for _, value := range slices.Sorted(maps.Keys(groups)) {
		var sources [][]byte
		var samples []series.Sample
		for _, h := range groups[value] {
			sources = append(sources, h.key.Name)
			r.each(c, h, func(list []series.Sample) bool {
				samples = append(samples, list...)
				return true
			})
		}
		if samples = series.Reduce(samples, r.reducer); reverse {
			slices.Reverse(samples)
		}
		labels := series.Labels{}.With(r.groupBy, []byte(value))
		if !c.V3 || !r.labels.all {
			labels = labels.With([]byte("__reducer__"), reducer).With([]byte("__source__"), bytes.Join(sources, []byte(",")))
		}
		openEntry(c, []byte(string(r.groupBy)+"="+value), 2+2*command.FlagOf(c.V3))
		r.labels.reply(c, labels)
		replyNote(c, "reducers", reducer)
		replyNote(c, "sources", sources...)
		samples = samples[:min(int64(len(samples)), r.count)]
		if err := c.ReserveReply(2 * sampleBytes * int64(len(samples))); err != nil {
			return err
		}
		c.Array(len(samples))
		replySamples(c, samples)
	}
	return nil
}

// sampleBytes is the size of a series.Sample.
const sampleBytes = 16

// reserveGroups reserves for the samples of the largest group. It counts them first only with EMPTY, which can make any
// number of buckets.
func (r *multiRequest) reserveGroups(c *command.Context, groups map[string][]*handle) error {
	room, largest := int64(c.Server.MaxReply/sampleBytes), int64(0)
	for _, group := range groups {
		n := int64(0)
		for _, h := range group {
			if !r.Empty {
				n += r.mostSamples(h)
				continue
			}
			r.each(c, h, func(list []series.Sample) bool {
				n, room = n+int64(len(list)), room-int64(len(list))
				return room >= 0
			})
			if room < 0 {
				return command.ErrReplyTooLong
			}
		}
		largest = max(largest, n)
	}
	return c.Reserve(2 * sampleBytes * largest) // the slice grows
}

// mostSamples bounds the length of the result for one series, without EMPTY.
func (r *multiRequest) mostSamples(h *handle) int64 {
	return min(h.Count(), max(r.To-r.From, 0)/max(r.Duration, 1)) + 2
}

// each passes the result for one series to yield, in batches, until it returns false.
func (r *multiRequest) each(c *command.Context, h *handle, yield func([]series.Sample) bool) {
	pending := h.pending(c, r.latest)
	if len(r.Kinds) == 0 {
		r.Select(&h.Series, pending, yield)
		return
	}
	var bucket [1]series.Sample
	r.Aggregate(&h.Series, pending, func(t int64, values []float64) bool {
		bucket[0] = series.Sample{Time: t, Value: values[0]}
		return yield(bucket[:])
	})
}
