// Importing hashes with field TTLs from a Valkey cluster.

package cluster

import (
	"context"
	"os/exec"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

func TestImportFieldTTLsFromValkey(t *testing.T) {
	s := newTrio(t)
	old := harness.Valkey.Start(t, harness.FreeNodePort(t), "--cluster-enabled", "yes",
		"--cluster-announce-ip", "127.0.0.1", "--repl-diskless-sync-delay", "0")
	c := old.Dial(t)
	c.Do("CLUSTER", "ADDSLOTSRANGE", "0", "16383")
	harness.Eventually(t, harness.Patience, "the old cluster serves", func() (bool, string) {
		r := c.Do("HSETEX", "h", "EXAT", "3000000000", "FIELDS", "1", "f", "v").Raw
		return r == ":1\r\n", r
	})
	run := func() (string, error) {
		limit, cancel := context.WithTimeout(t.Context(), harness.Patience)
		defer cancel()
		cmd := exec.CommandContext(limit, harness.Bin(t), "cluster", "import", old.Addr, "--addr="+s.nodes[0].Addr, "--finish")
		cmd.Env = harness.CleanEnv()
		out, err := cmd.CombinedOutput()
		return string(out), err
	}
	permit := func(rule string) {
		for _, n := range s.nodes {
			if _, err := ask(n, "ACL", "SETUSER", "default", rule); err != nil {
				t.Fatal(err)
			}
		}
	}

	permit("-restore")
	if out, err := run(); err == nil || !strings.Contains(out, `RESTORE of key "h"`) {
		t.Errorf("an import that is refused must name the key: %v\n%s", err, out)
	}
	permit("+restore")
	if out, err := run(); err != nil {
		t.Fatalf("cachesrv cluster import: %v\n%s", err, out)
	}
	if got, err := s.c.HExpireTime(t.Context(), "h", "f").Result(); err != nil || len(got) != 1 || got[0] != 3000000000 {
		t.Errorf("the field expires at %v: %v", got, err)
	}
}
