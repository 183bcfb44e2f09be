// Member: its life, and what it is due to do.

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

// Options say who the member is.
type Options struct {
	group.Member          // where others reach it: Host, Port and so on
	Group        string   // its name
	Dir          string   // where it keeps what it has promised; it belongs to this member alone
	Former       string   // where that was before it came to another port: see FormerDir
	Listen       []string // the hosts at which its control port is open
	Door         int      // that port; 0: it follows from Port
	Join         []string // control ports of other members; none: it founds the group, unless it is in one
	Alone        bool     // it goes on with what was agreed, and without the others: more than half of those that decided are gone for good
	Keys         *Keys
	Version      string // of the program
	Log          hclog.Logger
	Server       Server // nil: it is an arbiter

	System  engine.System        // nil: the real host. If it is also a Disk, that holds the Raft log
	Timeout func() time.Duration // how long a silent primary is waited for at least; nil: until its lease has expired

	generation string                           // of a plain group that is recovered or rejoined; "": the stored one
	superseded func(generation, control string) // called when a member of a later generation is met

	// What may be nil:
	Within   string                             // with Begin: which log the member joins, as Member.Within of another one says; who has left one is still known there by its id and address. A founder without it gives its log a new name
	Left     string                             // with Within: the log that its members have given up for this one, since it could not decide any more. Who is still in that is told so
	Deserted func(at, from, to string)          // called when the others have done that: the control port of one of them, this member's log, and theirs
	Begin    Agreement                          // what is agreed before the first entry; nil: the log is about one group
	Recalled func(id string, a Agreement)       // called first of all, with the member's id and what it knew when it ended: others may be away for long
	Changed  func(Agreement)                    // called with every new state, before the server's role changes
	Joining  func(self group.Member) any        // the entry by which the member joins, if that is not a group.Change
	Patience func() time.Duration               // for how long a primary without replicas goes on that does not hear of the others, and a silent member counts as one that answers; Begin is a Census then
	Ask      func(question []byte) (any, error) // answers other servers
	Hear     func(message []byte)               // gets what other members have cast
	Locate   func(others []string) string       // before it joins: the host where it is now; others are control ports. nil: it stays where it is
	Found    func(host string)                  // told where others can reach this member, if they cannot where it says
	Stream   func(what string, conn net.Conn)   // gets the connections that other members make by Member.Stream, and closes them
}

// Server is the server whose role is decided. Lead and Follow are called by one goroutine, the others by any.
type Server interface {
	// Lead has it take writes, as long as it has a lease.
	Lead()
	// Follow has it replicate the data of another one.
	Follow(host string, port int)
	// Lease says until when it may take writes.
	Lease(until time.Time)
	// Need names the replicas, by the addresses of their clients' ports, that could take over: a change is safe when all have it.
	Need(replicas []string)
	// HandOver has a replica take its place, with Member.HandOver: a certain one, by its address, or any ("").
	HandOver(to string) error
	// Place is where its data is. It is asked for every beacon.
	Place() Place
	// HasData tells whether there is any.
	HasData() bool
}

// Candidate is a Server whose data elections can compare with that of others, across restarts and promotions.
type Candidate interface {
	// Position identifies its data. durable: that was loaded from a log which is flushed to disk before every reply.
	Position() (p group.Position, durable bool)
}

// Place is where a server's data is in the stream of changes.
type Place struct {
	Follows  bool   // the stream comes from the primary, and all data has come
	History  string // id of the stream
	Offset   uint64
	Priority int
	Sync     bool   `json:",omitempty"` // replication-durability is sync
	Waiting  bool   `json:"-"`          // a synchronous reply is waiting for replicas
	Fault    string `json:",omitempty"` // why it must not be promoted
}

// Member is one. Its methods may be called from any goroutine.
type Member struct {
	o       Options
	log     hclog.Logger
	id      string
	boot    string
	within  string
	left    string // see Options.Left
	started time.Time

	generation string    // see recover.go
	upgraded   Agreement // the last one that upgrade has dealt with; it belongs to the goroutine of arrange

	mu        sync.Mutex   // guards what follows; inside of it only the server's Lease is called
	at        group.Member // where others reach it
	agreed    Agreement
	group     string // the name of the one that node belongs to
	node      *group.Node
	elections map[string]*group.Election // by group
	busy      map[string]bool            // what is being done in the background: see once
	leaving   bool                       // see Leave
	again     bool                       // see TellAgain
	beacons   map[string]bool            // members that get beacons
	cut       bool                       // the connection by which the primary's beacons came has ended
	probing   bool                       // it is being found out why
	touched   time.Time                  // when this member last knew that the others can decide
	behind    bool                       // it was out of touch for so long that they may have given its place away: see catchUp
	deserted  bool                       // the others have gone on in another log, and may have given its place away for good
	next      chan struct{}              // closed when obeyed has grown
	said      string                     // the last reason why there is no failover, in the log
	skew      time.Duration              // of the wall clock against the monotonic one, at the last look
	jumped    time.Time                  // when the wall clock last jumped ahead
	sync      bool                       // Place.Sync at the last heartbeat
	grants    grants                     // as the Raft leader
	blocked   map[string]string          // as the Raft leader, by group: why its election cannot end
	responded time.Time                  // when a replica that could become a successor last acknowledged a heartbeat
	forced    time.Time                  // until when an operator's order to take over counts
	stop      *group.Stop                // the last orderly stop of an earlier process as the primary
	notice    *group.Stop                // see Stopped
	seen      map[string]*group.Sighting // members that this process has been connected to
	health    health

	door      *door
	consensus *consensus

	refused  atomic.Bool // another process is this member: this one must not vote in its name
	panicked atomic.Bool // see start
	stopping atomic.Bool // see Stopping
	met      met
	calls    pool[net.Conn]
	casts    casts
	stops    atomic.Int64          // on the member's clock: when the server ends, whatever has become of its role by then; 0: it goes on
	index    atomic.Uint64         // of the latest entry that has changed what is agreed
	obeyed   atomic.Uint64         // up to where the server obeys
	silence  chan raft.Observation // from the consensus

	due   chan struct{} // something for run
	vote  chan struct{} // something for lead
	seats chan struct{} // something for arrange
	turn  chan struct{} // something for roles
	quit  chan struct{}
	alone chan struct{} // closed when nobody hears this member any more
	going sync.WaitGroup
}

// tick is how often run looks by itself while something is going on; restTick while everything is as it should be.
const (
	tick     = 200 * time.Millisecond
	restTick = time.Second
)

// fastTick is how often somebody looks who waits for an answer that comes soon, longTick how often a member tries again that the others do not take in.
const (
	fastTick = 5 * time.Millisecond
	longTick = 2 * tick
)

// electionTick is how often a claim is made again while those who vote choose their leader: that takes some 30 ms if the one before hands the lead over.
const electionTick = 20 * time.Millisecond

// Open takes part in the group from now on.
func Open(o Options) (*Member, error) {
	boot := make([]byte, 8)
	if _, err := rand.Read(boot); err != nil {
		return nil, err
	}
	if o.System == nil {
		o.System = engine.OS{}
	}
	o.Level = group.Level
	named := o.Begin != nil // a plain group has its name for that
	if !named {
		o.Begin = one{&group.State{}}
	}
	m := &Member{
		at: o.Member, agreed: o.Begin, elections: map[string]*group.Election{}, silence: make(chan raft.Observation, 16), casts: casts{to: map[string]*cast{}}, next: make(chan struct{}),
		o: o, log: o.Log, boot: hex.EncodeToString(boot), started: time.Now(), busy: map[string]bool{}, beacons: map[string]bool{},
		blocked: map[string]string{}, seen: map[string]*group.Sighting{}, grants: grants{expiry: map[string]time.Duration{}, fenced: map[string]bool{}},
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
		if o.Alone { // those that come back must not be taken for members of the same log
			m.left = o.Left
			err = errors.Join(files.Store.Set([]byte("within"), []byte(m.within)), files.Store.Set([]byte("left"), []byte(m.left)))
		} else {
			m.within, err = files.remember("within", m.within)
			if err == nil {
				m.left, err = files.remember("left", o.Left)
			}
		}
	} else {
		m.generation, err = files.generation(o.generation)
	}
	if err != nil {
		_ = files.Close()
		return nil, err
	}
	m.node = group.NewNode(m.id, m.boot, m.clock())
	if m.door, err = openDoor(m); err != nil {
		_ = files.Close()
		return nil, err
	}
	if m.consensus, err = openConsensus(m, files); err != nil {
		m.door.close()
		_ = files.Close()
		return nil, err
	}
	m.startRotation(files.Store)
	m.door.open()
	m.start("founding", m.consensus.hurry)
	m.start("member", m.run)
	m.start("elections", m.lead)
	m.start("voters", m.arrange)
	m.start("role", m.roles)
	m.start("status", m.logStatus)
	return m, nil
}

// Close ends the membership for this process. Others take the server for dead.
func (m *Member) Close() {
	close(m.quit)
	if m.o.Server != nil {
		m.o.Server.Lease(time.Time{})
	}
	m.door.close()
	close(m.alone)
	m.consensus.close()
	m.going.Wait()
}

func (m *Member) closing() bool {
	select {
	case <-m.quit:
		return true
	default:
		return false
	}
}

// start runs f until it ends, which it has to do after Close. After a panic a part of the member is missing, so it
// reports a fault from then on.
func (m *Member) start(name string, f func()) {
	m.going.Add(1)
	engine.Go(name, m.log, func() {
		defer m.going.Done()
		if engine.Catch(name, m.log, func() error { f(); return nil }) != nil {
			m.panicked.Store(true)
		}
	})
}

// clock is the member's monotonic clock. It may stop while the host is suspended: see checkClock.
func (m *Member) clock() time.Duration { return time.Since(m.started) }

// State is what the member knows to be agreed about its group.
func (m *Member) State() *group.State {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.node.State()
}

// Agreed is all that it knows to be agreed.
func (m *Member) Agreed() Agreement {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.agreed
}

// Host and Port are where clients, and other members, reach it.
func (m *Member) Host() string { return m.At().Host }
func (m *Member) Port() int    { return m.At().Port }

// At is where others reach it.
func (m *Member) At() group.Member {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.at
}

// Move tells the others that this member is reached elsewhere.
func (m *Member) Move(to func(at *group.Member)) {
	m.mu.Lock()
	to(&m.at)
	m.mu.Unlock()
	m.start("another address", func() { m.join(longTick) })
}

// ControlOf is the address of a member's control port.
func (m *Member) ControlOf(o *group.Member) string { return control(o) }

// Leave has the others go on without this member, which is to be closed then. tell lets them know. It waits until they do not count on its vote any more, but not for ever: for most where nobody else is there who could decide
// that, and five times as long where somebody is, as they could decide nothing if it went too soon.
func (m *Member) Leave(tell func() error, most time.Duration) error {
	m.mu.Lock()
	m.leaving = true // or it would join again
	m.mu.Unlock()
	err := tell()
	begin := time.Now()
	for last := begin; err == nil && m.consensus.votes() && !m.dismissed(); m.rest(fastTick) {
		if m.consensus.accompanied() || !m.consensus.leads() && m.MostAnswer() { // they may be choosing who leads, which takes long on a busy machine
			last = time.Now()
		}
		if m.closing() || time.Since(last) >= most || time.Since(begin) >= 5*most {
			break
		}
	}
	return err
}

// InTouch tells whether the member can know what is agreed: it leads the consensus, or has just heard of who does. A process that has stood still has not.
func (m *Member) InTouch() bool { return m.consensus.inTouch() }

// Touched is when the member last knew that it could; zero: never.
func (m *Member) Touched() time.Time { return m.consensus.touched() }

// Voters is how many members decide.
func (m *Member) Voters() (count int) {
	for _, s := range m.consensus.servers() {
		if s.Suffrage == raft.Voter {
			count++
		}
	}
	return count
}

// Votes tells whether this member is one of them.
func (m *Member) Votes() bool { return m.consensus.votes() }

// Others are the control ports of the other members of the log, also while nobody leads it.
func (m *Member) Others() []string { return m.consensus.others() }

// Within names the log that the member takes part in, among others with the same Group.
func (m *Member) Within() string { return m.within }

// ID is the member's own.
func (m *Member) ID() string { return m.id }

// wake has a goroutine look for what is due.
func wake(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// learn is told by the consensus what is agreed by now. In another group the member has promised nothing, and nobody has promised it anything.
func (m *Member) learn(a Agreement, index uint64) {
	m.mu.Lock()
	m.agreed = a
	if index != 0 { // together, or somebody takes the server to obey an entry that it has not seen
		m.index.Store(index)
	}
	name, s := a.Group(m.id)
	if name != m.group {
		m.group, m.node = name, group.NewNode(m.id, m.boot, m.clock())
	}
	if s.Term != m.node.State().Term {
		m.cut = true // the new primary may exit before it has connected
	}
	m.node.LearnAt(m.clock(), s)
	m.publish()
	m.mu.Unlock()
	m.beat() // at once: run may be resting after its claim
	wake(m.turn)
	wake(m.due)
	wake(m.vote)
	wake(m.seats)
}

// run does what is due for this member.
func (m *Member) run() {
	t := time.NewTimer(0)
	defer t.Stop()
	again := fastTick     // when it tries again to join: members that come together have to wait for each other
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
		behind := m.behind
		lost := joined && !m.leaving && m.o.Patience != nil && !m.touched.IsZero() && time.Since(m.touched) > m.o.Patience()
		next := tick // what is under way is looked at again soon
		if joined && !claims && len(drops) == 0 && !behind && !lost && !m.cut {
			next = m.quiet(now)
		}
		m.mu.Unlock()
		due = now + next
		t.Reset(next)
		if behind {
			m.once("catching up", m.catchUp)
		}
		if lost { // the others may look for this member where it was before
			m.once("return", func() { m.join(longTick) })
		}
		switch {
		case !joined:
			m.join(again)
			again = min(2*again, longTick)
			wake(m.due) // it has waited already
		case claims:
			m.claim(claim)
		}
		for _, c := range drops {
			m.propose(c)
		}
		m.beat()
		m.watchPrimary()
	}
}

// quiet is for how long run need not look if it is not told to. mu is held.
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

// propose asks for a change in the background, once at a time.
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

// TellAgain has Options.Changed be called again, with the same state if there is no other.
func (m *Member) TellAgain() {
	m.mu.Lock()
	m.again = true
	m.mu.Unlock()
	wake(m.turn)
}

// rest waits, unless the member is closed.
func (m *Member) rest(d time.Duration) {
	select {
	case <-time.After(d):
	case <-m.quit:
	}
}
