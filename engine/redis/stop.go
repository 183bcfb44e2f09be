// stopping: the end of the server as far as the data is concerned: nothing is changed any more, and a snapshot is saved.

package redis

import (
	"context"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/internal/suspension"
	"github.com/cachesrv/cachesrv/engine/redis/persistence"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// stopping is an end that is being prepared.
type stopping struct {
	mu     sync.Mutex
	cancel context.CancelFunc // nil: nobody prepares one
	turn   int                // who prepares it
	ended  *outcome           // of its preparation

	discard atomic.Bool // nothing of the data is to be kept
	hasty   atomic.Bool // nor is a disk to be waited for that does not answer (NOSAVE FORCE)
	left    atomic.Bool // it was not
}

// stopWish is how the server is to stop. safe: not while its cluster needs it; failover: a replica takes over first, as it does without now anyway.
type stopWish struct{ save, nosave, now, force, safe, failover bool }

var errUnsafe = errors.New("the cluster needs this server")

// outcome is for those who want an end that somebody else prepares already.
type outcome struct {
	known chan struct{}
	err   error // to be read once it is known
}

// PrepareStop saves what has to be saved before a signal (SIGINT or SIGTERM) may stop the server. After an error it goes on.
func (e *Engine) PrepareStop(signal string) error {
	e.log.Info("Received " + signal + " scheduling shutdown...")
	var w stopWish
	for _, word := range strings.Fields(e.settings.Get("shutdown-on-" + strings.ToLower(signal))) {
		switch word {
		case "save":
			w.save = true
		case "nosave":
			w.nosave = true
		case "now":
			w.now = true
		case "force":
			w.force = true
		case "safe":
			w.safe = true
		case "failover":
			w.failover = true
		}
	}
	// A script may go on for ever, and the snapshot waits for it.
	late := time.AfterFunc(time.Duration(e.settings.Int("shutdown-timeout"))*time.Second, func() { engine.Go("end of scripts", e.log, e.scripts.killAll) })
	defer late.Stop()
	err := e.prepareStop(w)
	if err != nil {
		e.log.Error(signal + " received but errors trying to shut down the server, check the logs for more information")
		e.log.Error("To stop it without saving: SHUTDOWN NOSAVE, or kill -9.")
	}
	return err
}

// prepareStop holds back whoever wants to change something, so that nobody is told of a change that the snapshot does not have. It stays so unless
// there is an error. If an end is being prepared already, its outcome is this one's too. Not to be called by who is in the store.
func (e *Engine) prepareStop(w stopWish) (err error) {
	if w.safe && e.cluster.On && e.cluster.Routes.Load().IsPrimary {
		if !w.force {
			e.log.Warn("This is a voting primary. Not shutting down, because SAFE was requested.")
			return errUnsafe
		}
		e.log.Warn("This is a voting primary. Shutting down may cause the cluster to go down. Exit anyway.")
	}
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	s := &e.stopping
	hasty := w.nosave && w.force
	s.mu.Lock()
	if s.cancel != nil && !hasty {
		other := s.ended
		s.mu.Unlock()
		<-other.known
		return other.err
	}
	if s.cancel != nil { // whoever prepares an end may wait for a disk for ever
		s.cancel()
	}
	s.cancel = cancel
	s.turn++
	turn, own := s.turn, &outcome{known: make(chan struct{})}
	s.ended = own
	s.mu.Unlock()
	defer func() {
		own.err = err
		close(own.known)
	}()
	if hasty {
		s.hasty.Store(true)
	}
	e.repl.Group.SetStopping(true)
	if (!w.now || w.failover) && !hasty {
		_ = engine.Catch("handover", e.log, func() error { e.repl.Group.Retire(); return nil }) // the final save does not depend on it
	}
	e.holdChanges(true)
	s.discard.Store(w.nosave)
	if !w.now && !hasty {
		e.repl.AwaitReplicas(ctx)
	}
	e.repl.Changes.Hush(changelog.Stopping, true) // replicas would have more than the snapshot, and need all data when this server is back
	if err = ctx.Err(); err == nil {
		err = engine.Catch("shutdown", e.log, func() error { return e.saveForEnd(ctx, w) })
	}
	if err != nil && (!w.force || ctx.Err() != nil) {
		s.mu.Lock()
		last := s.turn == turn
		if last {
			s.cancel = nil
		}
		s.mu.Unlock()
		if last {
			e.repl.Changes.Hush(changelog.Stopping, false)
			e.holdChanges(false)
			e.repl.Group.SetStopping(false)
		}
		return err
	}
	saved := err == nil && (w.save || e.data.SavesByRule()) || e.settings.Get("memory-file") != ""
	if !hasty && (e.data.Log() != nil || saved && !w.nosave) {
		e.repl.Group.NotifyStopped()
	}
	return nil
}

// awaitStop suspends a client that wants the server to stop: until then, or until it is known that it cannot.
func (c *client) awaitStop(w stopWish) {
	stay := c.conn.Outlast() // as with the original, the end of the connection is that of the process
	e, b := c.e, c.waiter()
	b.stops.Store(true) // also while another server takes over, and this one becomes a replica
	c.block(suspension.Admin, 0, string(resp.AppendError(nil, errStop.Error())))
	engine.Go("shutdown", e.log, func() {
		if e.prepareStop(w) == nil {
			e.repl.AbortScripts(0)
			e.server.Load().AskStop("SHUTDOWN")
			return
		}
		stay()
		if !b.end() { // the client has gone
			return
		}
		b.stops.Store(false)
		b.fail(errStop)
		b.resume()
	})
}

// saveForEnd saves if somebody wants it. While the data is loaded there is nothing to save that is not on the disk.
func (e *Engine) saveForEnd(ctx context.Context, w stopWish) error {
	if e.data.Progress.On() || w.nosave || !w.save && !e.data.SavesByRule() {
		return nil
	}
	if e.data.Working() == persistence.SaveJob {
		e.log.Warn("Aborting the background save in favor of the final one.")
		e.data.GiveUpSave()
	}
	e.log.Info("Saving the final RDB snapshot before exiting.")
	err := e.saveReadable(ctx, w.force)
	if err != nil && w.force {
		e.log.Error("Error trying to save the DB. Exiting anyway, because FORCE was requested.")
	} else if err != nil {
		e.log.Error("Error trying to save the DB, can't exit.")
	}
	return err
}

// abortStop ends the preparation of an end; false: there is none.
func (e *Engine) abortStop() bool {
	e.stopping.mu.Lock()
	defer e.stopping.mu.Unlock()
	if e.stopping.cancel == nil {
		return false
	}
	e.stopping.cancel()
	e.log.Warn("Shutdown manually aborted.")
	return true
}

// Unanswered is for how long the disk has not answered, and what it was asked.
func (e *Engine) Unanswered() (time.Duration, string) { return e.data.Unanswered() }

// Left tells that the engine was closed while calls to the disk were under way: the store must stay, until the process ends.
func (e *Engine) Left() bool { return e.stopping.left.Load() }

// patience is how long an end in haste waits for one answer of the disk.
const patience = 2 * time.Second

// inHaste has f, which ends the engine, done, but does not wait for it beyond a call to the disk that is not answered.
func (e *Engine) inHaste(f func()) {
	done := make(chan struct{})
	engine.Go("end", e.log, func() {
		defer close(done)
		f()
	})
	look := time.NewTicker(patience / 20)
	defer look.Stop()
	for {
		select {
		case <-done:
			return
		case <-look.C:
			if silent, call := e.data.Unanswered(); silent > patience {
				e.stopping.left.Store(true)
				e.log.Error("The disk does not respond. Exiting anyway, because FORCE was requested", "call", call, "for", silent.Round(time.Second).String())
				return
			}
		}
	}
}
