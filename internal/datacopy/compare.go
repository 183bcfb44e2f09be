// The comparison at the end of a copy: every key by value, TTL and state, and then the definitions.

package datacopy

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/engine/redis"
)

const (
	// ttlSlack is how far expiry times may differ. TTLs travel as durations, so each hop adds its latency.
	ttlSlack = 5 * time.Second
	// mostSuspects bounds the differences that are remembered and checked again.
	mostSuspects = 100_000
	// settleRounds is how often changes are copied and differences checked again before the comparison fails.
	settleRounds = 5
	// idleLimit is how long the source's work in progress, such as pending events, is waited for.
	idleLimit = 10 * time.Second
)

type copyKey struct {
	db   int
	name string
}

func (k copyKey) String() string { return fmt.Sprintf("%.100q in database %d", k.name, k.db) }

// comparison collects the keys that differ.
type comparison struct {
	*copyJob
	suspects map[copyKey]string // with what is wrong
	keys     int64
	modules  moduleComparer
}

func (j *copyJob) compare(ctx context.Context) error {
	c := &comparison{copyJob: j, suspects: map[copyKey]string{}}
	defer c.modules.close()
	for begun := time.Now(); time.Since(begun) < idleLimit && ctx.Err() == nil; time.Sleep(changeDelay) {
		if busy, err := j.state.busy(ctx); err != nil {
			return err
		} else if !busy {
			break
		}
	}
	if _, err := j.catchUp(); err != nil {
		return err
	}
	if err := c.allKeys(ctx); err != nil {
		return err
	}
	changed, err := c.settle()
	switch {
	case err != nil:
		return err
	case changed > 0:
		return errors.New("the source is still being written to, so the target is behind: stop the writers, or use --follow, and copy again with --existing=replace")
	case len(c.suspects) > 0:
		return c.failure("")
	}
	entries, err := j.state.readSource(ctx, true)
	if err == nil {
		err = j.state.finish(ctx, entries)
	}
	if err != nil {
		return err
	}
	j.state.report()
	j.compared = c.keys
	libraries := j.state.counts[functionsState]
	switch {
	case len(j.state.lost) > 0:
		j.report(Finished, "The target has all %d keys of the source, but not all of its state.", c.keys)
	case j.existing == Keep:
		j.report(Finished, "The target has all %d keys and %d function libraries of the source. Values were not compared, since the target's own are kept.", c.keys, libraries)
	default:
		j.report(Finished, "Compared %d keys and %d function libraries: no differences.", c.keys, libraries)
	}
	return nil
}

// allKeys looks for every key of the source on the target, and the other way around if the target has none of its own.
func (c *comparison) allKeys(ctx context.Context) error {
	source, err := c.from.keyspace()
	if err != nil {
		return err
	}
	err = c.from.scan(ctx, source.Databases(), func(db int, names []string) error {
		if err := c.firstCheck(db, names); err != nil {
			return err
		}
		c.keys += int64(len(names))
		c.count(Comparing, c.keys, source.Total())
		_, err := c.catchUp()
		return err
	})
	if err != nil || !c.wasEmpty || c.existing == Keep {
		return err
	}
	target, err := c.to.keyspace()
	if err != nil {
		return err
	}
	return c.to.scan(ctx, target.Databases(), c.checkSurplus)
}

// checkSurplus checks those keys of the target that the source lacks.
func (c *comparison) checkSurplus(db int, names []string) error {
	requests := make([][]string, len(names))
	for i, name := range names {
		requests[i] = []string{"PTTL", name}
	}
	replies, err := c.from.exchange(db, requests)
	if err != nil {
		return err
	}
	var surplus []string
	for i, reply := range replies {
		if ttl, is := reply.(int64); !is || ttl == -2 {
			surplus = append(surplus, names[i])
		}
	}
	if err := c.check(db, surplus); err != nil {
		return err
	}
	_, err = c.catchUp()
	return err
}

// firstCheck is check for the pass over all keys. It copies keys again whose state differs, since tracking does not report a
// change of the state alone.
func (c *comparison) firstCheck(db int, names []string) error {
	var stale []string
	err := c.inBatches(db, names, func(names []string, source []dumpedKey) error {
		err := c.checkBatch(db, names, source)
		for i, name := range names {
			for _, e := range source[i].state {
				c.state.count(e.State, 1)
			}
			if strings.HasPrefix(c.suspects[copyKey{db, name}], otherState) {
				stale = append(stale, name)
			}
		}
		return err
	})
	if err == nil {
		_, err = c.transfer(db, stale)
	}
	if err != nil {
		return err
	}
	return c.check(db, stale)
}

// check compares keys and updates suspects.
func (c *comparison) check(db int, names []string) error {
	return c.inBatches(db, names, func(names []string, source []dumpedKey) error { return c.checkBatch(db, names, source) })
}

func (c *comparison) checkBatch(db int, names []string, source []dumpedKey) error {
	target, err := c.to.dump(db, names)
	if err != nil {
		return err
	}
	if err := c.completeKept(db, source, target); err != nil {
		return err
	}
	for i, name := range names {
		what, err := c.difference(source[i], target[i])
		if err != nil {
			return err
		}
		if what == "" && source[i].payload != "" && target[i].payload != "" && c.existing != Keep {
			if state := c.state.keyDifference(name, source[i].state, target[i].state); state != "" {
				what = otherState + state
			}
		}
		if what != "" {
			c.suspects[copyKey{db, name}] = what
		} else {
			delete(c.suspects, copyKey{db, name})
		}
	}
	if len(c.suspects) > mostSuspects {
		return c.failure("at least ")
	}
	return nil
}

// completeKept adds the source's state to kept keys that have the source's value and no state. A run that was interrupted
// after RESTORE leaves such keys, and Keep would never write them again.
func (c *comparison) completeKept(db int, source, target []dumpedKey) error {
	if c.existing != Keep || c.wasEmpty {
		return nil
	}
	var entries []redis.StateEntry
	for i, k := range source {
		if len(k.state) > 0 && len(target[i].state) == 0 && sameValue([]byte(k.payload), []byte(target[i].payload)) {
			entries = append(entries, k.state...)
		}
	}
	return c.state.copyKeyStates(db, entries)
}

// otherState precedes the name of the state in which a key differs.
const otherState = "has other "

// difference describes how a key differs on the target, or returns "".
func (c *comparison) difference(source, target dumpedKey) (string, error) {
	expiring := func(k dumpedKey) bool { return !k.expires.IsZero() && time.Until(k.expires) < ttlSlack }
	switch {
	case source.payload == "" && (target.payload == "" || expiring(target) || !c.wasEmpty):
		return "", nil
	case target.payload == "" && expiring(source):
		return "", nil
	case target.payload == "":
		return "is missing", nil
	case c.existing == Keep:
		return "", nil
	case source.payload == "":
		return "exists only on the target", nil
	case source.expires.IsZero() != target.expires.IsZero() || source.expires.Sub(target.expires).Abs() > ttlSlack:
		return "has another TTL", nil
	case sameValue([]byte(source.payload), []byte(target.payload)):
		return "", nil
	}
	if same, err := c.modules.same(source.payload, target.payload); same || err != nil {
		return "", err
	}
	return "has another value", nil
}

// settle rechecks the suspects, since a key may have changed between the two reads. It returns the number of keys that
// changed on the source in the last round.
func (c *comparison) settle() (changed int, err error) {
	for range settleRounds {
		time.Sleep(changeDelay)
		if changed, err = c.catchUp(); err != nil {
			return 0, err
		}
		byDatabase := map[int][]string{}
		for k := range c.suspects {
			byDatabase[k.db] = append(byDatabase[k.db], k.name)
		}
		for db, names := range byDatabase {
			if err := c.check(db, names); err != nil {
				return 0, err
			}
		}
		if changed == 0 && len(c.suspects) == 0 {
			break
		}
	}
	return changed, nil
}

func (c *comparison) failure(atLeast string) error {
	var examples []string
	for k, what := range c.suspects {
		if examples = append(examples, k.String()+" "+what); len(examples) == maxDifferences {
			break
		}
	}
	slices.Sort(examples)
	err := fmt.Errorf("the copy is incomplete: %s%d keys differ\n  %s", atLeast, len(c.suspects), strings.Join(examples, "\n  "))
	return errors.Join(err, c.firstError)
}
