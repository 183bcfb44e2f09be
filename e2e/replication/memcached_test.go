// A memcached with a replica: warm when its clients need it, and nothing that they have to know.

package replication

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/e2e/harness"
	"github.com/cachesrv/cachesrv/engine/testca"
)

// startMemcached starts ours at a port that stays the same over its lives.
func startMemcached(t *testing.T, port int, args ...string) *harness.Server {
	t.Helper()
	s := harness.Start(t, "memcached", harness.Bin(t), port, append([]string{"--engine=memcached", "--port=" + strconv.Itoa(port)}, args...)...)
	s.AwaitReady(t)
	return s
}

// items is everything that a server has: keys with expiry and version, each with its flags and value.
func items(t *testing.T, s *harness.Server) []string {
	t.Helper()
	c := s.Dial(t)
	defer c.Close()
	c.Send("lru_crawler metadump all\r\n")
	var list []string
	for _, line := range c.UntilEnd() {
		key, rest, _ := strings.Cut(strings.TrimPrefix(line, "key="), " ")
		if line == "END" {
			continue
		}
		var kept []string
		for _, f := range strings.Fields(rest) {
			if strings.HasPrefix(f, "exp=") || strings.HasPrefix(f, "cas=") || strings.HasPrefix(f, "size=") {
				kept = append(kept, f)
			}
		}
		list = append(list, key+" "+strings.Join(kept, " "))
	}
	for i, entry := range list {
		key, _, _ := strings.Cut(entry, " ")
		c.Send("mg " + key + " f k v\r\n")
		head := c.Line()
		list[i] += " " + head
		if strings.HasPrefix(head, "VA") {
			list[i] += " " + c.Line()
		}
	}
	slices.Sort(list)
	return list
}

// sameItems waits until a replica has what its primary has.
func sameItems(t *testing.T, primary, replica *harness.Server) {
	t.Helper()
	harness.Eventually(t, harness.Patience, "the replica has the same items", func() (bool, string) {
		a, b := items(t, primary), items(t, replica)
		if slices.Equal(a, b) {
			return true, ""
		}
		for i := range min(len(a), len(b)) {
			if a[i] != b[i] {
				return false, fmt.Sprintf("%d and %d items, one is\n%.300s\n%.300s", len(a), len(b), a[i], b[i])
			}
		}
		return false, fmt.Sprintf("%d and %d items", len(a), len(b))
	})
}

// play sends random requests of all kinds that change items.
func play(t *testing.T, c *harness.Conn, dice *rand.Rand, n int) {
	t.Helper()
	for range n {
		key, body := "k"+strconv.Itoa(dice.IntN(300)), strings.Repeat(strconv.Itoa(dice.IntN(10)), 1+dice.IntN(200))
		expiry := []int{0, 0, 1000, 5000}[dice.IntN(4)]
		switch dice.IntN(14) {
		case 0, 1, 2:
			c.Send(fmt.Sprintf("set %s %d %d %d\r\n%s\r\n", key, dice.IntN(1000), expiry, len(body), body))
		case 3:
			c.Send(fmt.Sprintf("add %s 1 %d %d\r\n%s\r\n", key, expiry, len(body), body))
		case 4:
			c.Send(fmt.Sprintf("append %s 0 0 %d\r\n%s\r\n", key, len(body), body))
		case 5:
			c.Send(fmt.Sprintf("prepend %s 0 0 %d\r\n%s\r\n", key, len(body), body))
		case 6:
			c.Send(fmt.Sprintf("set n%s 0 0 2\r\n17\r\n", key))
		case 7:
			c.Send(fmt.Sprintf("incr n%s %d\r\n", key, dice.IntN(1000)))
		case 8:
			c.Send(fmt.Sprintf("delete %s\r\n", key))
		case 9:
			c.Send(fmt.Sprintf("touch %s %d\r\n", key, expiry))
		case 10:
			c.Send("gets " + key + "\r\n")
			c.UntilEnd()
			continue
		case 11:
			c.Send(fmt.Sprintf("md %s I T%d\r\n", key, 100+expiry))
		case 12:
			c.Send(fmt.Sprintf("ma m%s N%d J5 c\r\n", key, expiry))
		case 13:
			c.Send(fmt.Sprintf("ms %s %d T%d F7 c\r\n%s\r\n", key, len(body), expiry, body))
		}
		c.Line()
	}
}

// TestMemcachedReplica has a replica follow random changes and cuts of its link. When the primary is killed, clients find everything there, versions too, and the replica is theirs.
func TestMemcachedReplica(t *testing.T) {
	t.Parallel()
	dice := rand.New(rand.NewPCG(harness.Seed(t), 0))
	port := harness.FreePort(t)
	primary := startMemcached(t, port)
	c := primary.Dial(t)
	play(t, c, dice, 3000)
	w := newWay(t, port)
	replica := startMemcached(t, harness.FreePort(t), "--replicaof=127.0.0.1 "+strconv.Itoa(w.port))
	sameItems(t, primary, replica)
	for range times(4) {
		play(t, c, dice, 500)
		w.cut()
		play(t, c, dice, 500)
		sameItems(t, primary, replica)
	}
	if n := strings.Count(primary.Output(), "starting a full sync of a replica"); n != 1 {
		t.Errorf("it got all items %d times\n%s", n, primary.Output())
	}
	c.Ask("set last 5 0 3\r\nnew\r\n", "STORED\r\n")
	c.Send("gets last\r\n")
	version := strings.Fields(c.Line())[4]
	sameItems(t, primary, replica)

	primary.Signal(t, syscall.SIGKILL)
	primary.Wait(t, harness.Patience)
	d := replica.Dial(t)
	d.Ask("gets last\r\n", "VALUE last 5 3 "+version+"\r\nnew\r\nEND\r\n")
	d.Ask("cas last 5 0 5 "+version+"\r\nnewer\r\n", "STORED\r\n")
	harness.Eventually(t, harness.Patience, "changes make it a server of its own", func() (bool, string) { // those count that come when it has noticed
		d.Ask("set more 0 0 1\r\nx\r\n", "STORED\r\n")
		return strings.Contains(replica.Output(), "clients are writing to this server: replication stopped"), replica.Output()
	})
	primary = startMemcached(t, port) // and takes nothing away
	primary.Dial(t).Ask("set last 0 0 1\r\nx\r\n", "STORED\r\n")
	time.Sleep(time.Second)
	d.Ask("get last\r\n", "VALUE last 5 5\r\nnewer\r\nEND\r\n")
}

// TestMemcachedPrimaryBeginsAnew restarts a primary that loses its items by that. The replica keeps them until the primary has some, which are the truth then.
func TestMemcachedPrimaryBeginsAnew(t *testing.T) {
	t.Parallel()
	port := harness.FreePort(t)
	primary := startMemcached(t, port)
	primary.Dial(t).Ask("set k 0 0 1\r\nx\r\n", "STORED\r\n")
	replica := startMemcached(t, harness.FreePort(t), "--replicaof=127.0.0.1 "+strconv.Itoa(port))
	sameItems(t, primary, replica)
	primary.Signal(t, syscall.SIGTERM)
	primary.Wait(t, harness.Patience)
	primary = startMemcached(t, port)
	replica.AwaitOutput(t, "the primary restarted empty", harness.Patience)
	replica.Dial(t).Ask("get k\r\n", "VALUE k 0 1\r\nx\r\nEND\r\n")
	primary.Dial(t).Ask("set other 0 0 1\r\ny\r\n", "STORED\r\n")
	sameItems(t, primary, replica)
}

// TestMemcachedReplicaLogsIn follows a primary that wants to know who comes.
func TestMemcachedReplicaLogsIn(t *testing.T) {
	t.Parallel()
	file := t.TempDir() + "/users"
	writeFile(t, file, "user:secret\n")
	port := harness.FreePort(t)
	primary := startMemcached(t, port, "--auth-file="+file)
	c := primary.Dial(t)
	c.Ask("set auth 0 0 11\r\nuser secret\r\n", "STORED\r\n")
	c.Ask("set k 0 0 1\r\nx\r\n", "STORED\r\n")
	wrong := startMemcached(t, harness.FreePort(t), "--replicaof=127.0.0.1 "+strconv.Itoa(port), "--masteruser=user", "--masterauth=wrong")
	wrong.AwaitOutput(t, "WRONGPASS", harness.Patience)
	replica := startMemcached(t, harness.FreePort(t), "--replicaof=127.0.0.1 "+strconv.Itoa(port), "--masteruser=user", "--masterauth=secret")
	d := replica.Dial(t)
	harness.Eventually(t, harness.Patience, "the item is there", func() (bool, string) {
		d.Send("get k\r\n")
		lines := d.UntilEnd()
		return len(lines) == 3, strings.Join(lines, " ")
	})
}

// TestMemcachedReplicaByTLS follows a primary that wants certificates. Another authority's are of no use.
func TestMemcachedReplicaByTLS(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	files := func(name string) []string {
		ca, authority := testca.New(t, name), filepath.Join(dir, name+".crt")
		ca.WriteTo(authority)
		cert, key := testca.Files(t, dir, name+"-server", ca.Issue(testca.Leaf{Name: "server"}))
		return []string{"--ssl-chain-cert=" + cert, "--ssl-key=" + key, "--ssl-ca-cert=" + authority}
	}
	own, foreign := files("own"), files("foreign")
	port, secure := harness.FreePort(t), harness.FreePort(t)
	primary := startMemcached(t, port, append(own, "--enable-ssl=yes", "--ssl-verify-mode=2", fmt.Sprint("--bind=notls:127.0.0.1 127.0.0.1:", secure))...)
	primary.Dial(t).Ask("set k 0 0 1\r\nx\r\n", "STORED\r\n")
	from := []string{fmt.Sprint("--replicaof=127.0.0.1 ", secure), "--tls-replication=yes"}
	stranger := startMemcached(t, harness.FreePort(t), append(foreign, from...)...)
	stranger.AwaitOutput(t, "certificate signed by unknown authority", harness.Patience)
	replica := startMemcached(t, harness.FreePort(t), append(own, from...)...)
	sameItems(t, primary, replica)
	if n := len(items(t, stranger)); n != 0 {
		t.Errorf("the stranger has %d items", n)
	}
}

// TestMemcachedFlushToCome has replicas learn of a flush_all with a delay, before and after they have all items. It comes though the primary is gone by then.
func TestMemcachedFlushToCome(t *testing.T) {
	t.Parallel()
	port := harness.FreePort(t)
	primary := startMemcached(t, port)
	follow := func() *harness.Server {
		r := startMemcached(t, harness.FreePort(t), "--replicaof=127.0.0.1 "+strconv.Itoa(port))
		sameItems(t, primary, r)
		return r
	}
	c := primary.Dial(t)
	c.Ask("set a 0 0 1\r\nx\r\n", "STORED\r\n")
	replicas := []*harness.Server{follow()}
	c.Ask("flush_all 5\r\nset b 0 0 1\r\nx\r\n", "OK\r\nSTORED\r\n")
	sameItems(t, primary, replicas[0])
	replicas = append(replicas, follow())
	primary.Signal(t, syscall.SIGKILL)
	primary.Wait(t, harness.Patience)
	for _, r := range replicas {
		d := r.Dial(t)
		harness.Eventually(t, harness.Patience, "it is a server of its own, and the flush has come", func() (bool, string) {
			d.Ask("set more 0 0 1\r\nx\r\n", "STORED\r\n")
			d.Send("get a b\r\n")
			got := strings.Join(d.UntilEnd(), " ")
			return got == "END", got
		})
	}
}
