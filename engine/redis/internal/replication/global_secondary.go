// A head's link to the primary region: its handshake, and the probes that measure its lag and follow the slot map.

package replication

import (
	"context"
	"encoding/json"
	"errors"
	"sync"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/cluster"
	"github.com/cachesrv/cachesrv/engine/psync"
)

const (
	upstreamRetryDelay = 300 * time.Millisecond // the limit of the reconnect backoff: a failover upstream takes about as long
	probePeriod        = 250 * time.Millisecond
	probeTimeout       = 10 * time.Second
	probeOverdue       = 1500 * time.Millisecond // the age from which a probe no longer describes the present
	importPoll         = 10 * time.Millisecond
)

// exchange sends a request to the upstream.
func (c *globalConfig) exchange(conn *psync.Conn, q regionRequest) (a regionResponse, err error) {
	q.Region, q.Epoch = c.region, c.epoch
	text, err := json.Marshal(q)
	if err == nil {
		text, err = conn.Exchange(text)
	}
	if err == nil {
		err = json.Unmarshal(text, &a)
	}
	return a, err
}

var errPrimaryBehind = errors.New("this server has more of the replication stream than its primary, and waits for that to catch up")

// vetPrimary is called before PSYNC, with the primary's history. Its error aborts the attempt.
func (l *primaryLink) vetPrimary(conn *psync.Conn, hello *psync.Hello, a *psync.Answer) error {
	if l.upstream != nil {
		response, err := l.upstream.exchange(conn, regionRequest{ID: hello.ID, Offset: hello.Offset})
		if err != nil {
			return err
		}
		if response.Fork != nil {
			a.Known, a.Forked = true, min(*response.Fork, hello.Offset)
		}
	}
	// A head writes nothing itself. If it is behind, it will catch up from its upstream or begin another history.
	if l.mgr.Global.ReadOnly() && a.Behind && !hello.Full {
		return errPrimaryBehind
	}
	if l.refusal.Load() != nil { // retry the copy first: the primary need not send its data only to be refused again
		return l.saveUnique(hello, a)
	}
	return nil
}

var errEmptyUpstream = errors.New("the primary region is empty and has an unrelated replication history, as if it had lost its data, so this region keeps its own. Fail over to this region, or remove it from the datastore")

// emptyByIntent reports whether an empty dataset is the outcome of writes, and not of a server that has lost its data.
func (c *fullSync) emptyByIntent() bool {
	if c.l.upstream != nil {
		return c.answer.Known
	}
	if c.l.mgr.Group.On && c.answer.Known { // it was elected without this server's last writes, of which a copy is saved
		return true
	}
	if c.l.mgr.Changes.aborted.Load() && c.l.f.managed() { // the script may have written the only keys; a copy is saved
		return true
	}
	// A head that has lost its data stays at offset 0 until it has synced with its upstream.
	return c.l.mgr.Global.config.Load().role == roleSecondary && c.answer.Offset > 0
}

// upstreamLag is the age of the oldest write of the primary region that a head lacks. The upstream measures it on its
// own clock, so the clocks of the regions need not agree.
type upstreamLag struct {
	mu  sync.Mutex // guards the fields below; a leaf
	lag time.Duration
	at  time.Duration // when lag was true, on the engine's clock
}

func (u *upstreamLag) reset(now time.Duration) { u.set(0, now) }

func (u *upstreamLag) set(lag, at time.Duration) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.lag, u.at = lag, at
}

// current returns the last measurement. Without a recent one, any write since then may be missing.
func (u *upstreamLag) current(now time.Duration) time.Duration {
	u.mu.Lock()
	defer u.mu.Unlock()
	if now-u.at > probeOverdue {
		return u.lag + now - u.at
	}
	return u.lag
}

// probe sends probes until the link ends. They have a connection of their own, because the stream is forwarded byte for
// byte and may be far behind.
func (l *primaryLink) probe() {
	ctx, release := l.endWith()
	defer release()
	for !l.over() {
		l.mgr.log.Debug("Cannot probe the primary region", "error", l.probeUntilError(ctx))
		l.sleep(upstreamRetryDelay)
	}
}

func (l *primaryLink) sleep(d time.Duration) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-l.quit:
	case <-l.mgr.data.Stopping():
	}
}

// probeUntilError connects and probes. It always returns an error.
func (l *primaryLink) probeUntilError(ctx context.Context) error {
	mgr := l.mgr
	dialing, cancel := context.WithTimeout(ctx, probeTimeout)
	socket, err := l.connect(dialing)
	if cancel(); err != nil {
		return err
	}
	defer socket.Close()
	defer context.AfterFunc(ctx, func() { _ = socket.Close() })()
	conn := psync.New(socket, func() time.Duration { return probeTimeout })
	if err := conn.Login(&psync.Hello{User: l.upstream.user, Password: l.upstream.password}); err != nil {
		return err
	}

	var imported slotImport
	for roundTrip := probeTimeout; !l.over(); {
		sent := mgr.clock()
		q := regionRequest{Probe: true, ID: mgr.Changes.History().ID, Offset: mgr.Changes.End()}
		if mgr.clustered() {
			q.Slots = cluster.RangesOf(new(mgr.Cluster.OwnSlots()))
		}
		a, err := l.upstream.exchange(conn, q)
		if err != nil {
			return err
		}
		// The upstream has read its clock at least half of the shortest round trip after the position was read here.
		if roundTrip = min(roundTrip, mgr.clock()-sent); a.Age >= 0 {
			mgr.Global.lag.set(max(a.Age-roundTrip/2, 0), sent)
		}
		if mgr.clustered() {
			imported.update(&a, mgr.Cluster.OwnSlots())
		}
		if err := l.takeSlots(&imported, sent+probePeriod); err != nil {
			return err
		}
		l.sleep(sent + probePeriod - mgr.clock())
	}
	return ErrSuperseded
}

// slotImport is a set of slots that this shard owns in the primary region but not yet here, and a position of the
// stream before which all their keys have arrived.
type slotImport struct {
	slots core.Slots
	id    string
	end   uint64
}

// update drops the slots that the upstream no longer owns. The position moves only when none is left, because a head
// that lags would never reach the latest one.
func (s *slotImport) update(a *regionResponse, own core.Slots) {
	wanted, gone := a.Slots.Set(), s.slots
	wanted.Leave(&own)
	gone.Leave(&wanted)
	if s.slots.Leave(&gone); s.slots == (core.Slots{}) || s.id != a.ID {
		*s = slotImport{wanted, a.ID, a.End}
	}
}

// takeSlots assigns imported slots to this shard as soon as it has their keys, but waits only until a deadline. The
// shard that serves them until then keeps its keys meanwhile: see HeldSlots.
func (l *primaryLink) takeSlots(s *slotImport, deadline time.Duration) error {
	for ; s.slots != (core.Slots{}) && !l.over(); l.sleep(importPoll) {
		if l.shardHas(s.id, s.end) {
			slots := cluster.RangesOf(&s.slots)
			s.slots = core.Slots{}
			l.mgr.log.Info("Taking over slots that have migrated to this shard in the primary region", "slots", slots.String())
			return l.mgr.Cluster.TakeSlots(slots)
		}
		if l.mgr.clock() >= deadline {
			break
		}
	}
	return nil
}

// shardHas reports whether this head and its replicas have applied the stream up to a position.
func (l *primaryLink) shardHas(id string, end uint64) bool {
	changes := l.mgr.Changes.Log
	return l.stage() == stageConnected && changes.History().Has(id, end) && changes.End() >= end && len(l.mgr.Primary.behind(end)) == 0
}
