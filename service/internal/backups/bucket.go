//go:build linux

// Exporting and importing snapshots: buckets of an S3-compatible store, or local directories.

package backups

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/core/vfs"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/redis/backup"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

const (
	StatusExporting = "exporting"
	BucketTimeout   = 20 * time.Second // for the first response
)

// OpenBucket opens a bucket, or a directory if name is an absolute path.
func OpenBucket(s *state.State, name string) (backup.Store, error) {
	if filepath.IsAbs(name) {
		info, err := os.Stat(name)
		if err != nil || !info.IsDir() {
			return nil, api.InvalidParameterValueException.New("%s is not a local directory", name)
		}
		return backup.NewDir(vfs.OS, filepath.Clean(name)), nil
	}
	if s.Options.Buckets.Endpoint == "" {
		return nil, api.InvalidParameterValueException.New("Bucket %q is not available: the service was started without --s3-endpoint. You can use the absolute path of a local directory instead", name)
	}
	store, err := backup.OpenStore("s3://"+name, s.Options.Buckets)
	if err != nil {
		return nil, api.InvalidParameterValueException.New("%v", err)
	}
	return store, nil
}

// StartExport exports a snapshot in the background. If the service stops meanwhile, Resume starts it again.
func StartExport(s *state.State, r *records.Snapshot) {
	s.Start("export of "+r.Name, func() {
		err := engine.Catch("export of "+r.Name, s.Log, func() error { return upload(s, r) })
		if s.Ctx.Err() != nil {
			return
		}
		if err != nil {
			s.Log.Error("cannot export a snapshot", "snapshot", r.Name, "to", r.Export.Bucket, "error", err)
			Event(s, r, "Snapshot %s was not exported to %s: %v", r.APIName(), r.Export.Bucket, err)
		} else {
			Event(s, r, "Snapshot %s was exported to %s as %s", r.APIName(), r.Export.Bucket, r.Export.Name)
		}
		if _, err := s.Snapshots().Change(r.Name, func(r *records.Snapshot) error {
			r.Status, r.Export = records.StatusAvailable, nil
			return nil
		}); err != nil {
			s.Log.Error("cannot save a state change", "error", err)
		}

	})
}

// mirrorTimeout is how long an export waits for the snapshot's files to be mirrored from another host.
const mirrorTimeout = 10 * time.Minute

// upload copies the files of all shards, or none.
func upload(s *state.State, r *records.Snapshot) error {
	for begun := time.Now(); !HasSnapshot(s, r.Name) && time.Since(begun) < mirrorTimeout; {
		select {
		case <-time.After(time.Second):
		case <-s.Ctx.Done():
			return s.Ctx.Err()
		}
	}
	store, err := OpenBucket(s, r.Export.Bucket)
	for i := 0; err == nil && i < len(r.Of.Shards); i++ {
		if err = uploadShard(s, store, r, r.Of.Shards[i].ID); err != nil && s.Ctx.Err() == nil {
			for _, done := range r.Of.Shards[:i] {
				err = errors.Join(err, store.Remove(s.Ctx, r.Export.File(done.ID)))
			}
		}
	}
	return err
}

// uploadShard copies the file of one shard, and decrypts it.
func uploadShard(s *state.State, store backup.Store, r *records.Snapshot, shard string) error {
	f, err := openShard(s, r, shard, filepath.Join(s.Options.Dir, "moments", "export-"+rand.Text()))
	if err != nil {
		return err
	}
	defer f.Close()
	size, err := f.Size()
	if err != nil {
		return err
	}
	return store.Put(s.Ctx, r.Export.File(shard), io.NewSectionReader(f, 0, size), size)
}

// SetSourceFiles makes RDB files the initial data of a new cache. Each is named by arn:aws:s3:::bucket/name.rdb or an
// absolute path.
func SetSourceFiles(s *state.State, c *records.Cache, arns []string, clustered bool) error {
	switch {
	case len(arns) == 0:
		return nil
	case !c.Kind().Persistent:
		return api.InvalidParameterCombinationException.New("SnapshotArns is supported only for redis and valkey")
	case len(arns) > 1 && !clustered:
		return api.InvalidParameterCombinationException.New("%d snapshot files need one node group each, which requires cluster mode", len(arns))
	}
	ctx, cancel := context.WithTimeout(s.Ctx, BucketTimeout)
	defer cancel()
	for _, arn := range arns {
		if err := checkFile(ctx, s, arn); err != nil {
			return err
		}
	}
	c.FromFiles, c.Rewrite = arns, true
	return nil
}

func checkFile(ctx context.Context, s *state.State, arn string) error {
	in, err := openFile(ctx, s, arn)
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

// openFile opens an element of SnapshotArns.
func openFile(ctx context.Context, s *state.State, arn string) (io.ReadCloser, error) {
	path := strings.TrimPrefix(arn, bucketARN)
	bucket, name := filepath.Split(path)
	if !filepath.IsAbs(path) {
		var is bool
		if bucket, name, is = strings.Cut(path, "/"); !is || path == arn {
			return nil, api.InvalidParameterValueException.New("Invalid snapshot location %q: expected %sbucket/name.rdb or an absolute file path", arn, bucketARN)
		}
	}
	store, err := OpenBucket(s, bucket)
	if err != nil {
		return nil, err
	}
	in, err := store.Get(ctx, name)
	if err != nil {
		return nil, api.InvalidParameterValueException.New("%s cannot be read: %v", arn, err)
	}
	return in, nil
}
