// Telling a file in memory from one on a disk, on Linux.

package core

import (
	"os"

	"golang.org/x/sys/unix"
)

// inMemory reports whether the kernel has no disk to which it could write the file's pages.
func inMemory(f *os.File) bool {
	var fs unix.Statfs_t
	if unix.Fstatfs(int(f.Fd()), &fs) != nil {
		return false
	}
	kind := uint32(fs.Type)
	return kind == unix.TMPFS_MAGIC || kind == unix.RAMFS_MAGIC
}
