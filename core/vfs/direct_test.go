// Tests of direct I/O and the read queue.

package vfs

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"sync"
	"testing"
)

func TestReadQueue(t *testing.T) {
	const blocks = 600 // more than the kernel's queue takes at once
	f, err := OS.Open(filepath.Join(t.TempDir(), "f"), os.O_RDWR|os.O_CREATE|Direct, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	data := AlignedBuffer(blocks * DirectAlign)
	for i := range blocks {
		data[i*DirectAlign], data[i*DirectAlign+1] = byte(i), byte(i>>8)
	}
	if _, err := f.Write(data); err != nil {
		t.Fatal(err)
	}
	q := NewReadQueue(func(_ string, f func()) { go f() })
	defer q.Close()
	for _, file := range []File{f, struct{ File }{f}} { // the second is another layer's
		var all sync.WaitGroup
		for i := range blocks + 1 {
			all.Add(1)
			buf := AlignedBuffer(DirectAlign)
			q.Submit(&ReadRequest{File: file, Buf: buf, Offset: int64(i) * DirectAlign, Done: func(n int, err error) {
				defer all.Done()
				if i == blocks && !errors.Is(err, io.EOF) || i < blocks && (err != nil || !bytes.Equal(buf[:n], data[i*DirectAlign:][:DirectAlign])) {
					t.Errorf("%T, block %d: %d bytes, %v", file, i, n, err)
				}
			}})
		}
		all.Wait()
	}
}
