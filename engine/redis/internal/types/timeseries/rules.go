// Compaction rules: the commands that link two series, and what other commands do for the links.

package timeseries

import (
	"bytes"
	"slices"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/timeseries/series"
)

// linkedKey hashes a name that the series at k refers to. It reports false for names that no rule can have, but an
// imported value can: its own, and those of other slots.
func linkedKey(c *command.Context, k core.Key, name []byte) (core.Key, bool) {
	other := c.Server.Store.Key(name)
	return other, !bytes.Equal(name, k.Name) && (!c.Server.Store.Slotted() || other.Slot() == k.Slot())
}

// links implements command.Type.Links.
func links(c *command.Context, k core.Key, it core.Item, keys []core.Key) []core.Key {
	var h handle
	if h.open(c, k, it); !h.Linked() {
		return keys
	}
	add := func(name []byte) {
		if other, ok := linkedKey(c, k, name); ok {
			keys = append(keys, other)
		}
	}
	m := h.Meta()
	if m.HasSource {
		add(m.Source)
	}
	for i := range m.Rules {
		add(m.Rules[i].Dest)
	}
	return keys
}

// findLinked opens a series that the one at k refers to.
func (h *handle) findLinked(c *command.Context, k core.Key, name []byte) bool {
	other, ok := linkedKey(c, k, name)
	return ok && h.find(c, other)
}

func ruleTo(rules []series.Rule, dest []byte) int {
	return slices.IndexFunc(rules, func(r series.Rule) bool { return bytes.Equal(r.Dest, dest) })
}

// feeder returns the rule that writes to the series whose links are m, or nil. src is opened as its source.
func (src *handle) feeder(c *command.Context, k core.Key, m series.Meta) *series.Rule {
	if m.HasSource && src.findLinked(c, k, m.Source) {
		rules := src.Meta().Rules
		if i := ruleTo(rules, k.Name); i >= 0 {
			return &rules[i]
		}
	}
	return nil
}

// liveLinks returns the series' labels with the links that count, and the destination of each rule.
func (h *handle) liveLinks(c *command.Context) (m series.Meta, dests []handle) {
	m = h.Meta()
	var other handle
	if other.feeder(c, h.key, m) == nil {
		m.HasSource, m.Source = false, nil
	}
	m.Rules = slices.DeleteFunc(m.Rules, func(r series.Rule) bool {
		if !other.findLinked(c, h.key, r.Dest) || !other.FedBy(h.key.Name) {
			return true
		}
		dests = append(dests, other)
		return false
	})
	return m, dests
}

func (h *handle) setMeta(c *command.Context, m series.Meta) error {
	return h.edit(c, func() error { return h.SetMeta(m) })
}

// keepLinks stores links after the command has made its change, and so can no longer fail.
func (h *handle) keepLinks(c *command.Context, m series.Meta) {
	if err := h.setMeta(c, m); err != nil {
		c.Server.Log.Error("Cannot update the compaction rules of a time series", "key", string(h.key.Name), "error", err)
	}
}

// follow changes a destination after its source has changed. Watchers and tracking clients always learn of it.
func (h *handle) follow(c *command.Context, event string, change func() error) {
	if err := h.edit(c, change); err != nil {
		c.Server.Log.Error("Cannot update the destination of a compaction rule", "key", string(h.key.Name), "error", err)
	}
	if c.Tx.Announce(c.DB, h.key); event != "" {
		c.Notice(command.ClassModule, event, h.key)
	}
}

// compact applies the rules to a sample that has been stored.
func (h *handle) compact(c *command.Context, x series.Sample, appended bool) {
	m, dests := h.liveLinks(c)
	for i := range dests {
		rule, dest := &m.Rules[i], &dests[i]
		switch {
		case appended:
			if closed, ok := rule.Add(x); ok {
				dest.follow(c, "ts.add:dest", func() error { return dest.takeBucket(closed) })
			}
		case rule.Closed(&h.Series, x.Time):
			dest.follow(c, "", func() error { return rule.Refresh(&h.Series, &dest.Series, x.Time) })
		default:
			rule.Reopen(&h.Series)
		}
	}
	h.keepLinks(c, m)
}

// takeBucket stores a closed bucket, subject to the destination's own retention and IGNORE limits.
func (h *handle) takeBucket(x series.Sample) error {
	switch {
	case x.Time < h.Horizon() || h.Ignores(x):
		return nil
	case x.Time > h.Last().Time:
		return h.Append(x)
	}
	return h.Put(x, series.KeepLast)
}

// TS.CREATERULE source destination AGGREGATION aggregator duration [align]
func cmdCREATERULE(c *command.Context) error {
	rule, err := parseRule(c)
	if err != nil {
		return err
	}
	if err := c.LockLinked(c.Keys, true); err != nil {
		return err
	}
	var src, dest handle
	if err := src.require(c, 0); err != nil {
		return err
	}
	from, _ := src.liveLinks(c)
	if from.HasSource {
		return refusal("the source key already has a source rule")
	}
	if err := dest.require(c, 1); err != nil {
		return err
	}
	to, _ := dest.liveLinks(c)
	if len(to.Rules) > 0 {
		return refusal("the destination key already has a dst rule")
	}
	if to.HasSource {
		return refusal("the destination key already has a src rule")
	}
	from.Rules, to.HasSource, to.Source = append(from.Rules, rule), true, src.key.Name
	if err := src.setMeta(c, from); err != nil {
		return err
	}
	if err := dest.setMeta(c, to); err != nil {
		return err // half a link does not count
	}
	c.Changed(1)
	c.Event(command.ClassModule, "ts.createrule:src", src.key)
	c.Event(command.ClassModule, "ts.createrule:dest", dest.key)
	c.OK()
	return nil
}

func parseRule(c *command.Context) (r series.Rule, err error) {
	rest, ok := options(c.Args[3:]).after("aggregation")
	if !ok || len(c.Args) != 6 && len(c.Args) != 7 {
		return r, command.ErrArity(c.Cmd)
	}
	kinds, duration, err := rest.aggregation()
	if err != nil {
		return r, err
	}
	r = series.Rule{Dest: c.Args[2], Grid: series.Grid{Duration: duration}, Start: series.NoBucket, State: series.NewAggregator(kinds[0])}
	switch r.Align, ok = rest.time(2); {
	case !ok && len(c.Args) == 7:
		return r, refusal("Couldn't parse alignTimestamp")
	case len(kinds) > 1:
		return r, refusal("CREATERULE requires exactly one aggregation type")
	case bytes.Equal(c.Args[1], c.Args[2]):
		return r, refusal("the source key and destination key should be different")
	}
	return r, nil
}

// TS.DELETERULE source destination
func cmdDELETERULE(c *command.Context) error {
	if err := c.LockLinked(c.Keys, true); err != nil {
		return err
	}
	var src handle
	if err := src.require(c, 0); err != nil {
		return err
	}
	from, dests := src.liveLinks(c)
	i := ruleTo(from.Rules, c.Args[2])
	if i < 0 {
		return refusal("compaction rule does not exist")
	}
	from.Rules = slices.Delete(from.Rules, i, i+1)
	if err := src.setMeta(c, from); err != nil {
		return err
	}
	to := dests[i].Meta()
	to.HasSource, to.Source = false, nil
	dests[i].keepLinks(c, to)
	c.Changed(1)
	c.Event(command.ClassModule, "ts.deleterule:src", src.key)
	c.Event(command.ClassModule, "ts.deleterule:dest", c.Keys[1])
	c.OK()
	return nil
}

// renamed implements command.Type.Renamed: the other end of each link gets the new name.
func renamed(c *command.Context, from, to core.Key) {
	var h, other handle
	if !h.find(c, to) || !h.Linked() {
		return
	}
	m := h.Meta()
	if m.HasSource && other.findLinked(c, to, m.Source) {
		theirs := other.Meta()
		if ruleTo(theirs.Rules, from.Name) >= 0 {
			// A rule for the key that was overwritten must not come back to life.
			theirs.Rules = slices.DeleteFunc(theirs.Rules, func(r series.Rule) bool { return bytes.Equal(r.Dest, to.Name) })
			theirs.Rules[ruleTo(theirs.Rules, from.Name)].Dest = to.Name
			other.keepLinks(c, theirs)
			c.Tx.Announce(c.DB, other.key)
		}
	}
	for _, rule := range m.Rules {
		if other.findLinked(c, to, rule.Dest) && other.FedBy(from.Name) {
			theirs := other.Meta()
			theirs.Source = to.Name
			other.keepLinks(c, theirs)
			c.Tx.Announce(c.DB, other.key)
		}
	}
}

// copied implements command.Type.Copied: a copy has no links.
func copied(c *command.Context, db int, k core.Key) {
	var h handle
	if !h.open(c, k, c.Tx.Find(db, k)) || !h.Linked() {
		return
	}
	e := c.Tx.Edit(db, k, h.item)
	if err := h.SetMeta(series.Meta{Labels: h.Meta().Labels}); err != nil {
		c.Server.Log.Error("Cannot remove the compaction rules of a copied time series", "key", string(k.Name), "error", err)
	}
	h.Encode(e.Root)
	e.Done()
}
