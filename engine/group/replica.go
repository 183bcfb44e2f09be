// A replica's side of a Node: its promise to the primary, and its claim to the primary's role.

package group

import "time"

// at is this member's present moment; the zero value until the group knows this process.
func (n *Node) at() moment {
	if m := n.self(); m != nil {
		return moment{n.state.Term, m.Revision}
	}
	return moment{}
}

// Renounced returns the revision at which the member stopped acknowledging heartbeats, 0 if it acknowledges them.
func (n *Node) Renounced() uint64 {
	if n.claimed != n.at() {
		return 0
	}
	return n.claimed.revision
}

// Acknowledge reports whether a replica acknowledges a heartbeat, which is a promise to wait. It must be called before
// the acknowledgement is sent.
func (n *Node) Acknowledge(now time.Duration, b Beacon) bool {
	if !n.Joined() || b.Term != n.state.Term || n.Leads() {
		return false
	}
	if n.refused = ""; n.Renounced() != 0 {
		n.grace = now + dropAfter // once the claim is overruled, the next heartbeat must come before the next claim
		return false
	}
	n.heard, n.promised = now, max(n.promised, now+Expiry(b.lease()))
	return true
}

// Renounce stops the acknowledgement of heartbeats until the group has decided something about this member. It returns
// for how long the primary may still have a lease from earlier ones.
func (n *Node) Renounce(now time.Duration) time.Duration {
	n.claimed = n.at()
	return max(n.heard+silence-now, 0)
}

// Force is Renounce on an operator's behalf: the claim that follows wins, whatever data other servers have. It lapses
// with the next change of this member or of the primary.
func (n *Node) Force(now time.Duration) {
	n.Renounce(now)
	n.forced = n.at()
}

// Ended reports that a process has certainly exited.
func (n *Node) Ended(boot string) { n.ended = boot }

// Refused reports that the port of a process refuses connections. The process may be alive behind a firewall, so its
// lease is still honoured.
func (n *Node) Refused(boot string) { n.refused = boot }

// proven reports that no primary can have a lease.
func (n *Node) proven() bool {
	p := n.state.Find(n.state.Primary)
	return p == nil || p.Boot == n.ended
}

// due is the time after which a replica gives up on a primary that may be alive.
func (n *Node) due() time.Duration {
	p, m := n.state.Find(n.state.Primary), n.self()
	refused := p != nil && p.Boot == n.refused
	switch {
	case refused && m != nil && m.InStep:
		return n.promised
	case refused || n.Renounced() != 0:
		return n.heard + silence
	}
	return max(n.heard+max(silence, n.timeout), n.grace)
}

// Orphaned reports whether this member is a replica that has given up on its primary, or has none.
func (n *Node) Orphaned(now time.Duration) bool {
	m := n.self()
	return m != nil && !m.Arbiter && !n.Leads() && (n.proven() || now > n.due())
}

// Report returns a passive claim; false if this member is not a replica. The caller adds what it knows of the data.
func (n *Node) Report() (Claim, bool) {
	m := n.self()
	if m == nil || m.Arbiter || n.Leads() {
		return Claim{}, false
	}
	return Claim{ID: n.id, Term: n.state.Term, Revision: m.Revision, Proven: n.proven(), Passive: true, Force: n.forced == n.at()}, true
}

// Claims returns the member's claim if there is reason for one. The caller adds what it knows of the data, and asks
// again until the group has decided.
func (n *Node) Claims(now time.Duration) (Claim, bool) {
	c, _ := n.Report()
	if m := n.self(); !n.Orphaned(now) || n.state.Primary != "" && !m.InStep && m.Synced == 0 && !c.Force {
		return Claim{}, false
	}
	n.claimed, c.Passive = n.at(), false
	return c, true
}
