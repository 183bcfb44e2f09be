//go:build linux

// What has happened to caches, for DescribeEvents and for those who subscribe to it.

package service

import (
	"fmt"
	"strings"
	"time"
)

// eventsKept is for how long ElastiCache tells of an event.
const eventsKept = 14 * 24 * time.Hour

type event struct {
	Time time.Time
	Kind string // of the source: replication-group, cache-cluster and so on
	ID   string
	Text string
}

func (e event) When() time.Time { return e.Time }

func (s *Service) report(kind, id, format string, values ...any) {
	if err := s.events.Add(event{time.Now().UTC(), kind, id, fmt.Sprintf(format, values...)}); err != nil {
		s.log.Warn("cannot record an event", "error", err)
	}
}

// tell records an event of a cache, tellNode one of a node. The cache's topic hears of those that ElastiCache sends (topic.go).
func (s *Service) tell(c *cache, format string, values ...any) {
	s.report(c.kind(), c.ID, format, values...)
	s.notify(c, c.ID, fmt.Sprintf(format, values...))
}

// tellFailover says that automatic failover has been switched, if it was otherwise before.
func (s *Service) tellFailover(c *cache, before bool) {
	if c.AutomaticFailover != before {
		s.tell(c, "Automatic failover has been turned %s for replication group %s", map[bool]string{true: "on", false: "off"}[c.AutomaticFailover], c.ID)
	}
}

func (s *Service) tellNode(c *cache, node, format string, values ...any) {
	text := fmt.Sprintf(format, values...)
	if c.memcached() { // whose nodes callers know by their numbers
		node, text = c.ID, strings.ReplaceAll(text, c.ID+".", "")
	}
	s.report("cache-cluster", node, "%s", text)
	s.notify(c, node, text)
}
