//go:build linux

package hosts

import (
	"net"
	"os"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/engine/sockets"
	"github.com/cachesrv/cachesrv/service/internal/datadir"
	"github.com/cachesrv/cachesrv/service/internal/machine"
)

type noServer struct{}

func (noServer) Adopt(*os.File) error { return nil }

func (noServer) Withdraw(net.Addr) {}

// TestHostMetrics: a node's metrics describe its own host, not the leader.
func TestHostMetrics(t *testing.T) {
	a, out := newAgent(machine.NewLocal(t.TempDir(), "", hclog.NewNullLogger())), &response{}
	if err := a.execute(t.Context(), &request{Op: "figures"}, out); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"machine.btime", "machine.processors", "machine.ticks", "machine.MemAvailable"} {
		if out.Metrics[name] <= 0 {
			t.Errorf("%s is missing", name)
		}
	}
}

// TestNodesThatLeaveAHost: the agent keeps no connection to a removed server.
func TestNodesThatLeaveAHost(t *testing.T) {
	a := newAgent(machine.NewLocal(t.TempDir(), "", hclog.NewNullLogger()))
	for _, word := range []string{"drop", "lose"} {
		node := "shop-" + word
		if err := os.MkdirAll(a.local.NodeDir(node), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := machine.WithSocketPath(a.local.NodeDir(node), datadir.ControlSocket, func(path string) error {
			d, err := sockets.Open(path, noServer{}, hclog.NewNullLogger())
			t.Cleanup(d.Close)
			return err
		}); err != nil {
			t.Fatal(err)
		}
		for _, do := range []string{"desk", word} {
			if err := a.execute(t.Context(), &request{Op: do, Node: node}, &response{}); err != nil {
				t.Fatalf("%s: %v", do, err)
			}
		}
	}
	if len(a.controls) != 0 || len(a.servers) != 0 {
		t.Errorf("%d connections and %d servers are left", len(a.controls), len(a.servers))
	}
}
