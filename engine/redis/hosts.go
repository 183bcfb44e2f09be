// The engine and its clients as the packages snapshot, replication, clusternode and migrate see them.

package redis

import (
	"bytes"
	"sync"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/redis/internal/clusternode"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/migrate"
	"github.com/cachesrv/cachesrv/engine/redis/internal/replication"
	"github.com/cachesrv/cachesrv/engine/redis/internal/snapshot"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/ft"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/generic"
	"github.com/cachesrv/cachesrv/engine/redis/replay"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
	"github.com/cachesrv/cachesrv/engine/redis/script"
)

// host implements the Host interfaces. It is a type of its own to keep these methods out of Engine's exported API.
type host struct{ *Engine }

// Handlers find these through a type assertion on Context.Host.
var (
	_ replication.Client = (*client)(nil)
	_ clusternode.Client = (*client)(nil)
	_ migrate.Client     = (*client)(nil)
	_ ft.Client          = (*client)(nil)
)

func (e host) NewContext() *command.Context { return &e.internalClient().Context }
func (e host) CompileLibrary(source string) (*script.Library, error) {
	return e.scripts.compile(source)
}
func (e host) StreamLock() sync.Locker { return &e.repl.Replica.Step }
func (e host) Origin() snapshot.Origin {
	if e.store.OmitsUnreadable() { // other servers still have the omitted keys, so a partial resync would diverge
		return snapshot.Origin{}
	}
	return e.repl.CurrentOrigin()
}

func (e host) Server() *engine.Server               { return e.server.Load() }
func (e host) Stopping() bool                       { return e.stopping.begun() }
func (e host) Acknowledged()                        { e.acknowledged() }
func (e host) PauseWrites(on bool)                  { e.holdChanges(on) }
func (e host) HoldWrites()                          { e.holdClients(holdWrites) }
func (e host) ReleaseWrites()                       { e.letGo(holdWrites) }
func (e host) Publish(channel, payload []byte)      { e.registry.Publish(channel, payload) }
func (e host) PublishShard(channel, payload []byte) { e.registry.PublishShard(channel, payload) }

func (e host) HoldSlots(slots *core.Slots, reads bool) (release func()) {
	return e.holdSlots(slots, reads)
}

func (e host) DrainSlots(slots *core.Slots) (release func()) {
	return e.addSlotHold(&slotHold{slots: slots, drains: true})
}

func (e host) Demoted() {
	e.updateExpiry()
	e.dismissBlocked()
}

func (e host) RoleChanged() {
	e.oomScore.follow()
	e.updateExpiry()
}

func (e host) ScriptBusy() error {
	if e.scripts.busy.Load() > 0 {
		return e.scripts.busyError()
	}
	return nil
}

func (e host) NewStreamApplier(applied int64, fromValkey bool, seen func(words [][]byte), idle func(from, to int64)) replication.Applier {
	a := e.NewApplier(applied)
	a.Seen, a.Idle, a.Counts, a.Strict, a.c.Tx.Cause = seen, idle, true, true, core.CauseReplication
	a.c.FromValkey = fromValkey
	return a
}

func (e host) NewImportApplier(seen func(words [][]byte)) replication.Applier {
	return e.migrationApplier(seen)
}

// migrationApplier returns an Applier whose changes cause no keyspace events.
func (e host) migrationApplier(seen func(words [][]byte)) *Applier {
	a := e.NewApplier(0)
	a.Seen, a.c.Unheard, a.c.Tx.Cause = seen, true, core.CauseMigration
	return a
}

func (e host) NewKeyRemover(wanted func() bool) clusternode.KeyRemover {
	a, name := e.migrationApplier(nil), []byte("UNLINK")
	row, _ := e.table.Recorded([][]byte{name, nil})
	unlink := *row
	unlink.Run = func(c *command.Context) error {
		if !wanted() {
			return nil
		}
		return generic.Delete(c)
	}
	return func(db, slot int, cursor uint64, count int) (uint64, error) {
		c := a.c
		a.Select(db)
		c.Tx.Enter()
		a.inside = 1
		defer a.Rest()
		c.Args = append(c.Args[:0], name)
		defer c.Tx.SetAccess(c.Tx.SetAccess(core.Headers))
		cursor = c.Tx.ScanSlot(db, slot, cursor, count, func(it core.Item) { c.Args = append(c.Args, bytes.Clone(it.Name())) })
		if len(c.Args) == 1 {
			return cursor, nil
		}
		return cursor, a.command(&unlink, 0)
	}
}

func (e host) FlushAll() error {
	a := e.NewApplier(0)
	defer a.Rest()
	return a.Run([]replay.Command{{Words: [][]byte{[]byte("FLUSHALL")}}})
}

func (c *client) caller() command.Caller {
	caller := command.Caller{Context: &c.Context, Conn: c.conn, Entered: c.entered}
	if c.multi != nil {
		caller.Multi = &c.multi.Transaction
	}
	return caller
}

func (c *client) Replication() replication.Request { return c.e.repl.Request(c.caller(), &c.repl) }
func (c *client) Routing() clusternode.Request     { return c.e.cluster.Request(c.caller(), &c.route) }
func (c *client) MigratePool() *migrate.Pool       { return &c.e.migrations }
func (c *client) Redact(arg int)                   { c.redact(arg) }
func (c *client) Exclusive(f func()) error         { return c.alone(f) }
func (c *client) CountChanges(n int64)             { c.st.dirty.Add(n) }
func (c *client) FollowsRedirects() bool           { return c.hasBit(bitRedirects) }
func (c *client) UserName() string                 { return c.public.user.Load().Name }
func (c *client) StopReading()                     { c.state = stateClosing }
func (c *client) Mute()                            { c.replies |= replyOff }
func (c *client) Muted() bool                      { return c.replies&replyOff != 0 }

func (c *client) BecomeReplica() {
	c.replies |= replyOff
	c.setBit(bitReplica, true)
}

// RedirectBlocked unblocks, with a redirection, the clients that wait for keys that another node now serves. While the
// cluster is down it unblocks all of them, because no write could serve them.
func (e host) RedirectBlocked() {
	s := e.server.Load()
	if s == nil {
		return
	}
	s.Conns(func(conn *engine.Conn) bool {
		if c, ok := conn.Session().(*client); ok && c.waiting() {
			conn.Post(func(*engine.Worker) { c.redirectBlocked() })
		}
		return true
	})
}

// redirectBlocked runs on the client's own event loop.
func (c *client) redirectBlocked() {
	b := c.public.blocked.Load()
	if b == nil || b.Over() || len(b.cmd.Keys) == 0 {
		return
	}
	r := c.e.cluster.Routes.Load()
	for walk := b.cmd.WalkKeys(b.Args); walk.Next(); {
		var err error
		slot := core.Slot(b.Args[walk.Arg])
		switch to := r.ShardOf(slot); {
		case !r.Up:
			err = command.ErrClusterDown
		case to == nil:
			err = command.ErrUnserved
		case to == r.Shard && (r.IsPrimary || c.route.ReadOnly && !c.writes(b.cmd)), r.Opened(slot, true) != nil:
			continue
		default:
			err = c.Routing().Redirect("MOVED", slot, to)
		}
		if !b.end() {
			return
		}
		b.reply = resp.AppendError(b.someText[:0], err.Error())
		c.e.countError(err.Error())
		b.resume()
		return
	}
}

// UnsubscribeSlots ends the subscriptions to channels in slots that this node's shard no longer serves, and notifies
// the subscribers.
func (e host) UnsubscribeSlots(gone *core.Slots) {
	s := e.server.Load()
	if s == nil || e.registry.shards.Size() == 0 {
		return
	}
	s.Conns(func(conn *engine.Conn) bool {
		c, ok := conn.Session().(*client)
		if !ok || c.subscriptions()[toShards] == 0 {
			return true
		}
		conn.Post(func(w *engine.Worker) {
			var names []string
			c.everySubscription(func(k kind, name string) bool {
				if k == toShards && gone.Has(core.Slot([]byte(name))) {
					names = append(names, name)
				}
				return true
			})
			c.W = w
			for _, name := range names {
				c.unsubscribe(toShards, []byte(name))
			}
			c.W = nil
		})
		return true
	})
}

// holdChanges pauses or resumes writes without waiting for running commands.
func (e *Engine) holdChanges(on bool) {
	if on {
		e.holdClients(holdWrites)
	}
	e.pause.mu.Lock()
	if e.pause.still = on; on {
		e.store.HoldExpiry(true)
	}
	e.pause.mu.Unlock()
	if !on {
		e.letGo(holdWrites)
	}
}

// DisconnectClients closes the client connections of a former primary, because most clients discover the new one only
// when they reconnect. Subscribers still receive their pending output, which may announce the failover.
func (e host) DisconnectClients(except *engine.Conn) {
	s := e.server.Load()
	if s == nil {
		return
	}
	s.Conns(func(conn *engine.Conn) bool {
		const why = "another server is the primary of the group"
		c, ok := conn.Session().(*client)
		switch class := classOf(conn); {
		case conn == except:
		case ok && class == classSubscriber:
			conn.Post(func(*engine.Worker) { c.close(why) })
		case ok && class == classNormal:
			conn.Kill(why)
		}
		return true
	})
}

// SwapDataset atomically replaces the dataset for all clients.
func (e host) SwapDataset(l *snapshot.Loader) {
	h := e.internalClient()
	e.authorize(h)
	h.Tx.Enter()
	h.Tx.Exclusive(func() {
		gone := h.Tx.TakeOver()
		h.st.dirty.Add(int64(max(gone, 1)))
		e.snapshots.ClearAux(h.Tx)
		l.Records.Install(h.Tx)
		if h.Tx.Ready() {
			h.serve()
		}
	})
	h.Tx.Leave()
	e.shared.Events.Deliver()
}

// updateExpiry is judgeExpiry for callers that do not hold pause.mu.
func (e *Engine) updateExpiry() {
	e.pause.mu.Lock()
	defer e.pause.mu.Unlock()
	e.judgeExpiry()
}

// dismissBlocked disconnects the blocked clients that only a primary can serve.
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

var (
	errDismissed error = command.ReplyError("UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)")
)

// internalClient is a client without a connection, with which the engine itself reads and builds values.
func (e *Engine) internalClient() *client {
	c := &client{}
	c.init(e, nil)
	c.attach(&engine.Worker{Tx: e.store.NewTx()}, e.counters(0))
	c.Args = make([][]byte, 2)
	return c
}

// begun reports that the server is shutting down.
func (s *stopping) begun() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.cancel != nil
}
