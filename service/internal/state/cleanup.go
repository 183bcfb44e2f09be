//go:build linux

// What an earlier service, or an older copy of the records, has left in the directory.

package state

import (
	"errors"
	"os"
	"path/filepath"

	"github.com/cachesrv/cachesrv/service/internal/datadir"
	"github.com/cachesrv/cachesrv/service/internal/records"
)

// ResolveNodeOwners sees to it that a node has one keeper. One that was passing from a cluster to a group, or the other way, is the group's unless that has given it away.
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

// RemoveStaleStaging removes data that a service was preparing when it was killed, for caches that are not on record, and what was on its way to other hosts: a later node of the same name would get it.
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

// quarantineOrphans ends the servers of nodes that no record knows: the records may be an older copy.
func (s *State) quarantineOrphans() error {
	known := map[string]bool{}
	for _, c := range s.Caches() {
		for _, sh := range c.Shards {
			for _, n := range sh.Nodes {
				known[n.ID] = true
			}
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

// HasStagedData tells whether this host has the data of a new cache, as far as is on record.
func (s *State) HasStagedData(c *records.Cache) bool {
	return c.StagedOn == "" || c.StagedOn == s.HostID()
}
