//go:build linux

package zone

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/miekg/dns"

	"github.com/cachesrv/cachesrv/e2e/harness"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

func TestAnswers(t *testing.T) {
	s, err := Listen(fmt.Sprint("127.0.0.1:", harness.FreePort(t)), "cache.example", func() bool { return true }, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	check := func(name string, kind uint16, want string) {
		t.Helper()
		for _, network := range []string{"udp", "tcp"} {
			reply, _, err := (&dns.Client{Net: network, Timeout: time.Minute}).Exchange(new(dns.Msg).SetQuestion(name, kind), s.tcp.Addr().String())
			if err != nil {
				t.Fatal(err)
			}
			got := []string{dns.RcodeToString[reply.Rcode]}
			for _, rr := range append(reply.Answer, reply.Ns...) {
				if got = append(got, dns.Field(rr, 1)); rr.Header().Ttl != 1 || !reply.Authoritative {
					t.Errorf("%s: %v", name, reply)
				}
			}
			if strings.Join(got, " ") != want || reply.RecursionAvailable {
				t.Errorf("%s %s over %s: %q, want %q", name, dns.TypeToString[kind], network, got, want)
			}
		}
	}
	check("shop.cache.example.", dns.TypeA, "SERVFAIL")

	hosts := map[string]*records.Host{"1": {Address: "10.0.0.1:4567"}, "2": {Address: "10.0.0.2:4567", Advertise: "192.0.2.2"}, "3": {Advertise: "2001:db8::3"}}
	sh := &records.Shard{Primary: "a", Endpoint: "127.10.0.1", Reader: "127.10.0.2", Nodes: []*records.Node{
		{ID: "a", Address: "127.10.0.3", Host: "1"}, {ID: "b", Address: "127.10.0.4", Host: "2", NodeStatus: records.NodeStatus{Synced: true}}, {ID: "c", Address: "127.10.0.5", Host: "3"},
	}}
	c := &records.Cache{Shards: []*records.Shard{sh}, Configuration: "127.10.0.6", Public: records.Publication{Advertise: "192.0.2.2", Domain: "cache.example", Names: map[string]string{
		"127.10.0.1": "shop", "127.10.0.2": "shop-ro", "127.10.0.3": "a", "127.10.0.4": "b", "127.10.0.5": "c", "127.10.0.6": "shop.cfg",
	}}}
	s.Update("2", hosts, []*records.Cache{c})
	const empty = "NOERROR cache.example." // with the SOA record
	check("ShOp.cache.EXAMPLE.", dns.TypeA, "NOERROR 10.0.0.1")
	check("shop.cache.example.", dns.TypeAAAA, empty)
	check("shop-ro.cache.example.", dns.TypeA, "NOERROR 192.0.2.2")
	check("c.cache.example.", dns.TypeAAAA, "NOERROR 2001:db8::3")
	check("shop.cfg.cache.example.", dns.TypeA, "NOERROR 192.0.2.2")
	check("cfg.cache.example.", dns.TypeA, empty)
	check("other.cache.example.", dns.TypeA, "NXDOMAIN cache.example.")
	check("cache.example.", dns.TypeA, "NOERROR 192.0.2.2 10.0.0.1")
	check("cache.example.", dns.TypeNS, "NOERROR cache.example.")
	check("cache.example.", dns.TypeAXFR, "REFUSED")
	check("notcache.example.", dns.TypeA, "REFUSED")

	sh.Primary = "b"
	s.Update("2", hosts, []*records.Cache{c})
	check("shop.cache.example.", dns.TypeA, "NOERROR 192.0.2.2")
	c.Public.Advertise = ""
	s.Update("2", hosts, []*records.Cache{c})
	check("shop.cache.example.", dns.TypeA, "NOERROR 127.10.0.1")
}

func TestRepliesAreSmall(t *testing.T) {
	domain := strings.Repeat(strings.Repeat("d", 55)+".", 3) + "example"
	s, err := Listen(fmt.Sprint("127.0.0.1:", harness.FreePort(t)), domain, func() bool { return true }, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	s.Update("", nil, nil)
	conn, err := dns.Dial("udp", s.udp.LocalAddr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	conn.UDPSize = maxUDPSize
	for _, kind := range []uint16{dns.TypeSOA, dns.TypeANY} {
		query := new(dns.Msg).SetQuestion(domain+".", kind).SetEdns0(4096, false)
		if err := errors.Join(conn.SetDeadline(time.Now().Add(time.Minute)), conn.WriteMsg(query)); err != nil {
			t.Fatal(err)
		}
		if reply, err := conn.ReadMsgHeader(nil); err != nil || len(reply) > query.Len()+50 {
			t.Errorf("%s: %d bytes for a query of %d, %v", dns.TypeToString[kind], len(reply), query.Len(), err)
		}
	}
}
