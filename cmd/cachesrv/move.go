// Changing bind, port and tls-port at run time.

package main

import (
	"errors"
	"fmt"
	"strconv"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/engine"
)

// listenConfig is the TCP addresses on which a server listens.
type listenConfig struct {
	bind          string
	port, tlsPort int64
}

func placeOf(get func(name string) string) listenConfig {
	port, _ := strconv.ParseInt(get("port"), 10, 64)
	tlsPort, _ := strconv.ParseInt(get("tls-port"), 10, 64)
	return listenConfig{get("bind"), port, tlsPort}
}

// mover moves a server's listeners from one listenConfig to another.
type mover struct {
	server *engine.Server
	greet  engine.TLSConfig // at tls-port
	log    hclog.Logger
}

// fixAddress refuses address changes if other servers know this one by its address, or its sockets belong to another
// process.
func fixAddress(s *config.Settings) {
	var why string
	switch {
	case s.Bool("cluster-enabled"):
		why = "other cluster nodes depend on this node's address"
	case s.Get("group") != "":
		why = "other group members depend on this member's address"
	case s.Get("sockets-from") != "":
		why = "the listening sockets are managed by another process"
	default:
		return
	}
	s.Fix(why, "bind", "port")
}

// move reopens the listeners, keeping existing connections. The old ones are closed first, because 0.0.0.0 cannot be
// bound while 127.0.0.1 is, and are reopened if the new ones fail. It runs under the settings lock.
func (m mover) move(from, to listenConfig) error {
	bind, port, tlsPort := from.bind != to.bind, from.port != to.port, from.tlsPort != to.tlsPort
	plain, secured := bind || port, bind || tlsPort
	moves := func(a engine.Address) bool {
		return a.Network() == "tcp" && (a.TLS && secured || !a.TLS && plain)
	}
	open := func(p listenConfig) (setting string, err error) {
		if plain && p.port != 0 {
			setting, err = "port", m.open(p.bind, p.port, nil)
		}
		if err == nil && secured && p.tlsPort != 0 {
			setting, err = "tls-port", m.open(p.bind, p.tlsPort, m.greet)
		}
		return setting, err
	}
	if !plain && !secured {
		return nil
	}
	m.server.Unlisten(moves)
	setting, err := open(to)
	if err == nil {
		return nil
	}
	m.server.Unlisten(moves)
	if lostSetting, lost := open(from); lost != nil {
		m.log.Error("cannot reopen the previous listeners", "setting", lostSetting, "error", lost)
	}
	why := "Unable to listen on this port. Check server logs"
	if bind {
		setting, why = "bind", "Failed to bind to specified addresses"
	}
	return &config.Error{Setting: setting, Err: fmt.Errorf("%s: %w", why, err)}
}

// open listens on a port at the addresses of bind. At least one must be available, unless bind is empty.
func (m mover) open(bind string, port int64, greet engine.TLSConfig) error {
	opened, _, err := listenAt(m.server, bind, port, greet)
	if err == nil && opened == 0 && bind != "" {
		err = errors.New("none of the addresses is available")
	}
	return err
}
