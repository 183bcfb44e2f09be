// Files: the persistent state of a member, on which other members rely.

package member

import (
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
)

// remember returns the value stored under a name. If there is none, it stores and returns begin.
func (f *files) remember(name, begin string) (string, error) {
	if old, err := f.Get([]byte(name)); err == nil {
		return string(old), nil
	}
	return begin, f.Store.Set([]byte(name), []byte(begin))
}

// files is a member's open directory.
type files struct {
	Store
	snapshots raft.SnapshotStore
	id        string
	log       hclog.Logger
	alone     <-chan struct{} // closed once the member's connections are closed
	refused   atomic.Bool     // the latest write to the log failed
}

const keyID = "member"

// openFiles opens the directory, or creates it with the id begin; "": a random id.
func openFiles(disk Disk, dir, begin string, log hclog.Logger, alone <-chan struct{}) (*files, error) {
	store, snapshots, err := disk.OpenStore(dir)
	if err != nil {
		return nil, err
	}
	f := &files{Store: store, snapshots: snapshots, log: log, alone: alone}
	if begin == "" {
		var b [20]byte
		_, _ = rand.Read(b[:]) // it never fails
		begin = hex.EncodeToString(b[:])
	}
	if f.id, err = f.remember(keyID, begin); err != nil {
		_ = store.Close()
		return nil, fmt.Errorf("%s: %w", dir, err)
	}
	if err := f.reserve(); err != nil {
		log.Warn("Cannot reserve disk space for the Raft log; free disk space", "error", err)
	}
	return f, nil
}

// recall replays the local snapshot and log without contacting other members. The latest entries may be uncommitted.
func (f *files) recall(begin Agreement) Agreement {
	a, from := begin, uint64(0)
	if list, err := f.snapshots.List(); err == nil && len(list) > 0 {
		if meta, r, err := f.snapshots.Open(list[0].ID); err == nil {
			text, err := io.ReadAll(r)
			_ = r.Close()
			if s, wrong := a.Read(text); err == nil && wrong == nil {
				a, from = s, meta.Index
			}
		}
	}
	first, err := f.FirstIndex()
	last, wrong := f.LastIndex()
	if err != nil || wrong != nil {
		return a
	}
	for i := max(first, from+1); i <= last; i++ {
		var l raft.Log
		if err := f.GetLog(i, &l); err != nil {
			return a
		}
		if next, err := a.Change(l.Data); l.Type == raft.LogCommand && err == nil {
			a = next
		}
	}
	return a
}

// reserved is the space that the file keeps for future entries, about a thousand, so that a full disk does not stop
// this member from taking part in Raft.
const reserved = 1 << 20

// reserve allocates that space. The file keeps the pages of a deleted value.
func (f *files) reserve() error {
	bolt, ok := f.Store.(*raftboltdb.BoltStore)
	if !ok {
		return f.Store.Set([]byte("reserve"), nil) // only checks that the disk accepts writes
	}
	if s := bolt.Stats(); s.FreePageN+s.PendingPageN > reserved/os.Getpagesize()/2 {
		return nil
	}
	name := []byte("reserve")
	if err := f.Store.Set(name, make([]byte, reserved)); err != nil {
		return err
	}
	return f.Store.Set(name, nil)
}

// StoreLogs implements raft.LogStore.
func (f *files) StoreLogs(entries []*raft.Log) error {
	err := f.Store.StoreLogs(entries)
	if err == nil {
		f.writes()
		_ = f.reserve() // a full disk does not affect the group while some reserve is left
	} else if !f.refused.Swap(true) {
		f.log.Error("Cannot write the Raft log; this member does not vote until the disk takes writes again", "error", err)
	}
	return err
}

// writes records that the log is writable.
func (f *files) writes() {
	if f.refused.Swap(false) {
		f.log.Info("The Raft log is writable again")
	}
}

// Set and SetUint64 retry while the disk is full, because Raft would crash the process, and with it the server, over a
// vote that it cannot store. The other members vote meanwhile, so a leader that cannot store its log is not re-elected.
func (f *files) Set(key, value []byte) error {
	return f.retryWrite(func() error { return f.Store.Set(key, value) })
}

func (f *files) SetUint64(key []byte, value uint64) error {
	return f.retryWrite(func() error { return f.Store.SetUint64(key, value) })
}

func (f *files) retryWrite(set func() error) error {
	for told := false; ; told = true {
		err := f.room()
		if err == nil {
			err = set()
		}
		if err == nil {
			return nil
		}
		if !told {
			f.log.Error("Cannot store a Raft vote; this member does not vote until the disk takes writes again", "error", err)
		}
		select {
		case <-time.After(time.Second):
		case <-f.alone:
			return nil
		}
	}
}

// room returns an error while the disk still rejects log entries. A vote is so small that it may fit where they do not.
func (f *files) room() error {
	if !f.refused.Load() {
		return nil
	}
	err := f.reserve()
	if err == nil {
		f.writes()
	}
	return err
}
