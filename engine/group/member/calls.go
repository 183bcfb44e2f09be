// Calls: what members ask each other.

package member

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/cachesrv/cachesrv/engine/group"
)

// request is one question; one of its fields is set.
type request struct {
	Beacon   *group.Beacon `json:",omitempty"` // from the primary to another server
	Unleased bool          `json:",omitempty"` // Beacon: the primary has no lease
	HandOver bool          `json:",omitempty"` // to the primary
	To       string        `json:",omitempty"` // HandOver: the address of the replica; "": any
	Claim    *group.Claim  `json:",omitempty"` // the others go to the leader of the consensus
	Grant    *grantRequest `json:",omitempty"`
	Reset    bool          `json:",omitempty"`
	Where    bool          `json:",omitempty"` // how much is agreed by now

	Entry json.RawMessage `json:",omitempty"` // for the log

	// To anybody:
	Report   bool            `json:",omitempty"` // a replica's passive claim; whether a server is the primary
	Renounce uint64          `json:",omitempty"` // stop acknowledging the primary of that term, and claim its role
	Log      bool            `json:",omitempty"` // how far its log is
	Gone     string          `json:",omitempty"` // whether it leads, and that member's vote does not count any more
	Led      uint64          `json:",omitempty"` // whether it follows the leader of that term, and how long ago it has acknowledged one before
	Ask      json.RawMessage `json:",omitempty"` // for the server: see Options.Ask
	Await    uint64          `json:",omitempty"` // until its server obeys the log up to there, or for a while

	from string // the host that asks; "": this one
}

type reply struct {
	Error  string `json:",omitempty"`
	Leader string `json:",omitempty"` // who is to be asked instead: address of its control port

	Acknowledged bool   `json:",omitempty"`
	Place        Place  `json:",omitzero"`
	Renounced    uint64 `json:",omitempty"` // Beacon: see group.Node.Renounced

	Report  *group.Claim  `json:",omitempty"`
	Joining bool          `json:",omitempty"` // Report: the group does not know this process yet
	Blocked string        `json:",omitempty"` // Claim: why the election cannot end
	Lease   time.Duration `json:",omitempty"` // Grant

	Answer json.RawMessage `json:",omitempty"`
	Index  uint64          `json:",omitempty"` // where the log is; Entry: behind that one
	Agreed uint64          `json:",omitempty"` // Where: see Census.Changes
	Ago    time.Duration   `json:",omitempty"` // Led
	Found  string          `json:",omitempty"` // the host where a member that wants to join can be reached, if it is not the one that it names
}

// serve answers the calls of a connection until it ends.
func (m *Member) serve(conn net.Conn) {
	beacons := false
	for {
		var q request
		if err := read(conn, &q); err != nil {
			if beacons {
				m.mu.Lock()
				m.cut = true
				m.mu.Unlock()
				wake(m.due)
			}
			return
		}
		beacons = beacons || q.Beacon != nil
		q.from, _, _ = net.SplitHostPort(conn.RemoteAddr().String())
		r := m.answer(&q)
		_ = conn.SetWriteDeadline(time.Now().Add(patience))
		if write(conn, r) != nil {
			return
		}
	}
}

func (m *Member) answer(q *request) *reply {
	if q.Beacon != nil {
		return m.acknowledge(*q.Beacon, q.Unleased)
	}
	if q.HandOver && m.o.Server != nil {
		if err := m.o.Server.HandOver(q.To); err != nil {
			return &reply{Error: err.Error()}
		}
		return &reply{}
	}
	if q.Ask != nil {
		return m.answerAsk(q.Ask)
	}
	if q.Report || q.Renounce != 0 {
		return m.report(q.Renounce)
	}
	if q.Log {
		return &reply{Index: m.consensus.raft.LastIndex()}
	}
	if q.Gone != "" {
		return &reply{Acknowledged: m.consensus.dismissed(q.Gone)}
	}
	if q.Led != 0 {
		ago, follows := m.consensus.wire.led.since(q.Led)
		return &reply{Acknowledged: follows, Ago: ago}
	}
	if q.Await != 0 {
		m.await(q.Await, patience)
		return &reply{}
	}
	if !m.consensus.leads() {
		if at := m.consensus.leader(); at != "" {
			return &reply{Leader: at}
		}
		return &reply{Error: errNoLeader.Error()}
	}
	var err error
	switch {
	case q.Claim != nil:
		blocked := m.claimed(*q.Claim)
		wake(m.vote)
		return &reply{Blocked: blocked}
	case q.Grant != nil:
		var lease time.Duration
		if lease, err = m.grant(q.Grant); err == nil {
			return &reply{Lease: lease}
		}
	case q.Reset:
		err = m.reset()
	case q.Where && m.o.Patience != nil:
		if err = m.consensus.await(m.consensus.raft.Barrier(2 * patience)); err == nil {
			return &reply{Agreed: m.Agreed().(Census).Changes()}
		}
	case q.Entry != nil:
		var found string
		found, err = m.enter(q.Entry, q.from)
		r := &reply{Index: m.index.Load(), Found: found}
		if err != nil {
			r.Error = err.Error()
		}
		return r
	default:
		err = errors.New("unknown request: another member runs a newer version")
	}
	if err != nil {
		return &reply{Error: err.Error()}
	}
	return &reply{}
}

// Members compare the texts of errNoLeader and errTwin, also across releases.
var errNoLeader = errors.New("more than half of the members that vote cannot be reached, or they are choosing their leader")

// Undecided tells whether a change has failed only since nobody leads the consensus at the moment, or the lead changes. It comes as text from other members.
func Undecided(err error) bool {
	for _, passing := range []error{errNoLeader, raft.ErrLeadershipTransferInProgress, raft.ErrNotLeader, raft.ErrLeadershipLost, raft.ErrEnqueueTimeout, raft.ErrRaftShutdown} {
		if strings.Contains(err.Error(), passing.Error()) {
			return true
		}
	}
	var network net.Error
	return errors.As(err, &network) || errors.Is(err, io.EOF)
}

// ask makes one call. Before an idle connection carries it, an answer has to come over that: its process may have ended. And the request of a member that hears nobody must not be obeyed, since a primary
// that misses its replicas has them dropped, and nobody could take over.
func (m *Member) ask(to, address string, q *request) (*reply, error) {
	for {
		conn, idle := m.calls.take(to + "@" + address)
		var err error
		if !idle {
			conn, _, err = m.dial(to, address, false, patience)
		} else if r, silent := call(conn, &request{Log: true}, patience); r == nil {
			_ = conn.Close()
			if err = silent; !errors.Is(err, os.ErrDeadlineExceeded) {
				continue
			}
		}
		if err != nil {
			return nil, err
		}
		r, err := call(conn, q, 3*patience) // a change may have to be written to slow disks
		if r == nil {
			_ = conn.Close()
			return nil, err
		}
		m.calls.giveBack(to+"@"+address, conn)
		return r, err
	}
}

// call asks over a connection, which is of no use any more if there is no reply.
func call(conn net.Conn, q *request, patience time.Duration) (*reply, error) {
	_ = conn.SetDeadline(time.Now().Add(patience))
	r := &reply{}
	if err := write(conn, q); err != nil {
		return nil, err
	}
	if err := read(conn, r); err != nil {
		return nil, err
	}
	if r.Error != "" {
		return r, errors.New(r.Error)
	}
	return r, nil
}

// toLeader has the leader of the consensus answer, which may be this member. There is always a reply.
func (m *Member) toLeader(q *request) (*reply, error) {
	if m.consensus.leads() {
		r := m.answer(q)
		if r.Error != "" {
			return r, errors.New(r.Error)
		}
		return r, nil
	}
	if at := m.consensus.leader(); at != "" {
		return m.askLeader(at, q)
	}
	return &reply{}, errNoLeader
}

// askLeader asks a member, and the one that it takes for the leader.
func (m *Member) askLeader(at string, q *request) (*reply, error) {
	for range 3 {
		r, err := m.ask("", at, q)
		if r == nil {
			r = &reply{}
		}
		if err != nil || r.Leader == "" {
			return r, err
		}
		at = r.Leader
	}
	return &reply{}, errNoLeader
}

// join has the group know of this process. The members that it knew before are asked, and those that it was told of. After a failure it waits, so that it can be called again.
func (m *Member) join(pause time.Duration) {
	if m.o.Locate != nil {
		host := m.o.Locate(m.consensus.others())
		m.mu.Lock()
		m.at.Host = host
		m.mu.Unlock()
	}
	self := m.At()
	self.ID, self.Boot, self.Arbiter = m.id, m.boot, m.o.Server == nil
	var entry any = &group.Change{Action: group.Join, ID: m.id, Member: self}
	if m.o.Joining != nil {
		entry = m.o.Joining(self)
	}
	text, err := json.Marshal(entry)
	if err != nil {
		m.say("This member cannot join its group", err)
		return
	}
	q := &request{Entry: text}
	r, err := m.toLeader(q)
	if errors.Is(err, errNoLeader) {
		for _, at := range append(m.consensus.guides(), m.o.Join...) {
			var wrong error
			if r, wrong = m.askLeader(at, q); wrong != nil {
				err = fmt.Errorf("%s: %w", at, wrong)
				if r.Found != "" {
					break
				}
				continue
			}
			err = nil
			break
		}
	}
	if r.Found != "" && m.o.Found != nil {
		m.o.Found(r.Found)
	}
	switch {
	case err == nil:
		m.refused.Store(false)
	case strings.Contains(err.Error(), errTwin.Error()): // while nobody leads, that still holds
		m.refused.Store(true)
	}
	m.mu.Lock()
	m.health.join = err
	m.mu.Unlock()
	if err != nil && (m.refused.Load() || m.clock() > 5*patience) { // the members of a new group need some time
		m.say("This member cannot join its group yet", err)
	}
	if err != nil {
		m.rest(pause)
		return
	}
	for begin := m.clock(); !m.joined() && m.clock()-begin < longTick && !m.closing(); {
		m.rest(fastTick)
	}
}

// enter brings an entry into the log. A member is taken in if it is where it says: one that others cannot reach would be of no use, and its owner would not know why. found is where it is instead, if that
// is the host that asks.
func (m *Member) enter(entry []byte, from string) (found string, err error) {
	var c group.Change
	if err := json.Unmarshal(entry, &c); err != nil {
		return "", err
	}
	if c.Action == group.Join && c.Member.ID != m.id {
		if len(m.Agreed().Members()) == 0 {
			return "", errFounding
		}
		at := control(&c.Member)
		conn, _, err := m.dial(c.Member.ID, at, false, patience)
		if err != nil {
			if c.Member.Host != from && from != "" {
				c.Member.Host = from
				if conn, _, wrong := m.dial(c.Member.ID, control(&c.Member), false, patience); wrong == nil {
					_ = conn.Close()
					found = from
				}
			}
			return found, fmt.Errorf("other members cannot reach it at %s (set replica-announce-ip, or cluster-announce-ip in a cluster): %w", at, err)
		}
		_ = conn.Close()
		if err := cmp.Or(m.twin(&c.Member), m.outdated(&c.Member)); err != nil {
			return "", err
		}
	}
	return "", m.consensus.apply(entry)
}

// outdated refuses a member whose program would compute another state from the entries that the log may hold.
func (m *Member) outdated(o *group.Member) error {
	if o.Level >= group.Level {
		return nil
	}
	a := m.Agreed()
	for _, other := range a.Members() {
		if _, s := a.Group(other.ID); s.Level > o.Level {
			return fmt.Errorf("all members have been upgraded, and use rules that this release lacks: run cachesrv %s or later", m.o.Version)
		}
	}
	return nil
}

var errTwin = errors.New("another process is this member")

// twin tells of a process that is a member already which another one wants to be, with a copy of its directory.
func (m *Member) twin(o *group.Member) error {
	_, s := m.Agreed().Group(o.ID)
	old := s.Find(o.ID)
	if old == nil || old.Boot == o.Boot || control(old) == control(o) {
		return nil
	}
	if responds, _ := m.probe(old); !responds {
		return nil
	}
	return fmt.Errorf("%w, at %s: stop one of them, or start this one with an empty dir", errTwin, old.Address())
}

// Propose brings an entry into the log, wherever the leader of the consensus is. When it returns, this member's server obeys what is agreed by then. everywhere: all
// that answer do.
func (m *Member) Propose(entry any, everywhere bool) error {
	text, err := json.Marshal(entry)
	if err != nil {
		return err
	}
	r, err := m.toLeader(&request{Entry: text})
	if r.Index != 0 {
		m.await(r.Index, 5*patience)
	}
	if err == nil && everywhere {
		var all sync.WaitGroup
		a := m.Agreed()
		for _, o := range a.Members() {
			if o.ID != m.id && !slices.Contains(absent(a), o.ID) {
				all.Add(1)
				m.start("wait for a member", func() {
					defer all.Done()
					_, _ = m.ask(o.ID, control(&o), &request{Await: r.Index})
				})
			}
		}
		all.Wait()
	}
	return err
}

// catchUp finds out what was agreed while this member was out of touch. Signs of life reach it before the log does.
func (m *Member) catchUp() {
	r, err := m.toLeader(&request{Where: true})
	if err == nil { // those that decide with this one may have stood still as well, while others have gone on without them all: these say so
		others := append(m.voters(), m.State().Members...)
		answers := m.consensus.answers(others, nil)
		for _, o := range others {
			answers(o.ID)
		}
	}
	for begin := time.Now(); err == nil && time.Since(begin) < 5*patience && !m.closing(); m.rest(fastTick) {
		m.mu.Lock()
		if m.agreed.(Census).Changes() >= r.Agreed {
			m.behind = false
			m.publish()
		}
		behind := m.behind
		m.mu.Unlock()
		if !behind {
			return
		}
	}
}

// dismissed tells whether the leader knows that this member does not vote any more. Raft makes only one attempt to tell a member that it takes out.
func (m *Member) dismissed() bool {
	others := m.consensus.guides()
	answers := make(chan bool, len(others))
	for _, at := range others { // at once: some may not answer
		m.start("search for who leads", func() {
			r, err := m.ask("", at, &request{Gone: m.id})
			answers <- err == nil && r.Acknowledged
		})
	}
	for range others {
		if <-answers {
			return true
		}
	}
	return false
}

// await waits until the server obeys the log up to an index, but not for ever.
func (m *Member) await(index uint64, most time.Duration) {
	for begin := time.Now(); m.obeyed.Load() < index && time.Since(begin) < most; {
		m.mu.Lock()
		next := m.next
		m.mu.Unlock()
		if m.obeyed.Load() >= index {
			return
		}
		select {
		case <-next:
		case <-m.quit:
			return
		case <-time.After(tick):
		}
	}
}

// answerAsk has the server answer another one.
func (m *Member) answerAsk(question []byte) *reply {
	if m.o.Ask == nil {
		return &reply{Error: "unknown request: another member runs a newer version"}
	}
	answer, err := m.o.Ask(question)
	if err != nil {
		return &reply{Error: err.Error()}
	}
	text, err := json.Marshal(answer)
	if err != nil {
		return &reply{Error: err.Error()}
	}
	return &reply{Answer: text}
}

// AskMember puts a question to the server of another member, over a connection that is kept for the next one.
func (m *Member) AskMember(to *group.Member, question, answer any) error {
	text, err := json.Marshal(question)
	if err != nil {
		return err
	}
	r, err := m.ask(to.ID, control(to), &request{Ask: text})
	if err != nil {
		return err
	}
	return json.Unmarshal(r.Answer, answer)
}

// Ask puts a question to the server behind a control port, whoever that is.
func (m *Member) Ask(address string, question, answer any, patience time.Duration) error {
	text, err := json.Marshal(question)
	if err != nil {
		return err
	}
	conn, _, err := m.connect(&greeting{Protocol: protocol, Version: m.o.Version, Group: m.o.Group}, address, min(patience, mostGreeting))
	if err != nil {
		return err
	}
	defer conn.Close()
	r, err := call(conn, &request{Ask: text}, patience)
	if err != nil {
		return err
	}
	return json.Unmarshal(r.Answer, answer)
}

var errFounding = errors.New("the group is still being created")

// say writes a reason to the log, but not again and again.
func (m *Member) say(what string, why error) {
	m.mu.Lock()
	again := m.said == why.Error()
	m.said = why.Error()
	m.mu.Unlock()
	if !again {
		m.log.Warn(what, "reason", why)
	}
}
