// Clusters that are made, grow and shrink, by cachesrv cluster.

package cluster

import (
	"context"
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// manage runs cachesrv cluster and gives what it says.
func (s *six) manage(words ...string) (string, error) {
	ctx, cancel := context.WithTimeout(s.t.Context(), harness.Patience)
	defer cancel()
	cmd := exec.CommandContext(ctx, harness.Bin(s.t), append([]string{"cluster"}, words...)...)
	cmd.Env = harness.CleanEnv()
	out, err := cmd.CombinedOutput()
	s.t.Logf("cluster %s\n%s", strings.Join(words, " "), out)
	return string(out), err
}

// known waits until some nodes know each other and nobody else, and all are well.
func (s *six) known(nodes []*harness.Server) {
	s.t.Helper()
	harness.Eventually(s.t, harness.Patience, "the nodes know each other", func() (bool, string) {
		for _, n := range nodes {
			reply, err := ask(n, "CLUSTER", "NODES")
			if text := fmt.Sprint(reply); err != nil || strings.Count(text, "\n") != len(nodes) || strings.Contains(text, "fail") {
				return false, fmt.Sprint(n.Addr, "\n", text, err)
			}
		}
		return true, ""
	})
}

// TestSizes: a cluster that was begun is finished; then every node that was there at first leaves, those that decide among them, and nothing is lost.
func TestSizes(t *testing.T) {
	s := &six{t: t, nodes: startSome(t, 6)}
	for _, n := range s.nodes {
		n.AwaitReady(t)
	}
	at, first := s.addresses(), s.nodes[0].Addr
	for _, begun := range [][]any{{"ADDSLOTSRANGE", 0, 8191}, {"MEET", "127.0.0.1", s.nodes[1].Port}} {
		if _, err := ask(s.nodes[0], append([]any{"CLUSTER"}, begun...)...); err != nil {
			t.Fatal(begun, err)
		}
	}
	if out, err := s.manage(append([]string{"create", "--replicas=1"}, at[:4]...)...); err != nil || !strings.Contains(out, "The cluster is ready") {
		t.Fatal(err)
	}
	c := s.client()
	const keys = 200
	for i := range keys {
		if err := c.Set(t.Context(), fmt.Sprint("key:", i), i, 0).Err(); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := s.manage(append([]string{"create"}, at[:4]...)...); err == nil {
		t.Error("a cluster with data becomes another one")
	}
	for _, words := range [][]string{
		{"add", at[4], "--addr=" + first}, {"add", at[5], "--addr=" + first, "--replica-of=" + at[4]}, {"rebalance", first},
		{"remove", at[2], "--addr=" + at[4]}, {"remove", at[0], "--addr=" + at[4]}, {"remove", at[3], "--addr=" + at[4]}, {"remove", at[1], "--addr=" + at[4]},
	} {
		if _, err := s.manage(words...); err != nil {
			t.Fatal(err)
		}
		if words[0] == "remove" {
			if _, err := ask(s.find(words[1]), "GET", "key:1"); err == nil || !strings.HasPrefix(err.Error(), "MOVED ") {
				t.Errorf("a client that still comes to %s gets %v", words[1], err)
			}
		}
	}
	s.known(s.nodes[4:])
	c = s.client()
	for i := range keys {
		if got, err := c.Get(t.Context(), fmt.Sprint("key:", i)).Int(); got != i || err != nil {
			t.Fatalf("key:%d is %d, %v", i, got, err)
		}
	}
	// Those that have left can be a cluster again.
	if _, err := s.manage(append([]string{"create"}, at[:3]...)...); err != nil {
		t.Error(err)
	}
}
