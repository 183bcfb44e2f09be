//go:build linux && campaign

// The peaks of all costly commands, beside Valkey's.

package memory

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

func TestCommandsBesideValkey(t *testing.T) {
	var table strings.Builder
	for _, f := range fixtures {
		t.Run(f.name, func(t *testing.T) {
			ours := f.measure(t, f.requests)
			var valkey *harness.Server
			if !f.ours {
				// Without a limit, because its eviction for the replies would hide their memory.
				valkey = harness.Valkey.Start(t, harness.FreePort(t))
				f.load(t, valkey)
			}
			for i, request := range f.requests {
				fmt.Fprintf(&table, "\n%-72s %4d", strings.TrimPrefix(request, "*"), ours[i]/mb)
				if valkey != nil {
					fmt.Fprintf(&table, " %4d", peakDuring(t, valkey, request)/mb)
				}
			}
		})
	}
	t.Logf("peak memory in MB with %d clients, ours and Valkey's:%s", clients, &table)
}
