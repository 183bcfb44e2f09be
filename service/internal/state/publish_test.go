//go:build linux

package state_test

import (
	"cmp"
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
)

// testPorts lie below the ports of other tests, which must not find them taken by a probe.
const testPorts = "11300-11399"

// groupAt returns a group with one node, whose three addresses start at 127.99.0.first.
func groupAt(id string, first int) *records.Cache {
	at := func(i int) string { return fmt.Sprint("127.99.0.", first+i) }
	sh := &records.Shard{ID: "0001", Primary: id + "-001", Endpoint: at(0), Reader: at(1), Nodes: []*records.Node{{ID: id + "-001", Address: at(2)}}}
	return &records.Cache{ID: id, Group: true, Shards: []*records.Shard{sh}, CacheSpec: records.CacheSpec{Engine: records.EngineRedis, Port: 6379}}
}

func endpointsOf(s *state.State, id string) (list []string) {
	c := s.Groups().Rows[id]
	for _, e := range c.ClientEndpoints() {
		host, port := c.EndpointOf(e.Address)
		list = append(list, fmt.Sprint(host, ":", port))
	}
	return list
}

func openWith(t *testing.T, o state.Options, fleet state.Fleet) *state.State {
	t.Helper()
	o.Ports = cmp.Or(o.Ports, testPorts)
	o.Region, o.Addresses, o.Log = "us-east-1", "127.99.0.0/16", hclog.NewNullLogger()
	s := statetest.Must[*state.State](t)(state.Open(o, machine.NewLocal(o.Dir, "", o.Log), fleet))
	if err := s.PublishEndpoints(); err != nil {
		t.Fatal(err)
	}
	return s
}

func TestEndpointsFollowTheFlagsAndStayTheSame(t *testing.T) {
	dir := t.TempDir()
	s := openWith(t, state.Options{Dir: dir}, nil)
	if err := s.InsertCache(groupAt("shop", 1)); err != nil {
		t.Fatal(err)
	}
	own := []api.Endpoint{{Address: "127.99.0.1", Port: 6379}}
	if text := s.LoopbackWarning(own); !strings.Contains(text, "--advertise") {
		t.Errorf("warning: %q", text)
	}
	s.Close()

	s = openWith(t, state.Options{Dir: dir, Advertise: "one.example"}, nil)
	advertised := strings.Join(endpointsOf(s, "shop"), " ")
	if strings.Count(advertised, "one.example:113") != 3 || s.LoopbackWarning(own) != "" {
		t.Errorf("endpoints %s, warning %q", advertised, s.LoopbackWarning(own))
	}
	s.Close()
	for _, step := range []struct {
		flags state.Options
		want  string
	}{
		{state.Options{}, "127.99.0.1:6379 127.99.0.2:6379 127.99.0.3:6379"},
		{state.Options{Domain: "cache.example"}, "shop.cache.example:6379 shop-ro.cache.example:6379 shop-001.cache.example:6379"},
		{state.Options{Advertise: "one.example", Ports: "11400-11409"}, advertised},
	} {
		step.flags.Dir = dir
		s := openWith(t, step.flags, nil)
		if got := strings.Join(endpointsOf(s, "shop"), " "); got != step.want {
			t.Errorf("%+v: %s", step.flags, got)
		}
		s.Close()
	}
}

func TestNamesAndPortsAreUnique(t *testing.T) {
	s := openWith(t, state.Options{Dir: t.TempDir(), Advertise: "10.0.0.1", Domain: "cache.example"}, nil)
	defer s.Close()
	// The addresses of the second group are one turn of the port range after those of the first.
	second := groupAt("shop-ro", 1)
	second.Shards[0].Endpoint, second.Shards[0].Reader, second.Shards[0].Nodes[0].Address = "127.99.0.101", "127.99.0.102", "127.99.0.103"
	seen := map[string]bool{}
	for _, c := range []*records.Cache{groupAt("shop", 1), second} {
		if err := s.InsertCache(c); err != nil {
			t.Fatal(err)
		}
		for _, e := range endpointsOf(s, c.ID) {
			name, port, _ := strings.Cut(e, ":")
			seen[name], seen[port] = true, true
		}
	}
	if len(seen) != 12 || !seen["shop-ro-2.cache.example"] {
		t.Errorf("%v", seen)
	}
	err := s.Update(func(s *state.State) error {
		_, err := s.AllocateAddresses(1, second.Public.Ports["127.99.0.101"])
		return err
	})
	if err == nil || !strings.Contains(err.Error(), "--advertise-ports") {
		t.Errorf("a cache on an advertised port: %v", err)
	}
}

func TestNoFreePort(t *testing.T) {
	l := statetest.Must[net.Listener](t)(net.Listen("tcp", "127.0.0.1:0"))
	defer l.Close()
	s := openWith(t, state.Options{Dir: t.TempDir(), Advertise: "one.example", Ports: fmt.Sprintf("%d-%[1]d", l.Addr().(*net.TCPAddr).Port)}, nil)
	defer s.Close()
	if err := s.InsertCache(groupAt("shop", 1)); err == nil || !strings.Contains(err.Error(), "--advertise-ports") || len(s.Caches()) > 0 {
		t.Errorf("%v, %d caches", err, len(s.Caches()))
	}
}

func TestEndpointsDoNotDependOnTheLeadersFlags(t *testing.T) {
	s := openWith(t, state.Options{Dir: t.TempDir()}, statetest.NewFleet(t, statetest.TwoZones...))
	defer s.Close()
	if err := s.Groups().Put("shop", groupAt("shop", 1)); err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct{ host, advertise, want string }{{"2", "two.example", "two.example"}, {"1", "one.example", "two.example"}, {"2", "", "one.example"}} {
		statetest.Must[*records.Host](t)(s.Hosts().Change(step.host, func(h *records.Host) error {
			h.Advertise = step.advertise
			return nil
		}))
		if err := s.PublishEndpoints(); err != nil || !strings.HasPrefix(endpointsOf(s, "shop")[0], step.want) {
			t.Errorf("%+v: %v, %s", step, err, endpointsOf(s, "shop"))
		}
	}
}

func TestInvalidEndpointFlags(t *testing.T) {
	for _, o := range []state.Options{
		{Advertise: "host:6379"}, {Advertise: "0.0.0.0"}, {Advertise: "::"}, {Advertise: "10.0.0.256"}, {Advertise: "a b"}, {Advertise: "http://host"},
		{Domain: "a..b"}, {Domain: "-a.b"}, {Domain: "10.0.0.1"}, {Advertise: "host", Domain: "cache.example"}, {Ports: "7000"}, {Ports: "9-1"}, {Ports: "1-70000"},
	} {
		if _, err := o.Normalize(); err == nil {
			t.Errorf("%+v is accepted", o)
		}
	}
	if o, err := (state.Options{Advertise: "[2001:DB8::1]", Domain: "Cache.Example."}).Normalize(); err != nil || o.Advertise != "2001:db8::1" || o.Domain != "cache.example" {
		t.Errorf("%+v, %v", o, err)
	}
}
