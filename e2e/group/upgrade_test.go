//go:build campaign

// A rolling upgrade of a group from the released program, under writes.

package group

import (
	"context"
	"syscall"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

func TestRollingUpgrade(t *testing.T) {
	for _, c := range []struct {
		mode, persistence string
		arbiterFirst      bool
	}{
		{"async", "--save=3600 1", false}, {"async", "--appendonly=yes", true},
		{"sync", "--save=3600 1", true}, {"sync", "--appendonly=yes", false},
	} {
		t.Run(c.mode+c.persistence, func(t *testing.T) {
			g := &trio{t: t, members: make([]*harness.Server, 3), bin: harness.ReleasedBin(t), more: []string{"--replication-durability=" + c.mode, c.persistence}}
			g.begin(t.TempDir)
			client := g.client()
			w := harness.StartWriter(t, func(value string) error { return client.SAdd(context.Background(), "written", value).Err() })
			w.Await(t)
			g.bin = ""
			upgrade := func(i int) {
				t.Helper()
				id := tell(t, g.members[i], "SENTINEL", "MYID")
				g.members[i].Signal(t, syscall.SIGTERM)
				g.again(i)
				g.members[i].AwaitInfo(t, "group_status", "ok")
				if now := tell(t, g.members[i], "SENTINEL", "MYID"); now != id {
					t.Errorf("member %s has become %s", id, now)
				}
				g.ready()
				w.Await(t)
			}
			if c.arbiterFirst {
				upgrade(2)
			}
			first := g.ready()
			upgrade(first)
			for range 2 { // each program is the other's primary once
				p := g.ready()
				g.switches(p, g.members[p], "FAILOVER")
				w.Await(t)
			}
			upgrade(1 - first)
			if !c.arbiterFirst {
				upgrade(2)
			}

			p := g.ready()
			if c.mode == "async" { // a crash may lose what the replica has not received
				w.Stop()
				harness.CaughtUp(t, g.members[p], g.members[1-p])
			}
			g.members[p].Signal(t, syscall.SIGKILL)
			g.takesWrites(1 - p)
			if c.mode == "sync" {
				w.Await(t)
				w.Stop()
			}
			g.again(p)
			w.Check(t, g.members[g.ready()].Dial(t).Do("SMEMBERS", "written").Strings())
		})
	}
}
