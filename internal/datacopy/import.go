// Import: online migration of another cluster's data.

package datacopy

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/redis"
	"github.com/cachesrv/cachesrv/internal/client"
)

// importTimeout is the read timeout for a source node, which sends nothing until it has written its snapshot.
const importTimeout = 10 * time.Minute

// cutoverAttempts is how often writes are paused before work in progress on the old cluster counts as lost.
const cutoverAttempts = 10

// ImportOptions describe an import.
type ImportOptions struct {
	From, To  Server
	Pause     time.Duration   // how long writes to the source are paused for the cutover
	Check     int             // the number of keys whose values are compared; all key names are
	AllowLoss bool            // succeed even if state such as indexes or tags cannot be copied
	Cutover   <-chan struct{} // if set, changes are replicated until it is closed
	Progress  Progress

	// FlushTarget deletes all keys of the target first. It is the way to repeat an interrupted import, whose keys may
	// be stale. Without it, a target that has keys is refused.
	FlushTarget bool
}

// Import copies a running cluster, replicates its changes, pauses its writes and compares the two clusters. If it fails
// or is canceled, it ends the pause.
func Import(ctx context.Context, o ImportOptions) (Result, error) {
	i := &clusterImport{ImportOptions: o, failed: make(chan error, 1), state: stateCopy{existing: Replace, allowLoss: o.AllowLoss, progress: o.Progress}}
	err := i.run(ctx)
	return Result{Keys: i.compared, Lost: i.state.lost, PausedUntil: i.pausedUntil}, interrupted(ctx, err, errImportStopped)
}

// clusterImport is a running import, with one goroutine for each source primary.
type clusterImport struct {
	ImportOptions
	transientErrors redis.Passing
	nodes           []*client.Node         // of the target cluster
	owners          [core.SlotCount]string // their addresses
	shards          []*importShard
	state           stateCopy
	compared        int64
	pausedUntil     time.Time

	running sync.WaitGroup
	failed  chan error // of a shard; one element
}

func (i *clusterImport) start(name string, f func()) {
	i.running.Add(1)
	engine.Go(name, hclog.Default(), func() {
		defer i.running.Done()
		f()
	})
}

var errImportStopped = errors.New("interrupted; the old cluster is unchanged, and the new one has only part of the data")

func (i *clusterImport) run(ctx context.Context) error {
	if err := i.plan(ctx); err != nil {
		return err
	}
	if i.FlushTarget {
		if err := i.flushTarget(ctx); err != nil {
			return err
		}
	}
	if err := i.withState(ctx, func() error { return i.state.begin(ctx) }); err != nil {
		return err
	}
	defer i.running.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	for _, s := range i.shards {
		i.start("import from "+s.node.Address, func() {
			err := engine.Catch("import", hclog.Default(), func() error { return s.run(ctx) })
			select {
			case i.failed <- fmt.Errorf("%s: %w", s.node.Address, err):
			default:
			}
		})
	}
	if err := i.await(ctx, Copying, func() bool { return i.all(func(s *importShard) bool { return s.follow.Load() }) }); err != nil {
		return err
	}
	i.Progress.report(Following, "All data has been copied. Replicating changes.")
	if i.Cutover != nil {
		if err := i.await(ctx, "", func() bool {
			select {
			case <-i.Cutover:
				return true
			default:
				return false
			}
		}); err != nil {
			return err
		}
	}
	for attempt := 1; ; attempt++ {
		if err := i.cutOver(ctx, attempt < cutoverAttempts); !errors.Is(err, errImportBusy) {
			return err
		}
		if err := client.Sleep(ctx, changeDelay); err != nil {
			return err
		}
	}
}

// plan fetches the slot owners of both clusters.
func (i *clusterImport) plan(ctx context.Context) error {
	old, err := i.From.Client.Nodes(ctx, i.From.Address)
	if err != nil {
		return err
	}
	if i.nodes, err = i.To.Client.Nodes(ctx, i.To.Address); err != nil {
		return err
	}
	i.transientErrors = redis.NewPassing()
	highest := 0 // of the databases in use
	for _, n := range old {
		if !n.Primary || len(n.Slots) == 0 { // a failed primary may still be listed
			continue
		}
		has, err := i.From.Client.Keyspace(ctx, n.Address)
		if err != nil {
			return err
		}
		for db := range has {
			highest = max(highest, db)
		}
	}
	for _, n := range i.nodes {
		for _, slot := range n.Slots {
			i.owners[slot] = n.Address
		}
		if !n.Primary {
			continue
		}
		has, err := i.To.Client.Keyspace(ctx, n.Address)
		if err != nil {
			return err
		}
		if has.Total() > 0 && !i.FlushTarget {
			return fmt.Errorf("%s has data, but the target cluster must be empty: send FLUSHALL to each of its primaries to empty it", n.Address)
		}
		if _, err := i.To.Client.Do(ctx, n.Address, "SELECT", strconv.Itoa(highest)); err != nil {
			return fmt.Errorf("the old cluster uses database %d: start %s with --cluster-databases=%d or more (%w)", highest, n.Address, highest+1, err)
		}
	}
	for slot, owner := range i.owners {
		if owner == "" {
			return fmt.Errorf("slot %d is unassigned in the new cluster: run cachesrv cluster status for details", slot)
		}
	}
	for _, n := range old {
		if !n.Primary || len(n.Slots) == 0 {
			continue
		}
		if slices.ContainsFunc(i.nodes, func(t *client.Node) bool { return t.ID == n.ID || t.Address == n.Address && len(t.Slots) > 0 }) {
			return errors.New("both addresses belong to the same cluster")
		}
		i.Progress.report(Started, "%s: %d slots", n.Address, len(n.Slots))
		i.shards = append(i.shards, &importShard{c: i, node: n, to: map[string]*pipeline{}})
	}
	if len(i.shards) == 0 {
		return fmt.Errorf("%s: no node of this cluster serves any slots", i.From.Address)
	}
	return nil
}

// flushTarget empties the target. plan has made sure that it is not the source.
func (i *clusterImport) flushTarget(ctx context.Context) error {
	for _, n := range i.nodes {
		if n.Primary {
			if _, err := i.To.Client.Do(ctx, n.Address, "FLUSHALL"); err != nil {
				return err
			}
		}
	}
	return nil
}

func (i *clusterImport) all(is func(*importShard) bool) bool {
	for _, s := range i.shards {
		if !is(s) {
			return false
		}
	}
	return true
}

// await waits for a condition, and reports the progress periodically.
func (i *clusterImport) await(ctx context.Context, doing Step, is func() bool) error {
	tick, told := time.NewTicker(10*time.Millisecond), time.Now()
	defer tick.Stop()
	for !is() {
		select {
		case err := <-i.failed:
			return err
		case <-ctx.Done():
			return errImportStopped
		case <-tick.C:
		}
		if doing != "" && time.Since(told) > countInterval {
			told = time.Now()
			keys, total := int64(0), int64(0)
			for _, s := range i.shards {
				keys, total = keys+s.keys.Load(), total+s.total.Load()
			}
			i.Progress.reportCount(doing, keys, total)
		}
	}
	return nil
}

// cutOver pauses writes on the source cluster, copies the remaining changes, and verifies the result. See finish for patient.
func (i *clusterImport) cutOver(ctx context.Context, patient bool) error {
	ends := make(map[*importShard]uint64, len(i.shards))
	until := time.Now().Add(i.Pause)
	var old []*client.Conn
	defer func() {
		for _, l := range old {
			l.Close()
		}
	}()
	goBack := func(err error) error {
		for _, l := range old {
			_, _ = l.Do("CLIENT", "UNPAUSE")
		}
		return fmt.Errorf("%w\nWrites to the old cluster continue", interrupted(ctx, err, errImportStopped))
	}
	for _, s := range i.shards {
		// The connection outlives the context, to end the pause.
		l, err := i.From.Client.Dial(context.WithoutCancel(ctx), s.node.Address)
		if err != nil {
			return goBack(err)
		}
		old = append(old, l)
		if _, err := l.Do("CLIENT", "PAUSE", strconv.FormatInt(i.Pause.Milliseconds(), 10), "WRITE"); err != nil {
			return goBack(err)
		}
	}
	for n, s := range i.shards {
		info, err := old[n].Text("INFO", "replication")
		if err != nil {
			return goBack(err)
		}
		_, rest, _ := strings.Cut(info, "master_repl_offset:")
		digits, _, _ := strings.Cut(rest, "\r\n")
		if ends[s], err = strconv.ParseUint(digits, 10, 64); err != nil {
			return goBack(fmt.Errorf("%s did not report its replication offset", s.node.Address))
		}
	}
	if err := i.await(ctx, "", func() bool { return i.all(func(s *importShard) bool { return s.offset.Load() >= ends[s] }) }); err != nil {
		return goBack(err)
	}
	i.Progress.report(Paused, "Writes to the old cluster are paused until %s. Comparing the two clusters.", until.Format(time.TimeOnly))
	if err := i.withState(ctx, func() error { return i.finish(ctx, old, patient) }); err != nil {
		return goBack(err)
	}
	if time.Now().After(until) {
		return errors.New("the comparison outlasted the write pause, so there may be new writes: start again with a longer --pause or a smaller --check")
	}
	same := "the same data"
	if len(i.state.lost) > 0 {
		same = "the same keys, but not the same state"
	}
	i.pausedUntil = until
	i.Progress.report(Finished, "Both have %s. Switch your clients to the new cluster now: writes to the old one after %s are not copied.", same, until.Format(time.TimeOnly))
	return nil
}
