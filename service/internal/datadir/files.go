//go:build linux

// File operations that several parts of the service need.

package datadir

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/cachesrv/cachesrv/core/vfs"
)

// WriteFrom atomically replaces a file with the content of a reader. size is the expected length, or negative if
// unknown.
func WriteFrom(from io.Reader, size int64, path string) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	f, err := os.CreateTemp(filepath.Dir(path), ".coming-*")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	n, err := io.Copy(f, from)
	if err == nil && size >= 0 && n != size {
		err = io.ErrUnexpectedEOF
	}
	if err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return err
	}
	if err := os.Rename(f.Name(), path); err != nil {
		return err
	}
	return vfs.OS.SyncDir(filepath.Dir(path))
}

// AppendTo appends lines completely or not at all. It opens the file each time, so that it can be rotated.
func AppendTo(path string, lines []byte) error {
	if len(lines) == 0 {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o750); err != nil {
		return err
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o640)
	if err != nil {
		return err
	}
	info, err := f.Stat()
	if err == nil {
		if _, err = f.Write(lines); err != nil {
			_ = f.Truncate(info.Size())
		}
	}
	return errors.Join(err, f.Close())
}

// EndOfFile returns the last bytes of a file in hex, or "" if it cannot be read.
func EndOfFile(path string) string {
	f, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer f.Close()
	end := make([]byte, 16)
	if _, err := f.Seek(-int64(len(end)), io.SeekEnd); err != nil {
		return ""
	}
	if _, err := io.ReadFull(f, end); err != nil {
		return ""
	}
	return hex.EncodeToString(end)
}

// MoveFiles moves staged files into the directory of a node.
func MoveFiles(from, to string) error {
	list, err := os.ReadDir(from)
	if errors.Is(err, fs.ErrNotExist) {
		return nil // already moved
	}
	if err != nil {
		return err
	}
	for _, f := range list {
		if err := os.Rename(filepath.Join(from, f.Name()), filepath.Join(to, f.Name())); err != nil {
			return err
		}
	}
	return os.Remove(from)
}

// LinkFiles links staged files into the directory of a node. They are kept, because the node may have to start over.
func LinkFiles(from, to string) error {
	list, err := os.ReadDir(from)
	if err != nil {
		return err
	}
	for _, f := range list {
		if _, err := LinkFile(filepath.Join(from, f.Name()), filepath.Join(to, f.Name())); err != nil {
			return err
		}
	}
	return nil
}

func Exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// LinkFile creates a hard link. Writers must replace the file rather than modify it.
func LinkFile(from, to string) (size int64, err error) {
	if err := os.MkdirAll(filepath.Dir(to), 0o700); err != nil {
		return 0, err
	}
	if err := os.Remove(to); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return 0, err
	}
	if err := os.Link(from, to); err != nil {
		return 0, err
	}
	info, err := os.Stat(to)
	if err != nil {
		return 0, err
	}
	return info.Size(), vfs.OS.SyncDir(filepath.Dir(to))
}

// MoveToTrash renames dir to a unique name below to, which needs no disk space. A missing dir is not an error.
func MoveToTrash(dir, to string) (aside string, err error) {
	aside = filepath.Join(to, "gone-"+rand.Text())
	if err = os.Rename(dir, aside); errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return aside, err
}
