//go:build linux

// Hosts: this host's part in a service that has several. One of them leads: it has the Service, and the others do what that asks.

package service

import (
	"context"
	"errors"
	"fmt"
	"io"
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

	"github.com/cachesrv/cachesrv/engine"
	quorum "github.com/cachesrv/cachesrv/engine/group/member"
)

// Hosts is open until Close.
type Hosts struct {
	o      Options
	at     HostOptions
	serve  func(*Service) http.Handler
	log    hclog.Logger
	lock   io.Closer
	member *quorum.Member
	opened chan struct{} // closed when member is there
	here   *localHost
	agent  *agent
	secret atomic.Pointer[string] // see watchSecret

	orders    *http.Transport    // to agents
	api       *http.Transport    // to the host that leads
	listeners [2]*streamListener // where those connections come in
	forwards  *forwards

	news chan struct{} // what is agreed has changed
	ctx  context.Context
	stop context.CancelFunc
	quit <-chan struct{} // ctx.Done
	met  chan struct{}   // closed when the others know of this host
	led  chan struct{}   // closed when this host does not lead any more, and never will
	all  sync.WaitGroup

	diaries sync.Mutex // held by the Service of this host from begin to end, and while others' diaries are copied: see mirror

	mu     sync.Mutex // guards what follows
	reign  *reign     // nil: another host leads
	answer http.Handler
}

// OpenHosts takes part in a service with several hosts. serve gives what answers the API while this host leads.
func OpenHosts(o Options, at HostOptions, serve func(*Service) http.Handler) (h *Hosts, err error) {
	if err := os.MkdirAll(filepath.Join(o.Dir, "nodes"), 0o700); err != nil {
		return nil, err
	}
	lock, err := lockDir(o.Dir)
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
	if at, err = placeOfHost(&o, at); err != nil {
		return nil, err
	}
	h = &Hosts{o: o, at: at, serve: serve, log: o.Log, lock: lock, opened: make(chan struct{}), here: newLocalHost(&o), news: make(chan struct{}, 1), met: make(chan struct{}), led: make(chan struct{})}
	h.ctx, h.stop = context.WithCancel(context.Background())
	h.quit = h.ctx.Done()
	h.agent = newAgent(h.here)
	h.orders, h.api = h.transport(streamOrders), h.transport(streamAPI)
	h.forwards = newForwards(h)
	h.secret.Store(&secret)
	m, err := memberOptions(&o, at, func() string { return *h.secret.Load() }, true)
	if err != nil {
		h.stop()
		return nil, err
	}
	m.Changed, m.Stream = func(quorum.Agreement) { h.changed() }, h.take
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
	for i, routes := range []http.Handler{h.agentRoutes(), http.HandlerFunc(h.answerHost)} {
		d := newStreamListener(at.Address)
		h.listeners[i] = d
		server := &http.Server{Handler: routes, ReadHeaderTimeout: requestTime, IdleTimeout: time.Minute}
		h.start("connections of other hosts", func() { _ = server.Serve(d) })
	}
	close(h.opened)
	h.start("lead", h.lead)
	h.start("lease", func() { h.renew(!known) })
	h.start("secret", h.watchSecret)
	h.start("forwards", h.forwards.run)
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
	<-h.led
	for _, d := range h.listeners {
		d.Close()
	}
	h.member.Close()
	h.forwards.close()
	h.all.Wait()
	h.lock.Close()
}

// changed is told that something else is agreed.
func (h *Hosts) changed() {
	select {
	case h.news <- struct{}{}:
	default:
	}
}

func (h *Hosts) state() *agreed { return h.member.Agreed().(*agreed) }

// lead has a Service as long as this host leads.
func (h *Hosts) lead() {
	defer close(h.led)
	defer h.end()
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
		r := h.reign
		h.mu.Unlock()
		leads := h.member.Leads()
		if r != nil && (!leads || r.over.Load()) {
			h.end()
			r = nil
		}
		if led = led || leads; led && r == nil && !slices.Contains([]string{"", h.member.ID()}, h.member.Leader()) {
			h.clearOut()
			led = false
		}
		if r == nil && leads {
			if err := h.begin(); err != nil {
				h.log.Error("this host cannot become the leader of the service: retrying", "error", err)
				h.pause(time.Second)
			}
		}
	}
}

const leadPeriod = 100 * time.Millisecond

// clearOut removes what this host had prepared for new caches while it led: the one that leads now prepares it again. Deleting is left to the background, since this host may have to lead again at once.
func (h *Hosts) clearOut() {
	_, err := putAside(filepath.Join(h.o.Dir, "moments"), h.o.Dir)
	_, other := putAside(filepath.Join(h.o.Dir, outgoing), h.o.Dir)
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

// begin opens the Service here.
func (h *Hosts) begin() error {
	r, sure := newReign(h), h.state().Sure
	if err := h.member.Propose(&entry{Reign: r.number, Begins: true, Sure: true}, false); err != nil {
		if quorum.Undecided(err) || strings.Contains(err.Error(), errDeposed.Error()) {
			return nil // another one may lead by now, or this one does not know yet what it has decided
		}
		return err
	}
	if sure {
		r.succeed()
	}
	if err := h.writeFiles(); err != nil {
		return err
	}
	h.diaries.Lock()
	s, err := open(h.o, r)
	if err != nil {
		h.diaries.Unlock()
		return err
	}
	r.service = s
	answer := h.serve(s)
	h.mu.Lock()
	defer h.mu.Unlock()
	h.reign, h.answer = r, answer
	h.log.Info("this host is now the leader of the service", "address", h.at.Address)
	return nil
}

// end closes the Service; its caches go on.
func (h *Hosts) end() {
	h.mu.Lock()
	r := h.reign
	h.reign, h.answer = nil, nil
	h.mu.Unlock()
	if r != nil {
		h.log.Info("this host is no longer the leader of the service")
		r.service.halt() // first: what fails from now on is for the next service to do
		r.stop()         // nobody waits for other hosts any more
		r.service.Close()
		h.diaries.Unlock()
	}
}
