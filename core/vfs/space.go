// The free space of a file system.

package vfs

import "errors"

// SpaceReporter is an FS that knows its free space.
type SpaceReporter interface {
	// FreeSpace returns the bytes that can still be written to the file system of a directory.
	FreeSpace(dir string) (int64, error)
}

// FreeSpace returns errors.ErrUnsupported for an FS that is not a SpaceReporter.
func FreeSpace(fs FS, dir string) (int64, error) {
	if r, ok := fs.(SpaceReporter); ok {
		return r.FreeSpace(dir)
	}
	return 0, errors.ErrUnsupported
}
