// The primary region's side of the links between regions.

package replication

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/cluster"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// regionRequest is the argument of REPLCONF GLOBAL. A head sends it before PSYNC, and as a probe on a second connection.
type regionRequest struct {
	Region string
	Epoch  int64
	ID     string         `json:",omitempty"` // the position of the head's data
	Offset uint64         `json:",omitempty"`
	Probe  bool           `json:",omitempty"`
	Slots  cluster.Ranges `json:",omitempty"` // in a probe: those that its shard serves
}

// regionResponse is the reply. Only that to a probe has the fields after Fork.
type regionResponse struct {
	Fork *uint64 `json:",omitempty"` // where the head's history ends here, if it is an earlier one; INFO shows only the latest

	ID    string // the end of the stream
	End   uint64
	Age   time.Duration  // of the first change after the head's position; 0 if there is none, negative if it is unknown
	Slots cluster.Ranges `json:",omitempty"` // those that the shard serves; the stream has all their keys before End
}

var (
	errNotPrimaryRegion error = command.ReplyError("NOMASTERLINK this server is not in the primary region of a global datastore")
	errNotShardPrimary  error = command.ReplyError("NOMASTERLINK this server is not the primary of its shard")
)

// checkUpstream returns an error unless this server may serve a secondary region in an epoch.
func (g *Global) checkUpstream(epoch int64) error {
	mgr, c := g.mgr, g.config.Load()
	switch {
	case !c.servesLinks():
		return errNotPrimaryRegion
	case c.epoch < epoch:
		return command.Errorf("NOMASTERLINK this server is in epoch %d, which epoch %d has superseded", c.epoch, epoch)
	case !g.started.Load() || !mgr.Replica.Leads() || mgr.Group.Unleased(mgr.alert.Load()):
		return errNotShardPrimary
	}
	return nil
}

// REPLCONF GLOBAL request
func (c Request) serveRegion(text []byte) error {
	var q regionRequest
	if len(text) > maxRegionRequest || json.Unmarshal(text, &q) != nil || !q.valid() {
		return command.ReplyError("ERR invalid argument of REPLCONF GLOBAL")
	}
	g := &c.mgr.Global
	if err := g.checkUpstream(q.Epoch); err != nil {
		return err
	}
	c.handshake.region, c.handshake.epoch = oneLine(q.Region), q.Epoch
	var a regionResponse
	for _, earlier := range c.mgr.Changes.History().Was {
		if earlier.ID == q.ID {
			a.Fork = &earlier.End
		}
	}
	if q.Probe {
		a.Slots = g.exchangeSlots(q.Region, q.Slots.Set()) // first: the imports of these slots precede the end
		history := c.mgr.Changes.History()
		a.ID, a.End, a.Age = history.ID, c.mgr.Changes.End(), -1
		if history.Has(q.ID, q.Offset) {
			a.Age = c.mgr.Primary.times.age(q.Offset, a.End, c.mgr.clock())
		}
	}
	reply, err := json.Marshal(a)
	if err != nil {
		return err
	}
	c.BulkString(string(reply))
	return nil
}

const (
	maxRegionLength  = 64
	maxRegionRequest = 256 << 10 // enough for a shard with every other slot
)

// valid checks a request. Overlapping ranges could keep the event loop busy.
func (q *regionRequest) valid() bool {
	next := 0
	for _, r := range q.Slots {
		if r.First < next || r.Last < r.First || r.Last >= core.SlotCount {
			return false
		}
		next = r.Last + 1
	}
	return q.Region != "" && len(q.Region) <= maxRegionLength
}

// exchangeSlots records which slots this shard serves in a secondary region, and returns those that it serves here.
// The secondary may take these at any time until its next probe, so they are recorded too.
func (g *Global) exchangeSlots(region string, theirs core.Slots) cluster.Ranges {
	if !g.mgr.clustered() {
		return nil
	}
	g.mu.Lock()
	own := g.mgr.Cluster.OwnSlots()
	theirs.Join(&own)
	before, known := g.serving[region]
	changed := slices.Contains(g.config.Load().secondaryRegions(), region) && (!known || before != theirs)
	if changed {
		if g.serving == nil {
			g.serving = map[string]core.Slots{}
		}
		g.serving[region] = theirs
	}
	g.mu.Unlock()
	if changed {
		g.mgr.Cluster.SlotsReleased()
	}
	return cluster.RangesOf(&own)
}

// HeldSlots returns the slots whose keys must stay in this shard's data even if it no longer owns them: their deletion
// would reach a secondary region that may still serve them from this shard.
func (g *Global) HeldSlots() (held core.Slots) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, region := range g.config.Load().secondaryRegions() {
		slots, known := g.serving[region]
		if !known {
			slots.Add(0, core.SlotCount-1)
		}
		held.Join(&slots)
	}
	return held
}

// remote reports whether the link leads to another region. Such a link is not a replica for WAIT, failovers or INFO.
func (l *ReplicaLink) remote() bool { return l.Handshake.region != "" }

// dropLinks disconnects the other regions, and forgets their slots, which they will report to another server.
func (g *Global) dropLinks(why string) {
	g.mgr.Primary.stream.Lock() // a link that has passed checkUpstream is in the list by then
	defer g.mgr.Primary.stream.Unlock()
	for _, l := range g.mgr.Primary.links() {
		if l.remote() {
			l.conn.Kill(why)
		}
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.serving = nil
}

// missingRegions counts the secondary regions that do not receive the stream.
func (g *Global) missingRegions() (n int) {
	links := g.mgr.Primary.links()
	for _, region := range g.config.Load().secondaryRegions() {
		if !slices.ContainsFunc(links, func(l *ReplicaLink) bool { return l.Handshake.region == region && l.Phase.Load() == PhaseOnline }) {
			n++
		}
	}
	return n
}

const (
	// holdPeriod is how often a link that waits for local replicas looks at their offsets, and asks for them.
	holdPeriod = 5 * time.Millisecond
	// maxHold is the lag above which a local replica no longer delays the other regions.
	maxHold = time.Second
)

// sendLimit returns the offset up to which the link may send. Another region gets only what would survive a crash of
// this server: if it were ahead of the next primary, it would need a full sync. byReplica means that the limit is the
// offset of a local replica. The caller must not hold l.use.
func (l *ReplicaLink) sendLimit() (limit uint64, byReplica bool) {
	mgr := l.mgr
	if !l.remote() || mgr.Replica.Following.Load() {
		return ^uint64(0), false
	}
	end, now := mgr.Changes.End(), mgr.clock()
	for _, local := range mgr.Primary.Online() {
		acked := local.AckedOffset()
		if written, behind := mgr.Primary.times.after(acked); local.Handshake.Port != 0 && (!behind || now-written < maxHold) {
			limit, byReplica = max(limit, acked), true // the replica with the highest offset is promoted
		}
	}
	if byReplica {
		return limit, true
	}
	if file := mgr.data.Log(); file != nil {
		file.Settle(end)
	}
	return end, false
}

// hold pauses the link for holdPeriod if the stream continues beyond its limit. l.use is held.
func (l *ReplicaLink) hold(byReplica bool) {
	r, end := &l.mgr.Primary, l.mgr.Changes.End()
	if end <= l.sent || !l.holding.CompareAndSwap(false, true) {
		return
	}
	if byReplica && end > r.ackRequested.Load()+getAckBytes {
		r.RequestAcks(end)
	}
	time.AfterFunc(holdPeriod, func() {
		l.holding.Store(false)
		l.wakeUp()
	})
}

// sendToRegion writes the snapshot to a file, and sends that in the background. The transfer may take hours, during
// which this server must be able to save, to rewrite its AOF and to sync its own replicas.
func (p *syncPass) sendToRegion() error {
	mgr := p.r.mgr
	file, remove, err := mgr.spool(p.write)
	if err != nil {
		return err
	}
	transfer := &syncPass{r: p.r, form: p.form, to: p.to}
	if !mgr.data.StartLowPriority("full sync of another region", func() {
		defer remove()
		for _, l := range transfer.to {
			l.enter(phaseSending, "")
		}
		err := engine.Catch("full sync", mgr.log, func() error {
			defer transfer.closeWriters()
			return sendSpooled(file, transfer)
		})
		if transfer.finish(err); err != nil {
			mgr.log.Warn("Full sync failed", "region", p.form.region, "error", err)
		}
	}) {
		remove()
		return engine.ErrStopped
	}
	p.to = nil // they belong to the transfer
	return nil
}
