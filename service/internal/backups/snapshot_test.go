//go:build linux

// Recovery of interrupted snapshot operations, and retention.

package backups

import (
	"bufio"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cachesrv/cachesrv/engine/redis/resp"
	"github.com/cachesrv/cachesrv/service/internal/datadir"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
)

func TestResumeInterruptedOperations(t *testing.T) {
	s := statetest.New(t, &records.Cache{ID: "new", Group: true, CacheStatus: records.CacheStatus{StagedData: "to be set"}}, &records.Cache{ID: "ends", Group: true, Operations: records.Operations{FinalSnapshot: "last"}})
	of := &records.Cache{ID: "shop", Shards: []*records.Shard{{ID: "0001"}}}
	for _, r := range []*records.Snapshot{
		{Name: "monday", Status: records.StatusAvailable},
		{Name: "copy", Status: records.StatusCreating, CopyOf: "monday"},
		{Name: "copy-of-none", Status: records.StatusCreating, CopyOf: "sunday"},
		{Name: "deleted", Status: records.StatusDeleting},
		{Name: "last", Status: records.StatusCreating, Final: true},
		{Name: "last-of-none", Status: records.StatusCreating, Final: true},
	} {
		r.Of = of
		if err := s.Snapshots().Put(r.Name, r); err != nil {
			t.Fatal(err)
		}
	}
	write := func(path string) {
		t.Helper()
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte("data"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write(snapshotPath(s, "monday", "0001"))
	write(snapshotPath(s, "deleted", "0001"))
	Resume(s)
	if names := slices.Sorted(maps.Keys(s.Snapshots().Rows)); strings.Join(names, " ") != "copy last monday" || s.Snapshots().Rows["copy"].Status != records.StatusAvailable {
		t.Errorf("there are %v", names)
	}
	if !datadir.Exists(snapshotPath(s, "copy", "0001")) || datadir.Exists(snapshotPath(s, "deleted", "0001")) {
		t.Error("the data does not go with the records")
	}

	moments := filepath.Join(s.Options.Dir, "moments")
	if _, err := s.Groups().Change("new", func(c *records.Cache) error {
		c.StagedData = filepath.Join(moments, "new-1")
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	write(filepath.Join(moments, "new-1", datadir.DumpFile))
	write(filepath.Join(moments, "killed-2", datadir.DumpFile))
	write(filepath.Join(s.Options.Dir, datadir.OutgoingDir, "new-001", datadir.DumpFile))
	if err := s.RemoveStaleStaging(); err != nil {
		t.Fatal(err)
	}
	if left, err := os.ReadDir(moments); err != nil || len(left) != 1 || left[0].Name() != "new-1" {
		t.Errorf("%v, %v", left, err)
	}
	if datadir.Exists(filepath.Join(s.Options.Dir, datadir.OutgoingDir)) {
		t.Error("the next node of this name on another host gets the old data")
	}
}

// TestSavedButNotAvailable: a crash right after a snapshot was recorded does not leave its cache in the status
// snapshotting.
func TestSavedButNotAvailable(t *testing.T) {
	s := statetest.New(t, &records.Cache{ID: "shop", Group: true})
	c, err := s.Groups().Change("shop", func(c *records.Cache) error {
		c.Status = records.StatusSnapshotting
		return nil
	})
	if err == nil {
		err = s.Snapshots().Put("monday", &records.Snapshot{Name: "monday", Status: records.StatusAvailable, Of: c})
	}
	if err != nil {
		t.Fatal(err)
	}
	if Resume(s); s.Groups().Rows["shop"].Status != records.StatusAvailable {
		t.Error("the cache is", s.Groups().Rows["shop"].Status)
	}
}

// TestSnapshotRetention: daily snapshots expire even if their cache is deleted or has disabled them, but not while they are
// being restored.
func TestSnapshotRetention(t *testing.T) {
	shop := &records.Cache{ID: "shop", Group: true, CacheSpec: records.CacheSpec{Engine: records.EngineRedis, SnapshotRetention: 1, SnapshotWindow: "03:00-04:00"}}
	s := statetest.New(t, shop, &records.Cache{ID: "off", Group: true, CacheSpec: records.CacheSpec{Engine: records.EngineRedis}}, &records.Cache{ID: "new", Group: true, Operations: records.Operations{FromSnapshot: "used"}})
	noon := time.Date(2026, 12, 20, 12, 0, 0, 0, time.UTC)
	of := func(id string, days int) *records.Cache {
		return &records.Cache{ID: id, Group: true, CacheSpec: records.CacheSpec{SnapshotRetention: days}}
	}
	for _, r := range []*records.Snapshot{
		{Name: "used", Of: shop}, {Name: "over", Of: of("shop", 35)}, {Name: "by-hand", Of: shop, Source: records.SourceManual},
		{Name: "gone-over", Of: of("gone", 1)}, {Name: "gone", Of: of("gone", 3)}, {Name: "off-over", Of: of("off", 1)}, {Name: "off", Of: of("off", 3)},
	} {
		if r.Status, r.Created = records.StatusAvailable, noon.Add(-48*time.Hour); r.Source == "" {
			r.Source = records.SourceAutomated
		}
		if err := s.Snapshots().Put(r.Name, r); err != nil {
			t.Fatal(err)
		}
	}
	applySchedule(s, noon)
	if left := slices.Sorted(maps.Keys(s.Snapshots().Rows)); strings.Join(left, " ") != "by-hand gone off used" {
		t.Errorf("there are %v", left)
	}
}

// savingHost is a host whose only server does nothing but save.
type savingHost struct {
	machine.Machine
	loads int // the number of requests that it answers with LOADING
	saves int
}

func (h *savingHost) Dial(string) (net.Conn, error) {
	ours, theirs := net.Pipe()
	go func() {
		defer theirs.Close()
		for in := bufio.NewReader(theirs); ; {
			words, err := resp.ReadReply(in)
			if err != nil {
				return
			}
			answer := "+OK"
			switch words.([]any)[0] {
			case "BGSAVE":
				if h.loads--; h.loads >= 0 {
					answer = "-LOADING"
				} else {
					h.saves++
				}
			case "INFO":
				answer = fmt.Sprintf("+rdb_saves:%d rdb_last_bgsave_status:ok", h.saves)
			}
			fmt.Fprintf(theirs, "%s\r\n", answer)
		}
	}()
	return ours, nil
}

func (h *savingHost) Fetch(_, _, to string) error {
	return errors.Join(os.MkdirAll(filepath.Dir(to), 0o700), os.WriteFile(to, []byte("data"), 0o600))
}

// unreachableHost is a host that does not answer.
type unreachableHost struct{ machine.Machine }

func (unreachableHost) Dial(string) (net.Conn, error) { return nil, machine.ErrUnreachable }

// TestSnapshotOfALostHost: the host of the node that is to save is lost. Another node saves instead, once it has loaded
// its data.
func TestSnapshotOfALostHost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, fleet := statetest.WithHosts(t, statetest.TwoZones, &records.Cache{ID: "shop", Group: true, Shards: []*records.Shard{{ID: "0001", Primary: "shop-001", Nodes: []*records.Node{{ID: "shop-001", Host: "1"}, {ID: "shop-002", Host: "2", NodeStatus: records.NodeStatus{Synced: true}}}}}, CacheSpec: records.CacheSpec{Engine: records.EngineRedis}})
		fleet.Machines = map[string]machine.Machine{"1": &savingHost{loads: 2 * saveAttempts}, "2": unreachableHost{}}
		go func() {
			time.Sleep(6 * time.Second) // virtual time
			if _, err := s.Groups().Change("shop", func(c *records.Cache) error {
				c.Shards[0].Nodes[1].Synced = false
				return nil
			}); err != nil {
				t.Error(err)
			}
		}()
		if size, err := saveShard(s, &records.Snapshot{Name: "monday", Of: s.Groups().Rows["shop"]}, "0001"); size != 4 || err != nil {
			t.Errorf("%d bytes, %v", size, err)
		}
	})
}
