// The container's limit of memory: beyond it the system ends the process without a word, so the log has one in time.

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
	limitNear = 85 // percent of the limit, from which on it is near
	limitFar  = 70 // below which it is far again
)

// memoryWatch compares what the process may hold with what it holds.
type memoryWatch struct {
	root      fs.FS // that /proc and /sys are in
	maxmemory func() int64
	log       hclog.Logger
	near      bool // it has been said
}

// watchMemory warns until ctx ends, and at every change of maxmemory.
func watchMemory(ctx context.Context, s *config.Settings, log hclog.Logger) {
	w := &memoryWatch{root: os.DirFS("/"), maxmemory: s.Value("maxmemory").Int, log: log}
	if cgroup.Memory(w.root) == 0 {
		return
	}
	w.settled()
	s.OnChange("maxmemory", func(string) { w.settled() })
	engine.Go("memory limit", log, func() { every(ctx, limitLook, w.look) })
}

// settled says when maxmemory is more than there can be.
func (w *memoryWatch) settled() {
	if limit, most := cgroup.Memory(w.root), w.maxmemory(); limit > 0 && most > limit {
		w.log.Warn("maxmemory is above the container's memory limit: the server would be OOM-killed before it evicts anything. Set maxmemory to 75% to leave room for overhead",
			"maxmemory", most, "limit", limit)
	}
}

// look says when a server without maxmemory comes near the limit, once until it is far from it again.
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

// resident is the process's memory in bytes.
func (w *memoryWatch) resident() int64 {
	text, _ := fs.ReadFile(w.root, "proc/self/statm")
	if f := strings.Fields(string(text)); len(f) > 1 {
		pages, _ := strconv.ParseInt(f[1], 10, 64)
		return pages * int64(os.Getpagesize())
	}
	return 0
}
