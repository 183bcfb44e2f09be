// Tests of data tiering in the dispatcher. The differential tests run all commands on cold values.

package memcached

import (
	"fmt"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/vfs"
	diskfaults "github.com/cachesrv/cachesrv/core/vfs/faults"
	"github.com/cachesrv/cachesrv/engine"
)

// coldRig has the keys a, b and c, with their values on disk.
func coldRig(t *testing.T, policy string) (*client, *diskfaults.FS) {
	r, disk := &rig{t: t}, diskfaults.New(vfs.OS)
	var err error
	if r.store, err = core.Open(core.Options{Databases: 1, Shards: 4, MaxMemory: 8 << 20, Policy: policy, Later: true}); err != nil {
		t.Fatal(err)
	}
	if err := r.store.OpenTier(core.TierOptions{Dir: t.TempDir(), Size: 1 << 20, FS: disk}); err != nil {
		t.Fatal(err)
	}
	if r.e, err = New(r.store, config.Defaults(config.Memcached), hclog.NewNullLogger()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { r.e.Close(); r.store.Close() })
	r.w = &engine.Worker{Tx: r.store.NewTx()}
	c := r.client()
	c.send("set a 0 0 1\r\n1\r\nset b 0 0 1\r\n2\r\nset c 0 0 1\r\n3\r\n")
	r.w.Tx.Enter()
	defer r.w.Tx.Leave()
	r.w.Tx.DemoteAll()
	return c, disk
}

// sendAll feeds the input until it has been taken, as a loop does after each wake-up.
func (c *client) sendAll(in string) string {
	out := c.send(in)
	for end := time.Now().Add(time.Minute); len(c.rest) > 0 && time.Now().Before(end); out += c.send("") {
		time.Sleep(50 * time.Microsecond)
	}
	return out
}

func TestWhichCommandsReadTheDisk(t *testing.T) {
	for _, x := range []struct {
		in, out string
		reads   int64
	}{
		{"touch a 0\r\ndelete a\r\nadd b 0 0 1\r\nx\r\nreplace b 0 0 1\r\nx\r\n", "TOUCHED\r\nDELETED\r\nNOT_STORED\r\nSTORED\r\n", 0},
		{"mg a s h\r\nmg a h\r\nms b 1\r\nx\r\nmd c\r\nlru_crawler mgdump 63\r\n", "HD s1 h0\r\nHD h1\r\nHD\r\nHD\r\nEN\r\n", 0},
		{"get a x b\r\nmg a h\r\n", "VALUE a 0 1\r\n1\r\nVALUE b 0 1\r\n2\r\nEND\r\nHD h1\r\n", 2},
		{"incr a 5\r\nappend b 0 0 1\r\nx\r\nmg b v\r\n", "6\r\nSTORED\r\nVA 2\r\n2x\r\n", 2},
	} {
		c, _ := coldRig(t, "allkeys-lru")
		if got, st := c.sendAll(x.in), c.r.store.TierStats(); got != x.out || st.Reads != x.reads || st.SyncReads != 0 {
			t.Errorf("%q: %q, %+v", x.in, got, st)
		}
		if stats := c.sendAll("stats\r\n"); !strings.Contains(stats, fmt.Sprintf("STAT get_extstore %d\r\n", x.reads)) {
			t.Error(stats)
		}
	}
}

func TestPipelineReadsInParallel(t *testing.T) {
	c, disk := coldRig(t, "allkeys-lru")
	started, proceed := make(chan struct{}, 3), make(chan struct{})
	release := sync.OnceFunc(func() { close(proceed) })
	defer release()
	disk.Add(&diskfaults.Rule{Op: diskfaults.Read, Wait: func() {
		started <- struct{}{}
		<-proceed
	}})
	if got := c.send("get a b\r\nmg c v\r\n"); got != "" {
		t.Fatalf("%q without the disk", got)
	}
	for range 3 {
		select {
		case <-started:
		case <-time.After(time.Minute):
			t.Fatal("the reads are not concurrent")
		}
	}
	release()
	if got := c.sendAll(""); got != "VALUE a 0 1\r\n1\r\nVALUE b 0 1\r\n2\r\nEND\r\nVA 1\r\n3\r\n" {
		t.Errorf("%q", got)
	}
}

func TestUnreadableValue(t *testing.T) {
	const failure = "SERVER_ERROR " + textUnreadable + "\r\n"
	for policy, want := range map[string]string{"allkeys-lru": "END\r\nNOT_FOUND\r\nMN\r\n", "noeviction": failure + failure + "MN\r\n"} {
		c, disk := coldRig(t, policy)
		disk.Add(&diskfaults.Rule{Op: diskfaults.Read, Err: syscall.EIO})
		if got := c.sendAll("get a b\r\nincr c 1\r\nmn\r\n"); got != want {
			t.Errorf("%s: %q", policy, got)
		}
	}
}
