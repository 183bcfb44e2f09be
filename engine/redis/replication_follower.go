// follower: this server's part as a replica. It changes roles, and knows what clients are told and refused meanwhile.

package redis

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

// follower is that part. Its methods may be called from any goroutine. There is a link while the server is a replica, and a goroutine that keeps it.
//
// While it is one the store has no journal: what the primary has sent is the change log, and nothing that happens here is. Nothing expires or is evicted by itself; what is due
// is hidden from readers.
type follower struct {
	e         *Engine
	readOnly  *config.Value
	serveOld  *config.Value
	inStep    atomic.Bool
	following atomic.Bool

	// step is held while a part of the stream is applied and handed to the change log, and while a snapshot begins: so that has the data of one offset. It is taken outside of the
	// store, before everything but changing.
	step sync.Mutex

	changing sync.Mutex // held while the role changes; taken outside of the store, before everything else

	mu        sync.Mutex // guards what follows; a leaf
	link      *link      // nil: this is a primary, and takes writes. One that has ended stays until there is another, or that is so
	discarded uint64     // bytes of its own history that the last full copy has replaced
	inherited bool       // the data belongs to a history that a primary may know
	precious  bool       // the data is from before there was any replication: it is kept once before it is replaced
	restored  bool       // it was loaded, with its place in that history, and has not changed since
	ordered   bool       // a client has said whom to follow, and no full copy has come since

	diverged  string            // why the stream could not be applied; "" again after a full sync or a promotion
	savedAt   changelog.Stretch // the position of the data in savedFile, so that a retried full sync saves it only once
	savedFile string            // the latest copy that was saved before a full sync
}

func newFollower(e *Engine) *follower {
	f := &follower{e: e, readOnly: e.settings.Value("replica-read-only"), serveOld: e.settings.Value("replica-serve-stale-data")}
	return f
}

// primary is whom the server follows; not ok: nobody, it is a primary itself.
func (f *follower) primary() (host string, port int, ok bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.link == nil {
		return "", 0, false
	}
	return f.link.host, f.link.port, true
}

// undecided tells that the server's group has not said yet whom it follows, if anybody. It takes no writes, and programs that look for the primary must not take it for that. The
// primary of a cluster still is one while it cannot reach the others, as with the original.
func (f *follower) undecided() bool { return f.e.group.on && !f.e.cluster.on && f.following.Load() }

// leaves tells that the server is about to follow another one, or nobody.
func (f *follower) leaves() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.link != nil && f.link.over()
}

// copyable tells that the data is the primary's, or this server's own: only then can others copy it.
func (f *follower) copyable() bool { return !f.following.Load() || f.inStep.Load() }

// state is what ROLE says about the link ("connect", "connecting", "sync", "connected"), and the offset of the data, -1 without any.
func (f *follower) state() (state string, offset int64) {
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
	return state, int64(f.e.changelog.End())
}

// loadsBeside tells that the primary's data comes while clients are served from the old data.
func (f *follower) loadsBeside() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.link != nil && f.link.comes.Load() && !f.e.data.Progress.On()
}

// replicateFrom is REPLICAOF host port. With failover the new primary is asked to take over (PSYNC id offset FAILOVER): it is a replica that has exactly this
// server's data, of which nothing may be thrown away before it has agreed. done is then called once with the outcome.
func (f *follower) replicateFrom(host string, port int, failover bool, done func(error)) error {
	return f.follow(&link{host: host, port: port, failover: failover, outcome: done}, true)
}

// follow makes the server a replica, or has it follow another primary. ordered: somebody wants that now, else the settings have said so at the start.
func (f *follower) follow(l *link, ordered bool) error {
	f.changing.Lock()
	defer f.changing.Unlock()
	e := f.e
	l.e, l.f, l.quit, l.ended = e, f, make(chan struct{}), make(chan struct{})
	l.before = f.cut()
	if !f.following.Load() {
		f.obey()
		e.oomScore.follow()
	}
	l.own = f.inherits() && !e.changelog.History().Foreign
	f.mu.Lock()
	f.ordered = ordered
	l.since.Store(time.Now().UnixNano())
	f.link = l
	f.mu.Unlock()
	e.settings.Note("replicaof", l.host+" "+strconv.Itoa(l.port))
	if !e.data.Start("link to the primary", l.run) {
		close(l.ended)
		return errClosing
	}
	return nil
}

// obey makes a primary a replica, as yet of nobody.
func (f *follower) obey() {
	e := f.e
	e.changelog.Hush(changelog.Following, true)
	f.following.Store(true)
	e.alert.Or(alertReplica) // who has passed before is waited for by what comes next
	whole := e.changelog.follows(true)
	f.mu.Lock()
	f.inherited = whole || f.restored
	f.restored = false
	f.mu.Unlock()
	e.restExpiry()
	e.dismissBlocked()
}

// cut ends the present link, so that nothing of it is applied any more. ended is closed when its goroutine has gone. The caller puts another link, or none, in its place.
func (f *follower) cut() (ended <-chan struct{}) {
	f.mu.Lock()
	l := f.link
	f.mu.Unlock()
	f.inStep.Store(false)
	if l == nil {
		return nil
	}
	l.end()
	f.step.Lock() // what is being applied is finished
	defer f.step.Unlock()
	return l.ended
}

// promote is REPLICAOF NO ONE. When it returns, the change log has its new history. The data stays as it is, also where the last transaction of the stream has not come whole.
func (f *follower) promote() error {
	f.changing.Lock()
	defer f.changing.Unlock()
	if !f.following.Load() {
		return nil
	}
	e := f.e
	f.cut()
	if f.hasDiverged() {
		e.log.Warn("Promoting a replica that could not apply a write from its primary. Its own replicas need a full sync")
		e.changelog.Interrupt()
	} else {
		e.changelog.Promote()
	}
	e.expectReplicas()
	e.changelog.follows(false)
	e.replicas.drop("the replication ID changed")
	f.following.Store(false)
	e.changelog.Hush(changelog.Following, false)
	e.oomScore.follow()
	e.restExpiry()
	e.alert.And(^alertReplica)
	f.mu.Lock()
	f.link = nil // who reads in INFO that this is a primary can write
	f.diverged = ""
	f.precious = f.precious && !f.managed() // from now on the replication history decides whether a copy is needed
	f.mu.Unlock()
	e.settings.Note("replicaof", "")
	return nil
}

// inherits tells whether a primary may know the history that the data belongs to.
func (f *follower) inherits() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.inherited
}

func (f *follower) inherit(known bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.inherited = known
}

// shares takes note that the data is the primary's: there is nothing of this server's own in it.
func (f *follower) shares() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.precious = false
}

func (f *follower) isOrdered() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.ordered
}

// restExpiry is judgeExpiry for who does not hold pause.mu.
func (e *Engine) restExpiry() {
	e.pause.mu.Lock()
	defer e.pause.mu.Unlock()
	e.judgeExpiry()
}

// refuse gives the error of a command that a replica does not run for clients.
func (f *follower) refuse(c *client, cmd *command.Row) error {
	if c.redirects && (c.has(cmd, command.Write) || !c.readsReplica && c.has(cmd, command.ReadOnly)) {
		if host, port, ok := f.primary(); ok {
			return redirection("REDIRECT " + host + ":" + strconv.Itoa(port))
		}
	}
	switch {
	case f.readOnly.Bool() && c.has(cmd, command.Write):
		if f.e.cluster.single.Load() {
			if to := f.e.cluster.sendOn(c, cmd); to != nil {
				return to
			}
		}
		return errReadOnly
	case f.outdated() && (cmd.Flags&command.Stale == 0 || !c.all(cmd, command.Stale)):
		return errMasterDown
	}
	return nil
}

// outdated tells that the data may be old, and nobody is to see it.
func (f *follower) outdated() bool { return !f.inStep.Load() && !f.serveOld.Bool() }

// refuseScript is refuse for a script that says what it does. writes: it says that it may write.
func (f *follower) refuseScript(flags script.Flags, writes bool) error {
	switch {
	case writes && f.readOnly.Bool():
		return errReadOnly
	case f.outdated() && flags&script.AllowStale == 0:
		return errMasterDown
	}
	return nil
}

// has tells whether a command, or one that it is about to run as EXEC, has one of some flags; all, whether they all have.
func (c *client) has(cmd *command.Row, of command.Flags) bool {
	if cmd.Flags&of != 0 {
		return true
	}
	if cmd == c.e.table.exec && c.multi != nil {
		for _, q := range c.multi.requests {
			if q.cmd.Flags&of != 0 {
				return true
			}
		}
	}
	return false
}

func (c *client) all(cmd *command.Row, of command.Flags) bool {
	if cmd == c.e.table.exec && c.multi != nil {
		for _, q := range c.multi.requests {
			if q.cmd.Flags&of == 0 {
				return false
			}
		}
	}
	return true
}

var (
	errReadOnly   error = command.ReplyError("READONLY You can't write against a read only replica.")
	errMasterDown error = command.ReplyError("MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'.")
	errDismissed  error = command.ReplyError("UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)")
)

// dismissBlocked ends the connections of clients that wait for something that only a primary can give.
func (e *Engine) dismissBlocked() {
	s := e.server.Load()
	if s == nil {
		return
	}
	s.Conns(func(conn *engine.Conn) bool {
		if c, ok := conn.Session().(*client); ok {
			c.public.blocked.Load().dismiss()
		}
		return true
	})
}

func (b *blocked) dismiss() {
	if b == nil || b.stops.Load() || b.c.conn.Killed() || !b.end() {
		return
	}
	b.fail(errDismissed)
	b.c.conn.Post(func(w *engine.Worker) {
		b.deliver(w)
		b.c.close("it was blocked when the server became a replica")
	})
}

// ownPort is the port that the primary is told to reach this server at.
func (f *follower) ownPort() int {
	s := f.e.settings
	if n := s.Int("replica-announce-port"); n != 0 {
		return int(n)
	}
	kind := "tcp"
	if s.Bool("tls-replication") {
		kind = "tls"
	}
	if server := f.e.server.Load(); server != nil {
		for _, a := range server.Addresses() {
			if tcp, ok := a.Addr.(*net.TCPAddr); ok && strings.HasPrefix(a.Kind(), kind) {
				return tcp.Port
			}
		}
	}
	return int(s.Int("port"))
}

// expectReplicas has the change log get all changes though nobody follows them yet: replicas that know its former history come soon, and go on.
func (e *Engine) expectReplicas() {
	e.replicas.stream.Lock()
	defer e.replicas.stream.Unlock()
	e.replicas.feed()
}
