// Package snapshot writes the dataset as an RDB file or as commands while clients are served, and loads RDB files in
// parallel. Package persistence decides when that happens and owns the files; package rdb is the codec.
//
// Lock order: Host.StreamLock, the store, the snapshot's lock, aside.mu, spool.mu.
package snapshot

import (
	"sync"
	"sync/atomic"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/scriptstore"
	"github.com/cachesrv/cachesrv/engine/redis/persistence"
	"github.com/cachesrv/cachesrv/engine/redis/script"
)

// Host is what snapshots need of the engine.
type Host interface {
	// NewContext returns the context of an internal client, with which values are read and built.
	NewContext() *command.Context
	CompileLibrary(source string) (*script.Library, error)
	// StreamLock keeps a replica from applying its primary's stream, so that a snapshot begins at a known offset.
	StreamLock() sync.Locker
	// Origin returns the current replication position. The store is held exclusively, and so is StreamLock.
	Origin() Origin
}

// Format is the RDB dialect that the reader of a snapshot needs.
type Format struct {
	Version    int  // the minimum; 0: rdb-version
	OldStreams bool // omit what Redis 8.6 and 8.8 have added to streams
}

// Manager writes and loads the snapshots of one engine.
type Manager struct {
	host      Host
	shared    *command.Server
	store     *core.Store
	settings  *config.Settings
	log       hclog.Logger
	table     *command.Table
	data      *persistence.Engine
	functions *scriptstore.Functions

	idleRegion atomic.Pointer[region] // nil while a spool uses it

	Stats Progress
}

// Init connects the manager to its engine.
func (mgr *Manager) Init(host Host, s *command.Server, data *persistence.Engine, functions *scriptstore.Functions) {
	mgr.host, mgr.data, mgr.functions = host, data, functions
	mgr.shared, mgr.store, mgr.settings, mgr.log, mgr.table = s, s.Store, s.Settings, s.Log, s.Table
}

// NewLoader prepares the loading of one file.
func (mgr *Manager) NewLoader(how persistence.Loading) *Loader {
	return &Loader{mgr: mgr, Loading: how}
}

// NewAuxChecker returns an AuxLoader that only validates records.
func NewAuxChecker(table *command.Table) *AuxLoader { return &AuxLoader{table: table} }
