//go:build linux

// Room on the disk for decisions: when it is full, a replica can still take over, and a cache can still be deleted.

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
	reserveStep = 64 << 10 // what is given up for a record
)

// reserve is a file that is there to take room.
func (d directory) reserve() string { return filepath.Join(filepath.Dir(string(d)), "reserve") }

// replace writes a record, on a full disk with the room of the reserve.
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

// spend gives up a part of the reserve. false: there is none left.
func (d directory) spend() bool {
	info, err := os.Stat(d.reserve())
	return err == nil && info.Size() > 0 && os.Truncate(d.reserve(), max(0, info.Size()-reserveStep)) == nil
}

// refill makes the reserve, or makes it whole again once the disk has room for that and more.
func (d directory) refill() {
	if info, err := os.Stat(d.reserve()); err == nil && info.Size() >= reserveSize {
		return
	}
	var disk syscall.Statfs_t
	if syscall.Statfs(string(d), &disk) == nil && disk.Bavail*uint64(disk.Bsize) > 4*reserveSize {
		_ = os.WriteFile(d.reserve(), make([]byte, reserveSize), 0o600) // without it the disk is no worse than before
	}
}
