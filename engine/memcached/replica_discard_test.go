// The copy that is saved before a full sync.

package memcached

import (
	"strings"
	"testing"
)

func TestDiscardedCopyKeepsTags(t *testing.T) {
	from, _ := coldRig(t, "")
	from.sendAll("tag a shop sale\r\ntag b sale\r\n")
	var saved strings.Builder
	must(t, from.r.e.writeItems(t.Context(), &saved))

	to, _ := coldRig(t, "")
	if got := to.sendAll(saved.String()); got != "" {
		t.Fatalf("replaying the copy replies %q", got)
	}
	for _, step := range []struct{ tag, gone, stays string }{{"shop", "a", "b"}, {"sale", "b", "c"}} {
		to.sendAll("invalidate " + step.tag + "\r\n")
		if got := to.sendAll("mg " + step.gone + "\r\nmg " + step.stays + "\r\n"); got != "EN\r\nHD\r\n" {
			t.Errorf("after invalidating %s, the items %s and %s: %q", step.tag, step.gone, step.stays, got)
		}
	}
}
