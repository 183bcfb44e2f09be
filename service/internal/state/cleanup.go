//go:build linux

// Cleaning up after a crashed service, or after the records were restored from a backup.

package state

import (
	"errors"
	"os"
	"path/filepath"

	"github.com/cachesrv/cachesrv/service/internal/datadir"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

// ResolveNodeOwners ensures that each node belongs to one cache. A node that was being converted between a cluster and
// a group stays with the group, unless the group retains it as a cluster.
func (s *State) ResolveNodeOwners() error {
	for _, c := range s.Groups().All() {
		for _, sh := range c.Shards {
			for _, n := range sh.Nodes {
				if n.ID == c.Retained || s.Clusters().Rows[n.ID] == nil {
					continue
				}
				if err := s.Clusters().Remove(n.ID); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// RemoveStaleStaging removes staged data that no cache needs, and undelivered files for other hosts, which a later node
// with the same name would receive.
func (s *State) RemoveStaleStaging() error {
	if err := os.RemoveAll(filepath.Join(s.Options.Dir, datadir.OutgoingDir)); err != nil {
		return err
	}
	needed := map[string]bool{}
	for _, c := range s.Caches() {
		needed[c.StagedData] = s.HasStagedData(c)
	}
	all, err := filepath.Glob(filepath.Join(s.Options.Dir, "moments", "*"))
	for _, path := range all {
		if !needed[path] {
			err = errors.Join(err, os.RemoveAll(path))
		}
	}
	return err
}

// quarantineOrphans stops the servers of nodes that are in no record, and keeps their data: the records may be an old
// backup.
func (s *State) quarantineOrphans() error {
	known := map[string]bool{}
	for _, c := range s.Caches() {
		for _, n := range c.Processes() {
			known[n.ID] = true
		}
	}
	list, err := os.ReadDir(s.NodeDir(""))
	if err != nil {
		return err
	}
	for _, d := range list {
		if known[d.Name()] {
			continue
		}
		if err := s.Local.Quarantine(d.Name()); err != nil {
			return err
		}
	}
	return nil
}

// HasStagedData reports whether the record says that the cache's data is staged on this host.
func (s *State) HasStagedData(c *records.Cache) bool {
	return c.StagedOn == "" || c.StagedOn == s.HostID()
}
