// The differential tests with data tiering: every command is suspended until all values are on disk.

package diff

import (
	"io"
	"net"
	"regexp"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// coldShare is the number of requests of each run with tiering, in percent of a whole run.
const coldShare = 2

// coldFlags give the server a disk that is small enough to need compaction.
func coldFlags(t testing.TB) []string {
	return []string{"--maxmemory=8mb", "--tier-dir=" + t.TempDir(), "--tier-size=4mb", "--tier-min-value-size=1", "--tier-stress=yes"}
}

func TestRedisDifferentialWhenCold(t *testing.T) {
	found := newCollector(t)
	p := startPair(t, &dialects[0], func(t testing.TB, flags ...string) *harness.Server {
		return harness.Redis(t, append(coldFlags(t), flags...)...)
	})
	x := &session{t: t, p: p, s: newSource(harness.Seed(t)), wheel: newWheel(redisRows()), found: found}
	x.run(total(t) * 2 * coldShare / 100)
	found.finish()
	wantReads(t, p.ours, "INFO memory\r\nQUIT\r\n")
}

func TestMemcachedDifferentialWhenCold(t *testing.T) {
	n := total(t) * coldShare / 400
	for name, run := range map[string]func(t *testing.T, ours *harness.Server){
		"text": func(t *testing.T, ours *harness.Server) {
			x := &mcSession{t: t, s: newSource(harness.Seed(t)), found: newCollector(t), a: side{server: ours}, b: side{server: quietMemcached(t)}}
			x.run(n)
			x.found.finish()
		},
		"meta": func(t *testing.T, ours *harness.Server) {
			x := newMetaSession(t, ours, harness.Seed(t))
			x.runVerbs(metaWheel(), n)
			x.found.finish()
		},
		"binary": func(t *testing.T, ours *harness.Server) {
			x := &binSession{t: t, s: newSource(harness.Seed(t)), found: newCollector(t), a: binSide{server: ours}, b: binSide{server: quietMemcached(t)}}
			x.run(n)
			x.found.finish()
		},
	} {
		t.Run(name, func(t *testing.T) {
			ours := harness.Memcached(t, coldFlags(t)...)
			run(t, ours)
			wantReads(t, ours, "stats\r\nquit\r\n")
		})
	}
}

// wantReads requires that the run has met cold values. request asks for the statistics and closes the connection.
func wantReads(t *testing.T, s *harness.Server, request string) {
	c, err := net.Dial("tcp", s.Addr)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if _, err := io.WriteString(c, request); err != nil {
		t.Fatal(err)
	}
	stats, err := io.ReadAll(c)
	reads := regexp.MustCompile(`tier_reads[: ]([1-9]\d*)`).FindSubmatch(stats)
	if err != nil || reads == nil {
		t.Fatalf("no value was read from disk: %v\n%s", err, stats)
	}
	t.Logf("%s values were read from disk", reads[1])
}
