// Releasing memory that only startup needed.

package main

import (
	"bytes"
	"os"
	"runtime/debug"
	"strconv"

	"golang.org/x/sys/unix"
)

// releaseStartMemory collects the garbage of startup, and drops the resident pages of the executable: about 10 MB of
// code and tables that would otherwise count for the life of the process. Pages that are used again are faulted in from
// the page cache.
func releaseStartMemory() {
	debug.FreeOSMemory()
	name, err := os.Readlink("/proc/self/exe")
	if err != nil {
		return
	}
	maps, err := os.ReadFile("/proc/self/maps")
	if err != nil {
		return
	}
	for _, line := range bytes.Split(maps, []byte("\n")) {
		// from-to perms offset device inode path
		words := bytes.Fields(line)
		if len(words) < 6 || string(words[5]) != name || bytes.IndexByte(words[1], 'w') >= 0 {
			continue
		}
		from, to, _ := bytes.Cut(words[0], []byte("-"))
		begin, err1 := strconv.ParseUint(string(from), 16, 64)
		end, err2 := strconv.ParseUint(string(to), 16, 64)
		if err1 == nil && err2 == nil {
			_, _, _ = unix.Syscall(unix.SYS_MADVISE, uintptr(begin), uintptr(end-begin), unix.MADV_DONTNEED) // fails for locked pages, which have to stay
		}
	}
}
