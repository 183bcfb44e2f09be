// Writer: a client that writes in the background, and records which writes were acknowledged.

package harness

import (
	"fmt"
	"strconv"
	"sync"
	"testing"
	"time"
)

// Writer writes distinct values, each once. A write that fails may or may not have been applied.
type Writer struct {
	stop func()

	mu    sync.Mutex // guards what follows
	acked []string
	last  error
}

// StartWriter calls write with a new value every millisecond, until Stop or the end of the test.
func StartWriter(t testing.TB, write func(value string) error) *Writer {
	quit, done := make(chan struct{}), make(chan struct{})
	w := &Writer{stop: sync.OnceFunc(func() { close(quit); <-done })}
	t.Cleanup(w.stop)
	Go(func() {
		defer close(done)
		for n := 0; ; n++ {
			select {
			case <-quit:
				return
			case <-time.After(time.Millisecond):
			}
			value := strconv.Itoa(n)
			err := write(value)
			w.mu.Lock()
			if w.last = err; err == nil {
				w.acked = append(w.acked, value)
			}
			w.mu.Unlock()
		}
	})
	return w
}

func (w *Writer) progress() (acked int, last error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.acked), w.last
}

// Await waits until 20 more writes have been acknowledged, so that a check for lost writes has some to check.
func (w *Writer) Await(t testing.TB) {
	t.Helper()
	before, _ := w.progress()
	Eventually(t, Patience, "writes are acknowledged", func() (bool, string) {
		now, last := w.progress()
		return now >= before+20, fmt.Sprintf("%d new ones, last error: %v", now-before, last)
	})
}

// Stop returns when the last write has ended.
func (w *Writer) Stop() { w.stop() }

// Check fails the test unless stored has every acknowledged value. The writer must have been stopped before stored was
// read.
func (w *Writer) Check(t testing.TB, stored []string) {
	t.Helper()
	has := map[string]bool{}
	for _, value := range stored {
		has[value] = true
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	var lost []string
	for _, value := range w.acked {
		if !has[value] {
			lost = append(lost, value)
		}
	}
	if len(lost) > 0 || len(w.acked) == 0 {
		t.Errorf("%d of %d acknowledged writes are lost, the first ones: %v", len(lost), len(w.acked), lost[:min(len(lost), 10)])
	}
	t.Logf("%d acknowledged writes checked", len(w.acked))
}
