//go:build linux || darwin || freebsd

// The free space of a real file system, by statfs.

package vfs

import (
	"errors"
	"io/fs"

	"golang.org/x/sys/unix"
)

func (system) FreeSpace(dir string) (int64, error) {
	var s unix.Statfs_t
	if err := unix.Statfs(dir, &s); err != nil {
		return 0, &fs.PathError{Op: "statfs", Path: dir, Err: err}
	}
	if s.Blocks == 0 { // ramfs and some FUSE file systems report no size
		return 0, errors.ErrUnsupported
	}
	return max(int64(s.Bavail), 0) * int64(s.Bsize), nil //nolint:unconvert // the types differ between systems
}
