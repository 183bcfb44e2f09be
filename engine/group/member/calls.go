// Calls: the requests that members send each other.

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

// request is one call. Only the fields of one kind of request are set.
type request struct {
	Beacon   *group.Beacon `json:",omitempty"` // from the primary to another server
	Unleased bool          `json:",omitempty"` // Beacon: the primary has no lease
	HandOver bool          `json:",omitempty"` // to the primary
	To       string        `json:",omitempty"` // HandOver: the address of the replica; "": any
	Claim    *group.Claim  `json:",omitempty"` // this field and the next four go to the Raft leader
	Grant    *grantRequest `json:",omitempty"`
	Reset    bool          `json:",omitempty"`
	Where    bool          `json:",omitempty"` // asks how many changes are committed

	Entry json.RawMessage `json:",omitempty"` // to append to the log

	// To any member:
	Report      bool            `json:",omitempty"` // a replica's passive claim; whether a server is the primary
	CanHandOver bool            `json:",omitempty"` // Report: fail unless the server could hand over to To
	Renounce    uint64          `json:",omitempty"` // stop acknowledging the primary of that term, and claim its role
	Log         bool            `json:",omitempty"` // asks for its last log index
	Gone        string          `json:",omitempty"` // asks whether it is the Raft leader and that member is no longer a voter
	Led         uint64          `json:",omitempty"` // asks whether it follows the leader of that term, and when it last acknowledged an earlier one
	Ask         json.RawMessage `json:",omitempty"` // for the server: see Options.Ask
	Await       uint64          `json:",omitempty"` // waits, with a timeout, until its server has applied that index

	from string // the requesting host; "": this one
}

type reply struct {
	Error  string `json:",omitempty"`
	Leader string `json:",omitempty"` // redirect: address of the Raft leader's control port

	Acknowledged bool   `json:",omitempty"`
	Place        Place  `json:",omitzero"`
	Renounced    uint64 `json:",omitempty"` // Beacon: see group.Node.Renounced

	Report  *group.Claim  `json:",omitempty"`
	Joining bool          `json:",omitempty"` // Report: the group does not know this process yet
	Blocked string        `json:",omitempty"` // Claim: why the election cannot end
	Lease   time.Duration `json:",omitempty"` // Grant

	Answer json.RawMessage `json:",omitempty"`
	Index  uint64          `json:",omitempty"` // Log: the last log index; Entry: an index at or after the entry
	Agreed uint64          `json:",omitempty"` // Where: see Census.Changes
	Ago    time.Duration   `json:",omitempty"` // Led
	Found  string          `json:",omitempty"` // the host at which a joining member is reachable, if not the one it announced
}

// serve handles the calls on a connection until it closes.
func (m *Member) serve(conn net.Conn) {
	heartbeats := false
	for {
		var q request
		if err := read(conn, &q); err != nil {
			if heartbeats {
				m.mu.Lock()
				m.cut = true
				m.mu.Unlock()
				wake(m.due)
			}
			return
		}
		heartbeats = heartbeats || q.Beacon != nil
		q.from, _, _ = net.SplitHostPort(conn.RemoteAddr().String())
		r := m.answer(&q)
		_ = conn.SetWriteDeadline(time.Now().Add(callTimeout))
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
	if q.CanHandOver {
		if err := m.CanHandOver(q.To); err != nil {
			return &reply{Error: err.Error()}
		}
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
		m.await(q.Await, callTimeout)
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
		if err = m.consensus.await(m.consensus.raft.Barrier(2 * callTimeout)); err == nil {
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

// Undecided reports whether a change failed only because there is no Raft leader at the moment, or leadership is
// changing. Errors from other members arrive as text.
func Undecided(err error) bool {
	for _, passing := range []error{errNoLeader, raft.ErrLeadershipTransferInProgress, raft.ErrNotLeader, raft.ErrLeadershipLost, raft.ErrEnqueueTimeout, raft.ErrRaftShutdown} {
		if strings.Contains(err.Error(), passing.Error()) {
			return true
		}
	}
	var network net.Error
	return errors.As(err, &network) || errors.Is(err, io.EOF)
}

// ask makes one call. An idle connection is probed first, because the peer's process may have exited. The probe also
// keeps a member that can send but not receive from having its requests executed: such a primary would get all its
// replicas dropped, leaving no failover candidate.
func (m *Member) ask(to, address string, q *request) (*reply, error) {
	for {
		conn, idle := m.calls.take(to + "@" + address)
		var err error
		if !idle {
			conn, _, err = m.dial(to, address, false, callTimeout)
		} else if r, silent := call(conn, &request{Log: true}, callTimeout); r == nil {
			_ = conn.Close()
			if err = silent; !errors.Is(err, os.ErrDeadlineExceeded) {
				continue
			}
		}
		if err != nil {
			return nil, err
		}
		r, err := call(conn, q, 3*callTimeout) // a change may have to be written to slow disks
		if r == nil {
			_ = conn.Close()
			return nil, err
		}
		m.calls.giveBack(to+"@"+address, conn)
		return r, err
	}
}

// call sends a request and reads the reply. If there is no reply, the connection is unusable.
func call(conn net.Conn, q *request, timeout time.Duration) (*reply, error) {
	_ = conn.SetDeadline(time.Now().Add(timeout))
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

// toLeader sends a request to the Raft leader, which may be this member. The reply is never nil.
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

// askLeader sends a request to a member, and follows its redirects to the Raft leader.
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
		m.referred.Store(&r.Leader)
	}
	return &reply{}, errNoLeader
}

// join registers this process with the group, through the members that it knew before and the configured ones. After a
// failure it pauses, so that the caller can retry at once.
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
		m.warnOnce("This member cannot join its group", err)
		return
	}
	q := &request{Entry: text}
	r, err := m.toLeader(q)
	if errors.Is(err, errNoLeader) {
		for _, at := range append(m.consensus.leaderHints(), m.o.Join...) {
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
	case strings.Contains(err.Error(), errTwin.Error()): // other errors, such as a missing leader, do not clear it
		m.refused.Store(true)
	}
	m.mu.Lock()
	m.health.join = err
	m.mu.Unlock()
	if err != nil && !m.closing() && (m.refused.Load() || m.clock() > 5*callTimeout) { // the members of a new group need some time
		m.warnOnce("This member cannot join its group yet", err)
	}
	if err != nil {
		m.rest(pause)
		return
	}
	for begin := m.clock(); !m.joined() && m.clock()-begin < longTick && !m.closing(); {
		m.rest(fastTick)
	}
}

// enter appends an entry to the log. A joining member is accepted only if it is reachable at the address it announces:
// otherwise it would be useless, and its operator would not know why. found is the requesting host, if the member is
// reachable there instead.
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
		conn, _, err := m.dial(c.Member.ID, at, false, callTimeout)
		if err != nil {
			if c.Member.Host != from && from != "" {
				c.Member.Host = from
				if conn, _, wrong := m.dial(c.Member.ID, control(&c.Member), false, callTimeout); wrong == nil {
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

// twin returns an error if another live process is already the joining member, as happens when a directory has been
// copied.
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

// Propose commits an entry through the Raft leader. When it returns, this member's server has applied the log up to
// that entry. everywhere: so have the servers of all responsive members.
func (m *Member) Propose(entry any, everywhere bool) error {
	text, err := json.Marshal(entry)
	if err != nil {
		return err
	}
	r, err := m.toLeader(&request{Entry: text})
	if r.Index != 0 {
		m.await(r.Index, 5*callTimeout)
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

// catchUp waits for the entries that were committed while this member was out of contact. Raft heartbeats reach it
// before the log does.
func (m *Member) catchUp() {
	r, err := m.toLeader(&request{Where: true})
	if err == nil { // this member's voters may have been paused too, while the rest moved to a new log without them; probing the rest reveals that
		others := append(m.voters(), m.State().Members...)
		answers := m.consensus.answers(others, nil)
		for _, o := range others {
			answers(o.ID)
		}
	}
	for begin := time.Now(); err == nil && time.Since(begin) < 5*callTimeout && !m.closing(); m.rest(fastTick) {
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

// dismissed reports whether the Raft leader knows that this member is no longer a voter. Raft makes only one attempt to
// notify a member that it removes.
func (m *Member) dismissed() bool {
	others := m.consensus.leaderHints()
	answers := make(chan bool, len(others))
	for _, at := range others { // in parallel: some may not respond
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

// await waits, with a timeout, until the server has applied the log up to an index.
func (m *Member) await(index uint64, most time.Duration) {
	for begin := time.Now(); m.applied.Load() < index && time.Since(begin) < most; {
		m.mu.Lock()
		next := m.next
		m.mu.Unlock()
		if m.applied.Load() >= index {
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

// answerAsk passes another server's request to this member's server.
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

// AskMember sends a request to the server of another member, over a pooled connection.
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

// Ask sends a request to whichever server is behind a control port.
func (m *Member) Ask(address string, question, answer any, timeout time.Duration) error {
	text, err := json.Marshal(question)
	if err != nil {
		return err
	}
	conn, _, err := m.connect(&greeting{Protocol: protocol, Version: m.o.Version, Group: m.o.Group}, address, min(timeout, maxGreetingTimeout))
	if err != nil {
		return err
	}
	defer conn.Close()
	r, err := call(conn, &request{Ask: text}, timeout)
	if err != nil {
		return err
	}
	return json.Unmarshal(r.Answer, answer)
}

var errFounding = errors.New("the group is still being created")

// warnOnce logs a warning, unless the reason is the same as last time.
func (m *Member) warnOnce(what string, why error) {
	m.mu.Lock()
	again := m.lastWarning == why.Error()
	m.lastWarning = why.Error()
	m.mu.Unlock()
	if !again {
		m.log.Warn(what, "reason", why)
	}
}
