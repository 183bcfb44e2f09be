// What some file systems do not offer: directories that can be synced (many network and shared mounts), locks (NFS without its lock service).

package vfs

import (
	"os"
	"sync"
)

// Lack is something that a file system does not offer and that the process goes on without, as redis-server does.
type Lack struct {
	Missing string // and what may happen therefore
	Err     error  // names the file where it was noticed
}

const (
	noDirSync = "This file system cannot sync directories: recent file creations, renames and removals may be lost after a power failure."
	noLocks   = "This file system does not support file locks: a second server cannot be prevented from using this directory."
)

// lacks is who is told, and what has been told.
var lacks struct {
	sync.Mutex
	tell func(Lack)
	told map[lackOf]bool
}

type lackOf struct {
	missing string
	device  uint64
}

// OnLack sets who is told what a file system lacks: once for each lack of each file system.
func OnLack(tell func(Lack)) {
	lacks.Lock()
	defer lacks.Unlock()
	lacks.tell, lacks.told = tell, map[lackOf]bool{}
}

// goOnWithout tells of a lack that was noticed at an open file.
func goOnWithout(missing string, f *os.File, err error) {
	of := lackOf{missing, device(f)}
	lacks.Lock()
	tell := lacks.tell
	news := tell != nil && !lacks.told[of]
	if news {
		lacks.told[of] = true
	}
	lacks.Unlock()
	if news {
		tell(Lack{missing, err})
	}
}

// syncedDir is what the outcome of syncing a directory means: a file system that does not offer it is no fault of the disk.
func syncedDir(d *os.File, err error) error {
	if err == nil || !lacksDirSync(err) {
		return err
	}
	goOnWithout(noDirSync, d, err)
	return nil
}
