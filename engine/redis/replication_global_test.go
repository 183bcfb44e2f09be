package redis

import (
	"bytes"
	"io"
	"net"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/vfs/faults"
	"github.com/cachesrv/cachesrv/engine/redis/internal/replication"
)

var readOnlyReply = "-" + replication.ErrReadOnly.Error() + "\r\n"

// newMember returns a server of a region that has taken its first role.
func newMember(t *testing.T, region, role string) *replNode {
	n := newReplNode(t)
	if err := n.e.repl.StartRole(); err != nil {
		t.Fatal(err)
	}
	n.setting("global-region", region)
	n.become(role, 1, nil)
	return n
}

// become changes the role of the server's region, and waits until that is in effect. upstream may be nil.
func (n *replNode) become(role string, epoch int, upstream *replNode) {
	n.t.Helper()
	address := ""
	if upstream != nil {
		address = "127.0.0.1 " + upstream.port
	}
	n.setting("global-epoch", strconv.Itoa(epoch))
	n.setting("global-upstream", address)
	n.setting("global-role", role)
	eventually(n.t, "the role is applied", func() bool {
		return n.field("global_role") == role && n.field("global_upstream") == strings.Replace(address, " ", ":", 1) &&
			(role == "none" || n.field("global_epoch") == strconv.Itoa(epoch))
	})
}

func (n *replNode) awaitUpstream(upstream *replNode) {
	n.t.Helper()
	eventually(n.t, "the head has the stream of its upstream", func() bool {
		return n.field("global_link_status") == "up" && n.field("master_replid") == upstream.field("master_replid") &&
			n.e.repl.Changes.End() == upstream.e.repl.Changes.End()
	})
}

func (n *replNode) awaitLinkError(text string) {
	n.t.Helper()
	eventually(n.t, "the link reports: "+text, func() bool { return strings.Contains(n.field("global_link_error"), text) })
}

func (n *replNode) wantFullSyncs(want int64) {
	n.t.Helper()
	if got := n.e.repl.Primary.Stats.Full.Load(); got != want {
		n.t.Errorf("it has served %d full syncs, want %d", got, want)
	}
}

// twoRegions returns the primaries of two regions, which have the key k.
func twoRegions(t *testing.T) (east, west *replNode) {
	east, west = newMember(t, "east", "primary"), newMember(t, "west", "secondary")
	east.c.want("+OK\r\n", "set", "k", "replicated")
	west.become("secondary", 1, east)
	west.awaitUpstream(east)
	return east, west
}

// addReplica returns a local replica that is in sync.
func (n *replNode) addReplica(t *testing.T) *replNode {
	replica := newMember(t, n.set.Get("global-region"), n.set.Get("global-role"))
	replica.follow(n)
	replica.awaitSync(n)
	return replica
}

func TestSecondaryIsAReadOnlyPrimaryAndNoReplica(t *testing.T) {
	east, west := twoRegions(t)
	west.c.want(bulk("replicated"), "get", "k")
	west.c.want(readOnlyReply, "set", "k", "v")
	west.c.want("+OK\r\n", "replicaof", "no", "one")
	west.c.want(readOnlyReply, "set", "k", "v")
	if role, replicas := west.field("role"), east.field("connected_slaves"); role != "master" || replicas != "0" {
		t.Errorf("the head is a %s, and its upstream has %s replicas", role, replicas)
	}
	if n := east.e.repl.Primary.CountAcks(0, false); n != 0 {
		t.Errorf("WAIT counts %d replicas", n)
	}
	east.c.want("-ERR FAILOVER requires connected replicas.\r\n", "failover")

	listener := dial(t, "127.0.0.1:"+west.port)
	listener.expect("*3\r\n"+bulk("subscribe")+bulk("news")+":1\r\n", "subscribe", "news")
	east.c.want(":0\r\n", "publish", "news", "hello")
	listener.expect("*3\r\n" + bulk("message") + bulk("news") + bulk("hello"))

	west.become("none", 0, nil)
	west.c.want("+OK\r\n", "set", "k", "independent")
}

func TestReadOnlyRegionIgnoresSettingsAboutWrites(t *testing.T) {
	east, west := twoRegions(t)
	west.setting("replica-read-only", "no")
	west.setting("min-replicas-to-write", "1")
	east.c.want("+OK\r\n", "set", "k", "new")
	west.awaitUpstream(east)
	east.setting("replica-read-only", "no")
	east.become("fenced", 1, nil)
	for _, n := range []*replNode{east, west} {
		n.c.want(readOnlyReply, "set", "k", "local")
		for _, script := range []string{"", "#!lua\n"} {
			if got := n.c.do("eval", script+"return redis.call('del', 'k')", "0"); !strings.HasPrefix(got, "-READONLY") {
				t.Errorf("a script that begins with %q returns %q", script, got)
			}
		}
		n.c.want(bulk("new"), "get", "k")
	}
}

// A replica that syncs from a head must continue in the database that the upstream has selected.
func TestReplicaOfAHeadKeepsTheStreamsDatabase(t *testing.T) {
	east, west := twoRegions(t)
	east.c.want("+OK\r\n", "select", "3")
	east.c.want("+OK\r\n", "set", "a", "1")
	west.awaitUpstream(east)
	replica := west.addReplica(t)
	east.c.want("+OK\r\n", "set", "b", "2")
	west.awaitUpstream(east)
	replica.awaitSync(west)
	replica.c.want("+OK\r\n", "select", "3")
	replica.c.want(":2\r\n", "dbsize")
}

func TestPlannedFailoverBetweenRegions(t *testing.T) {
	east, west := twoRegions(t)
	eastReplica, westReplica := east.addReplica(t), west.addReplica(t)
	east.c.want("+OK\r\n", "set", "short", "v", "px", "10")
	east.become("fenced", 1, nil)
	final := east.e.repl.Changes.End()
	east.now.Add(1000)
	east.c.want("$-1\r\n", "get", "short")
	east.c.want(readOnlyReply, "set", "k", "late")
	east.c.want(":0\r\n", "publish", "news", "hello")
	west.awaitUpstream(east)
	if end := east.e.repl.Changes.End(); end != final {
		t.Fatalf("the stream has grown from %d to %d after the fence", final, end)
	}

	westReplica.become("primary", 2, nil)
	west.become("primary", 2, nil)
	west.c.want("+OK\r\n", "set", "k", "new")
	eastReplica.become("secondary", 2, west)
	east.become("secondary", 2, west)
	east.awaitUpstream(west)
	eastReplica.awaitSync(east)
	eastReplica.c.want(bulk("new"), "get", "k")
	east.wantFullSyncs(2) // its replica and the other region, at the start
	west.wantFullSyncs(1)
	if copies := east.copies(); len(copies) > 0 {
		t.Errorf("copies: %q", copies)
	}
}

func TestForcedFailoverBetweenRegionsSavesACopy(t *testing.T) {
	east, west := twoRegions(t)
	west.become("primary", 2, nil)
	east.c.want("+OK\r\n", "set", "k", "unreplicated")
	west.c.want("+OK\r\n", "flushall") // an empty upstream with a common history is no accident
	west.become("fenced", 2, nil)
	west.become("primary", 2, nil) // even if INFO no longer shows that history
	full := faults.Full(0)
	east.disk.Add(full)
	east.become("secondary", 2, west)
	east.awaitLinkError("saving a copy failed")
	east.c.want(bulk("unreplicated"), "get", "k")
	east.c.want(readOnlyReply, "set", "k", "late")

	east.disk.Drop(full)
	east.awaitUpstream(west)
	east.c.want(":0\r\n", "dbsize")
	if got := valueIn(t, east.field("global_discarded_file"), "k"); got != bulk("unreplicated") {
		t.Errorf("the copy has %q", got)
	}
}

func TestSecondaryRefusesAnUnsafeUpstream(t *testing.T) {
	east, west := twoRegions(t)
	west.become("secondary", 2, east)
	west.awaitLinkError("epoch 1")
	west.become("secondary", 1, newMember(t, "south", "secondary"))
	west.awaitLinkError("not in the primary region")
	west.become("secondary", 1, newMember(t, "east", "primary"))
	west.awaitLinkError("as if it had lost its data")
	west.c.want(bulk("replicated"), "get", "k")
}

// withoutSnapshots returns a stand-in for n that closes each connection in the header of a snapshot.
func (n *replNode) withoutSnapshots(t *testing.T) *replNode {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	relay := func(client net.Conn) {
		defer client.Close()
		server, err := net.Dial("tcp", "127.0.0.1:"+n.port)
		if err != nil {
			return
		}
		go func() {
			_, _ = io.Copy(server, client)
			server.Close()
		}()
		var seen []byte
		for b := make([]byte, 1); !bytes.HasSuffix(seen, []byte("redis-ver")); seen = append(seen, b[0]) {
			if _, err := io.ReadFull(server, b); err != nil {
				return
			}
			client.Write(b)
		}
	}
	go func() {
		for client, err := l.Accept(); err == nil; client, err = l.Accept() {
			go relay(client)
		}
	}()
	return &replNode{port: strconv.Itoa(l.Addr().(*net.TCPAddr).Port)}
}

func TestHeadThatLostItsDataServesNoReplica(t *testing.T) {
	east := newMember(t, "east", "primary")
	east.c.want("+OK\r\n", "set", "k", "v")
	west := newReplNodeWith(t, core.Options{Databases: 1025}) // too many to keep the old data during a full sync
	if err := west.e.repl.StartRole(); err != nil {
		t.Fatal(err)
	}
	west.setting("global-region", "west")
	west.become("secondary", 1, east.withoutSnapshots(t))
	west.awaitLinkError("discarded for a full sync that failed")
	west.become("secondary", 1, nil)
	dial(t, "127.0.0.1:"+west.port).expect("-NOMASTERLINK", "psync", "?", "-1")
	west.become("secondary", 1, east)
	west.awaitUpstream(east)
	west.addReplica(t).c.want(bulk("v"), "get", "k")
}

func TestLocalFailoversResumeTheLink(t *testing.T) {
	east, west := twoRegions(t)
	eastReplica, westReplica := east.addReplica(t), west.addReplica(t)
	westReplica.become("secondary", 1, east)
	west.c.want("+OK\r\n", "failover")
	westReplica.awaitUpstream(east)
	west.awaitSync(westReplica)
	westReplica.c.want(readOnlyReply, "set", "k", "v")

	// While the local replica stalls, a failover would lose the write, so the other region must not get it. The delay is
	// limited to a second after the first byte that the replica lacks.
	began := time.Now()
	east.c.want("+OK\r\n", "set", "k", "replicated")
	written := east.e.repl.Changes.End()
	eventually(t, "the replica has acknowledged", func() bool { return east.e.repl.Primary.CountAcks(written, false) == 1 })
	eastReplica.e.repl.Replica.Step.Lock()
	east.c.want("+OK\r\n", "set", "k", "at risk")
	time.Sleep(50 * time.Millisecond)
	if got := westReplica.c.do("get", "k"); got != bulk("replicated") && time.Since(began) < time.Second/2 {
		t.Errorf("the other region has %q before the local replica", got)
	}
	eastReplica.e.repl.Replica.Step.Unlock()
	westReplica.awaitUpstream(east)
	eastReplica.awaitSync(east)

	westReplica.become("secondary", 1, eastReplica)
	eastReplica.c.want("+OK\r\n", "replicaof", "no", "one")
	eastReplica.c.want("+OK\r\n", "set", "k", "new")
	westReplica.awaitUpstream(eastReplica)
	west.awaitSync(westReplica)
	west.c.want(bulk("new"), "get", "k")
	eastReplica.wantFullSyncs(0)
	westReplica.wantFullSyncs(0)
	east.wantFullSyncs(2)
}

// A former head may be ahead of the new one, which will get the same bytes from the upstream.
func TestReplicaWaitsForAHeadThatIsBehind(t *testing.T) {
	east, west := twoRegions(t)
	next := west.addReplica(t)
	next.c.want("+OK\r\n", "replicaof", "no", "one")
	east.c.want("+OK\r\n", "set", "k", "new")
	west.awaitUpstream(east)
	west.become("secondary", 1, nil)
	eventually(t, "the link has ended", func() bool { return west.e.repl.Primary.Stats.Received.Load() > 0 })
	received := west.e.repl.Primary.Stats.Received.Load()
	west.follow(next)
	eventually(t, "the replica has tried", func() bool { return west.e.repl.Primary.Stats.Received.Load() > received })
	next.become("secondary", 1, east)
	next.awaitUpstream(east)
	west.awaitSync(next)
	next.wantFullSyncs(0)
}

func TestLagOfASecondary(t *testing.T) {
	east, west := twoRegions(t)
	lag := func() int {
		ms, _ := strconv.Atoi(west.field("global_lag_ms"))
		return ms
	}
	west.e.repl.Replica.Step.Lock()
	east.c.want("+OK\r\n", "set", "k", "new")
	eventually(t, "the lag grows while the stream is not applied", func() bool { return lag() >= 100 })
	west.e.repl.Replica.Step.Unlock()
	eventually(t, "there is no lag while the upstream is idle", func() bool { return lag() == 0 })
}

func TestReplconfGlobalRejectsBadInput(t *testing.T) {
	east := newMember(t, "east", "primary")
	for _, text := range []string{"", "{}", "[1]", `{"Region":"` + strings.Repeat("x", 100) + `"}`,
		`{"Region":"west","Slots":[{"Last":16383},{"Last":16383}]}`, `{"Region":"west","Slots":[{"Last":16384}]}`,
		`{"Region":"west","ID":"` + strings.Repeat("x", 256<<10) + `"}`} {
		east.c.want("-ERR invalid argument of REPLCONF GLOBAL\r\n", "replconf", "global", text)
	}
}
