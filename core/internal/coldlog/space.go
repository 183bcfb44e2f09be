// The log's directory and file system: how much the files may take, and recreating a directory that was deleted.

package coldlog

import (
	"errors"
	"fmt"
	"io/fs"
	"math"
	"path/filepath"
	"syscall"

	"github.com/cachesrv/cachesrv/core/vfs"
)

// spareShare of the space that the log could take is left to other users of the file system, such as snapshots.
const spareShare = 20

const unlimited = math.MaxInt64

// Resize changes the size, to MinSize at least. Files beyond it shrink as the writer makes room for new records.
func (l *Log) Resize(size int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.resizedAt = l.lastID
	l.configured.Store(max(size, MinSize))
	l.applyLimits()
}

// applyLimits derives the size from the configured one and the file system. l.mu is held.
func (l *Log) applyLimits() {
	configured, usable := l.configured.Load(), l.available.Load()
	usable -= usable / spareShare
	size := max(min(configured, usable), MinSize)
	if size < l.size.Swap(size) {
		l.resizedAt = l.lastID
	}
	// The margin keeps the state from flapping as other files come and go.
	l.undersized.Store(usable < configured || l.undersized.Load() && usable-usable/spareShare < configured)

	// Free space changes all the time, but the block buffers should not.
	for configured/2 > size {
		configured /= 2
	}
	l.segmentBytes.Store(min(max(configured/segmentsPerLog, minSegment), maxSegment) &^ (vfs.DirectAlign - 1))
}

// Undersized reports whether the file system has no room for the configured size.
func (l *Log) Undersized() bool { return l.undersized.Load() }

// Measure adapts the size to the free space of the file system. It recreates the directory if that has been deleted;
// the open segments remain readable.
func (l *Log) Measure() error {
	if _, err := l.fs.Stat(filepath.Join(l.dir, lockName)); errors.Is(err, fs.ErrNotExist) {
		if err := l.lockDir(); err != nil {
			return err
		}
	}
	available := int64(unlimited)
	if free, err := vfs.FreeSpace(l.fs, l.dir); err == nil {
		available = free + l.fileBytes.Load() - int64(len(l.block.data))
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.available.Store(available)
	l.applyLimits()
	return nil
}

// lockDir creates the directory if necessary, and locks it.
func (l *Log) lockDir() error {
	if err := l.fs.MkdirAll(l.dir, 0o700); err != nil {
		return err
	}
	lock, err := l.fs.Lock(filepath.Join(l.dir, lockName))
	if errors.Is(err, vfs.ErrLocked) {
		return fmt.Errorf("%s is in use by another server: %w", l.dir, err)
	}
	if err != nil {
		return err
	}
	if l.lock != nil {
		_ = l.lock.Close() // its file has been deleted
	}
	l.lock = lock
	return nil
}

// OutOfSpace reports whether the last Flush has failed because the file system or a disk quota is full. Compaction can
// help then, although it cannot rewrite records.
func (l *Log) OutOfSpace() bool { return l.outOfSpace.Load() }

func isOutOfSpace(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}
