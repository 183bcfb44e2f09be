//go:build linux

// Snapshots outside of the service: in buckets of an S3-compatible store, or in directories of this machine.

package service

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/core/vfs"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/redis/backup"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
	"github.com/cachesrv/cachesrv/service/api"
)

const (
	statusExporting = "exporting"
	bucketPatience  = 20 * time.Second // for the first answer
)

// export is where a copy of a snapshot goes.
type export struct {
	Bucket string
	Name   string // what its files are called, before the number of the shard
}

func (e *export) file(shard string) string { return e.Name + "-" + shard + ".rdb" }

// bucket opens what a caller names: a directory by its whole path, or a bucket.
func (s *Service) bucket(name string) (backup.Store, error) {
	if filepath.IsAbs(name) {
		info, err := os.Stat(name)
		if err != nil || !info.IsDir() {
			return nil, api.InvalidParameterValueException.New("%s is not a local directory", name)
		}
		return backup.NewDir(vfs.OS, filepath.Clean(name)), nil
	}
	if s.options.Buckets.Endpoint == "" {
		return nil, api.InvalidParameterValueException.New("Bucket %q is not available: the service was started without --s3-endpoint. You can use the absolute path of a local directory instead", name)
	}
	store, err := backup.OpenStore("s3://"+name, s.options.Buckets)
	if err != nil {
		return nil, api.InvalidParameterValueException.New("%v", err)
	}
	return store, nil
}

// export begins to copy a snapshot to a bucket. Nothing that is there is overwritten.
func (s *Service) export(ctx context.Context, source string, to export) (*api.CopySnapshotOutput, error) {
	s.mu.Lock()
	r, err := s.findSnapshot(source)
	s.mu.Unlock()
	if err != nil {
		return nil, err
	}
	if r.Of.AtRest {
		return nil, api.InvalidParameterCombinationException.New("%s is encrypted and cannot be exported: other programs could not read it", r.Name)
	}
	store, err := s.bucket(to.Bucket)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, bucketPatience)
	defer cancel()
	for _, sh := range r.Of.Shards {
		there, err := store.Get(ctx, to.file(sh.ID))
		if err == nil {
			there.Close()
			return nil, api.InvalidParameterValueException.New("%s already contains %s", to.Bucket, to.file(sh.ID))
		}
		if !errors.Is(err, fs.ErrNotExist) {
			return nil, api.InvalidParameterValueException.New("The snapshot cannot be written to %s: %v", to.Bucket, err)
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if r, err = s.findSnapshot(source); err != nil { // it may have gone meanwhile
		return nil, err
	}
	r, err = s.snapshots.change(r.Name, func(r *snapshot) error {
		r.Status, r.Export = statusExporting, &to
		return nil
	})
	if err != nil {
		return nil, err
	}
	s.goOnExporting(r)
	return &api.CopySnapshotOutput{Snapshot: s.snapshotAs(r)}, nil
}

// goOnExporting copies a snapshot in the background. A service that ends meanwhile does it again at its next start.
func (s *Service) goOnExporting(r *snapshot) {
	s.start("export of "+r.Name, func() {
		err := engine.Catch("export of "+r.Name, s.log, func() error { return s.upload(r) })
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.ctx.Err() != nil {
			return
		}
		if err != nil {
			s.log.Error("cannot export a snapshot", "snapshot", r.Name, "to", r.Export.Bucket, "error", err)
			s.tell(r.Of, "Snapshot %s was not exported to %s: %v", r.Name, r.Export.Bucket, err)
		} else {
			s.tell(r.Of, "Snapshot %s was exported to %s as %s", r.Name, r.Export.Bucket, r.Export.Name)
		}
		if _, err := s.snapshots.change(r.Name, func(r *snapshot) error {
			r.Status, r.Export = statusAvailable, nil
			return nil
		}); err != nil {
			s.log.Error("cannot save a state change", "error", err)
		}
		s.changed()
	})
}

// bringPatience is how long an export waits for files that another host has: see mirror.
const bringPatience = 10 * time.Minute

// upload copies the files of all shards, or none.
func (s *Service) upload(r *snapshot) error {
	for begun := time.Now(); !s.hasSnapshot(r.Name) && time.Since(begun) < bringPatience; {
		select {
		case <-time.After(time.Second):
		case <-s.ctx.Done():
			return s.ctx.Err()
		}
	}
	store, err := s.bucket(r.Export.Bucket)
	for i := 0; err == nil && i < len(r.Of.Shards); i++ {
		shard := r.Of.Shards[i].ID
		if err = s.uploadFile(store, r.Export.file(shard), s.fileOf(r.Name, shard)); err != nil && s.ctx.Err() == nil {
			for _, done := range r.Of.Shards[:i] {
				err = errors.Join(err, store.Remove(s.ctx, r.Export.file(done.ID)))
			}
		}
	}
	return err
}

func (s *Service) uploadFile(store backup.Store, name, path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	return store.Put(s.ctx, name, f, info.Size())
}

// begins has a new cache begin with a snapshot of a bucket, as SnapshotArns names it: arn:aws:s3:::bucket/name.rdb, or a file of this machine by its whole path.
func (s *Service) begins(c *cache, arns []string, clustered bool) error {
	switch {
	case len(arns) == 0:
		return nil
	case c.memcached():
		return api.InvalidParameterCombinationException.New("SnapshotArns is supported only for redis and valkey")
	case len(arns) > 1 && !clustered:
		return api.InvalidParameterCombinationException.New("%d snapshot files need one node group each, which requires cluster mode", len(arns))
	}
	ctx, cancel := context.WithTimeout(s.ctx, bucketPatience)
	defer cancel()
	for _, arn := range arns {
		if err := s.checkFile(ctx, arn); err != nil {
			return err
		}
	}
	c.Files, c.Rewrite = arns, true
	return nil
}

func (s *Service) checkFile(ctx context.Context, arn string) error {
	in, err := s.openFile(ctx, arn)
	if err != nil {
		return err
	}
	defer in.Close()
	head := make([]byte, rdb.MagicBytes)
	if _, err := io.ReadFull(in, head); err != nil || !rdb.Begins(head) {
		return api.InvalidParameterValueException.New("%s is not an RDB file", arn)
	}
	return nil
}

const bucketARN = "arn:aws:s3:::"

// openFile reads what one of SnapshotArns names.
func (s *Service) openFile(ctx context.Context, arn string) (io.ReadCloser, error) {
	path := strings.TrimPrefix(arn, bucketARN)
	bucket, name := filepath.Split(path)
	if !filepath.IsAbs(path) {
		var is bool
		if bucket, name, is = strings.Cut(path, "/"); !is || path == arn {
			return nil, api.InvalidParameterValueException.New("Invalid snapshot location %q: expected %sbucket/name.rdb or an absolute file path", arn, bucketARN)
		}
	}
	store, err := s.bucket(bucket)
	if err != nil {
		return nil, err
	}
	in, err := store.Get(ctx, name)
	if err != nil {
		return nil, api.InvalidParameterValueException.New("%s cannot be read: %v", arn, err)
	}
	return in, nil
}
