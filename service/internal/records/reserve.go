//go:build linux

// Reserved disk space, so that failovers and deletions can still be recorded when the disk is full.

package records

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"

	"github.com/cachesrv/cachesrv/config/replacing"
)

const (
	reserveSize = 1 << 20
	reserveStep = 64 << 10 // released for each attempt to write a record
)

// reserve returns the path of the file that occupies the space.
func (d directory) reserve() string { return filepath.Join(filepath.Dir(string(d)), "reserve") }

// replace writes a record, using the reserve if the disk is full.
func (d directory) replace(path, text string) error {
	for {
		err := replacing.File(path, text, 0o600)
		if err == nil {
			d.refill()
		}
		if !errors.Is(err, syscall.ENOSPC) || !d.spend() {
			return err
		}
	}
}

// spend releases part of the reserve. It returns false if none is left.
func (d directory) spend() bool {
	info, err := os.Stat(d.reserve())
	return err == nil && info.Size() > 0 && os.Truncate(d.reserve(), max(0, info.Size()-reserveStep)) == nil
}

// refill creates or restores the reserve once the disk has ample space.
func (d directory) refill() {
	if info, err := os.Stat(d.reserve()); err == nil && info.Size() >= reserveSize {
		return
	}
	var disk syscall.Statfs_t
	if syscall.Statfs(string(d), &disk) == nil && disk.Bavail*uint64(disk.Bsize) > 4*reserveSize {
		_ = os.WriteFile(d.reserve(), make([]byte, reserveSize), 0o600) // best effort
	}
}
