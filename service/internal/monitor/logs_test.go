//go:build linux

package monitor

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
)

// logHost is a host that has one log, and counts how often it is read.
type logHost struct {
	machine.Machine
	text  string
	asked int
}

func (l *logHost) ReadAt(_, _ string, from int64, _ int) ([]byte, int64, error) {
	l.asked++
	return []byte(l.text[from:]), int64(len(l.text)), nil
}

// TestLogsOfLostHost: a host that has missed heartbeats is skipped, so that it does not delay the others.
func TestLogsOfLostHost(t *testing.T) {
	c := &records.Cache{ID: "shop", Group: true, Shards: []*records.Shard{{ID: "0001", Primary: "shop-001", Nodes: []*records.Node{{ID: "shop-001", Host: "1"}, {ID: "shop-002", Host: "2"}}}}, CacheSpec: records.CacheSpec{Engine: records.EngineRedis, Logs: []records.LogDelivery{{Log: "engine-log", Group: "ours"}}}}
	s, fleet := statetest.WithHosts(t, statetest.TwoZones, c)
	lost, well := &logHost{text: "old\n"}, &logHost{text: "ready\n"}
	fleet.Machines = map[string]machine.Machine{"1": lost, "2": well}
	fleet.Lose("1", 0)
	if err := deliverCacheLogs(s, c); !errors.Is(err, machine.ErrUnreachable) || lost.asked != 0 {
		t.Errorf("the lost host was asked %d times: %v", lost.asked, err)
	}
	if text, err := os.ReadFile(filepath.Join(s.LogDir("ours"), "elasticache", records.EngineRedis, "shop-002", "0001", "engine-log")); err != nil || len(text) == 0 {
		t.Errorf("the other host's log was not delivered: %q, %v", text, err)
	}
}
