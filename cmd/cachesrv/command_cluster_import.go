// The subcommand cluster import: online migration of another cluster's data.

package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/spf13/cobra"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/redis"
)

// importTimeout is the read timeout for a source node, which sends nothing until it has written its snapshot.
const importTimeout = 10 * time.Minute

// cutoverAttempts is how often writes are paused before work in progress on the old cluster counts as lost.
const cutoverAttempts = 10

// clusterImport is a running import, with one goroutine for each source primary.
type clusterImport struct {
	from, to        *clusterFlags
	out             io.Writer
	transientErrors redis.Passing
	nodes           []*clusterNode         // of the target cluster
	owners          [core.SlotCount]string // their addresses
	shards          []*importShard
	pause           time.Duration
	check           int
	state           stateCopy

	running sync.WaitGroup
	failed  chan error // of a shard; one element

	mu   sync.Mutex // guards ends
	ends []func()
}

func clusterImportCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "import address",
		Short: "Import the data of a running Redis Cluster, and replicate its changes until cutover",
		Long: `Import the data of a running Redis Cluster. address is any of its nodes; --addr is any node of the new cluster, which may have
a different number of primaries. The old cluster keeps serving its clients during the import.

All data is copied, then changes are replicated. When you press Enter, or immediately with --finish, writes to the old cluster are paused, the
last changes are copied, and the two clusters are compared. Then switch your clients to the new cluster.

State such as functions, indexes and tags is copied too. What cannot be copied is named, and is an error unless you pass --allow-loss.`,
		Example: `  cachesrv cluster import 10.0.0.1:6379 --addr=10.0.1.1:6379`,
		Args:    oneAddress,
	}
	i := &clusterImport{from: &clusterFlags{}, to: addClusterFlags(c, true), failed: make(chan error, 1)}
	flags := c.Flags()
	flags.StringVar(&i.from.user, "from-user", "", "user of the old cluster")
	flags.StringVar(&i.from.password, "from-password", "", "password of the old cluster")
	fromTLS := flags.Bool("from-tls", false, "connect to the old cluster with TLS")
	flags.DurationVar(&i.pause, "pause", time.Minute, "how long writes to the old cluster are paused for the cutover")
	flags.IntVar(&i.check, "check", 1000, "number of keys whose values are compared; all key names are compared")
	finish := flags.Bool("finish", false, "cut over as soon as all data is copied")
	flags.BoolVar(&i.state.allowLoss, "allow-loss", false, allowLossHelp)
	i.state.existing, i.state.say = existingReplace, i.say
	c.RunE = func(c *cobra.Command, args []string) error {
		i.out = c.OutOrStdout()
		i.from.secure = i.to.secure
		i.from.secure.on = *fromTLS
		ctx, stop := signal.NotifyContext(c.Context(), os.Interrupt, syscall.SIGTERM)
		defer stop()
		context.AfterFunc(ctx, stop) // a second signal ends the command at once
		return i.run(ctx, args[0], *finish, c.InOrStdin())
	}
	return c
}

func (i *clusterImport) say(format string, args ...any) { fmt.Fprintf(i.out, format+"\n", args...) }

func (i *clusterImport) start(name string, f func()) {
	i.running.Add(1)
	engine.Go(name, hclog.Default(), func() {
		defer i.running.Done()
		f()
	})
}

// onEnd registers a function that closes a resource at the end, to unblock its users.
func (i *clusterImport) onEnd(f func()) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.ends = append(i.ends, f)
}

var errImportStopped = errors.New("interrupted; the old cluster is unchanged, and the new one has only part of the data")

func (i *clusterImport) run(ctx context.Context, from string, finish bool, in io.Reader) error {
	if err := i.plan(from); err != nil {
		return err
	}
	if err := i.withState(func() error { return i.state.begin(ctx) }); err != nil {
		return err
	}
	defer i.running.Wait()
	defer func() {
		i.mu.Lock()
		defer i.mu.Unlock()
		for _, f := range i.ends {
			f()
		}
	}()
	for _, s := range i.shards {
		i.start("import from "+s.node.address, func() {
			err := engine.Catch("import", hclog.Default(), s.run)
			select {
			case i.failed <- fmt.Errorf("%s: %w", s.node.address, err):
			default:
			}
		})
	}
	if err := i.await(ctx, "copying", func() bool { return i.all(func(s *importShard) bool { return s.follow.Load() }) }); err != nil {
		return err
	}
	i.say("All data has been copied. Replicating changes.")
	if !finish {
		i.say("Press Enter to cut over.")
		entered := make(chan struct{})
		// ends with the process, since a terminal read cannot be interrupted
		engine.Go("terminal", hclog.Default(), func() {
			_, _ = bufio.NewReader(in).ReadString('\n')
			close(entered)
		})
		if err := i.await(ctx, "", func() bool {
			select {
			case <-entered:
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
		time.Sleep(changeDelay)
	}
}

// plan fetches the slot owners of both clusters.
func (i *clusterImport) plan(from string) error {
	old, err := i.from.open(i.out, from)
	if err != nil {
		return err
	}
	defer old.link.close()
	fresh, err := i.to.open(i.out, i.to.addr)
	if err != nil {
		return err
	}
	defer fresh.link.close()
	i.transientErrors, i.nodes = redis.NewPassing(), fresh.nodes
	highest := 0 // of the databases in use
	for _, n := range old.nodes {
		if !n.primary || len(n.slots) == 0 { // a failed primary may still be listed
			continue
		}
		has, err := old.keyspaceAt(n.address)
		if err != nil {
			return err
		}
		for db := range has {
			highest = max(highest, db)
		}
	}
	for _, n := range fresh.nodes {
		for _, slot := range n.slots {
			i.owners[slot] = n.address
		}
		if !n.primary {
			continue
		}
		has, err := fresh.keyspaceAt(n.address)
		if err != nil {
			return err
		}
		if has.total() > 0 {
			return fmt.Errorf("%s has data, but the target cluster must be empty: send FLUSHALL to each of its primaries to empty it", n.address)
		}
		if _, err := fresh.at(n.address, "SELECT", strconv.Itoa(highest)); err != nil {
			return fmt.Errorf("the old cluster uses database %d: start %s with --cluster-databases=%d or more (%w)", highest, n.address, highest+1, err)
		}
	}
	for slot, owner := range i.owners {
		if owner == "" {
			return fmt.Errorf("slot %d is unassigned in the new cluster: run cachesrv cluster status for details", slot)
		}
	}
	for _, n := range old.nodes {
		if !n.primary || len(n.slots) == 0 {
			continue
		}
		if i.owners[n.slots[0]] == n.address {
			return errors.New("both addresses belong to the same cluster")
		}
		i.say("%s: %d slots", n.address, len(n.slots))
		i.shards = append(i.shards, &importShard{c: i, node: n, to: map[string]*pipeline{}})
	}
	if len(i.shards) == 0 {
		return fmt.Errorf("%s: no node of this cluster serves any slots", from)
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

// await waits for a condition, and prints the progress periodically.
func (i *clusterImport) await(ctx context.Context, doing string, is func() bool) error {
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
		if doing != "" && time.Since(told) > 2*time.Second {
			told = time.Now()
			keys, total := int64(0), int64(0)
			for _, s := range i.shards {
				keys, total = keys+s.keys.Load(), total+s.total.Load()
			}
			i.say("%s: %d of about %d keys", doing, keys, total)
		}
	}
	return nil
}

// cutOver pauses writes on the source cluster, copies the remaining changes, and verifies the result. See finish for patient.
func (i *clusterImport) cutOver(ctx context.Context, patient bool) error {
	ends := make(map[*importShard]uint64, len(i.shards))
	until := time.Now().Add(i.pause)
	var old []*clusterLink
	defer func() {
		for _, l := range old {
			l.close()
		}
	}()
	goBack := func(err error) error {
		for _, l := range old {
			_, _ = l.do("CLIENT", "UNPAUSE")
		}
		return fmt.Errorf("%w\nWrites to the old cluster continue", err)
	}
	for _, s := range i.shards {
		l, err := i.from.dial(s.node.address)
		if err != nil {
			return goBack(err)
		}
		old = append(old, l)
		if _, err := l.do("CLIENT", "PAUSE", strconv.FormatInt(i.pause.Milliseconds(), 10), "WRITE"); err != nil {
			return goBack(err)
		}
	}
	for n, s := range i.shards {
		info, err := old[n].text("INFO", "replication")
		if err != nil {
			return goBack(err)
		}
		_, rest, _ := strings.Cut(info, "master_repl_offset:")
		digits, _, _ := strings.Cut(rest, "\r\n")
		if ends[s], err = strconv.ParseUint(digits, 10, 64); err != nil {
			return goBack(fmt.Errorf("%s did not report its replication offset", s.node.address))
		}
	}
	if err := i.await(ctx, "", func() bool { return i.all(func(s *importShard) bool { return s.offset.Load() >= ends[s] }) }); err != nil {
		return goBack(err)
	}
	i.say("Writes to the old cluster are paused until %s. Comparing the two clusters.", until.Format(time.TimeOnly))
	if err := i.withState(func() error { return i.finish(ctx, old, patient) }); err != nil {
		return goBack(err)
	}
	if time.Now().After(until) {
		return errors.New("the comparison outlasted the write pause, so there may be new writes: start again with a longer --pause or a smaller --check")
	}
	same := "the same data"
	if len(i.state.lost) > 0 {
		same = "the same keys, but not the same state"
	}
	i.say("Both have %s. Switch your clients to the new cluster now: writes to the old one after %s are not copied.", same, until.Format(time.TimeOnly))
	return nil
}
