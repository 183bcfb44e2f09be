//go:build linux

// Tests of the Redis front end with one node.

package gateway_test

import (
	"crypto/tls"
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/cachesrv/cachesrv/e2e/harness"
	"github.com/cachesrv/cachesrv/service/internal/gateway"
	"github.com/cachesrv/cachesrv/service/internal/gateway/gatewaytest"
)

// commands must have the same replies however the cache is sharded. It leaves the cache empty.
const commands = `
	FLUSHALL => OK
	SET a 1 => OK
	PING => PONG
	INCR a => 2
	SET b 1 => OK
	MGET a b => -CROSSSLOT...
	MSET {t}a 1 {t}b 2 => OK
	DBSIZE => 4
	KEYS b => [b]
	NOSUCH x => -ERR unknown command 'NOSUCH'...
	GET => -ERR wrong number of arguments for 'get' command
	SELECT 0 => OK
	SELECT 1 => -ERR a serverless cache has only database 0
	COPY {t}a {t}c DB 1 => -ERR a serverless cache has only database 0
	SORT {t}l BY w* => -CROSSSLOT...
	SORT {t}l BY {t}w* => []
	MONITOR => -ERR 'monitor' is not supported by a serverless cache
	CLIENT LIST => -ERR 'client|list' is not supported...
	RESUME => -ERR unknown command...
	CLIENT SETNAME me => OK
	CLIENT GETNAME => me
	CLUSTER KEYSLOT a => 15495
	EVAL "return redis.call('get', KEYS[1])" 1 a => 2
	EVAL "return redis.call('get', 'b')" 1 a => -ERR Script attempted to access keys that do not hash to the slot...
	EVAL "return redis.call('info')" 0 => -ERR 'info' is not supported in the scripts...
	EVAL "redis.call('incr', KEYS[1]) return redis.error_reply('MOVED 1 x:1')" 1 a => -MOVED 1 x:1
	GET a => 3
	MULTI => OK
	INCR a => QUEUED
	MULTI => -ERR MULTI calls can not be nested
	PING => QUEUED
	EXEC => [4 PONG]
	MULTI => OK
	INCR a => QUEUED
	INCR b => -CROSSSLOT...
	EXEC => -EXECABORT...
	MULTI => OK
	FLUSHALL => -ERR 'flushall' is not supported in a transaction by a serverless cache
	DISCARD => OK
	EXEC => -ERR EXEC without MULTI
	WATCH a => OK
	WATCH b => -CROSSSLOT...
	INCR a => 5
	MULTI => OK
	INCR a => QUEUED
	EXEC => nil
	WATCH a => OK
	INCR a => 6
	UNWATCH => OK
	WATCH a => OK
	MULTI => OK
	INCR a => QUEUED
	EXEC => [7]
	SCRIPT LOAD "return 7" => 59b6ab2fbe0ee4b25733de0f62e6cda4899ef8e9
	EVALSHA 59b6ab2fbe0ee4b25733de0f62e6cda4899ef8e9 1 a => 7
	EVALSHA 59b6ab2fbe0ee4b25733de0f62e6cda4899ef8e9 1 b => 7
	SCRIPT EXISTS 59b6ab2fbe0ee4b25733de0f62e6cda4899ef8e9 00 => [1 0]
	SCRIPT FLUSH => OK
	EVALSHA 59b6ab2fbe0ee4b25733de0f62e6cda4899ef8e9 1 a => -NOSCRIPT...
	SCRIPT KILL => -NOTBUSY...
	FUNCTION LOAD "#!lua name=lib\nredis.register_function('one', function() return 1 end)" => lib
	FCALL one 1 a => 1
	FCALL one 1 b => 1
	FUNCTION DELETE lib => OK
	FCALL one 1 a => -ERR Function not found
	FT.CREATE idx PREFIX 1 doc SCHEMA n NUMERIC => OK
	HSET doc1 n 1 => 1
	HSET doc4 n 2 => 1
	FT.SEARCH idx * NOCONTENT SORTBY n => [2 doc1 doc4]
	FT.DROPINDEX idx DD => OK
	TS.ADD {b}ts 1 1 LABELS l x => 1
	TS.ADD {a}ts 1 2 LABELS l x m y => 1
	TS.MGET FILTER m=y => [[{a}ts [] [1 2]]]
	TS.QUERYINDEX l=x m= => [{b}ts]
	TS.MRANGE - + FILTER l=x GROUPBY l REDUCE sum => -ERR 'ts.mrange' is not supported with GROUPBY by a serverless cache
	DEL {a}ts => 1
	DEL {b}ts => 1
	CACHESRV TAG a old => 1
	CACHESRV TAG b old => 1
	CACHESRV INVALIDATE old => 2
	DEL {t}b => 1
	RANDOMKEY => {t}a
	PUBSUB SHARDNUMSUB a => [a 0]
	FLUSHDB => OK
	RANDOMKEY => nil`

func TestCommands(t *testing.T) {
	cache := gatewaytest.Start(t, gateway.Redis())
	c := dial(t, cache)
	c.talk(commands)

	_, port, _ := net.SplitHostPort(cache.Settings.Endpoint)
	_, readerPort, _ := net.SplitHostPort(cache.Settings.ReaderEndpoint)
	id, reader := c.do("CLUSTER MYID").Str, wrap(t, cache.DialAt(t, cache.Settings.ReaderEndpoint))
	c.talk(fmt.Sprintf("CLUSTER SLOTS => [[0 16383 [127.0.0.1 %s %s []] [127.0.0.1 %s %s []]]]", port, id, readerPort, reader.do("CLUSTER MYID").Str))
	for _, command := range []string{"INFO everything", "HELLO 3", "CLUSTER NODES", "CLUSTER SHARDS", "CLUSTER INFO", "ROLE", "CLIENT INFO"} {
		if r := reader.do(command); r.Kind == '-' || strings.Contains(r.Raw, ":"+cache.Primary.Port+"\r") || strings.Contains(r.Raw, cache.Primary.Address) {
			t.Errorf("%s: %q", command, r.Raw)
		}
	}
	reader.talk("HSET h f v => 1\nRESET => RESET")
	if r := reader.do("HGETALL h"); r.Kind != '*' {
		t.Errorf("after RESET: %q", r.Raw)
	}
	c.talk("HELLO 3 => [server redis...")
	if r := c.do("HGETALL h"); r.Kind != '%' {
		t.Errorf("RESP3: %q", r.Raw)
	}
	if r := c.do("INFO keyspace cluster"); !strings.HasSuffix(r.Str, "cluster_enabled:1\r\n\r\n# Keyspace\r\ndb0:keys=1,expires=0,avg_ttl=0\r\n") {
		t.Errorf("%q", r.Raw)
	}
	c.send("GET x", "*1", "$x")
	c.expect("nil", "-ERR Protocol error: invalid bulk length")
	c.expectClosed()
}

func TestLogin(t *testing.T) {
	cache := gatewaytest.Start(t, gateway.Redis())
	cache.Primary.Do(t, "ACL", "SETUSER", "app", "on", ">pw", "~app:*", "+get", "+set", "+multi", "+exec")
	cache.Primary.Do(t, "ACL", "SETUSER", "plain", "on", ">pw", "~*", "+set", "+get")
	admin, err := net.Dial("tcp", cache.Primary.Address)
	if err != nil {
		t.Fatal(err)
	}
	defer admin.Close()
	node := wrap(t, admin)
	node.talk("AUTH cachesrv-service secret => OK\nACL SETUSER default off => OK")

	c := dial(t, cache)
	c.talk(`
		GET a => -NOAUTH...
		CLUSTER SLOTS => -NOAUTH...
		HELLO 3 => -NOAUTH HELLO...
		AUTH app wrong => -WRONGPASS...
		AUTH plain pw => OK
		MULTI => OK
		SET a 1 => QUEUED
		EXEC => -NOPERM...
		GET a => nil
		HELLO 2 AUTH app pw => [server redis...
		SET app:1 x => OK
		SET other x => -NOPERM...
		DBSIZE => -NOPERM...
		INFO => -NOPERM...
		SUBSCRIBE news => -NOPERM...
		MULTI => OK
		SET other x => QUEUED
		EXEC => -EXECABORT Transaction discarded because of: NOPERM...`)
	node.talk(`ACL DELUSER app => 1`)
	c.talk(`GET app:1 => -NOAUTH the credentials of this connection are no longer valid`)
	c.expectClosed()

	c = dial(t, cache)
	c.send("*2", "$3", "GET", "$1000000")
	c.expect("-ERR Protocol error: unauthenticated bulk length")
	if n := cache.Stats().AuthFailures; n != 1 {
		t.Errorf("%d failed logins", n)
	}
}

func TestSubscriptions(t *testing.T) {
	cache := gatewaytest.Start(t, gateway.Redis())
	c, publisher := dial(t, cache), dial(t, cache)
	c.send("SUBSCRIBE a b", "PSUBSCRIBE n*", "SSUBSCRIBE s", "SSUBSCRIBE a b", "GET a", "PING")
	c.expect("[subscribe a 1]", "[subscribe b 2]", "[psubscribe n* 3]", "[ssubscribe s 1]", "-CROSSSLOT...", "-ERR Can't execute 'get'...", "[pong ]")
	publisher.talk("PUBLISH a 1 => 1\nPUBLISH news 2 => 1\nSPUBLISH s 3 => 1\nPUBSUB NUMSUB a => [a 1]")
	c.expect("[message a 1]", "[pmessage n* news 2]", "[smessage s 3]")

	links := func() string { return cache.Primary.Do(t, "CLIENT", "LIST", "TYPE", "pubsub").(string) }
	killed, _, _ := strings.Cut(links(), " ")
	cache.Primary.Do(t, "CLIENT", "KILL", "TYPE", "pubsub")
	await(t, "the subscriptions", func() bool {
		list := links()
		return !strings.Contains(list, killed+" ") && strings.Contains(list, "sub=2 psub=1 ssub=1")
	})
	publisher.talk("SPUBLISH s again => 1")
	c.expect("[smessage s again]")
	c.send("UNSUBSCRIBE", "PUNSUBSCRIBE", "SUNSUBSCRIBE s", "UNSUBSCRIBE", "GET a")
	c.expect("[unsubscribe a 2]", "[unsubscribe b 1]", "[punsubscribe n* 0]", "[sunsubscribe s 0]", "[unsubscribe nil 0]", "nil")
	publisher.talk("PUBLISH a 1 => 0")

	c.talk("HELLO 3 => [server...\nSUBSCRIBE a => >[subscribe a 1]\nGET a => nil")
	publisher.talk("PUBLISH a 1 => 1")
	c.expect(">[message a 1]")
}

func TestTracking(t *testing.T) {
	cache := gatewaytest.Start(t, gateway.Redis())
	c, writer := dial(t, cache), dial(t, cache)
	c.talk(`
		CLIENT TRACKING ON => -ERR a serverless cache supports CLIENT TRACKING only with RESP3...
		HELLO 3 => [server...
		CLIENT TRACKING ON PREFIX a => -ERR PREFIX option requires BCAST...
		CLIENT TRACKING ON OPTIN => OK
		GET a => nil
		CLIENT CACHING YES => OK
		GET b => nil`)
	writer.talk("SET a 1 => OK\nSET b 1 => OK")
	c.expect(">[invalidate [b]]")
	cache.Primary.Do(t, "CLIENT", "KILL", "USER", "default")
	c.expect(">[invalidate nil]")
	c.talk("CLIENT TRACKING OFF => OK\nCLIENT TRACKING ON BCAST PREFIX x => OK")
	cache.Primary.Do(t, "SET", "x1", "1")
	c.expect(">[invalidate [x1]]")
}

func TestECPUs(t *testing.T) {
	cache := gatewaytest.Start(t, gateway.Redis())
	c := dial(t, cache)
	request := harness.Command("SET", "k", strings.Repeat("x", 3<<20))
	c.talk("GET k => nil\nMULTI => OK\nINCR n => QUEUED\nEXEC => [1]\nLPOP n => -WRONGTYPE...")
	if s := cache.Stats(); s.ECPUs != 5 || s.Commands != 5 || s.Reads != 1 || s.Writes != 1 || s.Errors != 1 {
		t.Errorf("%+v", s)
	}

	cache.Settings.ECPUPerSecond = 1 // the next write uses up most of an hour
	cache.Apply(t)
	if _, err := c.Write([]byte(request)); err != nil {
		t.Fatal(err)
	}
	c.expect("OK")
	if got, want := cache.Stats().ECPUs, 5+float64(len(request)+len("+OK\r\n"))/1024; got != want {
		t.Errorf("%v ECPUs instead of %v", got, want)
	}
	c.talk(`
		INCR n => -THROTTLED...
		PING => PONG
		MULTI => OK
		INCR n => QUEUED
		EXEC => -THROTTLED...`)
	cache.Settings.ECPUPerSecond = 0
	cache.Apply(t)
	c.talk(`GET n => 1`)
	if n := cache.Stats().Throttled; n != 2 {
		t.Errorf("%d requests were throttled", n)
	}
}

func TestGoRedis(t *testing.T) {
	cache := gatewaytest.Start(t, gateway.Redis())
	secure, ctx := &tls.Config{RootCAs: cache.CA.Pool()}, t.Context()
	for _, cluster := range []bool{false, true} {
		c := redis.NewUniversalClient(&redis.UniversalOptions{Addrs: []string{cache.Settings.Endpoint}, IsClusterMode: cluster, ReadOnly: cluster, TLSConfig: secure,
			MaxRetries: -1, DialTimeout: gatewaytest.Patience, ReadTimeout: gatewaytest.Patience})
		t.Cleanup(func() { c.Close() })
		key := fmt.Sprint("cluster-", cluster)
		err := c.Watch(ctx, func(tx *redis.Tx) error {
			_, err := tx.TxPipelined(ctx, func(p redis.Pipeliner) error { return p.Set(ctx, key, "v", 0).Err() })
			return err
		}, key)
		if got := c.Get(ctx, key).Val(); err != nil || got != "v" {
			t.Errorf("%s: %q, %v", key, got, err)
		}
		if shards, err := c.ClusterShards(ctx).Result(); err != nil || len(shards) != 1 || len(shards[0].Nodes) != 2 {
			t.Errorf("%s: %v, %v", key, shards, err)
		}
	}
}
