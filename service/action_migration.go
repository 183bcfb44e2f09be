//go:build linux

// Moving in: a group becomes a replica of a redis elsewhere, until that is told to end.

package service

import (
	"bufio"
	"context"
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
)

// sourceOf checks where the data is to come from: a server that answers, and wants no password. bytes is the size of its data.
func sourceOf(list []api.CustomerNodeEndpoint) (from source, bytes int64, err error) {
	if len(list) != 1 {
		return source{}, 0, api.InvalidParameterValueException.New("Specify exactly one endpoint: the primary of the source")
	}
	from = source{list[0].Address, value(list[0].Port, 6379)}
	at := net.JoinHostPort(from.Host, strconv.Itoa(from.Port))
	conn, err := net.DialTimeout("tcp", at, 5*time.Second)
	if err != nil {
		return source{}, 0, api.InvalidParameterValueException.New("Cannot connect to %s: %v", at, err)
	}
	defer conn.Close()
	l := &link{conn, bufio.NewReader(conn)}
	text, err := l.do(5*time.Second, "INFO", "replication")
	if err != nil {
		return source{}, 0, api.InvalidParameterValueException.New("%s is not a Redis server that allows replication without a password: %v", at, err)
	}
	if readInfo(text).replica {
		return source{}, 0, api.InvalidParameterValueException.New("%s is a replica: specify its primary", at)
	}
	u, err := l.usage(false)
	if err != nil {
		return source{}, 0, api.InvalidParameterValueException.New("%s does not report its memory usage: %v", at, err)
	}
	return from, u.dataset, nil
}

// sourceFor is sourceOf for a group that exists and has room for the data.
func (s *Service) sourceFor(group string, list []api.CustomerNodeEndpoint) (source, error) {
	s.mu.Lock()
	c := s.groups.rows[strings.ToLower(group)]
	s.mu.Unlock()
	if c == nil {
		return source{}, groupNotFound(group)
	}
	from, bytes, err := sourceOf(list)
	if err != nil {
		return source{}, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return from, s.checkMigration(c, bytes)
}

func (s *Service) testMigration(_ context.Context, in *api.TestMigrationInput) (*api.TestMigrationOutput, error) {
	if _, err := s.sourceFor(in.ReplicationGroupId, in.CustomerNodeEndpointList); err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	c := s.groups.rows[strings.ToLower(in.ReplicationGroupId)]
	if c == nil {
		return nil, groupNotFound(in.ReplicationGroupId)
	}
	return &api.TestMigrationOutput{ReplicationGroup: s.groupOf(c)}, nil
}

func (s *Service) startMigration(_ context.Context, in *api.StartMigrationInput) (*api.StartMigrationOutput, error) {
	from, err := s.sourceFor(in.ReplicationGroupId, in.CustomerNodeEndpointList)
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	c, err := s.changeGroup(in.ReplicationGroupId, func(c *cache) error {
		switch {
		case c.Migration != nil:
			return api.ReplicationGroupAlreadyUnderMigrationFault.New("Replication group %s is already migrating data from %s.", c.ID, c.Migration.Host)
		case c.Status != statusAvailable:
			return busyGroup(c)
		case c.Cluster:
			return notYet("migration into a group in cluster mode")
		case c.TLS:
			return api.InvalidParameterCombinationException.New("%s uses encryption in transit, which the source would need too: migrate into an unencrypted group, then restore its snapshot into an encrypted one", c.ID)
		}
		c.Migration, c.Status = &from, statusModifying
		return nil
	})
	if err != nil {
		return nil, err
	}
	s.tell(c, "Migration from %s started: all data in the group will be replaced", from.Host)
	return &api.StartMigrationOutput{ReplicationGroup: s.groupOf(c)}, nil
}

func (s *Service) completeMigration(_ context.Context, in *api.CompleteMigrationInput) (*api.CompleteMigrationOutput, error) {
	used := s.measure(true, in.ReplicationGroupId) // a replica ignores maxmemory, and the source may have grown
	var overflow error
	s.mu.Lock()
	defer s.mu.Unlock()
	c, err := s.changeGroup(in.ReplicationGroupId, func(c *cache) error {
		if c.Migration == nil {
			return api.ReplicationGroupNotUnderMigrationFault.New("Replication group %s has no migration in progress.", c.ID)
		}
		if c.Status != statusAvailable && !in.Force { // not all of it is here
			return busyGroup(c)
		}
		if overflow = s.checkMigration(c, used[c.Shards[0].ID].used); overflow != nil && !in.Force {
			return overflow
		}
		c.Migration, c.Status = nil, statusModifying
		return nil
	})
	if err != nil {
		return nil, err
	}
	s.tell(c, "Migration completed")
	if overflow != nil {
		s.tell(c, "The migrated data exceeds the memory of %s: keys will be evicted, or writes refused", c.NodeType)
	}
	return &api.CompleteMigrationOutput{ReplicationGroup: s.groupOf(c)}, nil
}
