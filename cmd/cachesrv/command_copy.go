// The sub-command copy: all data of one Redis server or cluster into another, with ordinary commands only.

package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/spf13/cobra"

	"github.com/cachesrv/cachesrv/engine"
)

// The values of --existing.
const (
	existingRefuse  = "refuse"
	existingKeep    = "keep"
	existingReplace = "replace"
)

// copyJob is one run of the command. It belongs to one goroutine.
type copyJob struct {
	from, to *copyEndpoint
	existing string
	out      io.Writer
	reported time.Time // when progress was printed last

	changes    *changeFeed         // nil if changes on the source are not followed
	used       keyspace            // the databases in which the source has had keys; some may be empty by now
	wasEmpty   bool                // the target had no keys at the start
	written    map[uint64]struct{} // with --existing=replace on a target that had keys: the only ones that may be deleted there
	evictions  int64               // the target's counter at the start
	batch      int                 // keys per round trip, adapted to the size of their values
	state      stateCopy
	copied     int64
	kept       int64
	firstError error // the first key that the target has rejected
}

func copyCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "copy FROM TO",
		Short: "Copy all keys and their state from one running Redis server or cluster to another, and compare the two",
		Long: `Copy all databases, with their TTLs, and all other state, such as functions, indexes and tags, from one running Redis server or
cluster to another. Keys are read with SCAN and DUMP, so this also works where replication is blocked, as on ElastiCache. Users and
settings are not copied.

FROM and TO are host:port or redis://user:password@host:port (rediss:// for TLS); of a cluster, name any node. The passwords can
also be given in CACHESRV_FROM_PASSWORD and CACHESRV_TO_PASSWORD.

Keys that change during the copy are copied again if the source allows CLIENT TRACKING. With --follow that goes on until you press
Enter: stop the writers, press Enter, and start them on the target. At the end every key is compared by value and TTL, and so is
the state. The exit status is 0 only if nothing is missing or different. State that the source cannot show or the target cannot
take is named, and is an error unless you pass --allow-loss.`,
		Example: `  cachesrv copy old.example.com:6379 127.0.0.1:6379
  cachesrv copy --follow rediss://app@old.example.com:6379 127.0.0.1:6379`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 2 {
				return fmt.Errorf("copy takes two addresses, FROM and TO, not %d", len(args))
			}
			return nil
		},
	}
	j := &copyJob{batch: 1, used: keyspace{}}
	var secure secureFlags
	flags := c.Flags()
	flags.StringVar(&j.existing, "existing", existingRefuse, "if the target has keys: refuse to start, keep its values, or replace them")
	follow := flags.Bool("follow", false, "keep copying changes until Enter is pressed")
	flags.BoolVar(&j.state.allowLoss, "allow-loss", false, allowLossHelp)
	secure.add(flags)
	c.RunE = func(c *cobra.Command, args []string) (err error) {
		switch {
		case !slices.Contains([]string{existingRefuse, existingKeep, existingReplace}, j.existing):
			return fmt.Errorf("--existing is refuse, keep or replace, not %q", j.existing)
		case *follow && j.existing == existingKeep:
			return errors.New("--follow overwrites keys on the target, so it cannot be combined with --existing=keep")
		}
		if j.from, err = openCopyEndpoint("FROM", args[0], secure); err != nil {
			return err
		}
		defer j.from.close()
		if j.to, err = openCopyEndpoint("TO", args[1], secure); err != nil {
			return err
		}
		defer j.to.close()
		ctx, stop := signal.NotifyContext(c.Context(), os.Interrupt, syscall.SIGTERM)
		defer stop()
		context.AfterFunc(ctx, stop) // a second signal ends the command at once
		j.out, j.reported = c.OutOrStdout(), time.Now()
		j.state.from, j.state.to, j.state.existing, j.state.say = j.from, j.to, j.existing, j.say
		return j.run(ctx, *follow, c.InOrStdin())
	}
	return c
}

var errCopyStopped = errors.New("interrupted; the source is unchanged, and the target may have only a part of the data")

func (j *copyJob) say(format string, args ...any) { fmt.Fprintf(j.out, format+"\n", args...) }

// progress prints a line every few seconds.
func (j *copyJob) progress(doing string, done, total int64) {
	if time.Since(j.reported) >= 2*time.Second {
		j.reported = time.Now()
		j.say("%s: %d of about %d keys", doing, done, total)
	}
}

func (j *copyJob) run(ctx context.Context, follow bool, in io.Reader) error {
	if err := j.check(); err != nil {
		return err
	}
	if j.existing != existingKeep {
		var err error
		if j.changes, err = openChangeFeed(j.from); err == nil {
			defer j.changes.close()
		} else if follow {
			return fmt.Errorf("--follow needs CLIENT TRACKING on the source: %w", err)
		} else {
			j.say("Keys that change during the copy will not be copied again: %v", err)
		}
	}
	if err := j.state.begin(ctx); err != nil {
		return err
	}
	if err := j.copyKeys(ctx); err != nil {
		return err
	}
	if follow {
		if err := j.follow(ctx, in); err != nil {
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
	if j.wasEmpty = target.total() == 0; !j.wasEmpty && j.existing == existingRefuse {
		return fmt.Errorf("the target has %d keys: empty it, or choose --existing=keep or --existing=replace", target.total())
	}
	if !j.wasEmpty && j.existing == existingReplace {
		j.written = map[uint64]struct{}{}
	}
	for _, db := range source.databases() {
		if err := j.to.use(db); err != nil {
			return fmt.Errorf("the source uses database %d: start the target with databases (in a cluster: cluster-databases) above that (%w)", db, err)
		}
	}
	j.evictions, err = j.to.counter("stats", "evicted_keys")
	return err
}

// survey counts the source's keys, and remembers which databases it uses.
func (j *copyJob) survey() (keyspace, error) {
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
	j.say("Copying %d keys in %d databases.", source.total(), len(source))
	var seen int64
	err = j.from.scan(ctx, source.databases(), func(db int, names []string) error {
		if _, err := j.transfer(db, names); err != nil {
			return err
		}
		seen += int64(len(names))
		j.progress("copying", seen, source.total())
		_, err := j.catchUp()
		return err
	})
	if err == nil && j.kept > 0 {
		j.say("Copied %d keys; %d existed on the target and were kept.", j.copied, j.kept)
	} else if err == nil {
		j.say("Copied %d keys.", j.copied)
	}
	return err
}

// follow copies changes until the user presses Enter.
func (j *copyJob) follow(ctx context.Context, in io.Reader) error {
	j.say("Following changes. Stop the writers of the source, then press Enter.")
	entered := make(chan struct{})
	engine.Go("terminal", hclog.Default(), func() { // ends with the process, since a terminal read cannot be interrupted
		_, _ = bufio.NewReader(in).ReadString('\n')
		close(entered)
	})
	for {
		select {
		case <-entered:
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
