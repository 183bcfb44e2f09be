// Where clients are sent, beside redis-server in cluster mode: byte for byte.

package cluster

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// twin is a cluster of two nodes, A with slots 0 to 8191 and B with the others but the last, which nobody serves.
type twin struct {
	t     *testing.T
	nodes [2]*harness.Server
	conns map[string]*harness.Conn // by the name of the node, and a mark after it for further ones
	names *strings.Replacer        // puts A and B for their ports and ids
	ids   [2]string
}

func newTwin(t *testing.T, start func(port int) *harness.Server) *twin {
	c := &twin{t: t, conns: map[string]*harness.Conn{}}
	for i := range c.nodes {
		c.nodes[i] = start(harness.FreeNodePort(t))
	}
	var names []string
	for i, n := range c.nodes {
		n.AwaitReady(t)
		harness.Eventually(t, harness.Patience, "the node has its slots", func() (bool, string) {
			_, err := ask(n, "CLUSTER", "ADDSLOTSRANGE", 8192*i, 8191+8191*i)
			return err == nil || strings.Contains(err.Error(), "busy"), fmt.Sprint(err)
		})
		id, _ := ask(n, "CLUSTER", "MYID")
		c.ids[i] = fmt.Sprint(id)
		names = append(names, ":"+strconv.Itoa(n.Port), ":"+"AB"[i:i+1], c.ids[i], "AB"[i:i+1])
	}
	c.names = strings.NewReplacer(names...)
	if _, err := ask(c.nodes[1], "CLUSTER", "SET-CONFIG-EPOCH", 7); err != nil { // or they would have to agree on one first
		t.Fatal(err)
	}
	if _, err := ask(c.nodes[1], "CLUSTER", "MEET", "127.0.0.1", c.nodes[0].Port); err != nil {
		t.Fatal(err)
	}
	harness.Eventually(t, harness.Patience, "the nodes know each other", func() (bool, string) {
		for _, n := range c.nodes {
			info, err := ask(n, "CLUSTER", "INFO")
			if text := fmt.Sprint(info); !strings.Contains(text, "cluster_slots_assigned:16383") || !strings.Contains(text, "cluster_state:ok") {
				return false, fmt.Sprint(text, err)
			}
		}
		return true, ""
	})
	return c
}

// do has a node answer, and gives its bytes with names in place of ports and ids.
func (c *twin) do(line string) string {
	c.t.Helper()
	words := strings.Fields(strings.NewReplacer("<A>", c.ids[0], "<B>", c.ids[1]).Replace(line))
	conn := c.conns[words[0]]
	if conn == nil {
		conn = c.nodes[words[0][0]-'A'].Dial(c.t)
		c.conns[words[0]] = conn
	}
	return c.names.Replace(conn.Do(words[1:]...).Raw)
}

// TestRedirections: foo is in slot 12182 and B's, bar in 5061 and hello in 866, which are A's; 16383 is the slot of hia.
func TestRedirections(t *testing.T) {
	ours := newTwin(t, func(port int) *harness.Server { return start(t, port, "--cluster-require-full-coverage=no") })
	for _, n := range ours.nodes {
		harness.Eventually(t, harness.Patience, "a node without replicas keeps no changes for them", func() (bool, string) {
			info, err := ask(n, "INFO", "replication")
			return strings.Contains(fmt.Sprint(info), "repl_backlog_active:0"), fmt.Sprint(info, err)
		})
	}
	theirs := newTwin(t, func(port int) *harness.Server {
		return harness.Redis7.Start(t, port, "--cluster-enabled", "yes", "--cluster-require-full-coverage", "no")
	})
	if got := slot("hia"); got != 16383 {
		t.Fatal("hia is in slot", got)
	}
	same := func(lines string) {
		t.Helper()
		for line := range strings.Lines(lines) {
			if line = strings.TrimSpace(line); line == "" {
				continue
			}
			if a, b := ours.do(line), theirs.do(line); a != b {
				t.Errorf("%s\nours:   %q\ntheirs: %q", line, a, b)
			}
		}
	}
	same(`
		A GET foo
		B GET bar
		A SET foo 1
		A GET hia
		B GET hia
		A MGET foo bar
		A MGET bar foo
		A MGET bar hello
		A MGET hia bar
		A MGET {bar}1 {bar}2
		A MSET {foo}1 a {foo}2 b
		A DEL foo bar
		A EXISTS
		A RENAME bar hello
		A SUNIONSTORE {bar}1 {bar}2 foo
		A EVAL return{KEYS[1]} 1 foo
		A EVAL return{KEYS[1]} 2 foo bar
		A EVAL return(redis.call('get','foo')) 0
		A EVAL return(redis.pcall('get','hello').err) 1 bar
		A XREAD STREAMS foo bar 0 0
		A XREAD STREAMS foo 0
		A BLPOP foo bar 0
		A BLPOP foo 0
		A SPUBLISH foo x
		A SSUBSCRIBE foo
		A SSUBSCRIBE bar hello
		A SORT foo
		A SORT bar BY w_* GET foo
		A OBJECT ENCODING foo
		A MEMORY USAGE foo
		A READONLY
		A GET foo
		A READWRITE
		A ASKING
		A GET foo
		A MULTI
		A GET foo
		A GET bar
		A EXEC
		A MULTI
		A SET bar 1
		A SET hello 1
		A EXEC
		A MULTI
		A SET bar 1
		A GET bar
		A EXEC
		A MULTI
		A SPUBLISH bar x
		A GET hello
		A EXEC
		A MULTI
		A SPUBLISH bar x
		A GET bar
		A EXEC
		A WATCH foo
		A WATCH bar hello
		A WATCH bar
		A UNWATCH
		A DEL bar
		A CLUSTER COUNTKEYSINSLOT 16384
		A CLUSTER SETSLOT 5061 IMPORTING <B>
		A CLUSTER SETSLOT 12182 MIGRATING <B>
		A CLUSTER SETSLOT 12182 NODE xyz
		A CLUSTER SETSLOT 12182 NODE
		A CLUSTER SETSLOT 12182 HITHER <B>
		A CLUSTER SETSLOT 99999 STABLE
		A CLUSTER ADDSLOTS 5061
		A CLUSTER ADDSLOTS 16383 16383
		A CLUSTER ADDSLOTS x
		A CLUSTER ADDSLOTSRANGE 5 4
		A CLUSTER ADDSLOTSRANGE 5
		A CLUSTER DELSLOTS 16383
		A CLUSTER FORGET xyz
		A CLUSTER FORGET <A>
		A CLUSTER REPLICATE xyz
		A CLUSTER REPLICATE <A>
		A CLUSTER REPLICATE <B>
		A CLUSTER REPLICAS xyz
		A CLUSTER REPLICAS <A>
		A CLUSTER FAILOVER
		A CLUSTER FAILOVER SOON
		A CLUSTER RESET SOON
		A CLUSTER MEET nohost 1
		A CLUSTER MEET 127.0.0.1 0
		A CLUSTER MEET 127.0.0.1 x
		A CLUSTER SET-CONFIG-EPOCH 5
		A CLUSTER COUNT-FAILURE-REPORTS <B>
		A CLUSTER COUNT-FAILURE-REPORTS xyz
		A CLUSTER NONSENSE
		A CLUSTER SLOTS
		B CLUSTER SLOTS
	`)
	// The slot of bar moves from A to B, key by key.
	same(`
		A SET bar 1
		A SET {bar}1 1
		B CLUSTER SETSLOT 5061 IMPORTING <A>
		A CLUSTER SETSLOT 5061 MIGRATING <B>
		A GET bar
		A GET {bar}2
		A SET {bar}2 1
		A MGET bar {bar}1
		A MGET bar {bar}2
		A MGET {bar}2 {bar}3
		A DEL bar {bar}2
		A EXISTS {bar}2
		A BLPOP {bar}2 0
		A EVAL return(redis.call('get',KEYS[1])) 1 {bar}2
		A EVAL return(redis.call('get',KEYS[1])) 1 {bar}1
		A MULTI
		A GET {bar}2
		A GET {bar}1
		A EXEC
		B GET bar
		B ASKING
		B GET bar
		B GET bar
		B ASKING
		B SET {bar}2 x
		B ASKING
		B MGET {bar}2 {bar}3
		B ASKING
		B MGET {bar}2 {bar}2
		B ASKING
		B PING
		B GET {bar}2
		B ASKING
		B MULTI
		B GET {bar}2
		B EXEC
		B ASKING
		B EVAL return(redis.call('get',KEYS[1])) 1 {bar}2
		A SPUBLISH bar x
		B SPUBLISH bar x
		A CLUSTER SETSLOT 5061 NODE <B>
		A DEL bar {bar}1
		A CLUSTER SETSLOT 5061 NODE <B>
		B CLUSTER SETSLOT 5061 NODE <B>
		A GET bar
		B GET bar
		B GET {bar}2
	`)
	// Nobody serves the last slot, and that matters from now on.
	for _, c := range []*twin{ours, theirs} {
		c.do("A CONFIG SET cluster-require-full-coverage yes")
		c.do("A CLUSTER DELSLOTS 8191") // the original looks again when something changes
		harness.Eventually(t, harness.Patience, "the cluster is down", func() (bool, string) {
			r := c.do("A GET hello")
			return strings.Contains(r, "CLUSTERDOWN"), r
		})
	}
	same(`
		A GET hello
		A GET foo
		A GET hia
		A SPUBLISH hello x
		A PING
		A EVAL return(redis.call('get',KEYS[1])) 1 hello
		A CONFIG SET cluster-allow-reads-when-down yes
		A GET hello
		A SET hello 1
		A GET foo
		A CONFIG SET cluster-allow-pubsubshard-when-down no
		A SPUBLISH hello x
	`)
}
