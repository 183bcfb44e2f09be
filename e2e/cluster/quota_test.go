// Quotas and limits that any node applies to the whole cluster.

package cluster

import (
	"fmt"
	"strings"
	"testing"
)

func TestQuotasAndLimits(t *testing.T) {
	s := newTrio(t)
	const key = "bar" // in slot 5061, which the first node owns
	source, target := s.nodes[0], s.nodes[1]
	tell(t, source, "SET", key, "a value")
	tell(t, source, "CACHESRV", "QUOTA", "SET", "tiny", "PREFIX", key, "MAXMEMORY", "1", "POLICY", "reject")
	tell(t, target, "CACHESRV", "LIMIT", "SET", "default", "VALUE-SIZE", "12")
	for i, n := range s.nodes {
		if got := tell(t, n, "CACHESRV", "QUOTA", "LIST") + tell(t, n, "CACHESRV", "LIMIT", "LIST"); !strings.Contains(got, "tiny") || !strings.Contains(got, "default") {
			t.Errorf("node %d has %s", i, got)
		}
	}

	// The key's payload exceeds both the quota and the limit, which must not stop its migration.
	payload := tell(t, source, "DUMP", key)
	if _, err := ask(source, "RESTORE-ASKING", key, "0", payload, "REPLACE"); !strings.Contains(fmt.Sprint(err), "VALUE-SIZE") {
		t.Errorf("without a migration: %v", err)
	}
	tell(t, target, "CLUSTER", "SETSLOT", "5061", "IMPORTING", s.ids[0])
	tell(t, target, "RESTORE-ASKING", key, "0", payload)

	tell(t, s.nodes[2], "CACHESRV", "QUOTA", "DEL", "tiny")
	tell(t, s.nodes[2], "CACHESRV", "LIMIT", "DEL", "default")
	for i, n := range s.nodes {
		if got := tell(t, n, "CACHESRV", "QUOTA", "LIST") + tell(t, n, "CACHESRV", "LIMIT", "LIST"); strings.Contains(got, "tiny") || strings.Contains(got, "default") {
			t.Errorf("node %d still has %s", i, got)
		}
	}
}
