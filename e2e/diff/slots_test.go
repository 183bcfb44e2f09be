// Keys by hash slot beside redis-server and valkey-server in cluster mode: which slot a key has, what a slot holds, and what cluster mode refuses.

package diff

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// slotPair gives a connection to our server with keys by slot, and one to redis-server that serves all slots alone.
func slotPair(t *testing.T) (ours, theirs *harness.Conn) {
	node := harness.OracleRedis(t, "--bind", "127.0.0.1", "--cluster-enabled", "yes", "--cluster-port", strconv.Itoa(harness.FreePort(t)))
	theirs = node.Dial(t)
	if r := theirs.Do("CLUSTER", "ADDSLOTSRANGE", "0", "16383"); r.IsError() {
		t.Fatal(r)
	}
	harness.Eventually(t, harness.Patience, "the original serves its slots", func() (bool, string) {
		r := theirs.Do("GET", "a")
		return !r.IsError(), r.Raw
	})
	return harness.Redis(t, "--keys-by-slot=yes").Dial(t), theirs
}

func TestSlotsAsTheOriginals(t *testing.T) {
	ours, theirs := slotPair(t)
	same := func(words ...string) {
		t.Helper()
		if a, b := ours.Do(words...), theirs.Do(words...); a.Raw != b.Raw {
			t.Errorf("%q\nours:   %s\ntheirs: %s", words, a, b)
		}
	}
	r := rand.New(rand.NewPCG(harness.Seed(t), 1))
	slots := map[string]bool{}
	for i := range 1_500 {
		name := randomTagged(r)
		same("CLUSTER", "KEYSLOT", name)
		if i%3 == 0 {
			same("SET", name, "v")
			slots[strings.Trim(theirs.Do("CLUSTER", "KEYSLOT", name).Raw, ":\r\n")] = true
		}
	}
	for slot := range slots {
		same("CLUSTER", "COUNTKEYSINSLOT", slot)
		a, b := ours.Do("CLUSTER", "GETKEYSINSLOT", slot, "100000").Strings(), theirs.Do("CLUSTER", "GETKEYSINSLOT", slot, "100000").Strings()
		slices.Sort(a)
		slices.Sort(b)
		if len(b) == 0 || !slices.Equal(a, b) {
			t.Errorf("slot %s\nours:   %q\ntheirs: %q", slot, a, b)
		}
		if n := len(ours.Do("CLUSTER", "GETKEYSINSLOT", slot, "2").Strings()); n != min(2, len(b)) {
			t.Errorf("slot %s: %d keys come when 2 are asked for", slot, n)
		}
	}
	for _, line := range []string{
		"CLUSTER KEYSLOT", "CLUSTER COUNTKEYSINSLOT", "CLUSTER COUNTKEYSINSLOT -1", "CLUSTER COUNTKEYSINSLOT 16384", "CLUSTER COUNTKEYSINSLOT x",
		"CLUSTER COUNTKEYSINSLOT 99999999999999999999", "CLUSTER GETKEYSINSLOT 1", "CLUSTER GETKEYSINSLOT 1 0", "CLUSTER GETKEYSINSLOT 1 -1", "CLUSTER GETKEYSINSLOT x -1",
		"CLUSTER GETKEYSINSLOT -1 x", "CLUSTER GETKEYSINSLOT 16384 1", "CLUSTER GETKEYSINSLOT 1 99999999999999999999",
		"SELECT 0", "SELECT 1", "SELECT 99", "SELECT -1", "SELECT x", "SWAPDB 0 0", "SWAPDB 0 1", "SWAPDB x y", "MOVE {t}a 0", "MOVE {t}a 1", "MOVE {t}a x",
		"SET {t}a 1", "COPY {t}a {t}b", "COPY {t}a {t}b DB 0", "COPY {t}a {t}b DB 1", "COPY {t}a {t}b DB x", "COPY {t}no {t}b DB 1", "DBSIZE", "INFO keyspace",
		"MULTI", "CLUSTER COUNTKEYSINSLOT 15891", "CLUSTER GETKEYSINSLOT 15891 0", "CLUSTER KEYSLOT t", "EXEC", "FLUSHALL", "CLUSTER COUNTKEYSINSLOT 15891", "DBSIZE",
	} {
		same(strings.Fields(line)...)
	}
}

// randomTagged is a name of any bytes, often with braces somewhere.
func randomTagged(r *rand.Rand) string {
	var b strings.Builder
	for range r.IntN(5) {
		switch r.IntN(4) {
		case 0:
			b.WriteString([]string{"{", "}", "{}", "}{"}[r.IntN(4)])
		case 1:
			b.WriteByte(byte(r.Uint32()))
		default:
			fmt.Fprint(&b, "k", r.IntN(1<<r.IntN(30)))
		}
	}
	return b.String()
}

// beside gives connections to a server of ours and to valkey-server, each being a cluster's only node.
func beside(t *testing.T, more ...string) (to [2]*harness.Conn) {
	port, own := harness.FreeNodePort(t), harness.FreeNodePort(t)
	settings := append([]string{"--cluster-enabled=yes", "--bind=127.0.0.1", "--save="}, more...)
	nodes := []*harness.Server{
		harness.Start(t, "redis", harness.Bin(t), own, append(settings, "--port="+strconv.Itoa(own))...),
		harness.Valkey.Run(t, port, split(append(settings, "--port="+strconv.Itoa(port)))...),
	}
	for i, n := range nodes {
		n.AwaitReady(t)
		to[i] = n.Dial(t)
		if r := to[i].Do("CLUSTER", "ADDSLOTSRANGE", "0", "16383"); r.IsError() {
			t.Fatal(r)
		}
		harness.Eventually(t, harness.Patience, "it serves its slots", func() (bool, string) {
			r := to[i].Do("GET", "a")
			return !r.IsError(), r.Raw
		})
	}
	return to
}

// sameAnswers compares the answers to some requests byte for byte.
func sameAnswers(t *testing.T, to [2]*harness.Conn, lines []string) {
	t.Helper()
	for _, line := range lines {
		if a, b := to[0].Do(strings.Fields(line)...), to[1].Do(strings.Fields(line)...); a.Raw != b.Raw {
			t.Errorf("%s\nours:   %q\ntheirs: %q", line, a.Raw, b.Raw)
		}
	}
}

// TestDatabasesAsValkeys compares what leads to several databases of a cluster, and what is refused there.
func TestDatabasesAsValkeys(t *testing.T) {
	sameAnswers(t, beside(t, "--cluster-databases=4"), []string{
		"CONFIG GET cluster-databases", "SELECT 0", "SELECT 4", "SELECT -1", "SELECT x", "SET {a}1 zero", "SELECT 3", "GET {a}1", "SET {a}1 three", "SET {a}2 three", "DBSIZE",
		"CLUSTER COUNTKEYSINSLOT 15495", "CLUSTER GETKEYSINSLOT 15495 1", "CLUSTER SLOT-STATS SLOTSRANGE 15495 15495", "MOVE {a}1 0", "MOVE {a}1 3", "MOVE {a}1 4", "MOVE {a}1 x", "MOVE {a}1 1", "MOVE {a}1 1",
		"COPY {a}2 {a}2", "COPY {a}2 {a}2 DB 3", "COPY {a}2 {a}2 DB 4", "COPY {a}2 {a}2 DB 1", "COPY {a}2 {a}1 DB 1", "COPY {a}2 {a}1 DB 1 REPLACE", "COPY {a}2 b DB 1",
		"SWAPDB 0 1", "SWAPDB 0 0", "SWAPDB x 9", "KEYS *", "SCAN 0",
		"MULTI", "SELECT 1", "GET {a}1", "SELECT 9", "GET {a}2", "EXEC", "GET {a}1", "CLUSTER GETKEYSINSLOT 15495 1000000 ", "FLUSHDB", "DBSIZE", "SELECT 0", "GET {a}1",
		"EVAL redis.call('select',3)return(redis.call('set',KEYS[1],'x')) 1 {a}3", "GET {a}3", "DBSIZE", "SELECT 3", "DBSIZE", "GET {a}3",
		"CLUSTER FLUSHSLOT 15495", "DBSIZE", "SELECT 0", "DBSIZE", "SET {a}1 x", "FLUSHALL", "SELECT 3", "DBSIZE",
	})
}

// TestDatabaseRightsAsValkeys compares what a user with some databases may do.
func TestDatabaseRightsAsValkeys(t *testing.T) {
	sameAnswers(t, beside(t, "--cluster-databases=8"), []string{
		"ACL SETUSER u on nopass +@all ~* &* db=1,2", "ACL GETUSER u", "ACL SETUSER u db=", "ACL SETUSER u db=x", "ACL SETUSER u db=1,,2", "ACL SETUSER u db=1,", "ACL SETUSER u db=-1", "ACL SETUSER u db=2147483648",
		"ACL SETUSER v resetdbs", "ACL GETUSER v", "ACL SETUSER v DB=5,4,5", "ACL GETUSER v",
		"ACL DRYRUN u GET a", "ACL DRYRUN u SELECT 1", "ACL DRYRUN u SELECT 0", "ACL DRYRUN u SELECT x", "ACL DRYRUN u MOVE a 0", "ACL DRYRUN u COPY a b DB 0", "ACL DRYRUN u SWAPDB 1 2", "ACL DRYRUN u SWAPDB 0 1",
		"ACL DRYRUN u FLUSHALL", "ACL DRYRUN u FLUSHDB", "ACL DRYRUN u DBSIZE", "ACL DRYRUN u KEYS *", "ACL DRYRUN u SCAN 0", "ACL DRYRUN u RANDOMKEY", "ACL DRYRUN u PING", "ACL DRYRUN u INFO", "ACL DRYRUN u CLIENT LIST",
		"ACL DRYRUN u MULTI", "ACL DRYRUN u EXEC", "ACL DRYRUN u EVAL x 0", "ACL DRYRUN u PUBLISH a b", "ACL DRYRUN u SPUBLISH a b", "ACL DRYRUN u SUBSCRIBE a", "ACL DRYRUN u WAIT 0 0", "ACL DRYRUN u CONFIG GET *", "ACL DRYRUN u SAVE",
		"ACL DRYRUN u WATCH a", "ACL DRYRUN u UNWATCH", "ACL DRYRUN u OBJECT ENCODING a", "ACL DRYRUN u MEMORY USAGE a", "ACL DRYRUN u SCRIPT LOAD x", "ACL DRYRUN u FUNCTION LIST", "ACL DRYRUN u FCALL f 0", "ACL DRYRUN u CLUSTERSCAN 0",
		"AUTH u x", "GET a", "PING", "DBSIZE", "FLUSHALL", "SELECT 0", "SELECT 3", "SELECT 1", "SET a 1", "GET a", "MOVE a 0", "MOVE a 2", "COPY a a DB 0", "COPY a a DB 2", "COPY a a DB x", "MOVE a x",
		"MULTI", "SELECT 2", "GET a", "EXEC", "MULTI", "SELECT 0", "GET a", "EXEC", "GET a", "FLUSHALL", "FLUSHDB", "DBSIZE",
	})
}

// TestSlotCommandsAsValkeys compares the commands about slots that came with Valkey.
func TestSlotCommandsAsValkeys(t *testing.T) {
	sameAnswers(t, beside(t, "--cluster-slot-stats-enabled=yes"), []string{
		"CONFIG SET cluster-slot-stats-enabled no", "MSET {a}1 x {a}2 y", "CLUSTER SLOT-STATS SLOTSRANGE 15494 15496", "CLUSTER SLOT-STATS ORDERBY key-count LIMIT 3", "CLUSTER SLOT-STATS ORDERBY key-count ASC LIMIT 2",
		"CLUSTER SLOT-STATS ORDERBY cpu-usec", "CLUSTER SLOT-STATS SLOTSRANGE 2 1", "CLUSTER SLOT-STATS x y", "CLUSTER SLOT-STATS ORDERBY key-count LIMIT 0", "CLUSTER SLOT-STATS ORDERBY key-count ASC ASC",
		"CONFIG SET cluster-slot-stats-enabled yes", "CONFIG RESETSTAT", "SET b 1", "CLUSTER SLOT-STATS ORDERBY network-bytes-out LIMIT 0", "CLUSTER SLOT-STATS SLOTSRANGE 0 0",
		"CLUSTERSCAN 0", "CLUSTERSCAN 0 SLOT 15495", "CLUSTERSCAN 0 SLOT 1 SLOT 2", "CLUSTERSCAN 0-{b}-0 SLOT 3300 TYPE string", "CLUSTERSCAN 0-{b}-0 SLOT 3301", "CLUSTERSCAN x", "CLUSTERSCAN 0 TYPE y", "CLUSTERSCAN 0-{b}-0 SLOT 3300 MATCH y*",
		"CLUSTER FLUSHSLOT 15495", "DBSIZE", "CLUSTER FLUSHSLOT 15495 ASYNC", "CLUSTER FLUSHSLOT 16384", "CLUSTER FLUSHSLOT 1 x", "CLUSTER FLUSHSLOT 1 SYNC ASYNC", "CLUSTER FLUSHSLOT",
		"CLUSTER REPLICATE NO ONE", "CLUSTER REPLICATE no", "CLUSTER REPLICATE NO TWO", "CLUSTER REPLICATE NO ONE x", "CLUSTER REPLICATE",
		"COMMAND INFO clusterscan cluster|flushslot cluster|slot-stats cluster|replicate",
	})
}
