// Replica: role changes, and the state that decides which requests a replica serves.

package replication

import (
	"net"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/script"
)

// Replica is this server's role as a replica. Its methods may be called from any goroutine. While the server is a
// replica, it has a link and a goroutine that maintains it.
//
// On a replica the store has no journal: the change log holds the primary's stream and no local changes. Keys are
// neither expired nor evicted locally; expired keys are hidden from readers.
type Replica struct {
	mgr        *Manager
	readOnly   *config.Value
	serveStale *config.Value
	inSync     atomic.Bool
	Following  atomic.Bool
	head       atomic.Bool // it follows, but is the primary of its region: see Global

	// Step is held while a part of the stream is applied and appended to the change log, and while a snapshot starts,
	// so that the snapshot matches one offset. It is taken outside the store, before every lock except changing.
	Step sync.Mutex

	changing  sync.Mutex      // held during a role change; taken outside the store, before every other lock
	linkEnded <-chan struct{} // closed when the goroutine of the latest link has exited; guarded by changing

	mu        sync.Mutex   // guards the fields below; a leaf
	link      *primaryLink // nil on a writable primary; an ended link stays until it is replaced or the promotion is complete
	discarded uint64       // bytes of this server's own history that the last full sync discarded
	inherited bool         // the data belongs to a history that a primary may know
	unique    bool         // the data predates replication, and is saved once before it is replaced
	restored  bool         // the data was loaded with its replication position and has not changed since
	partial   bool         // keys were evicted while it was loaded, and the server has no role yet
	requested bool         // a client chose the primary, and there has been no full sync since

	diverged  string            // why the stream could not be applied; "" again after a full sync or a promotion
	savedAt   changelog.Stretch // the position of the data in savedFile, so that a retried full sync saves it only once
	savedFile string            // the latest copy that was saved before a full sync
}

func newReplica(mgr *Manager) *Replica {
	f := &Replica{mgr: mgr, readOnly: mgr.settings.Value("replica-read-only"), serveStale: mgr.settings.Value("replica-serve-stale-data")}
	return f
}

// PrimaryAddr returns the address of this server's primary; ok is false on a primary, and on a head.
func (f *Replica) PrimaryAddr() (host string, port int, ok bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.link == nil || f.link.upstream != nil {
		return "", 0, false
	}
	return f.link.host, f.link.port, true
}

// undecided reports whether the server is a group member that has not been promoted, even if it has no primary yet. It
// accepts no writes, so clients that discover the primary must not mistake it for one. A cluster primary keeps its role
// while it is partitioned, as in Redis.
func (f *Replica) undecided() bool { return f.mgr.Group.On && !f.mgr.clustered() && !f.Leads() }

// Switching reports whether the server is about to change its primary or be promoted.
func (f *Replica) Switching() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.link != nil && f.link.over()
}

// canServeSync reports whether this server is a primary or in sync with one. Only then may others sync from it. A head
// needs no link for that, but must not be about to replace its data.
func (f *Replica) canServeSync() bool {
	if !f.head.Load() {
		return !f.Following.Load() || f.inSync.Load()
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.diverged == "" && (f.link == nil || !f.link.receiving.Load())
}

// state returns the link state for ROLE ("connect", "connecting", "sync", "connected") and the replication offset,
// which is -1 unless connected.
func (f *Replica) state() (state string, offset int64) {
	f.mu.Lock()
	l := f.link
	f.mu.Unlock()
	if l == nil {
		return "none", -1
	}
	state = l.stage().String()
	switch {
	case l.over():
		return stageConnect.String(), -1
	case state != stageConnected.String():
		return state, -1
	}
	return state, int64(f.mgr.Changes.End())
}

// LoadsStaged reports whether a full sync is loading while clients are served from the old data.
func (f *Replica) LoadsStaged() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.link != nil && f.link.receiving.Load() && !f.mgr.data.Progress.On()
}

// ReplicateFrom implements REPLICAOF host port. With failover, it requests the target's promotion (PSYNC id offset
// FAILOVER): the target is a replica with exactly this server's data, none of which may be discarded before it accepts.
// done is then called once with the result.
func (f *Replica) ReplicateFrom(host string, port int, failover bool, done func(error)) error {
	return f.follow(&primaryLink{host: host, port: port, failover: failover, outcome: done}, true)
}

// follow makes the server a replica, or changes its primary. ordered is true for an explicit request, and false if the
// primary comes from the startup settings or the group.
func (f *Replica) follow(l *primaryLink, ordered bool) error {
	f.changing.Lock()
	defer f.changing.Unlock()
	mgr := f.mgr
	f.disconnect()
	if !f.Following.Load() {
		f.Demote()
		mgr.host.RoleChanged()
	}
	f.head.Store(false)
	mgr.Global.dropLinks("this server is no longer the primary of its shard")
	mgr.settings.Note("replicaof", l.host+" "+strconv.Itoa(l.port))
	return f.startLink(l, ordered)
}

// startLink replaces the link, which has been ended. changing is held.
func (f *Replica) startLink(l *primaryLink, ordered bool) error {
	mgr := f.mgr
	l.mgr, l.f, l.quit, l.ended = mgr, f, make(chan struct{}), make(chan struct{})
	l.before, f.linkEnded = f.linkEnded, l.ended
	l.own = f.inherits() && !mgr.Changes.History().Foreign
	f.mu.Lock()
	f.requested = ordered
	l.since.Store(time.Now().UnixNano())
	f.link = l
	f.mu.Unlock()
	if !mgr.data.Start("link to the primary", l.run) {
		close(l.ended)
		return engine.ErrStopped
	}
	if l.upstream != nil {
		mgr.data.Start("probes of the primary region", l.probe)
	}
	return nil
}

// Demote turns a primary into a replica that has no primary yet.
func (f *Replica) Demote() {
	mgr := f.mgr
	mgr.Changes.Hush(changelog.Following, true)
	f.Following.Store(true)
	mgr.alert.Or(command.AlertReplica) // setForeign waits for writes that have already passed this check
	whole := mgr.Changes.setForeign(true)
	f.mu.Lock()
	f.inherited = (whole || f.restored) && !f.partial
	f.restored, f.partial = false, false
	f.mu.Unlock()
	mgr.host.Demoted()
}

// disconnect ends the current link, so that no more of its stream is applied. The caller replaces or clears the link.
func (f *Replica) disconnect() {
	f.mu.Lock()
	l := f.link
	f.mu.Unlock()
	f.inSync.Store(false)
	if l == nil {
		return
	}
	l.end()
	f.Step.Lock() // wait for the part of the stream that is being applied
	defer f.Step.Unlock()
}

// Promote implements REPLICAOF NO ONE. When it returns, the change log has its new history. The data is unchanged, even
// if the last transaction of the stream is incomplete. In a region that refuses writes, the server becomes a head.
func (f *Replica) Promote() error {
	f.changing.Lock()
	defer f.changing.Unlock()
	return f.lead()
}

// lead is Promote with changing held.
func (f *Replica) lead() error {
	if f.mgr.Global.ReadOnly() {
		return f.becomeHead()
	}
	if !f.Following.Load() {
		return nil
	}
	mgr := f.mgr
	f.disconnect()
	if f.hasDiverged() {
		mgr.log.Warn("Promoting a replica that could not apply a write from its primary. Its own replicas need a full sync")
		mgr.Changes.Interrupt()
	} else {
		mgr.Changes.Promote()
	}
	mgr.ExpectReplicas()
	mgr.Changes.setForeign(false)
	mgr.Primary.Drop("the replication ID changed")
	f.Following.Store(false)
	mgr.Changes.Hush(changelog.Following, false)
	mgr.host.RoleChanged()
	mgr.alert.And(^command.AlertReplica)
	f.head.Store(false)
	f.mu.Lock()
	f.link = nil // once INFO reports a primary, writes must succeed
	f.diverged = ""
	f.unique = f.unique && !f.managed() // from now on the replication history decides whether a copy is needed
	f.mu.Unlock()
	mgr.settings.Note("replicaof", "")
	return nil
}

// inherits reports whether a primary may know the data's replication history.
func (f *Replica) inherits() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.inherited
}

func (f *Replica) inherit(known bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.inherited = known
}

// clearUnique records that no data exists only on this server.
func (f *Replica) clearUnique() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.unique = false
}

func (f *Replica) isRequested() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.requested
}

// Stale reports whether the data may be stale and must not be served.
func (f *Replica) Stale() bool {
	return !f.inSync.Load() && !f.serveStale.Bool() && (!f.head.Load() || f.mgr.Global.config.Load().role != roleFenced)
}

// RefusesWrites reports whether a replica rejects the writes of clients. A read-only region ignores replica-read-only:
// its head reports the role of a primary, so clients could not tell that their writes stay local.
func (f *Replica) RefusesWrites() bool {
	return f.readOnly.Bool() || f.head.Load() || f.mgr.Global.ReadOnly()
}

// RefuseScript returns the error, if any, with which a replica rejects a script that declares flags. writes is set if
// the flags allow writes.
func (f *Replica) RefuseScript(flags script.Flags, writes bool) error {
	switch {
	case writes && f.RefusesWrites():
		return ErrReadOnly
	case f.Stale() && flags&script.AllowStale == 0:
		return ErrMasterDown
	}
	return nil
}

var (
	ErrReadOnly   error = command.ReplyError("READONLY You can't write against a read only replica.")
	ErrMasterDown error = command.ReplyError("MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'.")
)

// AnnouncedPort returns the port that this server announces to its primary.
func (f *Replica) AnnouncedPort() int {
	s := f.mgr.settings
	if n := s.Int("replica-announce-port"); n != 0 {
		return int(n)
	}
	kind := "tcp"
	if s.Bool("tls-replication") {
		kind = "tls"
	}
	if server := f.mgr.host.Server(); server != nil {
		for _, a := range server.Addresses() {
			if tcp, ok := a.Addr.(*net.TCPAddr); ok && strings.HasPrefix(a.Kind(), kind) {
				return tcp.Port
			}
		}
	}
	return int(s.Int("port"))
}

// ExpectReplicas activates the backlog before any replica is connected, so that replicas of the previous history can
// partially resync when they reconnect.
func (mgr *Manager) ExpectReplicas() {
	mgr.Primary.stream.Lock()
	defer mgr.Primary.stream.Unlock()
	mgr.Primary.activate()
}
