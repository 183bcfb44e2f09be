//go:build linux

// What has happened to caches, for DescribeEvents and for those who subscribe to it.

package state

import (
	"fmt"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/records"
)

// eventsKept is for how long ElastiCache tells of an event.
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

// Event records an event of a cache, tellNode one of a node. The cache's topic hears of those that ElastiCache sends (topic.go).
func (s *State) Event(c *records.Cache, format string, values ...any) {
	s.RecordEvent(c.SourceType(), c.ID, format, values...)
	s.notify(c, c.ID, fmt.Sprintf(format, values...))
}

// FailoverEvent says that automatic failover has been switched, if it was otherwise before.
func (s *State) FailoverEvent(c *records.Cache, before bool) {
	if c.AutomaticFailover != before {
		s.Event(c, "Automatic failover has been turned %s for replication group %s", map[bool]string{true: "on", false: "off"}[c.AutomaticFailover], c.ID)
	}
}

func (s *State) NodeEvent(c *records.Cache, node, format string, values ...any) {
	text := fmt.Sprintf(format, values...)
	if c.Kind().Partitioned { // whose nodes callers know by their numbers
		node, text = c.ID, strings.ReplaceAll(text, c.ID+".", "")
	}
	s.RecordEvent("cache-cluster", node, "%s", text)
	s.notify(c, node, text)
}
