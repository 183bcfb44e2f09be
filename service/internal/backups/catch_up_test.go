//go:build linux

// The choice of the node that saves a shard.

package backups

import (
	"bufio"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cachesrv/cachesrv/engine/redis/resp"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
)

// replicatingHost has one server, whose snapshot consists of its replication state at the time of BGSAVE.
type replicatingHost struct {
	machine.Machine
	state func() string
	saves int
	saved string
}

func (h *replicatingHost) Dial(string) (net.Conn, error) {
	ours, theirs := net.Pipe()
	go func() {
		defer theirs.Close()
		for in := bufio.NewReader(theirs); ; {
			words, err := resp.ReadReply(in)
			if err != nil {
				return
			}
			if words.([]any)[0] == "BGSAVE" {
				h.saves, h.saved = h.saves+1, h.state()
			}
			_, _ = theirs.Write(resp.AppendBulkString(nil, fmt.Sprintf("%s\r\nrdb_saves:%d\r\nrdb_last_bgsave_status:ok\r\n", h.state(), h.saves)))
		}
	}()
	return ours, nil
}

func (h *replicatingHost) Fetch(_, _, to string) error {
	return errors.Join(os.MkdirAll(filepath.Dir(to), 0o700), os.WriteFile(to, []byte(h.saved), 0o600))
}

func TestSnapshotHasAllAcknowledgedWrites(t *testing.T) {
	const primary = "role:master\r\nmaster_replid:a\r\nmaster_repl_offset:100"
	replica := func(id string, offset int) string {
		return fmt.Sprintf("role:slave\r\nmaster_link_status:up\r\nmaster_replid:%s\r\nmaster_repl_offset:%d", id, offset)
	}
	for name, row := range map[string]struct{ first, later, want string }{
		"catches up":      {replica("a", 90), replica("a", 100), replica("a", 100)},
		"stays behind":    {replica("a", 90), replica("a", 99), primary},
		"another history": {replica("b", 200), replica("b", 200), primary},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				nodes := []*records.Node{{ID: "shop-001", Host: "1"}, {ID: "shop-002", Host: "2", NodeStatus: records.NodeStatus{Synced: true}}}
				s, fleet := statetest.WithHosts(t, statetest.TwoZones, &records.Cache{ID: "shop", Group: true,
					Shards: []*records.Shard{{ID: "0001", Primary: "shop-001", Nodes: nodes}}, CacheSpec: records.CacheSpec{Engine: records.EngineRedis}})
				begun := time.Now()
				fleet.Machines = map[string]machine.Machine{"1": &replicatingHost{state: func() string { return primary }}, "2": &replicatingHost{state: func() string {
					if time.Since(begun) < time.Second {
						return row.first
					}
					return row.later
				}}}
				if _, err := saveShard(s, &records.Snapshot{Name: "monday", Of: s.Groups().Rows["shop"]}, "0001"); err != nil {
					t.Fatal(err)
				}
				if got, err := os.ReadFile(snapshotPath(s, "monday", "0001")); string(got) != row.want {
					t.Errorf("saved %q, %v; want %q", got, err, row.want)
				}
			})
		})
	}
}
