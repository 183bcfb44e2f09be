//go:build linux

// Tests of retries: with real nodes that fail over and reshard, and with connections that fail.

package gateway_test

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/e2e/harness"
	"github.com/cachesrv/cachesrv/service/internal/gateway"
	"github.com/cachesrv/cachesrv/service/internal/gateway/gatewaytest"
)

// load increments counters in pipelines, with plain commands, transactions and scripts. Each reply must be the next
// number, so a failed, lost, repeated or reordered write fails the test. advance waits for two more pipelines.
func load(t *testing.T, cache *gatewaytest.Cache) (advance, stop func()) {
	c := dial(t, cache)
	keys := []string{"a", "b", "c"} // in the slots 15495, 3300 and 7365
	var pipeline string
	for _, key := range keys {
		pipeline += strings.ReplaceAll("INCR K\r\nMULTI\r\nINCR K\r\nEXEC\r\nEVAL \"return redis.call('incr', KEYS[1])\" 1 K\r\nGET K\r\n", "K\r", key+"\r")
	}
	var rounds atomic.Int64
	var stopped atomic.Bool
	var running sync.WaitGroup
	running.Go(func() {
		defer stopped.Store(true)
		for n := 0; !stopped.Load(); n += 3 {
			if _, err := io.WriteString(c, pipeline); err != nil {
				t.Error(err)
				return
			}
			for _, key := range keys {
				for _, want := range strings.Fields(fmt.Sprintf("%d OK QUEUED [%d] %d %[3]d", n+1, n+2, n+3)) {
					if r, err := harness.ReadReply(c.in); err != nil || show(r) != want {
						t.Errorf("key %s: got %q (%v), want %q", key, r.Raw, err, want)
						return
					}
				}
			}
			rounds.Add(1)
			time.Sleep(10 * time.Millisecond) // bounds the CPU time
		}
	})
	stop = func() {
		stopped.Store(true)
		running.Wait()
	}
	t.Cleanup(stop)
	return func() {
		t.Helper()
		target := rounds.Load() + 2
		if await(t, "the load", func() bool { return rounds.Load() >= target || stopped.Load() }); t.Failed() {
			t.FailNow()
		}
	}, stop
}

func list(t *testing.T, cache *gatewaytest.Cache, nodes ...*gatewaytest.Node) {
	cache.Settings.Nodes = nil
	for _, n := range nodes {
		cache.Settings.Nodes = append(cache.Settings.Nodes, gateway.Node{Address: n.Address})
	}
	cache.Apply(t)
}

func switchOver(t *testing.T, from, to *gatewaytest.Node) {
	await(t, "FAILOVER", func() bool {
		_, err := from.Try("FAILOVER", "TO", "127.0.0.1", to.Port)
		return err == nil
	})
	awaitInfo(t, to, "role:master")
	awaitInfo(t, from, "master_failover_state:no-failover")
}

func retry(t *testing.T, n *gatewaytest.Node, words ...string) {
	t.Helper()
	await(t, strings.Join(words, " "), func() bool {
		_, err := n.Try(words...)
		return err == nil
	})
}

// TestGrowth takes a cache through a switchover, the conversion to cluster mode, both kinds of slot migration, and a
// switchover within the cluster. The gateway is never given the roles, and finds the last two nodes through the others.
func TestGrowth(t *testing.T) {
	t.Parallel()
	cache := gatewaytest.Start(t, gateway.Redis())
	cache.SetTimes(gatewaytest.Patience, gatewaytest.Patience, time.Second)
	first := cache.Primary
	second := gatewaytest.StartNode(t, 0)
	second.Do(t, "REPLICAOF", "127.0.0.1", first.Port)
	awaitInfo(t, second, "master_link_status:up")
	list(t, cache, first, second)

	c, watcher, blocked, subscriber := dial(t, cache), dial(t, cache), dial(t, cache), dial(t, cache)
	unseen := map[string]bool{}
	for i := range 100 {
		key := "key" + strconv.Itoa(i)
		c.talk("SET " + key + " 1 => OK")
		unseen[key] = true
	}
	cursor := "0"
	scan := func() {
		page := c.do("SCAN " + cursor + " MATCH key* COUNT 10")
		if len(page.Elems) != 2 {
			t.Fatalf("SCAN: %q", page.Raw)
		}
		cursor = page.Elems[0].Str
		for _, key := range page.Elems[1].Elems {
			delete(unseen, key.Str)
		}
	}
	sha := c.do(`SCRIPT LOAD "return 'kept'"`).Str
	c.talk(`EVAL "return 'sent'" 1 a => sent`)
	c.talk(`FUNCTION LOAD "#!lua name=old\nredis.register_function('two', function() return 2 end)" => old`)
	reader := wrap(t, cache.DialAt(t, cache.Settings.ReaderEndpoint))
	reader.talk("STRLEN nothing => 0")
	if stats := second.Do(t, "INFO", "commandstats").(string); !strings.Contains(stats, "cmdstat_strlen") {
		t.Error("the reader endpoint has not read from the replica")
	}
	watcher.talk(`WATCH w => OK`)
	blocked.send("BLPOP {a}queue 0")
	subscriber.talk("SUBSCRIBE news => [subscribe news 1]\nSSUBSCRIBE a => [ssubscribe a 1]")
	advance, stop := load(t, cache)
	step := func() {
		t.Helper()
		advance()
		scan()
		for _, key := range []string{"a", "b"} { // in both halves of the slots
			c.talk("MULTI => OK\nEVALSHA " + digestOf("return 'sent'") + " 1 " + key + " => QUEUED\nEVALSHA " + sha + " 1 " + key + " => QUEUED\nEXEC => [sent kept]")
		}
	}
	step()

	switchOver(t, first, second)
	step()
	watcher.talk("MULTI => OK\nSET w 1 => QUEUED\nEXEC => nil\nGET w => nil")
	first.Stop()
	step()

	third := gatewaytest.StartNode(t, harness.FreeNodePort(t), "cluster-enabled", "yes", "cluster-allow-replica-migration", "no", "cluster-takes-over", "127.0.0.1 "+second.Port)
	awaitInfo(t, third, "master_link_status:up")
	list(t, cache, second, third)
	step()
	switchOver(t, second, third)
	step()
	second.Stop()
	step()

	fourth := gatewaytest.StartNode(t, harness.FreeNodePort(t), "cluster-enabled", "yes", "cluster-allow-replica-migration", "no")
	from, to := third.Do(t, "CLUSTER", "MYID").(string), fourth.Do(t, "CLUSTER", "MYID").(string)
	retry(t, fourth, "CLUSTER", "MEET", "127.0.0.1", third.Port)
	retry(t, third, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "8192", "16383", "NODE", to)
	await(t, "the migration", func() bool {
		return strings.Contains(fmt.Sprint(third.Do(t, "CLUSTER", "GETSLOTMIGRATIONS")), "success")
	})
	step()

	retry(t, fourth, "CLUSTER", "SETSLOT", "3300", "IMPORTING", from)
	retry(t, third, "CLUSTER", "SETSLOT", "3300", "MIGRATING", to)
	third.Do(t, "MIGRATE", "127.0.0.1", fourth.Port, "b", "0", "60000")
	advance() // with ASK
	retry(t, fourth, "CLUSTER", "SETSLOT", "3300", "NODE", to)
	step()

	fifth := gatewaytest.StartNode(t, harness.FreeNodePort(t), "cluster-enabled", "yes", "cluster-allow-replica-migration", "no")
	retry(t, fifth, "CLUSTER", "MEET", "127.0.0.1", third.Port)
	retry(t, fifth, "CLUSTER", "REPLICATE", to)
	awaitInfo(t, fifth, "master_link_status:up")
	awaitInfo(t, fourth, "blocked_clients:1")
	awaitInfo(t, fourth, "group_heirs:1")
	await(t, "CLUSTER FAILOVER", func() bool { // it replies before it knows the outcome, so the controller repeats it too
		_, _ = fifth.Try("CLUSTER", "FAILOVER")
		return harness.Poll(2*time.Second, 10*time.Millisecond, func() bool { return strings.Contains(fourth.Do(t, "INFO", "replication").(string), "role:slave") })
	})
	step()
	stop()

	for cursor != "0" {
		scan()
	}
	if len(unseen) > 0 {
		t.Errorf("SCAN has missed %v", unseen)
	}
	c.talk("EVALSHA " + sha + " 1 a => kept\nFCALL two 1 a => 2\nDBSIZE => 103\nRPUSH {a}queue job => 1")
	blocked.expect("[{a}queue job]")
	await(t, "the shard channel", func() bool { return show(c.do("PUBSUB SHARDNUMSUB a")) == "[a 1]" })
	await(t, "the channel", func() bool { return show(c.do("PUBSUB NUMSUB news")) == "[news 1]" })
	c.talk("SPUBLISH a 1 => 1")
	subscriber.expect("[smessage a 1]")
	c.talk("PUBLISH news 2 => 1")
	subscriber.expect("[message news 2]")
	subscriber.talk("SUNSUBSCRIBE => [sunsubscribe a 0]")
	reader.talk("GET key1 => 1")
	c.talk(commands)
}

// TestRefusalHaltsThePipeline: the node becomes a primary right after it has refused a write. The next write of the
// pipeline must not run before the retry of the first.
func TestRefusalHaltsThePipeline(t *testing.T) {
	n := gatewaytest.StartNode(t, 0)
	conn, err := net.Dial("tcp", n.Address)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	link := wrap(t, conn)
	link.talk("CLIENT CAPA gateway => OK\nMULTI => OK")
	n.Do(t, "REPLICAOF", "127.0.0.1", n.Port)
	if r := link.do("SET k 1"); r.Kind != '!' || !strings.HasPrefix(r.Str, "READONLY") {
		t.Fatalf("%q", r.Raw)
	}
	n.Do(t, "REPLICAOF", "NO", "ONE")
	link.talk("EXEC => HALTED\nSET k 2 => HALTED\nRESUME => OK\nGET k => nil")
}

type faults struct {
	cut  atomic.Bool // close the next connection whose reply has the word "marker"
	hang atomic.Bool // drop all replies
}

// proxy forwards connections to a node, and returns its own address.
func proxy(t *testing.T, to string, f *faults) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			node, err := net.Dial("tcp", to)
			if err != nil {
				conn.Close()
				continue
			}
			go func() {
				defer node.Close()
				_, _ = io.Copy(node, conn)
			}()
			go func() {
				defer conn.Close()
				for buffer := make([]byte, 64<<10); ; {
					n, err := node.Read(buffer)
					if err != nil || bytes.Contains(buffer[:n], []byte("marker")) && f.cut.Swap(false) {
						return
					}
					if !f.hang.Load() {
						_, _ = conn.Write(buffer[:n])
					}
				}
			}()
		}
	}()
	return l.Addr().String()
}

func TestLostConnection(t *testing.T) {
	cache := gatewaytest.Start(t, gateway.Redis())
	var faults faults
	cache.Settings.Nodes = []gateway.Node{{Address: proxy(t, cache.Primary.Address, &faults)}}
	cache.Apply(t)
	c := dial(t, cache)
	c.talk("SET k marker => OK\nRPUSH list marker marker => 2")

	faults.cut.Store(true)
	c.talk("GET k => marker")
	faults.cut.Store(true)
	c.talk("LPOP list => -ERR the connection to a cache node was lost; the request may or may not have been executed")
	c.talk("LLEN list => 1")
}

// TestHungPrimary: a primary stops responding, and another node takes over. Requests in flight end without a reload.
func TestHungPrimary(t *testing.T) {
	t.Parallel() // it mostly waits
	cache := gatewaytest.Start(t, gateway.Redis())
	successor := gatewaytest.StartNode(t, 0)
	successor.Do(t, "REPLICAOF", "127.0.0.1", successor.Port) // so that it claims no slot
	var faults faults
	primary := proxy(t, cache.Primary.Address, &faults)
	cache.Settings.Nodes, cache.Settings.Primaries = []gateway.Node{{Address: primary}, {Address: successor.Address}}, []string{primary}
	cache.Apply(t)
	reader, writer, subscriber := dial(t, cache), dial(t, cache), dial(t, cache)
	reader.talk("SET k old => OK")
	writer.talk("GET k => old")
	subscriber.talk("SUBSCRIBE news => [subscribe news 1]")

	successor.Do(t, "REPLICAOF", "NO", "ONE")
	successor.Do(t, "SET", "k", "new")
	faults.hang.Store(true)
	reader.send("GET k")
	writer.send("INCR n")
	reader.expect("new")
	writer.expect("-ERR the connection to a cache node was lost...")
	writer.talk("INCR n => 1")
	await(t, "the subscription", func() bool { return writer.do("PUBLISH news 1").Str == "1" })
	subscriber.expect("[message news 1]")
}

func TestHoldLimit(t *testing.T) {
	cache := gatewaytest.Start(t, gateway.Redis())
	cache.SetTimes(gatewaytest.Patience, 50*time.Millisecond, time.Second)
	c := dial(t, cache)
	await(t, "a write", func() bool { return c.do("SET k 1").Str == "OK" })
	cache.Primary.Stop()
	cache.Apply(t)
	c.talk(`
		SET k 2 => -TRYAGAIN the cache is not available; the request was not executed
		PING => PONG
		DBSIZE => -TRYAGAIN...
		SCAN 0 => -TRYAGAIN...`)
}
