// Nodes and their processes: a real server, started and stopped as cmd/cachesrv does it.

package simulation

import (
	"context"
	"maps"
	"net"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/vfs"
	"github.com/cachesrv/cachesrv/core/vfs/faults"
	"github.com/cachesrv/cachesrv/core/vfs/simdisk"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/group/member"
	"github.com/cachesrv/cachesrv/engine/memcached"
	"github.com/cachesrv/cachesrv/engine/redis"
)

// node outlives its processes. The world's mu guards its fields, except where another lock is named.
type node struct {
	w       *world
	name    string
	zone    string
	shard   int
	arbiter bool
	foreign bool // it is one of the world's strangers
	ip      string
	port    int

	settings  map[string]string // beyond the world's
	disk      *disk
	older     *disk     // as the latest process found it
	process   *process  // nil while the node is down
	gone      bool      // it is not in the cluster, but alone
	faults    int       // that affect it now
	disturbed time.Time // when the last one ended

	promoted chan struct{} // wakes its client

	off  bool         // its host sends and receives nothing; the network's mu guards it
	step atomic.Int64 // of its wall clock, in ns
}

func (n *node) address() string { return net.JoinHostPort(n.ip, strconv.Itoa(n.port)) }
func (n *node) String() string  { return n.name }

// server is what both engines offer.
type server interface {
	engine.Engine
	SetFiles(vfs.FS)
	NotReady() string
}

// process is one run of a node. It is that server's engine.System and member.Disk.
type process struct {
	node     *node
	ip       string
	address  string
	disk     *disk
	settings *config.Settings
	store    *core.Store
	engine   server
	server   *engine.Server
	stopping bool     // the world's mu guards it, and the next four
	doomed   bool     // its data has been recorded as destroyed
	warned   bool     // it has logged that it is not ready, and not the opposite since
	data     []string // by key, at the last sample
	sampled  time.Time
	closed   chan struct{} // when its goroutines have ended

	tierDisk   *faults.FS  // nil without a tier
	unreadable atomic.Bool // reads of the tier fail
	stuck      atomic.Bool // a script that logs does not go on

	// The network's mu guards these.
	dead, paused bool
	pausedAt     time.Time
}

func (p *process) owner() *node {
	if p == nil {
		return nil
	}
	return p.node
}

func (p *process) isStopping() bool {
	p.node.w.mu.Lock()
	defer p.node.w.mu.Unlock()
	return p.stopping
}

func (p *process) isPaused() bool { return p != nil && p.paused }

// heldBack reports whether the process is paused, and already was when it wrote something.
func (p *process) heldBack(sent time.Time) bool { return p.isPaused() && !sent.Before(p.pausedAt) }

func (p *process) Now() time.Time { return time.Now().Add(time.Duration(p.node.step.Load())) }

func (p *process) Listen(_, address string) (net.Listener, error) {
	return p.node.w.net.listen(p, address)
}

func (p *process) Dial(ctx context.Context, _, address string) (net.Conn, error) {
	return p.node.w.net.dial(ctx, p, address)
}

func (p *process) Vacant(address string) bool {
	n := p.node.w.net
	n.mu.Lock()
	defer n.mu.Unlock()
	return strings.HasPrefix(address, p.ip+":") && n.listeners[address] == nil
}

func (p *process) OpenStore(string) (member.Store, raft.SnapshotStore, error) {
	return p.disk.store, p.disk.store.snapshots, nil
}

func (p *process) RemoveStore(string) error {
	p.node.w.mu.Lock()
	defer p.node.w.mu.Unlock()
	p.disk.store = newRaftStore()
	return nil
}

// Write receives the lines of the server's log.
func (p *process) Write(line []byte) (int, error) {
	p.node.w.logged(p, strings.TrimSpace(string(line)))
	return len(line), nil
}

// scriptLog holds up a script in redis.log while its process is stuck. A busy loop would stop virtual time.
type scriptLog struct {
	hclog.Logger
	process *process
}

func (l scriptLog) Trace(message string, args ...any) {
	if message == "script" && l.process.stuck.Load() {
		time.Sleep(50 * time.Millisecond)
	}
	l.Logger.Trace(message, args...)
}

// plan is the configuration that the node starts with. The world's mu is held.
func (n *node) plan() *config.Plan {
	settings := maps.Clone(n.w.settings)
	maps.Copy(settings, n.settings)
	if n.foreign {
		maps.DeleteFunc(settings, func(name, value string) bool { return strings.HasPrefix(name, "group") && value == "" })
	}
	settings["bind"], settings["port"], settings["dir"] = n.ip, strconv.Itoa(n.port), dataDir
	plan := &config.Plan{Engine: n.w.engine, Defaults: map[string]string{}}
	if n.w.cluster {
		settings["cluster-announce-ip"] = n.ip
	}
	if n.arbiter {
		plan.Engine = config.Redis
		settings["group-arbiter"], settings["save"], settings["appendonly"] = "yes", "", "no"
	}
	for name, value := range settings {
		plan.Flags = append(plan.Flags, config.Assignment{Name: name, Words: []string{value}, Where: config.Where{Layer: config.FromFlag, Name: name}})
	}
	return plan
}

// start starts a process and returns when it has loaded its data.
func (n *node) start() {
	w := n.w
	w.mu.Lock()
	n.older = n.disk
	n.disk = n.older.afterExit(0)
	n.disk.discarded, n.disk.saveDelay = w.discard, w.saveDelay
	p := &process{node: n, ip: n.ip, address: n.address(), disk: n.disk, closed: make(chan struct{})}
	plan := n.plan()
	w.mu.Unlock()
	w.net.change(func() { n.off = false })
	if err := p.open(plan); err != nil {
		w.violate(5, "%s does not start: %v", n, err)
		if p.server != nil {
			p.close()
			p.store.Close()
		}
		return
	}
	w.mu.Lock()
	n.process = p
	w.processes = append(w.processes, p)
	w.mu.Unlock()
	w.sample(p)
}

func (p *process) open(plan *config.Plan) (err error) {
	log := hclog.New(&hclog.LoggerOptions{Output: p, Level: logLevel, DisableTime: true})
	if p.settings, err = plan.Load(); err != nil {
		return err
	}
	shards := 4
	if p.node.w.cluster {
		shards = 128 // the least that slots allow
	}
	p.store, err = core.Open(core.Options{Shards: shards, Databases: 1, Slots: p.node.w.cluster, Reserve: 64 << 20, NoActiveSweep: true, Later: true,
		Now: func() int64 { return p.Now().UnixMilli() }, Spawn: func(name string, f func()) { engine.Go(name, log, f) }})
	if err != nil {
		return err
	}
	if p.node.w.tiered && !p.node.arbiter {
		p.tierDisk = faults.New(simdisk.New())
		if err := p.store.OpenTier(core.TierOptions{Dir: "/tier", Size: 4 << 20, MinValue: coldSize, FS: p.tierDisk}); err != nil {
			return err
		}
	}
	if plan.Engine == config.Memcached {
		p.engine, err = memcached.New(p.store, p.settings, log)
	} else {
		p.engine, err = redis.New(p.store, p.settings, scriptLog{log, p})
	}
	if err != nil {
		return err
	}
	p.store.Begin()
	p.engine.SetFiles(p.disk)
	if p.server, err = engine.NewServer(p.store, p.engine, engine.Options{System: p, MaxClients: 100, Log: log}); err != nil {
		return err
	}
	p.engine.Attach(p.server)
	if err := p.server.Listen("tcp", p.address, 0); err != nil {
		return err
	}
	loaded := make(chan error, 1)
	p.engine.Load(func(err error) { loaded <- err })
	if err := <-loaded; err != nil {
		return err
	}
	go func() {
		if err := p.server.Serve(); err != nil {
			panic(err)
		}
	}()
	return nil
}

// close ends the goroutines of the process.
func (p *process) close() {
	defer close(p.closed)
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	_ = p.server.Shutdown(ctx) // connections that are left are cut off
	p.engine.Close()
}

// live returns the node's process, nil if there is none.
func (n *node) live() *process {
	n.w.mu.Lock()
	defer n.w.mu.Unlock()
	return n.process
}

// exit takes a process off the network and the disk. It reports false if that has happened already.
func (n *node) exit(p *process, powerCut bool) bool {
	w := n.w
	w.mu.Lock()
	defer w.mu.Unlock()
	if n.process != p {
		return false
	}
	seed := int64(0)
	w.net.change(func() {
		if w.net.disconnect(p, powerCut); powerCut {
			n.off, seed = true, 1+w.net.rand.Int64N(1<<40)
		}
	})
	n.process, n.disk = nil, p.disk.afterExit(seed)
	p.stuck.Store(false)
	return true
}

// kill is kill -9, or a power cut.
func (n *node) kill(powerCut bool) {
	p := n.live()
	if p == nil {
		return
	}
	n.w.destroy(p, n.w.persistence != "always")
	n.w.mu.Lock()
	stopping := p.stopping
	p.stopping = true
	n.w.mu.Unlock()
	if n.exit(p, powerCut) && !stopping {
		go p.close()
	}
}

// stop is SIGTERM, and returns when the process has exited. One that cannot save its data goes on, and is killed.
func (n *node) stop() {
	w := n.w
	w.mu.Lock()
	p := n.process
	if p == nil || p.stopping {
		w.mu.Unlock()
		return
	}
	p.stopping = true
	w.mu.Unlock()
	if err := p.engine.PrepareStop("SIGTERM"); err != nil {
		w.note("%s cannot stop (%v), and is killed", n, err)
		n.kill(false)
	}
	p.close()
	if n.live() == p && (w.persistence == "none" || p.disk.full.Load()) {
		w.destroy(p, w.persistence != "always")
	}
	n.exit(p, false)
}
