// Tests of whole groups in one process, over real sockets and files. The servers are only roles and leases.

package member

import (
	"encoding/json"
	"errors"
	"net"
	"os"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/e2e/harness"
	"github.com/cachesrv/cachesrv/engine/group"
)

// actor is a Server that has the primary's data whenever it follows one.
type actor struct {
	mu    sync.Mutex
	role  string
	lease time.Time
}

func (a *actor) Lead() { a.set(func() { a.role = "primary" }) }
func (a *actor) Follow(host string, port int) {
	a.set(func() { a.role = net.JoinHostPort(host, strconv.Itoa(port)) })
}
func (a *actor) Lease(until time.Time) { a.set(func() { a.lease = until }) }

func (a *actor) Need([]string)         {}
func (a *actor) HandOver(string) error { return nil }

func (a *actor) set(f func()) {
	a.mu.Lock()
	defer a.mu.Unlock()
	f()
}

func (a *actor) Place() Place {
	a.mu.Lock()
	defer a.mu.Unlock()
	return Place{Follows: a.role != "" && a.role != "primary", Priority: 100}
}

func (a *actor) HasData() bool { return true }

func (a *actor) writes() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.role == "primary" && time.Now().Before(a.lease)
}

// rig is a group under test.
type rig struct {
	t       *testing.T
	keys    *Keys
	members []*Member
	actors  []*actor // nil for arbiters
}

func newRig(t *testing.T) *rig {
	keys, err := SecretKeys("g", "a secret of tests")
	if err != nil {
		t.Fatal(err)
	}
	r := &rig{t: t, keys: keys}
	t.Cleanup(func() {
		for i := range r.members {
			r.end(i)
		}
	})
	return r
}

func (r *rig) options(arbiter bool) Options {
	log := hclog.New(&hclog.LoggerOptions{Level: hclog.LevelFromString(os.Getenv("GROUP_LOG")), Output: os.Stderr})
	o := Options{Group: "g", Dir: r.t.TempDir(), Member: group.Member{Host: "127.0.0.1", Port: harness.FreeNodePort(r.t)}, Listen: []string{"127.0.0.1"}, Keys: r.keys, Version: "test", Log: log}
	for _, m := range r.members {
		if m != nil {
			o.Join = []string{control(&m.o.Member)}
			break
		}
	}
	if !arbiter {
		o.Server = &actor{}
	}
	return o
}

func (r *rig) add(o Options) *Member {
	r.t.Helper()
	m, err := Open(o)
	if err != nil {
		r.t.Fatal(err)
	}
	r.members = append(r.members, m)
	a, _ := o.Server.(*actor)
	r.actors = append(r.actors, a)
	return m
}

func (r *rig) end(i int) {
	if m := r.members[i]; m != nil {
		r.members[i] = nil
		m.Close()
	}
}

// until waits for a condition.
func (r *rig) until(what string, is func() bool) time.Duration {
	r.t.Helper()
	begin := time.Now()
	for !is() {
		if time.Since(begin) > harness.Patience {
			for i, m := range r.members {
				if m != nil {
					r.t.Logf("member %d: %+v", i, m.State())
				}
			}
			r.t.Fatal("it never happened that " + what)
		}
		time.Sleep(5 * time.Millisecond)
	}
	return time.Since(begin)
}

func (r *rig) writer() int {
	for i, a := range r.actors {
		if a != nil && a.writes() {
			return i
		}
	}
	return -1
}

// inStep reports whether a live member considers all of ids in sync.
func (r *rig) inStep(ids ...string) bool {
	for _, m := range r.members {
		if m == nil {
			continue
		}
		s := m.State()
		for _, id := range ids {
			if o := s.Find(id); o == nil || !o.InStep {
				return false
			}
		}
	}
	return true
}

func TestAReplicaTakesOver(t *testing.T) {
	r := newRig(t)
	first := r.add(r.options(false)).o
	r.until("the first server takes writes", func() bool { return r.writer() == 0 })
	second := r.add(r.options(false))
	r.add(r.options(true))
	r.until("the second is in step", func() bool { return r.inStep(second.id) })
	r.until("the primary does not lead the consensus", func() bool { return !r.members[0].consensus.leads() })
	r.end(0)
	t.Log("a new primary after", r.until("the second takes writes", func() bool { return r.writer() == 1 }))
	if s := second.State(); s.Primary != second.id || s.Term != 2 {
		t.Errorf("the group says %+v", s)
	}

	first.Server = &actor{} // as a new process with the same directory
	first.Join = []string{control(&second.o.Member)}
	back := r.add(first)
	r.until("the first is back, and in step", func() bool { return r.inStep(back.id) })
	if r.writer() != 1 {
		t.Errorf("member %d takes writes", r.writer())
	}
}

// A newly promoted primary soon has a failover candidate too.
func TestTwoPrimariesInARow(t *testing.T) {
	r := newRig(t)
	for i := range 5 {
		r.add(r.options(i > 2))
		r.until("somebody takes writes", func() bool { return r.writer() == 0 })
	}
	r.until("all decide, and know what", func() bool { // the quorum needs all three remaining members in the end
		for _, m := range r.members {
			if m.Voters() != 5 || len(m.State().Members) != 5 {
				return false
			}
		}
		return true
	})
	for range 2 {
		r.until("the primary has an heir", func() bool { w := r.writer(); return w >= 0 && r.members[w].Heirs() })
		lost := r.writer()
		r.end(lost)
		r.until("another one takes writes", func() bool { w := r.writer(); return w >= 0 && w != lost })
	}
}

// A member closes even though its Raft futures will never resolve.
func TestCloseAbandonsPendingFutures(t *testing.T) {
	r := newRig(t)
	m := r.add(r.options(false))
	r.until("the server takes writes", func() bool { return r.writer() == 0 })
	raft := m.consensus.raft
	entry, err := json.Marshal(&group.Change{Action: group.Join, ID: m.id, Member: *m.State().Find(m.id)})
	if err != nil {
		t.Fatal(err)
	}
	m.mu.Lock() // blocks the state machine, so that new commits queue behind it
	index := raft.CommitIndex()
	raft.Apply(entry, 0)
	for i := range uint64(20) { // one by one, or they would be batched
		m.start("decision", func() { _ = m.consensus.await(raft.Barrier(0)) })
		r.until("it is decided", func() bool { return raft.CommitIndex() > index+i+1 })
	}
	closed := make(chan struct{})
	go func() { r.end(0); close(closed) }()
	r.until("raft ends", func() bool { return raft.State().String() == "Shutdown" })
	m.mu.Unlock()
	select {
	case <-closed:
	case <-time.After(time.Minute):
		t.Fatal("it does not close")
	}
}

// A stopping primary does not wait for a commit when no quorum is left.
func TestAllStopAtOnce(t *testing.T) {
	r := newRig(t)
	first := r.add(r.options(false))
	r.until("the first server takes writes", func() bool { return r.writer() == 0 })
	second := r.add(r.options(false))
	r.add(r.options(true))
	r.until("the second is in step", func() bool { return r.inStep(second.id) })
	var others sync.WaitGroup
	others.Go(func() { r.end(1) })
	others.Go(func() { r.end(2) })
	others.Wait()
	first.StopsIn(300 * time.Millisecond)
	if err := first.yield(second.id); !errors.Is(err, errStays) {
		t.Error(err)
	}
}

func TestJoiningRequiresTheSecret(t *testing.T) {
	r := newRig(t)
	first := r.add(r.options(false))
	r.until("the first server takes writes", func() bool { return r.writer() == 0 })
	at := control(&first.o.Member)
	for _, c := range []struct {
		name, want string
		change     func(o *Options)
	}{
		{"another secret", errSecret.Error(), func(o *Options) { o.Keys, _ = SecretKeys("g", "another secret") }},
		{"another group", `this is a member of the group "g", not of "h"`, func(o *Options) { o.Group = "h" }},
	} {
		o := r.options(false)
		c.change(&o)
		m, err := Open(o)
		if err != nil {
			t.Fatal(err)
		}
		if _, _, err := m.dial("", at, false, harness.Patience); err == nil || err.Error() != c.want {
			t.Errorf("%s: %v instead of %q", c.name, err, c.want)
		}
		m.Close()
	}
	if n := len(first.State().Members); n != 1 {
		t.Errorf("the group has %d members", n)
	}
}

func TestADirectoryBelongsToOneMember(t *testing.T) {
	r := newRig(t)
	o := r.options(true)
	r.add(o)
	o.Port = harness.FreeNodePort(t)
	if m, err := Open(o); err == nil {
		m.Close()
		t.Fatal("two members have one directory")
	} else if want := o.Dir + "/consensus.db: another process has it open"; err.Error() != want {
		t.Errorf("%q instead of %q", err, want)
	}
}

// deaf is a connection that receives nothing.
type deaf struct{ net.Conn }

func (deaf) Read([]byte) (int, error) { return 0, os.ErrDeadlineExceeded }
func (deaf) Close() error             { return nil } // what was sent still arrives

// A primary that receives nothing from its replicas could have them dropped over an existing connection, leaving no
// failover candidate.
func TestOneWayPartitionBlocksRequests(t *testing.T) {
	r := newRig(t)
	first := r.add(r.options(false))
	r.until("the first server takes writes", func() bool { return r.writer() == 0 })
	second := r.add(r.options(false))
	r.until("the second is in step", func() bool { return r.inStep(second.id) })
	at := control(&first.o.Member)
	conn, _, err := second.dial("", at, false, callTimeout)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	second.calls.giveBack("@"+at, deaf{conn})
	s := first.State()
	entry, err := json.Marshal(&group.Change{Action: group.Drop, ID: second.id, Term: s.Term, Revision: s.Find(second.id).Revision})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := second.ask("", at, &request{Entry: entry}); err == nil {
		t.Error("it has heard an answer")
	}
	_ = conn.SetReadDeadline(time.Now().Add(harness.Patience))
	if err := read(conn, &reply{}); err != nil { // by then the request has been executed, if at all
		t.Fatal(err)
	}
	if !first.State().Find(second.id).InStep {
		t.Error("its change has come about")
	}
}

// A process with a copy of a member's directory does not replace that member while it is running.
func TestACopyIsRefused(t *testing.T) {
	r := newRig(t)
	first := r.add(r.options(false))
	r.until("the first server takes writes", func() bool { return r.writer() == 0 })
	o := r.options(false)
	r.add(o)
	r.end(1)
	copied := o
	copied.Dir, copied.Port, copied.Server = t.TempDir(), harness.FreeNodePort(t), &actor{}
	if err := os.CopyFS(copied.Dir, os.DirFS(o.Dir)); err != nil {
		t.Fatal(err)
	}
	o.Server = &actor{}
	second := r.add(o)
	r.until("the second is in step", func() bool { return r.inStep(second.id) })
	twin := r.add(copied)
	r.until("the copy is refused", twin.refused.Load)
	if conn, _, err := first.dial(second.id, control(&copied.Member), true, callTimeout); err == nil {
		_ = conn.Close()
		t.Error("the copy takes part in the consensus")
	}
	if at := first.State().Find(second.id); at.Port != o.Port {
		t.Errorf("the member is at port %d now", at.Port)
	}
	r.end(2)
	r.until("the copy takes its place when it has ended", func() bool { return first.State().Find(second.id).Port == copied.Port })
}

// A former member may be at its old address, with its old id, and have created another log.
func TestFormerMemberIsNotMistakenForAMember(t *testing.T) {
	r := newRig(t)
	o := r.options(false)
	o.Begin = one{&group.State{}}
	old := r.add(o)
	r.until("it takes writes", func() bool { return r.writer() == 0 })
	id, within := old.ID(), old.Within()
	r.end(0)
	o.ID, o.Dir, o.Server = id, t.TempDir(), &actor{}
	again := r.add(o)
	if again.ID() != id || again.Within() == within {
		t.Fatalf("%s in %s is %s in %s now", id, within, again.ID(), again.Within())
	}
	for name, want := range map[string]error{within: errOther, again.Within(): nil, "": nil} {
		conn, _, err := again.connect(&greeting{Protocol: protocol, Group: "g", Within: name, To: id}, control(&o.Member), harness.Patience)
		if (err == nil) != (want == nil) || err != nil && err.Error() != want.Error() {
			t.Errorf("whoever looks for %q is told %v instead of %v", name, err, want)
		}
		if conn != nil {
			_ = conn.Close()
		}
	}
}

// Raft does not always notify a member of its removal. The member leaves as soon as the leader confirms it.
func TestUnnotifiedMemberLeaves(t *testing.T) {
	r := newRig(t)
	first := r.add(r.options(false))
	r.until("the server takes writes", func() bool { return r.writer() == 0 })
	r.add(r.options(true))
	r.add(r.options(true))
	var last *Member // the arbiter that does not lead in the end
	r.until("an arbiter leads", func() bool {
		for i, m := range r.members[1:] {
			if m.consensus.leads() {
				last = r.members[2-i]
				return true
			}
		}
		return false
	})
	r.until("the other one votes too", last.consensus.votes)
	if err := last.consensus.raft.Shutdown().Error(); err != nil { // it receives nothing more
		t.Fatal(err)
	}
	tell := func() (err error) {
		r.until("the others know", func() bool {
			err = first.Propose(&group.Change{Action: group.Forget, ID: last.id}, false)
			return err == nil || !Undecided(err)
		})
		return err
	}
	const most = 10 * time.Minute
	begin := time.Now()
	if err := last.Leave(tell, most); err != nil || time.Since(begin) > most/2 {
		t.Errorf("%v after %v", err, time.Since(begin))
	}
	if !last.consensus.votes() {
		t.Error("it has been told: this test tests nothing")
	}
}

// Members leave one by one, the Raft leader first. The rest always keep a quorum and the right number of voters.
func TestAnyMemberMayLeave(t *testing.T) {
	r := newRig(t)
	r.add(r.options(false))
	r.until("the first server takes writes", func() bool { return r.writer() == 0 })
	for range 5 {
		r.add(r.options(true))
	}
	voters := func() (n int) {
		for _, m := range r.members {
			if m != nil && m.consensus.votes() {
				n++
			}
		}
		return n
	}
	for left := 6; ; left-- {
		r.until("the right number votes", func() bool { return voters() == group.Seats(left, left) })
		if left == 1 {
			return
		}
		at := 0
		for i, m := range r.members {
			if m != nil && (i > 0 || left == 1) && (at == 0 || m.consensus.leads()) { // the server stays
				at = i
			}
		}
		m := r.members[at]
		tell := func() (err error) {
			for end := time.Now().Add(time.Minute); time.Now().Before(end); time.Sleep(tick) { // leadership may be changing
				if err = m.Propose(&group.Change{Action: group.Forget, ID: m.id}, false); err == nil || !Undecided(err) {
					break
				}
			}
			return err
		}
		if err := m.Leave(tell, time.Minute); err != nil {
			t.Fatalf("member %d of %d does not leave: %v", at, left, err)
		}
		r.end(at)
		r.until("the others know", func() bool { return len(r.members[0].State().Members) == left-1 })
	}
}
