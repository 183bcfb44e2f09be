//go:build linux

// Hosts: this host's membership in a multi-host service. The Raft leader runs the service, and the others execute its
// requests.

package hosts

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/config/replacing"
	quorum "github.com/cachesrv/cachesrv/engine/group/member"
	"github.com/cachesrv/cachesrv/service/internal/ca"
	"github.com/cachesrv/cachesrv/service/internal/datadir"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/peers"
	"github.com/cachesrv/cachesrv/service/internal/proxy"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
	"github.com/cachesrv/cachesrv/service/internal/zone"
)

// Leader is the service as it runs on the Raft leader, for one term. It serves the API.
type Leader interface {
	http.Handler
	// Heartbeat renews the lease of a host and returns the primaries on it.
	Heartbeat(id string, what records.Host) (primaries []string, err error)
	// ServeMesh is peers.Mesh.Serve.
	ServeMesh(stream string, conn net.Conn)
	// Halt tells all goroutines to stop, and Close waits for them.
	Halt()
	Close()
}

// OpenLeader starts the service on a host that has become the Raft leader.
type OpenLeader func(here *machine.Local, fleet state.Fleet) (Leader, error)

// Hosts is open until Close.
type Hosts struct {
	o          state.Options
	at         HostOptions
	openLeader OpenLeader
	log        hclog.Logger
	lock       io.Closer
	member     *quorum.Member
	opened     chan struct{} // closed when member is set
	local      *machine.Local
	agent      *agent
	secret     atomic.Pointer[string] // see watchSecret

	rpc       *http.Transport // to agents
	api       *http.Transport // to the leader
	listeners [2]*proxy.Queue // for the connections of rpc and api
	proxy     *proxy.Proxy
	regions   *peers.Listeners
	zone      *zone.Server // nil without a domain

	logChanged chan struct{} // the replicated state has changed
	ctx        context.Context
	stop       context.CancelFunc
	quit       <-chan struct{} // ctx.Done
	leased     chan struct{}   // closed when this host gets its first lease
	leadDone   chan struct{}   // closed when lead has returned
	all        sync.WaitGroup

	// The goroutines that undo the last stop. They end before the next one begins.
	recovery     sync.WaitGroup
	endRecovery  context.CancelFunc
	markedBehind chan struct{} // another host has written the note of a local replica

	leaseMu   sync.Mutex // guards leaseEnds, and is held while the lease file is written
	leaseEnds bool       // see expireLease

	journals sync.Mutex // held for a whole term as the leader; the mirror only tries to lock it

	mu      sync.Mutex // guards the fields below
	term    *term      // nil unless this host is the leader
	handler http.Handler
}

// Open joins or founds a multi-host service. serve is called each time this host becomes the leader.
func Open(o state.Options, at HostOptions, serve OpenLeader) (h *Hosts, err error) {
	if err := os.MkdirAll(filepath.Join(o.Dir, "nodes"), 0o700); err != nil {
		return nil, err
	}
	lock, err := datadir.Lock(o.Dir)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			lock.Close()
		}
	}()
	known := HasHosts(o.Dir)
	secret, err := hostSecret(o.Dir, len(at.Join) == 0 && !known)
	if err != nil {
		return nil, err
	}
	if at, err = resolveOptions(&o, at); err != nil {
		return nil, err
	}
	regions, err := peers.Listen(o.PeerListen, o.Log)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			regions.Close()
		}
	}()
	h = &Hosts{o: o, at: at, regions: regions, openLeader: serve, log: o.Log, lock: lock, opened: make(chan struct{}), local: machine.NewLocal(o.Dir, o.Program, o.Log), logChanged: make(chan struct{}, 1), leased: make(chan struct{}), leadDone: make(chan struct{})}
	h.ctx, h.stop = context.WithCancel(context.Background())
	h.quit, h.markedBehind = h.ctx.Done(), make(chan struct{}, 1)
	h.agent = newAgent(h.local)
	h.rpc, h.api = h.transport(streamRPC), h.transport(streamAPI)
	h.proxy = proxy.New(h.local, h.log, proxyHost{h})
	h.secret.Store(&secret)
	if o.Domain != "" {
		if h.zone, err = zone.Listen(o.DNS, o.Domain, h.upToDate, h.log); err != nil {
			h.stop()
			return nil, err
		}
		defer func(z *zone.Server) {
			if err != nil {
				z.Close()
			}
		}(h.zone)
	}
	m, err := memberOptions(&o, at, func() string { return *h.secret.Load() }, true)
	if err != nil {
		h.stop()
		return nil, err
	}
	m.Changed, m.Stream = func(quorum.Agreement) { h.changed() }, h.acceptStream
	if h.member, err = quorum.Open(*m); err != nil {
		h.stop()
		if !known { // the next start may use other options
			err = errors.Join(err, os.Remove(filepath.Join(o.Dir, hostsDir, selfFile)))
		}
		var network *net.OpError
		if errors.As(err, &network) {
			err = fmt.Errorf("cannot listen on %s for other hosts: %w", at.Address, network.Err)
		}
		return nil, err
	}
	for i, routes := range []http.Handler{h.agentRoutes(), http.HandlerFunc(h.serveForwarded)} {
		d := proxy.NewQueue(at.Address)
		h.listeners[i] = d
		server := &http.Server{Handler: routes, ReadHeaderTimeout: requestTime, IdleTimeout: time.Minute}
		h.start("connections of other hosts", func() { _ = server.Serve(d) })
	}
	close(h.opened)
	h.regions.Start(h.deliverToMesh)
	h.start("lead", h.lead)
	h.start("lease", func() { h.renew(!known) })
	h.start("secret", h.watchSecret)
	h.start("proxy", h.followLog)
	h.start("copies", h.mirror)
	h.startRecovery()
	return h, nil
}

const requestTime = 10 * time.Second

// start runs f in a goroutine, which must return after Close.
func (h *Hosts) start(name string, f func()) { spawn(&h.all, name, h.log, f) }

// Close leaves the service to the other hosts. The nodes keep running, but acknowledge no write that a failover would lose.
func (h *Hosts) Close() {
	release := h.fenceForStop()
	defer release()
	h.zone.Close()
	h.stop()
	<-h.leadDone
	for _, d := range h.listeners {
		d.Close()
	}
	h.member.Close()
	h.proxy.Close()
	h.all.Wait()
	h.regions.Close()
	h.lock.Close()
}

// changed is called when the replicated state changes.
func (h *Hosts) changed() {
	select {
	case h.logChanged <- struct{}{}:
	default:
	}
}

func (h *Hosts) state() *records.Replicated { return h.member.Agreed().(*records.Replicated) }

// lead opens and closes the service as this host gains and loses the Raft leadership.
func (h *Hosts) lead() {
	defer close(h.leadDone)
	defer h.endTerm()
	t := time.NewTicker(leadPeriod)
	defer t.Stop()
	led := true // it may have been the leader before this process started
	for {
		select {
		case <-h.quit:
			return
		case <-t.C:
		}
		h.mu.Lock()
		r := h.term
		h.mu.Unlock()
		leads := h.member.Leads()
		if r != nil && (!leads || r.failed.Load()) {
			h.endTerm()
			r = nil
		}
		if led = led || leads; led && r == nil && !slices.Contains([]string{"", h.member.ID()}, h.member.Leader()) {
			h.removeStaging()
			led = false
		}
		if r == nil && leads {
			if err := h.beginTerm(); err != nil {
				h.log.Error("this host cannot become the leader of the service: retrying", "error", err)
				h.pause(time.Second)
			}
		}
	}
}

const leadPeriod = 100 * time.Millisecond

// removeStaging removes the data that this host staged as the leader, which the new leader stages again. It is deleted
// in the background, because this host may be reelected at once.
func (h *Hosts) removeStaging() {
	_, err := datadir.MoveToTrash(filepath.Join(h.o.Dir, "moments"), h.o.Dir)
	_, other := datadir.MoveToTrash(filepath.Join(h.o.Dir, datadir.OutgoingDir), h.o.Dir)
	err = errors.Join(err, other)
	h.start("removal of prepared data", func() {
		all, _ := filepath.Glob(filepath.Join(h.o.Dir, "gone-*")) // including the remains of a crashed process
		for _, dir := range all {
			err = errors.Join(err, os.RemoveAll(dir))
		}
		if err != nil {
			h.log.Warn("cannot remove data staged for new caches", "error", err)
		}
	})
}

func (h *Hosts) pause(d time.Duration) {
	select {
	case <-time.After(d):
	case <-h.quit:
	}
}

// beginTerm commits a new term and opens the service.
func (h *Hosts) beginTerm() error {
	r, sure := newTerm(h), h.state().ConfirmedLeases
	if err := h.member.Propose(&records.Entry{Term: r.number, NewTerm: true, ConfirmedLeases: true}, false); err != nil {
		if quorum.Undecided(err) || strings.Contains(err.Error(), records.ErrDeposed.Error()) {
			return nil // leadership may have moved, or this host has not applied the latest entries yet
		}
		return err
	}
	if sure {
		r.inheritLeases()
	}
	if err := h.writeFiles(); err != nil {
		return err
	}
	h.journals.Lock()
	s, err := h.openLeader(h.local, r)
	if err != nil {
		h.journals.Unlock()
		return err
	}
	r.leader = s

	h.mu.Lock()
	defer h.mu.Unlock()
	h.term, h.handler = r, s
	h.log.Info("this host is now the leader of the service", "address", h.at.Address)
	return nil
}

// endTerm closes the service. The nodes keep running.
func (h *Hosts) endTerm() {
	h.mu.Lock()
	r := h.term
	h.term, h.handler = nil, nil
	h.mu.Unlock()
	if r != nil {
		h.log.Info("this host is no longer the leader of the service")
		r.leader.Halt() // first, so that operations that fail from now on are left to the next leader
		r.stop()        // cancels requests to other hosts
		r.leader.Close()
		h.journals.Unlock()
	}
}

func (h *Hosts) describe() records.Host {
	return records.Host{Address: h.at.Address, Zone: h.at.Zone, Memory: h.o.Memory, Dir: h.o.Dir, Grants: h.local.Access.Current().Summary,
		Advertise: h.o.Advertise, Domain: h.o.Domain, IssueCertificate: h.o.IssueCertificate, PeerAddress: h.peerAddress(), Serverless: true, Identities: true}
}

// upToDate reports whether this host is in contact with the Raft leader.
func (h *Hosts) upToDate() bool {
	select {
	case <-h.opened:
		return h.member.InTouch()
	default:
		return false
	}
}

// updateZone waits until the records include this host, because a new host would otherwise deny names that exist.
func (h *Hosts) updateZone() {
	if h.zone == nil {
		return
	}
	a := h.state()
	if hosts := h.proxy.Hosts(a); hosts[h.member.ID()] != nil {
		h.zone.Update(h.member.ID(), hosts, h.proxy.Caches(a))
	}
}

// followLog keeps the shared files, the DNS zone and all listeners in line with the replicated records.
func (h *Hosts) followLog() {
	retry := time.After(0)
	for {
		select {
		case <-h.quit:
			return
		case <-h.logChanged:
			if err := h.writeFiles(); err != nil {
				h.log.Error("cannot write the files shared by all hosts", "error", err)
			}
		case <-retry:
		}
		if retry = nil; !h.proxy.Update(h.member.ID(), h.state()) {
			retry = time.After(time.Second / 4)
		}
		if !h.regions.Update(h.proxy.Caches(h.state())) {
			retry = time.After(time.Second / 4)
		}
		h.updateZone()
	}
}

// proxyHost implements proxy.Host.
type proxyHost struct{ h *Hosts }

func (p proxyHost) Start(name string, f func()) { p.h.start(name, f) }

func (p proxyHost) Sleep(d time.Duration) { p.h.pause(d) }

func (p proxyHost) Dial(host, stream string) (net.Conn, error) {
	return p.h.member.Stream(host, stream, time.Second)
}

// writeFiles updates this host's copies of the replicated files.
func (h *Hosts) writeFiles() error {
	for name, quoted := range h.state().Rows[records.TableFiles] {
		var text string
		if err := json.Unmarshal(quoted, &text); err != nil {
			return err
		}
		if !filepath.IsLocal(name) {
			return fmt.Errorf("%q is not a file in the service's directory", name)
		}
		path := filepath.Join(h.o.Dir, name)
		if old, err := os.ReadFile(path); err == nil && string(old) == text {
			continue
		}
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			return err
		}
		mode := fs.FileMode(0o600)
		if name == ca.AuthorityFile {
			mode = 0o644
		}
		if err := replacing.File(path, text, mode); err != nil {
			return err
		}
	}
	return nil
}
