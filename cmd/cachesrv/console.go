// Starting the web console, if http-console is set.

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

// openConsole returns the console, or nil if it is disabled. The caller closes it before the store.
func openConsole(s *config.Settings, server *engine.Server, personality engine.Engine, log hclog.Logger) *console.Console {
	if !s.Bool("http-console") {
		return nil
	}
	if s.Int("http-port") == 0 {
		log.Warn("http-console has no effect unless http-port is set")
		return nil
	}
	host, _ := os.Hostname() // the port suffices if this fails
	host, _, _ = strings.Cut(cmp.Or(host, "localhost"), ".")
	return console.New(console.Subject{
		Engine:      personality.Name(),
		Title:       host + ":" + s.Get("port"),
		Samples:     personality.Samples,
		Commands:    personality.Commands,
		HasPassword: personality.HasPassword,
		Waits:       notReady(personality),
		Dial:        server.Dial,
	}, log)
}
