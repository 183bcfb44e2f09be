//go:build linux

// Copying the strings of a cache into a new cache with the other engine.

package backups

import (
	"cmp"
	"context"
	"errors"
	"net"
	"time"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
	"github.com/cachesrv/cachesrv/service/transfer"
)

var errGone = errors.New("the cache no longer exists")

// StringSource returns the strings of from as a source for the cache to.
func StringSource(s *state.State, from, to *records.Cache) transfer.Source {
	var shards []transfer.Dial
	for _, sh := range from.Shards {
		shards = append(shards, dialer(s, from, sh))
	}
	if from.Kind().Protocol == records.ProtocolMemcached {
		return &transfer.FromMemcached{Nodes: shards}
	}
	settings := map[string]string{}
	s.ApplyParameters(to, settings)
	limit, _ := config.ParseMemory(cmp.Or(settings["item-size-max"], config.Find("item-size-max").DefaultFor(config.Memcached)))
	return &transfer.FromRedis{Shards: shards, ItemMax: int(limit)}
}

// dialer connects to the current primary of a shard.
func dialer(s *state.State, c *records.Cache, sh *records.Shard) transfer.Dial {
	return func() (net.Conn, error) {
		now := s.TableOf(c.Group).Rows[c.ID]
		if now == nil || now.Shard(sh.ID) == nil || now.Status == records.StatusDeleting {
			return nil, errGone
		}
		l, err := s.DialNode(now, now.Shard(sh.ID).Primary, machine.PollTimeout)
		if err != nil {
			return nil, err
		}
		return l.Socket, nil
	}
}

// failoverAttempts, one second apart, outlast the detection of a lost host and the failover of its primaries.
const failoverAttempts = 30

// CopyStrings reports the keys that cannot be copied, and copies the rest. It starts over if a server fails meanwhile.
func CopyStrings(ctx context.Context, s *state.State, to *records.Cache) error {
	from := s.TableOf(to.FromCache.Group).Rows[to.FromCache.ID]
	room := s.MaxMemory(to)
	if from == nil {
		return errGone
	}
	source, told := StringSource(s, from, to), false
	copyAll := func() error {
		if !told {
			found, err := source.Survey(ctx)
			if err != nil {
				return err
			}
			s.Event(to, "Copying from %s to %s: %s", from.Engine, to.Engine, found)
			if told = true; found.Bytes > room {
				return transfer.ErrFull
			}
		}
		return source.Copy(ctx, dialer(s, to, to.Shards[0]))
	}
	var err error
	for range failoverAttempts {
		if err = copyAll(); err == nil || errors.Is(err, transfer.ErrFull) || errors.Is(err, errGone) {
			return err
		}
		s.Log.Warn("restarting the copy of the strings", "from", from.ID, "to", to.ID, "error", err)
		select {
		case <-time.After(time.Second):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return err
}
