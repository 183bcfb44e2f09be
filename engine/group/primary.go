// The primary's side of a Node: its lease, and the set of in-sync replicas.

package group

import "time"

// Beacon is the heartbeat that the primary sends to all other servers.
type Beacon struct {
	Term  uint64
	Sent  time.Duration // on the primary's clock
	Short bool          `json:",omitempty"` // its acknowledgement lets replies out for ShortLease only
}

func (b Beacon) lease() time.Duration {
	if b.Short {
		return ShortLease
	}
	return Lease
}

// Beacon returns the next heartbeat; false if this is not the primary.
func (n *Node) Beacon(now time.Duration) (Beacon, bool) {
	return Beacon{Term: n.state.Term, Sent: now}, n.Leads()
}

// Acked records the acknowledgement of a heartbeat.
func (n *Node) Acked(id string, b Beacon) {
	if a := n.acks[id]; b.Term == n.state.Term {
		n.acks[id] = ack{max(a.sent, b.Sent), max(a.until, b.Sent+b.lease())}
	}
}

// Granted records a lease from the Raft leader, counted from when it was requested.
func (n *Node) Granted(term uint64, sent, length time.Duration) {
	if term == n.state.Term && sent >= n.granted.sent {
		n.granted = ack{sent, sent + length}
	}
}

// Until returns up to when the member may accept writes; 0 if it may not. Any input to the node can change it.
func (n *Node) Until() time.Duration {
	return n.lease(func(a ack) time.Duration { return a.sent + Lease })
}

// Fresh returns up to when the member may send replies. It is earlier than Until only after Short heartbeats.
func (n *Node) Fresh() time.Duration {
	return n.lease(func(a ack) time.Duration { return a.until })
}

// lease applies the rule of the package comment. inSync is the end of an in-sync replica's promise.
func (n *Node) lease(inSync func(ack) time.Duration) time.Duration {
	if !n.Leads() || n.Yields() {
		return 0
	}
	until, copies := Forever, Forever
	for i := range n.state.Members {
		m := &n.state.Members[i]
		a, ok := n.acks[m.ID]
		ok = ok && a.sent >= n.valid
		switch {
		case n.mayTakeOver(m) && !ok:
			return 0
		case n.mayTakeOver(m):
			until = min(until, inSync(a))
		case n.hasCopy(m) && !ok:
			copies = 0
		case n.hasCopy(m):
			copies = min(copies, a.sent+Lease)
		}
	}
	if n.granted.sent >= n.valid {
		copies = max(copies, n.granted.until)
	}
	return min(until, copies)
}

// mayTakeOver reports whether a replica is in sync, or may be so without this member knowing it yet.
func (n *Node) mayTakeOver(m *Member) bool {
	return m.ID != n.id && (m.InStep || n.asked[m.ID] == m.Revision)
}

// hasCopy reports whether another server could be promoted once the Raft leader's grant has expired.
func (n *Node) hasCopy(m *Member) bool { return m.ID != n.id && m.Synced > 0 }

// silentAt is when a server counts as silent unless it acknowledges another heartbeat.
func (n *Node) silentAt(m *Member) time.Duration {
	return max(max(n.acks[m.ID].sent, n.began)+dropAfter, n.grace)
}

// NeedsGrant reports whether the lease depends on the Raft leader, or soon will.
func (n *Node) NeedsGrant(now time.Duration) bool {
	for i := range n.state.Members {
		m := &n.state.Members[i]
		if a, ok := n.acks[m.ID]; n.Leads() && n.hasCopy(m) && (now-a.sent > dropAfter || !ok && !m.InStep) {
			return true
		}
	}
	return false
}

// Yield returns the change that hands the role to an in-sync replica; nil if it is not one. The primary accepts no
// writes until the group has decided, if only by a Drop of that replica. It stays in sync, as the other replicas do.
func (n *Node) Yield(now time.Duration, id string) *Change {
	m := n.state.Find(id)
	if m == nil || !n.Leads() || !m.InStep {
		return nil
	}
	n.successor, n.yielded, n.offered = id, moment{n.state.Term, m.Revision}, now
	c := &Change{Action: Promote, ID: id, Term: n.state.Term, Revision: m.Revision, Proven: true}
	for i := range n.state.Members {
		if o := &n.state.Members[i]; n.state.Level > 0 && (o.ID == n.id || o.InStep && now <= n.silentAt(o)) {
			c.Keep = append(c.Keep, o.ID)
		}
	}
	return c
}

// Yields reports whether the primary has offered its role and the group has not decided.
func (n *Node) Yields() bool {
	m := n.state.Find(n.successor)
	return m != nil && n.yielded == moment{n.state.Term, m.Revision}
}

// Bind makes synchronous replies wait for a replica before it is in sync, so that it misses no acknowledged write. It
// reports whether that is new.
func (n *Node) Bind(id string) bool {
	m := n.state.Find(id)
	if m == nil || n.bound[id] == m.Revision {
		return false
	}
	n.bound[id] = m.Revision
	return true
}

// Unbind undoes Bind for a replica that has not made it into the in-sync set.
func (n *Node) Unbind(id string) { delete(n.bound, id) }

// Needed returns the replicas that synchronous replies wait for.
func (n *Node) Needed() (list []*Member) {
	for i := range n.state.Members {
		if m := &n.state.Members[i]; n.mayTakeOver(m) || m.Complete || m.ID != n.id && n.bound[m.ID] == m.Revision {
			list = append(list, m)
		}
	}
	return list
}

// Admits returns the change that adds a replica with the primary's data to the in-sync set; nil if it is in that
// already, or has not acknowledged a recent heartbeat.
func (n *Node) Admits(now time.Duration, id string) *Change {
	m := n.state.Find(id)
	a, ok := n.acks[id]
	if m == nil || !n.Leads() || m.ID == n.id || m.Arbiter || m.InStep || !ok || now-a.sent > dropAfter || a.sent < n.valid {
		return nil
	}
	n.asked[id] = m.Revision
	return &Change{Action: Admit, ID: id, Term: n.state.Term, Revision: m.Revision}
}

// Drops returns the changes that remove silent replicas from the in-sync set, and one that was offered the role and
// has not been promoted.
func (n *Node) Drops(now time.Duration) (list []*Change) {
	if !n.Leads() {
		return nil
	}
	for i := range n.state.Members {
		m := &n.state.Members[i]
		if n.mayTakeOver(m) && (now > n.silentAt(m) || n.Yields() && m.ID == n.successor && now-n.offered > dropAfter) {
			list = append(list, n.Drop(m.ID))
		}
	}
	return list
}

// DropsSync is Drops under synchronous replication. waiting: a reply is waiting for replicas. Until one does, a silent
// replica has every acknowledged write and can still be promoted. So it is dropped in two steps, first from the lease
// and only then from the replies.
func (n *Node) DropsSync(now time.Duration, waiting bool) []*Change {
	list := n.Drops(now)
	for _, c := range list {
		c.Complete = !waiting && n.state.Level > 0
	}
	for i := range n.state.Members {
		if m := &n.state.Members[i]; waiting && m.Complete && n.Leads() && !n.mayTakeOver(m) {
			list = append(list, n.Overrule(m.ID, m.Revision))
		}
	}
	return list
}

// Drop returns the change that removes a replica from the in-sync set; nil if it is not in it.
func (n *Node) Drop(id string) *Change {
	m := n.state.Find(id)
	if m == nil || !n.mayTakeOver(m) && !m.Complete {
		return nil
	}
	return n.Overrule(id, m.Revision)
}

// Overrule returns the change that voids the claim that a server made at a revision, so that it acknowledges
// heartbeats again; nil if the claim is void already.
func (n *Node) Overrule(id string, revision uint64) *Change {
	m := n.state.Find(id)
	if m == nil || !n.Leads() || m.Revision != revision {
		return nil
	}
	return &Change{Action: Drop, ID: id, Term: n.state.Term, Revision: revision}
}
