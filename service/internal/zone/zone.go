//go:build linux

// Package zone is the authoritative DNS server for the names of endpoints. It never recurses or forwards.
package zone

import (
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/miekg/dns"
	"golang.org/x/net/netutil"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

const (
	ttl            = 1    // seconds, also of negative answers; it adds to the duration of a failover
	maxUDPSize     = 1232 // avoids fragmentation
	maxConnections = 256  // over TCP; others wait
	// staleDelay lets a resolver that asks several hosts get the answer of one that is up to date first.
	staleDelay = 250 * time.Millisecond
)

// Server answers over UDP and TCP until Close.
type Server struct {
	domain  string
	current func() bool
	names   atomic.Pointer[table] // nil until the records are known
	udp     net.PacketConn
	tcp     net.Listener
	running sync.WaitGroup
}

// Listen starts a server for a lower-case domain without a final dot. current reports whether this host's records are
// known to be up to date. A host answers even if they are not, because some caches keep serving without a quorum.
func Listen(address, domain string, current func() bool, log hclog.Logger) (_ *Server, err error) {
	s := &Server{domain: domain, current: current}
	if s.tcp, err = net.Listen("tcp", address); err != nil {
		return nil, fmt.Errorf("cannot serve DNS: %w", err)
	}
	if s.udp, err = net.ListenPacket("udp", s.tcp.Addr().String()); err != nil {
		return nil, errors.Join(fmt.Errorf("cannot serve DNS: %w", err), s.tcp.Close())
	}
	handler := dns.HandlerFunc(func(w dns.ResponseWriter, query *dns.Msg) {
		// The library starts this goroutine, and does not recover from a panic.
		defer func() {
			if reason := recover(); reason != nil {
				log.Error("internal error in a DNS query", "panic", reason)
			}
		}()
		s.respond(w, query)
	})
	for _, server := range []*dns.Server{
		{PacketConn: s.udp, Handler: handler, UDPSize: maxUDPSize},
		{Listener: netutil.LimitListener(s.tcp, maxConnections), Handler: handler},
	} {
		s.running.Add(1)
		engine.Go("DNS", log, func() {
			defer s.running.Done()
			if err := server.ActivateAndServe(); err != nil && !errors.Is(err, net.ErrClosed) {
				log.Error("the DNS server stopped", "error", err)
			}
		})
	}
	log.Info("serving DNS", "address", s.tcp.Addr().String(), "zone", domain)
	return s, nil
}

// Close stops the server. s may be nil.
func (s *Server) Close() {
	if s != nil {
		s.udp.Close()
		s.tcp.Close()
		s.running.Wait()
	}
}

// Update replaces the zone. self is the ID of this host in hosts.
func (s *Server) Update(self string, hosts map[string]*records.Host, caches []*records.Cache) {
	s.names.Store(new(newTable(s.domain, self, hosts, caches)))
}

func (s *Server) respond(w dns.ResponseWriter, query *dns.Msg) {
	if !s.current() {
		time.Sleep(staleDelay)
	}
	reply, size := s.answer(query), dns.MinMsgSize
	if opt := query.IsEdns0(); opt != nil {
		size = min(int(opt.UDPSize()), maxUDPSize)
		reply.SetEdns0(maxUDPSize, false)
	}
	if w.LocalAddr().Network() == "tcp" {
		size = dns.MaxMsgSize
	}
	reply.Truncate(size)
	reply.Compress = true // Truncate turns it off for a reply that fits, but small replies are of no use for amplification
	_ = w.WriteMsg(reply) // the client retries
}

func (s *Server) answer(query *dns.Msg) *dns.Msg {
	reply := new(dns.Msg)
	if len(query.Question) != 1 {
		return reply.SetRcodeFormatError(query)
	}
	q, apex, names := query.Question[0], s.domain+".", s.names.Load()
	name := strings.ToLower(q.Name)
	switch opt := query.IsEdns0(); {
	case opt != nil && opt.Version() != 0:
		return reply.SetRcode(query, dns.RcodeBadVers)
	case query.Opcode != dns.OpcodeQuery:
		return reply.SetRcode(query, dns.RcodeNotImplemented)
	case q.Qclass != dns.ClassINET, !dns.IsSubDomain(apex, name), q.Qtype == dns.TypeAXFR, q.Qtype == dns.TypeIXFR:
		return reply.SetRcode(query, dns.RcodeRefused)
	case names == nil:
		return reply.SetRcode(query, dns.RcodeServerFailure)
	}
	reply.SetReply(query).Authoritative = true
	header := func(name string, kind uint16) dns.RR_Header {
		return dns.RR_Header{Name: name, Rrtype: kind, Class: dns.ClassINET, Ttl: ttl}
	}
	addresses, exists := (*names)[name]
	for _, at := range addresses {
		if at.Is4() && q.Qtype == dns.TypeA {
			reply.Answer = append(reply.Answer, &dns.A{Hdr: header(q.Name, dns.TypeA), A: at.AsSlice()})
		} else if at.Is6() && q.Qtype == dns.TypeAAAA {
			reply.Answer = append(reply.Answer, &dns.AAAA{Hdr: header(q.Name, dns.TypeAAAA), AAAA: at.AsSlice()})
		}
	}
	// The serial and the timers matter only to secondary servers, and the zone cannot be transferred.
	soa := &dns.SOA{Hdr: header(apex, dns.TypeSOA), Ns: apex, Mbox: "hostmaster." + apex, Serial: 1, Refresh: 3600, Retry: 600, Expire: 86400, Minttl: ttl}
	switch {
	case name == apex && q.Qtype == dns.TypeSOA:
		reply.Answer = []dns.RR{soa}
	case name == apex && q.Qtype == dns.TypeNS && len(addresses) > 0:
		reply.Answer = []dns.RR{&dns.NS{Hdr: header(apex, dns.TypeNS), Ns: apex}}
	case len(reply.Answer) == 0:
		reply.Ns = []dns.RR{soa}
	}
	if !exists {
		reply.Rcode = dns.RcodeNameError
	}
	return reply
}
