package redis

import (
	"testing"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// becomeReplica makes the server one that has no link to its primary.
func (r *rig) becomeReplica() {
	r.e.repl.Replica.Following.Store(true)
	r.e.alert.Or(command.AlertReplica)
	r.e.updateExpiry()
}

// TestLocalKeysOfAReplicaExpire: only the replica can expire the keys that clients wrote on it.
func TestLocalKeysOfAReplicaExpire(t *testing.T) {
	r := newRig(t, core.Options{})
	c := r.client()
	c.do("set", "theirs", "v", "px", "10")
	r.setting("replica-read-only", "no")
	r.becomeReplica()
	c.do("set", "soon", "v", "px", "10")
	c.do("eval", "redis.call('set', 'script', 'v', 'px', 10)", "0")
	c.do("set", "later", "v", "px", "10000")
	c.do("set", "never", "v")
	c.do("set", "moved", "v", "px", "10")
	c.want(":1\r\n", "copy", "moved", "copied", "db", "1")
	c.want(":1\r\n", "move", "moved", "1")
	r.now.Add(20)
	r.e.repl.LocalKeys.Expire(&r.e.repl)
	c.want(":3\r\n", "dbsize") // the primary's key stays until the primary replicates its deletion
	c.want(":2\r\n", "exists", "soon", "script", "later", "never", "theirs")
	c.do("select", "1")
	c.want(":0\r\n", "dbsize")
	if n := r.e.repl.LocalKeys.Size(); n != 1 {
		t.Errorf("%d keys are looked at again, want 1", n)
	}
}
