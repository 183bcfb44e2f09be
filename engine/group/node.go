// Node: what one member has promised, and what it may do.

package group

import "time"

// All times are readings of the member's monotonic clock, which may start anywhere. Clocks may run up to a tenth
// faster or slower than others.
const (
	// BeaconPeriod is how often the primary sends a heartbeat to every other server.
	BeaconPeriod = 200 * time.Millisecond

	// Lease is for how long after a heartbeat its acknowledgement lets the primary accept writes.
	Lease = 2 * time.Second

	// ShortLease replaces Lease for sending replies under synchronous replication. When it expires replies only wait,
	// so it can be short, and a replica that finds the primary's port closed can claim its role that much sooner.
	ShortLease = 500 * time.Millisecond

	// dropAfter is the silence after which the primary drops a replica: early enough for a Change before the lease ends.
	dropAfter = Lease / 2

	// silence is how long a replica waits, after its last acknowledgement, until it considers the lease expired.
	silence = Lease * 5 / 4
)

// Forever is a lease that needs no renewal.
const Forever = time.Duration(1<<63 - 1)

// Expiry is how long after granting a lease of some length its grantor considers it expired.
func Expiry(lease time.Duration) time.Duration { return lease * 5 / 4 }

// Node belongs to one process. Its methods must not be called concurrently.
type Node struct {
	id, boot string
	state    *State
	timeout  time.Duration // see SetTimeout
	grace    time.Duration // until when silence is not held against others: see Resumed and Acknowledge

	// As the primary:
	began   time.Duration     // when it learned of the term
	acks    map[string]ack    // by member
	asked   map[string]uint64 // by member: its revision when it was to be in sync
	bound   map[string]uint64 // by member: its revision when replies began to wait for it
	granted ack               // the Raft leader's
	valid   time.Duration     // see Suspended

	yielded   moment // when it offered its role to a replica: the term, and the replica's revision
	successor string // that replica
	offered   time.Duration

	// As a replica:
	heard    time.Duration // when it last acknowledged a heartbeat, or learned of a new primary
	promised time.Duration // until when the primary may send replies because of its acknowledgements
	ended    string        // a primary's process that is known to have exited
	refused  string        // a primary's process whose port refuses connections, possibly because of a firewall
	claimed  moment        // when it stopped acknowledging heartbeats
	forced   moment        // when an operator ordered it to take over
}

// ack is the latest acknowledged heartbeat of one replica, or the latest grant.
type ack struct{ sent, until time.Duration }

// moment is a member at a certain point in the log.
type moment struct{ term, revision uint64 }

// NewNode returns the node of a process that has just started. Its previous process may have acknowledged a heartbeat
// as late as now.
func NewNode(id, boot string, now time.Duration) *Node {
	return &Node{id: id, boot: boot, state: &State{}, heard: now,
		acks: map[string]ack{}, asked: map[string]uint64{}, bound: map[string]uint64{}}
}

// State is the latest state that the member knows.
func (n *Node) State() *State { return n.state }

// Learn is LearnAt without restarting the timeouts for a new primary.
//
// Deprecated: use LearnAt.
func (n *Node) Learn(s *State) { n.LearnAt(n.heard, s) }

// LearnAt passes in a newer state. A new primary and its replicas get the full timeouts to reach each other.
func (n *Node) LearnAt(now time.Duration, s *State) {
	if s.Term != n.state.Term {
		clear(n.acks)
		clear(n.asked)
		clear(n.bound)
		n.began, n.heard, n.granted = now, now, ack{}
	}
	n.state = s
}

// SetTimeout makes a replica wait at least so long for a silent primary. One whose port is closed is not waited for.
func (n *Node) SetTimeout(d time.Duration) { n.timeout = d }

// Resumed reports that this process has been paused. The pause may explain the silence of other members, so they get
// time to respond.
func (n *Node) Resumed(now time.Duration) { n.grace = now + dropAfter/2 }

// Suspended reports that the wall clock has jumped ahead of the monotonic clock. The host may have been suspended for
// longer than a lease, so only heartbeats sent from now on count.
func (n *Node) Suspended(now time.Duration) { n.valid = now }

// self is this member, nil until the group knows this process.
func (n *Node) self() *Member {
	if m := n.state.Find(n.id); m != nil && m.Boot == n.boot {
		return m
	}
	return nil
}

// Joined reports whether the group knows this process.
func (n *Node) Joined() bool { return n.self() != nil }

// Leads reports whether this member is the primary, with or without a lease.
func (n *Node) Leads() bool { return n.state.Primary == n.id && n.self() != nil }

// Quiet returns for how long Drops, NeedsGrant and Claims will have nothing new, unless the node gets other input.
func (n *Node) Quiet(now time.Duration) time.Duration {
	switch {
	case !n.Joined() || n.Yields():
		return 0
	case !n.Leads():
		return n.due() - now
	}
	quiet := Forever
	for i := range n.state.Members {
		if m := &n.state.Members[i]; m.Complete { // a reply may begin to wait for it at any time
			return 0
		} else if n.mayTakeOver(m) || n.hasCopy(m) {
			quiet = min(quiet, n.silentAt(m)-now)
		}
	}
	return quiet
}
