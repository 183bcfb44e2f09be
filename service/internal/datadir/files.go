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

// WriteFrom replaces a file by what comes, if all of it does. A size below zero is not known.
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

// AppendTo opens the file each time, so that it may be renamed. Half a batch does not stay.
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

// EndOfFile gives the last bytes of a snapshot's file; "": it cannot be read.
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

// MoveFiles moves prepared data into the directory of a node.
func MoveFiles(from, to string) error {
	list, err := os.ReadDir(from)
	if errors.Is(err, fs.ErrNotExist) {
		return nil // all of it is there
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

// LinkFiles gives a node prepared files, and keeps them: it may have to begin again.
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

// LinkFile gives a file a second name. It is replaced, not changed, by whoever writes it.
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

// MoveToTrash gives a directory that is to go another name below to, which takes no room on a full disk. There may be none.
func MoveToTrash(dir, to string) (aside string, err error) {
	aside = filepath.Join(to, "gone-"+rand.Text())
	if err = os.Rename(dir, aside); errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return aside, err
}
