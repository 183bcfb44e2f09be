// Store observers see every change that the Memcached engine makes: a shadow copy must stay equal to the store.

//go:build linux

package memcached

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/internal/shadow"
)

func (r *rig) attachShadow() *shadow.Copy {
	return shadow.Attach(r.t, r.store, func(_ *core.Tx, it core.Item) string {
		return fmt.Sprintf("%d %s", it.Flags(), it.Value())
	})
}

// observedWrites are requests in which K stands for a key.
var observedWrites = []string{
	"set K 5 0 1\r\n9", "set K 0 2 2\r\n10", "add K 1 0 1\r\n7", "replace K 2 100 3\r\nabc", "append K 0 0 1\r\n1",
	"prepend K 0 0 1\r\n2", "cas K 3 0 1 40\r\n4", "incr K 95", "decr K 3", "touch K 3", "touch K -1", "gat 0 K",
	"gats 2 K", "get K", "gets K", "delete K", "ms K 1 T2 F7 c\r\n5", "ms K 1 MA N5\r\n6", "ms K 1 MP\r\n1",
	"ms K 1 I C1\r\n3", "mg K v c T5", "mg K N3", "md K", "md K I T2", "md K x", "ma K N0 J9 T4", "ma K MD D2 c",
}

func randomWrites(c *client, rnd *rand.Rand, n int) {
	for range n {
		c.r.tick(int64(rnd.IntN(100)))
		c.r.awaitStore()
		c.send(strings.Replace(observedWrites[rnd.IntN(len(observedWrites))], "K", fmt.Sprint("k", rnd.IntN(8)), 1) + "\r\n")
	}
}

func TestObserversSeeTranscripts(t *testing.T) {
	r := newRig(t)
	s := r.attachShadow()
	for _, script := range readScripts(t) {
		r.client().send(script.in)
		s.Compare("after " + script.name)
	}
}

func TestObserversFollowRandomCommands(t *testing.T) {
	file := filepath.Join(t.TempDir(), "memory")
	r := openWarm(t, file, 1_800_000_000_000)
	s, c, rnd := r.attachShadow(), r.client(), rand.New(rand.NewPCG(1, 30))
	for round := range 40 {
		if round%10 == 5 {
			c.send("flush_all\r\n")
		}
		randomWrites(c, rnd, 50)
		s.Compare(fmt.Sprint("in round ", round))
	}
	if err := r.store.SetPolicy("allkeys-lru"); err != nil {
		t.Fatal(err)
	}
	r.store.SetMaxMemory(r.store.Memory().Used + 100_000)
	for i := range 40 {
		c.send(fmt.Sprintf("set filler%d 0 0 10000\r\n%s\r\n", i, strings.Repeat("x", 10000)))
	}
	keys := s.Compare("after eviction")
	if s.Count(core.CauseExpiry) == 0 || s.Count(core.CauseEviction) == 0 {
		t.Errorf("%d expiries, %d evictions", s.Count(core.CauseExpiry), s.Count(core.CauseEviction))
	}
	s = r.restart(file, 0).attachShadow()
	if s.Compare("after a warm restart") != keys || s.Count(core.CauseLoad) != keys {
		t.Errorf("%d of %d keys were loaded", s.Count(core.CauseLoad), keys)
	}
}

// serveLoopback attaches a server to the rig's engine and returns its port.
func (r *rig) serveLoopback() string {
	r.t.Helper()
	server, err := engine.NewServer(r.store, r.e, engine.Options{Threads: 1, Log: hclog.NewNullLogger()})
	if err != nil {
		r.t.Fatal(err)
	}
	r.e.Attach(server)
	if err := server.Listen("tcp", "127.0.0.1:0", 0); err != nil {
		r.t.Fatal(err)
	}
	done := make(chan error, 1)
	go func() { done <- server.Serve() }()
	r.t.Cleanup(func() {
		server.Shutdown(context.Background())
		<-done
	})
	_, port, _ := net.SplitHostPort(server.Addrs()[0].String())
	return port
}

func TestObserversOnAReplica(t *testing.T) {
	primary, replica := newRig(t), newRig(t)
	primary.w.Serial = 64 // per-worker state must not be shared with the threads of the server below
	s, c, rnd := replica.attachShadow(), primary.client(), rand.New(rand.NewPCG(2, 30))
	replica.client().send("set stale 0 0 1\r\nx\r\n")
	c.send("set first 0 0 1\r\nx\r\nset second 0 0 1\r\nx\r\n")
	replica.serveLoopback()
	replica.e.follow("127.0.0.1", primary.serveLoopback(), false)
	link := replica.e.replica.Load()
	awaitSync := func() {
		for end := time.Now().Add(time.Minute); !link.up.Load() || link.log.End() != primary.e.replicas.log.End(); {
			if time.Now().After(end) {
				t.Fatal("the replica is not in sync")
			}
			time.Sleep(time.Millisecond)
		}
	}
	awaitSync()
	if keys := s.Compare("after the full sync"); keys != 2 || s.Count(core.CauseLoad) != 2 {
		t.Errorf("%d keys, %d loaded", keys, s.Count(core.CauseLoad))
	}
	randomWrites(c, rnd, 500)
	awaitSync()
	s.Compare("after the replication stream")
	if s.Count(core.CauseReplication) == 0 || s.Count(core.CauseWrite) != 1 {
		t.Errorf("%d replicated changes, %d writes", s.Count(core.CauseReplication), s.Count(core.CauseWrite))
	}
}
