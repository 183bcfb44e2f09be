// Election: the choice of the next primary.

package group

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"
)

// Claim is a server's request to become the primary. It acknowledges no heartbeat until the group has decided, and
// repeats the claim meanwhile. With Passive it is only a report of the server's data.
type Claim struct {
	ID       string
	Term     uint64
	Revision uint64
	Proven   bool   // the primary's process has exited, or there is no primary
	HasData  bool   // the server has any keys
	Offset   uint64 // in the replication stream
	Priority int    // the lowest first; 0: never promote it

	Position *Position `json:",omitempty"` // nil from earlier releases
	Seen     *Sighting `json:",omitempty"` // of the former primary
	Passive  bool      `json:",omitempty"` // the server still honours the primary's lease
	Unfit    bool      `json:",omitempty"` // it is stopping, or has a fault
	Sync     bool      `json:",omitempty"` // replication-durability is sync
	Stopped  bool      `json:",omitempty"` // it was the primary of Term, and has loaded the data that its Stop names
	Durable  bool      `json:",omitempty"` // it has loaded a log that is flushed to disk before every reply
	Force    bool      `json:",omitempty"` // an operator wants this server, whatever is lost
	Rank     Rank      `json:",omitempty"`
}

// Rank is a server's health as a failover candidate. Lower is better.
type Rank uint8

const (
	Healthy  Rank = iota
	Warming       // it cannot serve everything yet, and loses to a server with the same data
	Impaired      // it would lose data or refuse writes as the primary, and also loses to an in-sync replica with less data
)

// empty reports that the server has nothing to lose. One that was emptied by a client still has a history.
func (c *Claim) empty() bool { return !c.HasData && !c.known() }

// known reports whether the data belongs to a replication history.
func (c *Claim) known() bool {
	if c.Position == nil {
		return c.Offset > 0
	}
	return c.Position.History != ""
}

// discarded reports that the server's data belongs to no history, as during a full sync that has discarded it. The state
// may still list such a server as in sync, but that describes data which it no longer has.
func (c *Claim) discarded() bool { return c.Position != nil && c.Position.History == "" }

// has reports whether the server has all data of a position. Earlier releases report only an offset.
func (c *Claim) has(p *Position) bool {
	return c.Position.Contains(p) || c.Position == nil && c.Offset >= p.Offset
}

// exceeds reports whether c has all data of o, and more.
func (c *Claim) exceeds(o *Claim) bool {
	return o.empty() && !c.empty() || c.Position.Contains(o.Position) && !o.Position.Contains(c.Position)
}

// Election belongs to the Raft leader.
type Election struct {
	term   uint64
	since  time.Duration // of the first claim
	claims map[string]received

	starting time.Duration // until when a server that has not joined yet is expected to
}

type received struct {
	Claim
	at time.Duration
}

// How long an election waits for servers that have not reported and might have more data, from the first claim on.
const (
	awaitEqual = 150 * time.Millisecond // it is unlikely that they have more
	awaitJoin  = time.Second            // the primary has restarted, and is about to join
	awaitAny   = 3 * time.Second        // they may well have more
	awaitBest  = 10 * time.Second       // the primary has restarted, and an in-sync replica is missing
)

// claimLife is how long a claim counts: its server may have crashed since.
const claimLife = 2 * time.Second

// Claim records a claim or a report.
func (e *Election) Claim(now time.Duration, c Claim) {
	if c.Term < e.term {
		return
	}
	e.expire(now)
	if c.Term != e.term || len(e.claims) == 0 {
		e.term, e.since, e.claims = c.Term, now, map[string]received{}
	}
	e.claims[c.ID] = received{c, now}
}

// Starting records that a server is running but has not joined yet. It may have more data than those that have.
func (e *Election) Starting(now time.Duration) { e.starting = now + claimLife }

func (e *Election) expire(now time.Duration) {
	maps.DeleteFunc(e.claims, func(_ string, c received) bool { return now-c.at > claimLife })
}

// valid returns the claims and reports that still count, in the order of the members, or none if all are passive.
func (e *Election) valid(now time.Duration, s *State) (list []*Claim) {
	e.expire(now)
	for i := range s.Members {
		m := &s.Members[i]
		if c, ok := e.claims[m.ID]; ok && c.Term == s.Term && c.Revision == m.Revision && m.ID != s.Primary {
			list = append(list, &c.Claim)
		}
	}
	if !slices.ContainsFunc(list, func(c *Claim) bool { return !c.Passive }) {
		clear(e.claims)
		return nil
	}
	return list
}

// Progress reports whether any server claims the role, and whether an in-sync one does. missing are the replicas that
// have not claimed it and should be asked for a report.
func (e *Election) Progress(now time.Duration, s *State) (claimed, inSync bool, missing []Member) {
	list := e.valid(now, s)
	for _, m := range s.Members {
		switch c := find(list, m.ID); {
		case c != nil && !c.Passive:
			inSync = inSync || m.InStep
		case !m.Arbiter && !m.Lost() && m.ID != s.Primary:
			missing = append(missing, m)
		}
	}
	return len(list) > 0, inSync, missing
}

func find(list []*Claim, id string) *Claim {
	if i := slices.IndexFunc(list, func(c *Claim) bool { return c.ID == id }); i >= 0 {
		return list[i]
	}
	return nil
}

// Outcome is the state of an election. At most one field is set; none means that it needs more time.
type Outcome struct {
	Change  *Change // ends it. If it is Fenced and not Proven, the caller must first make sure that no grant is running
	Await   string  // the best server has not claimed the role yet, and is to be asked to
	Blocked string  // why no server can be promoted until another one returns or an operator forces it
}

// Choose returns the change that ends the election, nil while there is none.
//
// Deprecated: use Decide. silent has no effect.
func (e *Election) Choose(now time.Duration, s *State, silent []string) *Change {
	return e.Decide(now, s, nil).Change
}

// Decide chooses the server with the most data. seen is the leader's own sighting of the former primary, if any.
func (e *Election) Decide(now time.Duration, s *State, seen *Sighting) Outcome {
	b := ballot{s: s, claims: e.valid(now, s), seen: seen}
	if len(b.claims) == 0 {
		return Outcome{}
	}
	if i := slices.IndexFunc(b.claims, func(c *Claim) bool { return c.Force && !c.Passive }); i >= 0 {
		return Outcome{Change: b.promotion(b.claims[i])}
	}
	best := b.best()
	why := "no reachable replica may be promoted"
	if best != nil {
		why = b.objection(best)
	}
	switch {
	case why != "":
		e.since = now // the server that ends this may be the first of several to return
		return Outcome{Blocked: why}
	case best.Passive:
		return Outcome{Await: best.ID}
	case now-e.since < b.patience(best, now < e.starting), now-e.since < awaitJoin && b.primaryReturns(best):
		return Outcome{}
	}
	return Outcome{Change: b.promotion(best)}
}

// ballot is what one decision is based on.
type ballot struct {
	s      *State
	claims []*Claim
	seen   *Sighting
}

// eligible reports whether a server may be promoted without an operator.
func (b *ballot) eligible(c *Claim) bool {
	s := b.s
	if s.Term == 0 { // the founder may have data, and the others join to get it
		return !c.Unfit && s.Members[slices.IndexFunc(s.Members, func(m Member) bool { return !m.Arbiter })].ID == c.ID
	}
	m := s.Find(c.ID)
	return !c.Unfit && (c.Priority != 0 || c.ID == s.Last) && (s.Primary == "" || m.InStep || m.Synced > 0)
}

// contends reports whether a server is eligible, and not passed over as impaired. It is passed over only for one that
// has all its data or is in sync, and so has every write that was acknowledged synchronously. A restarted primary may
// have been stopped in an orderly way, which must lose nothing.
func (b *ballot) contends(c *Claim) bool {
	return b.eligible(c) && (c.Rank < Impaired || !slices.ContainsFunc(b.claims, func(o *Claim) bool {
		m := b.s.Find(o.ID)
		return b.eligible(o) && o.Rank < Impaired && ((m.InStep || m.Complete) && c.ID != b.s.Last || o.Position.Contains(c.Position))
	}))
}

// outdoes reports whether o has more data than c, or later data. The state cannot tell the latter: a server that has
// followed a later primary may have restarted from a snapshot of writes that it had discarded.
func (b *ballot) outdoes(o, c *Claim) bool {
	return o.exceeds(c) || o.Position.supersedes(c.Position) && !b.current(c)
}

// best is the contending server that no other one outdoes; among several, the first in the order of compare.
func (b *ballot) best() (best *Claim) {
	for _, c := range b.claims {
		exceeded := slices.ContainsFunc(b.claims, func(o *Claim) bool { return b.contends(o) && b.outdoes(o, c) })
		if b.contends(c) && !exceeded && (best == nil || b.compare(c, best) < 0) {
			best = c
		}
	}
	return best
}

// compare orders servers whose data is equal or has diverged: the one that followed the later primary comes first.
func (b *ballot) compare(x, y *Claim) int {
	mx, my := b.s.Find(x.ID), b.s.Find(y.ID)
	return cmp.Or(
		prefer(mx.InStep && !x.discarded(), my.InStep && !y.discarded()),
		prefer(mx.Synced > 0, my.Synced > 0),
		prefer(x.known(), y.known()),
		cmp.Compare(my.Synced, mx.Synced),
		cmp.Compare(y.Offset, x.Offset),
		cmp.Compare(x.Rank, y.Rank),
		prefer(x.ID == b.s.Last, y.ID == b.s.Last),
		cmp.Compare(x.Priority, y.Priority),
		prefer(!x.Passive, !y.Passive),
		cmp.Compare(x.ID, y.ID),
	)
}

// current reports whether a server has as much as an in-sync replica, or is the former primary with all its data.
func (b *ballot) current(c *Claim) bool {
	return c.ID == b.s.Last && (c.Stopped || c.Durable) || slices.ContainsFunc(b.claims, func(o *Claim) bool {
		m := b.s.Find(o.ID)
		return (m.InStep || m.Complete) && !o.discarded() && !o.Unfit && (o == c || c.Position.Contains(o.Position))
	})
}

// absent returns the first server without a report that satisfies a condition, nil if there is none.
func (b *ballot) absent(is func(m *Member) bool) *Member {
	for i := range b.s.Members {
		if m := &b.s.Members[i]; !m.Arbiter && find(b.claims, m.ID) == nil && is(m) {
			return m
		}
	}
	return nil
}

// objection says why promoting a server would lose writes that must not be lost, "" if it would not.
func (b *ballot) objection(c *Claim) string {
	former := b.s.Former()
	if slices.ContainsFunc(b.claims, func(o *Claim) bool { return o.Sync }) {
		if b.current(c) {
			return ""
		}
		holder := b.absent(func(m *Member) bool { return m.ID == former || m.InStep || m.Synced > 0 })
		if i := slices.IndexFunc(b.claims, func(o *Claim) bool { return o.exceeds(c) }); i >= 0 {
			holder = b.s.Find(b.claims[i].ID)
		}
		if holder == nil { // no other copy exists, so waiting would save nothing
			return ""
		}
		return fmt.Sprintf("no candidate is known to have every acknowledged write; waiting for %s", holder.name())
	}
	if o := find(b.claims, former); o != nil && o.Unfit && o.exceeds(c) {
		return fmt.Sprintf("the primary %s has writes that no candidate has, but is stopping or has a fault", b.s.Find(former).name())
	}
	p := b.absent(func(m *Member) bool { return m.ID == former })
	if p == nil {
		return ""
	}
	witnessed := b.current(c)
	for _, seen := range b.sightings() {
		if seen.Stop.concerns(p, b.s.Term) && !c.has(&seen.Stop.Position) {
			return fmt.Sprintf("the primary %s was stopped with writes that no candidate has; waiting for it", p.name())
		}
		witnessed = witnessed || seen.Boot == p.Boot || p.Boot == ""
	}
	if !witnessed && b.s.Level > 0 { // it may have been stopped last, when no member was left to notify
		return fmt.Sprintf("the primary %s has not been seen since the other members started, and may have newer writes; waiting for it", p.name())
	}
	return ""
}

// sightings returns what the leader and the claimants have seen of the former primary.
func (b *ballot) sightings() []*Sighting {
	list := []*Sighting{b.seen}
	for _, c := range b.claims {
		list = append(list, c.Seen)
	}
	return slices.DeleteFunc(list, func(s *Sighting) bool { return s == nil })
}

// primaryReturns reports whether a new process of the primary has been seen, which has not joined yet and whose disk may
// have acknowledged writes that c lacks.
func (b *ballot) primaryReturns(c *Claim) bool {
	p := b.s.Find(b.s.Primary)
	return p != nil && !c.Sync && slices.ContainsFunc(b.sightings(), func(s *Sighting) bool { return s.Boot != "" && s.Boot != p.Boot })
}

// patience is how long servers without a report are waited for before c is promoted.
func (b *ballot) patience(c *Claim, starting bool) time.Duration {
	inSync := b.absent(func(m *Member) bool { return m.InStep }) != nil
	other := b.absent(func(m *Member) bool { return m.ID != b.s.Primary }) != nil
	replica := b.current(c) && c.ID != b.s.Last
	switch {
	case !other, replica && !inSync:
		return 0
	case replica && c.Rank == Impaired:
		return awaitAny
	case replica, c.Stopped, b.s.Primary != "" && !inSync && !starting:
		return awaitEqual
	case inSync && b.s.Primary == "":
		return awaitBest
	}
	return awaitAny
}

// promotion is the change that promotes c. In-sync replicas that can continue from its data stay in sync, so that the
// new primary can be replaced at once.
func (b *ballot) promotion(c *Claim) *Change {
	change := &Change{Action: Promote, ID: c.ID, Term: c.Term, Revision: c.Revision, Proven: c.Proven}
	change.Fenced = b.s.Primary != "" && !b.s.Find(c.ID).InStep
	for _, o := range b.claims {
		if b.s.Level > 0 && o != c && b.s.Find(o.ID).InStep && !o.Unfit && c.Position.Contains(o.Position) {
			change.Keep = append(change.Keep, o.ID)
		}
	}
	return change
}

// name is how messages refer to a member.
func (m *Member) name() string {
	if m.Lost() {
		return m.ID
	}
	return m.Address()
}
