//go:build linux

// Cache: a gateway with its nodes.

package gatewaytest

import (
	"bufio"
	"context"
	"crypto/tls"
	"net"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/redis"
	"github.com/cachesrv/cachesrv/engine/testca"
	"github.com/cachesrv/cachesrv/service/internal/gateway"
	"github.com/cachesrv/cachesrv/service/internal/machine"
)

// Patience bounds every wait of a test.
const Patience = 2 * time.Minute

const secret = "secret"

// Node is a Redis engine on a loopback port. Its default user has no password.
type Node struct {
	Address string
	Port    string
	Stop    func() // shuts it down as SIGTERM does
}

// StartNode starts a node. A port of 0 is chosen by the system. settings are names and values in turn.
func StartNode(t testing.TB, port int, settings ...string) *Node {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:"+strconv.Itoa(port))
	check(t, err)
	defer l.Close()
	n := &Node{Address: l.Addr().String(), Port: strconv.Itoa(l.Addr().(*net.TCPAddr).Port)}
	s := config.Defaults(config.Redis)
	s.Note("dir", t.TempDir())
	settings = append([]string{"port", n.Port, "bind", "127.0.0.1", "save", "", "repl-diskless-sync-delay", "0", "repl-diskless-load", "swapdb"}, settings...)
	for i := 0; i < len(settings); i += 2 {
		s.Note(settings[i], settings[i+1])
	}
	store, err := core.Open(core.Options{Shards: 128, Databases: 1, Slots: s.Bool("cluster-enabled"), Reserve: 4 << 30, MaxMemory: s.Int("maxmemory"), Policy: s.Get("maxmemory-policy")})
	check(t, err)
	e, err := redis.New(store, s, hclog.NewNullLogger())
	check(t, err)
	server, err := engine.NewServer(store, e, engine.Options{Threads: 1})
	check(t, err)
	e.Attach(server)
	socket, err := l.(*net.TCPListener).File()
	check(t, err)
	defer socket.Close()
	check(t, server.Adopt(socket))
	done := make(chan error, 1)
	e.Load(func(err error) { done <- err })
	check(t, <-done)
	engine.Go("test node", nil, func() { done <- server.Serve() })
	n.Stop = sync.OnceFunc(func() {
		check(t, e.PrepareStop("SIGTERM"))
		check(t, server.Shutdown(context.Background()))
		<-done
		e.Close()
		store.Close()
	})
	t.Cleanup(n.Stop)
	n.Do(t, "ACL", "SETUSER", machine.ServiceUser, "on", ">"+secret, "~*", "&*", "+@all")
	return n
}

// Try sends a command to the node, bypassing the gateway. The result is a string, an int64, nil, or a []any of them.
func (n *Node) Try(words ...string) (any, error) {
	socket, err := net.Dial("tcp", n.Address)
	if err != nil {
		return nil, err
	}
	defer socket.Close()
	return (&machine.Conn{Socket: socket, In: bufio.NewReader(socket)}).Reply(Patience, words...)
}

// Do is Try for a command that must succeed.
func (n *Node) Do(t testing.TB, words ...string) any {
	t.Helper()
	reply, err := n.Try(words...)
	check(t, err)
	return reply
}

// Cache is a running gateway.
type Cache struct {
	*gateway.Gateway
	Settings gateway.Settings // change them, and call Apply
	Primary  *Node            // the first node
	CA       *testca.CA
}

// Start starts a gateway in front of one node, to which the settings apply.
func Start(t testing.TB, frontend gateway.Frontend, settings ...string) *Cache {
	t.Helper()
	c := &Cache{Primary: StartNode(t, 0, settings...), CA: testca.New(t, "cache")}
	var listeners [2]net.Listener
	var err error
	for i := range listeners {
		listeners[i], err = net.Listen("tcp", "127.0.0.1:0")
		check(t, err)
	}
	reader := listeners[1].Addr().String()
	c.Settings = gateway.Settings{
		Endpoint: listeners[0].Addr().String(), ReaderEndpoint: reader, ReaderListeners: []string{reader},
		Nodes: []gateway.Node{{Address: c.Primary.Address}}, Primaries: []string{c.Primary.Address}, User: machine.ServiceUser, Secret: secret,
	}
	c.Settings.CertFile, c.Settings.KeyFile = testca.Files(t, t.TempDir(), "gateway", c.CA.Issue(testca.Leaf{Name: "gateway"}))
	c.Gateway, err = gateway.New(c.Settings, frontend, hclog.NewNullLogger())
	check(t, err)
	t.Cleanup(c.Close)
	for _, l := range listeners {
		check(t, c.Serve(l))
	}
	return c
}

// Apply reloads the gateway with c.Settings.
func (c *Cache) Apply(t testing.TB) {
	t.Helper()
	check(t, c.Reload(c.Settings))
}

// Dial connects to the endpoint. The connection has a deadline, and is closed with the test.
func (c *Cache) Dial(t testing.TB) *tls.Conn {
	t.Helper()
	return c.DialAt(t, c.Settings.Endpoint)
}

// DialAt is Dial for either endpoint.
func (c *Cache) DialAt(t testing.TB, endpoint string) *tls.Conn {
	t.Helper()
	conn, err := tls.Dial("tcp", endpoint, &tls.Config{RootCAs: c.CA.Pool(), CurvePreferences: []tls.CurveID{tls.X25519}})
	check(t, err)
	t.Cleanup(func() { conn.NetConn().Close() })
	check(t, conn.SetDeadline(time.Now().Add(Patience)))
	return conn
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
