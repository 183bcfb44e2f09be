// Disk: the directory that holds a member's Raft log.

package member

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime/debug"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"

	"github.com/cachesrv/cachesrv/engine"
)

// Store holds a member's Raft log, its vote and its id.
type Store interface {
	raft.LogStore
	raft.StableStore
	io.Closer
}

// Disk holds the directories of members. An engine.System that implements it replaces the host's file system.
type Disk interface {
	// OpenStore opens a directory, and creates it if it is missing.
	OpenStore(dir string) (Store, raft.SnapshotStore, error)
	// RemoveStore removes one that is closed.
	RemoveStore(dir string) error
}

func diskOf(system engine.System, former string, log hclog.Logger) Disk {
	if d, ok := system.(Disk); ok {
		return d
	}
	return boltDisk{former, log}
}

// RemoveDir removes the directory of a member that has been closed.
func (m *Member) RemoveDir() error { return diskOf(m.o.System, "", m.log).RemoveStore(m.o.Dir) }

// boltDisk is the host's file system. former is Options.Former.
type boltDisk struct {
	former string
	log    hclog.Logger
}

func (d boltDisk) OpenStore(dir string) (Store, raft.SnapshotStore, error) {
	store, err := openStore(dir, d.former, d.log)
	if err != nil {
		return nil, nil, err
	}
	snapshots, err := raft.NewFileSnapshotStoreWithLogger(dir, 2, quiet{d.log})
	if err != nil {
		return nil, nil, errors.Join(fmt.Errorf("%s: %w", dir, err), store.Close())
	}
	return store, snapshots, nil
}

func (boltDisk) RemoveStore(dir string) error { return os.RemoveAll(dir) }

// consensusFile is the Raft database. Its presence marks a member's directory.
const consensusFile = "consensus.db"

// FormerDir returns the directory of a member whose port has changed since its last run; directory names end in the
// port. It returns "" if the port has not changed, or if several members share the parent directory, since only their
// ports distinguish them.
func FormerDir(dir string) (former string) {
	if _, err := os.Stat(dir); err == nil {
		return ""
	}
	above, name := filepath.Split(dir)
	kind := name[:strings.LastIndexByte(name, '-')+1]
	entries, err := os.ReadDir(above)
	if err != nil {
		return ""
	}
	for _, e := range entries {
		port, is := strings.CutPrefix(e.Name(), kind)
		if _, err := strconv.Atoi(port); !is || err != nil {
			continue
		}
		at := filepath.Join(above, e.Name())
		if s, err := os.Stat(filepath.Join(at, consensusFile)); err != nil || s.Size() == 0 { // that member is just starting
			continue
		}
		if former != "" {
			return ""
		}
		former = at
	}
	return former
}

// openStore opens a directory's database, and creates it if it is missing. A former directory is renamed to dir, unless
// a process has it open: then it belongs to another member.
func openStore(dir, former string, log hclog.Logger) (*raftboltdb.BoltStore, error) {
	open := func(dir string, timeout time.Duration) (*raftboltdb.BoltStore, error) {
		path := filepath.Join(dir, consensusFile)
		store, err := openBolt(path, timeout)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		return store, nil
	}
	if former != "" {
		store, err := open(former, time.Nanosecond)
		if err == nil {
			log.Info("The port has changed; moving the Raft log", "from", former, "to", dir)
			if err := os.Rename(former, dir); err != nil {
				return nil, errors.Join(err, store.Close())
			}
			return store, nil
		}
		if !errors.Is(err, errTaken) {
			return nil, err
		}
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("the group's directory: %w", err)
	}
	return open(dir, time.Second)
}

var errTaken = errors.New("another process has it open")

// openBolt opens the database and reads all of it. bbolt panics or faults on a damaged page, which must stop the start
// with an explanation, and not a Raft goroutine later.
func openBolt(path string, timeout time.Duration) (store *raftboltdb.BoltStore, err error) {
	damaged := func(cause error) error {
		return fmt.Errorf("the file is damaged (%w). Move %s away, and start this member with the address of another one to join: it gets a new id, and keeps its data files",
			cause, filepath.Dir(path))
	}
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if r := recover(); r != nil {
			store, err = nil, damaged(fmt.Errorf("%v", r))
		}
	}()
	store, err = raftboltdb.New(raftboltdb.Options{Path: path, BoltOptions: &bbolt.Options{Timeout: timeout}})
	var system syscall.Errno
	var file *fs.PathError
	switch {
	case errors.Is(err, bolterrors.ErrTimeout):
		return nil, errTaken
	case errors.As(err, &system), errors.As(err, &file):
		return nil, err
	case err != nil:
		return nil, damaged(err)
	}
	if err := readAll(store); err != nil {
		return nil, errors.Join(damaged(err), store.Close())
	}
	return store, nil
}

func readAll(store Store) error {
	first, err := store.FirstIndex()
	if err != nil {
		return err
	}
	last, err := store.LastIndex()
	if err != nil {
		return err
	}
	if _, err := store.Get([]byte(keyID)); err != nil && last > 0 {
		return errors.New("it has a log but no member id")
	}
	gaps := uint64(0)
	for i := max(first, 1); i <= last; i++ {
		err := store.GetLog(i, &raft.Log{})
		if errors.Is(err, raft.ErrLogNotFound) && gaps < maxLogGap { // an installed snapshot leaves a gap
			gaps++
		} else if err != nil {
			return fmt.Errorf("entry %d: %w", i, err)
		}
	}
	return nil
}

// maxLogGap bounds the time spent on an index that damage has made huge.
const maxLogGap = 10_000_000
