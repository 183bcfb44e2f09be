//go:build linux

// Snapshots that are written anew for the cache that begins with them: they come from elsewhere, it has other shards, or its data is encrypted in another way.

package service

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/vfs"
	"github.com/cachesrv/cachesrv/core/vfs/crypt"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

// rewrite gets the data of a new cache, before its first server starts. calm: nothing is to be done about it any more.
func (k *keeper) rewrite(c *cache) (calm bool) {
	dir, what := k.s.prepared(c), "snapshot "+c.From
	switch {
	case len(c.Files) > 0:
		what = strings.Join(c.Files, ", ")
	case c.Moment != nil:
		what = "the data of " + c.Moment.Of
	}
	return k.prepare(c, what, func(ctx context.Context) error { return k.s.writeAnew(ctx, c, dir) }, func(c *cache) { c.Rewrite, c.Data, c.DataOn = false, dir, k.s.self() })
}

// writeAnew makes a directory with the data of each shard. A damaged snapshot is refused, as by a server.
func (s *Service) writeAnew(ctx context.Context, c *cache, dir string) (err error) {
	if err := os.RemoveAll(dir); err != nil { // of an attempt that was interrupted
		return err
	}
	defer func() {
		if err != nil {
			_ = os.RemoveAll(dir) // so does the end of the cache
		}
	}()
	if c.Moment != nil {
		return s.writeAgain(ctx, c.Moment, dir)
	}
	begin := *c
	begin.Data = dir
	var to []io.Writer
	var files []interface{ Sync() error }
	for _, sh := range c.Shards {
		at := begin.dataOf(sh)
		if err := os.MkdirAll(at, 0o700); err != nil {
			return err
		}
		in, err := s.filesIn(c, at)
		if err != nil {
			return err
		}
		out, err := in.Open(filepath.Join(at, dumpFile), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		if err != nil {
			return err
		}
		defer out.Close()
		to, files = append(to, out), append(files, out)
	}
	if err := s.dealOut(ctx, c, dir, rdb.NewDealer(to, placeIn(c))); err != nil {
		return err
	}
	for _, f := range files {
		if err := f.Sync(); err != nil {
			return err
		}
	}
	return nil
}

// placeIn says which shard of a new cache gets a key.
func placeIn(c *cache) func(*rdb.Record) (int, error) {
	if !c.Cluster {
		return func(*rdb.Record) (int, error) { return 0, nil }
	}
	var owners [core.SlotCount]int
	for i, sh := range c.Shards {
		for first, last := range slotRanges(sh.Slots) {
			for slot := first; slot <= last; slot++ {
				owners[slot] = i
			}
		}
	}
	return func(rec *rdb.Record) (int, error) {
		if rec.DB != 0 {
			return 0, fmt.Errorf("database %d contains data, and cluster mode supports only database 0", rec.DB)
		}
		return owners[core.Slot(rec.Key)], nil
	}
}

// dealOut reads all files that a new cache begins with.
func (s *Service) dealOut(ctx context.Context, c *cache, dir string, to *rdb.Dealer) error {
	read := func(name string, open func() (io.ReadCloser, error)) error {
		in, err := open()
		if err != nil {
			return err
		}
		defer in.Close()
		switch err := to.Deal(untilEnd{ctx, in}); {
		case errors.As(err, new(*rdb.Damage)):
			return fmt.Errorf("%s is damaged: %w", name, err)
		case err != nil:
			return fmt.Errorf("%s cannot be read: %w", name, err)
		}
		return ctx.Err()
	}
	for _, name := range c.Files {
		if err := read(name, func() (io.ReadCloser, error) { return s.openFile(ctx, name) }); err != nil {
			return err
		}
	}
	if c.From != "" {
		s.mu.Lock()
		r := s.snapshots.rows[c.From]
		s.mu.Unlock()
		if r == nil {
			return snapshotNotFound(c.From)
		}
		for _, sh := range r.Of.Shards {
			if err := read("node group "+sh.ID, func() (io.ReadCloser, error) { return s.openShard(r, sh.ID, filepath.Join(dir, "source")) }); err != nil {
				return err
			}
		}
	}
	if c.From == "" && len(c.Files) == 0 {
		return errNoOrigin
	}
	return to.Close()
}

var errNoOrigin = errors.New("the source of the initial data is no longer known") // which is better than a cache that is empty

// untilEnd can be read until a context ends.
type untilEnd struct {
	ctx context.Context
	io.Reader
}

func (r untilEnd) Read(b []byte) (int, error) {
	if err := r.ctx.Err(); err != nil {
		return 0, err
	}
	return r.Reader.Read(b)
}

// filesUntil has files that can be.
type filesUntil struct {
	vfs.FS
	ctx context.Context
}

func (f filesUntil) Open(name string, flags int, perm fs.FileMode) (vfs.File, error) {
	file, err := f.FS.Open(name, flags, perm)
	if err != nil {
		return nil, err
	}
	return fileUntil{file, f.ctx}, nil
}

type fileUntil struct {
	vfs.File
	ctx context.Context
}

func (f fileUntil) Read(b []byte) (int, error) { return untilEnd{f.ctx, f.File}.Read(b) }

func (f fileUntil) ReadAt(b []byte, at int64) (int, error) {
	if err := f.ctx.Err(); err != nil {
		return 0, err
	}
	return f.File.ReadAt(b, at)
}

// openShard reads the file that a snapshot has of a shard. An encrypted one and its ring need a directory of their own, which is made at aside.
func (s *Service) openShard(r *snapshot, shard, aside string) (io.ReadCloser, error) {
	path := s.fileOf(r.Name, shard)
	if !r.Of.AtRest {
		return os.Open(path)
	}
	if err := shareRing(r.Of, path+ringSuffix, filepath.Join(aside, crypt.RingName)); err != nil {
		return nil, err
	}
	if _, err := linkFile(path, filepath.Join(aside, dumpFile)); err != nil {
		return nil, err
	}
	defer os.RemoveAll(aside)
	in, err := s.filesIn(r.Of, aside)
	if err != nil {
		return nil, err
	}
	return in.Open(filepath.Join(aside, dumpFile), os.O_RDONLY, 0)
}
