//go:build linux

// Online migration: a group replicates from an external Redis server until the migration is completed.

package actions

import (
	"bufio"
	"context"
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// sourceOf checks that the source is a reachable primary without a password. bytes is the size of its dataset.
func sourceOf(list []api.CustomerNodeEndpoint) (from records.MigrationSource, bytes int64, err error) {
	if len(list) != 1 {
		return records.MigrationSource{}, 0, api.InvalidParameterValueException.New("Specify exactly one endpoint: the primary of the source")
	}
	from = records.MigrationSource{Host: list[0].Address, Port: value(list[0].Port, 6379)}
	at := net.JoinHostPort(from.Host, strconv.Itoa(from.Port))
	conn, err := net.DialTimeout("tcp", at, 5*time.Second)
	if err != nil {
		return records.MigrationSource{}, 0, api.InvalidParameterValueException.New("Cannot connect to %s: %v", at, err)
	}
	defer conn.Close()
	l := &machine.Conn{Socket: conn, In: bufio.NewReader(conn)}
	text, err := l.Do(5*time.Second, "INFO", "replication")
	if err != nil {
		return records.MigrationSource{}, 0, api.InvalidParameterValueException.New("%s is not a Redis server that allows replication without a password: %v", at, err)
	}
	if machine.ParseInfo(text).Replica {
		return records.MigrationSource{}, 0, api.InvalidParameterValueException.New("%s is a replica: specify its primary", at)
	}
	u, err := l.Usage()
	if err != nil {
		return records.MigrationSource{}, 0, api.InvalidParameterValueException.New("%s does not report its memory usage: %v", at, err)
	}
	return from, u.Dataset, nil
}

// sourceFor is sourceOf for a group that exists and has room for the data.
func sourceFor(s *state.State, group string, list []api.CustomerNodeEndpoint) (records.MigrationSource, error) {
	c := s.Groups().Rows[strings.ToLower(group)]
	if c == nil {
		return records.MigrationSource{}, state.GroupNotFound(group)
	}
	if err := checkMigrationTarget(s, c); err != nil {
		return records.MigrationSource{}, err
	}
	from, bytes, err := sourceOf(list)
	if err != nil {
		return records.MigrationSource{}, err
	}
	s = s.Pin()
	return from, checkMigration(s, c, bytes)
}

func checkMigrationTarget(s *state.State, c *records.Cache) error {
	return checkIndependent(s, c, "a migration would replace its data in all regions")
}

func testMigration(_ context.Context, s *state.State, in *api.TestMigrationInput) (*api.TestMigrationOutput, error) {
	if _, err := sourceFor(s, in.ReplicationGroupId, in.CustomerNodeEndpointList); err != nil {
		return nil, err
	}
	s = s.Pin()
	c := s.Groups().Rows[strings.ToLower(in.ReplicationGroupId)]
	if c == nil {
		return nil, state.GroupNotFound(in.ReplicationGroupId)
	}
	return &api.TestMigrationOutput{ReplicationGroup: renderGroup(s, c)}, nil
}

func startMigration(_ context.Context, s *state.State, in *api.StartMigrationInput) (_ *api.StartMigrationOutput, err error) {
	from, err := sourceFor(s, in.ReplicationGroupId, in.CustomerNodeEndpointList)
	if err != nil {
		return nil, err
	}
	s = s.Begin()
	defer s.End(&err)
	c, err := changeGroup(s, in.ReplicationGroupId, func(c *records.Cache) error {
		if err := checkMigrationTarget(s, c); err != nil {
			return err
		}
		switch {
		case c.Migration != nil:
			return api.ReplicationGroupAlreadyUnderMigrationFault.New("Replication group %s is already migrating data from %s.", c.ID, c.Migration.Host)
		case c.Status != records.StatusAvailable:
			return busyGroup(c)
		case c.Kind().Slotted:
			return unsupported("migration into a group in cluster mode")
		case c.TLS:
			return api.InvalidParameterCombinationException.New("%s uses encryption in transit, which the source would need too: migrate into an unencrypted group, then restore its snapshot into an encrypted one", c.ID)
		}
		c.Migration, c.Status = &from, records.StatusModifying
		return nil
	})
	if err != nil {
		return nil, err
	}
	s.Event(c, "Migration from %s started: all data in the group will be replaced", from.Host)
	return &api.StartMigrationOutput{ReplicationGroup: renderGroup(s, c)}, nil
}

func completeMigration(_ context.Context, s *state.State, in *api.CompleteMigrationInput) (_ *api.CompleteMigrationOutput, err error) {
	used := measureUsage(s, true, in.ReplicationGroupId) // a replica ignores maxmemory, and the source may have grown
	var overflow error
	s = s.Begin()
	defer s.End(&err)
	c, err := changeGroup(s, in.ReplicationGroupId, func(c *records.Cache) error {
		if c.Migration == nil {
			return api.ReplicationGroupNotUnderMigrationFault.New("Replication group %s has no migration in progress.", c.ID)
		}
		if c.Status != records.StatusAvailable && !in.Force { // the full sync has not finished
			return busyGroup(c)
		}
		if overflow = checkMigration(s, c, used[c.Shards[0].ID].Used); overflow != nil && !in.Force {
			return overflow
		}
		c.Migration, c.Status = nil, records.StatusModifying
		return nil
	})
	if err != nil {
		return nil, err
	}
	s.Event(c, "Migration completed")
	if overflow != nil {
		s.Event(c, "The migrated data exceeds the memory of %s: keys will be evicted, or writes refused", c.NodeType)
	}
	return &api.CompleteMigrationOutput{ReplicationGroup: renderGroup(s, c)}, nil
}
