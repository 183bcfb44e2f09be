//go:build linux

// Records outlive their process, and a change that fails changes nothing.

package records

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestTable(t *testing.T) {
	backend := FileBackend{Dir: t.TempDir()}
	dir := filepath.Join(backend.Dir, TableGroups)
	open := func() View {
		v, err := OpenStore(backend, false)
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
	tab := open()
	first := &Cache{ID: "shop", Shards: []*Shard{{ID: "0001", Nodes: []*Node{{ID: "shop-001"}}}}}
	if err := tab.Groups().Put("shop", first); err != nil {
		t.Fatal(err)
	}
	changed, err := tab.Groups().Change("shop", func(c *Cache) error {
		c.Shards[0].Nodes[0].Synced = true
		return nil
	})
	if err != nil || !changed.Shards[0].Nodes[0].Synced || first.Shards[0].Nodes[0].Synced {
		t.Errorf("%+v, %v", changed, err)
	}
	refused := errors.New("no")
	if _, err := tab.Groups().Change("shop", func(c *Cache) error { c.ID = "other"; return refused }); !errors.Is(err, refused) || tab.Groups().Rows["shop"] != changed {
		t.Errorf("%v, %+v", err, tab.Groups().Rows["shop"])
	}
	if c, err := tab.Groups().Change("none", nil); c != nil || err != nil {
		t.Errorf("%v, %v", c, err)
	}
	if err := os.WriteFile(filepath.Join(dir, "half.json.1.tmp"), []byte("{"), 0o600); err != nil { // left by a crash
		t.Fatal(err)
	}
	if tab = open(); len(tab.Groups().All()) != 1 || !tab.Groups().Rows["shop"].Shards[0].Nodes[0].Synced {
		t.Errorf("%+v", tab.Groups().Rows)
	}
	if err := tab.Groups().Remove("shop"); err != nil || len(open().Groups().Rows) != 0 {
		t.Error(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "bad.json"), []byte("{"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := OpenStore(backend, false); err == nil { // a damaged record must not be skipped
		t.Error("a damaged record was passed over")
	}
}

func TestLongIDs(t *testing.T) {
	backend := FileBackend{Dir: t.TempDir()}
	v := openStore(t, backend)
	leftover := filepath.Join(backend.Dir, TableSnapshots, strings.Repeat("b", 235)+".json.1234567890.tmp")
	if err := os.WriteFile(leftover, []byte("{"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, length := range []int{235, 236, 250, 251, 255} {
		id := strings.Repeat("a", length)
		if err := v.Snapshots().Put(id, &Snapshot{Name: id}); err != nil {
			t.Fatalf("%d characters: %v", length, err)
		}
		if rows := openStore(t, backend).Snapshots().Rows; len(rows) != 1 || rows[id] == nil {
			t.Errorf("%d characters: loaded %v", length, rows)
		}
		if err := v.Snapshots().Remove(id); err != nil {
			t.Fatalf("%d characters: %v", length, err)
		}
	}
	if rows := openStore(t, backend).Snapshots().Rows; len(rows) != 0 {
		t.Errorf("loaded deleted records: %v", rows)
	}
}

func TestWeeklyWindow(t *testing.T) {
	sunday := time.Date(2026, 12, 20, 0, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		window string
		after  time.Duration // since Sunday began
		in     bool
	}{{"sun:05:00-sun:06:00", 5 * time.Hour, true}, {"sun:05:00-sun:06:00", 6 * time.Hour, false}, {"sat:23:00-sun:01:00", 30 * time.Minute, true}, {"sat:23:00-sun:01:00", 47 * time.Hour, false}} {
		if _, err := ParseWeekly(c.window); err != nil || DuringWeekly(c.window, sunday.Add(c.after)) != c.in {
			t.Errorf("%+v, %v", c, err)
		}
	}
	for _, wrong := range []string{"sun:05:00", "some:05:00-sun:06:00", "sun:25:00-sun:26:00", "sun:05:00-sun:05:00", "sun:05:00-sun:05:59"} {
		if _, err := ParseWeekly(wrong); err == nil {
			t.Errorf("%q was taken", wrong)
		}
	}
}

func TestWindow(t *testing.T) {
	for _, c := range []struct {
		window, at string
		in         bool
	}{{"03:00-04:00", "03:00", true}, {"03:00-04:00", "04:00", false}, {"23:30-00:30", "00:10", true}, {"23:30-00:30", "12:00", false}} {
		at, err := time.Parse("15:04", c.at)
		if err != nil {
			t.Fatal(err)
		}
		if DuringDaily(c.window, at) != c.in {
			t.Errorf("%+v", c)
		}
	}
}
