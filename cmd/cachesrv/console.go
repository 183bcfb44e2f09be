// The console of a server, where http-console asks for it.

package main

import (
	"cmp"
	"os"
	"strings"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/console"
)

// openConsole makes the pages, nil if there are to be none. The caller closes them before the store.
func openConsole(s *config.Settings, server *engine.Server, personality engine.Engine, log hclog.Logger) *console.Console {
	if !s.Bool("http-console") {
		return nil
	}
	if s.Int("http-port") == 0 {
		log.Warn("http-console has no effect unless http-port is set")
		return nil
	}
	host, _ := os.Hostname() // without one the port says enough
	host, _, _ = strings.Cut(cmp.Or(host, "localhost"), ".")
	return console.New(console.Subject{
		Engine:      personality.Name(),
		Title:       host + ":" + s.Get("port"),
		Samples:     personality.Samples,
		Commands:    personality.Commands,
		HasPassword: personality.HasPassword,
		Waits:       func() string { return waits(server, personality) },
		Dial:        server.Dial,
	}, log)
}
