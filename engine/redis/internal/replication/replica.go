// follower: this server's part as a replica. It changes roles, and knows what clients are told and refused meanwhile.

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

// Replica is that part. Its methods may be called from any goroutine. There is a link while the server is a replica, and a goroutine that keeps it.
//
// While it is one the store has no journal: what the primary has sent is the change log, and nothing that happens here is. Nothing expires or is evicted by itself; what is due
// is hidden from readers.
type Replica struct {
	mgr        *Manager
	ReadOnly   *config.Value
	serveStale *config.Value
	inSync     atomic.Bool
	Following  atomic.Bool

	// Step is held while a part of the stream is applied and handed to the change log, and while a snapshot begins: so that has the data of one offset. It is taken outside of the
	// store, before everything but changing.
	Step sync.Mutex

	changing sync.Mutex // held while the role changes; taken outside of the store, before everything else

	mu        sync.Mutex   // guards what follows; a leaf
	link      *primaryLink // nil: this is a primary, and takes writes. One that has ended stays until there is another, or that is so
	discarded uint64       // bytes of its own history that the last full copy has replaced
	inherited bool         // the data belongs to a history that a primary may know
	unique    bool         // the data is from before there was any replication: it is kept once before it is replaced
	restored  bool         // it was loaded, with its place in that history, and has not changed since
	requested bool         // a client has said whom to follow, and no full copy has come since

	diverged  string            // why the stream could not be applied; "" again after a full sync or a promotion
	savedAt   changelog.Stretch // the position of the data in savedFile, so that a retried full sync saves it only once
	savedFile string            // the latest copy that was saved before a full sync
}

func newReplica(mgr *Manager) *Replica {
	f := &Replica{mgr: mgr, ReadOnly: mgr.settings.Value("replica-read-only"), serveStale: mgr.settings.Value("replica-serve-stale-data")}
	return f
}

// PrimaryAddr is whom the server follows; not ok: nobody, it is a primary itself.
func (f *Replica) PrimaryAddr() (host string, port int, ok bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.link == nil {
		return "", 0, false
	}
	return f.link.host, f.link.port, true
}

// undecided tells that the server's group has not said yet whom it follows, if anybody. It takes no writes, and programs that look for the primary must not take it for that. The
// primary of a cluster still is one while it cannot reach the others, as with the original.
func (f *Replica) undecided() bool { return f.mgr.Group.On && !f.mgr.clustered() && f.Following.Load() }

// Switching tells that the server is about to follow another one, or nobody.
func (f *Replica) Switching() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.link != nil && f.link.over()
}

// canServeSync tells that the data is the primary's, or this server's own: only then can others copy it.
func (f *Replica) canServeSync() bool { return !f.Following.Load() || f.inSync.Load() }

// state is what ROLE says about the link ("connect", "connecting", "sync", "connected"), and the offset of the data, -1 without any.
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

// LoadsStaged tells that the primary's data comes while clients are served from the old data.
func (f *Replica) LoadsStaged() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.link != nil && f.link.receiving.Load() && !f.mgr.data.Progress.On()
}

// ReplicateFrom is REPLICAOF host port. With failover the new primary is asked to take over (PSYNC id offset FAILOVER): it is a replica that has exactly this
// server's data, of which nothing may be thrown away before it has agreed. done is then called once with the outcome.
func (f *Replica) ReplicateFrom(host string, port int, failover bool, done func(error)) error {
	return f.follow(&primaryLink{host: host, port: port, failover: failover, outcome: done}, true)
}

// follow makes the server a replica, or has it follow another primary. ordered: somebody wants that now, else the settings have said so at the start.
func (f *Replica) follow(l *primaryLink, ordered bool) error {
	f.changing.Lock()
	defer f.changing.Unlock()
	mgr := f.mgr
	l.mgr, l.f, l.quit, l.ended = mgr, f, make(chan struct{}), make(chan struct{})
	l.before = f.disconnect()
	if !f.Following.Load() {
		f.Demote()
		mgr.host.RoleChanged()
	}
	l.own = f.inherits() && !mgr.Changes.History().Foreign
	f.mu.Lock()
	f.requested = ordered
	l.since.Store(time.Now().UnixNano())
	f.link = l
	f.mu.Unlock()
	mgr.settings.Note("replicaof", l.host+" "+strconv.Itoa(l.port))
	if !mgr.data.Start("link to the primary", l.run) {
		close(l.ended)
		return engine.ErrStopped
	}
	return nil
}

// Demote makes a primary a replica, as yet of nobody.
func (f *Replica) Demote() {
	mgr := f.mgr
	mgr.Changes.Hush(changelog.Following, true)
	f.Following.Store(true)
	mgr.alert.Or(command.AlertReplica) // who has passed before is waited for by what comes next
	whole := mgr.Changes.setForeign(true)
	f.mu.Lock()
	f.inherited = whole || f.restored
	f.restored = false
	f.mu.Unlock()
	mgr.host.Demoted()
}

// disconnect ends the present link, so that nothing of it is applied any more. ended is closed when its goroutine has gone. The caller puts another link, or none, in its place.
func (f *Replica) disconnect() (ended <-chan struct{}) {
	f.mu.Lock()
	l := f.link
	f.mu.Unlock()
	f.inSync.Store(false)
	if l == nil {
		return nil
	}
	l.end()
	f.Step.Lock() // what is being applied is finished
	defer f.Step.Unlock()
	return l.ended
}

// Promote is REPLICAOF NO ONE. When it returns, the change log has its new history. The data stays as it is, also where the last transaction of the stream has not come whole.
func (f *Replica) Promote() error {
	f.changing.Lock()
	defer f.changing.Unlock()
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
	f.mu.Lock()
	f.link = nil // who reads in INFO that this is a primary can write
	f.diverged = ""
	f.unique = f.unique && !f.managed() // from now on the replication history decides whether a copy is needed
	f.mu.Unlock()
	mgr.settings.Note("replicaof", "")
	return nil
}

// inherits tells whether a primary may know the history that the data belongs to.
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

// clearUnique takes note that the data is the primary's: there is nothing of this server's own in it.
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

// Stale tells that the data may be old, and nobody is to see it.
func (f *Replica) Stale() bool { return !f.inSync.Load() && !f.serveStale.Bool() }

// RefuseScript is refuse for a script that says what it does. writes: it says that it may write.
func (f *Replica) RefuseScript(flags script.Flags, writes bool) error {
	switch {
	case writes && f.ReadOnly.Bool():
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

// AnnouncedPort is the port that the primary is told to reach this server at.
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

// ExpectReplicas has the change log get all changes though nobody follows them yet: replicas that know its former history come soon, and go on.
func (mgr *Manager) ExpectReplicas() {
	mgr.Primary.stream.Lock()
	defer mgr.Primary.stream.Unlock()
	mgr.Primary.activate()
}
