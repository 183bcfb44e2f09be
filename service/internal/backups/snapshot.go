//go:build linux

// Creating, copying and deleting snapshots. A snapshot has one RDB file per shard.

package backups

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/core/vfs/crypt"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/service/internal/datadir"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// snapshotPath returns the file of one shard. Files are immutable, so copies and nodes can share them as hard links.
func snapshotPath(s *state.State, name, shard string) string {
	return filepath.Join(s.Options.Dir, "backups", name, shard+".rdb")
}

// RecordSnapshot stores the record of a snapshot that is to be created.
func RecordSnapshot(s *state.State, r *records.Snapshot) error {
	r.Status, r.Created, r.Sizes = records.StatusCreating, time.Now().UTC(), map[string]int64{}
	return s.Snapshots().Put(r.Name, r)
}

// StartSave creates a snapshot in the background, and then makes its cache available again.
func StartSave(s *state.State, r *records.Snapshot) {
	s.Start("snapshot "+r.Name, func() {
		err := Save(s, r)

		if s.Ctx.Err() != nil {
			return // the next service resumes it
		}
		if err != nil {
			s.Log.Error("cannot create a snapshot", "snapshot", r.Name, "error", err)
			Event(s, r, "Snapshot %s failed: %v", r.APIName(), err)
		} else {
			Event(s, r, "Snapshot succeeded for snapshot with ID '%s' of %s", r.APIName(), strings.ToLower(r.Of.Title()))
		}
		finishSnapshotting(s, r.Of)
	})
}

// finishSnapshotting makes a cache available again after a snapshot.
func finishSnapshotting(s *state.State, of *records.Cache) {
	_, err := s.ChangeCacheAt(records.KeyOf(of), func(c *records.Cache) error {
		if c.Status == records.StatusSnapshotting {
			c.Status = records.StatusAvailable
		}
		return nil
	})
	if err != nil {
		s.Log.Error("cannot save a state change", "error", err)
	}
}

// Save creates a snapshot and records the outcome.
func Save(s *state.State, r *records.Snapshot) error {
	sizes, ends := map[string]int64{}, map[string]string{}
	r, err := awaitShards(s, r)
	for _, sh := range r.Of.Shards {
		if err != nil {
			break
		}
		err = engine.Catch("snapshot "+r.Name, s.Log, func() (err error) {
			sizes[sh.ID], err = saveShard(s, r, sh.ID)
			return err
		})
		if err == nil {
			ends[sh.ID] = datadir.EndOfFile(snapshotPath(s, r.Name, sh.ID))
		}
	}
	if s.Ctx.Err() != nil {
		return s.Ctx.Err()
	}
	memory := usedMemory(s, r.Of)
	_, recorded := s.Snapshots().Change(r.Name, func(r *records.Snapshot) error {
		if r.Status, r.Sizes, r.Ends, r.Memory = records.StatusAvailable, sizes, ends, memory; err != nil {
			r.Status = records.SnapshotFailed
		}
		return nil
	})
	return errors.Join(err, recorded)
}

const saveAttempts = 3

// errNotSaved means that the server has reported a failed save.
var errNotSaved = errors.New("the save failed: see the node's log")

// saveShard saves a shard, on a replica if possible, and fetches the file. If the node or its host fails meanwhile, it
// retries on another node.
func saveShard(s *state.State, r *records.Snapshot, id string) (size int64, err error) {
	failed, begun := 0, time.Now()
	for attempt := 0; attempt < failoverAttempts; attempt++ {
		c := s.CacheAt(records.KeyOf(r.Of))
		if c == nil || c.Shard(id) == nil {
			return 0, fmt.Errorf("%s no longer has a shard %s", r.Of.ID, id)
		}
		var from string
		if r.Final { // a replica may lack later writes, which would be lost with the cache
			from, err = c.Shard(id).Primary, nil
		} else {
			from, err = caughtUp(s, c, c.Shard(id), c.SnapshotNode(c.Shard(id)))
		}
		if err == nil {
			err = readyToSave(s, c, from, r.Final)
		}
		if err == nil {
			err = checkMemberSlots(s, c, from, r.Of.Shard(id))
		}
		if err == nil {
			size, err = saveAndFetch(s, c, from, snapshotPath(s, r.Name, id))
		}
		if err == nil {
			err = checkMemberSlots(s, c, from, r.Of.Shard(id))
		}
		if err == nil {
			return size, nil
		}
		if errors.Is(err, errRecovering) && time.Since(begun) < TransferLimit { // recovery time depends on the dataset
			attempt--
		} else {
			s.Log.Warn("a node failed to save its data", "node", from, "error", err)
		}
		var refused machine.ReplyError // a restarted server may still be loading
		if errors.Is(err, errNotSaved) || errors.As(err, &refused) && !strings.HasPrefix(string(refused), "LOADING") {
			if failed++; failed == saveAttempts {
				return 0, err
			}
		}
		select {
		case <-time.After(time.Second):
		case <-s.Ctx.Done():
			return 0, s.Ctx.Err()
		}
	}
	return 0, err
}

var errRecovering = errors.New("the node is still recovering its data")

// readyToSave rejects a restarted server that may not have all data yet. If primary is true, it also rejects a replica.
func readyToSave(s *state.State, c *records.Cache, id string, primary bool) error {
	now, err := nodeInfo(s, c, id)
	if err != nil {
		return err
	}
	switch _, n := c.Find(id); {
	case now.Loading, now.Fenced(c, n):
		return errRecovering
	case primary && (now.Replica && c.Migration == nil || c.Retained != "" && c.Retained != id):
		return errFailingOver
	}
	return nil
}

// saveAndFetch saves a node and fetches its file.
func saveAndFetch(s *state.State, c *records.Cache, node, to string) (size int64, err error) {
	if err := saveNode(s, c, node); err != nil {
		return 0, err
	}
	if c.AtRest {
		if _, err := fetchFile(s, c, node, crypt.RingName, to+ringSuffix); err != nil {
			return 0, err
		}
	}
	return fetchFile(s, c, node, datadir.DumpFile, to)
}

// saveNode returns when the server has written a snapshot that began after the call.
func saveNode(s *state.State, c *records.Cache, id string) error {
	l, err := s.DialNode(c, id, machine.PollTimeout)
	if err != nil {
		return err
	}
	defer l.Socket.Close()
	for first, requested := "", false; ; {
		text, err := l.Do(machine.PollTimeout, "INFO", "persistence")
		if err != nil {
			return err
		}
		saves := machine.LineOf(text, "rdb_saves:")
		switch {
		case requested && saves != first:
			return nil
		case strings.Contains(text, "rdb_bgsave_in_progress:1"): // our save, or one that started too early
		case requested && !strings.Contains(text, "rdb_last_bgsave_status:ok"):
			return errNotSaved
		default: // not started yet, or canceled by FLUSHALL
			_, err := l.Do(machine.PollTimeout, "BGSAVE")
			var refused machine.ReplyError
			// Otherwise another background job is running.
			if first, requested = saves, err == nil; !requested && (!errors.As(err, &refused) || !strings.Contains(string(refused), "progress")) {
				return err
			}
		}
		if err := s.Pause(); err != nil {
			return err
		}
	}
}

// fetchFile copies a file from a node on any host.
func fetchFile(s *state.State, c *records.Cache, node, name, to string) (size int64, err error) {
	_, n := c.Find(node)
	if err := s.MachineOf(n.Host).Fetch(node, name, to); err != nil {
		return 0, err
	}
	info, err := os.Stat(to)
	if err != nil {
		return 0, err
	}
	return info.Size(), nil
}

// MarkDeleted is the first step of deleting a snapshot. It is committed before any file is removed, so that a partly
// deleted snapshot is never used after a crash.
func MarkDeleted(s *state.State, name string) error {
	_, err := s.Snapshots().Change(name, func(r *records.Snapshot) error {
		r.Status = records.StatusDeleting
		return nil
	})
	return err
}

// PurgeSnapshot removes the files and the record of a snapshot whose mark has been committed.
func PurgeSnapshot(s *state.State, r *records.Snapshot) (err error) {
	s = s.Begin()
	defer s.End(&err)
	if now := s.Snapshots().Rows[r.Name]; now == nil || now.Status != records.StatusDeleting || !now.Created.Equal(r.Created) {
		return nil // a concurrent request has purged it
	}
	if err := discard(s, filepath.Dir(snapshotPath(s, r.Name, ""))); err != nil {
		return err
	}
	return s.Snapshots().Remove(r.Name)
}

// RemoveSnapshot does both steps. It must not be called in a transaction.
func RemoveSnapshot(s *state.State, r *records.Snapshot) error {
	if err := MarkDeleted(s, r.Name); err != nil {
		return err
	}
	return PurgeSnapshot(s, r)
}

// discard renames a directory and deletes it in the background, because deleting large files would block transactions.
// After a crash, RemoveStaleStaging removes the remains.
func discard(s *state.State, dir string) error {
	aside, err := datadir.MoveToTrash(dir, filepath.Join(s.Options.Dir, "moments"))
	if err != nil {
		return err
	}
	s.Start("removal of "+dir, func() {
		if err := os.RemoveAll(aside); err != nil {
			s.Log.Warn("cannot remove unused data", "error", err)
		}
	})
	return nil
}

// CopyFiles links the files of the source into a copy whose record has been committed.
func CopyFiles(s *state.State, r *records.Snapshot) (*records.Snapshot, error) {
	for _, sh := range r.Of.Shards {
		from, to := snapshotPath(s, r.CopyOf, sh.ID), snapshotPath(s, r.Name, sh.ID)
		if err := shareRing(r.Of, from+ringSuffix, to+ringSuffix); err != nil {
			return nil, err
		}
		if _, err := datadir.LinkFile(from, to); err != nil {
			return nil, err
		}
	}
	return s.Snapshots().Change(r.Name, func(r *records.Snapshot) error {
		r.Status, r.CopyOf = records.StatusAvailable, ""
		return nil
	})
}

// removeUnusedFinal removes the final snapshots of caches whose deletion was not stored because the service crashed.
func removeUnusedFinal(s *state.State) (err error) {
	for _, r := range s.Snapshots().All() {
		if r.Final && r.Status == records.StatusCreating && !slices.ContainsFunc(s.Caches(), func(c *records.Cache) bool { return c.FinalSnapshot == r.Name }) {
			err = errors.Join(err, RemoveSnapshot(s, r))
		}
	}
	return err
}

// Resume continues the snapshot operations that the previous service has left unfinished.
func Resume(s *state.State) {
	if err := removeUnusedFinal(s); err != nil {
		s.Log.Error("cannot remove the final snapshot of a cache that was not deleted", "error", err)
	}
	saving := map[records.Key]bool{}
	for _, r := range s.Snapshots().All() {
		var err error
		switch {
		case r.Status == records.StatusDeleting:
			err = RemoveSnapshot(s, r)
		case r.CopyOf != "":
			if _, err = CopyFiles(s, r); err != nil { // the copy was never acknowledged
				err = errors.Join(err, RemoveSnapshot(s, r))
			}
		case r.Status == records.StatusCreating && !r.Final:
			saving[records.KeyOf(r.Of)] = true
			StartSave(s, r)
		case r.Export != nil:
			StartExport(s, r)
		}
		if err != nil {
			s.Log.Error("cannot clean up an interrupted snapshot operation", "snapshot", r.Name, "error", err)
		}
	}
	for _, c := range s.Caches() {
		// The previous service stopped right after the snapshot.
		if c.Status == records.StatusSnapshotting && !saving[records.KeyOf(c)] {
			finishSnapshotting(s, c)
		}
	}
}

const ringSuffix = ".keys" // next to a snapshot's file: the key ring of the directory that it was written in

// shareRing links the key ring of an encrypted file.
func shareRing(c *records.Cache, from, to string) error {
	if !c.AtRest {
		return nil
	}
	_, err := datadir.LinkFile(from, to)
	return err
}

// HasSnapshot reports whether this host has all files of a snapshot. It is also true if there is no such record, which
// the reader then reports.
func HasSnapshot(s *state.State, name string) bool {
	r := s.Snapshots().Rows[name]
	return r == nil || s.Fleet == nil || r.IsComplete(filepath.Dir(snapshotPath(s, name, "")))
}
