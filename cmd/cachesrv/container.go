// Warnings about the container's memory limit, at which the kernel kills the process without notice.

package main

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/config/cgroup"
	"github.com/cachesrv/cachesrv/engine"
)

const (
	limitLook = 10 * time.Second
	limitNear = 85 // percent of the limit at which to warn
	limitFar  = 70 // percent below which the warning is rearmed
)

// memoryWatch compares the process's resident memory with its limit.
type memoryWatch struct {
	root      fs.FS // contains /proc and /sys
	maxmemory func() int64
	log       hclog.Logger
	near      bool // the warning has been logged
}

// watchMemory checks periodically until ctx ends, and at every change of maxmemory.
func watchMemory(ctx context.Context, s *config.Settings, log hclog.Logger) {
	w := &memoryWatch{root: os.DirFS("/"), maxmemory: s.Value("maxmemory").Int, log: log}
	if cgroup.Memory(w.root) == 0 {
		return
	}
	w.settled()
	s.OnChange("maxmemory", func(string) { w.settled() })
	engine.Go("memory limit", log, func() { every(ctx, limitLook, w.look) })
}

// settled warns if maxmemory exceeds the available memory.
func (w *memoryWatch) settled() {
	if limit, most := cgroup.Memory(w.root), w.maxmemory(); limit > 0 && most > limit {
		w.log.Warn("maxmemory is above the container's memory limit: the server would be OOM-killed before it evicts anything. Set maxmemory to 75% to leave room for overhead",
			"maxmemory", most, "limit", limit)
	}
}

// look warns once when a server without maxmemory approaches the limit, and again only after usage has dropped.
func (w *memoryWatch) look() {
	limit := cgroup.Memory(w.root)
	if limit == 0 || w.maxmemory() != 0 {
		return
	}
	held := w.resident()
	switch share := held * 100 / limit; {
	case share < limitFar:
		w.near = false
	case share >= limitNear && !w.near:
		w.near = true
		w.log.Warn(fmt.Sprintf("%d %% of the container's memory is in use and maxmemory is not set: the server will be OOM-killed at the limit. Set maxmemory, as in CONFIG SET maxmemory 75%%", share),
			"held", held, "limit", limit)
	}
}

// resident returns the process's resident memory in bytes.
func (w *memoryWatch) resident() int64 {
	text, _ := fs.ReadFile(w.root, "proc/self/statm")
	if f := strings.Fields(string(text)); len(f) > 1 {
		pages, _ := strconv.ParseInt(f[1], 10, 64)
		return pages * int64(os.Getpagesize())
	}
	return 0
}
