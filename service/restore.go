//go:build linux

// What a new cache begins with: a snapshot, files from elsewhere, or a group as of an earlier moment. It stays on record until the cache is available, so that the work can begin again
// on another host.

package service

import (
	"encoding/hex"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/cachesrv/cachesrv/core/vfs/crypt"
)

// moment is a group as it was.
type moment struct {
	Of string
	At time.Time
}

// self is this host; "": it is the only one.
func (s *Service) self() string {
	if s.reign == nil {
		return ""
	}
	return s.reign.h.member.ID()
}

// prepares tells whether this host has the data of a new cache, as far as is on record.
func (s *Service) prepares(c *cache) bool { return c.DataOn == "" || c.DataOn == s.self() }

// prepared is where the data lies that a new cache begins with.
func (s *Service) prepared(c *cache) string {
	return filepath.Join(s.options.Dir, "moments", c.kind()+"-"+c.ID)
}

// dataOf is where that of a shard does; "": it begins empty.
func (c *cache) dataOf(sh *shard) string {
	if c.Data == "" || !c.Cluster {
		return c.Data
	}
	return filepath.Join(c.Data, sh.ID)
}

// canBegin sees to it that a new cache has all that it needs for its first start. It begins again with what was lost with a host: the prepared data, or a primary.
func (k *keeper) canBegin(c *cache) bool {
	switch {
	case c.From != "" && c.Data == "" && !k.s.hasSnapshot(c.From): // another host has it: see mirror
		if !k.waits && time.Since(k.busy) > long && !k.busy.IsZero() {
			k.waits = true
			k.s.tell(c, "%s is waiting for a host that has snapshot %s", c.title(), c.From)
		}
		return false
	case c.Data != "" && k.lacksData(c):
		k.prepareAgain(c)
		return false
	}
	return true
}

// hasSnapshot tells whether this host has all files of a snapshot. One that is on record nowhere counts as there: who reads it finds that out.
func (s *Service) hasSnapshot(name string) bool {
	s.mu.Lock()
	r := s.snapshots.rows[name]
	s.mu.Unlock()
	return r == nil || s.reign == nil || r.isWhole(filepath.Dir(s.fileOf(name, "")))
}

// isWhole tells whether a directory has the files of all shards, and not those of an earlier snapshot of this name.
func (r *snapshot) isWhole(dir string) bool {
	for shard, size := range r.Sizes {
		path := filepath.Join(dir, shard+".rdb")
		info, err := os.Stat(path)
		if err != nil || info.Size() != size || r.Ends[shard] != "" && r.Ends[shard] != endOfFile(path) {
			return false
		}
	}
	return exists(dir)
}

// endOfFile gives the last bytes of a snapshot's file; "": it cannot be read.
func endOfFile(path string) string {
	f, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer f.Close()
	end := make([]byte, 16)
	if _, err := f.Seek(-int64(len(end)), io.SeekEnd); err != nil {
		return ""
	}
	if _, err := io.ReadFull(f, end); err != nil {
		return ""
	}
	return hex.EncodeToString(end)
}

// lacksData tells that data was prepared on another host, and not all shards have theirs.
func (k *keeper) lacksData(c *cache) bool {
	return slices.ContainsFunc(c.Shards, func(sh *shard) bool {
		m := k.members[sh.Primary]
		return !m.away && m.sought && m.settings == "" && (!k.s.prepares(c) || !exists(m.dir) && !exists(c.dataOf(sh)))
	})
}

// prepareAgain has the data prepared on this host, and removes what nodes have got of it that have not begun.
func (k *keeper) prepareAgain(c *cache) {
	for _, m := range k.members {
		if m.settings == "" && !k.remove(m) {
			return
		}
	}
	k.log.Warn("the host that staged the data is no longer the leader: staging it again")
	k.change(func(c *cache) { c.Rewrite, c.Data, c.Status = true, "", statusCreating })
}

// replaceLost gives the role of a new shard's primary whose host is silent to another node, or has it begin on another host. true: something has changed.
func (k *keeper) replaceLost(c *cache) bool {
	for _, sh := range c.Shards {
		if !k.members[sh.Primary].away || k.candidate(c, sh) != nil || sh.node(sh.Primary).Joined && !k.empty(c, sh) { // then the nodes of the cluster decide
			continue
		}
		at := slices.IndexFunc(sh.Nodes, func(n *node) bool { return !k.members[n.ID].away })
		if at < 0 {
			if k.move(c, sh, sh.node(sh.Primary)) {
				return true
			}
			continue
		}
		next := sh.Nodes[at].ID
		if k.remove(k.members[next]) {
			k.log.Warn("the host of a new primary is unreachable: starting another node as the primary", "was", sh.Primary, "is", next)
			k.change(func(c *cache) {
				sh := c.shard(sh.ID)
				sh.disband()
				if sh.Primary = next; c.Strings != nil {
					c.Strings.Copied = false
				}
			})
		}
		return true
	}
	return false
}

// placeData puts what a new cache begins with into the directory of a primary. Its settings are written afterwards: a node that has them has its data.
func (k *keeper) placeData(c *cache, sh *shard, m *member) error {
	if m.id != sh.Primary || m.settings != "" {
		return nil
	}
	if c.Data == "" && c.From == "" {
		return nil
	}
	if err := os.MkdirAll(m.dir, 0o700); err != nil {
		return err
	}
	switch {
	case c.Data == "":
		return k.s.restore(c, sh, m.dir)
	case c.Cluster:
		return linkFiles(c.dataOf(sh), m.dir)
	}
	return moveFiles(c.dataOf(sh), m.dir)
}

// restore gives a node a snapshot's files.
func (s *Service) restore(c *cache, sh *shard, dir string) error {
	if err := shareRing(c, s.fileOf(c.From, sh.ID)+ringSuffix, filepath.Join(dir, crypt.RingName)); err != nil {
		return err
	}
	_, err := linkFile(s.fileOf(c.From, sh.ID), filepath.Join(dir, dumpFile))
	return err
}

// moveFiles moves prepared data into the directory of a node.
func moveFiles(from, to string) error {
	list, err := os.ReadDir(from)
	if errors.Is(err, fs.ErrNotExist) {
		return nil // all of it is there
	}
	if err != nil {
		return err
	}
	for _, f := range list {
		if err := os.Rename(filepath.Join(from, f.Name()), filepath.Join(to, f.Name())); err != nil {
			return err
		}
	}
	return os.Remove(from)
}

// linkFiles gives a node prepared files, and keeps them: it may have to begin again.
func linkFiles(from, to string) error {
	list, err := os.ReadDir(from)
	if err != nil {
		return err
	}
	for _, f := range list {
		if _, err := linkFile(filepath.Join(from, f.Name()), filepath.Join(to, f.Name())); err != nil {
			return err
		}
	}
	return nil
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
