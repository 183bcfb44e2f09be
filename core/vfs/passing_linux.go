// Incremental writeback, which keeps large files out of the page cache, on Linux.

package vfs

import (
	"errors"

	"golang.org/x/sys/unix"
)

const (
	passStep  = 1 << 20 // bytes submitted for writeback at a time
	passAhead = 4 << 20 // the most bytes under writeback
)

// passing tracks the writeback of a file that was opened with Passing.
type passing struct {
	written, given, safe int64
	refused              bool // sync_file_range is unsupported, so Sync flushes everything
}

// wrote accounts for n more bytes. An error means data loss, which a later Sync would not report again.
func (p *passing) wrote(fd int, n int) error {
	p.written += int64(n)
	for !p.refused && p.written-p.given >= passStep {
		err := unix.SyncFileRange(fd, p.given, passStep, unix.SYNC_FILE_RANGE_WRITE)
		if err != nil && p.given == 0 { // no writeback has started, so nothing is lost
			p.refused = true
			return nil
		}
		if p.given += passStep; err == nil && p.given-p.safe > passAhead {
			err = unix.SyncFileRange(fd, p.safe, passStep, unix.SYNC_FILE_RANGE_WAIT_BEFORE|unix.SYNC_FILE_RANGE_WRITE|unix.SYNC_FILE_RANGE_WAIT_AFTER)
			_ = unix.Fadvise(fd, p.safe, passStep, unix.FADV_DONTNEED)
			p.safe += passStep
		}
		if err != nil && !errors.Is(err, unix.EINTR) { // Sync completes an interrupted wait
			return err
		}
	}
	return nil
}
