// config-watch: reloading the configuration when its file changes, for containers to which nothing sends SIGHUP.

package main

import (
	"bytes"
	"os"
	"syscall"
	"time"
)

const watchInterval = 2 * time.Second

// watchFile sends SIGHUP to signals whenever the contents of a file have changed, until done is closed. It compares
// contents because Kubernetes updates a mounted file by replacing a symbolic link above it. The first check always
// reloads, since the file may have changed after the start read it. A file that is missing, or empty because it is
// being rewritten, changes nothing.
func watchFile(path string, signals chan<- os.Signal, done <-chan struct{}) {
	ticker := time.NewTicker(watchInterval)
	defer ticker.Stop()
	var seen []byte
	for {
		select {
		case <-done:
			return
		case <-ticker.C:
		}
		text, err := os.ReadFile(path)
		if err != nil || len(text) == 0 || bytes.Equal(text, seen) {
			continue
		}
		select {
		case signals <- syscall.SIGHUP:
			seen = text
		default: // the queue is full; the next check tries again
		}
	}
}
