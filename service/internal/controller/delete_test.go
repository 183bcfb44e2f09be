//go:build linux

package controller

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/datadir"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
)

// TestRemoveUndiscoveredServer: a new leader removes a node whose server it has not discovered yet, and the server is
// stopped too.
func TestRemoveUndiscoveredServer(t *testing.T) {
	s := statetest.New(t)
	s.Local.Program = filepath.Join(t.TempDir(), "server")
	const script = "#!/bin/sh\nfor word; do case $word in --pidfile=*) echo $$ >${word#*=};; esac; done\nexec sleep 1000\n"
	if err := os.WriteFile(s.Local.Program, []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.Mkdir(s.NodeDir("old-001"), 0o700); err != nil {
		t.Fatal(err)
	}
	p, err := s.Local.Launch("old-001")
	if err != nil {
		t.Fatal(err)
	}
	defer p.Kill()
	ctl := newController(s, &records.Cache{ID: "old"})
	if m := (&member{id: "old-001", machine: s.Local, dir: s.NodeDir("old-001"), log: s.Log}); !ctl.remove(m) || datadir.Exists(m.dir) {
		t.Errorf("the node was not removed; its directory exists: %t", datadir.Exists(m.dir))
	}
	select { // the removal has waited on a handle of its own, and this one may learn of the exit later
	case <-p.Ended():
	case <-time.After(time.Minute):
		t.Error("its server is still running")
	}
}
