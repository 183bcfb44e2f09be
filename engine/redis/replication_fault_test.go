package redis

import (
	"context"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/redis/persistence"
)

func TestReplicaThatCannotApplyAWriteStops(t *testing.T) {
	for name, commands := range map[string][][]string{
		"unknown":                  {{"NOSUCH.SET", "k", "secret"}},
		"failing":                  {{"LPUSH", "k", "secret"}},
		"unknown in a transaction": {{"MULTI"}, {"SET", "a", "1"}, {"NOSUCH.SET", "k", "secret"}, {"EXEC"}},
		"failing in a transaction": {{"MULTI"}, {"SET", "a", "1"}, {"LPUSH", "k", "secret"}, {"EXEC"}},
	} {
		t.Run(name, func(t *testing.T) {
			primary, replica := newReplNode(t), newReplNode(t)
			primary.setting("repl-ping-replica-period", "3600")
			replica.manage(true)
			replica.follow(primary)
			replica.awaitSync(primary)
			primary.c.want("+OK\r\n", "set", "k", "v")
			replica.awaitSync(primary)

			if err := primary.e.data.Await(context.Background(), persistence.CopyJob); err != nil { // holds back the repair
				t.Fatal(err)
			}
			var stream []byte
			for _, words := range commands {
				stream = changelog.AppendText(stream, words...)
			}
			primary.e.repl.Changes.Raw(stream, 0, nil)
			bad := primary.e.repl.Changes.End()
			primary.c.want("+OK\r\n", "set", "later", "v")
			eventually(t, "the fault is reported", func() bool { return replica.e.repl.Replica.Fault() != "" })

			reason := replica.field("slave_repl_fault_reason")
			if !strings.Contains(reason, "cannot apply a write") || strings.Contains(reason, "secret") || replica.field("slave_priority") != "0" ||
				replica.field("master_link_status") != "down" || replica.e.repl.Group.Place().Follows {
				t.Errorf("INFO: %s", replica.c.do("info", "replication"))
			}
			if at, acks := replica.e.repl.Changes.End(), primary.e.acks(bad, false); at >= bad || acks.replicas != 0 {
				t.Errorf("the replica is at %d, the write ends at %d, %d replicas have acknowledged it", at, bad, acks.replicas)
			}
			replica.c.want("$-1\r\n", "get", "later")

			primary.e.data.Finish()
			replica.awaitSync(primary)
			replica.c.want(bulk("v"), "get", "later")
			replica.c.want("$-1\r\n", "get", "a")
			if replica.e.repl.Replica.Fault() != "" || len(replica.copies()) > 0 {
				t.Errorf("after the full sync: copies %q, INFO: %s", replica.copies(), replica.c.do("info", "replication"))
			}
		})
	}
}
