// Checking a dataset after it has moved.

package dataset

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// Compare stops the writer, and requires that a cache has everything. It only reads, so the data can move on afterwards.
func (d *Dataset) Compare(way string, cache Cache) {
	d.t.Helper()
	d.compare(cache)
	d.report(way)
}

// Check is Compare, and then uses the data: the samples' steps, which change it, and new writes on every shard.
func (d *Dataset) Check(way string, cache Cache) {
	d.t.Helper()
	c := d.compare(cache)
	for _, section := range d.sections {
		d.runSteps(c, section)
	}
	if len(d.failures) == 0 {
		d.writer.cycle(c)
		d.verifyWrites(c)
	}
	d.report(way)
}

// ReadUntil repeats the samples' state reads on the same connections until done holds, and once more. Their replies must
// not change while the data moves.
func (d *Dataset) ReadUntil(way string, cache Cache, interval time.Duration, done func() (bool, string)) {
	d.t.Helper()
	d.failures = map[string][]string{}
	c, seen := d.reader(cache), ""
	ended := harness.Poll(harness.Patience, interval, func() (ended bool) {
		ended, seen = done()
		for _, section := range d.sections {
			d.compareReads(c, c.at, section, section.States)
		}
		return ended
	})
	if d.report("reads during " + way); !ended {
		d.t.Fatalf("%s has not ended (last seen: %s)", way, seen)
	}
}

func (d *Dataset) compare(cache Cache) *client {
	d.t.Helper()
	d.Pause()
	d.failures = map[string][]string{}
	c := d.reader(cache)
	d.compareEntries(c) // first, because a query may fetch a definition that a shard lacks
	d.Demote(cache)
	d.compareKeys(c)
	d.compareBallast(c)
	d.compareReplies(c)
	d.verifyWrites(c)
	return c
}

func (d *Dataset) fail(row, format string, args ...any) {
	d.failures[row] = append(d.failures[row], fmt.Sprintf(format, args...))
}

// report fails the test once for each cell.
func (d *Dataset) report(way string) {
	d.t.Helper()
	for _, row := range slices.Sorted(maps.Keys(d.failures)) {
		list := d.failures[row]
		d.t.Errorf("%s did not survive %s (%d differences):\n%s", row, way, len(list), strings.Join(list[:min(len(list), 3)], "\n"))
	}
}

// compareEntries uses the server's own export. It leaves out what is not compared, whose samples check it instead.
func (d *Dataset) compareEntries(c *client) {
	d.t.Helper()
	for _, s := range d.states {
		want := d.entries[s.name()]
		if want == nil || c.Managed || !s.has(d.t, compared) {
			continue
		}
		for where, got := range s.views(d.t, c) {
			for name, digest := range want {
				if now, ok := got[name]; !ok {
					d.fail(s.name(), "%s lacks the entry %s", where, name)
				} else if now != digest {
					d.fail(s.name(), "%s has a different entry %s", where, name)
				}
			}
			for name := range got {
				if _, ok := want[name]; !ok {
					d.fail(s.name(), "%s has the unknown entry %s", where, name)
				}
			}
		}
	}
}

func (d *Dataset) compareKeys(c *client) {
	d.t.Helper()
	keys := d.readKeys(c)
	for key, want := range d.keys {
		got, ok := keys[key]
		switch row := "type " + want.kind; {
		case !ok:
			d.fail(row, "key %s is missing", key)
		case got.kind != want.kind || got.digest != want.digest:
			d.fail(row, "key %s has another value, of type %s", key, got.kind)
		case max(got.expires-want.expires, want.expires-got.expires) > d.TTLDrift.Milliseconds():
			d.fail(row, "key %s expires at %d, not %d", key, got.expires, want.expires)
		case got.tags != want.tags:
			d.fail("tags", "key %s has %s, not %s", key, got.tags, want.tags)
		}
		delete(keys, key)
	}
	for key, got := range keys {
		d.fail("type "+got.kind, "key %s has appeared", key)
	}
}

func (d *Dataset) compareBallast(c *client) {
	d.t.Helper()
	var reads [][]string
	for i := range d.ballast {
		reads = append(reads, []string{"GET", ballastKey(i)})
	}
	for i, r := range c.all(d.t, reads) {
		if r.Str != ballastValue(i) {
			d.fail("type string", "key %s is %.40s", ballastKey(i), r)
		}
	}
}

func rowOf(section harness.Samples) string { return cmp.Or(section.State, "family "+section.Family) }

// compareReplies sends the state lines to every primary, since any of them may be asked for what has no key.
func (d *Dataset) compareReplies(c *client) {
	d.t.Helper()
	primaries := c.primaries(d.t)
	for _, section := range d.sections {
		d.compareReads(c, c.at, section, section.Checks)
		for _, addr := range primaries {
			d.compareReads(c, addr, section, section.States)
		}
	}
}

func (d *Dataset) compareReads(c *client, addr string, section harness.Samples, reads [][]string) {
	d.t.Helper()
	for i, r := range c.from(d.t, addr, reads...) {
		if want := d.replies[harness.Command(reads[i]...)]; r.Raw != want {
			d.fail(rowOf(section), "%.80q gives %.100q, not %.100q", reads[i], r.Raw, want)
		}
	}
}

// runSteps ends at the first step that fails, because the later ones build on it.
func (d *Dataset) runSteps(c *client, section harness.Samples) {
	d.t.Helper()
	row, primaries := rowOf(section), c.primaries(d.t)
	for _, step := range section.Steps {
		if len(d.failures[row]) > 0 {
			return
		}
		var last harness.Reply
		holds := func(addr string) bool {
			last = c.from(d.t, addr, step.Command)[0]
			return strings.Contains(last.Raw, step.Want)
		}
		var ok bool
		switch step.Kind {
		case "after":
			ok = holds(c.at) && !last.IsError()
		case "expect":
			ok = !slices.ContainsFunc(primaries, func(addr string) bool { return !holds(addr) })
		case "await":
			ok = harness.Poll(harness.Patience, 20*time.Millisecond, func() bool { return slices.ContainsFunc(primaries, holds) })
		}
		if !ok {
			d.fail(row, "%s %q %.60q: the reply is %v", step.Kind, step.Want, step.Command, last)
		}
	}
}
