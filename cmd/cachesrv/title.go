// The process title of a server that runs as redis-server.

package main

import (
	"os"
	"strings"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/config"
)

// keepTitle sets the title, and updates it when its template changes. name is the name by which the server was invoked.
// The arguments stay if it is "", since scripts may search for them, and in a container's first process, where ping
// reads them.
func keepTitle(s *config.Settings, name string, log hclog.Logger) {
	if name == "" || os.Getpid() == 1 || !s.Bool("set-proc-title") {
		return
	}
	set := func(string) {
		if err := retitle(titleOf(s, name)); err != nil {
			log.Debug("the process title cannot be set", "error", err)
		}
	}
	s.OnChange("proc-title-template", set)
	set("")
}

// titleOf fills the template.
func titleOf(s *config.Settings, name string) string {
	port, mode := s.Get("port"), ""
	if port == "0" {
		port = s.Get("tls-port")
	}
	address := "*"
	if bind := strings.Fields(s.Get("bind")); len(bind) > 0 {
		address = strings.TrimPrefix(bind[0], "-")
	}
	if address += ":" + port; port == "0" && s.Get("unixsocket") != "" {
		address = "unixsocket:" + s.Get("unixsocket")
	}
	if s.Bool("cluster-enabled") {
		mode = "[cluster]"
	}
	return strings.TrimSpace(strings.NewReplacer("{title}", name, "{listen-addr}", address, "{server-mode}", mode, "{port}", s.Get("port"), "{tls-port}", s.Get("tls-port"),
		"{unixsocket}", s.Get("unixsocket"), "{config-file}", s.File()).Replace(s.Get("proc-title-template")))
}
