// Files: what a member must not forget, since others count on it.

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

// remember gives what is kept under a name, and keeps what is given if there is nothing yet.
func (f *files) remember(name, begin string) (string, error) {
	if old, err := f.Get([]byte(name)); err == nil {
		return string(old), nil
	}
	return begin, f.Store.Set([]byte(name), []byte(begin))
}

// files are a member's directory.
type files struct {
	Store
	snapshots raft.SnapshotStore
	id        string
	log       hclog.Logger
	alone     <-chan struct{} // closed when nobody hears this member any more
	refused   atomic.Bool     // the disk has not taken the latest entries of the log
}

const keyID = "member"

// openFiles opens the directory, or begins one with an id; "": a new one.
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

// recall gives what was agreed as far as this directory knows, before anybody is asked. The latest entries may not have been certain.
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

// reserved is how much room the file has for decisions to come, so that a full disk does not end this member's part in them: about a thousand fit.
const reserved = 1 << 20

// reserve makes that room. What is removed from the file leaves its pages there.
func (f *files) reserve() error {
	bolt, ok := f.Store.(*raftboltdb.BoltStore)
	if !ok {
		return f.Store.Set([]byte("reserve"), nil) // only finds out whether the disk takes writes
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
		_ = f.reserve() // while there is some, a full disk is no concern of the group's
	} else if !f.refused.Swap(true) {
		f.log.Error("Cannot write the Raft log; this member does not vote until the disk takes writes again", "error", err)
	}
	return err
}

// writes takes note that the disk takes the log.
func (f *files) writes() {
	if f.refused.Swap(false) {
		f.log.Info("The Raft log is writable again")
	}
}

// Set and SetUint64 wait for a disk that is full: the consensus would end the process, and with it the server, over a vote that it cannot write down. Others vote
// meanwhile. So a leader that cannot store its log does not come back as the leader.
func (f *files) Set(key, value []byte) error {
	return f.insist(func() error { return f.Store.Set(key, value) })
}

func (f *files) SetUint64(key []byte, value uint64) error {
	return f.insist(func() error { return f.Store.SetUint64(key, value) })
}

func (f *files) insist(set func() error) error {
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

// room tells whether the disk takes entries again, if it did not. A vote needs so little that it may find room where they do not.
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
