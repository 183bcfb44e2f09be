//go:build linux

// A replica may save a snapshot only once it has all writes that were acknowledged before the request.

package backups

import (
	"errors"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// catchUpLimit is how long a lagging replica is waited for before the primary saves instead.
const catchUpLimit = 5 * time.Second

var errFailingOver = errors.New("the shard is failing over")

// caughtUp returns the preferred node once it has reached the primary's current offset, and the primary if it does not.
func caughtUp(s *state.State, c *records.Cache, sh *records.Shard, preferred string) (string, error) {
	goal, err := nodeInfo(s, c, sh.Primary)
	_, primary := c.Find(sh.Primary)
	switch {
	case err != nil:
		return sh.Primary, err
	case goal.Loading, goal.Fenced(c, primary):
		return sh.Primary, errRecovering
	case goal.Replica && c.Migration == nil && c.Membership == nil: // those two follow a server outside the cache
		return sh.Primary, errFailingOver
	}
	for begun := time.Now(); preferred != sh.Primary && time.Since(begun) < catchUpLimit; {
		now, err := nodeInfo(s, c, preferred)
		if err != nil {
			return sh.Primary, nil //nolint:nilerr // the primary replaces a replica that does not respond
		}
		if now.InSync && now.ReplID == goal.ReplID && now.Offset >= goal.Offset {
			return preferred, nil
		}
		if err := s.Pause(); err != nil {
			return preferred, err
		}
	}
	return sh.Primary, nil
}

func nodeInfo(s *state.State, c *records.Cache, id string) (machine.Info, error) {
	l, err := s.DialNode(c, id, machine.PollTimeout)
	if err != nil {
		return machine.Info{}, err
	}
	defer l.Socket.Close()
	text, err := l.Do(machine.PollTimeout, "INFO", "replication", "persistence")
	return machine.ParseInfo(text), err
}
