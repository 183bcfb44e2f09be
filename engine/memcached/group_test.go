// Members of a group whose roles the test assigns: history continuity, faults, saved copies and the handover's pause.

package memcached

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"reflect"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/vfs"
	diskfaults "github.com/cachesrv/cachesrv/core/vfs/faults"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/changelog"
)

// node is a server with the setting group, on a loopback port.
type node struct {
	tier  *diskfaults.FS // nil without tier-dir
	t     *testing.T
	e     *Engine
	port  int
	stop  func() // may be called more than once
	dir   string
	skew  atomic.Int64 // added to the store's clock, in ms
	full  atomic.Bool  // no file can be created
	logMu sync.Mutex
	log   bytes.Buffer
}

type fillableDisk struct {
	vfs.FS
	full *atomic.Bool
}

func (d fillableDisk) Open(name string, flags int, perm fs.FileMode) (vfs.File, error) {
	if d.full.Load() {
		return nil, syscall.ENOSPC
	}
	return d.FS.Open(name, flags, perm)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func await(t *testing.T, what string, f func() bool) {
	t.Helper()
	for end := time.Now().Add(time.Minute); !f(); time.Sleep(time.Millisecond) {
		if time.Now().After(end) {
			t.Fatal("timed out waiting until " + what)
		}
	}
}

func newNode(t *testing.T, settings ...string) *node {
	t.Helper()
	return nodeAt(t, 0, settings...)
}

func nodeAt(t *testing.T, port int, settings ...string) *node {
	t.Helper()
	n := &node{t: t, dir: t.TempDir()}
	plan := config.Plan{Engine: config.Memcached, Env: append([]string{"CACHESRV_GROUP=g", "CACHESRV_BIND=127.0.0.1", "CACHESRV_DIR=" + n.dir}, settings...)}
	conf, err := plan.Load()
	must(t, err)
	store, err := core.Open(core.Options{Databases: 1, Shards: 4, Later: true, Now: func() int64 { return time.Now().UnixMilli() + n.skew.Load() }})
	must(t, err)
	if conf.Get("tier-dir") != "" {
		n.tier = diskfaults.New(vfs.OS)
		must(t, store.OpenTier(core.TierOptions{Dir: t.TempDir(), Size: 1 << 20, FS: n.tier}))
	}
	store.Begin()
	n.e, err = New(store, conf, hclog.New(&hclog.LoggerOptions{Output: &n.log, Mutex: &n.logMu}))
	must(t, err)
	n.e.SetFiles(fillableDisk{vfs.OS, &n.full})
	server, err := engine.NewServer(store, n.e, engine.Options{Threads: 1, Log: hclog.NewNullLogger()})
	must(t, err)
	n.e.Attach(server)
	must(t, server.Listen("tcp", "127.0.0.1:"+strconv.Itoa(port), 0))
	n.port = server.Addrs()[0].(*net.TCPAddr).Port
	conf.Note("port", strconv.Itoa(n.port))
	served := make(chan error)
	go func() { served <- server.Serve() }()
	n.stop = sync.OnceFunc(func() {
		must(t, server.Shutdown(context.Background()))
		<-served
		n.e.Close()
		store.Close()
	})
	t.Cleanup(func() {
		if n.stop(); t.Failed() {
			t.Logf("log of port %d:\n%s", n.port, n.logged())
		}
	})
	return n
}

func (n *node) logged() string {
	n.logMu.Lock()
	defer n.logMu.Unlock()
	return n.log.String()
}

func (n *node) fullSyncs() int { return strings.Count(n.logged(), "starting a full sync of a replica") }

func (n *node) lead() {
	n.e.group.Lease(time.Now().Add(time.Hour))
	n.e.group.Lead()
	<-n.e.group.changed
}

func (n *node) followPort(port int) {
	n.e.group.Lease(time.Time{})
	n.e.group.Follow("127.0.0.1", port)
	<-n.e.group.changed
}

// follow returns when the node has everything that the primary has.
func (n *node) follow(primary *node) {
	n.t.Helper()
	n.followPort(primary.port)
	n.catchUp(primary)
}

func (n *node) catchUp(primary *node) {
	n.t.Helper()
	await(n.t, "the replica has caught up", func() bool {
		p, q := n.e.group.Place(), primary.e.group.Place()
		return p.Follows && p.History == q.History && p.Offset == q.Offset
	})
}

// fakePrimary makes the node follow a socket of the test. Until the test accepts, the node is between primaries.
func (n *node) fakePrimary() net.Listener {
	socket, err := net.Listen("tcp", "127.0.0.1:0")
	must(n.t, err)
	n.t.Cleanup(func() { _ = socket.Close() })
	n.followPort(socket.Addr().(*net.TCPAddr).Port)
	return socket
}

func (n *node) dial() net.Conn {
	conn, err := net.Dial("tcp", "127.0.0.1:"+strconv.Itoa(n.port))
	must(n.t, err)
	n.t.Cleanup(func() { _ = conn.Close() })
	must(n.t, conn.SetDeadline(time.Now().Add(time.Minute)))
	return conn
}

// ask sends requests on a new connection and returns all replies.
func (n *node) ask(requests string) string {
	n.t.Helper()
	conn := n.dial()
	say(n.t, conn, requests+"quit\r\n")
	replies, err := io.ReadAll(conn)
	must(n.t, err)
	return string(replies)
}

func (n *node) want(requests, replies string) {
	n.t.Helper()
	if got := n.ask(requests); got != replies {
		n.t.Fatalf("%q: got %q, want %q", requests, got, replies)
	}
}

func (n *node) set(key string) {
	n.t.Helper()
	n.want("set "+key+" 0 0 1\r\nv\r\n", "STORED\r\n")
}

func (n *node) copies() []string {
	names, err := filepath.Glob(filepath.Join(n.dir, "*discarded-*"))
	must(n.t, err)
	return names
}

func itemRecordOf(key, value string) string {
	return string(changelog.AppendText(nil, "item", key, "0", "0", "0", "0", value))
}

var fakeID, fakeMark = strings.Repeat("1", 40), strings.Repeat("m", 40)

func TestPromotionNeedsNoFullSync(t *testing.T) {
	a, b, c := newNode(t), newNode(t), newNode(t)
	a.lead()
	a.set("before")
	b.follow(a)
	c.follow(a)
	a.set("all")
	c.catchUp(a)
	was := c.e.group.Place()
	c.fakePrimary()
	if p := c.e.group.Place(); p.Follows || p.History != was.History || p.Offset != was.Offset {
		t.Fatalf("between primaries: %+v, was %+v", p, was)
	}
	a.set("missed")
	b.catchUp(a)
	b.lead()
	b.set("second")
	a.follow(b) // the former primary
	a.lead()
	a.set("third")
	b.follow(a)
	c.follow(a) // two promotions behind
	if a.fullSyncs() != 2 || b.fullSyncs() != 0 {
		t.Errorf("%d and %d full syncs, want only the first two", a.fullSyncs(), b.fullSyncs())
	}
	d := newNode(t)
	d.follow(a)
	for _, n := range []*node{b, c} {
		if got, want := n.e.replicas.log.History().Was[:2], a.e.replicas.log.History().Was[:2]; !reflect.DeepEqual(got, want) {
			t.Errorf("earlier ids after a partial resync: %v, want %v", got, want)
		}
	}
	if got, want := d.e.replicas.log.History().Was, a.e.replicas.log.History().Was; !reflect.DeepEqual(got, want) {
		t.Errorf("earlier ids after a full sync: %v, want %v", got, want)
	}
	c.lead()
	c.want("mg before\r\nmg all\r\nmg missed\r\nmg second\r\nmg third\r\n", strings.Repeat("HD\r\n", 5))
	if files := append(a.copies(), append(b.copies(), c.copies()...)...); len(files) > 0 {
		t.Errorf("saved copies of items that the primary has: %v", files)
	}
}

// A replica of an older release keeps its id after +CONTINUE, and so would never be in sync.
func TestOlderReplicaGetsAFullSyncAfterAPromotion(t *testing.T) {
	a := newNode(t)
	a.lead()
	a.set("k")
	p := a.e.group.Place()
	for _, want := range []string{"+CONTINUE ", "+FULLRESYNC "} {
		conn := a.dial()
		say(t, conn, string(changelog.AppendText(nil, "PSYNC", p.History, strconv.FormatUint(p.Offset+1, 10))))
		if got, err := bufio.NewReader(conn).ReadString('\n'); !strings.HasPrefix(got, want) {
			t.Fatalf("got %q, %v, want %q", got, err, want)
		}
		a.fakePrimary()
		a.lead()
	}
}

func TestNoPositionDuringAFullSync(t *testing.T) {
	a, b := newNode(t), newNode(t)
	a.lead()
	a.set("k")
	b.follow(a)
	socket := b.fakePrimary()
	conn := acceptReplica(t, socket)
	say(t, conn, "+FULLRESYNC "+fakeID+" 500\r\n$EOF:"+fakeMark+"\r\n"+itemRecordOf("x", "1")+itemRecordOf("y", "2")+itemRecordOf("z", "3"))
	await(t, "a part has arrived", func() bool { return b.e.store.Len(0) == 2 })
	if p := b.e.group.Place(); p.History != "" || p.Offset != 0 || p.Follows {
		t.Errorf("%+v", p)
	}
	if len(b.copies()) != 1 {
		t.Errorf("an older primary does not report its history, so a copy is due: %v", b.copies())
	}
	b.lead()
	if h := b.e.replicas.log.History(); h.ID == "" || len(h.Was) > 0 {
		t.Errorf("a part of a full sync continues the history %+v", h)
	}
}

func TestUniqueItemsAreSavedBeforeAFullSync(t *testing.T) {
	a, b := newNode(t), newNode(t)
	a.lead()
	b.follow(a)
	b.lead()
	expiry := time.Now().Unix() + 1000
	a.want(fmt.Sprintf("set plain 7 %d 4\r\na\r\nb\r\nms YSBi 1 b F9\r\nx\r\n", expiry), "STORED\r\nHD\r\n")
	was := a.e.group.Place()

	a.full.Store(true)
	a.followPort(b.port)
	await(t, "the full sync is refused", func() bool { return strings.HasPrefix(a.e.group.faults.reason(), "full sync refused") })
	if p := a.e.group.Place(); a.e.store.Len(0) != 2 || p.Follows || p.History != was.History || p.Offset != was.Offset || b.fullSyncs() != 0 {
		t.Fatalf("after the refusal: %d items at %+v", a.e.store.Len(0), p)
	}
	a.full.Store(false)
	a.catchUp(b)
	files := a.copies()
	if len(files) != 1 || !strings.Contains(a.logged(), files[0]) || a.e.store.Len(0) != 0 || a.e.group.faults.reason() != "" {
		t.Fatalf("copies %v, %d items, fault %q", files, a.e.store.Len(0), a.e.group.faults.reason())
	}
	saved, err := os.ReadFile(files[0])
	must(t, err)
	if !bytes.Contains(saved, fmt.Appendf(nil, "set plain 7 %d 4 noreply\r\n", expiry)) {
		t.Errorf("%q", saved)
	}
	b.want(string(saved)+"get plain\r\nmg YSBi b f v t\r\n", "VALUE plain 7 4\r\na\r\nb\r\nEND\r\nVA 1 f9 t-1\r\nx\r\n")

	for range 3 {
		a.lead()
		a.set("unique")
		a.follow(b)
	}
	if now := a.copies(); len(now) != 3 || now[0] == files[0] {
		t.Errorf("want the three newest copies: %v", now)
	}
}

func TestUnknownRecordIsNeverAcknowledged(t *testing.T) {
	for _, record := range [][]string{{"rename", "a", "b"}, {"compact"}} {
		n := newNode(t)
		socket := n.fakePrimary()
		conn := acceptReplica(t, socket)
		good := itemRecordOf("a", "1")
		say(t, conn, "+FULLRESYNC "+fakeID+" 0\r\n$EOF:"+fakeMark+"\r\n"+fakeMark+good+string(changelog.AppendText(nil, record...))+good)
		_, _ = io.Copy(io.Discard, conn) // until the replica ends the link, perhaps with a reset
		await(t, "there is a fault", func() bool { return strings.Contains(n.e.group.faults.reason(), record[0]) })
		if p := n.e.group.Place(); p.Follows || p.Offset != uint64(len(good)) {
			t.Errorf("%+v", p)
		}
		say(t, acceptReplica(t, socket), "+FULLRESYNC "+fakeID+" 900\r\n$EOF:"+fakeMark+"\r\n"+fakeMark)
		await(t, "a full sync has repaired it", func() bool { p := n.e.group.Place(); return p.Follows && p.Offset == 900 })
	}
}

func TestItemThatDoesNotFitOnTheReplica(t *testing.T) {
	for _, mode := range []string{"async", "sync"} {
		a, b := newNode(t), newNode(t, "CACHESRV_ITEM_SIZE_MAX=1024", "CACHESRV_REPLICATION_DURABILITY="+mode)
		a.lead()
		b.follow(a)
		a.set("k")
		b.catchUp(a)
		was := b.e.group.Place()
		a.want("append k 0 0 2000\r\n"+strings.Repeat("x", 2000)+"\r\n", "STORED\r\n")
		if mode == "async" {
			if b.catchUp(a); b.e.store.Len(0) != 0 {
				t.Error("the old value is still there")
			}
			continue
		}
		await(t, "there is a fault", func() bool { return b.e.group.faults.reason() != "" })
		if p := b.e.group.Place(); p.Follows || p.Offset != was.Offset || b.e.store.Len(0) != 1 {
			t.Errorf("%d items at %+v, was %+v", b.e.store.Len(0), p, was)
		}
	}
}

func TestReplicaWithAFastClockKeepsATouchedItem(t *testing.T) {
	a, b := newNode(t), newNode(t)
	a.lead()
	b.follow(a)
	b.skew.Store(2000_000)
	a.want("set k 0 1000 1\r\nv\r\nappend k 0 0 1\r\nw\r\ntouch k 0\r\n", "STORED\r\nSTORED\r\nTOUCHED\r\n")
	b.catchUp(a)
	b.lead()
	b.want("mg k v\r\n", "VA 2\r\nvw\r\n")
}

func TestHandoverPausesClientsWithoutHoldingTheStore(t *testing.T) {
	a := newNode(t)
	g, log := &a.e.group, a.e.replicas.log
	a.lead()
	conn, failed := a.dial(), errors.New("no replica")
	err := g.whilePaused(func() error {
		end := log.End()
		say(t, conn, "set k 0 0 1\r\nv\r\n")
		await(t, "the client is suspended", func() bool {
			g.pause.mu.Lock()
			defer g.pause.mu.Unlock()
			return len(g.pause.waiting) > 0
		})
		if !strings.Contains(a.ask("stats\r\n"), "STAT curr_items 0\r\n") || log.Say([]byte("PING")) || log.End() != end {
			t.Error("the items or the log have changed")
		}
		return failed
	})
	if got, _ := bufio.NewReader(conn).ReadString('\n'); got != "STORED\r\n" || !errors.Is(err, failed) || !log.Say([]byte("PING")) {
		t.Errorf("after a failed handover: %q, %v", got, err)
	}
	must(t, g.whilePaused(func() error { return nil }))
	if log.Say([]byte("PING")) {
		t.Error("the log grows after a handover")
	}
}

// Only a member grants the short lease, so this server never has it.
func TestRepliesWaitForTheShortLeaseAndEndWithTheRole(t *testing.T) {
	a := newNode(t, "CACHESRV_REPLICATION_DURABILITY=sync")
	a.lead()
	a.e.group.Need(nil)
	conn := a.dial()
	say(t, conn, "set k 0 0 1\r\nv\r\n")
	await(t, "the item is stored", func() bool { return a.e.store.Len(0) == 1 })
	if got := a.e.group.Reach(1); got != engine.Shut {
		t.Errorf("without the short lease: %v", got)
	}
	a.e.group.isPrimary.Store(false)
	if got := a.e.group.Reach(1); got != engine.Never {
		t.Errorf("after a demotion: %v", got)
	}
	a.e.group.RecheckReplies()
	if got, _ := io.ReadAll(conn); len(got) > 0 {
		t.Errorf("the client got %q", got)
	}
}

func FuzzParseLineage(f *testing.F) {
	for _, line := range []string{"+OK", "-NOAUTH", "+HISTORY a 1", "+HISTORY a 9 b 3", "+HISTORY a"} {
		f.Add(line)
	}
	f.Fuzz(func(t *testing.T, line string) {
		if l, err := parseLineage(line); err == nil && l != nil {
			if again, err := parseLineage(l.reply()); err != nil || !reflect.DeepEqual(again, l) {
				t.Errorf("%v became %v, %v", l, again, err)
			}
		}
	})
}
