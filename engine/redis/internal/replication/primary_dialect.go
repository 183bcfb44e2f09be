// Replica dialects: the features that other server implementations and versions support.
//
// Redis, Valkey and earlier releases of cachesrv skip a command that they do not know and keep acknowledging. All
// replicas share one stream at the same offsets, so it cannot be rewritten for one of them. Instead the replica is
// disconnected before it receives the command, and gets a full sync in a format that it can read.

package replication

import (
	"fmt"
	"sync"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/snapshot"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

// moduleFeatures depend on a module or a data type, which the handshake of Redis and Valkey does not reveal.
const moduleFeatures = command.FeatureSearch | command.FeatureTimeSeries | command.FeatureJSON | command.FeatureVectorSets | command.FeatureArrays |
	command.FeatureBloom | command.FeatureRedisBloom | command.FeatureValkeyBloom | command.FeatureSketches | wordFeatures

// wordFeatures are newer than the other module features. Releases without them refuse their commands.
const wordFeatures = command.FeatureSuggestions | command.FeatureWordLists

// serversWith names the oldest servers that have one feature.
func serversWith(f command.Feature) string {
	switch f {
	case command.FeaturePayload11:
		return "Redis 7.2 or Valkey"
	case command.FeatureFieldExpiry:
		return "Valkey 9, Redis 8 with repl-rdb-channel on, or Redis 7.4 with rdb-version 12 set on this server"
	case command.FeaturePayload12:
		return "Redis 7.4"
	case command.FeatureHashEx:
		return "Valkey 9, or Redis 8 with repl-rdb-channel on"
	case command.FeatureRedis8:
		return "Redis 8 with repl-rdb-channel on"
	case command.FeatureProducers:
		return "Redis 8.6 with repl-rdb-channel on"
	case command.FeatureNack:
		return "Redis 8.8 with repl-rdb-channel on"
	case command.FeatureSearch:
		return "a current cachesrv, because it is in a transaction"
	case command.FeatureSuggestions:
		return "Redis with its search module or a current cachesrv"
	case command.FeatureWordLists:
		return "a current cachesrv"
	case command.FeatureTimeSeries:
		return "Redis with its timeseries module or a current cachesrv"
	case command.FeatureJSON:
		return "a JSON module or a current cachesrv"
	case command.FeatureVectorSets:
		return "Redis 8 with vector sets or a current cachesrv"
	case command.FeatureBloom:
		return "a Bloom filter module or a current cachesrv"
	case command.FeatureArrays:
		return "Redis 8.8 or a current cachesrv"
	case command.FeatureValkeyBloom:
		return "Valkey with its bf module or a current cachesrv"
	case command.FeatureRedisBloom, command.FeatureSketches:
		return "Redis with its bf module or a current cachesrv"
	}
	return "Valkey 9"
}

// The RDB versions of Redis 8.6 and 8.8.
var (
	producersVersion = rdb.KindStream4.Version()
	nackVersion      = rdb.KindStream5.Version()
)

// dialect describes what may be sent to one replica.
type dialect struct {
	features   command.Feature
	version    int  // minimum RDB version of a full sync; 0: rdb-version
	oldStreams bool // a full sync leaves out what Redis 8.6 and 8.8 have added to streams
}

// dialectOf derives the dialect from the handshake. loads is an RDB version that a Redis 8 replica has loaded, or is to
// be tested with.
func (mgr *Manager) dialectOf(w Handshake, loads int) dialect {
	const redis74 = command.FeaturePayload11 | command.FeatureFieldExpiry | command.FeaturePayload12
	setting := mgr.settings.Int("rdb-version")
	switch {
	case w.timed && w.suggests: // cachesrv
		return dialect{features: command.AllFeatures}
	case w.timed && w.modules: // an earlier release
		return dialect{features: command.AllFeatures &^ wordFeatures}
	case w.timed: // one before that
		return dialect{features: command.AllFeatures &^ moduleFeatures}
	case w.valkey:
		return dialect{features: command.FeaturePayload11 | command.FeatureFieldExpiry | command.FeatureHashEx | command.FeatureValkey9, version: rdb.Valkey}
	case w.versioned: // Valkey 8
		return dialect{features: command.FeaturePayload11, version: rdb.Version, oldStreams: true}
	case w.redis8:
		d := dialect{features: redis74 | command.FeatureHashEx | command.FeatureRedis8, version: max(rdb.Newest, loads)}
		if loads >= producersVersion {
			d.features |= command.FeatureProducers
		}
		if loads >= nackVersion {
			d.features |= command.FeatureNack
		}
		return d
	case w.Port == 0 && setting >= timedVersion: // a tool, not a server
		return dialect{features: command.AllFeatures}
	case w.Port == 0:
		return dialect{features: command.AllFeatures &^ command.FeatureFieldExpiry}
	case setting == timedVersion: // Redis 7 does not announce its version, so the operator has to
		return dialect{features: redis74, oldStreams: true}
	case setting == rdb.Valkey:
		return dialect{version: rdb.Version, oldStreams: true}
	case setting > rdb.Version:
		return dialect{features: command.FeaturePayload11, oldStreams: true}
	}
	return dialect{oldStreams: true}
}

// peerNote is the state of a replica that is kept across its connections.
type peerNote struct {
	cut bool // it was disconnected before an unsupported command, which a partial resync would reach again

	// Redis 8 does not announce its minor version, but rejects an RDB file newer than its own. So after a cut it gets a
	// full sync in the version that introduced the command; acknowledging that proves support for the command.
	loads int

	// Likewise, loading a full sync with a module's values shows that a replica has the module.
	modules command.Feature
}

// peerNotes maps replica addresses to their notes.
type peerNotes struct {
	mu    sync.Mutex // guards notes; a leaf
	notes map[string]peerNote
}

// maxPeerNotes bounds the map. A replica that was forgotten is at worst disconnected once more.
const maxPeerNotes = 1024

func (p *peerNotes) get(name string) peerNote {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.notes[name]
}

func (p *peerNotes) set(name string, note peerNote) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if note == (peerNote{}) {
		delete(p.notes, name)
		return
	}
	if p.notes == nil || len(p.notes) >= maxPeerNotes {
		p.notes = map[string]peerNote{}
	}
	p.notes[name] = note
}

// negotiate sets the link's dialect. It runs before the link is visible to other goroutines.
func (l *ReplicaLink) negotiate() {
	l.note = l.mgr.Primary.peers.get(l.name())
	l.dialect = l.mgr.dialectOf(l.Handshake, l.note.loads)
	l.dialect.features |= l.note.modules
	if l.Handshake.versioned && !l.Handshake.timed {
		l.mgr.shared.ValkeyReplicas.Store(true)
	}
	if l.dialect.features != command.AllFeatures && l.Handshake.Port != 0 {
		l.filter = &streamFilter{table: l.mgr.shared.Table, allowed: l.dialect.features, foreign: !l.Handshake.timed}
	}
}

// understands reports whether the next piece of the stream may go to the replica, and disconnects it if not. l.use is
// held.
func (l *ReplicaLink) understands(piece []byte) bool {
	if l.filter == nil {
		return true
	}
	l.filter.allowed |= command.Feature(l.sentModules.Load()) // without them it fails to load, and never reads the stream
	missing := l.filter.scan(piece)
	if missing == 0 {
		return true
	}
	if l.mode.Swap(modeIdle) == modeIdle {
		return false
	}
	note := peerNote{cut: true, loads: l.note.loads, modules: l.provenModules()}
	switch {
	case l.Handshake.redis8 && missing == command.FeatureProducers:
		note.loads = producersVersion
	case l.Handshake.redis8 && missing == command.FeatureNack:
		note.loads = nackVersion
	}
	l.mgr.Primary.peers.set(l.name(), note)
	why := fmt.Sprintf("this %s needs %s", l.filter.command(), serversWith(missing))
	l.mgr.log.Warn("Disconnecting a replica that may not understand a write. It needs a full sync", "replica", l.name(), "reason", why)
	l.conn.Kill(why)
	return false
}

// provenModules returns the modules whose values the replica has loaded. A full sync without such values proves nothing,
// for example if the key that caused it is gone by then.
func (l *ReplicaLink) provenModules() command.Feature {
	if l.ackCount.Load() == 0 {
		return l.note.modules
	}
	return l.note.modules | command.Feature(l.sentModules.Load())
}

func (d dialect) format() snapshot.Format {
	return snapshot.Format{Version: d.version, OldStreams: d.oldStreams}
}
