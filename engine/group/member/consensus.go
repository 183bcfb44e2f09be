// consensus: the log that all members see the same of, by hashicorp/raft.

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

// addressOf is a member's address as raft knows it: its id, @, and that of its control port. So nobody is taken for the one who was there before.
func addressOf(o *group.Member) raft.ServerAddress {
	return raft.ServerAddress(o.ID + "@" + control(o))
}

type consensus struct {
	m     *Member
	raft  *raft.Raft
	wire  *wire
	files *files
	slow  bool          // see pace; it belongs to who calls that, like the next one
	since time.Time     // since when this member leads, or does not
	asked atomic.Uint32 // see guides
}

// raftTimeout is for how long members wait for a leader at least, and a leader for them.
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
	entries := &watched{LogStore: f, most: mostHang, log: m.log}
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

// onlyVoter is the configuration in which a member decides alone. It has the others already, as they get the log sooner than if each was taken in after the one before, which may not answer.
func onlyVoter(self string, at raft.ServerAddress, a Agreement) raft.Configuration {
	all := []raft.Server{{ID: raft.ServerID(self), Address: at}}
	for _, o := range a.Members() {
		if o.ID != self {
			all = append(all, raft.Server{Suffrage: raft.Nonvoter, ID: raft.ServerID(o.ID), Address: addressOf(&o)})
		}
	}
	return raft.Configuration{Servers: all}
}

// pace has a leader show half as many signs of life as raft would, three or four a second: they are most of what a group without load costs. The others wait for them no longer than
// before.
func (c *consensus) pace(leads bool) {
	if leads == c.slow {
		return
	}
	c.since = time.Now()
	r := c.raft.ReloadableConfig()
	if r.HeartbeatTimeout = raftTimeout; leads {
		r.HeartbeatTimeout = 2 * raftTimeout // a tenth of it, and up to twice that, lies between two
	}
	r.ElectionTimeout = r.HeartbeatTimeout
	if err := c.raft.ReloadConfig(r); err != nil {
		c.m.log.Debug("Cannot change the Raft heartbeat interval", "error", err)
		return
	}
	if c.slow = leads; leads && c.await(c.raft.Barrier(2*patience)) == nil { // what the leader before has begun is certain,
		c.raft.Barrier(0) // and the others learn so
	}
}

// hurry has a member that votes alone lead at once: there is nobody whose word it could wait for.
func (c *consensus) hurry() {
	if !c.leads() && c.votes() && c.m.Voters() == 1 {
		c.stand()
	}
}

// stand has this member stand for election at once.
func (c *consensus) stand() {
	_ = c.wire.TimeoutNow(raft.ServerID(c.m.id), c.wire.LocalAddr(), &raft.TimeoutNowRequest{RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax}}, &raft.TimeoutNowResponse{})
}

// standTime is what an election may take until the next member stands for one.
const standTime = 200 * time.Millisecond

// ended is called when a member's Raft connection has been closed. If that was the leader and its port refuses
// connections, the voters start elections one after the other, without waiting for the timeout. That is safe even if
// the leader is alive.
func (c *consensus) ended(id string) {
	_, s := c.m.Agreed().Group(id)
	o := s.Find(id)
	if o == nil || id == c.m.id || c.m.Leader() != id || !c.votes() {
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
			c.m.rest(standTime)
		}
	}
	if c.m.Leader() == id { // nobody else has stood
		c.stand()
	}
}

// await waits for what raft was asked for, until this member closes: a raft that ends never answers what is still in its queue for the state machine. Then the goroutine that
// waits here ends with the process.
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

// close waits for the end, but not for a disk that does not answer.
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
	case <-time.After(mostHang):
		c.m.log.Error("Exiting without closing the Raft log, because the disk does not respond")
	}
}

// leads tells whether this member leads the consensus.
func (c *consensus) leads() bool { return c.raft.State() == raft.Leader }

// leader is the address of the leader's control port, "" if nobody is known to lead.
func (c *consensus) leader() string {
	address, id := c.raft.LeaderWithID()
	if _, s := c.m.Agreed().Group(string(id)); id != "" {
		if o := s.Find(string(id)); o != nil { // it may have moved since it began to lead
			return control(o)
		}
	}
	_, at, _ := strings.Cut(string(address), "@")
	return at
}

// inTouch is false also for a member that hears of the leader, but cannot write down what it decides: then it does not know of that.
func (c *consensus) inTouch() bool {
	return !c.files.refused.Load() && (c.leads() || c.leader() != "" && time.Since(c.raft.LastContact()) < raftTimeout)
}

// touched is when this member last knew that more than half of those that vote can decide.
func (c *consensus) touched() time.Time {
	if c.leads() {
		return time.Now()
	}
	return c.raft.LastContact()
}

// servers are the members as the log knows them.
func (c *consensus) servers() []raft.Server {
	f := c.raft.GetConfiguration()
	if f.Error() != nil {
		return nil
	}
	return f.Configuration().Servers
}

// others are the control ports of those but this one, first of those that vote.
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

// askedAtOnce is how many members are asked at a time, beside those that vote, who leads.
const askedAtOnce = 3

// guides are members that may know who leads: those that vote, and each time some others, since all may have changed places. If each asked all when they start together, that would be most of their work.
func (c *consensus) guides() []string {
	voters, rest := c.places()
	for range min(askedAtOnce, len(rest)) {
		voters = append(voters, rest[c.asked.Add(1)%uint32(len(rest))])
	}
	return voters
}

// apply brings an entry into the log, and gives the state machine's error. One that would fail now is not worth an entry.
func (c *consensus) apply(entry []byte) error {
	if _, err := c.m.Agreed().Change(entry); err != nil {
		return err
	}
	f := c.raft.Apply(entry, 2*patience)
	if err := c.await(f); err != nil {
		return err
	}
	c.raft.Barrier(patience) // followers learn the commit index with the next entry, or else only after commitTimeout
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

// machine applies the log. Its methods are raft's to call, one at a time but for those of snapshots.
type machine struct {
	state Agreement
	learn func(a Agreement, index uint64)
}

// Apply gives the error of the change.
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

// snapshot is a state, which never changes.
type snapshot struct{ state Agreement }

func (s snapshot) Persist(to raft.SnapshotSink) error {
	if err := json.NewEncoder(to).Encode(s.state); err != nil {
		return errors.Join(err, to.Cancel())
	}
	return to.Close()
}

func (s snapshot) Release() {}
