// The sub-command restore: a data directory as of an earlier moment.

package main

import (
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/cachesrv/cachesrv/engine/redis/rewind"
)

// rewindFlags are those of restore.
type rewindFlags struct {
	dir, out, to, offset, command string
	list                          bool
	names                         rewind.Names
	key                           keyFlags
}

func restoreCommand() *cobra.Command {
	f := &rewindFlags{names: rewind.Usual()}
	c := &cobra.Command{
		Use:   "restore",
		Short: "Restore a data directory to a point in time from an append-only file",
		Long: `Create a data directory at an earlier point in time from the append-only file of another directory. The source directory is
only read, and a server may be running on it.

You can restore back to the last AOF rewrite, or further with aof-history-seconds, which keeps the files that rewrites
replace. Restoring by time requires that aof-timestamp-enabled or aof-history-seconds was set when the log was written.`,
		Example: `  cachesrv restore --dir=/var/lib/cachesrv --list
  cachesrv restore --dir=/var/lib/cachesrv --out=/var/lib/cachesrv-before --to=2026-11-23T10:15:30Z
  cachesrv restore --dir=/var/lib/cachesrv --out=/var/lib/cachesrv-before --before-command=FLUSHALL`,
		Args: noArguments,
		RunE: func(c *cobra.Command, _ []string) error { return f.run(c) },
	}
	flags := c.Flags()
	flags.StringVar(&f.dir, "dir", "", "data directory to read")
	flags.StringVar(&f.out, "out", "", "data directory to create; it must not exist or be empty")
	flags.StringVar(&f.to, "to", "", "time: 2026-11-23T10:15:30Z, 2026-11-23 10:15:30 (local time), seconds since 1970, or latest")
	flags.StringVar(&f.offset, "at-offset", "", "FILE:OFFSET in an incremental AOF file; a record that spans the offset is excluded")
	flags.StringVar(&f.command, "before-command", "", "restore to the last point before this command, optionally with its first arguments")
	flags.BoolVar(&f.list, "list", false, "list the available restore points")
	flags.StringVar(&f.names.LogDir, "appenddirname", f.names.LogDir, "directory of the append-only file in the data directory")
	flags.StringVar(&f.names.Log, "appendfilename", f.names.Log, "name of the append-only file")
	flags.StringVar(&f.names.Snapshot, "dbfilename", f.names.Snapshot, "name of the snapshot")
	f.key = addKeyFlags(c, "encryption-", "the key, if the data is encrypted; the new directory is then encrypted too")
	c.MarkFlagsMutuallyExclusive("to", "at-offset", "before-command", "list")
	return c
}

func (f *rewindFlags) run(c *cobra.Command) error {
	if f.dir == "" {
		return errors.New("--dir is required: the data directory to read")
	}
	files, err := f.key.files(f.dir)
	if err != nil {
		return err
	}
	moment, err := f.moment()
	if err != nil {
		return err
	}
	a, err := rewind.Open(files, f.dir, f.names)
	if err != nil {
		return err
	}
	if f.list {
		fmt.Fprint(c.OutOrStdout(), a.Describe())
		return nil
	}
	plan, err := a.Plan(moment, time.Now())
	if err != nil {
		return err
	}
	p := newProgress(c.ErrOrStderr())
	p.begin("writing " + f.out)
	done, total := int64(0), plan.Bytes()
	err = plan.Write(files, f.out, func(n int) {
		done += int64(n)
		p.at(done, total)
	})
	p.end()
	if err != nil {
		return err
	}
	f.tell(c, plan)
	return nil
}

func (f *rewindFlags) moment() (rewind.Moment, error) {
	if f.list {
		return rewind.Moment{}, nil
	}
	if f.out == "" {
		return rewind.Moment{}, errors.New("--out is required: the data directory to create")
	}
	switch {
	case f.to != "":
		return rewind.AtTime(f.to)
	case f.offset != "":
		return rewind.AtOffset(f.offset)
	case f.command != "":
		return rewind.Before(f.command)
	}
	return rewind.Moment{}, errors.New("specify a restore point with --to, --at-offset or --before-command (--list shows what is available)")
}

// tell says what was done, and how a server starts with it.
func (f *rewindFlags) tell(c *cobra.Command, p *rewind.Plan) {
	out := c.OutOrStdout()
	for _, note := range p.Notes {
		fmt.Fprintln(out, "note:", note)
	}
	if p.Snapshot != nil {
		fmt.Fprintf(out, "%s holds the snapshot, as of %s\n", f.out, rewind.Text(p.Snapshot.At))
		return
	}
	fmt.Fprintf(out, "%s holds ", f.out)
	if p.Base != nil {
		fmt.Fprintf(out, "the base as of %s and ", rewind.Text(p.Base.At))
	}
	fmt.Fprintf(out, "%d records", p.Records)
	if p.Last > 0 {
		fmt.Fprintf(out, ", the last from %s", rewind.Text(p.Last))
	}
	fmt.Fprintf(out, "; %d later records are left out\n", p.Left)
	if n := len(p.Incrs); n > 0 {
		fmt.Fprintf(out, "cut at offset %d of %s\n", p.Cut, p.Incrs[n-1])
	}
	if p.Torn > 0 {
		fmt.Fprintf(out, "the last %d bytes of the log were torn and are left out\n", p.Torn)
	}
	fmt.Fprintf(out, "start a server with --dir=%s --appendonly=yes\n", f.out)
}
