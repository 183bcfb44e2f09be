// The real file system.

package vfs

import (
	"errors"
	"io"
	"io/fs"
	"os"
)

// ErrLocked says that another process holds a lock.
var ErrLocked = errors.New("vfs: locked by another process")

// OS is the file system of the machine.
var OS FS = system{}

type system struct{}

func (system) Open(name string, flags int, perm fs.FileMode) (File, error) {
	if flags&Direct != 0 {
		return openDirect(name, flags&^(Direct|Passing), perm)
	}
	f, err := os.OpenFile(name, flags&^Passing, perm)
	if err != nil {
		return nil, err
	}
	if flags&Passing != 0 {
		return &passingFile{file: file{f}}, nil
	}
	return file{f}, nil
}

func (system) Rename(from, to string) error                 { return os.Rename(from, to) }
func (system) Remove(name string) error                     { return os.Remove(name) }
func (system) Stat(name string) (fs.FileInfo, error)        { return os.Stat(name) }
func (system) ReadDir(name string) ([]fs.DirEntry, error)   { return os.ReadDir(name) }
func (system) MkdirAll(name string, perm fs.FileMode) error { return os.MkdirAll(name, perm) }
func (system) Lock(name string) (io.Closer, error)          { return lock(name) }
func (system) Share(name string) (io.Closer, error)         { return share(name) }

func (system) SyncDir(name string) error {
	d, err := os.Open(name)
	if err != nil {
		return err
	}
	err = syncedDir(d, d.Sync())
	return errors.Join(err, d.Close())
}

type file struct{ *os.File }

func (f file) Size() (int64, error) {
	info, err := f.Stat()
	if err != nil {
		return 0, err
	}
	return info.Size(), nil
}

func (f file) Truncate(size int64) error {
	if err := f.File.Truncate(size); err != nil {
		return err
	}
	_, err := f.Seek(size, io.SeekStart)
	return err
}

// passingFile is a file that was opened with Passing.
type passingFile struct {
	file
	passing passing
}

func (f *passingFile) Write(b []byte) (int, error) {
	n, err := f.file.Write(b)
	if err == nil {
		err = os.NewSyscallError("sync_file_range", f.passing.wrote(int(f.Fd()), n))
	}
	return n, err
}
