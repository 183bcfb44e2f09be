//go:build linux

// Point-in-time restore: a data directory built from the AOF of a running node.

package backups

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/engine/redis/rewind"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// WritePointInTime builds a data directory from the append-only file of a server, which may run meanwhile.
func WritePointInTime(ctx context.Context, s *state.State, c *records.Cache, to string, at time.Time) error {
	from, done, err := shardDataDir(s, c, c.Shards[0])
	if err != nil {
		return err
	}
	defer done()
	files, err := s.DataFS(c, from)
	if err != nil {
		return err
	}
	files = contextFS{files, ctx}
	a, err := rewind.Open(files, from, rewind.Usual())
	if err != nil {
		return err
	}
	moment, err := rewind.AtTime(at.UTC().Format(time.RFC3339))
	if err != nil {
		return err
	}
	plan, err := a.Plan(moment, time.Now())
	if err != nil {
		return err
	}
	return plan.Write(files, to, func(int) {})
}

// restageMoment stages the point-in-time data of an existing record again.
func restageMoment(ctx context.Context, s *state.State, m *records.PointInTime, to string) error {
	from := s.Groups().Rows[m.Of]
	if from == nil {
		return state.GroupNotFound(m.Of)
	}
	return WritePointInTime(ctx, s, from, to, m.At)
}

// shardDataDir returns a directory with a shard's data. If the primary is on another host, it is a copy, which done
// removes.
func shardDataDir(s *state.State, c *records.Cache, sh *records.Shard) (dir string, done func(), err error) {
	n := sh.Node(sh.Primary)
	far := s.MachineOf(n.Host)
	if far == machine.Machine(s.Local) {
		return s.NodeDir(n.ID), func() {}, nil
	}
	if dir, err = os.MkdirTemp(filepath.Join(s.Options.Dir, "moments"), "copy-"); err != nil {
		return "", nil, err
	}
	done = func() { os.RemoveAll(dir) }
	for range saveAttempts { // an AOF rewrite may replace files during the copy
		var list []machine.FileInfo
		if list, err = far.List(filepath.Join("nodes", n.ID)); err != nil {
			break
		}
		for _, f := range list {
			if strings.HasSuffix(f.Name, ".pem") || f.Name == "log" {
				continue
			}
			if err = far.Fetch(n.ID, f.Name, filepath.Join(dir, f.Name)); err != nil {
				break
			}
		}
		if err == nil {
			return dir, done, nil
		}
	}
	done()
	return "", nil, err
}
