//go:build campaign

// Definitions in a migration between this program and the released one.

package cluster

import (
	"strconv"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

func TestUpgradeMigratesDefinitions(t *testing.T) {
	for name, bins := range map[string][2]string{
		"from the release": {harness.ReleasedBin(t), harness.Bin(t)},
		"to the release":   {harness.Bin(t), harness.ReleasedBin(t)},
	} {
		t.Run(name, func(t *testing.T) {
			run := func(bin string) *harness.Server {
				port := harness.FreeNodePort(t)
				return harness.StartIn(t, t.TempDir(), "redis", bin, port, append([]string{"--port=" + strconv.Itoa(port), "--cluster-enabled=yes"}, growingArgs...)...)
			}
			g := newGrowing(t, run(bins[0]))
			to, key := g.join(run(bins[1]), nil), g.newKey()
			g.migrate(key, g.first, to)
			for line, want := range map[string]string{ // each shard answers these on its own
				"FCALL lib 1 " + key: "1", "FT._ALIASLIST": "latest docs", "CACHESRV QUOTA LIST": "q:", "CACHESRV LIMIT LIST": "app", "CACHESRV EVENTS LIST": "log",
			} {
				if got := say(t, to, line); !strings.Contains(got, want) {
					t.Errorf("%s returns %s", line, got)
				}
			}
		})
	}
}
