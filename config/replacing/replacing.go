// Package replacing writes a small file in the place of another, so that after a crash it is the old one or the new one, whole.
package replacing

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
)

// File writes beside path, syncs, and renames; the directory is synced last, so that the new name lasts. A link stays a link, and a file
// that is there keeps its permissions; a new one gets mode.
func File(path, text string, mode os.FileMode) error {
	if real, err := filepath.EvalSymlinks(path); err == nil {
		path = real
	}
	if info, err := os.Stat(path); err == nil {
		mode = info.Mode().Perm()
	}
	prefix := filepath.Base(path)
	if len(prefix) > 240 { // the suffix takes up to 15 of the 255 bytes of a file name
		prefix = "replacing"
	}
	f, err := os.CreateTemp(filepath.Dir(path), prefix+".*.tmp")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name()) // fails after the rename, as it should
	_, err = f.WriteString(text)
	if err == nil {
		err = f.Chmod(mode)
	}
	if err == nil {
		err = f.Sync()
	}
	if closing := f.Close(); err == nil {
		err = closing
	}
	if err == nil {
		err = os.Rename(f.Name(), path)
	}
	if err != nil {
		return err
	}
	d, err := os.Open(filepath.Dir(path))
	if err != nil {
		return err
	}
	defer d.Close()
	return synced(d.Sync())
}

// synced is what the outcome of syncing a directory means: a file system that does not offer it is no fault of the disk.
func synced(err error) error {
	if errors.Is(err, syscall.EINVAL) || errors.Is(err, syscall.EBADF) || errors.Is(err, errors.ErrUnsupported) {
		return nil
	}
	return err
}
