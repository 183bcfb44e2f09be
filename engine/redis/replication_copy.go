// The full copy: all data of the primary takes the place of what is here.

package redis

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"time"

	"github.com/cachesrv/cachesrv/config/cgroup"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/psync"
	"github.com/cachesrv/cachesrv/engine/redis/persistence"
)

// fullCopy is one. It is loaded beside the old data, which others are served from, and takes its place in one step. Only where there is no room for both does the old data
// go first, and clients get -LOADING.
type fullCopy struct {
	l      *link
	hello  *psync.Hello
	answer *psync.Answer
	load   loader
	direct bool // the old data has gone
	db     int  // that the stream is in; -1: it says so itself
	kept   *persistence.Received
	resume func()
}

var errEmptyPrimary = errors.New("the primary is empty and has a different replication history, so the local data is kept. To discard it, set replica-accept-empty to yes, or send REPLICAOF to this server again")

// copy receives all data, and has the change log go on at its offset.
func (l *link) copy(conn *psync.Conn, a *psync.Answer, hello *psync.Hello) error {
	l.total.Store(0)
	l.from.Store(conn.Received())
	l.enter(stageSync)
	l.e.log.Info("Full resync from the primary", "primary", l.address(), "id", a.ID, "offset", a.Offset)
	t, err := conn.Transfer()
	if err != nil {
		return err
	}
	l.total.Store(max(t.Size, 0))
	l.from.Store(conn.Received())
	l.comes.Store(true)
	defer l.comes.Store(false)
	done, stopped := make(chan struct{}), make(chan struct{})
	engine.Go("keepalives to the primary", l.e.log, func() {
		defer close(stopped)
		l.beat(conn, done)
	})
	defer func() {
		close(done)
		<-stopped
	}()
	c := &fullCopy{l: l, hello: hello, answer: a, db: -1}
	began := time.Now()
	if err := engine.Catch("full sync", l.e.log, func() error { return c.receive(t) }); err != nil {
		c.giveUp()
		return fmt.Errorf("full sync failed: %w", err)
	}
	if err := engine.Catch("full sync", l.e.log, func() error { return c.takeOver(hello) }); err != nil {
		c.giveUp()
		return err
	}
	l.e.log.Info("Full sync completed: the primary's data is loaded", "keys", c.load.keys.Load(), "took", time.Since(began).Round(time.Millisecond).String())
	return nil
}

// beat shows the primary once a second that somebody is there, while it gets no acknowledgements.
func (l *link) beat(conn *psync.Conn, done <-chan struct{}) {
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

// receive loads the file that comes.
func (c *fullCopy) receive(t *psync.Transfer) error {
	e := c.l.e
	c.clearBeside()
	c.load = loader{e: e, Loading: persistence.Loading{Size: max(t.Size, 0), Expired: true}, beside: true, told: c.told}
	if _, can := e.store.Beside(0); !can {
		if err := c.makeWay("too many databases to stage a second copy of each"); err != nil {
			return err
		}
	}
	c.kept = e.data.Receive()
	rest, err := c.load.load(io.TeeReader(t, c.kept))
	if err != nil {
		return err
	}
	if n, err := io.Copy(io.Discard, rest); err != nil || n > 0 {
		return errors.Join(err, fmt.Errorf("%d trailing bytes after the end of the file", n))
	}
	if c.l.over() {
		return errOver
	}
	return nil
}

// told is asked before there are keys: used-mem is what they take where they come from.
func (c *fullCopy) told(name, value string) error {
	if name == "redis-ver" || name == "valkey-ver" {
		c.l.valkey = name == "valkey-ver"
	}
	if name == "repl-stream-db" {
		if db, err := strconv.Atoi(value); err == nil && db < c.l.e.store.Databases() {
			c.db = db
		}
	}
	if name != "used-mem" || c.direct {
		return nil
	}
	need, _ := strconv.ParseInt(value, 10, 64)
	limit := cgroup.Available(os.DirFS("/"))
	if need <= 0 || limit == 0 || c.l.e.store.Memory().Mapped+need+need/8 <= limit {
		return nil
	}
	return c.makeWay("not enough memory for both datasets")
}

// makeWay throws the old data away before the new one is there.
func (c *fullCopy) makeWay(why string) error {
	e := c.l.e
	if err := c.l.saveUnique(c.hello, c.answer); err != nil {
		return err
	}
	e.log.Warn("Discarding the old data before the full sync completes; clients are not served until then: "+why, "used", e.store.Memory().Used)
	c.resume = e.data.Rest()
	e.replicas.drop("the dataset was replaced by a full sync")
	e.data.BeginLoading()
	c.direct, c.load.beside = true, false
	c.l.f.step.Lock()
	defer c.l.f.step.Unlock()
	if c.l.over() {
		return errOver
	}
	e.empty()
	e.changelog.Interrupt()
	c.l.f.inherit(false)
	c.load.libs = noLibraries
	return nil
}

// giveUp removes what has come of a copy.
func (c *fullCopy) giveUp() {
	if c.kept != nil {
		c.kept.Drop()
	}
	if c.direct {
		c.l.e.empty()
		c.l.e.data.EndLoading()
		c.l.e.log.Error("Full sync failed after the old data was discarded: this server has no data until the next full sync completes")
	}
	c.clearBeside()
	if c.resume != nil {
		c.resume()
	}
}

func (c *fullCopy) clearBeside() {
	if _, can := c.l.e.store.Beside(0); !can {
		return
	}
	t := c.l.e.store.NewTx()
	t.Enter()
	defer t.Leave()
	t.Exclusive(t.DropBeside)
}

// takeOver puts the copy in the place of the old data.
func (c *fullCopy) takeOver(hello *psync.Hello) error {
	e, f := c.l.e, c.l.f
	if err := c.allowed(hello); err != nil {
		return err
	}
	if !c.direct {
		if err := c.l.saveUnique(c.hello, c.answer); err != nil {
			return err
		}
		c.resume = e.data.Rest()
		e.replicas.drop("the dataset was replaced by a full sync")
	}
	release, err := c.kept.Settle()
	if err != nil {
		return err
	}
	defer release()
	f.step.Lock()
	defer f.step.Unlock()
	if c.l.over() {
		return errOver
	}
	c.countDiscarded(hello)
	if err := e.changelog.Adopt(changelog.History{ID: c.answer.ID, Foreign: true}, c.answer.Offset, c.db); err != nil { // first, since it may fail
		return err
	}
	if !c.direct {
		c.swap()
	}
	c.kept.Begin()
	f.inherit(true)
	f.repaired()
	e.replicas.times.reset()
	c.l.own = false
	if c.direct {
		e.data.EndLoading()
	}
	c.resume()
	return nil
}

// swap is the one step in which everybody sees other data.
func (c *fullCopy) swap() {
	e := c.l.e
	h := e.hand()
	e.authorize(h)
	h.Tx.Enter()
	h.Tx.Exclusive(func() {
		gone := h.Tx.TakeOver()
		h.st.dirty.Add(int64(max(gone, 1)))
		_ = e.scripts.functions.change(func(*librarySet) (*librarySet, error) { return c.load.libs, nil })
		e.clearAux(h.Tx)
		c.load.records.install(h.Tx)
		if h.Tx.Ready() {
			h.serve()
		}
	})
	h.Tx.Leave()
	e.shared.Events.Deliver()
}

// allowed refuses a copy without any data where that is more likely an accident: a primary that has lost its own and starts faster than anybody notices.
func (c *fullCopy) allowed(hello *psync.Hello) error {
	e, f := c.l.e, c.l.f
	if c.direct || c.load.keys.Load() > 0 || c.answer.ID == hello.ID || e.settings.Bool("replica-accept-empty") || f.isOrdered() {
		return nil
	}
	if e.anyKeys() {
		c.l.tries = max(c.l.tries, 5)
		return errEmptyPrimary
	}
	return nil
}

// countDiscarded tells how much of this server's own history is lost, if it has been a primary.
func (c *fullCopy) countDiscarded(hello *psync.Hello) {
	f, end := c.l.f, c.l.e.changelog.End()
	f.mu.Lock()
	defer f.mu.Unlock()
	f.ordered = false
	f.discarded = 0
	if !c.l.own || !hello.Ask || end == 0 {
		return
	}
	if !c.answer.Known {
		c.l.e.log.Warn("This server's data was replaced. The new primary does not know its replication history, so the amount of discarded writes is unknown", "offset", end)
		return
	}
	if f.discarded = end - min(c.answer.Forked, end); f.discarded > 0 {
		c.l.e.log.Warn("This server's data diverged from the new primary's: writes that only this server had are discarded", "bytes", f.discarded, "from offset", c.answer.Forked, "to", end)
	}
}
