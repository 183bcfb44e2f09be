// client: the session of one connection, and everything a command handler works with.

package redis

import (
	"sync/atomic"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/internal/suspension"
	"github.com/cachesrv/cachesrv/engine/internal/tierwait"
	"github.com/cachesrv/cachesrv/engine/redis/acl"
	"github.com/cachesrv/cachesrv/engine/redis/internal/clusternode"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/iam"
	"github.com/cachesrv/cachesrv/engine/redis/internal/memwait"
	"github.com/cachesrv/cachesrv/engine/redis/internal/relay"
	"github.com/cachesrv/cachesrv/engine/redis/internal/replication"
	"github.com/cachesrv/cachesrv/engine/redis/internal/tenants"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// client is one connection's state. public is read by other goroutines (CLIENT LIST); all the rest belongs to the loop that owns the connection. What every request
// needs stands first, up to the beginning of public, in few cache lines: those of other clients have displaced it since the last one.
type client struct {
	command.Context

	e      *Engine
	conn   *engine.Conn
	parser resp.Parser

	state   connState
	replies replyMode

	authed     bool
	settled    bool
	entered    bool // holds the shared side of the store
	noTouch    bool
	found      bool // keys is filled in already: the cluster had to know the slot
	leasedRead bool // this Feed has read data as the primary of a group, so its replies need a valid lease
	waited     bool // the current login has done its waiting
	counts     bool // the current request is one of those that slotUses counts
	flushed    bool // its request has emptied the store, so the snapshot on the disk has to be emptied too

	// These exist only while Feed runs.
	st    *counters
	run   run
	ahead []core.Wanted // of the current request and those behind it, as far as they were looked at

	rest     int          // bytes that the last Feed left: the start of a request
	redacted uint64       // bit n: argument n is a secret; the last bit stands for all arguments from there on
	multi    *transaction // being collected or run, nil outside
	track    *tracker     // CLIENT TRACKING, nil without
	limit    tenants.Session
	route    clusternode.Session
	gateway  relay.Session
	public   public

	watch  *core.Watch      // keys of WATCH, nil without
	tier   *tierwait.Waiter // nil without a disk tier, and for clients that cannot be suspended
	iam    *iam.Session     // nil unless it has logged in with an access key
	script *runner          // of an agent: the script that it works for

	logged   uint64 // position of its last change in the log
	short    int64  // bytes that the current command lacks, with errRoom
	spread   int    // bytes that it has sent to others, while it counts
	ranIn    int    // the slot of the keys that its script has used, likewise; noSlot: none, or of several
	repl     replication.Session
	monitor  bool // is shown the commands
	scripted bool // an agent that acts for a script

	overdrawn bool // the current write was admitted though no room could be made for it
	bundled   bool // the journal has got a MULTI for the current command and what observers attach to it
	writesKey bool // inside WriteKey

	roomWait memwait.Wait // for maxmemory-wait

	calledFor *callOrigin // only in a call from another shard on behalf of a user
}

// replyMode is the state of CLIENT REPLY. Zero sends every reply.
type replyMode uint8

const (
	replyOff      replyMode = 1 << iota
	replySkip               // for the current request
	replySkipNext           // the current request is CLIENT REPLY SKIP
)

// muted reports that the reply to the current request is not sent.
func (c *client) muted() bool { return c.replies&(replyOff|replySkip) != 0 }

// init makes c a client of the engine.
func (c *client) init(e *Engine, conn *engine.Conn) {
	c.e, c.conn, c.Server, c.Host = e, conn, &e.shared, c
}

// attach lends the client a worker and its counters for some requests. detach ends that.
func (c *client) attach(w *engine.Worker, st *counters) {
	c.W, c.Tx, c.st, c.Lookups = w, w.Tx, st, &st.Lookups
}

func (c *client) detach() { c.W, c.Tx, c.st, c.Lookups = nil, nil, nil, nil }

// public is what other goroutines may read.
type public struct {
	last                  atomic.Pointer[command.Row]
	subs                  atomic.Pointer[subscriber]  // nil: subscribed to nothing
	user                  atomic.Pointer[acl.Account] // whose rights it has; never nil
	held                  atomic.Int64                // bytes kept for it outside of its connection's buffers
	name, lib, libVersion atomic.Pointer[string]
	blocked               atomic.Pointer[blocked] // its waiting, nil until the first
	db                    atomic.Int32
	bits                  atomic.Uint32
	watch                 atomic.Pointer[core.Watch] // only to ask whether it is broken
	watched               atomic.Int32               // keys of it
	queued                atomic.Int32               // requests of its transaction and 1; 0 without
	suspension            suspension.State
}

const (
	bitV3 uint32 = 1 << iota
	bitNoEvict
	bitNoTouch
	bitRedirects // it understands -REDIRECT
	bitImporting // it copies data from another server, and sees expired keys while import-mode is on
	bitClosing
	bitAuthed
	bitMonitor
	bitReplica
	bitPrimary // the connection to this replica's primary
	bitPaused  // suspended until CLIENT PAUSE ends
	bitUnix    // these only while flags are written
	bitMulti
	bitDirty // a key that it watches has changed
	bitSubscribed
)

// hold charges the client with n bytes more (fewer: n below 0) that are kept for it outside of its connection's buffers: they count for the
// memory limit, for maxmemory-clients and in CLIENT LIST. Any goroutine may call it.
func (c *client) hold(n int) {
	c.public.held.Add(int64(n))
	c.e.store.AddForeign(int64(n))
}

// setBit publishes one of the bits.
func (c *client) setBit(bit uint32, on bool) {
	if on {
		c.public.bits.Or(bit)
	} else {
		c.public.bits.And(^bit)
	}
}

func (c *client) hasBit(bit uint32) bool { return c.public.bits.Load()&bit != 0 }

func text(p *atomic.Pointer[string]) string {
	if s := p.Load(); s != nil {
		return *s
	}
	return ""
}

// setText keeps a copy of b, nothing for an empty one.
func setText(p *atomic.Pointer[string], b []byte) {
	if len(b) == 0 {
		p.Store(nil)
		return
	}
	s := string(b)
	p.Store(&s)
}

// close ends the connection after the replies made so far.
func (c *client) close(why string) {
	c.state = stateClosing
	c.setBit(bitClosing, true)
	c.conn.Close(why)
}

// needsAuth reports that only commands marked noAuth are allowed.
func (c *client) needsAuth() bool { return !c.authed && c.e.users.Default.User().Locked() }

// settle tells the loop, once, that a valid command came from somebody who may send them.
func (c *client) settle() {
	if !c.settled {
		c.settled = true
		c.conn.Settled()
	}
}

// TellAtOnce hands the journal several commands that stand for this one and must not be torn apart.
func (c *client) TellAtOnce(list [][][]byte) {
	alone := len(list) > 1 && c.script == nil && (c.multi == nil || !c.multi.Running) && !c.bundles() // else they are a part of something whole
	if alone {
		c.Tx.BeginGroup()
		c.Tx.Record(c.DB, wordMULTI)
	}
	for _, words := range list {
		c.Tell(words...)
	}
	if alone {
		c.Tx.Record(c.DB, wordEXEC)
		c.Tx.EndGroup()
	}
}

// redact marks an argument as a secret: it appears neither in the slow log nor to monitors.
func (c *client) redact(arg int) { c.redacted |= 1 << min(arg, lastBit) }

// redactFrom marks an argument and all that follow it.
func (c *client) redactFrom(arg int) { c.redacted |= ^uint64(0) << arg }

// secret tells whether an argument was marked, or stands so far behind that it shares its mark with others.
func (c *client) secret(arg int) bool { return c.redacted&(1<<min(arg, lastBit)) != 0 }

const lastBit = 63

// Closed gives up what the connection held.
func (c *client) Closed(*engine.Worker) {
	c.Replication().Close()
	c.discard()
	c.public.blocked.Load().end()
	c.forsake()
	c.endMonitor()
	c.forgetPaused()
	c.limit.Release()
	c.Working.Reserved.Release()
	c.Quota.Release()
	c.iam.End()
	c.untrack()
}
