//go:build linux

// What serverless caches need of fake servers: memory, notifications about it, and gateways.

package controller

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/service/internal/datadir"
)

// serverlessState is the part of a fake server that only serverless caches use.
type serverlessState struct {
	cache   string // "" unless it is serverless
	gateway bool
	limit   int64
	evicts  bool
	watcher io.Writer
}

// loadLimit applies the settings file. w.mu is held.
func (p *fakeServer) loadLimit() {
	name, _, serverless := strings.Cut(p.node, ".serverless")
	if !serverless {
		return
	}
	var settings map[string]string
	text, err := os.ReadFile(filepath.Join(p.w.dir, "host"+p.host, p.node, datadir.SettingsFile))
	if err == nil {
		err = yaml.Unmarshal(text, &settings)
	}
	if p.cache = name; err == nil && !p.gateway {
		p.limit, err = strconv.ParseInt(settings["maxmemory"], 10, 64)
		p.evicts = settings["maxmemory-policy"] != "noeviction"
	}
	if err != nil {
		p.w.t.Error(err)
	}
	if p.evicts && p.w.onEviction != nil {
		p.w.onEviction()
	}
}

// demand returns the server's share of the data that clients try to store. w.mu is held.
func (p *fakeServer) demand() int64 {
	if p.cluster {
		return p.w.data[p.cache] * int64(p.slots) / core.SlotCount
	}
	return p.w.data[p.cache]
}

func (p *fakeServer) memoryInfo() string {
	return fmt.Sprintf("used_memory:%d\r\n", min(p.limit, p.demand()))
}

// store sets the data that clients try to store in a cache. Primaries without room for it notify their watchers.
func (w *world) store(cache string, bytes int64) {
	var watchers []io.Writer
	w.locked(func() {
		w.data[cache] = bytes
		for _, p := range w.servers {
			if p.writable() && p.watcher != nil && p.demand() > p.limit {
				watchers = append(watchers, p.watcher)
			}
		}
	})
	for _, to := range watchers {
		fmt.Fprint(to, ":1000\r\n")
	}
}

// takeOver makes a replica the primary of its shard.
func (p *fakeServer) takeOver(from *fakeServer) {
	if p.follows == "" {
		return
	}
	p.replicate()
	for _, other := range p.w.servers {
		if other == from || other.follows == from.address {
			other.follows = p.address
		}
	}
	p.follows, p.slots, from.slots = "", from.slots, 0
}
