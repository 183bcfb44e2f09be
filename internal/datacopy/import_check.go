// Verification after an import: all key names, and a sample of the values.

package datacopy

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/internal/client"
)

// importCheck compares both clusters slot by slot. It ignores expired keys, which only one side may have removed.
type importCheck struct {
	i      *clusterImport
	fresh  map[string]*client.Conn // by address
	differ []string
	dbs    []int // that either side uses
	db     int   // being compared
	slots  int   // totals compared so far, over all databases
	keys   int
	values int
}

// maxDifferences is the number of differing keys that are listed.
const maxDifferences = 10

// differs records a key that differs.
func (c *importCheck) differs(name string) {
	if c.db > 0 {
		name += fmt.Sprintf(" in database %d", c.db)
	}
	c.differ = append(c.differ, name)
}

var errDiffer = errors.New("the two clusters differ")

func (i *clusterImport) compare(ctx context.Context, old []*client.Conn) error {
	c := &importCheck{i: i, fresh: map[string]*client.Conn{}}
	defer func() {
		for _, l := range c.fresh {
			l.Close()
		}
	}()
	for _, address := range i.owners {
		if _, err := c.link(ctx, address); err != nil {
			return err
		}
	}
	var err error
	if c.dbs, err = databasesOf(slices.AppendSeq(slices.Clone(old), maps.Values(c.fresh))); err != nil {
		return err
	}
	for _, c.db = range c.dbs {
		for n, s := range i.shards {
			if err := c.shard(ctx, old[n], s.node.Slots); err != nil {
				return err
			}
		}
	}
	if len(c.differ) > 0 {
		return fmt.Errorf("%w in %d keys, such as %q", errDiffer, len(c.differ), c.differ[:min(len(c.differ), maxDifferences)])
	}
	i.compared = int64(c.keys)
	i.Progress.report(Compared, "%d keys are present, and %d values were compared.", c.keys, c.values)
	return nil
}

func (c *importCheck) link(ctx context.Context, address string) (*client.Conn, error) {
	if l := c.fresh[address]; l != nil {
		return l, l.Use(c.db)
	}
	l, err := c.i.To.Client.Dial(ctx, address)
	if err == nil {
		c.fresh[address] = l
	}
	return l, err
}

// slotsAtOnce is the number of slots whose key names are fetched in one batch.
const slotsAtOnce = 256

// shard compares the slots of one old node.
func (c *importCheck) shard(ctx context.Context, old *client.Conn, slots []int) error {
	if err := old.Use(c.db); err != nil {
		return err
	}
	for some := range slices.Chunk(slots, slotsAtOnce) {
		if ctx.Err() != nil {
			return errImportStopped
		}
		theirs, err := slotKeys(old, some)
		if err != nil {
			return err
		}
		byNode := map[*client.Conn][]int{}
		for _, slot := range some {
			l, err := c.link(ctx, c.i.owners[slot])
			if err != nil {
				return err
			}
			byNode[l] = append(byNode[l], slot)
		}
		for fresh, part := range byNode {
			ours, err := slotKeys(fresh, part)
			if err != nil {
				return err
			}
			for _, slot := range part {
				if err := c.slot(old, fresh, theirs[slot], ours[slot]); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// slot compares the names of a slot's keys, and some of their values.
func (c *importCheck) slot(old, fresh *client.Conn, theirs, ours []string) error {
	c.slots++
	c.keys += len(theirs)
	if !slices.Equal(theirs, ours) {
		if err := c.names(old, fresh, theirs, ours); err != nil {
			return err
		}
	}
	want := c.i.Check*c.slots/(core.SlotCount*len(c.dbs)) - c.values // spreads the sample evenly over the slots
	return c.contents(old, fresh, theirs[:max(0, min(len(theirs), want))])
}

// slotKeys returns the sorted key names of some slots.
func slotKeys(l *client.Conn, slots []int) (map[int][]string, error) {
	requests := make([][]string, len(slots))
	for i, slot := range slots {
		requests[i] = []string{"CLUSTER", "GETKEYSINSLOT", strconv.Itoa(slot), strconv.Itoa(math.MaxInt32)}
	}
	replies, err := l.Pipeline(requests)
	keys := map[int][]string{}
	for i, reply := range replies {
		list, _ := reply.([]any)
		for _, name := range list {
			keys[slots[i]] = append(keys[slots[i]], fmt.Sprint(name))
		}
		slices.Sort(keys[slots[i]])
	}
	return keys, err
}

// names records the keys that only one side has, unless they have expired.
func (c *importCheck) names(old, fresh *client.Conn, a, b []string) error {
	only := func(l *client.Conn, mine, theirs []string) error {
		for _, name := range mine {
			if _, both := slices.BinarySearch(theirs, name); both {
				continue
			}
			there, err := l.Do("EXISTS", name)
			if err != nil {
				return err
			}
			if there == int64(1) {
				c.differs(name)
			}
		}
		return nil
	}
	return errors.Join(only(old, a, b), only(fresh, b, a))
}

// contents compares values through read commands.
func (c *importCheck) contents(old, fresh *client.Conn, names []string) error {
	for _, name := range names {
		a, err := content(old, name)
		if err != nil {
			return err
		}
		b, err := content(fresh, name)
		if err != nil {
			return err
		}
		if c.values++; a != b {
			c.differs(name)
		}
	}
	return nil
}

// readers are the commands that return a whole value. If pairs is set, the reply is unordered, in groups of that many
// elements.
var readers = map[string]struct {
	words []string
	parts int
}{
	"string": {[]string{"GET", ""}, 0},
	"list":   {[]string{"LRANGE", "", "0", "-1"}, 0},
	"set":    {[]string{"SMEMBERS", ""}, 1},
	"zset":   {[]string{"ZRANGE", "", "0", "-1", "WITHSCORES"}, 0},
	"hash":   {[]string{"HGETALL", ""}, 2},
	"stream": {[]string{"XRANGE", "", "-", "+"}, 0},
}

func content(l *client.Conn, name string) (string, error) {
	kind, err := l.Text("TYPE", name)
	r, known := readers[kind]
	if err != nil || !known {
		return kind, err
	}
	words := slices.Clone(r.words)
	words[1] = name
	reply, err := l.Do(words...)
	if list, is := reply.([]any); is && r.parts > 0 {
		var parts []string
		for part := range slices.Chunk(list, r.parts) {
			parts = append(parts, fmt.Sprintf("%q", part))
		}
		slices.Sort(parts)
		return kind + strings.Join(parts, " "), err
	}
	return fmt.Sprintf("%s%q", kind, reply), err
}

// databasesOf returns the databases that any of the nodes uses, sorted.
func databasesOf(nodes []*client.Conn) (list []int, err error) {
	for _, l := range nodes {
		k, err := l.Keyspace()
		if err != nil {
			return nil, err
		}
		for db := range k {
			if !slices.Contains(list, db) {
				list = append(list, db)
			}
		}
	}
	slices.Sort(list)
	return list, nil
}
