//go:build linux

// The life of a gateway process: files, signals and exit.

package gateway

import (
	"cmp"
	"fmt"
	"os"
	"os/signal"
	"strconv"
	"syscall"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/config/replacing"
	"github.com/cachesrv/cachesrv/engine/sockets"
)

// Run runs a gateway until SIGTERM or SIGINT, and then drains it. SIGHUP reloads the settings file. frontends has the
// protocols by name. ready is called once the gateway is serving.
func Run(settingsFile, pidFile string, frontends map[string]Frontend, ready func()) error {
	reloads, stops := make(chan os.Signal, 1), make(chan os.Signal, 1)
	signal.Notify(reloads, syscall.SIGHUP)
	signal.Notify(stops, syscall.SIGTERM, syscall.SIGINT)
	if pidFile != "" {
		if err := replacing.File(pidFile, strconv.Itoa(os.Getpid())+"\n", 0o644); err != nil {
			return err
		}
		defer os.Remove(pidFile)
	}
	s, err := readSettings(settingsFile)
	if err != nil {
		return err
	}
	frontend, ok := frontends[cmp.Or(s.Protocol, ProtocolRedis)]
	if !ok {
		return fmt.Errorf("%s: unknown protocol %q", settingsFile, s.Protocol)
	}
	output := os.Stderr
	if s.LogFile != "" {
		if output, err = os.OpenFile(s.LogFile, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600); err != nil {
			return err
		}
		defer output.Close()
	}
	log := hclog.New(&hclog.LoggerOptions{Name: "gateway", Output: output})
	g, err := New(s, frontend, log)
	if err != nil {
		return err
	}
	defer g.Close()
	desk, err := sockets.Open(s.ControlSocket, g, log)
	if err != nil {
		return fmt.Errorf("sockets-from: %w", err)
	}
	defer desk.Close()
	admin, err := g.listenAdmin(s.AdminSocket)
	if err != nil {
		return fmt.Errorf("unixsocket: %w", err)
	}
	defer admin.Close()
	log.Info("the gateway is ready", "endpoint", s.Endpoint)
	ready()
	for {
		select {
		case <-reloads:
			if s, err = readSettings(settingsFile); err == nil {
				err = g.Reload(s)
			}
			if err != nil {
				log.Error("cannot reload the settings: keeping the previous ones", "error", err)
			}
		case <-stops:
			log.Info("draining the connections", "clients", g.Stats().Clients)
			g.Drain()
			return nil
		}
	}
}
