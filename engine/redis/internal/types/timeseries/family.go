// The time series family: its commands and its type.

// Package timeseries implements the TS commands on top of package series.
//
// A compaction rule links two keys: the source has the rule, and the destination names its source. A link counts only
// while both ends agree, so deleting, expiring or overwriting one end needs no access to the other. Writes drop links
// that have stopped counting; reads ignore them. Commands lock the other end with Context.LockLinked before they
// change anything. In a cluster both ends are in one slot.
package timeseries

import (
	"errors"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/blocks"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/timeseries/series"
)

const id core.Type = 12

// Family returns the time series commands.
func Family() command.Family {
	const (
		settings = `["RETENTION" retention:int] ["CHUNK_SIZE" size:int] ["DUPLICATE_POLICY" policy] ` +
			`["IGNORE" ignore:{max-time:int max-value:double}] `
		labels  = `["LABELS" labels:{label value}...]`
		create  = `["ENCODING" encoding:<COMPRESSED | UNCOMPRESSED>] ` + settings + labels
		incr    = `key:key0 value:double ["TIMESTAMP" timestamp] ` + create
		between = `from to [LATEST] ["FILTER_BY_TS" timestamp:int...] ["FILTER_BY_VALUE" values:{min:double max:double}] ["COUNT" count:int] ` +
			`["ALIGN" align] ["AGGREGATION" aggregation:{aggregators duration:int ["BUCKETTIMESTAMP" position] [EMPTY]}]`
		filter = ` [labels:<WITHLABELS | "SELECTED_LABELS" label...>] "FILTER" filter...`
		multi  = between + filter + ` [group:{"GROUPBY" label "REDUCE" reducer}]`

		grows    = command.Write | command.DenyOOM
		adds     = grows | command.Linked | command.Brief
		perChunk = "O(1); an out-of-order sample rewrites its chunk"
		scanned  = "O(N), N being the number of samples in the chunks that overlap the range"
		matched  = "O(N), N being the number of series that match the most selective filter"
	)
	const change = command.RW | command.Reads | command.Updates
	write, read := command.OneKey(change), command.OneKey(command.RO|command.Reads)
	row := func(name string, arity int, f command.Flags, keys []command.KeySpec, run func(*command.Context) error, since, syntax, cost, sum string) *command.Row {
		return &command.Row{Name: name, Arity: arity, Flags: f, Keys: keys, Run: run, Group: "timeseries", Since: since, Syntax: syntax, Cost: cost, Sum: sum}
	}
	byLabels := func(cmd *command.Row) *command.Row { // each shard reports its own series, so groups would be incomplete
		cmd.Flags |= command.NoPolicyTips
		cmd.Runs, cmd.Merge, cmd.Unmergeable = command.AllShards, command.Concatenate, "GROUPBY"
		return cmd
	}
	return command.Family{
		Needs: command.FeatureTimeSeries,
		Commands: []*command.Row{
			row("ts.create", -2, grows, write, cmdCREATE, "8.0.0", "key:key0 "+create, "O(1)", "Creates a time series."),
			row("ts.alter", -2, grows, write, cmdALTER, "8.0.0", "key:key0 "+settings+labels, "O(1)", "Changes the settings or labels of a time series."),
			row("ts.add", -4, adds, write, cmdADD, "8.0.0", `key:key0 timestamp value:double ["ON_DUPLICATE" override] `+create, perChunk, "Adds a sample to a time series, creating it if needed."),
			row("ts.madd", -4, grows|command.Linked, []command.KeySpec{{Access: change, First: 1, Last: -1, Step: 3}}, cmdMADD, "8.0.0",
				"samples:{key:key0 timestamp value:double}...", "O(N), N being the number of samples", "Adds samples to existing time series."),
			row("ts.incrby", -3, adds, write, cmdINCRBY, "8.0.0", incr, perChunk, "Adds a sample that is the last value plus a number."),
			row("ts.decrby", -3, adds, write, cmdDECRBY, "8.0.0", incr, perChunk, "Adds a sample that is the last value minus a number."),
			row("ts.del", 4, command.Write|command.Linked, write, cmdDEL, "8.0.0", "key:key0 from to", scanned, "Deletes the samples in a time range."),
			row("ts.createrule", -5, command.Write|command.Accrues|command.Linked|command.Fast, command.KeySpan(2, change), cmdCREATERULE, "8.0.0",
				`source:key0 destination:key0 "AGGREGATION" aggregator duration:int [align:int]`, "O(1)", "Downsamples one time series into another from now on."),
			row("ts.deleterule", 3, command.Write|command.Linked, command.KeySpan(2, change), cmdDELETERULE, "8.0.0", "source:key0 destination:key0", "O(1)", "Deletes a compaction rule."),
			row("ts.get", -2, command.ReadOnly|command.Linked|command.Brief, read, cmdGET, "8.0.0", "key:key0 [LATEST]", "O(1)", "Returns the newest sample."),
			row("ts.range", -4, command.ReadOnly|command.Linked, read, cmdRANGE, "8.0.0", "key:key0 "+between, scanned, "Returns or aggregates a time range, oldest first."),
			row("ts.revrange", -4, command.ReadOnly|command.Linked, read, cmdREVRANGE, "8.0.0", "key:key0 "+between, scanned, "Returns or aggregates a time range, newest first."),
			row("ts.info", -2, command.ReadOnly|command.Linked, read, cmdINFO, "8.0.0", "key:key0 [DEBUG]", "O(1)", "Describes a time series."),
			byLabels(row("ts.mget", -3, command.ReadOnly, nil, cmdMGET, "8.0.0", "[LATEST]"+filter, matched, "Returns the newest sample of each series whose labels match.")),
			byLabels(row("ts.mrange", -4, command.ReadOnly, nil, cmdMRANGE, "8.0.0", multi, matched+", plus their ranges", "Returns a time range of each series whose labels match, oldest first.")),
			byLabels(row("ts.mrevrange", -4, command.ReadOnly, nil, cmdMREVRANGE, "8.0.0", multi, matched+", plus their ranges", "Returns a time range of each series whose labels match, newest first.")),
			byLabels(row("ts.queryindex", -2, command.ReadOnly, nil, cmdQUERYINDEX, "8.0.0", "filter...", matched, "Lists the series whose labels match.")),
		},
		Category: "timeseries",
		Module:   command.Module{Name: "timeseries", Version: 80800},
		Types: []*command.Type{{
			ID: id, Name: module.Name, Encodings: [4]string{"raw"}, Body: core.StructureOf(blocks.Open),
			Modules: []string{module.Name}, Check: check, Load: load, Save: save, Digest: digest,
			Links: links, Renamed: renamed, Copied: copied,
		}},
		Start: func(s *command.Server) (command.State, error) { return &index{store: s.Store}, nil },
	}
}

// refusal is an error reply in the module's form.
func refusal(text string) error { return command.ReplyError("ERR TSDB: " + text) }

var (
	errNoKey     = refusal("the key does not exist")
	errWrongType = command.ReplyError("ERR " + command.ErrWrongType.Error())
	errDuplicate = refusal("Error at upsert, update is not supported when DUPLICATE_POLICY is set to BLOCK mode, " +
		"or either current or new value is NaN and DUPLICATE_POLICY is MAX/MIN/SUM")
)

// handle is an open series and its key.
type handle struct {
	series.Series
	key     core.Key
	item    core.Item
	created bool // by this command
}

// open reports whether the item is a series.
func (h *handle) open(c *command.Context, k core.Key, it core.Item) bool {
	if h.key, h.item = k, it; !it.Ok() || it.Type() != id {
		return false
	}
	h.Open(c.Tx.Arena(), it.Value())
	return true
}

// find opens the series at a locked key, without counting an access.
func (h *handle) find(c *command.Context, k core.Key) bool { return h.open(c, k, c.Tx.Find(c.DB, k)) }

// require opens the request's n-th key, which must be a series.
func (h *handle) require(c *command.Context, n int) error {
	k := c.Keys[n]
	it := c.Tx.Read(c.DB, k)
	if c.Cmd.Flags&command.ReadOnly != 0 {
		c.CountRead(it, k)
	}
	switch {
	case h.open(c, k, it):
		return nil
	case it.Ok():
		return errWrongType
	}
	return errNoKey
}

// edit runs a change of the series, which must not use the store.
func (h *handle) edit(c *command.Context, change func() error) error {
	e := c.Tx.Edit(c.DB, h.key, h.item)
	err := change()
	h.Encode(e.Root)
	e.Done()
	switch {
	case err == nil:
		return nil
	case errors.Is(err, series.ErrDuplicate):
		return errDuplicate
	}
	return command.ErrNoMemory
}

// put stores a new series at a key, or frees it.
func put(c *command.Context, k core.Key, s *series.Series) error {
	var root [blocks.RootBytes]byte
	s.Encode(root[:])
	if err := c.Tx.Put(c.DB, k, core.Value{Type: id, Owns: true, Bytes: root[:]}); err != nil {
		s.Free()
		return command.StoreError(err)
	}
	return nil
}
