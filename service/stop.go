//go:build linux

// Stopping all nodes of a directory while no service runs.

package service

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/core/vfs"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/service/process"
)

// shutdownTimeout is how long StopCaches waits for a server to save its data.
const shutdownTimeout = 10 * time.Minute

// StopCaches shuts down all servers of a directory cleanly, so that they save their data. No service may be using it.
func StopCaches(dir string, log hclog.Logger) (ended int, err error) {
	lock, err := vfs.OS.Lock(filepath.Join(dir, "lock"))
	if errors.Is(err, vfs.ErrLocked) {
		return 0, fmt.Errorf("a service is managing %s and would restart the servers: stop it first", dir)
	}
	if err != nil {
		return 0, err
	}
	defer lock.Close()
	list, err := os.ReadDir(filepath.Join(dir, "nodes"))
	if err != nil {
		return 0, err
	}
	var all sync.WaitGroup
	failures := make([]error, len(list))
	for i, d := range list {
		p, err := process.Find(filepath.Join(dir, "nodes", d.Name()), log)
		if err != nil {
			return ended, err
		}
		if p != nil {
			ended++
			all.Add(1)
			engine.Go("stop a server", log, func() {
				defer all.Done()
				if !p.Terminate(shutdownTimeout) {
					failures[i] = fmt.Errorf("%s (pid %d) has not shut down within %s and is left running, because its data may not be saved: see %s",
						d.Name(), p.PID, shutdownTimeout, filepath.Join(dir, "nodes", d.Name(), "log"))
				}
			})
		}
	}
	all.Wait()
	return ended, errors.Join(failures...)
}
