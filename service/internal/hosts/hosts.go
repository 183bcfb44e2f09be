//go:build linux

// Hosts: this host's part in a service that has several. One of them leads: it has the Service, and the others do what that asks.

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
	"github.com/cachesrv/cachesrv/engine"
	quorum "github.com/cachesrv/cachesrv/engine/group/member"
	"github.com/cachesrv/cachesrv/service/internal/ca"
	"github.com/cachesrv/cachesrv/service/internal/datadir"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/proxy"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// Leader is the service as it runs on the Raft leader, for one term. It serves the API.
type Leader interface {
	http.Handler
	// Heartbeat renews the lease of a host and returns the primaries on it.
	Heartbeat(id string, what records.Host) (primaries []string, err error)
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
	opened     chan struct{} // closed when member is there
	local      *machine.Local
	agent      *agent
	secret     atomic.Pointer[string] // see watchSecret

	rpc       *http.Transport    // to agents
	api       *http.Transport    // to the host that leads
	listeners [2]*streamListener // where those connections come in
	proxy     *proxy.Proxy

	logChanged chan struct{} // what is agreed has changed
	ctx        context.Context
	stop       context.CancelFunc
	quit       <-chan struct{} // ctx.Done
	leased     chan struct{}   // closed when the others know of this host
	leadDone   chan struct{}   // closed when this host does not lead any more, and never will
	all        sync.WaitGroup

	journals sync.Mutex // held by the Service of this host from begin to end, and while others' diaries are copied: see mirror

	mu      sync.Mutex // guards what follows
	term    *term      // nil: another host leads
	handler http.Handler
}

// Open takes part in a service with several hosts. serve gives what answers the API while this host leads.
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
	h = &Hosts{o: o, at: at, openLeader: serve, log: o.Log, lock: lock, opened: make(chan struct{}), local: machine.NewLocal(o.Dir, o.Program, o.Log), logChanged: make(chan struct{}, 1), leased: make(chan struct{}), leadDone: make(chan struct{})}
	h.ctx, h.stop = context.WithCancel(context.Background())
	h.quit = h.ctx.Done()
	h.agent = newAgent(h.local)
	h.rpc, h.api = h.transport(streamRPC), h.transport(streamAPI)
	h.proxy = proxy.New(h.local, h.log, proxyHost{h})
	h.secret.Store(&secret)
	m, err := memberOptions(&o, at, func() string { return *h.secret.Load() }, true)
	if err != nil {
		h.stop()
		return nil, err
	}
	m.Changed, m.Stream = func(quorum.Agreement) { h.changed() }, h.acceptStream
	if h.member, err = quorum.Open(*m); err != nil {
		h.stop()
		if !known { // the next start may say something else
			err = errors.Join(err, os.Remove(filepath.Join(o.Dir, hostsDir, selfFile)))
		}
		var network *net.OpError
		if errors.As(err, &network) {
			err = fmt.Errorf("cannot listen on %s for other hosts: %w", at.Address, network.Err)
		}
		return nil, err
	}
	for i, routes := range []http.Handler{h.agentRoutes(), http.HandlerFunc(h.serveForwarded)} {
		d := newStreamListener(at.Address)
		h.listeners[i] = d
		server := &http.Server{Handler: routes, ReadHeaderTimeout: requestTime, IdleTimeout: time.Minute}
		h.start("connections of other hosts", func() { _ = server.Serve(d) })
	}
	close(h.opened)
	h.start("lead", h.lead)
	h.start("lease", func() { h.renew(!known) })
	h.start("secret", h.watchSecret)
	h.start("proxy", h.followLog)
	h.start("copies", h.mirror)
	return h, nil
}

const requestTime = 10 * time.Second

// start runs f until it ends, which it has to do after Close.
func (h *Hosts) start(name string, f func()) {
	h.all.Add(1)
	engine.Go(name, h.log, func() {
		defer h.all.Done()
		f()
	})
}

// Close ends this host's part. The caches go on, and another host leads.
func (h *Hosts) Close() {
	h.stop()
	<-h.leadDone
	for _, d := range h.listeners {
		d.Close()
	}
	h.member.Close()
	h.proxy.Close()
	h.all.Wait()
	h.lock.Close()
}

// changed is told that something else is agreed.
func (h *Hosts) changed() {
	select {
	case h.logChanged <- struct{}{}:
	default:
	}
}

func (h *Hosts) state() *records.Replicated { return h.member.Agreed().(*records.Replicated) }

// lead has a Service as long as this host leads.
func (h *Hosts) lead() {
	defer close(h.leadDone)
	defer h.endTerm()
	t := time.NewTicker(leadPeriod)
	defer t.Stop()
	led := true // or it may have, before it was started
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

// removeStaging removes what this host had prepared for new caches while it led: the one that leads now prepares it again. Deleting is left to the background, since this host may have to lead again at once.
func (h *Hosts) removeStaging() {
	_, err := datadir.MoveToTrash(filepath.Join(h.o.Dir, "moments"), h.o.Dir)
	_, other := datadir.MoveToTrash(filepath.Join(h.o.Dir, datadir.OutgoingDir), h.o.Dir)
	err = errors.Join(err, other)
	h.start("removal of prepared data", func() {
		all, _ := filepath.Glob(filepath.Join(h.o.Dir, "gone-*")) // also of a process that was killed meanwhile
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

// beginTerm opens the Service here.
func (h *Hosts) beginTerm() error {
	r, sure := newTerm(h), h.state().ConfirmedLeases
	if err := h.member.Propose(&records.Entry{Term: r.number, NewTerm: true, ConfirmedLeases: true}, false); err != nil {
		if quorum.Undecided(err) || strings.Contains(err.Error(), records.ErrDeposed.Error()) {
			return nil // another one may lead by now, or this one does not know yet what it has decided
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

// endTerm closes the Service; its caches go on.
func (h *Hosts) endTerm() {
	h.mu.Lock()
	r := h.term
	h.term, h.handler = nil, nil
	h.mu.Unlock()
	if r != nil {
		h.log.Info("this host is no longer the leader of the service")
		r.leader.Halt() // first: what fails from now on is for the next service to do
		r.stop()        // nobody waits for other hosts any more
		r.leader.Close()
		h.journals.Unlock()
	}
}

func (h *Hosts) describe() records.Host {
	return records.Host{Address: h.at.Address, Zone: h.at.Zone, Memory: h.o.Memory, Dir: h.o.Dir}
}

// followLog keeps the shared files and the proxy's listeners in line with the replicated records.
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
	}
}

// proxyHost implements proxy.Host.
type proxyHost struct{ h *Hosts }

func (p proxyHost) Start(name string, f func()) { p.h.start(name, f) }

func (p proxyHost) Sleep(d time.Duration) { p.h.pause(d) }

func (p proxyHost) Dial(host, stream string) (net.Conn, error) {
	return p.h.member.Stream(host, stream, time.Second)
}

// writeFiles brings the common files in this host's directory up to date.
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
