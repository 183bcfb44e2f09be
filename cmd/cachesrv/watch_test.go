package main

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"
)

func TestWatchFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "cachesrv.yaml")
	synctest.Test(t, func(t *testing.T) {
		signals, done := make(chan os.Signal, 8), make(chan struct{})
		defer close(done)
		go watchFile(path, signals, done)
		write := func(text string) func() error {
			return func() error { return os.WriteFile(path, []byte(text), 0o600) }
		}
		for _, step := range []struct {
			name    string
			change  func() error
			reloads int // so far
		}{
			{"the first check", write("timeout: 1"), 1},
			{"the same contents", write("timeout: 1"), 1},
			{"truncated", write(""), 1},
			{"removed", func() error { return os.Remove(path) }, 1},
			{"changed", write("timeout: 2"), 2},
		} {
			if err := step.change(); err != nil {
				t.Fatal(err)
			}
			time.Sleep(3 * watchInterval)
			synctest.Wait()
			if len(signals) != step.reloads {
				t.Errorf("%s: %d reloads, want %d", step.name, len(signals), step.reloads)
			}
		}
	})
}
