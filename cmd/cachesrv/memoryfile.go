// The memory file at the start and at the end of a server.

package main

import (
	"fmt"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
)

// identity is what the next start must have in common with this one to go on with its data.
func identity(s *config.Settings) string {
	id := "engine " + s.Get("engine")
	if s.Engine() == config.Memcached {
		id += fmt.Sprintf(", item-size-max %d, disable-cas %s", s.Int("item-size-max"), s.Get("disable-cas"))
	}
	return id
}

// reportStart says how much memory the store can have, and what was found in the memory file.
func reportStart(s *config.Settings, store *core.Store, log hclog.Logger) {
	fitRlimits(s, store, log)
	file := s.Get("memory-file")
	if file == "" {
		return
	}
	switch warm := store.Warm(); {
	case warm.Restored:
		log.Info(fmt.Sprintf("warm restart: restored %d keys", store.Items()), "memory-file", file, "took", warm.Took.Round(time.Millisecond).String(),
			"kept since", warm.Saved.Format(time.RFC3339))
	case warm.Why != nil:
		log.Warn("no warm restart: the memory file failed validation and was reset", "memory-file", file, "why", warm.Why)
	default:
		log.Info("no warm restart: the memory file is new", "memory-file", file)
	}
}

// closeEngine ends the engine and then the store. clean: the server has ended in order, so its data may stay.
func closeEngine(s *config.Settings, store *core.Store, personality engine.Engine, clean bool, log hclog.Logger) {
	personality.Close()
	if personality.Left() {
		return // somebody may still be in it
	}
	defer store.Close() // after Keep it does nothing
	if s.Get("memory-file") == "" || !clean {
		return
	}
	memo, keep := personality.Memo()
	if !keep {
		log.Warn("data not kept in the memory file, as requested")
		return
	}
	began := time.Now()
	if err := store.Keep(memo); err != nil {
		log.Error("data not kept in the memory file: the next start will be empty", "error", err)
		return
	}
	log.Info("data kept in the memory file", "memory-file", s.Get("memory-file"), "took", time.Since(began).Round(time.Millisecond).String())
}
