//go:build linux

// Mesh: the leader's end of all links, and the server for incoming connections.

package peers

import (
	"context"
	"crypto/tls"
	"io"
	"log"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/service/internal/proxy"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

// Options are what a Mesh needs from the service.
type Options struct {
	Region  string       // the name of this service
	Address string       // at which peers reach a single-host service; "" if it does not listen
	Records records.View // live
	Log     hclog.Logger
	// DialNode connects to the Unix socket of a node on any host.
	DialNode func(host, node string) (net.Conn, error)
}

// Mesh implements Link. It lives until its context is canceled, and serves connections while Run runs.
type Mesh struct {
	Options
	ctx       context.Context
	cert      atomic.Pointer[tls.Certificate]
	transport *http.Transport
	incoming  *proxy.Queue
	running   sync.WaitGroup // see enter

	mu        sync.Mutex                  // guards the fields below
	links     map[string]*http.ClientConn // for calls, by the host in urlOf; each closes when it is idle or silent
	handlers  map[string]Handler
	preferred map[string]string    // by region: the address that last answered first
	warned    map[string]time.Time // by group: when the failure of a tunnel was last logged
	stopped   bool
}

const (
	dialTimeout = 4 * time.Second // including the TLS handshake
	// A connection is pinged when nothing has arrived for pingAfter, and closed if that is not answered in pingTimeout.
	pingAfter   = time.Second
	pingTimeout = 4 * time.Second
)

// New returns a Mesh that has no goroutines yet.
func New(ctx context.Context, o Options) *Mesh {
	m := &Mesh{Options: o, ctx: ctx, incoming: proxy.NewQueue(o.Address), handlers: map[string]Handler{},
		links: map[string]*http.ClientConn{}, preferred: map[string]string{}, warned: map[string]time.Time{}}
	client := http2Config()
	client.MaxReceiveBufferPerStream = tunnelWindow
	m.transport = &http.Transport{
		DialTLSContext: m.dial, Protocols: onlyHTTP2(), HTTP2: client, DisableCompression: true, IdleConnTimeout: time.Minute,
	}
	pingMethod.Handle(m, func(context.Context, string, *struct{}) (*struct{}, error) { return &struct{}{}, nil })
	announceMethod.Handle(m, m.storeAddresses)
	return m
}

func onlyHTTP2() *http.Protocols {
	p := &http.Protocols{}
	p.SetHTTP2(true)
	return p
}

func http2Config() *http.HTTP2Config {
	return &http.HTTP2Config{SendPingTimeout: pingAfter, PingTimeout: pingTimeout}
}

// Addresses returns those at which peers reach the hosts of this service, in order.
func (m *Mesh) Addresses() (list []string) {
	for _, h := range m.Records.Hosts().Rows {
		list = append(list, h.PeerAddress)
	}
	list = append(list, m.Address)
	slices.Sort(list)
	return slices.DeleteFunc(slices.Compact(list), func(address string) bool { return address == "" })
}

// Prepare creates the key of the service if it needs one. Run repeats that when hosts join.
func (m *Mesh) Prepare() {
	if err := m.createIdentity(); err != nil && m.ctx.Err() == nil {
		m.Log.Error("cannot store the key for paired regions", "error", err)
	}
}

// Run serves peers until the context is canceled, and then waits for the handlers.
func (m *Mesh) Run() {
	routes := http.NewServeMux()
	routes.HandleFunc("POST /call/{method}", m.authenticated(m.serveCall))
	routes.HandleFunc("POST /tunnel/{datastore}/{shard}", m.authenticated(m.serveTunnel))
	server := &http.Server{
		Handler: routes, Protocols: onlyHTTP2(), HTTP2: http2Config(), ReadHeaderTimeout: dialTimeout,
		BaseContext: func(net.Listener) context.Context { return m.ctx },
		ConnContext: func(ctx context.Context, conn net.Conn) context.Context {
			return context.WithValue(ctx, connKey{}, conn)
		},
		ErrorLog: log.New(io.Discard, "", 0), // anyone can fail a handshake, and a peer reports its own failures
	}
	m.start("connections of paired regions", func() { _ = server.Serve(tls.NewListener(m.incoming, m.serverTLS())) })
	m.announce()

	m.incoming.Close()
	server.Close()
	m.mu.Lock()
	links := m.links
	m.links, m.stopped = nil, true
	m.mu.Unlock()
	for _, link := range links {
		link.Close()
	}
	m.running.Wait()
}

// enter counts a goroutine that Run waits for, unless the mesh has stopped. It must call running.Done.
func (m *Mesh) enter() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.stopped {
		m.running.Add(1)
	}
	return !m.stopped
}

func (m *Mesh) start(name string, f func()) {
	if m.enter() {
		engine.Go(name, m.Log, func() {
			defer m.running.Done()
			f()
		})
	}
}

// authenticated passes the caller's region to f. A connection may have outlived its pairing.
func (m *Mesh) authenticated(f func(w http.ResponseWriter, r *http.Request, from *records.Region)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		from := m.regionWithKey(peerFingerprint(r.TLS))
		switch {
		case from == nil:
			http.Error(w, "it is not paired with this service", http.StatusForbidden)
		case !m.enter():
			http.Error(w, "its leader is stopping", http.StatusServiceUnavailable)
		default:
			defer m.running.Done()
			f(w, r, from)
		}
	}
}

// Serve handles a connection that Listeners have accepted, on any host. It returns when it has closed the connection.
func (m *Mesh) Serve(stream string, conn net.Conn) {
	defer conn.Close()
	switch words := strings.Fields(stream); {
	case stream == streamPeer:
		ctx, closed := context.WithCancel(m.ctx)
		defer closed()
		m.incoming.Put(notifyingConn{conn, closed})
		<-ctx.Done()
	case len(words) == 3 && words[0] == streamUpstream:
		m.serveUpstream(words[1], words[2], conn)
	}
}

// notifyingConn reports that the HTTP server is done with a connection.
type notifyingConn struct {
	net.Conn
	closed func()
}

func (c notifyingConn) Close() error {
	defer c.closed()
	return c.Conn.Close()
}
