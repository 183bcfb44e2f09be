// The commands that create series, and add and delete samples.

package timeseries

import (
	"math"
	"slices"
	"strconv"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/timeseries/series"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

var (
	errNotSeries = refusal("the key is not a TSDB key")
	errTime      = refusal("invalid timestamp")
	errTooOld    = refusal("Timestamp is older than retention")
)

// parseNew reads the options of a new series.
func parseNew(c *command.Context, o options) (set series.Settings, m series.Meta, err error) {
	set = series.Settings{ChunkSize: defaultChunk, Policy: series.Block}
	if m.Labels, err = o.labels(); err == nil {
		err = o.settings(c, &set)
	}
	return set, m, err
}

// create makes the first key a new series, and opens it.
func (h *handle) create(c *command.Context, o options) error {
	set, m, err := parseNew(c, o)
	if err != nil {
		return err
	}
	s, err := series.New(c.Tx.Arena(), set, m)
	if err != nil {
		return command.ErrNoMemory
	}
	if err := put(c, c.Keys[0], &s); err != nil {
		return err
	}
	h.created = h.find(c, c.Keys[0])
	return nil
}

// TS.CREATE key [options]
func cmdCREATE(c *command.Context) error {
	if c.Tx.Read(c.DB, c.Keys[0]).Ok() {
		if _, _, err := parseNew(c, c.Args[2:]); err != nil {
			return err
		}
		return refusal("key already exists")
	}
	var h handle
	if err := h.create(c, c.Args[2:]); err != nil {
		return err
	}
	c.Changed(1)
	c.Event(command.ClassModule, "ts.create", h.key)
	c.OK()
	return nil
}

// TS.ALTER key [options]
func cmdALTER(c *command.Context) error {
	o := options(c.Args[2:])
	_, given, err := parseNew(c, o)
	if err != nil {
		return err
	}
	var h handle
	if err := h.require(c, 0); err != nil {
		return err
	}
	set, m := h.Settings, h.Meta()
	if err := o.settings(c, &set); err != nil {
		return err
	}
	old := m.Labels
	if set.Raw = h.Raw; o.has("labels") {
		m.Labels = given.Labels
	}
	if err := h.edit(c, func() error { return h.SetMeta(m) }); err != nil {
		return err
	}
	h.SetSettings(set)
	command.StateOf[*index](c.Server).relabel(c.DB, h.key.Name, old, m.Labels)
	c.Changed(1)
	c.Event(command.ClassModule, "ts.alter", h.key)
	c.OK()
	return nil
}

// openForWrite opens the first key, if it exists, with the other ends of its links locked.
func (h *handle) openForWrite(c *command.Context, wrongType error) error {
	k := c.Keys[0]
	ok := h.open(c, k, c.Tx.Read(c.DB, k))
	if ok && h.Linked() {
		if err := c.LockLinked(c.Keys, true); err != nil {
			return err
		}
		ok = h.find(c, k)
	}
	if !ok && h.item.Ok() {
		return wrongType
	}
	return nil
}

// parseSample reads a time, which may be *, and a value.
func parseSample(c *command.Context, args [][]byte) (x series.Sample, err error) {
	var ok bool
	if x.Value, ok = parseValue(args[1]); !ok {
		return x, refusal("invalid value")
	}
	if x.Time, ok = resp.ParseInt(args[0]); !ok {
		if x.Time = c.Tx.Now(); string(args[0]) != "*" {
			return x, errTime
		}
	}
	if x.Time < 0 {
		return x, refusal("invalid timestamp, must be a nonnegative integer")
	}
	return x, nil
}

// write adds a sample and applies the rules. It reports false for a sample that IGNORE drops. If it fails, it deletes a
// series that was created for the sample, because nothing will be replicated.
func (h *handle) write(c *command.Context, x series.Sample, p series.Policy) (bool, error) {
	last, empty := h.Last(), h.Count() == 0
	if h.Retention > 0 && last.Time-x.Time > h.Retention {
		return false, errTooOld
	}
	if p == series.KeepLast && h.Ignores(x) {
		return false, nil
	}
	appends := empty || x.Time > last.Time
	err := h.edit(c, func() error {
		if appends {
			return h.Append(x)
		}
		return h.Put(x, p)
	})
	if err != nil && h.created {
		c.Tx.Delete(c.DB, h.key)
	} else if err == nil && h.Linked() {
		h.compact(c, x, appends)
	}
	return err == nil, err
}

// TS.ADD key timestamp value [options]
func cmdADD(c *command.Context) error {
	x, err := parseSample(c, c.Args[2:])
	if err != nil {
		return err
	}
	var h handle
	if err := h.openForWrite(c, errNotSeries); err != nil {
		return err
	}
	p := h.Policy
	if !h.item.Ok() {
		err = h.create(c, c.Args[4:])
	} else if len(c.Args) > 4 {
		p, err = options(c.Args[4:]).policy("on_duplicate", p)
	}
	if err != nil {
		return err
	}
	if stored, err := h.write(c, x, p); err != nil {
		return err
	} else if !stored {
		c.Notice(command.ClassModule, "ts.add", h.key)
		c.Integer(h.Last().Time)
		return nil
	}
	if c.Changed(1); c.Args[2][0] == '*' && c.Tx.Journalling() {
		c.Record(slices.Concat(c.Args[:2], [][]byte{strconv.AppendInt(nil, x.Time, 10)}, c.Args[3:])...)
	}
	c.Event(command.ClassModule, "ts.add", h.key)
	c.Integer(x.Time)
	return nil
}

// TS.MADD key timestamp value [key timestamp value ...]
func cmdMADD(c *command.Context) error {
	if len(c.Args)%3 != 1 {
		return command.ErrArity(c.Cmd)
	}
	if err := c.LockLinked(c.Keys, true); err != nil {
		return err
	}
	var record [][]byte // the samples that were stored, with their times
	c.Array(len(c.Keys))
	for i, k := range c.Keys {
		args := c.Args[1+3*i:][:3]
		t, stored, err := addOne(c, k, args[1:])
		if err != nil {
			c.ErrorReply(err.Error())
			continue
		}
		if c.Integer(t); stored {
			if c.Changed(1); c.Tx.Journalling() {
				record = append(record, args[0], strconv.AppendInt(nil, t, 10), args[2])
			}
			c.Event(command.ClassModule, "ts.add", k)
		} else {
			c.Notice(command.ClassModule, "ts.add", k)
		}
	}
	if record != nil {
		c.Record(slices.Concat(c.Args[:1], record)...)
	}
	return nil
}

func addOne(c *command.Context, k core.Key, args [][]byte) (t int64, stored bool, err error) {
	x, err := parseSample(c, args)
	if err != nil {
		return 0, false, err
	}
	var h handle
	if !h.open(c, k, c.Tx.Read(c.DB, k)) {
		return 0, false, errNotSeries
	}
	if stored, err = h.write(c, x, h.Policy); !stored {
		x.Time = h.Last().Time
	}
	return x.Time, stored, err
}

// TS.INCRBY key value [TIMESTAMP timestamp] [options]
func cmdINCRBY(c *command.Context) error { return increment(c, 1) }

// TS.DECRBY key value [TIMESTAMP timestamp] [options]
func cmdDECRBY(c *command.Context) error { return increment(c, -1) }

func increment(c *command.Context, sign float64) error {
	var h handle
	if err := h.openForWrite(c, errWrongType); err != nil {
		return err
	}
	by, ok := resp.ParseFloat(c.Args[2])
	if !ok {
		return refusal("invalid increase/decrease value")
	}
	o, t := options(c.Args[3:]), c.Tx.Now()
	rest, timed := o.after("timestamp")
	if timed = timed && string(rest.word(0)) != "*"; timed {
		if t, ok = rest.time(0); !ok {
			return errTime
		}
	}
	if !h.item.Ok() {
		if err := h.create(c, o); err != nil {
			return err
		}
	}
	last := h.Last()
	if t < last.Time {
		return command.ReplyError("TSDB: timestamp must be equal to or higher than the maximum existing timestamp")
	}
	if math.IsNaN(last.Value) {
		return refusal("cannot increment/decrement NaN value")
	}
	if stored, err := h.write(c, series.Sample{Time: t, Value: last.Value + sign*by}, series.KeepLast); err != nil {
		return err
	} else if !stored {
		c.Notice(command.ClassGeneric, c.Cmd.Name, h.key)
		c.Integer(last.Time)
		return nil
	}
	if c.Changed(1); !timed && c.Tx.Journalling() { // the first TIMESTAMP counts
		c.Record(slices.Concat(c.Args[:3], [][]byte{[]byte("TIMESTAMP"), strconv.AppendInt(nil, t, 10)}, c.Args[3:])...)
	}
	c.Event(command.ClassGeneric, c.Cmd.Name, h.key)
	c.Integer(t)
	return nil
}

// TS.DEL key from to
func cmdDEL(c *command.Context) error {
	var r request
	if err := r.parse(c, c.Args[2:]); err != nil {
		return err
	}
	if err := c.LockLinked(c.Keys, true); err != nil {
		return err
	}
	var h handle
	if err := h.require(c, 0); err != nil {
		return err
	}
	m, dests := h.liveLinks(c)
	for _, rule := range m.Rules {
		if first, _ := rule.Bucket(r.From); first < h.Horizon() {
			return refusal("When a series has compactions, deleting samples or compaction buckets beyond the series retention period is not possible")
		}
	}
	var n int64
	last := h.Last().Time
	err := h.edit(c, func() (err error) {
		n, r.To, err = h.RemoveUpTo(r.From, r.To)
		return err
	})
	if err != nil && n == 0 {
		return err
	}
	if err != nil { // replicas must delete only the part that is gone here
		c.Record([]byte("TS.DEL"), h.key.Name, command.Number(r.From), command.Number(r.To))
	}
	for i := range dests {
		dest := &dests[i]
		dest.follow(c, "", func() error { return m.Rules[i].Removed(&h.Series, &dest.Series, r.From, r.To, last) })
	}
	h.keepLinks(c, m)
	c.Changed(1)
	c.Event(command.ClassModule, "ts.del", h.key)
	c.Integer(n)
	return err
}
