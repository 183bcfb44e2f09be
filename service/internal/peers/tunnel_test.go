//go:build linux

// Tunnels: where they lead, who gets one, and when they are closed.

package peers

import (
	"bufio"
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/records"
)

// echoNode returns a connection to a node that sends its name, and then whatever it receives.
func echoNode(_, id string) (net.Conn, error) {
	near, far := net.Pipe()
	go func() {
		defer far.Close()
		fmt.Fprintln(far, id)
		_, _ = io.Copy(far, far)
	}()
	return near, nil
}

// tunnelTest has the datastore ldgnf-shop with two shards, whose secondary is in eu.
type tunnelTest struct {
	*testing.T
	us, eu *testRegion
}

func newTunnelTest(t *testing.T) *tunnelTest {
	us, eu := pairedRegions(t)
	primary := &records.Cache{ID: "shop", Group: true}
	secondary := &records.Cache{ID: "copy", Group: true, Membership: &records.Membership{Datastore: "ldgnf-shop", Role: records.MemberSecondary, Upstream: us.Region}}
	for i, id := range []string{"0001", "0002"} {
		primary.Shards = append(primary.Shards, &records.Shard{ID: id, Primary: id + "-a", Nodes: []*records.Node{{ID: id + "-a"}, {ID: id + "-b"}}})
		// The cache's port is 0, so the system chooses one.
		secondary.Shards = append(secondary.Shards, &records.Shard{ID: id, Nodes: []*records.Node{{Address: "127.0.0.1"}}, Upstream: records.UpstreamLink{Address: fmt.Sprint("127.0.0.", i+1)}})
	}
	check(t, us.Records.Groups().Put(primary.ID, primary))
	check(t, us.Records.Globals().Put("uid", &records.GlobalDatastore{GlobalDocument: records.GlobalDocument{
		ID: "ldgnf-shop", Members: []records.GlobalMember{{Region: eu.Region, Group: "copy"}, {Region: us.Region, Group: "shop"}},
	}}))
	check(t, eu.Records.Groups().Put(secondary.ID, secondary))
	if !eu.listeners.Update(eu.Records.Caches()) {
		t.Fatal("cannot listen on the upstream addresses")
	}
	return &tunnelTest{t, us, eu}
}

// dial connects to the upstream address of the n-th shard, and returns the name of the node at the other end, or "".
func (t *tunnelTest) dial(n int, from string) (conn net.Conn, node string) {
	t.Helper()
	d := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(from)}}
	conn, err := d.Dial("tcp", t.eu.listeners.upstreams[fmt.Sprintf("127.0.0.%d:0", n)].Addr().String())
	check(t, err)
	t.Cleanup(func() { conn.Close() })
	check(t, conn.SetDeadline(time.Now().Add(time.Minute)))
	line, _, err := bufio.NewReader(conn).ReadLine()
	if errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatal(err)
	}
	return conn, string(line)
}

func (t *tunnelTest) open(n int, want string) net.Conn {
	t.Helper()
	conn, node := t.dial(n, "127.0.0.1")
	if node != want {
		t.Fatalf("shard %d leads to %q, want %q", n, node, want)
	}
	return conn
}

func (t *tunnelTest) awaitClose(conn net.Conn) {
	t.Helper()
	if _, err := io.Copy(io.Discard, conn); errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatal("the tunnel is still open")
	}
}

func (t *tunnelTest) echo(conn net.Conn, size int) {
	t.Helper()
	sent, received := make([]byte, size), make([]byte, size)
	_, _ = rand.Read(sent)
	go func() { _, _ = conn.Write(sent) }()
	if _, err := io.ReadFull(conn, received); err != nil || !bytes.Equal(sent, received) {
		t.Fatalf("the data has not come back: %v", err)
	}
}

func change[R any](t testing.TB, table records.Table[R], id string, f func(*R)) {
	_, err := table.Change(id, func(r *R) error {
		f(r)
		return nil
	})
	check(t, err)
}

func TestTunnelFollowsThePrimary(t *testing.T) {
	tt := newTunnelTest(t)
	first, second := tt.open(1, "0001-a"), tt.open(2, "0002-a")
	tt.echo(first, tunnelWindow+1)
	change(t, tt.us.Records.Groups(), "shop", func(c *records.Cache) { c.Shards[0].Primary = "0001-b" })
	tt.awaitClose(first)
	tt.echo(second, 1)
	tt.echo(tt.open(1, "0001-b"), 1)
}

func TestTunnelsNeedMembership(t *testing.T) {
	for name, revoke := range map[string]func(t *tunnelTest){
		"the caller is disassociated": func(t *tunnelTest) {
			change(t, t.us.Records.Globals(), "uid", func(g *records.GlobalDatastore) { g.Members = g.Members[1:] })
		},
		"the primary region has left": func(t *tunnelTest) {
			change(t, t.us.Records.Globals(), "uid", func(g *records.GlobalDatastore) { g.Left = time.Now() })
		},
		"the shard is removed": func(t *tunnelTest) {
			change(t, t.us.Records.Groups(), "shop", func(c *records.Cache) { c.Shards = c.Shards[1:] })
		},
		"the caller is promoted": func(t *tunnelTest) {
			change(t, t.eu.Records.Groups(), "copy", func(c *records.Cache) { c.Membership.Role = records.MemberPrimary })
		},
		"the caller names another datastore": func(t *tunnelTest) {
			change(t, t.eu.Records.Groups(), "copy", func(c *records.Cache) { c.Membership.Datastore = "ldgnf-other" })
		},
		"the caller is unpaired":   func(t *tunnelTest) { check(t, t.us.Records.Regions().Remove(t.eu.Region)) },
		"the primary region stops": func(t *tunnelTest) { t.us.stop() },
	} {
		t.Run(name, func(t *testing.T) {
			tt := newTunnelTest(t)
			conn := tt.open(1, "0001-a")
			revoke(tt)
			tt.awaitClose(conn)
			tt.open(1, "")
		})
	}
}

func TestUpstreamAddressAdmitsOnlyNodes(t *testing.T) {
	tt := newTunnelTest(t)
	if _, node := tt.dial(1, "127.0.0.9"); node != "" {
		t.Errorf("a client has reached %s", node)
	}
	u := tt.eu.listeners.upstreams["127.0.0.1:0"]
	tt.eu.listeners.Update(nil)
	if _, err := u.Accept(); !errors.Is(err, net.ErrClosed) {
		t.Errorf("the address of a former secondary: %v", err)
	}
}

// gate discards what is written to it while it is shut.
type gate struct {
	io.Writer
	shut *atomic.Bool
}

func (g gate) Write(data []byte) (int, error) {
	if g.shut.Load() {
		return len(data), nil
	}
	return g.Writer.Write(data)
}

// A relay that acknowledges packets hides the silence from TCP keepalive.
func TestSilentTunnelIsClosed(t *testing.T) {
	t.Parallel()
	tt := newTunnelTest(t)
	relay, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	defer relay.Close()
	var silent atomic.Bool
	go func() {
		for {
			near, err := relay.Accept()
			if err != nil {
				return
			}
			if far, err := net.Dial("tcp", tt.us.Address); err == nil {
				go func() { _, _ = io.Copy(gate{far, &silent}, near); near.Close() }()
				go func() { _, _ = io.Copy(gate{near, &silent}, far); far.Close() }()
			}
		}
	}()
	tt.eu.trust(t, tt.us, relay.Addr().String())
	conn := tt.open(1, "0001-a")
	silent.Store(true)
	tt.awaitClose(conn)
}
