//go:build linux

// The simulation: real records, actions and coordinators in several regions, with a model of the nodes and the network.

package global_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/actions"
	"github.com/cachesrv/cachesrv/service/internal/global"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/peers"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
)

const (
	us, eu, ap = "us-east-1", "eu-west-1", "ap-south-1"
	datastore  = "ldgnf-shop"
	tick       = 100 * time.Millisecond // of the nodes
	oneWay     = 50 * time.Millisecond
)

// world must be used inside a synctest bubble. Every region's group is called shop.
type world struct {
	t       *testing.T
	regions []*region
	stop    chan struct{}
	running sync.WaitGroup

	mu       sync.Mutex // guards the fields below and those of the regions; never held during a transaction
	cut      map[[2]string]bool
	stalled  bool       // the nodes neither replicate nor migrate slots, although the services reach each other
	unruly   *rand.Rand // if set, messages are lost, duplicated and delayed
	steps    int        // the writes to records so far
	crashAt  int        // the write after which its service crashes
	planned  bool       // there must never be two writable members
	written  int        // the last write of a client
	downtime int        // the ticks without a writable group
}

type region struct {
	*statetest.FakeFleet
	w         *world
	name, dir string

	s        *state.State
	handlers map[string]peers.Handler
	crashed  bool
	exists   bool                // it has nodes
	role     *records.Membership // that of the nodes, which outlive the service
	data     []int               // immutable up to its length
	kept     []int               // the writes that were saved before a full sync
}

func newWorld(t *testing.T, names ...string) *world {
	w := &world{t: t, stop: make(chan struct{}), cut: map[[2]string]bool{}}
	for _, name := range names {
		r := &region{FakeFleet: statetest.NewFleet(t, name+"a"), w: w, name: name, dir: t.TempDir()}
		w.regions = append(w.regions, r)
	}
	for _, r := range w.regions {
		r.open()
		for _, other := range names {
			if other != r.name {
				w.check(r.s.Regions().Put(other, &records.Region{Name: other}))
			}
		}
	}
	w.running.Go(w.runNodes)
	return w
}

func (w *world) close() {
	w.locked(func() { w.crashAt = 0 })
	close(w.stop)
	w.running.Wait()
}

func (w *world) check(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) locked(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
}

func (w *world) region(name string) *region {
	return w.regions[slices.IndexFunc(w.regions, func(r *region) bool { return r.name == name })]
}

// service returns the current leader of a region.
func (w *world) service(name string) (s *state.State) {
	w.locked(func() { s = w.region(name).s })
	return s
}

// open starts a leader, in the order of service.start.
func (r *region) open() {
	r.w.locked(func() { r.crashed, r.handlers = false, map[string]peers.Handler{} })
	s := statetest.OpenIn(r.w.t, r.dir, r)
	s.Options.Region, s.Peers = r.name, r
	if err := global.Repair(s); err != nil {
		r.w.t.Errorf("repair in %s: %v", r.name, err)
	}
	r.w.locked(func() { r.s = s })
	actions.StartGlobal(s)
}

// crash stops the leader. Another one takes over a second later. w.mu is held.
func (r *region) crash() {
	if r.crashed {
		return
	}
	s := r.s
	r.crashed = true
	s.Halt()
	r.w.running.Go(func() {
		time.Sleep(time.Second)
		s.Close()
		r.open()
	})
}

var errCrashed = errors.New("the service has crashed")

// Commit may end after any write, as on a single host. That includes the cases of a Raft log, whose commits are atomic.
func (r *region) Commit(writes []records.Write) (applied int, err error) {
	w := r.w
	w.mu.Lock()
	defer w.mu.Unlock()
	for i := 0; i < len(writes) && !r.crashed; i++ {
		if _, err := r.FakeFleet.Commit(writes[i : i+1]); err != nil {
			return 0, err
		}
		if w.steps++; w.steps == w.crashAt {
			r.crash()
		}
	}
	if r.crashed {
		return 0, errCrashed
	}
	return len(writes), nil
}

// Machine returns a host whose servers answer every command with the same INFO.
func (r *region) Machine(string) machine.Machine { return infoHost{} }

type infoHost struct{ machine.Machine }

func (infoHost) Dial(string) (net.Conn, error) {
	client, server := net.Pipe()
	go func() {
		defer server.Close()
		const info = "used_memory:1000\r\nglobal_role:none\r\n"
		for in := bufio.NewReader(server); ; {
			if _, err := resp.ReadReply(in); err != nil {
				return
			}
			if _, err := fmt.Fprintf(server, "$%d\r\n%s\r\n", len(info), info); err != nil {
				return
			}
		}
	}()
	return client, nil
}

func (r *region) Handle(method string, h peers.Handler) {
	r.w.locked(func() { r.handlers[method] = h })
}

func (r *region) Call(ctx context.Context, to, method string, request []byte) ([]byte, error) {
	w := r.w
	if w.chance(10) { // a copy that arrives much later
		delay := time.Duration(w.intn(20_000)) * time.Millisecond
		go func() {
			select {
			case <-time.After(delay):
				_, _ = w.deliver(r.name, to, method, request) // the response goes nowhere
			case <-w.stop:
			}
		}()
	}
	if !w.travel(ctx, r.name, to) {
		return nil, peers.ErrUnreachable
	}
	response, err := w.deliver(r.name, to, method, request)
	if errors.Is(err, errCrashed) || !w.travel(ctx, to, r.name) {
		return nil, peers.ErrUnreachable
	}
	return response, err
}

func (w *world) deliver(from, to, method string, request []byte) ([]byte, error) {
	var h peers.Handler
	var s *state.State
	w.locked(func() {
		if r := w.region(to); !r.crashed {
			h, s = r.handlers[method], r.s
		}
	})
	if h == nil {
		return nil, errCrashed
	}
	return h(s.Ctx, from, request)
}

// travel reports whether a message arrives. The loss of one takes a while to notice.
func (w *world) travel(ctx context.Context, from, to string) (arrives bool) {
	w.locked(func() { arrives = w.connected(from, to) && !w.region(from).crashed })
	delay := oneWay
	if arrives = arrives && !w.chance(10); !arrives {
		delay = time.Second
	}
	select {
	case <-time.After(delay):
		w.locked(func() { arrives = arrives && w.connected(from, to) })
		return arrives
	case <-ctx.Done():
		return false
	}
}

func (w *world) intn(n int) (i int) {
	w.locked(func() {
		if w.unruly != nil {
			i = w.unruly.IntN(n)
		}
	})
	return i
}

// chance is true once in n calls while the network is unruly.
func (w *world) chance(n int) bool { return w.intn(n) == 1 }

// connected needs w.mu.
func (w *world) connected(a, b string) bool { return !w.cut[[2]string{min(a, b), max(a, b)}] }

// sever cuts the links from a region to others.
func (w *world) sever(a string, others ...string) {
	w.locked(func() {
		for _, b := range others {
			w.cut[[2]string{min(a, b), max(a, b)}] = true
		}
	})
}

func (w *world) heal() { w.locked(func() { clear(w.cut) }) }

// runNodes plays the controllers, the nodes and a client that writes to every group that accepts it.
func (w *world) runNodes() {
	for {
		select {
		case <-w.stop:
			return
		case <-time.After(tick):
		}
		for _, r := range w.regions {
			r.control()
			w.locked(w.checkInvariants)
		}
		w.locked(func() {
			before := w.written
			for _, r := range w.regions {
				if r.writable() {
					w.written++
					r.data = append(slices.Clip(r.data), w.written)
				}
			}
			if w.written == before {
				w.downtime++
			}
		})
	}
}

// writable needs w.mu.
func (r *region) writable() bool { return r.exists && !r.role.ReadOnly() }

func (w *world) checkInvariants() {
	var writers []string
	for _, r := range w.regions {
		if r.writable() && r.role != nil {
			writers = append(writers, r.name)
		}
	}
	if w.planned && len(writers) > 1 {
		w.t.Errorf("%v accept writes at the same time", writers)
	}
}

// control gives the nodes their role, replicates, publishes their state, and completes the group's operation.
func (r *region) control() {
	w, s := r.w, r.w.service(r.name)
	if s.Ctx.Err() != nil {
		return
	}
	c := s.Groups().Rows["shop"]
	linkUp, observed := false, records.MemberState{Applied: true, Shards: map[string]records.ShardState{}}
	var upstream *records.Cache
	var stalled bool
	w.locked(func() {
		stalled = w.stalled
		if r.exists = c != nil; !r.exists {
			r.role, r.data = nil, nil
			return
		}
		if r.role = c.Membership; r.role == nil {
			return
		}
		if r.role.Secondary() {
			from := w.region(r.role.Upstream)
			upstream = from.s.Groups().Rows["shop"]
			linkUp = w.connected(r.name, from.name) && !from.crashed && from.role != nil && from.role.Secret == r.role.Secret &&
				from.role.Epoch >= r.role.Epoch && slices.Contains(from.role.Secondaries, r.name)
			if linkUp && !w.stalled {
				r.replicate(from.data)
			}
			if w.planned && upstream != nil && upstream.Membership != nil && c.Memory < upstream.Memory {
				w.t.Errorf("the secondary in %s has %s, and its primary %s", r.name, c.NodeType, upstream.NodeType)
			}
		}
		observed.Role, observed.Epoch = r.role.Role, r.role.Epoch
		for _, sh := range c.Shards {
			at := records.ShardState{Offset: int64(len(r.data)), Slots: sh.Slots, LinkUp: linkUp}
			if len(r.data) > 0 {
				at.ReplID = strconv.Itoa(r.data[len(r.data)-1])
			}
			observed.Shards[sh.ID] = at
		}
	})
	s.Observed.SetMember("shop", &observed)
	switch {
	case c == nil:
	case c.Status == records.StatusDeleting:
		_ = s.RemoveCache(c) // fails only in a crash
	case c.Membership.Secondary() && !linkUp, stalled && c.Unbalanced:
	case c.Status != records.StatusAvailable || linkUp && !slices.Equal(global.ShardsOf(c), global.ShardsOf(upstream)) && len(c.Shards) == len(upstream.Shards):
		_, _ = s.ChangeCache(true, "shop", func(c *records.Cache) error { // as above
			complete(c, upstream)
			return nil
		})
	}
}

// replicate needs w.mu.
func (r *region) replicate(from []int) {
	if len(r.data) > len(from) || !slices.Equal(r.data, from[:len(r.data)]) {
		r.kept = append(r.kept, r.data...)
	}
	r.data = from
}

// complete ends the operation of a group. upstream is nil unless it is a secondary.
func complete(c, upstream *records.Cache) {
	c.Shards = slices.DeleteFunc(c.Shards, func(sh *records.Shard) bool { return len(sh.Staying()) == 0 })
	for i, sh := range c.Shards {
		if upstream != nil && upstream.Shard(sh.ID) != nil {
			sh.Slots = upstream.Shard(sh.ID).Slots
		} else if first, last := core.SlotShare(i, len(c.Shards)); c.Unbalanced {
			sh.Slots = fmt.Sprintf("%d-%d", first, last)
		}
	}
	c.Status, c.Unbalanced, c.Fresh = records.StatusAvailable, false, false
}

// try performs an action, whose name is that of the input's type, at the endpoint of a region.
func (w *world) try(at string, in any) (any, error) {
	s := w.service(at)
	if s.Ctx.Err() != nil {
		return nil, errCrashed
	}
	action := strings.TrimSuffix(strings.TrimPrefix(fmt.Sprintf("%T", in), "*api."), "Input")
	return api.NewServer(actions.ElastiCache(s), api.Options{}).Call(api.WithFullOutputs(s.Ctx), "", action, in)
}

func (w *world) call(at string, in any) any {
	w.t.Helper()
	out, err := w.try(at, in)
	if err != nil {
		w.t.Fatalf("%T at %s: %v", in, at, err)
	}
	return out
}

// refused expects an API error whose code or message contains a text.
func (w *world) refused(at string, in any, want string) {
	w.t.Helper()
	var refusal *api.Error
	if _, err := w.try(at, in); !errors.As(err, &refusal) || !strings.Contains(refusal.Error(), want) {
		w.t.Errorf("%+v at %s: got %v, want an error with %q", in, at, err, want)
	}
}

// do performs an action, and waits until it has had its effect and all regions agree. Like an operator, it repeats an
// action that has failed because of the crash.
func (w *world) do(at string, in any, effect func() bool) {
	w.t.Helper()
	_, err := w.try(at, in)
	var crashed bool
	if w.locked(func() { crashed = w.crashAt > 0 && w.steps >= w.crashAt }); err != nil && crashed {
		time.Sleep(3 * time.Second)
		if err = nil; !effect() {
			_, err = w.try(at, in)
		}
	}
	if err != nil {
		w.t.Fatalf("%T at %s: %v", in, at, err)
	}
	w.await(fmt.Sprintf("%T", in), func() bool { return effect() && w.converged() })
}

func (w *world) await(what string, done func() bool) {
	w.t.Helper()
	for end := time.Now().Add(3 * time.Minute); !done(); time.Sleep(tick) {
		if time.Now().After(end) {
			for _, r := range w.regions {
				if s := w.service(r.name); s.GlobalNamed(datastore) != nil {
					w.t.Logf("%s is %s: %+v", r.name, global.Status(s, s.GlobalNamed(datastore)), *s.GlobalNamed(datastore))
				}
				w.t.Logf("events of %s: %s", r.name, strings.Join(w.events(r.name), "\n"))
			}
			w.t.Fatalf("%s has not completed", what)
		}
	}
}

// converged reports whether each region is independent, or agrees with all members that its document lists.
func (w *world) converged() bool {
	for _, r := range w.regions {
		s := w.service(r.name)
		g, c := s.GlobalNamed(datastore), s.Groups().Rows["shop"]
		if s.Ctx.Err() != nil || c != nil && c.Status != records.StatusAvailable || g != nil && !global.Ready(s, g) {
			return false
		}
		var role *records.Membership
		if w.locked(func() { role = r.role }); g == nil {
			if role != nil {
				return false
			}
			continue
		}
		for _, m := range g.Members {
			if other := w.service(m.Region).GlobalNamed(datastore); other == nil || other.Self != m.Token || other.Version != g.Version || other.Primary != g.Primary {
				return false
			}
		}
	}
	return true
}

// members returns the regions in a region's document, beginning with the primary.
func (w *world) members(at string) string {
	var list []string
	if g := w.service(at).GlobalNamed(datastore); g != nil {
		for _, m := range g.Secondaries() {
			list = append(list, m.Region)
		}
		slices.Sort(list)
		list = slices.Insert(list, 0, g.PrimaryMember().Region)
	}
	return strings.Join(list, " ")
}

// has returns the condition that a region's document lists exactly these members.
func (w *world) has(at string, members ...string) func() bool {
	return func() bool { return w.members(at) == strings.Join(members, " ") }
}

func (w *world) shop(at string) *records.Cache { return w.service(at).Groups().Rows["shop"] }

func (w *world) writers() (list []string) {
	w.locked(func() {
		for _, r := range w.regions {
			if r.writable() {
				list = append(list, r.name)
			}
		}
	})
	return list
}

func (w *world) events(at string) (list []string) {
	for _, e := range w.service(at).Events.Those(func(*state.Event) bool { return true }) {
		list = append(list, e.Text)
	}
	return list
}

func (w *world) wantEvent(at, part string) {
	w.t.Helper()
	if !slices.ContainsFunc(w.events(at), func(text string) bool { return strings.Contains(text, part) }) {
		w.t.Errorf("no event with %q at %s: %q", part, at, w.events(at))
	}
}
