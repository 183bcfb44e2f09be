// Ways through the tools that copy between running servers, and what they say about a target that cannot take everything.

package crossing

import (
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/e2e/harness"
	"github.com/cachesrv/cachesrv/e2e/internal/dataset"
)

// copy follows the source's changes, and ends as the manual says: stop the writers, and press Enter.
func (c column) copy(from, to *harness.Server) {
	c.Helper()
	d := c.fill(c.cache(from), dataset.Copied)
	d.TTLDrift = 5 * time.Second // as documented
	tl := c.begin("copy", "--follow", from.Addr, to.Addr)
	tl.awaitPrompt()
	d.AwaitWrites()
	d.Pause()
	tl.pressEnter()
	tl.wantSuccess()
	d.Check("cachesrv copy", c.cache(to))
}

func TestCopyIntoCluster(t *testing.T) {
	inEveryVariant(t, func(c column) { c.copy(c.start(), c.cluster(2)[0]) })
}

func TestCopyFromCluster(t *testing.T) {
	inEveryVariant(t, func(c column) { c.copy(c.cluster(2)[0], c.start()) })
}

func TestClusterImport(t *testing.T) {
	inEveryVariant(t, func(c column) {
		from, to := c.cluster(2)[0], c.cluster(3)[0]
		d := c.fill(c.cache(from), dataset.Copied)
		tl := c.begin("cluster", "import", from.Addr, "--addr="+to.Addr, "--pause=10m")
		tl.awaitPrompt()
		d.AwaitWrites()
		tl.pressEnter()
		tl.wantSuccess()
		d.Abandon()
		d.Check("cachesrv cluster import", c.cache(to))
	})
}

// Redis has functions and scripts, and no other state.
func TestCopyToRedisNamesWhatItCannotTake(t *testing.T) {
	t.Parallel()
	c := column{T: t}
	from := c.start()
	var names []string
	for _, name := range dataset.Lasting(t, c.cache(from), dataset.Copied) {
		dataset.CreateState(t, c.cache(from), name)
		if name != "functions" && name != "scripts" {
			names = append(names, name)
		}
	}
	documents := c.must(from, "SCAN", "0", "COUNT", "100000", "TYPE", "ReJSON-RL").Elems[1].Strings()
	c.must(from, append([]string{"DEL"}, documents...)...) // so that Redis takes every key
	c.begin("copy", from.Addr, harness.OracleRedis(t).Addr).wantRefusal(names...)
}

func TestCopyToRedisNamesAnUnknownType(t *testing.T) {
	t.Parallel()
	c := column{T: t}
	from := c.start()
	c.must(from, "JSON.SET", "document", "$", "{}")
	c.begin("copy", from.Addr, harness.OracleRedis(t).Addr).wantRefusal("document")
}

// Pending events are not copied, and these cannot reach their stream.
func TestToolsNameEventsThatStayPending(t *testing.T) {
	t.Parallel()
	c := column{T: t}
	from := c.cluster(1)[0]
	dataset.CreateState(t, c.cache(from), "pending-events")
	c.begin("copy", from.Addr, c.start().Addr).wantRefusal("pending-events")
	c.begin("cluster", "import", from.Addr, "--addr="+c.cluster(1)[0].Addr, "--finish").wantRefusal("pending-events")
}
