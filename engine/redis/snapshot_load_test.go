// Snapshots that announce other numbers of keys than they have, or hold keys of unknown modules.

package redis

import (
	"bytes"
	"strconv"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

// TestAnnouncedNumbersAreNotBelieved: a file of some MB whose sizes are a lie gets tables as its length allows, and they are given back.
func TestAnnouncedNumbersAreNotBelieved(t *testing.T) {
	for _, announced := range []int{1 << 40, 50_000, 1} {
		var file bytes.Buffer
		w := rdb.FileWriter{}
		w.Header(10)
		w.Database(0)
		w.Sizes(announced, 0)
		const keys = 50_000
		for i := range keys {
			w.Name = []byte("a key with a longer name " + strconv.Itoa(i))
			w.Kind(rdb.KindString)
			w.Text([]byte("and a value"))
		}
		w.Name = nil
		w.End()
		out := rdb.Summing{To: &file}
		if _, err := out.Write(w.Out); err != nil {
			t.Fatal(err)
		}
		if err := out.Foot(true); err != nil {
			t.Fatal(err)
		}
		r := newRig(t, core.Options{})
		if err := r.e.loadSnapshot(bytes.NewReader(file.Bytes()), int64(file.Len())); err != nil {
			t.Fatal(err)
		}
		if n := r.store.Len(0); n != keys {
			t.Errorf("%d announced: %d keys", announced, n)
		}
		if m := r.store.Memory(); m.Tables > 40*keys || m.Peak > 4*int64(file.Len())+16<<20 {
			t.Errorf("%d announced: %d bytes of tables, %d at most in all", announced, m.Tables, m.Peak)
		}
	}
}

func TestKeysOfUnknownModulesAreSkippedOnRequest(t *testing.T) {
	from := newRig(t, core.Options{})
	from.client().want("+OK\r\n", "set", "plain", "v")
	from.client().want("+OK\r\n", "json.set", "foreign", "$", "[]")
	var known, unknown rdb.Writer
	known.BeginModule(rdb.ModuleType{Name: "ReJSON-RL", Version: 3})
	unknown.BeginModule(rdb.ModuleType{Name: "graphdata", Version: 3})
	file := bytes.Replace(from.snapshot(), known.Out[1:], unknown.Out[1:], 1)
	clear(file[len(file)-8:]) // no checksum

	err := newRig(t, core.Options{}).e.loadSnapshot(bytes.NewReader(file), int64(len(file)))
	if err == nil || !strings.Contains(err.Error(), `key "foreign": a value of the module type graphdata`) {
		t.Errorf("without the setting: %v", err)
	}
	to := newRig(t, core.Options{})
	to.setting("rdb-skip-unknown-modules", "yes")
	if err := to.e.loadSnapshot(bytes.NewReader(file), int64(len(file))); err != nil {
		t.Fatal(err)
	}
	to.client().want("*1\r\n$5\r\nplain\r\n", "keys", "*")
}
