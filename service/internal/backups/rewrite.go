//go:build linux

// Staging the initial data of a cache that cannot use a snapshot's files directly: they are external, or the shards or
// the encryption differ.

package backups

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/vfs"
	"github.com/cachesrv/cachesrv/core/vfs/crypt"
	"github.com/cachesrv/cachesrv/engine/redis"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
	"github.com/cachesrv/cachesrv/service/internal/datadir"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// StageData writes a directory with the data of each shard. It rejects a damaged snapshot.
func StageData(ctx context.Context, s *state.State, c *records.Cache, dir string) (err error) {
	if err := os.RemoveAll(dir); err != nil { // left by an interrupted attempt
		return err
	}
	defer func() {
		if err != nil {
			_ = os.RemoveAll(dir) // deleting the cache removes it too
		}
	}()
	if c.FromTime != nil {
		return restageMoment(ctx, s, c.FromTime, dir)
	}
	begin := *c
	begin.StagedData = dir
	var to []io.Writer
	var files []interface{ Sync() error }
	for _, sh := range c.Shards {
		at := begin.DataOf(sh)
		if err := os.MkdirAll(at, 0o700); err != nil {
			return err
		}
		in, err := s.DataFS(c, at)
		if err != nil {
			return err
		}
		out, err := in.Open(filepath.Join(at, datadir.DumpFile), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		if err != nil {
			return err
		}
		defer out.Close()
		to, files = append(to, out), append(files, out)
	}
	if err := distributeKeys(ctx, s, c, dir, redis.NewDealer(to, placeIn(c))); err != nil {
		return err
	}
	for _, f := range files {
		if err := f.Sync(); err != nil {
			return err
		}
	}
	return nil
}

// placeIn returns the function that assigns a key to a shard of a new cache.
func placeIn(c *records.Cache) func(*rdb.Record) (int, error) {
	if kind := c.Kind(); !kind.Slotted && !kind.Elastic { // it can have any database
		return func(*rdb.Record) (int, error) { return 0, nil }
	}
	var owners [core.SlotCount]int
	for i, sh := range c.Shards {
		for first, last := range records.SlotRanges(sh.Slots) {
			for slot := first; slot <= last; slot++ {
				owners[slot] = i
			}
		}
	}
	return func(rec *rdb.Record) (int, error) {
		if rec.DB != 0 {
			return 0, fmt.Errorf("database %d contains data, and cluster mode and serverless caches support only database 0", rec.DB)
		}
		return owners[core.Slot(rec.Key)], nil
	}
}

// distributeKeys reads all source files of a new cache into the files of its shards.
func distributeKeys(ctx context.Context, s *state.State, c *records.Cache, dir string, to *rdb.Dealer) error {
	for _, pass := range []func(io.Reader) error{to.Expect, to.Deal} {
		if err := readSources(ctx, s, c, dir, pass); err != nil {
			return err
		}
	}
	return to.Close()
}

// readSources calls f with each source file of a new cache.
func readSources(ctx context.Context, s *state.State, c *records.Cache, dir string, f func(io.Reader) error) error {
	read := func(name string, open func() (io.ReadCloser, error)) error {
		in, err := open()
		if err != nil {
			return err
		}
		defer in.Close()
		switch err := f(contextReader{ctx, in}); {
		case errors.As(err, new(*rdb.Damage)):
			return fmt.Errorf("%s is damaged: %w", name, err)
		case err != nil:
			return fmt.Errorf("%s cannot be read: %w", name, err)
		}
		return ctx.Err()
	}
	for _, name := range c.FromFiles {
		if err := read(name, func() (io.ReadCloser, error) { return openFile(ctx, s, name) }); err != nil {
			return err
		}
	}
	if c.FromSnapshot != "" {
		r := s.Snapshots().Rows[c.FromSnapshot]
		if r == nil {
			return state.SnapshotNotFound(c.FromSnapshot)
		}
		for _, sh := range r.Of.Shards {
			if err := read("node group "+sh.ID, func() (io.ReadCloser, error) { return openShard(s, r, sh.ID, filepath.Join(dir, "source")) }); err != nil {
				return err
			}
		}
	}
	if c.FromSnapshot == "" && len(c.FromFiles) == 0 {
		return errNoOrigin
	}
	return nil
}

var errNoOrigin = errors.New("the source of the initial data is no longer known") // fail rather than create an empty cache

// contextReader fails once its context is canceled.
type contextReader struct {
	ctx context.Context
	io.Reader
}

func (r contextReader) Read(b []byte) (int, error) {
	if err := r.ctx.Err(); err != nil {
		return 0, err
	}
	return r.Reader.Read(b)
}

// contextFS opens files whose reads fail once its context is canceled.
type contextFS struct {
	vfs.FS
	ctx context.Context
}

func (f contextFS) Open(name string, flags int, perm fs.FileMode) (vfs.File, error) {
	file, err := f.FS.Open(name, flags, perm)
	if err != nil {
		return nil, err
	}
	return contextFile{file, f.ctx}, nil
}

type contextFile struct {
	vfs.File
	ctx context.Context
}

func (f contextFile) Read(b []byte) (int, error) { return contextReader{f.ctx, f.File}.Read(b) }

func (f contextFile) ReadAt(b []byte, at int64) (int, error) {
	if err := f.ctx.Err(); err != nil {
		return 0, err
	}
	return f.File.ReadAt(b, at)
}

// openShard opens a snapshot's file of one shard. An encrypted file and its key ring need a directory of their own,
// which is created at aside.
func openShard(s *state.State, r *records.Snapshot, shard, aside string) (vfs.File, error) {
	path := snapshotPath(s, r.Name, shard)
	if !r.Of.AtRest {
		return vfs.OS.Open(path, os.O_RDONLY, 0)
	}
	if err := shareRing(r.Of, path+ringSuffix, filepath.Join(aside, crypt.RingName)); err != nil {
		return nil, err
	}
	if _, err := datadir.LinkFile(path, filepath.Join(aside, datadir.DumpFile)); err != nil {
		return nil, err
	}
	defer os.RemoveAll(aside)
	in, err := s.DataFS(r.Of, aside)
	if err != nil {
		return nil, err
	}
	return in.Open(filepath.Join(aside, datadir.DumpFile), os.O_RDONLY, 0)
}

// StagingDir returns the directory for the initial data of a new cache.
func StagingDir(s *state.State, c *records.Cache) string {
	return filepath.Join(s.Options.Dir, "moments", c.SourceType()+"-"+c.ID)
}

// LinkSnapshot links a snapshot's files into a node's directory.
func LinkSnapshot(s *state.State, c *records.Cache, sh *records.Shard, dir string) error {
	if err := shareRing(c, snapshotPath(s, c.FromSnapshot, sh.ID)+ringSuffix, filepath.Join(dir, crypt.RingName)); err != nil {
		return err
	}
	_, err := datadir.LinkFile(snapshotPath(s, c.FromSnapshot, sh.ID), filepath.Join(dir, datadir.DumpFile))
	return err
}
