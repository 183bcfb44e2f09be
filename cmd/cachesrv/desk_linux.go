// sockets-from: a unix socket over which another process passes listening sockets to this one.

package main

import (
	"net"
	"os"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/sockets"
)

// adopter adds sockets to the server. port-tls says whether clients speak TLS there, as it does for port.
type adopter struct{ server *engine.Server }

func (a adopter) Adopt(socket *os.File) error { return a.server.Adopt(socket) }

func (a adopter) Withdraw(at net.Addr) {
	a.server.Withdraw(func(o engine.Address) bool { return o.String() == at.String() })
}

// openDesk opens the unix socket; nil if the setting is empty.
func openDesk(s *config.Settings, server *engine.Server, log hclog.Logger) (*sockets.Desk, error) {
	path := s.Get("sockets-from")
	if path == "" {
		return nil, nil
	}
	desk, err := sockets.Open(path, adopter{server}, log.Named("sockets"))
	if err != nil {
		return nil, &config.Error{Where: s.Source("sockets-from"), Setting: "sockets-from", Err: config.Cause(err)}
	}
	return desk, nil
}
