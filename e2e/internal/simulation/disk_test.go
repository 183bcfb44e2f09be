// The simulated disk of a node: simdisk for the data, and a Raft store in memory.

package simulation

import (
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hashicorp/raft"

	"github.com/cachesrv/cachesrv/core/vfs"
	"github.com/cachesrv/cachesrv/core/vfs/simdisk"
)

// disk belongs to one process. The next process gets a copy, so what a killed one still does has no effect.
type disk struct {
	*simdisk.Disk
	store *raftStore

	full      atomic.Bool       // for the data files; the Raft store has a reserve, and a flag of its own
	saveDelay time.Duration     // added to every snapshot
	discarded func(data []byte) // gets every copy that is saved before a full sync
}

func newDisk() *disk {
	d := &disk{Disk: simdisk.New(), store: newRaftStore()}
	if err := d.MkdirAll(dataDir, 0o700); err != nil {
		panic(err)
	}
	d.Settle()
	return d
}

// afterExit returns the disk as the next process finds it. With a seed other than 0 the power has been cut too.
func (d *disk) afterExit(powerCut int64) *disk {
	if powerCut != 0 {
		return &disk{Disk: d.PowerCut(powerCut), store: d.store.clone()}
	}
	return &disk{Disk: d.Kill(), store: d.store.clone()}
}

func (d *disk) Open(name string, flags int, perm fs.FileMode) (vfs.File, error) {
	f, err := d.Disk.Open(name, flags, perm)
	if err != nil {
		return nil, err
	}
	return file{f, d}, nil
}

func (d *disk) Rename(from, to string) error {
	if filepath.Base(to) == "dump.rdb" {
		time.Sleep(d.saveDelay)
	}
	if err := d.Disk.Rename(from, to); err != nil {
		return err
	}
	if name := filepath.Base(to); strings.HasPrefix(name, "discarded-") || strings.Contains(name, "before-replication") {
		f, err := d.Disk.Open(to, os.O_RDONLY, 0)
		if err != nil {
			return err
		}
		data, err := io.ReadAll(f)
		d.discarded(data)
		return errors.Join(err, f.Close())
	}
	return nil
}

type file struct {
	vfs.File
	disk *disk
}

func (f file) Write(p []byte) (int, error) {
	if f.disk.full.Load() {
		return 0, &fs.PathError{Op: "write", Path: "file", Err: syscall.ENOSPC}
	}
	return f.File.Write(p)
}

// raftStore is a member.Store whose writes are durable when they return, as bbolt's are.
type raftStore struct {
	full      atomic.Bool
	snapshots *raft.InmemSnapshotStore

	mu          sync.Mutex // guards what follows
	logs        map[uint64]raft.Log
	first, last uint64
	values      map[string][]byte
	numbers     map[string]uint64
}

func newRaftStore() *raftStore {
	return &raftStore{snapshots: raft.NewInmemSnapshotStore(), logs: map[uint64]raft.Log{}, values: map[string][]byte{}, numbers: map[string]uint64{}}
}

func (s *raftStore) clone() *raftStore {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := &raftStore{snapshots: raft.NewInmemSnapshotStore(), logs: maps.Clone(s.logs), first: s.first, last: s.last,
		values: maps.Clone(s.values), numbers: maps.Clone(s.numbers)}
	if list, _ := s.snapshots.List(); len(list) > 0 {
		meta, r, err := s.snapshots.Open(list[0].ID)
		if err != nil {
			panic(err)
		}
		sink, err := c.snapshots.Create(meta.Version, meta.Index, meta.Term, meta.Configuration, meta.ConfigurationIndex, &raft.InmemTransport{})
		if err == nil {
			_, err = io.Copy(sink, r)
		}
		if err != nil {
			panic(err)
		}
	}
	return c
}

// write runs f unless the disk is full.
func (s *raftStore) write(f func()) error {
	if s.full.Load() {
		return syscall.ENOSPC
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	f()
	return nil
}

func (s *raftStore) FirstIndex() (uint64, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.first, nil
}

func (s *raftStore) LastIndex() (uint64, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.last, nil
}

func (s *raftStore) GetLog(index uint64, into *raft.Log) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	l, ok := s.logs[index]
	if *into = l; !ok {
		return raft.ErrLogNotFound
	}
	return nil
}

func (s *raftStore) StoreLog(l *raft.Log) error { return s.StoreLogs([]*raft.Log{l}) }

func (s *raftStore) StoreLogs(list []*raft.Log) error {
	return s.write(func() {
		for _, l := range list {
			s.put(*l)
		}
	})
}

func (s *raftStore) put(l raft.Log) {
	if s.logs[l.Index], s.last = l, max(s.last, l.Index); s.first == 0 || l.Index < s.first {
		s.first = l.Index
	}
}

func (s *raftStore) DeleteRange(from, to uint64) error {
	return s.write(func() {
		old := s.logs
		s.logs, s.first, s.last = map[uint64]raft.Log{}, 0, 0
		for index, l := range old {
			if index < from || index > to {
				s.put(l)
			}
		}
	})
}

func (s *raftStore) Set(key, value []byte) error {
	return s.write(func() { s.values[string(key)] = value })
}

func (s *raftStore) SetUint64(key []byte, value uint64) error {
	return s.write(func() { s.numbers[string(key)] = value })
}

func (s *raftStore) Get(key []byte) ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if value, ok := s.values[string(key)]; ok {
		return value, nil
	}
	return nil, errors.New("not found") // raft compares the text
}

func (s *raftStore) GetUint64(key []byte) (uint64, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.numbers[string(key)], nil
}

func (s *raftStore) Close() error { return nil }
