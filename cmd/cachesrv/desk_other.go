//go:build !linux

// Sockets are handed from one process to another on Linux only.

package main

import (
	"errors"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/engine"
)

type noDesk struct{}

func (noDesk) Close() {}

func openDesk(s *config.Settings, _ *engine.Server, _ hclog.Logger) (noDesk, error) {
	if s.Get("sockets-from") == "" {
		return noDesk{}, nil
	}
	return noDesk{}, &config.Error{Where: s.Source("sockets-from"), Setting: "sockets-from", Err: errors.New("passing sockets between processes is not supported on this system")}
}
