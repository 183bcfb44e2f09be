// The writer: a client that changes tagged keys while the data moves, and knows what each of them may be afterwards.

package dataset

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// stage is how far a key has come. Each write takes one key to its next stage.
type stage uint8

const (
	absent stage = iota
	created
	appended
	renamed
	removed // only every other key, by DEL or by an invalidation of its prefix

	stages = int(removed)
)

func (s stage) String() string {
	return [...]string{"absent", "created", "appended", "renamed", "removed"}[s]
}

const (
	livePrefix = transient + "live:"
	liveEvents = transient + "removals"
	liveTag    = "live"

	// lag is the number of keys that are created between two writes to one key, so most writes meet an old value, which
	// is cold if there is a tier.
	lag = 60
)

// liveKey is the number of one of the writer's keys.
type liveKey int

func (k liveKey) prefix() string {
	tags := harness.ShardTags()
	return fmt.Sprintf("%s%s:%d:", livePrefix, tags[int(k)/2%len(tags)], k)
}

func (k liveKey) name(s stage) string {
	if s < renamed {
		return k.prefix() + "first"
	}
	return k.prefix() + "second"
}

func (k liveKey) value(s stage) string {
	value := strings.Repeat(fmt.Sprintf("%10d", k), 20)
	if s >= appended {
		value += " more"
	}
	return value
}

// invalidated reports whether the key is removed in the background.
func (k liveKey) invalidated() bool { return k%6 == 3 }

// commands take the key to a stage. There are none if it does not get there.
func (k liveKey) commands(to stage) [][]string {
	switch name := k.name(to); {
	case to == created:
		return [][]string{{"SET", name, k.value(to)}, {"CACHESRV", "TAG", name, liveTag}}
	case to == appended:
		return [][]string{{"APPEND", name, " more"}}
	case to == renamed:
		return [][]string{{"RENAME", k.name(appended), name}}
	case k%2 == 0:
		return nil
	case k.invalidated():
		return [][]string{{"CACHESRV", "INVALIDATE-PREFIX", k.prefix()}}
	}
	return [][]string{{"DEL", k.name(renamed)}}
}

// progress is the range of stages that a key may be in.
type progress struct{ acked, sent stage }

type writer struct {
	t       testing.TB
	running *harness.Writer
	abandon context.CancelFunc
	turn    int // belongs to the goroutine that writes

	mu   sync.Mutex // guards what follows
	keys []progress
	kept []progress // what a snapshot may have, if the data is checked in one
}

// newWriter creates an event rule for the writer's keys, and keys in all stages.
func newWriter(t testing.TB, c *client) *writer {
	t.Helper()
	w := &writer{t: t}
	c.must(t, c.at, "CACHESRV", "EVENTS", "SET", liveEvents, "PREFIX", livePrefix, "ON", "deleted")
	for w.turn < stages*stages*lag {
		if err := w.step(c); err != nil {
			t.Fatal(err)
		}
	}
	return w
}

// step sends the next write.
func (w *writer) step(c *client) error {
	for {
		from := w.turn % stages
		k := liveKey(w.turn/stages - from*lag)
		w.turn++
		if sent, err := w.advance(c, k, stage(from)); sent {
			return err
		}
	}
}

// advance takes a key to the next stage, if it is known to be in this one. After an error it is never written again.
func (w *writer) advance(c *client, k liveKey, from stage) (sent bool, err error) {
	if k < 0 {
		return false, nil
	}
	commands := k.commands(from + 1)
	w.mu.Lock()
	for len(w.keys) <= int(k) {
		w.keys = append(w.keys, progress{})
	}
	if sent = commands != nil && w.keys[k] == (progress{from, from}); sent {
		w.keys[k].sent++
	}
	w.mu.Unlock()
	if !sent {
		return false, nil
	}
	if err = c.write(commands...); err == nil {
		w.mu.Lock()
		w.keys[k].acked++
		w.mu.Unlock()
	}
	return true, err
}

// cycle takes new keys of every shard through all stages.
func (w *writer) cycle(c *client) {
	w.t.Helper()
	first := len(w.progress())
	for i := range 2 * len(harness.ShardTags()) {
		for from := range removed {
			if _, err := w.advance(c, liveKey(first+i), from); err != nil {
				w.t.Fatalf("a write after the move: %v", err)
			}
		}
	}
}

func (w *writer) progress() []progress {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.keys)
}

// Resume starts the writer, with the cache's values on disk if it has a tier.
func (d *Dataset) Resume(cache Cache) {
	d.t.Helper()
	d.Pause()
	d.Demote(cache)
	ctx, cancel := context.WithCancel(d.t.Context())
	w, c := d.writer, newClient(ctx, cache)
	w.abandon, w.running = cancel, harness.StartWriter(d.t, func(string) error {
		time.Sleep(2 * time.Millisecond) // bounds the load of a long move
		return w.step(c)
	})
	d.AwaitWrites()
}

// AwaitWrites waits until some more writes of each kind have been acknowledged.
func (d *Dataset) AwaitWrites() {
	d.t.Helper()
	d.writer.running.Await(d.t)
}

// Pause stops the writer once its last write has been answered.
func (d *Dataset) Pause() {
	if w := d.writer; w.running != nil {
		w.running.Stop()
		w.abandon()
		w.running = nil
	}
}

// Abandon stops the writer while a server holds its last write.
func (d *Dataset) Abandon() {
	d.writer.abandon()
	d.Pause()
}

// PointInTime runs a function that fixes the contents of a snapshot. The next check requires the writes that were
// acknowledged before it, and none that were sent after it.
func (d *Dataset) PointInTime(fix func()) {
	before := d.writer.progress()
	fix()
	kept := d.writer.progress()
	for k := range kept {
		if kept[k].acked = absent; k < len(before) {
			kept[k].acked = before[k].acked
		}
	}
	d.writer.mu.Lock()
	defer d.writer.mu.Unlock()
	d.writer.kept = kept
}

// AwaitReplicated pauses the writer, and waits until every shard of a read-only copy has caught up.
func (d *Dataset) AwaitReplicated(source, replica Cache) {
	d.t.Helper()
	d.Pause()
	var writes, reads [][]string
	mark := fmt.Sprint(time.Now().UnixNano())
	for _, tag := range harness.ShardTags() {
		writes, reads = append(writes, []string{"SET", transient + tag, mark}), append(reads, []string{"GET", transient + tag})
	}
	newClient(d.t.Context(), source).mustAll(d.t, writes)
	c := newClient(d.t.Context(), replica)
	harness.Eventually(d.t, harness.Patience, "the copy has caught up", func() (bool, string) {
		replies := c.all(d.t, reads)
		return !slices.ContainsFunc(replies, func(r harness.Reply) bool { return r.Str != mark }), fmt.Sprint(replies)
	})
}

// difference is a finding about the writer's keys.
type difference struct {
	row, text  string
	background bool // background work may still resolve it
}

// verifyWrites requires that each of the writer's keys is in a possible stage with its tag, and that each removal has
// exactly one event. A check that has already failed does not wait for background work, which may never be done.
func (d *Dataset) verifyWrites(c *client) {
	w := d.writer
	w.t.Helper()
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.kept != nil {
		w.keys, w.kept = append(w.kept, make([]progress, len(w.keys)-len(w.kept))...), nil
	}
	var found []difference
	harness.Poll(harness.Patience, 50*time.Millisecond, func() bool {
		found = w.differences(c)
		return len(found) == 0 || len(d.failures) > 0 || slices.ContainsFunc(found, func(f difference) bool { return !f.background })
	})
	for _, f := range found {
		d.fail(f.row, "%s", f.text)
	}
}

func (w *writer) differences(c *client) (found []difference) {
	w.t.Helper()
	events := map[string]int{}
	for _, stream := range c.keys(w.t, liveEvents+"*") { // before the keys, which are removed first
		for _, entry := range c.must(w.t, c.at, "XRANGE", stream, "-", "+").Elems {
			key, _ := entry.Elems[1].Get("key")
			events[key.Str]++
		}
	}
	var reads [][]string
	for i := range w.keys {
		first, second := liveKey(i).name(created), liveKey(i).name(renamed)
		reads = append(reads, []string{"GET", first}, []string{"GET", second}, []string{"CACHESRV", "TAGS", first}, []string{"CACHESRV", "TAGS", second})
	}
	replies := c.mustAll(w.t, reads)
	for i, p := range w.keys {
		k := liveKey(i)
		if d := k.judge(p, replies[4*i:4*i+4], events[k.name(renamed)]); d.row != "" {
			d.text = fmt.Sprintf("key %s*, between %v and %v: %s", k.prefix(), p.acked, p.sent, d.text)
			found = append(found, d)
		}
	}
	return found
}

// judge gets the values under the key's two names, and their tags.
func (k liveKey) judge(p progress, r []harness.Reply, events int) difference {
	const writes = "the concurrent writes"
	is, value, tags := absent, r[0], r[2]
	switch {
	case !r[0].Null && !r[1].Null:
		return difference{row: writes, text: "it exists under both names"}
	case !r[1].Null:
		is, value, tags = renamed, r[1], r[3]
	case r[0].Str == k.value(appended):
		is = appended
	case !r[0].Null:
		is = created
	case p.sent == removed && (p.acked > absent || events > 0):
		is = removed
	}
	exists := !value.Null
	switch {
	case is == renamed && p.acked == removed && k.invalidated():
		return difference{"prefix-invalidations", "it has outlasted its invalidation", true}
	case is < p.acked || is > p.sent:
		return difference{row: writes, text: "it is " + is.String()}
	case exists && value.Str != k.value(is):
		return difference{row: writes, text: "its value is " + value.String()}
	case exists && !slices.Equal(tags.Strings(), []string{liveTag}):
		return difference{row: "tags", text: "its tags are " + tagsOf(tags)}
	case is == removed && events == 0:
		return difference{"pending-events", "its removal has no event", true}
	case is == removed && events > 1 || is != removed && events > 0:
		return difference{row: "pending-events", text: fmt.Sprintf("it is %v, and has %d events", is, events)}
	}
	return difference{}
}
