// Package monitoring answers what others ask about the server over HTTP: its numbers in Prometheus's form, whether it works, and whether it serves.
package monitoring

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"net/netip"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/net/netutil"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/console"
	"github.com/cachesrv/cachesrv/engine/stat"
)

// Subject is the server that is asked about. Its functions may be called from any goroutine.
type Subject struct {
	Name    string                         // in front of the name of every metric: "redis"
	Samples func(give func(stat.Sample))   // its numbers
	Answers func(ctx context.Context) bool // whether it takes up work before ctx ends
	Waits   func() string                  // what it does instead of serving, "" when it serves
	Admits  func(peer netip.Addr) bool     // whether a peer may ask
	Console *console.Console               // pages for people, nil: none; closed with the server
}

// What a client may cost. A scraper and some probes need less.
const (
	connections  = 64 // on one address; others wait
	headersBytes = 16 << 10
	headersTime  = 5 * time.Second
	answerTime   = 30 * time.Second
	idleTime     = 2 * time.Minute
	healthTime   = 5 * time.Second // for a server that works to take up work
)

// Server answers on any number of addresses.
type Server struct {
	http    *http.Server
	console *console.Console
	log     hclog.Logger

	reading sync.RWMutex // held for reading while the subject's numbers are read
	closed  bool         // guarded by reading

	ending context.Context // over with Close
	end    context.CancelFunc
}

// New makes a server that listens nowhere yet.
func New(s Subject, log hclog.Logger) *Server {
	server := &Server{console: s.Console, log: log.Named("monitoring")}
	server.ending, server.end = context.WithCancel(context.Background())
	routes := http.NewServeMux()
	routes.Handle("GET /metrics", server.metrics(s))
	routes.HandleFunc("GET /healthz", func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithTimeout(r.Context(), healthTime)
		defer cancel()
		if s.Answers(ctx) {
			say(w, http.StatusOK, "ok")
			return
		}
		say(w, http.StatusServiceUnavailable, "the server is not processing requests")
	})
	routes.HandleFunc("GET /readyz", func(w http.ResponseWriter, _ *http.Request) {
		if instead := s.Waits(); instead != "" {
			say(w, http.StatusServiceUnavailable, instead)
			return
		}
		say(w, http.StatusOK, "ok")
	})
	if s.Console != nil {
		routes.Handle(console.Base+"/", s.Console)
		routes.Handle("GET /{$}", http.RedirectHandler(console.Base+"/", http.StatusSeeOther))
	}
	routes.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) {
		say(w, http.StatusNotFound, "available endpoints: /metrics, /healthz and /readyz")
	})
	server.http = &http.Server{
		Handler:           admitted(s.Admits, routes),
		MaxHeaderBytes:    headersBytes,
		ReadHeaderTimeout: headersTime,
		ReadTimeout:       headersTime,
		WriteTimeout:      answerTime,
		IdleTimeout:       idleTime,
		ErrorLog:          server.log.StandardLogger(&hclog.StandardLoggerOptions{ForceLevel: hclog.Debug}), // of what clients do wrong
	}
	return server
}

// Listen answers on one more TCP address until Close.
func (s *Server) Listen(network, address string) error { return s.ListenTLS(network, address, nil) }

// ListenTLS is like Listen, and serves HTTPS unless secure is nil.
func (s *Server) ListenTLS(network, address string, secure *tls.Config) error {
	l, err := net.Listen(network, address)
	if err != nil {
		return err
	}
	protocol := "HTTP"
	if l = netutil.LimitListener(l, connections); secure != nil {
		l, protocol = tls.NewListener(l, secure), "HTTPS"
	}
	s.log.Info("Metrics and health over "+protocol, "address", l.Addr().String())
	engine.Go("monitoring", s.log, func() {
		if err := s.http.Serve(l); !errors.Is(err, http.ErrServerClosed) {
			s.log.Error("the HTTP listener for metrics and health stopped", "address", l.Addr().String(), "error", err)
		}
	})
	return nil
}

// Close ends all answers at once. Afterwards nobody reads the subject's numbers any more.
func (s *Server) Close() {
	s.http.Close()
	if s.console != nil {
		s.console.Close()
	}
	s.end()
	s.reading.Lock()
	s.closed = true
	s.reading.Unlock()
}

// read has f read the subject's numbers; false: nobody may any more.
func (s *Server) read(f func()) bool {
	s.reading.RLock()
	defer s.reading.RUnlock()
	if s.closed {
		return false
	}
	f()
	return true
}

// admitted refuses peers that the server itself would refuse.
func admitted(admits func(netip.Addr) bool, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		peer, err := netip.ParseAddrPort(r.RemoteAddr)
		if err != nil || !admits(peer.Addr().Unmap()) {
			say(w, http.StatusForbidden, "access denied: this address is not in allow-from, or protected mode is on and no password is set, which allows only local clients.")
			return
		}
		next.ServeHTTP(w, r)
	})
}

func say(w http.ResponseWriter, status int, text string) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.WriteHeader(status)
	_, _ = io.WriteString(w, text+"\n") // who has gone needs no answer
}
