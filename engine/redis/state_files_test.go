// State in files whose keys are distributed over other shards.

//go:build linux

package redis

import (
	"bytes"
	"io"
	"slices"
	"testing"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

func TestDealerKeepsTheStateOfAllFiles(t *testing.T) {
	var files [2]bytes.Buffer
	d := NewDealer([]io.Writer{&files[0], &files[1]}, func(rec *rdb.Record) (int, error) { return len(rec.Key) % 2, nil })
	for _, script := range []string{
		"set a 1; set bb 1; cachesrv tag a t; cachesrv tag bb u; cachesrv events set one; cachesrv invalidate-prefix p",
		"set c 1; cachesrv tag c t; cachesrv events set two; set two text; set gone 1; del gone; cachesrv invalidate-prefix q",
	} {
		r := newRig(t, core.Options{})
		r.store.SetAside(&core.Slots{}) // the scans wait
		r.client().runAll("cachesrv quota set shop prefix shop: maxmemory 1mb;" + script)
		if err := d.Deal(bytes.NewReader(r.snapshot())); err != nil {
			t.Fatal(err)
		}
	}
	if err := d.Close(); err != nil {
		t.Fatal(err)
	}
	everywhere := []string{"event-rules one", "event-rules two", "prefix-invalidations p", "prefix-invalidations q", "quotas shop"}
	for i, want := range [][]string{append(slices.Clone(everywhere), "pending-events two"), everywhere} {
		entries, err := ReadState(bytes.NewReader(files[i].Bytes()), true)
		var got []string
		for _, e := range entries {
			got = append(got, e.State+" "+e.Name)
		}
		if slices.Sort(got); err != nil || !slices.Equal(got, slices.Sorted(slices.Values(want))) {
			t.Errorf("file %d has %q, %v; want %q", i, got, err, want)
		}
	}
	wantPlain(t, loadedFrom(t, files[0].Bytes()), "u", "cachesrv tags bb")
	wantPlain(t, loadedFrom(t, files[1].Bytes()), ":2", "cachesrv invalidate t")
}
