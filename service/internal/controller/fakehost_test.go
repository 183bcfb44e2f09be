//go:build linux

// Fake hosts, whose servers model roles, replication offsets and endpoint sockets.

package controller

import (
	"bufio"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
	"github.com/cachesrv/cachesrv/service/internal/datadir"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
	"github.com/cachesrv/cachesrv/service/process"
)

// world is a service with three fake hosts. It must be used inside a synctest bubble.
type world struct {
	t       *testing.T
	dir     string
	fleet   *statetest.FakeFleet
	s       *state.State
	manager *Manager

	mu            sync.Mutex             // guards the fields below, and those of all hosts and servers
	servers       map[string]*fakeServer // by node; the last one, whether it runs or not
	lost          map[string]bool        // by host
	acked         int                    // the offset of the last acknowledged write
	installed     int                    // counts the installations of a binary
	regions       fakeRegions
	launchError   error
	healthAtStart string // see fakeServer.health
	launches      []time.Time
	steps         int  // the commits and host operations of controllers so far
	crashAt       int  // the step after which the service crashes; 0 for none
	crashed       bool // until the service is reopened, nothing that it does has an effect
	apiCommit     bool // the next commit is that of an API action

	crashEvery   int              // if not 0, the service crashes again and again, after this many steps
	data         map[string]int64 // see store
	onEviction   func()           // called when a node of a serverless cache is allowed to evict
	scaleInFails bool
}

func newWorld(t *testing.T) *world {
	w := &world{t: t, dir: t.TempDir(), fleet: statetest.NewFleet(t, "us-east-1a", "us-east-1b", "us-east-1c"), servers: map[string]*fakeServer{}, lost: map[string]bool{}, data: map[string]int64{}}
	for _, id := range []string{"1", "2", "3"} {
		w.fleet.Machines[id] = &fakeHost{w: w, id: id}
	}
	w.fleet.BeforeCommit = func([]records.Write) error {
		w.mu.Lock()
		defer w.mu.Unlock()
		if w.apiCommit {
			w.apiCommit = false
			return nil
		}
		return w.step("")
	}
	w.open()
	return w
}

func (w *world) open() {
	s := statetest.OpenIn(w.t, w.dir, w.fleet)
	s.Options.ReplaceAfter, s.Options.ServerlessShardSize = time.Minute, 1<<30
	w.locked(func() { w.s = s })
	w.manager = startManager(s, w.newAdmin)
}

func (w *world) locked(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
}

// step admits an operation of the controller on a host, and crashes the service if it is the chosen one. w.mu is held.
func (w *world) step(host string) error {
	if w.crashed || w.lost[host] {
		return machine.ErrUnreachable
	}
	if w.steps++; w.steps == w.crashAt || w.crashEvery > 0 && w.steps%w.crashEvery == 0 {
		w.crashed = true
		w.s.Halt()
	}
	return nil
}

// call performs an API action that must succeed.
func (w *world) call(action string, in any) {
	w.t.Helper()
	w.locked(func() { w.apiCommit = true })
	call(w.t, w.s, action, in)
}

// await lets virtual time pass until done holds, and restarts the service if it crashes meanwhile.
func (w *world) await(what string, done func() bool) {
	w.t.Helper()
	for end := time.Now().Add(5 * time.Minute); time.Now().Before(end); time.Sleep(100 * time.Millisecond) {
		synctest.Wait()
		var crashed, reached bool
		if w.locked(func() { crashed, reached = w.crashed, done() }); crashed {
			w.s.Close()
			w.locked(func() { w.crashed = false })
			w.open()
		} else if reached {
			return
		}
	}
	w.t.Fatalf("%s: not reached; events: %q", what, events(w.s))
}

func (w *world) shop() *records.Cache { return w.s.Groups().Rows["shop"] }

// awaitHealthy waits until the group is available with a number of nodes, its primary has every acknowledged write and
// serves the primary endpoint alone, and the other nodes follow it. It returns the primary.
func (w *world) awaitHealthy(what string, nodes int) (primary *fakeServer) {
	w.t.Helper()
	w.await(what, func() bool {
		c, running := w.shop(), 0
		sh := c.Shards[0]
		if primary = w.servers[sh.Primary]; c.Status != records.StatusAvailable || c.NodeCount() != nodes || !primary.writable() {
			return false
		}
		for id, p := range w.servers {
			if !p.reachable() {
				continue
			}
			running++
			if n := sh.Node(id); n == nil || p.sockets[c.HostPort(sh.Endpoint)] != (p == primary) || p != primary && (p.follows != primary.address || !n.Synced) {
				return false
			}
		}
		return running == nodes
	})
	w.locked(func() {
		if primary.offset != w.acked {
			w.t.Errorf("%s: the primary has %d of %d writes", what, primary.offset, w.acked)
		}
		w.acked++ // a client writes
		primary.offset = w.acked
		for _, p := range w.servers {
			p.replicate()
		}
	})
	return primary
}

// checkOnePrimary is called whenever a server becomes writable. w.mu is held.
func (w *world) checkOnePrimary(p *fakeServer) {
	p.checkReadOnly()
	for _, other := range w.servers {
		if other != p && other.cache == p.cache && !p.memcached && !p.cluster && p.writable() && other.writable() {
			w.t.Errorf("split brain: %s and %s accept writes", p.node, other.node)
		}
	}
}

// fakeHost implements the part of machine.Machine that controllers use for caches without initial data.
type fakeHost struct {
	machine.Machine
	w  *world
	id string
}

func (h *fakeHost) StagingDir(node string) string { return filepath.Join(h.w.dir, "host"+h.id, node) }
func (h *fakeHost) Deliver(string) error          { return nil }
func (h *fakeHost) CloseEndpoints([]string)       {}

func (h *fakeHost) Quarantine(node string) error {
	h.w.locked(func() { h.w.regions.quarantined = append(h.w.regions.quarantined, node) })
	return h.Remove(node)
}

func (h *fakeHost) Outdated(p *machine.Server) (is bool) {
	h.w.locked(func() { is = p.Handle.(*fakeServer).binary != h.w.installed })
	return is
}

func (h *fakeHost) Nodes() (ids []string, _ error) {
	h.w.locked(func() {
		for id, p := range h.w.servers {
			if p.host == h.id {
				ids = append(ids, id)
			}
		}
	})
	return ids, nil
}

func (h *fakeHost) Read(node, name string) ([]byte, error) {
	if name == process.PIDFile { // servers only ever crash, which leaves the file behind
		return nil, nil
	}
	return os.ReadFile(filepath.Join(h.StagingDir(node), name))
}

// running returns the server of a node on this host, or nil.
func (h *fakeHost) running(node string) (*fakeServer, error) {
	h.w.mu.Lock()
	defer h.w.mu.Unlock()
	if h.w.lost[h.id] {
		return nil, machine.ErrUnreachable
	}
	if p := h.w.servers[node]; p != nil && p.host == h.id && p.Alive() {
		return p, nil
	}
	return nil, os.ErrNotExist
}

func (h *fakeHost) Find(node string) (*machine.Server, error) {
	p, err := h.running(node)
	if err != nil {
		return nil, err
	}
	return &machine.Server{PID: 1, Handle: p}, nil
}

func (h *fakeHost) Launch(node string, args ...string) (*machine.Server, error) {
	var settings map[string]string
	text, err := h.Read(node, datadir.SettingsFile)
	if err := errors.Join(err, yaml.Unmarshal(text, &settings)); err != nil {
		return nil, err
	}
	w := h.w
	w.mu.Lock()
	defer w.mu.Unlock()
	w.launches = append(w.launches, time.Now())
	if err := errors.Join(w.launchError, w.step(h.id)); err != nil {
		return nil, err
	}
	p := &fakeServer{w: w, node: node, host: h.id, address: settings["bind"], memcached: settings["engine"] == records.EngineMemcached,
		cluster: settings["cluster-enabled"] == "yes", health: w.healthAtStart, loads: 1, binary: w.installed, sockets: map[string]bool{}, ended: make(chan struct{})}
	if old := w.servers[node]; old != nil && old.host == h.id {
		if p.cluster {
			p.clusterState, p.follows = old.clusterState, old.follows
		}
		if p.offset = old.offset; old.Alive() {
			w.t.Errorf("%s was started twice", node)
		}
	}
	for _, arg := range args {
		if _, primary, is := strings.Cut(arg, "="); is {
			p.follows = strings.Fields(primary)[0]
		}
	}
	w.servers[node], p.gateway = p, slices.Contains(args, "gateway")
	p.global.unsupported = w.regions.tooOld
	p.loadMemberSettings()
	p.loadLimit()
	w.checkOnePrimary(p)
	return &machine.Server{PID: 1, Handle: p}, nil
}

func (h *fakeHost) Remove(node string) error {
	h.w.mu.Lock()
	defer h.w.mu.Unlock()
	if err := h.w.step(h.id); err != nil {
		return err
	}
	if p := h.w.servers[node]; p != nil && p.host == h.id {
		p.Kill()
		delete(h.w.servers, node)
	}
	return os.RemoveAll(h.StagingDir(node))
}

func (h *fakeHost) Control(node string) (_ machine.SocketControl, has []string, err error) {
	p, err := h.running(node)
	if err != nil {
		return nil, nil, err
	}
	h.w.locked(func() { has = slices.Collect(maps.Keys(p.sockets)) })
	return p, has, nil
}

func (h *fakeHost) Dial(node string) (net.Conn, error) {
	p, err := h.running(node)
	if err != nil {
		return nil, err
	}
	ours, theirs := net.Pipe()
	go func() {
		defer theirs.Close()
		for in := bufio.NewReader(theirs); ; {
			request, err := resp.ReadReply(in)
			if err != nil {
				return
			}
			if fmt.Sprint(request) == "[CACHESRV WATCH-MEMORY]" {
				h.w.locked(func() { p.watcher = theirs })
			}
			reply, err := p.execute(strings.Fields(strings.Trim(fmt.Sprint(request), "[]")))
			if err != nil {
				return
			}
			fmt.Fprintf(theirs, "$%d\r\n%s\r\n", len(reply), reply)
		}
	}()
	return ours, nil
}

// fakeServer is a process. It implements machine.Handle and machine.SocketControl.
type fakeServer struct {
	w                   *world
	node, host, address string
	memcached, cluster  bool
	clusterState
	global memberSettings
	serverlessState
	follows       string // the address of its primary; "" if it is one
	health        string // its health fields in INFO
	noLease       bool   // the controller has fenced it
	lags          bool   // its link is up, but no write arrives
	offset, loads int
	binary        int // world.installed when it started
	sockets       map[string]bool
	ended         chan struct{}
	kill          sync.Once
}

func (p *fakeServer) reachable() bool { return p != nil && p.Alive() && !p.w.lost[p.host] }

// writable is false on a lost host, whose lease expires.
func (p *fakeServer) writable() bool {
	return p.reachable() && p.follows == "" && !p.gateway && !p.noLease
}

// replicate copies the offset of the server's primary, and reports whether the link is up.
func (p *fakeServer) replicate() bool {
	for _, primary := range p.w.servers {
		if primary.address == p.follows && primary.reachable() && primary.follows == "" && !primary.gateway && p.reachable() {
			if !p.lags {
				p.offset = primary.offset
			}
			return true
		}
	}
	return false
}

func (p *fakeServer) execute(words []string) (string, error) {
	w := p.w
	w.mu.Lock()
	defer w.mu.Unlock()
	if !p.reachable() {
		return "", machine.ErrUnreachable
	}
	switch words[0] {
	case "AUTH", "ACL", "CACHESRV":
		return "OK", nil
	case "CLUSTER":
		return p.clusterCommand(words[1:]), nil
	case "INFO":
		if words[1] == "memory" {
			return p.memoryInfo(), nil
		}
		group := ""
		if p.cluster {
			group = p.clusterInfo()
		}
		group += p.globalInfo() + p.health
		role := "role:master"
		if p.follows != "" {
			link := map[bool]string{true: "up", false: "down"}[p.replicate()]
			role = fmt.Sprintf("role:slave\r\nmaster_host:%s\r\nmaster_port:6379\r\nmaster_link_status:%s", p.follows, link)
		}
		return fmt.Sprintf("%s\r\nmaster_repl_offset:%d\r\nconfig_loads:%d\r\nlease_supported:1", group+role, p.offset, p.loads), nil
	}
	if words[0] == "CONFIG" && p.noLease && slices.Contains(words, os.DevNull) { // a repetition is no step
		return "OK", nil
	}
	if err := w.step(p.host); err != nil {
		return "", err
	}
	switch {
	case words[0] == "CONFIG" && words[2] == "lease-file":
		p.noLease = slices.Contains(words, os.DevNull)
		w.checkOnePrimary(p)
	case words[0] == "FAILOVER" && strings.Contains(p.health, "stalled"): // it never completes
	case words[0] == "FAILOVER":
		p.follows = words[2]
		for _, to := range w.servers {
			if to.address == p.follows && to.cluster {
				to.joined, to.slots = true, core.SlotCount
			}
			if to.address == p.follows {
				to.follows = ""
				to.checkReadOnly()
			}
		}
	case words[0] != "REPLICAOF":
		w.t.Errorf("unexpected command %q", words)
	case words[1] == "NO":
		p.follows = ""
		w.checkOnePrimary(p)
	default:
		p.follows, p.health = words[1], "" // which aborts a script
	}
	return "OK", nil
}

func (p *fakeServer) Listen(address string) (err error) {
	p.w.locked(func() {
		if err = p.w.step(p.host); err == nil {
			p.sockets[address] = true
		}
	})
	return err
}

func (p *fakeServer) Leave(address string) (err error) {
	p.w.locked(func() {
		if err = p.w.step(p.host); err == nil {
			delete(p.sockets, address)
		}
	})
	return err
}

func (p *fakeServer) Alive() bool {
	select {
	case <-p.ended:
		return false
	default:
		return true
	}
}

func (p *fakeServer) Ended() <-chan struct{} { return p.ended }
func (p *fakeServer) How() string            { return "killed" }
func (p *fakeServer) Kill()                  { p.kill.Do(func() { close(p.ended) }) }
func (p *fakeServer) Stop(time.Duration)     { p.Kill() }
func (p *fakeServer) Shutdown() bool         { p.Kill(); return true }
func (p *fakeServer) Close()                 {}

// Reload has no effect on the role if the service has crashed before it.
func (p *fakeServer) Reload() {
	p.w.locked(func() {
		if p.loads++; !p.w.crashed {
			p.loadMemberSettings()
		}
		if p.noLease {
			p.w.t.Errorf("a reload gives %s its lease back", p.node)
		}
		p.loadLimit()
	})
}
