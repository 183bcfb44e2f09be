// Features that some file systems lack: directory sync (many network and shared mounts) and locks (NFS without its lock
// service).

package vfs

import (
	"os"
	"sync"
)

// Lack is a missing file system feature without which the process continues, as redis-server does.
type Lack struct {
	Missing string // the feature, and the risk of running without it
	Err     error  // names the file on which it was detected
}

const (
	noDirSync = "This file system cannot sync directories: recent file creations, renames and removals may be lost after a power failure."
	noLocks   = "This file system does not support file locks: a second server cannot be prevented from using this directory."
)

// lacks holds the callback, and what has been reported to it.
var lacks struct {
	sync.Mutex
	report   func(Lack)
	reported map[lackOf]bool
}

type lackOf struct {
	missing string
	device  uint64
}

// OnLack sets the callback for missing features. It is called once per feature and file system.
func OnLack(report func(Lack)) {
	lacks.Lock()
	defer lacks.Unlock()
	lacks.report, lacks.reported = report, map[lackOf]bool{}
}

// goOnWithout reports a missing feature that was detected on an open file.
func goOnWithout(missing string, f *os.File, err error) {
	of := lackOf{missing, device(f)}
	lacks.Lock()
	report := lacks.report
	isNew := report != nil && !lacks.reported[of]
	if isNew {
		lacks.reported[of] = true
	}
	lacks.Unlock()
	if isNew {
		report(Lack{missing, err})
	}
}

// syncedDir filters the result of a directory sync: an unsupported operation is not an I/O error.
func syncedDir(d *os.File, err error) error {
	if err == nil || !lacksDirSync(err) {
		return err
	}
	goOnWithout(noDirSync, d, err)
	return nil
}
