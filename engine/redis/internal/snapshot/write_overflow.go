// overflow: the part of a spool that waits on the disk for a slow network.

package snapshot

import (
	"crypto/rand"
	"io"
	"os"

	"github.com/cachesrv/cachesrv/core/vfs"
)

// overflow is a temporary file, created on demand. The spool's producer appends to it, and its writer reads what was
// queued. It holds old values only, so it is smaller than the snapshot.
type overflow struct {
	mgr  *Manager
	file vfs.File
	name string // "" once it is removed

	read int64  // offset; belongs to the writer
	buf  []byte // likewise
}

// add appends b. It must not be called again after it has returned false.
func (o *overflow) add(b []byte) bool {
	err := o.open()
	if err == nil {
		var n int
		if n, err = o.file.Write(b); err == nil && n < len(b) {
			err = io.ErrShortWrite
		}
	}
	if err != nil {
		o.mgr.log.Warn("Cannot buffer a snapshot on disk: writes wait for its receiver instead", "error", err)
	}
	return err == nil
}

func (o *overflow) open() error {
	if o.file != nil {
		return nil
	}
	files, name := o.mgr.data.Files, o.mgr.data.DataFile("temp-send-"+rand.Text()+".spool")
	file, err := files.Open(name, os.O_RDWR|os.O_CREATE|os.O_EXCL|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	if o.file = file; files.Remove(name) != nil { // where an open file can be removed, a crash leaves nothing
		o.name = name
	}
	return nil
}

// copyTo writes the next n bytes of the file.
func (o *overflow) copyTo(w io.Writer, n int) error {
	if cap(o.buf) < n {
		o.buf = make([]byte, n)
	}
	if _, err := io.ReadFull(io.NewSectionReader(o.file, o.read, int64(n)), o.buf[:n]); err != nil {
		return err
	}
	o.read += int64(n)
	_, err := w.Write(o.buf[:n])
	return err
}

func (o *overflow) close() {
	if o == nil || o.file == nil {
		return
	}
	_ = o.file.Close()
	if o.name != "" {
		_ = o.mgr.data.Files.Remove(o.name)
	}
}
