// Delivery to a named pipe.

//go:build unix

package delivery

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
)

// A write may block forever, as on a pipe without a reader or a dead network disk. Close still returns.
func TestBlockedFileDoesNotBlockClose(t *testing.T) {
	path := filepath.Join(t.TempDir(), "pipe")
	if err := syscall.Mkfifo(path, 0o600); err != nil {
		t.Skip("no pipe can be had: ", err)
	}
	q := start(t, path, false)
	q.Add(hclog.Info, []byte("nobody reads this"))
	closed := make(chan struct{})
	go func() {
		q.Close()
		close(closed)
	}()
	select {
	case <-closed:
	case <-time.After(longestWait):
		t.Error("it does not end")
	}
	r, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0) // lets the goroutine go
	if err != nil {
		t.Fatal(err)
	}
	<-q.stopped
	_ = r.Close()
}
