// consensus: the replicated log, built on hashicorp/raft.

package member

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/group"
)

// addressOf returns a member's Raft address: its id, @, and its control address. The id keeps a member from being
// mistaken for an earlier one at the same address.
func addressOf(o *group.Member) raft.ServerAddress {
	return raft.ServerAddress(o.ID + "@" + control(o))
}

type consensus struct {
	m     *Member
	raft  *raft.Raft
	wire  *wire
	files *files
	slow  bool          // see pace; the goroutine that calls it owns this field and the next
	since time.Time     // when this member last gained or lost leadership
	asked atomic.Uint32 // see leaderHints
}

// raftTimeout is the minimum time that followers wait for a leader, and a leader for its followers.
const raftTimeout = time.Second

// commitTimeout is how long Raft waits for another entry before it sends followers the commit index without one. It is
// long to keep idle groups cheap; apply and pace append a barrier instead. Tests change it.
var commitTimeout = 2 * raftTimeout

func openConsensus(m *Member, f *files) (*consensus, error) {
	c := raft.DefaultConfig()
	c.LocalID = raft.ServerID(m.id)
	c.HeartbeatTimeout, c.ElectionTimeout, c.LeaderLeaseTimeout = raftTimeout, raftTimeout, raftTimeout
	c.CommitTimeout = commitTimeout
	c.SnapshotThreshold, c.TrailingLogs = 1000, 1000
	c.Logger = quiet{m.log}
	c.NoLegacyTelemetry = true
	c.ShutdownOnRemove = false // a leader that stops voting may still be a member
	wire := newWire(m)
	known, err := raft.HasExistingState(f, f, f.snapshots)
	if err == nil && !known && len(m.o.Join) == 0 && m.generation == "" {
		m.log.Info("Creating a new group", "group", m.o.Group)
		err = raft.BootstrapCluster(c, f, f, f.snapshots, wire, raft.Configuration{Servers: []raft.Server{{ID: c.LocalID, Address: wire.LocalAddr()}}})
	}
	if err == nil && known && m.o.Alone {
		m.log.Warn("Recovering the Raft log with this member as the only voter")
		err = raft.RecoverCluster(c, &machine{state: m.agreed, learn: func(Agreement, uint64) {}}, f, f, f.snapshots, wire, onlyVoter(m.id, wire.LocalAddr(), f.recall(m.agreed)))
	}
	if err != nil {
		return nil, err
	}
	entries := &watched{LogStore: f, most: diskTimeout, log: m.log}
	r, err := raft.NewRaft(c, &machine{state: m.agreed, learn: m.learn}, entries, f, f.snapshots, wire)
	if err != nil {
		return nil, fmt.Errorf("the Raft log: %w", err)
	}
	wire.raft.Store(r)
	r.RegisterObserver(raft.NewObserver(m.silence, false, func(o *raft.Observation) bool {
		if _, is := o.Data.(raft.LeaderObservation); is {
			wake(m.seats)
		}
		_, silent := o.Data.(raft.FailedHeartbeatObservation)
		return silent
	}))
	return &consensus{m: m, raft: r, wire: wire, files: f}, nil
}

// onlyVoter returns the configuration in which a member is the only voter. It includes the others as non-voters, so
// they get the log sooner than if they were added one by one, where an unresponsive member delays the rest.
func onlyVoter(self string, at raft.ServerAddress, a Agreement) raft.Configuration {
	all := []raft.Server{{ID: raft.ServerID(self), Address: at}}
	for _, o := range a.Members() {
		if o.ID != self {
			all = append(all, raft.Server{Suffrage: raft.Nonvoter, ID: raft.ServerID(o.ID), Address: addressOf(&o)})
		}
	}
	return raft.Configuration{Servers: all}
}

// pace halves the leader's Raft heartbeat rate to three or four per second, since heartbeats are most of the cost of an
// idle group. The followers' timeout is unchanged.
func (c *consensus) pace(leads bool) {
	if leads == c.slow {
		return
	}
	c.since = time.Now()
	r := c.raft.ReloadableConfig()
	if r.HeartbeatTimeout = raftTimeout; leads {
		r.HeartbeatTimeout = 2 * raftTimeout // the heartbeat interval is one to two tenths of this
	}
	r.ElectionTimeout = r.HeartbeatTimeout
	if err := c.raft.ReloadConfig(r); err != nil {
		c.m.log.Debug("Cannot change the Raft heartbeat interval", "error", err)
		return
	}
	if c.slow = leads; leads && c.await(c.raft.Barrier(2*callTimeout)) == nil { // commits the previous leader's entries,
		c.raft.Barrier(0) // and sends followers the commit index
	}
}

// electIfOnlyVoter starts an election at once if this member is the only voter, since there is no leader to wait for.
func (c *consensus) electIfOnlyVoter() {
	if !c.leads() && c.votes() && c.m.Voters() == 1 {
		c.startElection()
	}
}

// startElection makes this member start a Raft election at once.
func (c *consensus) startElection() {
	_ = c.wire.TimeoutNow(raft.ServerID(c.m.id), c.wire.LocalAddr(), &raft.TimeoutNowRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}}, &raft.TimeoutNowResponse{})
}

// electionStagger is how long an election may take before the next voter starts one.
const electionStagger = 200 * time.Millisecond

// ended is called when a member's Raft connection has been closed. If that was the leader and its port refuses
// connections, the voters start elections one after the other, without waiting for the timeout. That is safe even if
// the leader is alive.
func (c *consensus) ended(id string) {
	_, s := c.m.Agreed().Group(id)
	o := s.Find(id)
	if o == nil || id == c.m.id || c.m.Leader() != id || !c.votes() {
		return
	}
	// A member that was cut off may learn of the close after the others have elected a leader. This election skips the
	// pre-vote, and would depose that one.
	term := c.raft.CurrentTerm()
	if time.Since(c.raft.LastContact()) >= raftTimeout {
		return
	}
	if _, f := c.m.probe(o); f == unknown {
		return
	}
	for _, s := range c.servers() {
		if string(s.ID) == c.m.id {
			break
		}
		if s.Suffrage == raft.Voter && string(s.ID) != id {
			c.m.rest(electionStagger)
		}
	}
	if c.m.Leader() == id && c.raft.CurrentTerm() == term { // no other voter has started an election
		c.startElection()
	}
}

// await waits for a Raft future, or until this member closes: after a shutdown Raft never resolves futures that are
// still queued for the state machine. The waiting goroutine then remains until the process exits.
func (c *consensus) await(f raft.Future) error {
	done := make(chan error, 1)
	engine.Go("decision", c.m.log, func() { done <- f.Error() })
	select {
	case err := <-done:
		return err
	case <-c.m.alone:
		return errClosing
	}
}

// close shuts Raft down and waits for that, with a timeout in case the disk hangs.
func (c *consensus) close() {
	done := make(chan struct{})
	engine.Go("end of the consensus", c.m.log, func() {
		defer close(done)
		if err := c.raft.Shutdown().Error(); err != nil {
			c.m.log.Warn("Raft did not shut down cleanly", "error", err)
		}
		_ = c.files.Close()
	})
	select {
	case <-done:
	case <-time.After(diskTimeout):
		c.m.log.Error("Exiting without closing the Raft log, because the disk does not respond")
	}
}

// leads reports whether this member is the Raft leader.
func (c *consensus) leads() bool { return c.raft.State() == raft.Leader }

// leader returns the address of the Raft leader's control port, "" if no leader is known.
func (c *consensus) leader() string {
	address, id := c.raft.LeaderWithID()
	if _, s := c.m.Agreed().Group(string(id)); id != "" {
		if o := s.Find(string(id)); o != nil { // its address may have changed since its election
			return control(o)
		}
	}
	_, at, _ := strings.Cut(string(address), "@")
	return at
}

// inTouch reports whether this member is the Raft leader or in contact with it. It is false while the log cannot be
// written, since the member then does not learn of new entries.
func (c *consensus) inTouch() bool {
	return !c.files.refused.Load() && (c.leads() || c.leader() != "" && time.Since(c.raft.LastContact()) < raftTimeout)
}

// touched returns when this member last knew that there was a quorum.
func (c *consensus) touched() time.Time {
	if c.leads() {
		return time.Now()
	}
	return c.raft.LastContact()
}

// servers returns the members in the Raft configuration.
func (c *consensus) servers() []raft.Server {
	f := c.raft.GetConfiguration()
	if f.Error() != nil {
		return nil
	}
	return f.Configuration().Servers
}

// others returns the control addresses of the other members in the Raft configuration, voters first.
func (c *consensus) others() []string {
	voters, rest := c.places()
	return append(voters, rest...)
}

func (c *consensus) places() (voters, rest []string) {
	for _, s := range c.servers() {
		_, at, _ := strings.Cut(string(s.Address), "@")
		switch at = c.m.met.find(string(s.ID), at); {
		case string(s.ID) == c.m.id:
		case s.Suffrage == raft.Voter:
			voters = append(voters, at)
		default:
			rest = append(rest, at)
		}
	}
	return voters, rest
}

// askedAtOnce is how many non-voters are asked for the Raft leader per attempt.
const askedAtOnce = 3

// leaderHints returns members that may know the Raft leader: the voters, and a few non-voters in rotation, since all voters
// may have been replaced. If every member asked all others at a simultaneous start, that would dominate their load.
func (c *consensus) leaderHints() []string {
	voters, rest := c.places()
	for range min(askedAtOnce, len(rest)) {
		voters = append(voters, rest[c.asked.Add(1)%uint32(len(rest))])
	}
	return voters
}

// apply commits an entry and returns the state machine's error. An entry that would fail against the current state is
// not appended.
func (c *consensus) apply(entry []byte) error {
	if _, err := c.m.Agreed().Change(entry); err != nil {
		return err
	}
	f := c.raft.Apply(entry, 2*callTimeout)
	if err := c.await(f); err != nil {
		return err
	}
	c.raft.Barrier(callTimeout) // followers learn the commit index with the next entry, or else only after commitTimeout
	err, _ := f.Response().(error)
	return err
}

// change is apply for a change of a group.
func (c *consensus) change(change *group.Change) error {
	text, err := json.Marshal(change)
	if err != nil {
		return err
	}
	return c.apply(text)
}

// machine is the Raft state machine. Raft calls its methods one at a time; only those of a snapshot run concurrently.
type machine struct {
	state Agreement
	learn func(a Agreement, index uint64)
}

// Apply returns the error of the change.
func (f *machine) Apply(l *raft.Log) any {
	s, err := f.state.Change(l.Data)
	if err != nil {
		return err
	}
	f.state = s
	f.learn(s, l.Index)
	return nil
}

func (f *machine) Snapshot() (raft.FSMSnapshot, error) { return snapshot{f.state}, nil }

func (f *machine) Restore(r io.ReadCloser) error {
	defer r.Close()
	text, err := io.ReadAll(r)
	if err != nil {
		return err
	}
	s, err := f.state.Read(text)
	if err != nil {
		return err
	}
	f.state = s
	f.learn(s, 0)
	return nil
}

// snapshot wraps an immutable state.
type snapshot struct{ state Agreement }

func (s snapshot) Persist(to raft.SnapshotSink) error {
	if err := json.NewEncoder(to).Encode(s.state); err != nil {
		return errors.Join(err, to.Cancel())
	}
	return to.Close()
}

func (s snapshot) Release() {}
