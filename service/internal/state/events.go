//go:build linux

// Events, for DescribeEvents and for notifications.

package state

import (
	"fmt"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/records"
)

// eventsKept is the retention of events in ElastiCache.
const eventsKept = 14 * 24 * time.Hour

type Event struct {
	Time time.Time
	Kind string // of the source: replication-group, cache-cluster and so on
	ID   string
	Text string
}

func (e Event) When() time.Time { return e.Time }

func (s *State) RecordEvent(kind, id, format string, values ...any) {
	text := fmt.Sprintf(format, values...)
	s.BeforePublish(func() { // a client that sees a change also finds its event
		if err := s.Events.Add(Event{time.Now().UTC(), kind, id, text}); err != nil {
			s.Log.Warn("cannot record an event", "error", err)
		}
	})
}

// Event records an event of a cache, and notifies its topic if ElastiCache would.
func (s *State) Event(c *records.Cache, format string, values ...any) {
	s.RecordEvent(c.SourceType(), c.ID, format, values...)
	s.notify(c, c.ID, fmt.Sprintf(format, values...))
}

// FailoverEvent records an event if automatic failover has been enabled or disabled.
func (s *State) FailoverEvent(c *records.Cache, before bool) {
	if c.AutomaticFailover != before && !c.Kind().Gateway {
		s.Event(c, "Automatic failover has been turned %s for replication group %s", map[bool]string{true: "on", false: "off"}[c.AutomaticFailover], c.ID)
	}
}

func (s *State) NodeEvent(c *records.Cache, node, format string, values ...any) {
	text := fmt.Sprintf(format, values...)
	if c.Kind().Gateway { // its nodes are not in the API
		s.BeforePublish(func() { s.Log.Info(text, "cache", c.ID) })
		return
	}
	if c.Kind().Partitioned { // the API identifies these nodes by number
		node, text = c.ID, strings.ReplaceAll(text, c.ID+".", "")
	}
	s.RecordEvent("cache-cluster", node, "%s", text)
	s.notify(c, node, text)
}
