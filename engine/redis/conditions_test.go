// Conditions in groups of real members: scripts that do not end, disks that hang or fail, and indexes that rebuild.

package redis

import (
	"bytes"
	"context"
	"io"
	"net"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/vfs"
	"github.com/cachesrv/cachesrv/core/vfs/faults"
	"github.com/cachesrv/cachesrv/e2e/harness"
	"github.com/cachesrv/cachesrv/engine"
)

// faultyServer is a server whose disks can be made to fail.
type faultyServer struct {
	*rig
	t           *testing.T
	address     string
	files, tier *faults.FS
	stop        func()
}

// newFaultyServer starts a server with a disk tier. settings are NAME=value.
func newFaultyServer(t *testing.T, settings ...string) *faultyServer {
	t.Helper()
	must := func(err error) {
		if t.Helper(); err != nil {
			t.Fatal(err)
		}
	}
	port := strconv.Itoa(harness.FreeNodePort(t))
	p := &faultyServer{rig: &rig{t: t}, t: t, address: net.JoinHostPort("127.0.0.1", port), files: faults.New(vfs.OS), tier: faults.New(vfs.OS)}
	plan := config.Plan{Engine: config.Redis}
	for _, s := range append([]string{"BIND=127.0.0.1", "PORT=" + port, "DIR=" + t.TempDir(), "SAVE=", "REPL_DISKLESS_SYNC_DELAY=0", "ENABLE_DEBUG_COMMAND=yes", "BUSY_REPLY_THRESHOLD=100"}, settings...) {
		plan.Env = append(plan.Env, "CACHESRV_"+s)
	}
	var err error
	p.set, err = plan.Load()
	must(err)
	p.store, err = core.Open(core.Options{Shards: 8, MaxMemory: 64 << 20, Policy: "allkeys-lru", Later: true})
	must(err)
	must(p.store.OpenTier(core.TierOptions{Dir: t.TempDir(), Size: 64 << 20, FS: p.tier}))
	p.store.Begin()
	var logged bytes.Buffer
	var logMu sync.Mutex
	p.e, err = New(p.store, p.set, hclog.New(&hclog.LoggerOptions{Output: &logged, Mutex: &logMu}))
	must(err)
	p.e.SetFiles(p.files)
	server, err := engine.NewServer(p.store, p.e, engine.Options{Threads: 1})
	must(err)
	p.e.Attach(server)
	must(server.Listen("tcp", p.address, 0))
	served, loaded := make(chan error, 1), make(chan error, 1)
	go func() { served <- server.Serve() }()
	p.stop = sync.OnceFunc(func() {
		p.e.scripts.killAll()
		ctx, cancel := context.WithTimeout(context.Background(), longestWait)
		defer cancel()
		must(server.Shutdown(ctx))
		<-served
		p.e.Close()
		p.store.Close()
	})
	t.Cleanup(func() {
		if p.stop(); t.Failed() {
			logMu.Lock()
			defer logMu.Unlock()
			t.Logf("log of %s:\n%s", p.address, &logged)
		}
	})
	p.e.Load(func(err error) { loaded <- err })
	must(receive(t, "the end of loading", loaded))
	p.await("health_ready", "1")
	return p
}

// newFaultyGroup starts a group, and returns when all replicas are in sync with the first member.
func newFaultyGroup(t *testing.T, size int, settings ...string) []*faultyServer {
	t.Helper()
	settings = append(settings, "GROUP=g")
	g := []*faultyServer{newFaultyServer(t, settings...)}
	for len(g) < size {
		g = append(g, newFaultyServer(t, append(settings, "GROUP_JOIN="+g[0].address)...))
	}
	g[0].await("group_heirs", strconv.Itoa(size-1))
	return g
}

// ask returns the first line of the reply, on a new connection.
func (p *faultyServer) ask(words ...string) string {
	p.t.Helper()
	c := &trial{t: p.t, address: p.address}
	reply := c.ask(words...)
	if c.c != nil {
		c.c.Close()
	}
	return reply
}

func (p *faultyServer) want(prefix string, words ...string) {
	p.t.Helper()
	if got := p.ask(words...); !strings.HasPrefix(got, prefix) {
		p.t.Fatalf("%q: got %q, want %q", words, got, prefix)
	}
}

// write repeats a write that is refused: on a busy machine a lease may lapse for a moment.
func (p *faultyServer) write(words ...string) {
	p.t.Helper()
	eventually(p.t, "a write is accepted", func() bool { return p.ask(words...) == "+OK" })
}

// field returns a field of INFO without entering the store.
func (p *faultyServer) field(name string) string {
	_, rest, _ := strings.Cut(p.e.info(nil, [][]byte{[]byte("replication"), []byte("stats")}), "\n"+name+":")
	value, _, _ := strings.Cut(rest, "\r")
	return value
}

func (p *faultyServer) await(name, want string) {
	p.t.Helper()
	eventually(p.t, name+" is "+want, func() bool { return p.field(name) == want })
}

func (p *faultyServer) awaitCondition(name string) {
	p.t.Helper()
	eventually(p.t, "the condition "+name, func() bool { return strings.Contains(p.field("health_conditions"), name) })
}

func (p *faultyServer) catchUp(primary *faultyServer) {
	p.t.Helper()
	end := primary.e.repl.Changes.End()
	eventually(p.t, "the replica has caught up", func() bool { return p.e.repl.Changes.End() >= end })
}

// send sends requests, and returns their connection.
func (p *faultyServer) send(requests ...string) *wire {
	w := dial(p.t, p.address)
	if _, err := io.WriteString(w, strings.Join(requests, "")); err != nil {
		p.t.Fatal(err)
	}
	return w
}

// coldKeys writes keys, and waits until they are on the replicas and their values on every disk.
func coldKeys(g []*faultyServer, keys ...string) {
	for _, key := range keys {
		g[0].write("SET", key, "value")
	}
	for _, p := range g {
		p.catchUp(g[0])
		p.want(":", "DEBUG", "DEMOTE")
	}
}

// hang makes calls of a kind wait until the returned function is called, or the test ends.
func hang(t *testing.T, disk *faults.FS, op faults.Op, name string) (resume func()) {
	shut, open := latch(t)
	disk.Add(&faults.Rule{Op: op, Name: name, Wait: func() { <-shut }})
	return open
}

const endless = "redis.call('SET', KEYS[1] or 'half', 1) redis.call('APPEND', KEYS[1] or 'half', 2) while true do end"

// expectReplaced checks that the second member has taken over from a first that was stuck in a write to "half".
func expectReplaced(g []*faultyServer, stuck *wire) {
	t := g[0].t
	t.Helper()
	g[1].await("role", "master")
	g[1].write("SET", "after", "1")
	if replies, _ := io.ReadAll(stuck.r); len(bytes.Trim(replies, "+OKQUED\r\n")) > 0 { // a reset ends it too
		t.Errorf("the former primary replies %q", replies)
	}
	g[0].await("role", "slave")
	g[0].await("health_conditions", "none")
	g[0].catchUp(g[1])
	for _, p := range g {
		eventually(t, "reads are served", func() bool { return p.ask("EXISTS", "before", "after") == ":2" })
		p.want(":0", "EXISTS", "half")
	}
}

func TestStuckPrimaryFailsOver(t *testing.T) {
	for name, c := range map[string]struct {
		settings []string
		requests []string
	}{
		"script":        {nil, []string{request("EVAL", endless, "0")}},
		"declared keys": {[]string{"REPLICATION_DURABILITY=sync"}, []string{request("EVAL", "redis.call('SET', KEYS[1], 1) while true do end", "1", "half")}},
		"transaction":   {[]string{"APPENDONLY=yes"}, []string{request("MULTI"), request("SET", "half", "0"), request("FCALL", "f", "0"), request("EXEC")}},
	} {
		t.Run(name, func(t *testing.T) {
			g := newFaultyGroup(t, 2, c.settings...)
			g[0].write("SET", "before", "1")
			g[0].want("$", "FUNCTION", "LOAD", "#!lua name=l\nredis.register_function('f', function() redis.call('SET', 'half', 1) while true do end end)")
			g[0].want("+OK", "CONFIG", "SET", "failover-stall-timeout", "300")
			expectReplaced(g, g[0].send(c.requests...))
			if n := g[1].field("sync_full"); n != "1" {
				t.Errorf("%s full syncs from the new primary", n)
			}
		})
	}
}

// TestUnrecordedWriteIsNotAcknowledged: SHUTDOWN aborts scripts without waiting for the writes that are running.
func TestUnrecordedWriteIsNotAcknowledged(t *testing.T) {
	p := newFaultyServer(t, "APPENDONLY=yes", "APPENDFSYNC=always")
	stuck := p.send(request("EVAL", endless, "0"))
	eventually(t, "the script is running", func() bool { return p.e.scripts.longest() > 0 })
	p.e.repl.AbortScripts(0)
	eventually(t, "the script has ended", func() bool { return p.e.scripts.longest() == 0 })
	for _, w := range []*wire{p.send(request("SET", "k", "v")), stuck} {
		if reply, err := w.r.ReadString('\n'); err == nil {
			t.Errorf("a write that is not in the append-only file gets the reply %q", reply)
		}
	}
}

// TestStuckPrimaryFailsOverOnRequest also has a replica that may not be promoted at first.
func TestStuckPrimaryFailsOverOnRequest(t *testing.T) {
	g := newFaultyGroup(t, 2, "FAILOVER_STALL_TIMEOUT=0", "REPLICA_PRIORITY=0")
	g[0].write("SET", "before", "1")
	stuck := g[0].send(request("EVAL", endless, "0"))
	g[0].await("group_status", "fault")
	if got := g[0].e.NotReady(); !strings.HasPrefix(got, "fault: a ") || g[0].field("health_step_down") != "0" {
		t.Errorf("not ready: %q, step down: %s", got, g[0].field("health_step_down"))
	}
	g[0].want("-NOGOODSLAVE", "FAILOVER")
	g[1].want("-NOGOODSLAVE", "SENTINEL", "FAILOVER", "g")
	g[1].want("+OK", "CONFIG", "SET", "replica-priority", "1")
	eventually(t, "the request is accepted", func() bool { return g[1].ask("SENTINEL", "FAILOVER", "g") == "+OK" })
	expectReplaced(g, stuck)
}

// TestStuckPrimaryWithoutAGroup is replaced as the service does it.
func TestStuckPrimaryWithoutAGroup(t *testing.T) {
	g := []*faultyServer{newFaultyServer(t, "FAILOVER_STALL_TIMEOUT=200"), nil}
	g[1] = newFaultyServer(t, "REPLICAOF="+strings.Replace(g[0].address, ":", " ", 1))
	g[0].write("SET", "before", "1")
	g[1].await("master_link_status", "up")
	stuck := g[0].send(request("EVAL", endless, "0"))
	g[0].await("health_step_down", "1")
	if g[0].e.NotReady() == "" {
		t.Error("it is ready")
	}
	host, port, _ := net.SplitHostPort(g[1].address)
	eventually(t, "the script is overdue", func() bool { return strings.HasPrefix(g[0].ask("GET", "k"), "-BUSY") })
	g[0].want("-BUSY", "FAILOVER")
	g[0].want("-BUSY", "REPLICAOF", host, port)
	g[0].want("+OK", "CONFIG", "SET", "lease-file", "/dev/null")
	g[1].catchUp(g[0])
	g[1].want("+OK", "REPLICAOF", "NO", "ONE")
	g[0].want("+OK", "REPLICAOF", host, port)
	expectReplaced(g, stuck)
}

func TestPrimaryWithABadDiskFailsOver(t *testing.T) {
	for name, harm := range map[string]func(t *testing.T, p *faultyServer) (mend func()){
		"the AOF hangs": func(t *testing.T, p *faultyServer) func() {
			defer p.send(request("SET", "late", "1"))
			return hang(t, p.files, faults.Sync, "*.incr.aof")
		},
		"the AOF fails": func(_ *testing.T, p *faultyServer) func() {
			full := faults.Full(0)
			p.files.Add(full)
			p.send(request("SET", "late", "1"))
			return func() { p.files.Drop(full) }
		},
		"the tier hangs": func(t *testing.T, p *faultyServer) func() {
			defer p.send(request("GET", "before"))
			return hang(t, p.tier, faults.Read, "")
		},
		"a shard stays locked": func(t *testing.T, p *faultyServer) func() {
			tx := p.store.NewTx()
			tx.Enter()
			tx.Lock1(p.store.Key([]byte("before")))
			release := sync.OnceFunc(tx.Abandon)
			t.Cleanup(release)
			return release
		},
	} {
		t.Run(name, func(t *testing.T) {
			g := newFaultyGroup(t, 2, "APPENDONLY=yes", "APPENDFSYNC=always")
			coldKeys(g, "before")
			g[0].want("+OK", "CONFIG", "SET", "failover-stall-timeout", "500")
			mend := harm(t, g[0])
			g[1].await("role", "master")
			g[1].write("SET", "after", "1")
			g[1].want(":1", "EXISTS", "before")
			if g[0].field("group_takes_writes") != "0" {
				t.Error("both accept writes")
			}
			mend()
			g[0].await("role", "slave")
			g[0].await("health_conditions", "none")
			eventually(t, "the former primary follows", func() bool { return g[0].ask("EXISTS", "before", "after") == ":2" })
		})
	}
}

func TestUnreadableTierOfAPrimaryDeletesNothing(t *testing.T) {
	g := newFaultyGroup(t, 2)
	coldKeys(g, "a", "b")
	broken := &faults.Rule{Op: faults.Read, Err: syscall.EIO}
	g[0].tier.Add(broken)
	g[0].want("-IOERR", "GET", "a")
	g[1].await("role", "master")
	g[1].want(":2", "EXISTS", "a", "b")
	g[1].await("sync_full", "1")
	g[0].tier.Drop(broken)
	g[0].await("health_conditions", "none")
	g[0].want("$5", "GET", "a")
}

// TestImpairedReplicaLosesTheElection gives the impaired replica the better priority.
func TestImpairedReplicaLosesTheElection(t *testing.T) {
	for condition, harm := range map[string]func(g []*faultyServer){
		"tier-unreadable": func(g []*faultyServer) {
			g[1].tier.Add(&faults.Rule{Op: faults.Read, Err: syscall.EIO})
			g[1].want("+OK", "CONFIG", "SET", "masterauth", "wrong", "masteruser", "nobody") // prevents the repair
			g[1].want("-IOERR", "GET", "a")
		},
		"over-memory": func(g []*faultyServer) {
			g[1].tier.Add(faults.Full(0))
			for i := range 6 {
				g[0].write("SET", strconv.Itoa(i), strings.Repeat("x", 1<<20))
			}
			g[1].catchUp(g[0])
			g[1].store.SetMaxMemory(1 << 20)
		},
	} {
		t.Run(condition, func(t *testing.T) {
			g := newFaultyGroup(t, 3)
			g[1].want("+OK", "CONFIG", "SET", "replica-priority", "1")
			coldKeys(g, "a", "b")
			harm(g)
			g[1].awaitCondition(condition)
			if status, election := g[1].field("group_status"), g[1].field("health_election"); status != "fault" || election != "last" {
				t.Errorf("group_status %s, health_election %s", status, election)
			}
			g[2].catchUp(g[0])
			eventually(t, "every member votes", func() bool { return g[1].field("group_voters") == "3" && g[2].field("group_voters") == "3" })
			g[0].stop()
			g[2].await("role", "master")
			g[2].want(":2", "EXISTS", "a", "b")
		})
	}
}

func TestNotReadyWhileIndexesRebuild(t *testing.T) {
	g := newFaultyGroup(t, 3)
	g[0].write("FT.CREATE", "i", "SCHEMA", "t", "TEXT")
	g[0].write("HMSET", "doc", "t", "word")
	g[0].write("SWAPDB", "0", "1")
	g[1].catchUp(g[0])
	// A rebuild that waits for the value of its only key stands for a long one.
	g[1].want(":1", "DEBUG", "DEMOTE")
	resume := hang(t, g[1].tier, faults.Read, "")
	g[0].write("SWAPDB", "0", "1")
	g[1].await("group_status", "indexing")
	if ready, election := g[1].field("health_ready"), g[1].field("health_election"); ready != "0" || election != "later" {
		t.Errorf("health_ready %s, health_election %s", ready, election)
	}
	g[0].want("+OK", "FAILOVER")
	g[2].await("role", "master")
	resume()
	g[1].await("health_conditions", "none")
}

// TestScriptOnAReplica: it causes no failover, and does not prevent one.
func TestScriptOnAReplica(t *testing.T) {
	g := newFaultyGroup(t, 3)
	g[2].want("+OK", "CONFIG", "SET", "replica-priority", "0")
	g[1].want("+OK", "CONFIG", "SET", "failover-stall-timeout", "200")
	eventually(t, "every member votes", func() bool { return g[1].field("group_voters") == "3" && g[2].field("group_voters") == "3" })
	term := g[0].field("group_term")
	stuck := g[1].send(request("EVAL_RO", "while true do end", "0"))
	g[1].await("health_election", "never")
	g[0].await("group_heirs", "1")
	if g[0].field("group_term") != term || g[1].field("health_step_down") != "0" {
		t.Error("the primary has changed, or the replica wants to step down")
	}
	g[0].stop()
	stuck.expect("-ERR")
	g[1].await("role", "master")
}
