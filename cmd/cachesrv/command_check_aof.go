// check aof: the files of an append-only file, from beginning to end.

package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/core/vfs"
	"github.com/cachesrv/cachesrv/engine/redis"
	"github.com/cachesrv/cachesrv/engine/redis/aof"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

func checkAOF() *cobra.Command {
	fix, yes, keys := false, false, keyFlags{}
	c := &cobra.Command{
		Use:   "aof MANIFEST|FILE",
		Short: "Validate an append-only file: its manifest, every record and every checksum",
		Long: "Validate an append-only file: all files listed in a manifest, or a single file.\n\n" +
			"With --fix, the file is truncated after the last complete record. A torn tail, which was never acknowledged, is removed\n" +
			"without confirmation. If records would be lost, the command asks first (scripts must pass --yes); make a copy beforehand.\n" +
			"Complete records with unsupported commands are never removed. Only the last file of a manifest can be truncated: a gap in\n" +
			"the middle cannot be repaired.",
		Example: "  cachesrv check aof /var/lib/cachesrv/appendonlydir/appendonly.aof.manifest\n  cachesrv check aof --fix appendonly.aof.3.incr.aof",
		Args:    oneFile("check aof"),
		RunE: func(c *cobra.Command, args []string) error {
			files, err := keys.files(filepath.Dir(args[0]))
			if err != nil {
				return err
			}
			k := logCheck{out: c.OutOrStdout(), fix: fix, files: files, judge: redis.NewFileCheck()}
			k.agreed = func(lost int64) bool { return yes || agrees(c, lost) }
			if strings.HasSuffix(args[0], ".manifest") {
				return k.manifest(args[0])
			}
			return k.file(args[0], true)
		},
	}
	keys = addKeyFlags(c, "", "the key, if the file is encrypted")
	c.Flags().BoolVar(&fix, "fix", false, "truncate the file after the last complete record")
	c.Flags().BoolVar(&yes, "yes", false, "with --fix: discard records without confirmation")
	return c
}

// logCheck is one check.
type logCheck struct {
	out    io.Writer
	fix    bool
	files  vfs.FS
	judge  *redis.FileCheck
	agreed func(lost int64) bool // so many bytes may go
}

// agrees asks; where nobody answers, that is a no.
func agrees(c *cobra.Command, lost int64) bool {
	fmt.Fprintf(c.OutOrStdout(), "  Truncate %d bytes and lose the records in them? [y/N] ", lost)
	var answer string
	_, _ = fmt.Fscanln(c.InOrStdin(), &answer)
	return strings.EqualFold(answer, "y") || strings.EqualFold(answer, "yes")
}

// manifest checks all files that a manifest lists.
func (k *logCheck) manifest(path string) error {
	dir, name := filepath.Dir(path), strings.TrimSuffix(filepath.Base(path), ".manifest")
	m, err := aof.LoadManifest(k.files, dir, name)
	if err != nil {
		return config.Cause(err)
	}
	fmt.Fprintf(k.out, "%s: ok, %d files in use and %d history files\n", path, len(m.Files())-len(m.History), len(m.History))
	files := m.Files()[:len(m.Files())-len(m.History)]
	last := len(files) - 1
	for last > 0 {
		if info, err := k.files.Stat(filepath.Join(dir, files[last].Name)); err != nil || info.Size() > 0 {
			break
		}
		last--
	}
	for i, f := range files {
		if err := k.file(filepath.Join(dir, f.Name), i >= last); err != nil {
			return err
		}
	}
	return nil
}

// file checks one; last: it may be cut.
func (k *logCheck) file(path string, last bool) error {
	flags := os.O_RDONLY
	if k.fix && last {
		flags = os.O_RDWR
	}
	f, err := k.files.Open(path, flags, 0)
	if err != nil {
		return fmt.Errorf("%s: %w", path, config.Cause(err))
	}
	defer f.Close()
	offset, err := k.preamble(f, path)
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	res, err := aof.VerifyCommands(f, path, offset, k.judge.Command, nil)
	if err != nil {
		return err
	}
	if _, err := f.ReadAt(make([]byte, 1), res.Size); res.Whole() && errors.Is(err, io.ErrUnexpectedEOF) { // an encrypted file, whose layer leaves a torn end out
		res.Damage, res.Torn = &aof.Damage{File: path, Offset: res.Size, Why: err.Error(), Short: true}, true
		return k.damaged(f, path, res, last)
	}
	if res.Whole() {
		fmt.Fprintf(k.out, "%s: ok\n", path)
		k.tell(res)
		return nil
	}
	return k.damaged(f, path, res, last)
}

// preamble checks the snapshot at the beginning of a file, and gives its length; 0 if there is none.
func (k *logCheck) preamble(f vfs.File, path string) (int64, error) {
	var magic [rdb.MagicBytes]byte
	if n, _ := f.ReadAt(magic[:], 0); !rdb.Begins(magic[:n]) {
		return 0, nil
	}
	size, err := f.Size()
	if err != nil {
		return 0, err
	}
	s, err := k.judge.Snapshots().Check(io.NewSectionReader(f, 0, size))
	if err != nil {
		return 0, err
	}
	fmt.Fprintf(k.out, "%s: begins with a snapshot of %d keys\n", path, s.Total())
	tellOdd(k.out, &s)
	return s.Bytes, nil
}

func (k *logCheck) tell(res *aof.Result) {
	fmt.Fprintf(k.out, "  %d bytes, %d records, %d checksums\n", res.Size, res.Records, res.Groups)
	if res.First != 0 {
		fmt.Fprintf(k.out, "  times from %s to %s\n", time.Unix(res.First, 0).UTC().Format(time.RFC3339), time.Unix(res.Last, 0).UTC().Format(time.RFC3339))
	}
}

var errDamagedLog = errors.New("the append-only file is damaged")

// damaged says what is wrong, and cuts it off if that is wanted.
func (k *logCheck) damaged(f vfs.File, path string, res *aof.Result, last bool) error {
	why := res.Damage
	verdict := "damaged"
	if res.Unknown {
		verdict = "unsupported command"
	}
	fmt.Fprintf(k.out, "%s: %s at offset %d: %s\n", path, verdict, why.Offset, why.Why)
	k.tell(res)
	lost := res.Size - res.Good
	if res.Unknown {
		fmt.Fprintf(k.out, "  The file is not damaged: this record and those after it are complete. A server that supports the command can load it.\n")
		return fmt.Errorf("the append-only file contains an unsupported command: %w", why)
	}
	kind := "a torn tail: all acknowledged writes are intact, and with aof-load-truncated yes the server truncates it at startup"
	if !res.Torn {
		kind = "more than a torn tail: it affects records that had been synced to disk"
	}
	fmt.Fprintf(k.out, "  valid up to offset %d, followed by %d bytes. This is %s.\n", res.Good, lost, kind)
	switch {
	case !k.fix:
		return fmt.Errorf("%w: use --fix to truncate it", errDamagedLog)
	case !last:
		return fmt.Errorf("%w: it is not the last file, so nothing was truncated", errDamagedLog)
	case !res.Torn && res.Good == 0:
		return fmt.Errorf("%w: no record is readable, so it may not be an append-only file; nothing was truncated", errDamagedLog)
	case !res.Torn && !k.agreed(lost):
		return fmt.Errorf("%w: nothing was truncated, because records would be lost. Pass --yes to discard them", errDamagedLog)
	}
	if err := errors.Join(f.Truncate(res.Good), f.Sync()); err != nil {
		return err
	}
	fmt.Fprintf(k.out, "  truncated at offset %d\n", res.Good)
	return nil
}
