// The cluster configuration in a memory file, which only Linux has.

package memcached

import (
	"path/filepath"
	"testing"
)

func TestClusterOverARestart(t *testing.T) {
	file := filepath.Join(t.TempDir(), "memory")
	r := openWarm(t, file, 1_800_000_000_000)
	if err := r.e.cluster.set(newTopology(1, 8, "a||1")); err != nil {
		t.Fatal(err)
	}
	r = r.restart(file, 0)
	if now := r.e.cluster.now.Load(); now == nil || string(now.data) != "8\na||1\n" || now.flags != 1 {
		t.Errorf("%+v", now)
	}
	for _, c := range []struct{ settings, before, after string }{
		{"a||1", "8\na||1\n", "8\na||1\n"},
		{"b||1", "8\na||1\n", "9\nb||1\n"},
	} {
		var x cluster
		x.configure(c.settings, 1)
		before, err := parseTopology(0, []byte(c.before))
		if err != nil {
			t.Fatal(err)
		}
		if x.recall(before); string(x.now.Load().data) != c.after {
			t.Errorf("%s in the settings, %q before: %q", c.settings, c.before, x.now.Load().data)
		}
	}
}
