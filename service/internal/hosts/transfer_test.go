//go:build linux

package hosts

import (
	"context"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/service/internal/datadir"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// TestRemoveStaging: staged data is removed when another host becomes the leader.
func TestRemoveStaging(t *testing.T) {
	h := &Hosts{o: state.Options{Dir: t.TempDir()}}
	for _, dir := range []string{"moments/new", "outgoing/new-001", "gone-1/moments/old", "backups/monday"} {
		if err := os.MkdirAll(filepath.Join(h.o.Dir, dir), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	h.removeStaging()
	h.all.Wait()
	if left, err := os.ReadDir(h.o.Dir); err != nil || len(left) != 1 {
		t.Errorf("%v, %v", left, err)
	}
}

// TestHostLostDuringTransfer: uploads and downloads fail as soon as the host is lost.
func TestHostLostDuringTransfer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, begun := &Hosts{log: hclog.NewNullLogger()}, time.Now()
		h.rpc = &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) {
			ours, theirs := net.Pipe() // never read
			context.AfterFunc(t.Context(), func() { theirs.Close() })
			return ours, nil
		}}
		e := &remoteHost{h: h, ctx: t.Context(), id: "1", lost: func() bool { return time.Since(begun) > hostLease }}
		path := filepath.Join(t.TempDir(), datadir.DumpFile)
		if err := os.WriteFile(path, []byte("data"), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := e.send(path, "new-001", datadir.DumpFile); err == nil {
			t.Error("it was sent")
		}
		if err := e.Fetch("new-001", datadir.DumpFile, path); err == nil {
			t.Error("it has come")
		}
	})
}
