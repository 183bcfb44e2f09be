// Member: its life cycle and main loop.

package member

import (
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/group"
)

// Options configure a member.
type Options struct {
	group.Member          // its address: Host, Port and so on
	Group        string   // the group's name
	Dir          string   // holds its persistent state; not shared with other members
	Former       string   // Dir before the port changed: see FormerDir
	Listen       []string // bind addresses of the control port
	Door         int      // control port; 0: derived from Port
	Join         []string // control addresses of other members; none: it creates the group, unless it is in one
	Alone        bool     // recover the log as the only voter, after the quorum was lost permanently
	Keys         *Keys
	Version      string // of the program
	Log          hclog.Logger
	Server       Server // nil: it is an arbiter

	System  engine.System        // nil: the real host. If it is also a Disk, that holds the Raft log
	Timeout func() time.Duration // how long a silent primary is waited for at least; nil: until its lease has expired

	generation string                           // of a plain group that is recovered or rejoined; "": the stored one
	superseded func(generation, control string) // called when a member of a later generation is met

	// Optional:
	Within   string                             // with Begin: the log to join, as Member.Within of another member returns it. A member that has left a log is still known there by its id and address. A founder without it gives its log a new name
	Left     string                             // with Within: the log that this one replaced after a loss of quorum. Members still in that log are notified
	Deserted func(at, from, to string)          // called when the others have replaced this member's log: the control address of one of them, this member's log, and theirs
	Begin    Agreement                          // the state before the first entry; nil: the log holds a single group
	Recalled func(id string, a Agreement)       // called first, with the member's id and its last known state: the others may be down for a long time
	Changed  func(Agreement)                    // called with every new state, before the server's role changes
	Joining  func(self group.Member) any        // returns the entry by which the member joins, if that is not a group.Change
	Patience func() time.Duration               // node timeout: how long an isolated primary without replicas accepts writes, and a silent member counts as responsive; Begin must then be a Census
	Ask      func(question []byte) (any, error) // handles requests from other servers
	Hear     func(message []byte)               // receives the broadcasts of other members
	Locate   func(others []string) string       // returns the member's current host before it joins; others are control addresses. nil: the host is fixed
	Found    func(host string)                  // called with the host at which others reach this member, if the announced one fails
	Stream   func(what string, conn net.Conn)   // receives the connections that other members open with Member.Stream, and must close them
}

// Server is the server whose role the group decides. Lead and Follow are called by one goroutine, the others by any.
type Server interface {
	// Lead makes it accept writes while it has a lease.
	Lead()
	// Follow makes it replicate another server.
	Follow(host string, port int)
	// Lease sets until when it may accept writes.
	Lease(until time.Time)
	// Need lists the failover candidates by client address: a write is safe once all of them have it.
	Need(replicas []string)
	// HandOver promotes a replica with Member.HandOver: the one at an address, or any ("").
	HandOver(to string) error
	// Place returns its replication position. It is called for every heartbeat.
	Place() Place
	// HasData reports whether it holds any data.
	HasData() bool
}

// Candidate is a Server whose data elections can compare with that of others, across restarts and promotions.
type Candidate interface {
	// Position identifies its data. durable: that was loaded from a log which is flushed to disk before every reply.
	Position() (p group.Position, durable bool)
}

// Place is a server's position in the replication stream.
type Place struct {
	Follows  bool   // it is streaming from the primary, and the initial sync is complete
	History  string // replication id
	Offset   uint64
	Priority int
	Sync     bool   `json:",omitempty"` // replication-durability is sync
	Waiting  bool   `json:"-"`          // a synchronous reply is waiting for replicas
	Fault    string `json:",omitempty"` // why it must not be promoted

	// The server's other conditions: see With.
	Rank     group.Rank `json:",omitempty"`
	status   Status     // why it is not ready
	stepDown string     // why it should give up the primary role
}

// Member is one process's membership of a group. Its methods may be called from any goroutine.
type Member struct {
	o       Options
	log     hclog.Logger
	id      string
	boot    string
	within  string
	left    string // see Options.Left
	started time.Time

	generation string    // see recover.go
	upgraded   Agreement // the last state that upgrade has handled; owned by the arrange goroutine

	mu          sync.Mutex   // guards what follows; under it only the server's lease methods are called: see publish
	at          group.Member // its announced address
	agreed      Agreement
	group       string // the name of node's group
	node        *group.Node
	elections   map[string]*group.Election // by group
	busy        map[string]bool            // running background tasks: see once
	leaving     bool                       // see Leave
	again       bool                       // see TellAgain
	heartbeats  map[string]bool            // members that heartbeats are being sent to
	cut         bool                       // the primary's heartbeat connection has closed
	probing     bool                       // watchPrimary is probing the primary
	touched     time.Time                  // when this member last knew that there was a quorum
	behind      bool                       // it was out of contact for so long that it may have been replaced: see catchUp
	deserted    bool                       // the others have moved to a new log, and may have replaced it permanently
	next        chan struct{}              // closed when applied advances
	lastWarning string                     // the last reason logged by warnOnce
	skew        time.Duration              // of the wall clock against the monotonic one, at the last check
	jumped      time.Time                  // when the wall clock last jumped ahead
	sync        bool                       // Place.Sync at the last heartbeat
	grants      grants                     // as the Raft leader
	blocked     map[string]string          // as the Raft leader, by group: why its election cannot end
	responded   time.Time                  // when a replica that could become a successor last acknowledged a heartbeat
	forced      time.Time                  // until when an operator's order to take over counts
	stop        *group.Stop                // the last orderly stop of an earlier process as the primary
	notice      *group.Stop                // see Stopped
	seen        map[string]*group.Sighting // members that this process has been connected to
	reports     map[string]replicaReport   // as the primary, by member
	fences      int                        // see Fence
	health      health

	listener  *controlListener
	consensus *consensus

	links    links
	moved    bool                   // its directory was created at another address
	referred atomic.Pointer[string] // the control address of the Raft leader, as another member last reported it

	refused  atomic.Bool // another process has this member's id, so this one must not vote
	panicked atomic.Bool // see start
	stopping atomic.Bool // see Stopping
	met      met
	calls    pool[net.Conn]
	casts    casts
	stops    atomic.Int64          // on the member's clock: when the server exits, even with a handover pending; 0: it is not stopping
	index    atomic.Uint64         // of the latest entry that changed the state
	applied  atomic.Uint64         // the index up to which the server has applied the log
	silence  chan raft.Observation // failed Raft heartbeats

	due   chan struct{} // wakes run
	vote  chan struct{} // wakes lead
	seats chan struct{} // wakes arrange
	turn  chan struct{} // wakes roles
	quit  chan struct{}
	alone chan struct{} // closed once the member's connections are closed
	tasks sync.WaitGroup
}

// tick is the polling interval of run while something is in progress, restTick in the steady state.
const (
	tick     = 200 * time.Millisecond
	restTick = time.Second
)

// fastTick is the polling interval for results that are expected soon, longTick the retry interval of a member that
// cannot join.
const (
	fastTick = 5 * time.Millisecond
	longTick = 2 * tick
)

// electionTick is the retry interval of a claim during a Raft election, which takes about 30 ms after a leadership
// transfer.
const electionTick = 20 * time.Millisecond

// Open starts a member, which takes part in its group until Close.
func Open(o Options) (*Member, error) {
	boot := make([]byte, 8)
	if _, err := rand.Read(boot); err != nil {
		return nil, err
	}
	if o.System == nil {
		o.System = engine.OS{}
	}
	o.Level, o.Identifies = group.Level, true
	named := o.Begin != nil // a plain group is identified by its group name
	if !named {
		o.Begin = one{&group.State{}}
	}
	m := &Member{
		at: o.Member, agreed: o.Begin, elections: map[string]*group.Election{}, silence: make(chan raft.Observation, 16), casts: casts{to: map[string]*cast{}}, next: make(chan struct{}),
		o: o, log: o.Log, boot: hex.EncodeToString(boot), started: time.Now(), busy: map[string]bool{}, heartbeats: map[string]bool{},
		reports: map[string]replicaReport{}, blocked: map[string]string{}, seen: map[string]*group.Sighting{}, grants: grants{expiry: map[string]time.Duration{}, fenced: map[string]bool{}},
		due: make(chan struct{}, 1), vote: make(chan struct{}, 1), seats: make(chan struct{}, 1), turn: make(chan struct{}, 1), quit: make(chan struct{}), alone: make(chan struct{}),
	}
	m.skew = m.clockSkew(m.started)
	files, err := openFiles(diskOf(o.System, o.Former, m.log), o.Dir, o.ID, m.log, m.alone)
	if err != nil {
		return nil, err
	}
	m.id, m.stop = files.id, files.lastStop()
	if o.Recalled != nil {
		o.Recalled(m.id, files.recall(o.Begin))
	}
	if named {
		if m.within = o.Within; m.within == "" && len(o.Join) == 0 {
			m.within = m.boot
		}
		if o.Alone { // returning members must not be mistaken for members of the same log
			m.left = o.Left
			err = errors.Join(files.Store.Set([]byte("within"), []byte(m.within)), files.Store.Set([]byte("left"), []byte(m.left)))
		} else {
			m.within, err = files.remember("within", m.within)
			if err == nil {
				m.left, err = files.remember("left", o.Left)
			}
		}
	} else {
		first, _ := files.remember(keyFirstAddress, o.Address()) // a full disk must not prevent the start
		m.moved = first != o.Address()
		m.generation, err = files.generation(o.generation)
	}
	if err != nil {
		_ = files.Close()
		return nil, err
	}
	m.node = group.NewNode(m.id, m.boot, m.clock())
	if m.listener, err = openListener(m); err != nil {
		_ = files.Close()
		return nil, err
	}
	if m.consensus, err = openConsensus(m, files); err != nil {
		m.listener.close()
		_ = files.Close()
		return nil, err
	}
	m.startRotation(files.Store)
	m.listener.open()
	m.start("founding", m.consensus.electIfOnlyVoter)
	m.start("member", m.run)
	m.start("elections", m.lead)
	m.start("voters", m.arrange)
	m.start("role", m.roles)
	m.start("status", m.logStatus)
	return m, nil
}

// Close ends this process's membership. The other members consider the server dead.
func (m *Member) Close() {
	close(m.quit)
	if m.o.Server != nil {
		m.o.Server.Lease(time.Time{})
	}
	m.listener.close()
	close(m.alone)
	m.consensus.close()
	m.tasks.Wait()
}

func (m *Member) closing() bool {
	select {
	case <-m.quit:
		return true
	default:
		return false
	}
}

// start runs f in a goroutine; f must return after Close. After a panic a part of the member is missing, so it reports
// a fault from then on.
func (m *Member) start(name string, f func()) {
	m.tasks.Add(1)
	engine.Go(name, m.log, func() {
		defer m.tasks.Done()
		if engine.Catch(name, m.log, func() error { f(); return nil }) != nil {
			m.panicked.Store(true)
		}
	})
}

// clock is the member's monotonic clock. It may stop while the host is suspended: see checkClock.
func (m *Member) clock() time.Duration { return time.Since(m.started) }

// State returns the latest committed state of its group that the member knows.
func (m *Member) State() *group.State {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.node.State()
}

// Agreed returns the latest committed state of the whole log that the member knows.
func (m *Member) Agreed() Agreement {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.agreed
}

// Host and Port are where clients, and other members, reach it.
func (m *Member) Host() string { return m.At().Host }
func (m *Member) Port() int    { return m.At().Port }

// At returns the member's announced address.
func (m *Member) At() group.Member {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.at
}

// Move changes the member's address and announces it to the others.
func (m *Member) Move(to func(at *group.Member)) {
	m.mu.Lock()
	to(&m.at)
	m.mu.Unlock()
	m.start("another address", func() { m.join(longTick) })
}

// ControlOf is the address of a member's control port.
func (m *Member) ControlOf(o *group.Member) string { return control(o) }

// Leave removes this member from the group; the caller then closes it. tell proposes the removal. Leave waits until the
// member is no longer a voter: up to most if no other member could commit that, and up to five times as long otherwise,
// since the others would lose their quorum if it left too soon.
func (m *Member) Leave(tell func() error, most time.Duration) error {
	m.mu.Lock()
	m.leaving = true // or it would join again
	m.mu.Unlock()
	err := tell()
	begin := time.Now()
	for last := begin; err == nil && m.consensus.votes() && !m.dismissed(); m.rest(fastTick) {
		if m.consensus.accompanied() || !m.consensus.leads() && m.MostAnswer() { // they may be electing a leader, which is slow on a busy machine
			last = time.Now()
		}
		if m.closing() || time.Since(last) >= most || time.Since(begin) >= 5*most {
			break
		}
	}
	return err
}

// InTouch reports whether the member can know the committed state: it is the Raft leader, or has just heard from it. A
// process that has been paused has not.
func (m *Member) InTouch() bool { return m.consensus.inTouch() }

// Touched returns when the member was last in contact with a Raft leader; zero: never.
func (m *Member) Touched() time.Time { return m.consensus.touched() }

// Voters returns the number of Raft voters.
func (m *Member) Voters() (count int) {
	for _, s := range m.consensus.servers() {
		if s.Suffrage == raft.Voter {
			count++
		}
	}
	return count
}

// Votes reports whether this member is a voter.
func (m *Member) Votes() bool { return m.consensus.votes() }

// Others returns the control addresses of the other members of the log, even while it has no leader.
func (m *Member) Others() []string { return m.consensus.others() }

// Within returns the name of the member's log, which distinguishes it from others with the same Group.
func (m *Member) Within() string { return m.within }

// ID returns the member's id.
func (m *Member) ID() string { return m.id }

// wake signals a goroutine without blocking.
func wake(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// learn is called by the state machine with each committed state. A member that changes groups gets a new node, since
// no promises carry over in either direction.
func (m *Member) learn(a Agreement, index uint64) {
	m.mu.Lock()
	m.agreed = a
	if index != 0 { // under mu with agreed, or roles could report an entry as applied that the server has not seen
		m.index.Store(index)
	}
	name, s := a.Group(m.id)
	if name != m.group {
		m.group, m.node = name, group.NewNode(m.id, m.boot, m.clock())
	}
	if s.Term != m.node.State().Term {
		m.cut = true // the new primary may exit before it has connected
		clear(m.reports)
	}
	m.node.LearnAt(m.clock(), s)
	m.links.learn(name, s)
	m.publish()
	m.mu.Unlock()
	m.startHeartbeats() // at once: run may be sleeping after its claim
	wake(m.turn)
	wake(m.due)
	wake(m.vote)
	wake(m.seats)
}

// run is the member's main loop.
func (m *Member) run() {
	t := time.NewTimer(0)
	defer t.Stop()
	again := fastTick     // backoff for joining: members that start together have to wait for each other
	var due time.Duration // when t fires
	for {
		due = max(due, m.clock())
		select {
		case <-m.quit:
			return
		case <-t.C:
		case <-m.due:
		}
		var place Place
		if m.o.Server != nil {
			place = m.o.Server.Place()
		}
		m.mu.Lock()
		joined := m.node.Joined() || m.leaving
		now := m.clock()
		if now-due > longTick {
			m.node.Resumed(now)
		}
		if m.o.Timeout != nil {
			m.node.SetTimeout(m.o.Timeout())
		}
		drops := m.node.Drops(now)
		if place.Sync || len(drops) == 0 { // without sync no reply waits, and no replica stays complete
			drops = m.node.DropsSync(now, place.Waiting || !place.Sync)
		}
		claim, claims := m.node.Claims(now)
		m.touch()
		m.publish()
		m.unblock(now)
		behind := m.behind
		lost := joined && !m.leaving && m.o.Patience != nil && !m.touched.IsZero() && time.Since(m.touched) > m.o.Patience()
		next := tick // work in progress is checked again soon
		if joined && !claims && len(drops) == 0 && !behind && !lost && !m.cut {
			next = m.quiet(now)
		}
		m.mu.Unlock()
		due = now + next
		t.Reset(next)
		if behind {
			m.once("catching up", m.catchUp)
		}
		if lost { // the others may still have this member's old address
			m.once("return", func() { m.join(longTick) })
		}
		switch {
		case !joined:
			m.join(again)
			again = min(2*again, longTick)
			wake(m.due) // join has waited already
		case claims:
			m.claim(claim)
		}
		for _, c := range drops {
			m.propose(c)
		}
		if place.stepDown != "" {
			m.stepDown(place.stepDown)
		}
		m.startHeartbeats()
		m.watchPrimary()
	}
}

// quiet returns how long run may sleep unless it is woken. mu is held.
func (m *Member) quiet(now time.Duration) time.Duration {
	most := restTick
	if m.o.Patience != nil { // it renews the lease: see publish
		most = min(most, m.o.Patience()/5)
	}
	quiet := m.node.Quiet(now)
	if quiet <= 0 {
		return tick
	}
	return min(quiet, most) + time.Millisecond // quiet may be Forever
}

// propose submits a change in the background, at most one per action and member at a time.
func (m *Member) propose(c *group.Change) {
	if c == nil {
		return
	}
	text, err := json.Marshal(c)
	if err != nil {
		return
	}
	m.once(string(c.Action)+" "+c.ID, func() {
		if _, err := m.toLeader(&request{Entry: text}); err != nil {
			m.log.Debug("A change of the group was not committed", "change", c.Action, "member", c.ID, "error", err)
		}
	})
}

// once runs f in the background, unless that is running already. It reports whether it has started f.
func (m *Member) once(name string, f func()) bool {
	m.mu.Lock()
	busy := m.busy[name]
	m.busy[name] = true
	m.mu.Unlock()
	if busy {
		return false
	}
	m.start(name, func() {
		defer func() {
			m.mu.Lock()
			defer m.mu.Unlock()
			delete(m.busy, name)
		}()
		f()
	})
	return true
}

// TellAgain triggers another call of Options.Changed, even if the state has not changed.
func (m *Member) TellAgain() {
	m.mu.Lock()
	m.again = true
	m.mu.Unlock()
	wake(m.turn)
}

// rest sleeps for d, or until the member is closed.
func (m *Member) rest(d time.Duration) {
	select {
	case <-time.After(d):
	case <-m.quit:
	}
}
