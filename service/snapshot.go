//go:build linux

// Snapshots: files with all data of a cache, as of one moment for each shard.

package service

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/core/vfs"
	"github.com/cachesrv/cachesrv/core/vfs/crypt"
	"github.com/cachesrv/cachesrv/engine"
)

const (
	manual    = "manual"
	automated = "automated"
)

type snapshot struct {
	Name    string
	Status  string // creating, available or failed
	Source  string // manual or automated
	Created time.Time
	Of      *cache // as it was
	Sizes   map[string]int64
	Ends    map[string]string `json:",omitempty"` // the last bytes of each file, which have its checksum
	Final   bool              `json:",omitempty"` // made by the keeper before it ends the cache
	Export  *export           `json:",omitempty"` // a copy outside of the service that is being made
	CopyOf  string            `json:",omitempty"` // the snapshot whose data it is still to get
	Tags    map[string]string `json:",omitempty"`
}

const snapshotFailed = "failed"

func (r *snapshot) setTags(tags map[string]string) { r.Tags = tags }

// fileOf is where a snapshot's data of one shard lies. Files never change, so that copies of snapshots and servers can share them.
func (s *Service) fileOf(name, shard string) string {
	return filepath.Join(s.options.Dir, "backups", name, shard+".rdb")
}

const dumpFile = "dump.rdb"

// begin records a snapshot that is to be made, and has it made unless that is left to the caller. s.mu is held.
func (s *Service) begin(r *snapshot) error {
	r.Status, r.Created, r.Sizes = statusCreating, time.Now().UTC(), map[string]int64{}
	return s.snapshots.put(r.Name, r)
}

// goOnSaving makes a snapshot in the background; at the end its cache is available again.
func (s *Service) goOnSaving(r *snapshot) {
	s.start("snapshot "+r.Name, func() {
		err := s.save(r)
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.ctx.Err() != nil {
			return // the next service goes on
		}
		if err != nil {
			s.log.Error("cannot create a snapshot", "snapshot", r.Name, "error", err)
			s.tell(r.Of, "Snapshot %s failed: %v", r.Name, err)
		} else {
			s.tell(r.Of, "Snapshot succeeded for snapshot with ID '%s' of %s", r.Name, strings.ToLower(r.Of.title()))
		}
		s.saved(r.Of)
	})
}

// saved has a cache available again. s.mu is held.
func (s *Service) saved(of *cache) {
	_, err := s.change(of.Group, of.ID, func(c *cache) error {
		if c.Status == statusSnapshotting {
			c.Status = statusAvailable
		}
		return nil
	})
	if err != nil {
		s.log.Error("cannot save a state change", "error", err)
	}
}

// save makes a snapshot and records how it went. It is called without s.mu.
func (s *Service) save(r *snapshot) error {
	sizes, ends := map[string]int64{}, map[string]string{}
	var err error
	for _, sh := range r.Of.Shards {
		err = engine.Catch("snapshot "+r.Name, s.log, func() (err error) {
			sizes[sh.ID], err = s.saveShard(r, sh.ID)
			return err
		})
		if err != nil {
			break
		}
		ends[sh.ID] = endOfFile(s.fileOf(r.Name, sh.ID))
	}
	if s.ctx.Err() != nil {
		return s.ctx.Err()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	_, recorded := s.snapshots.change(r.Name, func(r *snapshot) error {
		if r.Status, r.Sizes, r.Ends = statusAvailable, sizes, ends; err != nil {
			r.Status = snapshotFailed
		}
		return nil
	})
	return errors.Join(err, recorded)
}

const saveAttempts = 3

// errNotSaved is a server's own word that it could not save.
var errNotSaved = errors.New("the save failed: see the node's log")

// saveShard has a server save, a replica if there is one, and takes the file. A server or its host may be lost meanwhile: then another one does it, as soon as the loss is noticed.
func (s *Service) saveShard(r *snapshot, id string) (size int64, err error) {
	failed, begun := 0, time.Now()
	for attempt := 0; attempt < takeOverAttempts; attempt++ {
		s.mu.Lock()
		c := s.tableOf(r.Of.Group).rows[r.Of.ID]
		s.mu.Unlock()
		if c == nil || c.shard(id) == nil {
			return 0, fmt.Errorf("%s no longer has a shard %s", r.Of.ID, id)
		}
		from := c.saver(c.shard(id))
		if r.Final { // a replica may lack writes that nothing else will hold
			from = c.shard(id).Primary
		}
		if err = s.readyToSave(c, from, r.Final); err == nil {
			size, err = s.saveFrom(c, from, s.fileOf(r.Name, id))
		}
		if err == nil {
			return size, nil
		}
		if errors.Is(err, errRecovering) && time.Since(begun) < transferLimit { // which takes as long as there is data
			attempt--
		} else {
			s.log.Warn("a node failed to save its data", "node", from, "error", err)
		}
		var refused replyError // one that was lost and is back may be loading its data still
		if errors.Is(err, errNotSaved) || errors.As(err, &refused) && !strings.HasPrefix(string(refused), "LOADING") {
			if failed++; failed == saveAttempts {
				return 0, err
			}
		}
		select {
		case <-time.After(time.Second):
		case <-s.ctx.Done():
			return 0, s.ctx.Err()
		}
	}
	return 0, err
}

var errRecovering = errors.New("the node is still recovering its data")

// readyToSave refuses a server that has restarted and may not have all data yet. primary: it must be the primary.
func (s *Service) readyToSave(c *cache, id string, primary bool) error {
	l, err := s.dialNode(c, id, lookPatience)
	if err != nil {
		return err
	}
	defer l.conn.Close()
	text, err := l.do(lookPatience, "INFO", "replication", "persistence")
	if err != nil {
		return err
	}
	_, n := c.find(id)
	switch now := readInfo(text); {
	case now.loading, now.fenced(c, n):
		return errRecovering
	case primary && (now.replica && c.Migration == nil || c.Retained != "" && c.Retained != id):
		return errors.New("the shard is failing over")
	}
	return nil
}

// saveFrom has a node save, and takes its file.
func (s *Service) saveFrom(c *cache, node, to string) (size int64, err error) {
	if err := s.saveNode(c, node); err != nil {
		return 0, err
	}
	if c.AtRest {
		if _, err := s.collect(c, node, crypt.RingName, to+ringSuffix); err != nil {
			return 0, err
		}
	}
	return s.collect(c, node, dumpFile, to)
}

// saveNode returns when the server has written a snapshot that began after the call.
func (s *Service) saveNode(c *cache, id string) error {
	l, err := s.dialNode(c, id, lookPatience)
	if err != nil {
		return err
	}
	defer l.conn.Close()
	for first, asked := "", false; ; {
		text, err := l.do(lookPatience, "INFO", "persistence")
		if err != nil {
			return err
		}
		saves := lineOf(text, "rdb_saves:")
		switch {
		case asked && saves != first:
			return nil
		case strings.Contains(text, "rdb_bgsave_in_progress:1"): // ours, or one that began too early
		case asked && !strings.Contains(text, "rdb_last_bgsave_status:ok"):
			return errNotSaved
		default: // not begun yet, or ended by a FLUSHALL
			_, err := l.do(lookPatience, "BGSAVE")
			var refused replyError
			if first, asked = saves, err == nil; !asked && (!errors.As(err, &refused) || !strings.Contains(string(refused), "progress")) { // else another job runs
				return err
			}
		}
		if err := s.pause(); err != nil {
			return err
		}
	}
}

// lineOf is the line of INFO that begins with a name.
func lineOf(text, name string) string {
	for line := range strings.Lines(text) {
		if strings.HasPrefix(line, name) {
			return line
		}
	}
	return ""
}

// pause waits a little, unless the service ends.
func (s *Service) pause() error {
	select {
	case <-time.After(10 * time.Millisecond):
		return nil
	case <-s.ctx.Done():
		return s.ctx.Err()
	}
}

// collect takes a file of a node, whichever host that is on.
func (s *Service) collect(c *cache, node, name, to string) (size int64, err error) {
	_, n := c.find(node)
	if err := s.machineOf(n.Host).fetch(node, name, to); err != nil {
		return 0, err
	}
	info, err := os.Stat(to)
	if err != nil {
		return 0, err
	}
	return info.Size(), nil
}

// linkFile gives a file a second name. It is replaced, not changed, by whoever writes it.
func linkFile(from, to string) (size int64, err error) {
	if err := os.MkdirAll(filepath.Dir(to), 0o700); err != nil {
		return 0, err
	}
	if err := os.Remove(to); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return 0, err
	}
	if err := os.Link(from, to); err != nil {
		return 0, err
	}
	info, err := os.Stat(to)
	if err != nil {
		return 0, err
	}
	return info.Size(), vfs.OS.SyncDir(filepath.Dir(to))
}

// removeSnapshot records what it does before it deletes the data: nobody is to rely on what is left of a snapshot if the service ends meanwhile. s.mu is held.
func (s *Service) removeSnapshot(r *snapshot) error {
	if _, err := s.snapshots.change(r.Name, func(r *snapshot) error {
		r.Status = statusDeleting
		return nil
	}); err != nil {
		return err
	}
	if err := s.discard(filepath.Dir(s.fileOf(r.Name, ""))); err != nil {
		return err
	}
	return s.snapshots.remove(r.Name)
}

// discard removes a directory that may have so much data that nobody can wait for it: hosts lose their leases while s.mu is held. What a service that is killed leaves of it, sweepPrepared removes.
func (s *Service) discard(dir string) error {
	aside, err := putAside(dir, filepath.Join(s.options.Dir, "moments"))
	if err != nil {
		return err
	}
	s.start("removal of "+dir, func() {
		if err := os.RemoveAll(aside); err != nil {
			s.log.Warn("cannot remove unused data", "error", err)
		}
	})
	return nil
}

// putAside gives a directory that is to go another name below to, which takes no room on a full disk. There may be none.
func putAside(dir, to string) (aside string, err error) {
	aside = filepath.Join(to, "gone-"+rand.Text())
	if err = os.Rename(dir, aside); errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return aside, err
}

// copyFiles gives a snapshot that is on record already the data of the one that it is a copy of. s.mu is held.
func (s *Service) copyFiles(r *snapshot) (*snapshot, error) {
	for _, sh := range r.Of.Shards {
		from, to := s.fileOf(r.CopyOf, sh.ID), s.fileOf(r.Name, sh.ID)
		if err := shareRing(r.Of, from+ringSuffix, to+ringSuffix); err != nil {
			return nil, err
		}
		if _, err := linkFile(from, to); err != nil {
			return nil, err
		}
	}
	return s.snapshots.change(r.Name, func(r *snapshot) error {
		r.Status, r.CopyOf = statusAvailable, ""
		return nil
	})
}

// dropFinal removes last snapshots of caches that are not deleted: that was refused, or the service ended before it was on record. s.mu is held.
func (s *Service) dropFinal() (err error) {
	for _, r := range s.snapshots.all() {
		if r.Final && r.Status == statusCreating && !slices.ContainsFunc(s.caches(), func(c *cache) bool { return c.FinalSnapshot == r.Name }) {
			err = errors.Join(err, s.removeSnapshot(r))
		}
	}
	return err
}

// goOnWithSnapshots takes up what the last service has not ended. s.mu is held.
func (s *Service) goOnWithSnapshots() {
	if err := s.dropFinal(); err != nil {
		s.log.Error("cannot remove the final snapshot of a cache that was not deleted", "error", err)
	}
	saving := map[place]bool{}
	for _, r := range s.snapshots.all() {
		var err error
		switch {
		case r.Status == statusDeleting:
			err = s.removeSnapshot(r)
		case r.CopyOf != "":
			if _, err = s.copyFiles(r); err != nil { // its caller has not heard of it
				err = errors.Join(err, s.removeSnapshot(r))
			}
		case r.Status == statusCreating && !r.Final:
			saving[placeOf(r.Of)] = true
			s.goOnSaving(r)
		case r.Export != nil:
			s.goOnExporting(r)
		}
		if err != nil {
			s.log.Error("cannot clean up an interrupted snapshot operation", "snapshot", r.Name, "error", err)
		}
	}
	for _, c := range s.caches() {
		if c.Status == statusSnapshotting && !saving[placeOf(c)] { // its snapshot has ended just before the last service did
			s.saved(c)
		}
	}
}
