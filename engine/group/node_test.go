// Tests of Node: groups in a network that delays and loses messages, whose members are paused, partitioned and killed.

package group

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/core/racing"
)

// world is a group in simulated time. Raft is modelled as one shared log that each member applies with an arbitrary
// delay.
type world struct {
	t       *testing.T
	r       *rand.Rand
	now     time.Duration
	log     []*State // the state after each change
	members []*process
	mail    []letter
	leader  *Election
	granted time.Duration // when the leader's last grant expires
	fenced  int           // promotions of replicas that were not in sync
	calm    bool
}

// process is one member. Its clock runs somewhat fast or slow.
type process struct {
	id      string
	node    *Node
	boot    int
	offset  time.Duration
	rate    float64
	seen    int // position in the log
	dead    bool
	paused  bool
	cut     bool // partitioned from all others
	deaf    bool // partitioned in one direction
	arbiter bool
	last    time.Duration // its last heartbeat
}

// letter is a message that runs on arrival. Messages to a paused process are queued.
type letter struct {
	at       time.Duration
	from, to *process // nil: the Raft log
	read     func()
}

func (w *world) clock(p *process) time.Duration {
	return p.offset + time.Duration(float64(w.now)*p.rate)
}

// send puts a message into the network, which may lose or duplicate it.
func (w *world) send(from, to *process, read func()) {
	for copies := 1; copies > 0; copies-- {
		delay := time.Duration(w.r.IntN(20)) * time.Millisecond
		if !w.calm && w.r.IntN(20) == 0 {
			delay = time.Duration(w.r.IntN(6000)) * time.Millisecond
		}
		if !w.calm && w.r.IntN(50) == 0 {
			copies++
		}
		w.mail = append(w.mail, letter{w.now + delay, from, to, read})
	}
}

func (w *world) deliver() {
	due := w.mail
	w.mail = nil
	for _, l := range due {
		switch {
		case l.at > w.now || l.to != nil && l.to.paused:
			w.mail = append(w.mail, l)
		case l.to != nil && (l.to.dead || l.to.cut || l.to.deaf), l.from != nil && l.from.cut:
		default:
			l.read()
		}
	}
}

// propose submits a change.
func (w *world) propose(from *process, c *Change) {
	if c != nil {
		w.send(from, nil, func() { w.commit(c) })
	}
}

func (w *world) commit(c *Change) {
	s := w.state()
	after, err := s.Apply(c)
	if wrong := check(s, after, c); wrong != nil {
		w.t.Fatal(wrong)
	}
	if err == nil {
		w.log = append(w.log, after)
	}
}

func (w *world) state() *State {
	if len(w.log) == 0 {
		return &State{}
	}
	return w.log[len(w.log)-1]
}

func (w *world) start(p *process) {
	p.boot++
	p.dead, p.paused, p.seen = false, false, 0
	p.node = NewNode(p.id, fmt.Sprint(p.id, "/", p.boot), w.clock(p))
}

// act runs one round of a process.
func (w *world) act(p *process) {
	now := w.clock(p)
	if !p.cut && !p.deaf && (w.calm || w.r.IntN(4) == 0) {
		if news := len(w.log) - p.seen; news > 0 {
			p.seen += 1 + w.r.IntN(news)
			p.node.LearnAt(now, w.log[p.seen-1])
		}
	}
	if !p.node.Joined() {
		if w.r.IntN(20) == 0 {
			w.propose(p, &Change{Action: Join, Member: Member{ID: p.id, Boot: p.node.boot, Host: p.id, Port: 1, Arbiter: p.arbiter}})
		}
		return
	}
	if b, leads := p.node.Beacon(now); leads && now-p.last >= BeaconPeriod {
		p.last = now
		for _, o := range w.members {
			if o != p && !o.arbiter {
				w.send(p, o, func() { w.beacon(p, o, b) })
			}
		}
	}
	if p.node.NeedsGrant(now) && w.r.IntN(5) == 0 {
		w.requestGrant(p)
	}
	for _, c := range p.node.Drops(now) {
		w.propose(p, c)
	}
	for _, o := range w.members {
		if o.dead && !p.cut && w.r.IntN(20) == 0 { // its port refuses connections
			p.node.Ended(fmt.Sprint(o.id, "/", o.boot))
		}
	}
	if c, claims := p.node.Claims(now); claims && w.r.IntN(3) == 0 {
		c.Priority, c.Position, c.Seen = 100, &Position{History: "h", Offset: uint64(w.r.IntN(3))}, w.sighting()
		w.send(p, nil, func() { w.leader.Claim(w.now, c) })
	}
	if p.node.Leads() && !w.calm && w.r.IntN(1000) == 0 {
		w.propose(p, p.node.Yield(now, w.members[w.r.IntN(len(w.members))].id))
	}
}

// sighting is that of the former primary, which every member has seen.
func (w *world) sighting() *Sighting {
	if p := w.state().Find(w.state().Former()); p != nil {
		return &Sighting{Boot: p.Boot}
	}
	return nil
}

// requestGrant asks the Raft leader, whose clock is the world's.
func (w *world) requestGrant(p *process) {
	node, term, sent := p.node, p.node.state.Term, w.clock(p)
	w.send(p, nil, func() {
		if s := w.state(); s.Primary == p.id && s.Term == term {
			w.granted = w.now + Expiry(Lease)
			w.send(nil, p, func() { node.Granted(term, sent, Lease) })
		}
	})
}

func (w *world) beacon(from, to *process, b Beacon) {
	boot := from.boot
	if !to.node.Acknowledge(w.clock(to), b) {
		revision := to.node.Renounced()
		w.send(to, from, func() { w.propose(from, from.node.Overrule(to.id, revision)) })
		return
	}
	w.send(to, from, func() {
		if from.boot != boot {
			return // the connection was closed with the process
		}
		if from.node.Acked(to.id, b); w.r.IntN(3) == 0 {
			w.propose(from, from.node.Admits(w.clock(from), to.id))
		}
	})
}

// harm injects faults into processes.
func (w *world) harm() {
	p := w.members[w.r.IntN(len(w.members))]
	switch w.r.IntN(9) {
	case 0:
		p.dead = true
	case 1, 2:
		if p.dead {
			w.start(p)
		}
	case 3:
		p.paused = !p.dead
	case 4:
		p.paused = false
	case 5:
		p.cut = true
	case 6:
		p.cut, p.deaf = false, false
	case 7:
		p.deaf = true
	case 8:
		w.leader = &Election{} // the Raft leader changes
	}
}

// writers returns the members that accept writes at this moment.
func (w *world) writers() (list []string) {
	for _, p := range w.members {
		if !p.dead && w.clock(p) < p.node.Until() {
			list = append(list, p.id)
		}
	}
	return list
}

func (w *world) run(d time.Duration) {
	for end := w.now + d; w.now < end; {
		w.now += time.Duration(1+w.r.IntN(30)) * time.Millisecond
		w.deliver()
		for _, i := range w.r.Perm(len(w.members)) {
			if p := w.members[i]; !p.dead && !p.paused {
				w.act(p)
			}
		}
		if s := w.state(); s.Term > 0 && s.Level == 0 && w.r.IntN(500) == 0 {
			w.commit(&Change{Action: Upgrade, ID: s.Members[0].ID, Level: Level})
		}
		if c := w.leader.Decide(w.now, w.state(), nil).Change; c != nil && (!c.Fenced || c.Proven || w.now > w.granted) {
			if w.commit(c); c.Fenced {
				w.fenced++
			}
		}
		if !w.calm && w.r.IntN(60) == 0 {
			w.harm()
		}
		if list := w.writers(); len(list) > 1 {
			w.t.Fatalf("at %v all of %v take writes; %+v", w.now, list, w.state())
		}
	}
}

func TestOneServerTakesWrites(t *testing.T) {
	racing.Alone(t)
	terms, fenced := uint64(0), 0
	for seed := range uint64(60) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			w := &world{t: t, r: rand.New(rand.NewPCG(seed, 2)), leader: &Election{}}
			for i := range 2 + w.r.IntN(4) {
				p := &process{id: fmt.Sprint("m", i), offset: time.Duration(w.r.IntN(1e10)), rate: 0.9 + 0.2*w.r.Float64(), arbiter: i == 2}
				w.members = append(w.members, p)
				w.start(p)
			}
			w.run(3 * time.Minute)
			w.calm = true
			for _, p := range w.members {
				if p.cut, p.deaf, p.paused = false, false, false; p.dead {
					w.start(p)
				}
			}
			w.run(30 * time.Second)
			s := w.state()
			if list := w.writers(); len(list) != 1 || list[0] != s.Primary {
				t.Fatalf("half a minute after the last fault %v take writes; %+v", list, s)
			}
			for _, m := range s.Members {
				if !m.InStep && !m.Arbiter && m.ID != s.Primary {
					t.Errorf("%s is not in step again", m.ID)
				}
			}
			terms, fenced = terms+s.Term, fenced+w.fenced
		})
	}
	if terms < 300 || fenced < 10 {
		t.Errorf("only %d primaries, %d of them not in sync: the faults try little", terms, fenced)
	}
}

// pair is a group of the primary p and the replica r, in sync or not.
func pair(inStep bool) *State {
	return &State{Version: 9, Term: 1, Primary: "p", Members: []Member{{ID: "p", Boot: "p1", Port: 1, Revision: 1}, {ID: "r", Boot: "r1", Port: 2, InStep: inStep, Revision: 5}}}
}

// The replica may learn first that it is in sync, and take over before the primary learns of either change.
func TestAnAdmissionBindsBeforeItIsKnown(t *testing.T) {
	p := NewNode("p", "p1", 0)
	p.LearnAt(0, pair(false))
	if p.Until() != Forever {
		t.Error("nobody could take over, but the primary has a lease")
	}
	if p.Admits(time.Second, "r") != nil {
		t.Error("a replica that has acknowledged nothing is to be in step")
	}
	b, _ := p.Beacon(time.Second)
	p.Acked("r", b)
	if p.Admits(time.Second, "r") == nil || p.Until() != time.Second+Lease {
		t.Errorf("the lease ends at %v", p.Until())
	}
}

// The previous process may have acknowledged a heartbeat a moment ago.
func TestARestartedReplicaKeepsItsPromise(t *testing.T) {
	const start = time.Hour
	r := NewNode("r", "r1", start)
	r.LearnAt(start, pair(true))
	if _, claims := r.Claims(start + Lease); claims {
		t.Error("it claims the place of a primary whose lease may last")
	}
	if _, claims := r.Claims(start + silence + 1); !claims {
		t.Error("it never claims")
	}
}

// A member that sleeps for as long as Quiet returns wakes neither late nor early.
func TestQuietEndsWhenSomethingIsDue(t *testing.T) {
	p, r := NewNode("p", "p1", 0), NewNode("r", "r1", 0)
	if p.Quiet(0) != 0 {
		t.Error("a member that nobody knows is quiet")
	}
	p.LearnAt(0, pair(true))
	r.LearnAt(0, pair(true))
	b, _ := p.Beacon(time.Second)
	p.Acked("r", b)
	r.Acknowledge(time.Second, b)
	const now = time.Second + BeaconPeriod
	due := now + p.Quiet(now)
	if early, late := p.Drops(due), p.Drops(due+1); len(early) != 0 || len(late) != 1 {
		t.Errorf("the primary has %d silent replicas when it should look, and %d behind that", len(early), len(late))
	}
	due = now + r.Quiet(now)
	_, early := r.Claims(due)
	if _, late := r.Claims(due + 1); early || !late {
		t.Errorf("the replica claims: %v when it should look, %v behind that", early, late)
	}
	p.LearnAt(0, pair(false))
	if p.Quiet(now) < time.Hour {
		t.Error("a primary without replicas in step has something to wait for")
	}
}

// leveled is pair at the present level, where the replica has a copy.
func leveled(inStep bool) *State {
	s := pair(inStep)
	s.Level, s.Members[0].Synced, s.Members[1].Synced = Level, 1, 1
	return s
}

func TestAnAbsentCopyMakesTheLeaseDependOnAGrant(t *testing.T) {
	p := NewNode("p", "p1", 0)
	p.LearnAt(0, leveled(false))
	if p.Until() != 0 || !p.NeedsGrant(0) {
		t.Fatalf("lease until %v without a grant", p.Until())
	}
	p.Granted(1, time.Second, Lease)
	if p.Until() != time.Second+Lease {
		t.Errorf("lease until %v with a grant", p.Until())
	}
	b, _ := p.Beacon(time.Minute)
	if p.Acked("r", b); p.Until() != time.Minute+Lease || p.NeedsGrant(time.Minute) {
		t.Errorf("lease until %v although every copy responds", p.Until())
	}
}

func TestARefusedPortShortensNoPromise(t *testing.T) {
	for _, short := range []bool{false, true} {
		p, r := NewNode("p", "p1", 0), NewNode("r", "r1", 0)
		p.LearnAt(0, leveled(true))
		r.LearnAt(0, leveled(true))
		r.SetTimeout(time.Hour)
		b, _ := p.Beacon(time.Minute)
		b.Short = short
		r.Acknowledge(time.Minute, b)
		p.Acked("r", b)
		if _, claims := r.Claims(2 * time.Minute); claims {
			t.Error("a silent primary is not given the timeout")
		}
		r.Refused("p1")
		if _, claims := r.Claims(p.Fresh()); claims {
			t.Errorf("short %t: the replica claims while the primary may still reply", short)
		}
		if _, claims := r.Claims(time.Minute + Expiry(p.Fresh()-time.Minute) + 1); !claims {
			t.Errorf("short %t: the replica does not claim when the lease has expired", short)
		}
	}
}

func TestOnlyHeartbeatsAfterASuspensionCount(t *testing.T) {
	p := NewNode("p", "p1", 0)
	p.LearnAt(0, leveled(true))
	before, _ := p.Beacon(time.Second)
	p.Suspended(time.Second + 1)
	if p.Acked("r", before); p.Until() != 0 {
		t.Error("a heartbeat from before the suspension gives a lease")
	}
	after, _ := p.Beacon(time.Second + BeaconPeriod)
	if p.Acked("r", after); p.Until() != after.Sent+Lease {
		t.Errorf("lease until %v after the next heartbeat", p.Until())
	}
}

func TestAPausedMemberGivesTheOthersTimeToRespond(t *testing.T) {
	p, r := NewNode("p", "p1", 0), NewNode("r", "r1", 0)
	for _, n := range []*Node{p, r} {
		n.LearnAt(0, leveled(true))
		n.Resumed(time.Minute)
	}
	if _, claims := r.Claims(time.Minute); claims || len(p.Drops(time.Minute)) > 0 {
		t.Error("a member blames the other for its own pause")
	}
	if _, claims := r.Claims(time.Minute + Lease); !claims || len(p.Drops(time.Minute+Lease)) != 1 {
		t.Error("a member waits for ever after a pause")
	}
}
