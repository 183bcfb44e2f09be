// Copy: all data of one Redis server or cluster into another, with ordinary commands only.

package datacopy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/cachesrv/cachesrv/internal/client"
)

// Existing says what to do if the target has keys.
type Existing string

const (
	Refuse  Existing = "refuse"  // to start
	Keep    Existing = "keep"    // the target's values
	Replace Existing = "replace" // them with the source's
)

// CopyOptions describe a copy.
type CopyOptions struct {
	From, To  Server
	Existing  Existing        // "": Refuse
	AllowLoss bool            // succeed even if state such as indexes or tags cannot be copied
	Follow    <-chan struct{} // if set, changes are copied until it is closed
	Progress  Progress
}

// Copy copies all databases and all other state, and compares the two sides. To resume an interrupted copy, repeat it
// with Replace, or with Keep if it began so. That does not delete keys which the source has lost in between.
func Copy(ctx context.Context, o CopyOptions) (Result, error) {
	j := &copyJob{Progress: o.Progress, existing: cmp.Or(o.Existing, Refuse), batch: 1, used: client.Keyspace{}, reported: time.Now()}
	err := j.start(ctx, o)
	return Result{Keys: j.compared, Lost: j.state.lost}, interrupted(ctx, err, errCopyStopped)
}

func (j *copyJob) start(ctx context.Context, o CopyOptions) (err error) {
	switch {
	case !slices.Contains([]Existing{Refuse, Keep, Replace}, j.existing):
		return fmt.Errorf("--existing is refuse, keep or replace, not %q", j.existing)
	case o.Follow != nil && j.existing == Keep:
		return errors.New("--follow overwrites keys on the target, so it cannot be combined with --existing=keep")
	}
	if j.from, err = openEndpoint(ctx, "FROM", o.From); err != nil {
		return err
	}
	defer j.from.close()
	if j.to, err = openEndpoint(ctx, "TO", o.To); err != nil {
		return err
	}
	defer j.to.close()
	j.state = stateCopy{from: j.from, to: j.to, existing: j.existing, allowLoss: o.AllowLoss, progress: o.Progress}
	return j.run(ctx, o.Follow)
}

// copyJob is one call of Copy. It belongs to one goroutine.
type copyJob struct {
	Progress
	from, to *endpoint
	existing Existing
	reported time.Time // when progress was last reported

	changes    *changeFeed         // nil if changes on the source are not followed
	used       client.Keyspace     // the databases in which the source has had keys; some may be empty by now
	wasEmpty   bool                // the target had no keys at the start
	written    map[uint64]struct{} // with --existing=replace on a target that had keys: the only ones that may be deleted there
	evictions  int64               // the target's counter at the start
	batch      int                 // keys per round trip, adapted to the size of their values
	state      stateCopy
	copied     int64
	kept       int64
	compared   int64
	firstError error // the first key that the target has rejected
}

var errCopyStopped = errors.New("interrupted; the source is unchanged, and the target may have only a part of the data")

// count reports a key count every few seconds.
func (j *copyJob) count(step Step, done, total int64) {
	if time.Since(j.reported) >= countInterval {
		j.reported = time.Now()
		j.reportCount(step, done, total)
	}
}

func (j *copyJob) run(ctx context.Context, follow <-chan struct{}) error {
	if err := j.check(); err != nil {
		return err
	}
	if j.existing != Keep {
		var err error
		if j.changes, err = openChangeFeed(ctx, j.from); err == nil {
			defer j.changes.close()
		} else if follow != nil {
			return fmt.Errorf("--follow needs CLIENT TRACKING on the source: %w", err)
		} else {
			j.report(Warning, "Keys that change during the copy will not be copied again: %v", err)
		}
	}
	if err := j.state.begin(ctx); err != nil {
		return err
	}
	if err := j.copyKeys(ctx); err != nil {
		return err
	}
	if follow != nil {
		if err := j.follow(ctx, follow); err != nil {
			return err
		}
	}
	return j.compare(ctx)
}

// check validates both sides before anything is written.
func (j *copyJob) check() error {
	for _, id := range j.from.runIDs {
		if id != "" && slices.Contains(j.to.runIDs, id) {
			return errors.New("FROM and TO are the same server")
		}
	}
	source, err := j.from.keyspace()
	if err != nil {
		return err
	}
	target, err := j.to.keyspace()
	if err != nil {
		return err
	}
	if j.wasEmpty = target.Total() == 0; !j.wasEmpty && j.existing == Refuse {
		return fmt.Errorf("the target has %d keys: empty it, or choose --existing=keep or --existing=replace", target.Total())
	}
	if !j.wasEmpty && j.existing == Replace {
		j.written = map[uint64]struct{}{}
	}
	for _, db := range source.Databases() {
		if err := j.to.use(db); err != nil {
			return fmt.Errorf("the source uses database %d: start the target with databases (in a cluster: cluster-databases) above that (%w)", db, err)
		}
	}
	j.evictions, err = j.to.counter("stats", "evicted_keys")
	return err
}

// survey counts the source's keys, and remembers which databases it uses.
func (j *copyJob) survey() (client.Keyspace, error) {
	source, err := j.from.keyspace()
	maps.Copy(j.used, source)
	return source, err
}

// copyKeys is the one pass over all keys.
func (j *copyJob) copyKeys(ctx context.Context) error {
	source, err := j.survey()
	if err != nil {
		return err
	}
	j.report(Started, "Copying %d keys in %d databases.", source.Total(), len(source))
	var seen int64
	err = j.from.scan(ctx, source.Databases(), func(db int, names []string) error {
		if _, err := j.transfer(db, names); err != nil {
			return err
		}
		seen += int64(len(names))
		j.count(Copying, seen, source.Total())
		_, err := j.catchUp()
		return err
	})
	if err == nil && j.kept > 0 {
		j.report(Copied, "Copied %d keys; %d existed on the target and were kept.", j.copied, j.kept)
	} else if err == nil {
		j.report(Copied, "Copied %d keys.", j.copied)
	}
	return err
}

// follow copies changes until stop is closed.
func (j *copyJob) follow(ctx context.Context, stop <-chan struct{}) error {
	j.report(Following, "Following changes.")
	for {
		select {
		case <-stop:
			return nil
		case <-ctx.Done():
			return errCopyStopped
		case <-time.After(changeDelay):
		}
		if _, err := j.catchUp(); err != nil {
			return err
		}
	}
}
