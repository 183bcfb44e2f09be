// Server: what all clients of one engine share.

package command

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/internal/budget"
	"github.com/cachesrv/cachesrv/engine/internal/invalidation"
	"github.com/cachesrv/cachesrv/engine/internal/quota"
	"github.com/cachesrv/cachesrv/engine/redis/internal/memwait"
	"github.com/cachesrv/cachesrv/engine/redis/value"
)

// Server is the part of an engine that families see. Its fields do not change after the engine has been constructed.
type Server struct {
	Store    *core.Store
	Settings *config.Settings
	Log      hclog.Logger
	Table    *Table
	Types    *Types
	Cluster  bool // cluster-enabled
	Engine   Engine
	Shards   Shards // nil unless Cluster

	Background Background
	Tags       *invalidation.Tags // set by its family

	Limits   *value.Limits
	MaxBulk  *config.Value // proto-max-bulk-len
	Compress *config.Value // rdbcompression
	HLLLimit *config.Value // hll-sparse-max-bytes
	MaxReply int           // bytes of a reply that repeats stored elements

	states []State
	closed sync.Once

	Working       budget.Budget
	Quotas        quota.Manager
	RoomWait      memwait.Gate
	Events        Events
	Dropped       Dropped
	ExpiredFields atomic.Int64
	indexHeap     atomic.Int64 // see CountIndexMemory

	// ValkeyReplicas is set once a Valkey replica has connected, before its sync. From then on, families replicate
	// commands that Valkey runs differently by their result.
	ValkeyReplicas atomic.Bool
}

// Init looks up the settings that handlers read.
func (s *Server) Init(store *core.Store, settings *config.Settings, log hclog.Logger, table *Table) {
	s.Store, s.Settings, s.Log, s.Table, s.Types = store, settings, log, table, table.Types
	s.Cluster = settings.Bool("cluster-enabled")
	s.Limits = value.NewLimits(settings)
	s.MaxBulk = settings.Value("proto-max-bulk-len")
	s.Compress = settings.Value("rdbcompression")
	s.HLLLimit = settings.Value("hll-sparse-max-bytes")
	s.Working.Init(store.MaxMemory)
	s.RoomWait.Init(store, settings)
	s.MaxReply = usualMaxReply
}

// State is what a family keeps per engine outside the keyspace, such as an index.
type State interface {
	// Close stops background work. No client is served any more, and the store is still open.
	Close()
}

// Start runs the Start hooks of the families. After an error, those that had started are closed.
func (s *Server) Start(families []Family) error {
	for _, f := range families {
		if f.Start == nil {
			continue
		}
		state, err := f.Start(s)
		if err != nil {
			s.Close()
			return err
		}
		s.states = append(s.states, state)
	}
	return nil
}

// Close closes the families' states in reverse order, once.
func (s *Server) Close() {
	s.closed.Do(func() {
		for _, state := range slices.Backward(s.states) {
			state.Close()
		}
	})
}

// StateOf returns the state of type T that a family's Start hook has returned.
func StateOf[T State](s *Server) T {
	for _, state := range s.states {
		if t, ok := state.(T); ok {
			return t
		}
	}
	panic("command: no family has started a state of this type")
}

// Drain waits until every goroutine that is in the store has left it.
func (s *Server) Drain() {
	tx := s.Store.NewTx()
	tx.Enter()
	defer tx.Leave()
	tx.Exclusive(func() {})
}

// Version is the version of Redis whose commands and replies the engine follows.
const Version = "7.2.0"
