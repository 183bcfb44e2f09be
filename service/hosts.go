//go:build linux

// Hosts: wires a Service to the term of a Raft leader.

package service

import (
	"net"
	"net/http"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/service/internal/controller"
	"github.com/cachesrv/cachesrv/service/internal/hosts"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// DefaultHostPort is the port on which the hosts of a service reach each other.
const DefaultHostPort = hosts.DefaultHostPort

// HostOptions describe a host of a multi-host service.
type HostOptions struct {
	Address string   // host:port at which the other hosts reach it
	Zone    string   // its availability zone
	Join    []string // other hosts as host:port; empty for the first host
}

// HasHosts reports whether a directory belongs to a multi-host service.
func HasHosts(dir string) bool { return hosts.HasHosts(dir) }

// Hosts is this host's membership in a multi-host service. It is open until Close.
type Hosts struct {
	member *hosts.Hosts
}

// OpenHosts joins or founds a multi-host service. Each time this host becomes the Raft leader, it opens a Service and
// calls serve for the handler of the API.
func OpenHosts(o Options, at HostOptions, serve func(*Service) http.Handler) (h *Hosts, err error) {
	normal, err := state.Options(o).Normalize()
	if err != nil {
		return nil, err
	}
	o = Options(normal)
	member, err := hosts.Open(normal, hosts.HostOptions(at), func(local *machine.Local, fleet state.Fleet) (hosts.Leader, error) {
		s, err := start(o, local, fleet)
		if err != nil {
			return nil, err
		}
		return leader{serve(s), s.manager, s}, nil
	})
	if err != nil {
		return nil, err
	}
	return &Hosts{member}, nil
}

// ServeHTTP serves the API, by forwarding requests if another host is the leader.
func (h *Hosts) ServeHTTP(w http.ResponseWriter, r *http.Request) { h.member.ServeHTTP(w, r) }

// Close leaves the service to the other hosts. The nodes keep running.
func (h *Hosts) Close() { h.member.Close() }

// RecoverQuorum makes the host of a directory the only voter, after a majority of the voters has been lost
// permanently. No service may be running there. It replaces the hosts' secret and returns the path of the new one.
func RecoverQuorum(dir string, log hclog.Logger) (secretPath string, err error) {
	return hosts.RecoverQuorum(dir, log)
}

// leader implements hosts.Leader.
type leader struct {
	http.Handler
	*controller.Manager
	service *Service
}

func (l leader) ServeMesh(stream string, conn net.Conn) { l.service.state.Mesh.Serve(stream, conn) }

func (l leader) Halt()  { l.service.state.Halt() }
func (l leader) Close() { l.service.Close() }
