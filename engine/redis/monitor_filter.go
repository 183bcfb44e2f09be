// MONITOR filters: select the commands that a monitor receives.

package redis

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/glob"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// monitorFilter holds a monitor's conditions, all of which must match. The zero value matches everything. It is
// immutable.
type monitorFilter struct {
	user     []byte
	patterns [][]byte       // one must match one of the command's keys
	commands []*command.Row // the command or its parent must be one of these
	db       int64          // the database number plus one; 0 for any
	slower   time.Duration
	sample   int64 // one command in this many, at random
}

// timed reports whether commands are shown only once their duration is known. That includes commands that run other
// commands, which are otherwise shown first.
func (f *monitorFilter) timed() bool { return f.slower > 0 }

// passes reports whether c's current request matches the filter.
func (f *monitorFilter) passes(c *client, cmd *command.Row, took time.Duration) bool {
	switch {
	case took < f.slower:
		return false
	case f.db != 0 && f.db != int64(c.DB)+1:
		return false
	case f.commands != nil && !slices.Contains(f.commands, cmd) && (cmd.Parent == nil || !slices.Contains(f.commands, cmd.Parent)):
		return false
	case f.user != nil && string(f.user) != c.public.user.Load().Name:
		return false
	case f.patterns != nil && !slices.ContainsFunc(f.patterns, func(p []byte) bool {
		return slices.ContainsFunc(c.Keys, func(k core.Key) bool { return glob.Match(p, k.Name) })
	}):
		return false
	}
	return f.sample <= 1 || rand.Int64N(f.sample) == 0
}

// readMonitorFilter reads the options of MONITOR.
func (c *client) readMonitorFilter(args [][]byte) (*monitorFilter, error) {
	f, s := new(monitorFilter), command.Scanner{Args: args}
	number := func(v []byte, least int64) int64 {
		n := s.Integer(v, command.ErrNotInt)
		if n < least {
			s.Fail(command.ErrNotInt)
		}
		return n
	}
	for s.More() {
		if v, ok := s.Option("user"); ok {
			f.user = bytes.Clone(v)
		} else if v, ok := s.Option("match"); ok {
			f.patterns = append(f.patterns, bytes.Clone(v))
		} else if v, ok := s.Option("command"); ok {
			cmd := c.e.table.FindFull(v)
			if cmd == nil {
				return nil, command.ErrUnknown([][]byte{v})
			}
			f.commands = append(f.commands, cmd)
		} else if v, ok := s.Option("db"); ok {
			if f.db = number(v, 0) + 1; s.Err == nil && f.db > int64(c.e.store.Databases()) {
				return nil, command.ErrDBRange
			}
		} else if v, ok := s.Option("slower"); ok {
			f.slower = time.Duration(min(number(v, 0), 1<<40)) * time.Microsecond
		} else if v, ok := s.Option("sample"); ok {
			f.sample = number(v, 1)
		} else {
			return nil, command.ErrSyntax
		}
	}
	return f, s.Err
}
