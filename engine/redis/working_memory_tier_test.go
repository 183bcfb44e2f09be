// Tests of the working memory of cold values.

//go:build linux

package redis

import (
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/vfs"
)

// A connection is not fed while its earlier replies are unread, however long that takes.
func TestStalledClientGivesUpMemoryOfColdValue(t *testing.T) {
	useTier(t, vfs.OS)
	r := newRig(t, core.Options{})
	r.warm = true
	f, value := r.client(), strings.Repeat("x", 3<<20)
	f.must("set", "k", value)
	r.demoteAll()
	if taken := f.Feed(f.worker, []byte(request("get", "k"))); taken != 0 || r.e.shared.Working.Stats().Peak < int64(len(value)) {
		t.Fatalf("the request does not wait for the disk with a reservation: %+v", r.e.shared.Working.Stats())
	}
	eventually(t, "others get the turn", func() bool { return r.e.shared.Working.Stats().Used == 0 })
	if f.do("get", "k") != bulk(value) {
		t.Error("the request fails afterwards")
	}
}
