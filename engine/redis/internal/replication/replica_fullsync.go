// Full sync on a replica: the primary's dataset replaces the local one.

package replication

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"time"

	"github.com/cachesrv/cachesrv/config/cgroup"
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/psync"
	"github.com/cachesrv/cachesrv/engine/redis/internal/scriptstore"
	"github.com/cachesrv/cachesrv/engine/redis/internal/snapshot"
	"github.com/cachesrv/cachesrv/engine/redis/persistence"
)

// fullSync is one full sync. It loads into staging databases while clients are served from the old data, then swaps
// atomically. Only if both datasets do not fit is the old one discarded first, and clients get -LOADING.
type fullSync struct {
	l      *primaryLink
	hello  *psync.Hello
	answer *psync.Answer
	loader *snapshot.Loader
	direct bool // the old data has been discarded
	db     int  // the stream's selected database; -1 if the stream selects one itself
	file   *persistence.Received
	resume func()
}

var errEmptyPrimary = errors.New("the primary is empty and has a different replication history, so the local data is kept. To discard it, set replica-accept-empty to yes, or send REPLICAOF to this server again")

// fullResync receives the dataset and continues the change log at its offset.
func (l *primaryLink) fullResync(conn *psync.Conn, a *psync.Answer, hello *psync.Hello) error {
	l.total.Store(0)
	l.from.Store(conn.Received())
	l.enter(stageSync)
	l.mgr.log.Info("Full resync from the primary", "primary", l.address(), "id", a.ID, "offset", a.Offset)
	t, err := conn.Transfer()
	if err != nil {
		return err
	}
	l.total.Store(max(t.Size, 0))
	l.from.Store(conn.Received())
	l.receiving.Store(true)
	defer l.receiving.Store(false)
	done, stopped := make(chan struct{}), make(chan struct{})
	engine.Go("keepalives to the primary", l.mgr.log, func() {
		defer close(stopped)
		l.heartbeat(conn, done)
	})
	defer func() {
		close(done)
		<-stopped
	}()
	c := &fullSync{l: l, hello: hello, answer: a, db: -1}
	began := time.Now()
	if err := engine.Catch("full sync", l.mgr.log, func() error { return c.receive(t) }); err != nil {
		c.abort()
		c.noteOversize(err)
		return fmt.Errorf("full sync failed: %w", err)
	}
	if err := engine.Catch("full sync", l.mgr.log, func() error { return c.install(hello) }); err != nil {
		c.abort()
		return err
	}
	l.mgr.log.Info("Full sync completed: the primary's data is loaded", "keys", c.loader.Keys.Load(), "took", time.Since(began).Round(time.Millisecond).String())
	return nil
}

// noteOversize handles a dataset that did not fit the container. If the old data was in its way, the next attempt
// discards that first. Otherwise the replica has a fault, and retries at growing intervals.
func (c *fullSync) noteOversize(err error) {
	var oversize *core.OversizeError
	switch {
	case !errors.As(err, &oversize):
	case c.direct:
		c.l.f.setDiverged("full sync failed: " + oversize.Error())
	default:
		c.l.crowded = true
	}
}

// heartbeat sends the primary a keepalive newline every second while no acknowledgements are sent.
func (l *primaryLink) heartbeat(conn *psync.Conn, done <-chan struct{}) {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		select {
		case <-done:
			return
		case <-tick.C:
			if _, err := conn.Write([]byte("\n")); err != nil {
				return
			}
		}
	}
}

// receive loads the incoming RDB file.
func (c *fullSync) receive(t *psync.Transfer) error {
	mgr := c.l.mgr
	c.dropStaged()
	c.loader = mgr.snapshots.NewLoader(persistence.Loading{Size: max(t.Size, 0), Expired: true})
	c.loader.Staged, c.loader.OnAux = true, c.onAux
	c.loader.Fit = mgr.store.NewFitter("a replica does not evict. Give it the memory limit of its primary")
	var err error
	if _, can := mgr.store.Beside(0); !can {
		err = c.discardOld("too many databases to stage a second copy of each")
	} else if c.l.crowded {
		err = c.discardOld(noRoomForBoth)
	}
	if err != nil {
		return err
	}
	c.file = mgr.data.Receive()
	rest, err := c.loader.Load(io.TeeReader(t, c.file))
	if err != nil {
		return err
	}
	if n, err := io.Copy(io.Discard, rest); err != nil || n > 0 {
		return errors.Join(err, fmt.Errorf("%d trailing bytes after the end of the file", n))
	}
	if c.l.over() {
		return ErrSuperseded
	}
	return nil
}

// onAux handles the auxiliary fields, which precede the keys. used-mem is the dataset's size on the primary.
func (c *fullSync) onAux(name, value string) error {
	if name == "redis-ver" || name == "valkey-ver" {
		c.l.valkey = name == "valkey-ver"
	}
	if name == "repl-stream-db" {
		if db, err := strconv.Atoi(value); err == nil && db < c.l.mgr.store.Databases() {
			c.db = db
		}
	}
	if name != "used-mem" || c.direct {
		return nil
	}
	need, _ := strconv.ParseInt(value, 10, 64)
	limit := cgroup.Available(os.DirFS("/"))
	if need <= 0 || limit == 0 || c.l.mgr.store.Memory().Mapped+need+need/8 <= core.DataLimit(limit) {
		return nil
	}
	return c.discardOld(noRoomForBoth)
}

const noRoomForBoth = "not enough memory for both datasets"

// discardOld discards the old data before the new data is loaded.
func (c *fullSync) discardOld(why string) error {
	mgr := c.l.mgr
	if err := c.l.saveUnique(c.hello, c.answer); err != nil {
		return err
	}
	mgr.log.Warn("Discarding the old data before the full sync completes; clients are not served until then: "+why, "used", mgr.store.Memory().Used)
	c.resume = mgr.data.Rest()
	mgr.Primary.Drop("the dataset was replaced by a full sync")
	c.l.f.Step.Lock()
	defer c.l.f.Step.Unlock()
	if c.l.over() { // the data stays, since the next link continues from its position
		return ErrSuperseded
	}
	mgr.data.BeginLoading()
	c.direct, c.loader.Staged = true, false
	mgr.snapshots.Clear()
	mgr.Changes.Interrupt()
	c.l.f.inherit(false)
	c.loader.Libs = scriptstore.NoLibraries
	mgr.Primary.times.reset()
	mgr.Primary.ackRequested.Store(0)
	return mgr.Changes.Adopt(mgr.Changes.History(), 0, -1) // if the sync fails, the server is blank: see isBlank
}

// abort removes the partially received data.
func (c *fullSync) abort() {
	if c.file != nil {
		c.file.Drop()
	}
	if c.direct {
		c.l.mgr.snapshots.Clear()
		c.l.mgr.data.EndLoading()
		if c.l.upstream != nil { // a head needs no link to serve its replicas, which have the region's last copy
			c.l.f.setDiverged("its data was discarded for a full sync that failed. Waiting for another one")
		}
		c.l.mgr.log.Error("Full sync failed after the old data was discarded: this server has no data until the next full sync completes")
	}
	c.dropStaged()
	if c.resume != nil {
		c.resume()
	}
}

func (c *fullSync) dropStaged() {
	if _, can := c.l.mgr.store.Beside(0); !can {
		return
	}
	t := c.l.mgr.store.NewTx()
	t.Enter()
	defer t.Leave()
	t.Exclusive(t.DropBeside)
}

// install replaces the old data with the received data.
func (c *fullSync) install(hello *psync.Hello) error {
	mgr, f := c.l.mgr, c.l.f
	if err := c.allowed(hello); err != nil {
		return err
	}
	if !c.direct {
		if err := c.l.saveUnique(c.hello, c.answer); err != nil {
			return err
		}
		c.resume = mgr.data.Rest()
		mgr.Primary.Drop("the dataset was replaced by a full sync")
	}
	release, err := c.file.Settle()
	if err != nil {
		return err
	}
	defer release()
	f.Step.Lock()
	defer f.Step.Unlock()
	if c.l.over() {
		return ErrSuperseded
	}
	c.countDiscarded(hello)
	if err := mgr.Changes.Adopt(changelog.History{ID: c.answer.ID, Foreign: true}, c.answer.Offset, c.db); err != nil { // first, since it may fail
		return err
	}
	if !c.direct {
		mgr.host.SwapDataset(c.loader)
	}
	c.file.Begin()
	f.inherit(true)
	f.repaired()
	mgr.Primary.times.reset()
	mgr.Primary.ackRequested.Store(0) // the offset may have fallen
	c.l.own, c.l.crowded = false, false
	if c.direct {
		mgr.data.EndLoading()
	}
	c.resume()
	return nil
}

// allowed rejects an empty dataset that is probably an accident: a primary that lost its data and restarted before the
// failure was detected.
func (c *fullSync) allowed(hello *psync.Hello) error {
	mgr, f := c.l.mgr, c.l.f
	if c.direct || c.loader.Keys.Load() > 0 || c.answer.ID == hello.ID || mgr.settings.Bool("replica-accept-empty") || f.isRequested() {
		return nil
	}
	if !mgr.HasKeys() || c.emptyByIntent() {
		return nil
	}
	if c.l.tries = max(c.l.tries, 5); c.l.upstream != nil {
		return errEmptyUpstream
	}
	return errEmptyPrimary
}

// countDiscarded records and logs how much of a former primary's own history is lost.
func (c *fullSync) countDiscarded(hello *psync.Hello) {
	f, end := c.l.f, hello.Offset
	f.mu.Lock()
	defer f.mu.Unlock()
	f.requested = false
	f.discarded = 0
	if !c.l.own || !hello.Ask || end == 0 {
		return
	}
	if !c.answer.Known {
		c.l.mgr.log.Warn("This server's data was replaced. The new primary does not know its replication history, so the amount of discarded writes is unknown", "offset", end)
		return
	}
	if f.discarded = end - min(c.answer.Forked, end); f.discarded > 0 {
		c.l.mgr.log.Warn("This server's data diverged from the new primary's: writes that only this server had are discarded", "bytes", f.discarded, "from offset", c.answer.Forked, "to", end)
	}
}
